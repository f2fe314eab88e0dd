//! The keys and values on the stage: those on each card, and those that messages carry. The page
//! and the pictures share them.

mod labels;
mod rows;
pub mod table;
#[cfg(test)]
mod tests;
mod write;

use kvorum_playground::view::{EntryText, NodeView};
use kvorum_raft::Payload;
pub use labels::{label_with_data, mark_indexes};
pub use rows::{
    KeyRow, Staleness, StoreRows, empty_store_words, row_count, store_rows, term_digits,
};

/// Whether a node may have a key in its store or in its log. Until one has, the page need not load
/// the rest of this module.
pub fn has_data(node: &NodeView) -> bool {
    let is_empty =
        |what: &EntryText| matches!(what, EntryText::Payload(Payload::Noop | Payload::Config(_)));
    node.store_len > 0 || !node.log.iter().all(|entry| is_empty(&entry.what))
}
