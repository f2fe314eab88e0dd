//! Remembers the clients' last answers. `expect answer` refers to the client that sent the latest
//! request.

use std::collections::BTreeMap;

use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Answer, YOU};

/// The last answer of each client, and who asked last.
#[derive(Clone, Debug)]
pub struct Answers {
    asker: ClientId,
    last: BTreeMap<ClientId, Answer>,
}

impl Default for Answers {
    fn default() -> Self {
        Self { asker: YOU, last: BTreeMap::new() }
    }
}

impl Answers {
    /// Records an action. If it is a request, its client becomes the last asker.
    pub fn did(&mut self, action: &Action) {
        self.asker = action.asker().unwrap_or(self.asker);
    }

    /// Records the answer to a client's request.
    pub fn ended(&mut self, client: ClientId, answer: &Answer) {
        if client.is_by_hand() {
            self.last.insert(client, answer.clone());
        }
    }

    /// The last answer to the client that asked last.
    pub fn of_last_asker(&self) -> Option<&Answer> {
        self.last.get(&self.asker)
    }
}
