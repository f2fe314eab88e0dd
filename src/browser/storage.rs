//! Reads and writes the browser's session storage and local storage.
//!
//! Session storage belongs to one tab and survives a reload. Local storage is shared by all tabs
//! and lasts between visits. Either one can be full or blocked by the user. We don't use
//! `gloo-storage` because it panics when storage is blocked.

use web_sys::Storage;

use crate::browser::{dom, url};

/// An embed has no session storage, because it would share that with every other embed in the tab,
/// and with the app if that's the page around it.
fn session_storage() -> Option<Storage> {
    if url::screen().embed.is_some() {
        return None;
    }
    dom::window()?.session_storage().ok().flatten()
}

pub(crate) fn session_get(key: &str) -> Option<String> {
    session_storage()?.get_item(key).ok()?
}

/// Writes a value to session storage. The value is lost if the storage is full or blocked.
pub(crate) fn session_set(key: &str, value: &str) {
    if let Some(storage) = session_storage() {
        let _ = storage.set_item(key, value);
    }
}

pub(crate) fn session_remove(key: &str) {
    if let Some(storage) = session_storage() {
        // If the storage is inaccessible, there's nothing to remove.
        let _ = storage.remove_item(key);
    }
}

fn local_storage() -> Option<Storage> {
    dom::window()?.local_storage().ok().flatten()
}

/// A slide may read the viewer's settings, but it never changes anything.
fn writable_local_storage() -> Option<Storage> {
    if url::screen().is_slide() { None } else { local_storage() }
}

pub(crate) fn local_get(key: &str) -> Option<String> {
    local_storage()?.get_item(key).ok()?
}

/// Writes a value to local storage. Returns `false` if the storage is full or blocked.
pub(crate) fn local_set(key: &str, value: &str) -> bool {
    writable_local_storage().is_some_and(|storage| storage.set_item(key, value).is_ok())
}

pub(crate) fn local_remove(key: &str) {
    if let Some(storage) = writable_local_storage() {
        // If the storage is inaccessible, there's nothing to remove.
        let _ = storage.remove_item(key);
    }
}

/// Lists the keys in local storage, in no particular order.
pub(crate) fn local_keys() -> Vec<String> {
    let Some(storage) = local_storage() else { return Vec::new() };
    let count = storage.length().unwrap_or_default();
    (0..count).filter_map(|index| storage.key(index).ok()?).collect()
}

/// Tests whether local storage accepts values, by writing one and removing it again.
pub(crate) fn is_local_writable() -> bool {
    const PROBE_KEY: &str = "kvorum-probe";

    let is_stored = local_set(PROBE_KEY, "");
    local_remove(PROBE_KEY);
    is_stored
}

/// Records that the user has visited, and returns whether this is the first visit.
///
/// A visit that can't be recorded doesn't count as the first, or else the user would be treated as
/// a newcomer every time. In a native build, every visit is the first.
pub(crate) fn record_first_visit() -> bool {
    const VISITED_KEY: &str = "kvorum-visited";

    let Some(storage) = local_storage() else { return cfg!(not(target_arch = "wasm32")) };
    let is_first = storage.get_item(VISITED_KEY).is_ok_and(|visited| visited.is_none());
    is_first && storage.set_item(VISITED_KEY, "yes").is_ok()
}
