//! `docs/learn/glossary.md`: the terms that the app explains.

use kvorum_render::format::glossary::{Entry, all_entries};

use super::assert_up_to_date;
use crate::markdown::table;

#[test]
fn the_glossary_is_up_to_date() {
    let row = |entry: &Entry| vec![entry.word.to_string(), entry.line.to_string()];
    let words = table(&["Term", "Meaning"], all_entries().map(row));

    assert_up_to_date("docs/learn/glossary.md", &[("words", words)]);
}
