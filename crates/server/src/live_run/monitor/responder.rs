//! Sends the responses to watches. Those that get the same one share it, whether they were waiting
//! together or have just arrived with an old revision.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvorum_api::WatchTarget;
use kvorum_raft::store::Store;

use crate::api::Reply;
use crate::live_run::{Requester, reply};

#[derive(Default)]
pub(super) struct Responder {
    recent: BTreeMap<WatchTarget, Reply>,
}

impl Responder {
    /// Tells a requester what `target` is like in `store`. Call [`Self::forget`] before passing a
    /// different store.
    pub(super) fn send(&mut self, target: WatchTarget, store: &Store, requester: Requester) {
        let response = self.recent.entry(target).or_insert_with_key(|target| match target {
            WatchTarget::Key(_) => Reply::Shared(Arc::new(target.state_in(store))),
            WatchTarget::Prefix(prefix) => Reply::listing(prefix.listing(), store),
        });
        reply(requester, response.clone());
    }

    pub(super) fn forget(&mut self) {
        self.recent.clear();
    }
}
