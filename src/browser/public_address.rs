//! The address at which other people find Kvorum. Once it is entered, all links begin with it.

use std::cell::RefCell;

use crate::browser::page::ServerKind;
use crate::browser::{handout, page};
use crate::model::link_scope::LinkBase;

const STORAGE_KEY: &str = "kvorum-home";

thread_local! {
    /// The typed address, if the browser has refused to store it.
    static UNSTORED: RefCell<Option<String>> = const { RefCell::new(None) };
}

pub(crate) fn link_base() -> LinkBase {
    let typed = UNSTORED.with_borrow(Clone::clone).or_else(|| page::local_get(STORAGE_KEY));
    let own = handout::link().is_none().then(page::address);
    let has_hub = page::server_kind() != ServerKind::Nothing;
    LinkBase::new(own.as_deref(), has_hub, typed.unwrap_or_default())
}

/// Whether a frame with one of these links would be blocked on another site.
pub(crate) fn blocks_frames() -> bool {
    link_base().blocks_frames(page::server_kind() != ServerKind::Nothing)
}

/// A link for other people, with this query and fragment.
pub(crate) fn link(rest: &str) -> String {
    link_base().address + rest
}

pub(crate) fn set(typed: String) {
    let is_stored = page::local_set(STORAGE_KEY, &typed);
    UNSTORED.set((!is_stored).then_some(typed));
}
