//! Tracks the response that `expect answer` refers to, which is the most recent one received by the
//! client that sent the latest request.

use std::collections::BTreeMap;

use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, ActorName, Answer, RequestTrace, YOU};

/// Each client's most recent response, and which client sent the latest request.
#[derive(Clone, Debug)]
pub struct Answers {
    last_sender: Asker,
    last_by_client: BTreeMap<Asker, Answer>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Asker {
    Client(ClientId),
    /// The name is in lowercase, because a script can spell it either way.
    Actor(String),
}

impl Asker {
    fn named(name: &ActorName) -> Self {
        Self::Actor(name.as_str().to_ascii_lowercase())
    }
}

impl Default for Answers {
    fn default() -> Self {
        Self { last_sender: Asker::Client(YOU), last_by_client: BTreeMap::new() }
    }
}

impl Answers {
    /// Records which client sent a request, if `action` sends one.
    pub fn did(&mut self, action: &Action) {
        if let Some(client) = action.asker() {
            self.last_sender = Asker::Client(client);
        } else if let Action::Actor { name, .. } = action
            && action.sends_request()
        {
            self.last_sender = Asker::named(name);
        }
    }

    /// Records how a request in a simulated cluster ended, unless a routine or a workload sent it.
    pub fn finished(&mut self, request: &RequestTrace) {
        let Some((_, answer)) = &request.answer else { return };
        match &request.actor_name {
            Some(name) => {
                self.last_by_client.insert(Asker::named(name), answer.clone());
            }
            None => self.ended(request.client, answer),
        }
    }

    /// Records the response to a client's request. Responses to automatic clients are ignored.
    pub fn ended(&mut self, client: ClientId, answer: &Answer) {
        if client.is_by_hand() {
            self.last_by_client.insert(Asker::Client(client), answer.clone());
        }
    }

    /// Returns the most recent response received by the client that sent the latest request.
    pub fn of_last_asker(&self) -> Option<&Answer> {
        self.last_by_client.get(&self.last_sender)
    }
}
