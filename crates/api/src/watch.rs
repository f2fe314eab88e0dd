//! The request and responses of `/watch`, which is a read that waits for a change.
//!
//! The wait is in real time, so the Kvorum server does the waiting for every kind of cluster.

use kvorum_determinism::time::Duration;
use kvorum_raft::store::{Key, Revision, Store};
use serde::{Deserialize, Serialize};

use super::listing::entry_json;
use super::{ApiResponse, Listing, ResponseBody};

/// A request to respond once something differs from what the client has seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    pub target: WatchTarget,
    /// The revision that the client has seen: the key's, or for a prefix, the store's. `None` stands
    /// for the current one, so the watch waits for the next change.
    pub seen: Option<Revision>,
    /// How long to wait in real time before responding with the unchanged state.
    pub wait: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum WatchTarget {
    Key(Key),
    Prefix(WatchedPrefix),
}

/// Every key that starts with `text`, which may be empty.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WatchedPrefix {
    pub text: String,
    /// The most keys that the response lists. A change to a later key still ends the watch.
    pub limit: usize,
}

impl WatchedPrefix {
    /// The listing that the watch responds with.
    pub fn listing(&self) -> Listing {
        Listing::Keys {
            prefix: self.text.clone(),
            after: String::new(),
            offset: 0,
            limit: self.limit,
            with_values: true,
        }
    }
}

impl WatchTarget {
    /// The response that describes the target as it is in `store`.
    pub fn state_in(&self, store: &Store) -> ApiResponse {
        match self {
            Self::Key(key) => {
                let value = store.get(key).map(|value| value.as_str());
                ApiResponse::watched_key(key, value, store.revision_of(key))
            }
            Self::Prefix(prefix) => prefix.listing().of_store(store),
        }
    }
}

impl ApiResponse {
    /// The response to a watch on one key.
    pub fn watched_key(key: &Key, value: Option<&str>, revision: Revision) -> Self {
        let json = entry_json(key.as_str(), value, revision);
        Self { body: ResponseBody::Formatted(json.into()), revision: Some(revision) }
    }
}
