//! `docs/learn/glossary.md`: the words that the page explains.

use kvorum_render::format::glossary::{Entry, all_entries};

use super::made::{assert_made, table};

#[test]
fn the_words_of_the_page_are_listed() {
    let row = |entry: &Entry| vec![entry.word.to_string(), entry.line.to_string()];
    let words = table(&["Term", "Meaning"], all_entries().map(row));
    assert_made("docs/learn/glossary.md", &[("words", words)]);
}
