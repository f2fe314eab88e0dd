//! The logs as the user typed or pasted them, before they're validated. Any text can be a draft,
//! which lets the blackboard highlight the square that contains a mistake.

use std::fmt;

use kvorum_solver::{Goal, Table, format_rows, read_table};

use crate::{Board, Mistake, Naming, Row, Square};

/// A [`Table`] that can be edited.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft {
    pub rows: Vec<Row>,
    pub skipped: Vec<String>,
    first_index: usize,
    has_lines: bool,
    read_error: Option<String>,
}

impl Draft {
    pub fn parse(text: &str) -> Self {
        match read_table(text) {
            Ok(Table { rows, skipped, first_index, has_lines }) => {
                Self { rows, skipped, first_index, has_lines, read_error: None }
            }
            Err(why) => Self { read_error: Some(why), first_index: 1, ..Self::default() },
        }
    }

    pub fn naming(&self) -> Naming {
        Naming::new(&self.rows, self.first_index)
    }

    /// Tells the user what was not read as a log.
    pub fn skipped_sentence(&self) -> Option<String> {
        (!self.skipped.is_empty()).then(|| format!("Ignored: “{}”.", self.skipped.join("”, “")))
    }

    /// Changes an entry, which may be past the end of its log. Empty cells at the end are removed.
    pub fn set(&mut self, Square { node, index }: Square, text: &str) {
        let Some(Row { cells, .. }) = self.rows.get_mut(node) else { return };
        cells.resize(cells.len().max(index + 1), String::new());
        cells[index] = text.chars().filter(|c| c.is_alphanumeric()).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
    }

    pub fn board(&self) -> Result<Board, Mistake> {
        if let Some(why) = &self.read_error {
            return Err(Mistake { square: None, sentence: why.clone() });
        }
        Ok(Board { goal: Goal::from_rows(&self.rows, self.first_index)? })
    }
}

/// Formats the draft so that [`Draft::parse`] reads back the same rows.
impl fmt::Display for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.has_lines { "\n" } else { " / " };
        f.write_str(&format_rows(&self.rows, self.first_index, separator))
    }
}
