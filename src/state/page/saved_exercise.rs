//! Saves the current exercise of *Build it* in local storage, like the mode.

use yew::AttrValue;

use crate::browser::page;

const MEMORY: &str = "kvorum-stage";

/// The id or the number of the exercise that the address names, or else of the last one worked on, which also wins
/// after a reload. `None` if the address has a link to a run.
pub(crate) fn recall() -> Option<AttrValue> {
    let asked = page::parameter("stage");
    let kept = page::kept(MEMORY).filter(|_| asked.is_none() || page::is_loaded_again());
    kept.or(asked).filter(|name| !name.is_empty() && page::link().is_none()).map(AttrValue::from)
}

pub(crate) fn keep(id: Option<&str>) {
    page::keep(MEMORY, id.unwrap_or_default());
}
