//! The URL at which other people can reach Kvorum. Once the user enters one, shared links start
//! with it.

use std::cell::RefCell;

use crate::browser::server::ServerKind;
use crate::browser::{handout, server, storage, url};
use crate::model::link_scope::LinkBase;

const STORAGE_KEY: &str = "kvorum-home";

thread_local! {
    /// The address that the user entered, if it couldn't be saved in local storage.
    static UNSAVED_ADDRESS: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Determines what shared links start with, based on the address that the user entered and on where
/// the app is running.
pub(crate) fn link_base() -> LinkBase {
    let entered_address =
        UNSAVED_ADDRESS.with_borrow(Clone::clone).or_else(|| storage::local_get(STORAGE_KEY));
    let is_handout = handout::start_link().is_some();
    let own_address = if is_handout { None } else { Some(url::base()) };
    LinkBase::new(own_address.as_deref(), has_kvorum_server(), entered_address.unwrap_or_default())
}

/// Whether a shared link would be blocked if another site embedded it in a frame.
pub(crate) fn blocks_frames() -> bool {
    link_base().blocks_frames(has_kvorum_server())
}

fn has_kvorum_server() -> bool {
    server::kind() != ServerKind::Static
}

/// Builds a link to share with other people.
pub(crate) fn link(query_and_fragment: &str) -> String {
    link_base().address + query_and_fragment
}

/// Saves the address that the user entered. Without local storage, it lasts only for this visit.
pub(crate) fn set(address: String) {
    let is_saved = storage::local_set(STORAGE_KEY, &address);
    UNSAVED_ADDRESS.set(if is_saved { None } else { Some(address) });
}
