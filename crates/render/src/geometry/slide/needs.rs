//! Decides what a slide's picture has to make room for.

use kvorum_playground::view::{NodeView, Subject};

use crate::geometry::clients::ClientNeeds;

/// Everything besides the cards' number that a slide's picture depends on.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct SlideNeeds {
    /// Whether the logs matter. A large cluster has no room for them even so.
    pub has_logs: bool,
    /// The logs are widened for this many entries, as far as the cards allow.
    pub min_log_columns: usize,
    pub card_rows: CardRows,
    /// *You* and *Clients* appear only if they're needed.
    pub boxes: ClientNeeds,
}

/// The rows on each node's card, below its name and its term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CardRows {
    pub keys: usize,
    /// The rows for a note, or for a program's fields.
    pub others: usize,
}

impl CardRows {
    pub const MAX_KEYS: usize = 2;

    /// The rows for a cluster that has `key_count` keys to show. `has_note` says whether any card
    /// has a note.
    pub fn new(nodes: &[&NodeView], key_count: usize, has_note: bool) -> Self {
        let program_rows = |node: &&NodeView| match &node.program {
            _ if node.failure.is_some() => 2,
            Some(program) => program.card.len().min(2),
            None => 0,
        };
        let program_rows = nodes.iter().map(program_rows).max().unwrap_or_default();
        let max_keys = if program_rows > 0 { 1 } else { Self::MAX_KEYS };
        let note_rows = if has_note { 1 } else { 0 };
        Self { keys: key_count.min(max_keys), others: program_rows + note_rows }
    }

    pub fn total(self) -> usize {
        self.keys + self.others
    }
}

/// The number of columns that the logs need for the subject's longest range of entries. Of a very
/// long range, the newest entries are enough.
pub fn log_columns_for(subject: &Subject) -> usize {
    const MAX_COLUMNS: u64 = 8;

    let lengths = subject.entries.iter().map(|range| range.last.saturating_sub(range.first) + 1);
    lengths.max().unwrap_or_default().min(MAX_COLUMNS) as usize
}

/// Whether the logs matter in the step at `index` of a lesson whose steps have these `subjects`.
///
/// If at least a third of the steps are about entries, the logs stay for the whole lesson, so that
/// the cards don't move back and forth.
pub fn logs_matter_in_lesson(subjects: &[Subject], index: usize) -> bool {
    let is_about_logs = |subject: &&Subject| subject.progress || !subject.entries.is_empty();
    let Some(subject) = subjects.get(index) else { return false };

    let is_lesson_about_logs = 3 * subjects.iter().filter(is_about_logs).count() >= subjects.len();
    !subject.basics && (is_lesson_about_logs || is_about_logs(&subject))
}
