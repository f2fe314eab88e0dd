//! The `client` parameter, with which a real program gets a card in the app, and what the server
//! reports about such a program.

use kvorum_determinism::time::Duration;
use kvorum_raft::Index;
use kvorum_raft::store::{ClientId, Key, Revision};
use serde::{Deserialize, Serialize};

use super::parameters::Parameters;
use super::{CurlAnswer, Route};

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

/// How far a request has gotten. The texts are a word or two, such as `saved` or `it's #9`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestState {
    Waiting,
    Succeeded(String),
    Failed(String),
}

impl RealClient {
    pub const MAX_NAME_CHARS: usize = 64;

    /// Returns the name in the parameters that `route` was parsed from. A blank one counts as none.
    pub fn name_in(
        route: &Route,
        parameters: &[(String, String)],
    ) -> Result<Option<String>, CurlAnswer> {
        // A health check is no use of the store, and these two routes ignore all parameters.
        if matches!(route, Route::Cluster | Route::Health) {
            return Ok(None);
        }

        let name = Parameters(parameters).optional("client").unwrap_or_default().trim();
        if name.chars().count() > Self::MAX_NAME_CHARS || name.contains(char::is_control) {
            return Err(CurlAnswer::bad_request(format!(
                "`client` must be a name of at most {} characters, without control characters",
                Self::MAX_NAME_CHARS
            )));
        }
        Ok((!name.is_empty()).then(|| name.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name_in(path: &str, name: &str) -> Result<Option<String>, CurlAnswer> {
        let parameters = [("key".into(), "k".into()), ("client".into(), name.into())];
        RealClient::name_in(&Route::parse(path, &parameters)?, &parameters)
    }

    #[test]
    fn a_name_is_trimmed_and_a_blank_one_is_none() {
        assert_eq!(name_in("get", " Åsa 2 "), Ok(Some("Åsa 2".to_string())));
        assert_eq!(name_in("get", " "), Ok(None));
    }

    #[test]
    fn a_health_check_has_no_name() {
        assert_eq!(name_in("health", "Ada"), Ok(None));
    }

    #[test]
    fn a_name_that_is_too_long_or_has_a_line_break_is_rejected() {
        assert!(name_in("get", &"ü".repeat(64)).is_ok());

        for name in ["ü".repeat(65), "A\nda".to_string()] {
            let response = name_in("get", &name).unwrap_err();
            assert!(response.status == 400 && response.body.contains("at most 64 characters"));
        }
    }
}
