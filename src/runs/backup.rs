//! A copy of the tab's run in session storage, for a page that ends before the database has written it.
//!
//! Session storage is synchronous. The next start moves the backup into the database.

use crate::browser::page;
use crate::runs::run_store::{self, RunStore, StorageError, StoredRun};

const STORAGE_KEY: &str = "kvorum-last";

/// Session storage holds only a few megabytes.
const MAX_BYTES: usize = 1_000_000;

/// Replaces the backup. A run that is too long leaves none.
pub(super) fn write(run: &StoredRun) {
    match run_store::to_text(run).filter(|_| run.text.len() <= MAX_BYTES) {
        Some(text) => page::session_set(STORAGE_KEY, &text),
        None => remove(),
    }
}

pub(super) fn read() -> Option<StoredRun> {
    run_store::from_text(&page::session_get(STORAGE_KEY)?)
}

pub(super) fn remove() {
    page::session_remove(STORAGE_KEY);
}

/// Moves the backup into the database, unless that already has the same or a newer state, perhaps from another tab.
pub(super) async fn move_into(store: &RunStore) {
    let Some(run) = read() else { return };
    let Ok(stored) = store.find(&run.id, &run.line).await else { return };
    let is_newer = stored.is_none_or(|stored| stored.saved < run.saved);
    let has_failed = is_newer
        && match store.save(&run) {
            Ok(end) => end.await.is_err(),
            Err(StorageError) => true,
        };
    if !has_failed {
        remove();
    }
}
