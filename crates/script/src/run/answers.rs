//! Tracks the response that `expect answer` refers to, which is the most recent one received by the
//! client that sent the latest request.

use std::collections::BTreeMap;

use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Answer, YOU};

/// Each client's most recent response, and which client sent the latest request.
#[derive(Clone, Debug)]
pub struct Answers {
    last_sender: ClientId,
    last_by_client: BTreeMap<ClientId, Answer>,
}

impl Default for Answers {
    fn default() -> Self {
        Self { last_sender: YOU, last_by_client: BTreeMap::new() }
    }
}

impl Answers {
    /// Records which client sent a request, if `action` sends one.
    pub fn did(&mut self, action: &Action) {
        if let Some(client) = action.asker() {
            self.last_sender = client;
        }
    }

    /// Records the response to a client's request. Responses to automatic clients are ignored.
    pub fn ended(&mut self, client: ClientId, answer: &Answer) {
        if client.is_by_hand() {
            self.last_by_client.insert(client, answer.clone());
        }
    }

    /// Returns the most recent response received by the client that sent the latest request.
    pub fn of_last_asker(&self) -> Option<&Answer> {
        self.last_by_client.get(&self.last_sender)
    }
}
