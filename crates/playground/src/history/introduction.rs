//! The title and note that a user can attach to a run when sharing it.

use kvorum_script::recording::LIMITS;

use crate::history::names::tidy;

/// A run's one-line title and multiline note. Either can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Introduction {
    title: String,
    note: String,
}

impl Introduction {
    /// Normalizes whitespace, drops empty lines, and truncates the title and note to [`LIMITS`].
    pub fn new(title: &str, note: &str) -> Self {
        let title = tidy(title, LIMITS.title).unwrap_or_default();

        let lines: Vec<String> = note.lines().filter_map(|line| tidy(line, LIMITS.note)).collect();
        let note: String = lines.join("\n").chars().take(LIMITS.note).collect();

        Self { title, note: note.trim_end().to_string() }
    }

    pub fn title(&self) -> &str {
        &self.title
    }

    pub fn note(&self) -> &str {
        &self.note
    }

    /// Pairs each line with the keyword that it's stored under in links and saved runs, either
    /// `title` or `note`.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let title = self.title.lines().map(|line| ("title", line));
        let note = self.note.lines().map(|line| ("note", line));
        title.chain(note)
    }

    pub fn is_empty(&self) -> bool {
        self.title.is_empty() && self.note.is_empty()
    }
}
