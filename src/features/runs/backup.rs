//! A backup in session storage of the runs that the database hasn't finished saving.
//!
//! A closing tab can't wait for the database, but session storage is synchronous. The backup holds
//! one run per line, and it's moved into the database the next time the app starts.

use std::rc::Rc;

use crate::browser::storage;
use crate::features::runs::run_store::{self, RunStore};
use crate::model::run::saving::StoredRun;

const STORAGE_KEY: &str = "kvorum-last";

/// Larger runs aren't backed up, because session storage holds only a few megabytes.
const MAX_RUN_BYTES: usize = 1_000_000;

/// Replaces the backup with `runs`, leaving out any that are too large.
#[inline(never)]
pub(crate) fn write(runs: &[Rc<StoredRun>]) {
    let lines: Vec<_> = runs
        .iter()
        .filter(|run| run.text.len() <= MAX_RUN_BYTES)
        .filter_map(|run| run_store::to_json(run, js_sys::Date::now()))
        .collect();

    storage::session_remove(STORAGE_KEY);
    if !lines.is_empty() {
        storage::session_set(STORAGE_KEY, &lines.join("\n"));
    }
}

/// Returns the runs in the backup, skipping any that can't be parsed.
pub(super) fn read() -> Vec<StoredRun> {
    let text = storage::session_get(STORAGE_KEY).unwrap_or_default();
    text.lines().filter_map(run_store::from_json).collect()
}

/// Moves the backup into the database. If the database fails, the backup stays where it is.
pub(super) async fn move_into(store: &RunStore) {
    let original_backup = storage::session_get(STORAGE_KEY);

    for run in read() {
        // The original write may have succeeded, or another tab may have saved a newer version.
        let Ok(stored) = store.find(&run.id, &run.line).await else { return };
        let is_backup_newer = stored.is_none_or(|stored| stored.saved < run.saved);
        if !is_backup_newer {
            continue;
        }

        let Ok(pending_write) = store.save(&run, run.saved) else { return };
        if pending_write.await.is_err() {
            return;
        }
    }

    // If the tab was hidden in the meantime, it may have written a new backup that must be kept.
    if storage::session_get(STORAGE_KEY) == original_backup {
        storage::session_remove(STORAGE_KEY);
    }
}
