//! The title and the note that somebody shares with a run.

use kvorum_script::recording::LIMITS;

use crate::history::names::tidy;

/// The title of a run, which is one line, and a note of several. Both can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Introduction {
    title: String,
    note: String,
}

impl Introduction {
    /// Truncates both to [`LIMITS`], and drops empty lines.
    pub fn new(title: &str, note: &str) -> Self {
        let lines = note.lines().filter_map(|line| tidy(line, LIMITS.note));
        let note: String = lines.collect::<Vec<_>>().join("\n").chars().take(LIMITS.note).collect();
        let title = tidy(title, LIMITS.title).unwrap_or_default();
        Self { title, note: note.trim_end().to_string() }
    }

    pub fn title(&self) -> &str {
        &self.title
    }

    pub fn note(&self) -> &str {
        &self.note
    }

    /// The non-empty lines as links and archives store them, each with its keyword, `title` or
    /// `note`.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let title = self.title.lines().map(|line| ("title", line));
        title.chain(self.note.lines().map(|line| ("note", line)))
    }

    pub fn is_empty(&self) -> bool {
        self.title.is_empty() && self.note.is_empty()
    }
}
