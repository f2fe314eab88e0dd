//! The address at which other people find Kvorum. Once it is entered, all links begin with it.

use std::cell::RefCell;

use crate::browser::server::ServerKind;
use crate::browser::{handout, server, storage, url};
use crate::model::link_scope::LinkBase;

const STORAGE_KEY: &str = "kvorum-home";

thread_local! {
    /// The typed address, if the browser has refused to store it.
    static UNSTORED: RefCell<Option<String>> = const { RefCell::new(None) };
}

pub(crate) fn link_base() -> LinkBase {
    let typed = UNSTORED.with_borrow(Clone::clone).or_else(|| storage::local_get(STORAGE_KEY));
    let own = handout::link().is_none().then(url::base);
    let has_hub = server::kind() != ServerKind::Static;
    LinkBase::new(own.as_deref(), has_hub, typed.unwrap_or_default())
}

/// Whether a frame with one of these links would be blocked on another site.
pub(crate) fn blocks_frames() -> bool {
    link_base().blocks_frames(server::kind() != ServerKind::Static)
}

/// A link for other people, with this query and fragment.
pub(crate) fn link(rest: &str) -> String {
    link_base().address + rest
}

pub(crate) fn set(typed: String) {
    let is_stored = storage::local_set(STORAGE_KEY, &typed);
    UNSTORED.set((!is_stored).then_some(typed));
}
