//! The text in the cluster view: the keys and notes on each card, the labels of messages, and the
//! clients' requests. The app and the exports both use it.

pub mod client_cards;
mod clients;
pub mod explanations;
mod fields;
mod general_labels;
mod labels;
pub mod log_marks;
pub mod log_table;
mod notes;
mod outcomes;
#[cfg(test)]
mod revision_tests;
mod rows;
pub mod table;
mod tally;
#[cfg(test)]
mod tests;
mod waiting;
mod write;

pub use clients::{LastRequest, last_requests};
pub use fields::field_lines;
use kvorum_playground::view::{EntryText, NodeView};
use kvorum_raft::Payload;
pub use labels::label_messages;
pub use notes::{CardNote, card_notes, progress_note};
pub use outcomes::has_unknown_outcome;
pub use rows::{
    Absence, KeyRow, Staleness, StoreRows, empty_store_text, keys_of_requests, row_count,
    rows_for_height, store_rows, term_digits,
};
pub use tally::{CardTally, TallyDot, candidate_tally, tally_description};

/// Whether a node may have a key in its store or in its log. Until one does, the app doesn't have
/// to download the code that lists keys.
pub fn has_data(node: &NodeView) -> bool {
    let is_internal =
        |what: &EntryText| matches!(what, EntryText::Payload(Payload::Noop | Payload::Config(_)));
    node.store_len > 0 || !node.log.iter().all(|entry| is_internal(&entry.what))
}

/// Whether a node runs the built-in Raft, as opposed to a user's program or a real process.
fn is_built_in(node: &NodeView) -> bool {
    node.program.is_none() && node.process.is_none()
}
