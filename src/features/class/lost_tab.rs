//! Lets a new tab take over from one that has lost its connection to the Kvorum server.
//!
//! Restarting `kvorum` opens a new tab, which would otherwise start with an empty cluster. So when
//! the host loses its connection, it leaves a note in local storage with its URL and its session
//! storage. The new tab restores both, and then starts as if it had been reloaded.

use crate::browser::{storage, url};
use crate::features::shared::opened_link;
use crate::model::startup::StorageKey;

/// The note's key in local storage. The note has a line each for the time, the query, and the
/// fragment, followed by a line for each of the [`SESSION_KEYS`].
const NOTE_KEY: &str = "kvorum-lost-tab";

/// The session storage values that the new tab inherits. [`take_over`] expects the run to come
/// first.
const SESSION_KEYS: [StorageKey; 6] = [
    StorageKey::Run,
    StorageKey::Link,
    StorageKey::Guide,
    StorageKey::TabMode,
    StorageKey::Student,
    StorageKey::ShownSolution,
];

/// Older notes are ignored. A tab that's still open renews its note whenever it tries to reconnect.
const MAX_NOTE_AGE_MS: f64 = 15.0 * 60_000.0;

/// Saves this tab's URL and session storage, so that a new tab can take over from it.
pub(crate) fn leave_note() {
    let now_ms = js_sys::Date::now() as u64;
    let fragment = opened_link::run_or_trace().or_else(opened_link::walkthrough);

    let mut lines = vec![now_ms.to_string(), url::query(), fragment.unwrap_or_default()];
    lines.extend(SESSION_KEYS.map(|key| storage::session_get(key.name()).unwrap_or_default()));
    storage::local_set(NOTE_KEY, &lines.join("\n"));
}

pub(crate) fn remove_note() {
    storage::local_remove(NOTE_KEY);
}

/// Restores the URL and session storage of a recently disconnected tab, unless this tab has a
/// different URL or run of its own. Returns whether it took over.
pub(crate) fn take_over() -> bool {
    let Some(note) = storage::local_get(NOTE_KEY) else { return false };
    let lines: Vec<&str> = note.split('\n').collect();
    let [written_at, query, fragment, session_values @ ..] = &lines[..] else { return false };
    if !is_recent(written_at) || !is_url_compatible_with(query) {
        return false;
    }

    // If this tab already has a run with the same lineage, it's the disconnected tab itself. Its
    // own values may be newer than the note's, so it keeps them.
    if let Some(own_run) = storage::session_get(StorageKey::Run.name()) {
        let noted_lineage = session_values.first().and_then(|run| lineage(run));
        if lineage(&own_run) != noted_lineage {
            return false;
        }
    } else {
        restore_session_storage(session_values);
    }

    url::replace_query_and_fragment(&format!("{query}{fragment}")).is_some()
}

fn is_recent(timestamp_ms: &str) -> bool {
    let Ok(timestamp_ms) = timestamp_ms.parse::<u64>() else { return false };
    let age_ms = js_sys::Date::now() - timestamp_ms as f64;
    age_ms < MAX_NOTE_AGE_MS
}

/// Whether this tab's URL asks for nothing other than the query in the note.
fn is_url_compatible_with(noted_query: &str) -> bool {
    let query = url::query();
    let has_fragment = url::fragment().is_some_and(|fragment| !fragment.is_empty());
    !has_fragment && (query.is_empty() || query == noted_query)
}

/// Extracts the lineage from a value of [`StorageKey::Run`], which has the form `ID LINEAGE QUERY`.
fn lineage(stored_run: &str) -> Option<&str> {
    stored_run.split(' ').nth(1)
}

fn restore_session_storage(values: &[&str]) {
    for (key, value) in SESSION_KEYS.iter().zip(values) {
        if !value.is_empty() {
            storage::session_set(key.name(), value);
        }
    }
}
