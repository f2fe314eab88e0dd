//! Repairs logs from version 0.3, which allowed duplicate and missing names.

use crate::reader::{MAX_WORD_CHARS, read_with_unclear_names};
use crate::{Goal, Row, default_node_name, format_rows};

/// Gives each row of an old link or script a unique name, if names are the text's only problem.
pub fn migrate(text: &str) -> String {
    if Goal::parse(text).is_err()
        && let Ok(mut table) = read_with_unclear_names(text)
        && Goal::from_rows(&table.rows, table.first_index).is_ok()
    {
        make_names_unique(&mut table.rows);
        // In a single line, no row can be taken for a title.
        return format_rows(&table.rows, table.first_index, " / ");
    }
    text.to_string()
}

/// Names each unnamed row after its node, and turns a second `S1` into `S1b`.
fn make_names_unique(rows: &mut [Row]) {
    for node in 0..rows.len() {
        let label = &rows[node].label;
        if !label.is_empty() && rows[..node].iter().all(|row| row.label != *label) {
            continue;
        }

        let label = if label.is_empty() { default_node_name(node) } else { label.clone() };
        let stem: String = label.chars().take(MAX_WORD_CHARS - 1).collect();
        // The suffix goes inside any parentheses, so a second `(a)` becomes `(a2)`.
        let variants = ('b'..='z').zip(2..).map(|(letter, number)| match stem.strip_suffix(')') {
            Some(unclosed) => format!("{unclosed}{number})"),
            None => format!("{stem}{letter}"),
        });

        let is_unused = |name: &String| rows.iter().all(|row| row.label != *name);
        rows[node].label = [label].into_iter().chain(variants).find(is_unused).unwrap_or_default();
    }
}
