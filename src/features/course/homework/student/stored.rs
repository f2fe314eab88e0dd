//! The student's assignment, as the browser has it.

use crate::browser::{handout, opened_link, storage};
use crate::model::startup::StorageKey;

/// The links that may be the student's assignment, the most likely first. The address has it even
/// if the browser has no storage.
pub(crate) fn assignment_links() -> Vec<String> {
    opened_link::homework()
        .into_iter()
        // All local files may share one storage, in which another assignment was opened last.
        .chain(handout::start_link())
        .chain(storage::local_get(StorageKey::Assignment.name()))
        .collect()
}
