//! The `client` parameter, with which a real program gets a card in the app.
//!
//! This file defines what the server reports about such a program. [`roster`] works that out from
//! its requests and responses alone, so it's the same for the built-in store and for etcd. `holds`
//! follows its keys. Nothing is stored, and a request without a name bypasses all of this.

// Only the server follows programs, so the app doesn't compile these.
#[cfg(any(unix, windows))]
mod holds;
#[cfg(any(unix, windows))]
pub mod roster;
#[cfg(test)]
mod tests;

use kvorum_determinism::time::Duration;
use kvorum_raft::Index;
use kvorum_raft::store::{ClientId, Key, Revision};
use serde::{Deserialize, Serialize};

use super::parameters::Parameters;
use super::{ApiResponse, Route};

/// A program that gives its name in its requests, as far as the server knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RealClient {
    pub name: String,
    /// The simulated client that sends the program's requests.
    pub id: ClientId,
    /// Log entries from `id` that come before this index were sent for someone else. It's `None` if
    /// the program's requests aren't sent by `id` at all, as on etcd.
    pub first_index: Option<Index>,
    /// The keys that the program has reason to think it holds, oldest first.
    pub holds: Vec<KeyHold>,
    /// The key, or the prefix followed by `*`, that the program is waiting to see change.
    pub watching: Option<String>,
    /// A short description of the latest request, such as `renew lock`.
    pub request: String,
    pub request_state: RequestState,
}

/// A key that a program has written with a lifetime, or renewed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyHold {
    pub key: Key,
    pub revision: Revision,
    /// Roughly how long ago the program last wrote or renewed the key, in real time.
    pub age_ms: u64,
    /// Whether the key has expired or changed, which no response has told the program yet.
    pub is_lost: bool,
}

impl KeyHold {
    /// How much remains of a lifetime that was `total` long when the key was written or renewed.
    pub fn time_left(&self, total: Duration) -> Duration {
        Duration::from_micros(total.as_micros().saturating_sub(self.age_ms.saturating_mul(1_000)))
    }
}

/// How far a request has gotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestState {
    Waiting,
    /// The program stopped waiting for the response.
    Disconnected,
    Saved,
    Renewed,
    Deleted,
    /// A read succeeded. If it was about one key, this is that key's revision.
    Read(Option<Revision>),
    /// The key was missing or a condition failed, with the key's revision as for a read.
    Rejected(Option<Revision>),
    /// Any other error, with its status.
    Failed(u16),
}

impl RequestState {
    /// The state of a request for `route` that has gotten `response`.
    pub fn after(route: &Route, response: &ApiResponse) -> Self {
        match (response.status(), route.write()) {
            (200, Some(write)) if write.is_renewal() => Self::Renewed,
            (200, Some(_)) if response.revision == Some(Revision::MISSING) => Self::Deleted,
            (200, Some(_)) => Self::Saved,
            (200, None) => Self::Read(response.revision),
            (404 | 409, _) => Self::Rejected(response.revision),
            (status, _) => Self::Failed(status),
        }
    }
}

impl RealClient {
    pub const MAX_NAME_CHARS: usize = 64;

    /// The number of programs that the server follows at once.
    pub const MAX_COUNT: usize = 16;

    /// Returns the name in the parameters that `route` was parsed from. A blank one counts as none.
    pub fn name_in(
        route: &Route,
        parameters: &[(String, String)],
    ) -> Result<Option<String>, ApiResponse> {
        // A health check is no use of the store, and these two routes ignore all parameters.
        if matches!(route, Route::Cluster | Route::Health) {
            return Ok(None);
        }

        let name = Parameters(parameters).optional("client").unwrap_or_default().trim();
        if name.chars().count() > Self::MAX_NAME_CHARS || name.contains(char::is_control) {
            return Err(ApiResponse::bad_request(format!(
                "`client` must be a name of at most {} characters, without control characters",
                Self::MAX_NAME_CHARS
            )));
        }
        Ok((!name.is_empty()).then(|| name.to_string()))
    }
}
