//! Lets a new tab continue where another one has lost its hub.
//!
//! A restarted `kvorum` opens a new tab, which would otherwise begin with an empty cluster. So a
//! host that loses its connection leaves its address and its session storage in local storage, and
//! the new tab starts from them as if it were reloaded.

use crate::browser::{opened_link, storage, url};
use crate::model::startup::StorageKey;

/// The local storage key of the note. Its lines are the time, the query, the fragment, and the
/// values of [`KEYS`].
const NOTE_KEY: &str = "kvorum-lost-tab";

const KEYS: [StorageKey; 4] =
    [StorageKey::Run, StorageKey::Link, StorageKey::Guide, StorageKey::TabMode];

/// An older note is from another sitting. An open tab renews it with each attempt to connect.
const MAX_AGE_MS: f64 = 15.0 * 60_000.0;

pub(crate) fn leave_note() {
    let mut lines = vec![(js_sys::Date::now() as u64).to_string(), url::query()];
    lines.push(opened_link::run_or_trace().or_else(opened_link::walkthrough).unwrap_or_default());
    lines.extend(KEYS.map(|key| storage::session_get(key.name()).unwrap_or_default()));
    storage::local_set(NOTE_KEY, &lines.join("\n"));
}

pub(crate) fn remove_note() {
    storage::local_remove(NOTE_KEY);
}

/// Continues the lost tab, unless this tab has another address or run. Returns whether it does.
pub(crate) fn adopt() -> bool {
    let Some(note) = storage::local_get(NOTE_KEY) else { return false };
    let lines: Vec<&str> = note.split('\n').collect();
    let [time, query, fragment, values @ ..] = &lines[..] else { return false };
    let is_recent =
        time.parse().is_ok_and(|time: u64| js_sys::Date::now() - (time as f64) < MAX_AGE_MS);
    let is_same_address = ["", query].contains(&url::query().as_str())
        && url::fragment().is_none_or(|own| own.is_empty());
    if !is_recent || !is_same_address {
        return false;
    }
    let lineage = |run: &str| run.split(' ').nth(1).map(str::to_owned);
    match storage::session_get(StorageKey::Run.name()) {
        // This is the lost tab itself, whose own values may be newer.
        Some(own) if lineage(&own) == values.first().and_then(|run| lineage(run)) => {}
        Some(_) => return false,
        None => {
            let stored = KEYS.iter().zip(values).filter(|(_, value)| !value.is_empty());
            for (key, value) in stored {
                storage::session_set(key.name(), value);
            }
        }
    }
    url::replace_query_and_fragment(&format!("{query}{fragment}")).is_some()
}
