//! Saves the current exercise of *Build it* in local storage, like the mode.

use yew::AttrValue;

use crate::browser::page;

const STORAGE_KEY: &str = "kvorum-stage";

/// The id or the number of the exercise that the address names, or else of the last one worked on, which also wins
/// after a reload. `None` if the address has a link to a run.
pub(crate) fn recall() -> Option<AttrValue> {
    let asked = page::parameter("stage");
    let stored = page::local_get(STORAGE_KEY).filter(|_| asked.is_none() || page::is_reloaded());
    stored.or(asked).filter(|name| !name.is_empty() && page::link().is_none()).map(AttrValue::from)
}

pub(crate) fn keep(id: Option<&str>) {
    page::local_set(STORAGE_KEY, id.unwrap_or_default());
}
