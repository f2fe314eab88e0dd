//! Finds the student's assignment in the URL, the handout, or local storage.

use kvorum_course::Assignment;

use crate::browser::{handout, storage};
use crate::features::shared::opened_link;
use crate::model::startup::StorageKey;

/// Returns the links that may be the student's assignment, most likely first. The URL works even if
/// the browser has no storage.
pub(crate) fn assignment_links() -> Vec<String> {
    opened_link::homework()
        .into_iter()
        // Local files may all share one storage, so the saved link could be another handout's.
        .chain(handout::start_link())
        .chain(storage::local_get(StorageKey::Assignment.name()))
        .collect()
}

pub(crate) fn first_valid_assignment(links: &[String]) -> Option<Assignment> {
    links.iter().find_map(|link| Assignment::parse(link).ok())
}
