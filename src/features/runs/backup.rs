//! A copy in session storage of the runs that the database has not written when the page ends, one
//! in each line.
//!
//! Session storage is synchronous. The next start moves the backup into the database.

use std::rc::Rc;

use crate::browser::storage;
use crate::features::runs::run_store::{self, RunStore};
use crate::model::run::saving::StoredRun;

const STORAGE_KEY: &str = "kvorum-last";

/// Session storage holds only a few megabytes.
const MAX_BYTES: usize = 1_000_000;

/// Replaces the backup. A run that is too long is left out.
#[inline(never)]
pub(crate) fn write(runs: &[Rc<StoredRun>]) {
    let runs = runs.iter().filter(|run| run.text.len() <= MAX_BYTES);
    let lines: Vec<_> =
        runs.filter_map(|run| run_store::to_text(run, js_sys::Date::now())).collect();
    storage::session_remove(STORAGE_KEY);
    if !lines.is_empty() {
        storage::session_set(STORAGE_KEY, &lines.join("\n"));
    }
}

pub(super) fn read() -> Vec<StoredRun> {
    let text = storage::session_get(STORAGE_KEY).unwrap_or_default();
    text.lines().filter_map(run_store::from_text).collect()
}

/// Moves the backup into the database, unless that already has the same or a newer state, perhaps
/// from another tab.
pub(super) async fn move_into(store: &RunStore) {
    let before = storage::session_get(STORAGE_KEY);
    for run in read() {
        let Ok(stored) = store.find(&run.id, &run.line).await else { return };
        let is_newer = stored.is_none_or(|stored| stored.saved < run.saved);
        if is_newer && async { store.save(&run, run.saved)?.await }.await.is_err() {
            return;
        }
    }
    // The page may have been hidden meanwhile, and have written another one.
    if storage::session_get(STORAGE_KEY) == before {
        storage::session_remove(STORAGE_KEY);
    }
}
