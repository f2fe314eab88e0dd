//! Requests from outside the page: from a terminal, or from a participant of a class. A named
//! client sends each one, so it is drawn and judged like any other request.

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Answer, RequestId, RequestTrace};

use crate::input::Ticket;

/// The result of a request from outside: the cluster's answer, or `None` if the page jumped to
/// another instant or run first.
pub type OutsideAnswer = (Ticket, Option<Answer>);

/// The requests from outside that wait for an answer, and the answers that nobody has taken yet.
#[derive(Debug, Default)]
pub(crate) struct OutsideRequests {
    waiting: SortedMap<RequestId, (Ticket, ClientId)>,
    answers: Vec<OutsideAnswer>,
    /// The clients that callers have asked for by name.
    taken: SortedSet<ClientId>,
}

impl OutsideRequests {
    /// The wanted client, or else the first named one that is not taken and has the fewest open
    /// requests.
    pub(crate) fn choose_client(&mut self, wanted: Option<ClientId>) -> ClientId {
        if let Some(client) = wanted {
            self.taken.insert(client);
            return client;
        }
        let mut loads = [0_u32; ClientId::MOST_NAMED as usize + 1];
        let busy = self.waiting.values().map(|(_, client)| (client, 1));
        for (client, weight) in busy.chain(self.taken.iter().map(|client| (client, u32::MAX / 2))) {
            if let Some(load) = client.name().and_then(|name| loads.get_mut(name as usize)) {
                *load += weight;
            }
        }
        let name = (1..=ClientId::MOST_NAMED).min_by_key(|name| loads[*name as usize]);
        name.and_then(ClientId::named).unwrap_or(ClientId::YOU)
    }

    /// Registers a request whose answer is to be queued.
    pub(crate) fn awaits(&mut self, id: RequestId, ticket: Ticket, client: ClientId) {
        self.waiting.insert(id, (ticket, client));
    }

    pub(crate) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(crate) fn take_answers(&mut self) -> Vec<OutsideAnswer> {
        std::mem::take(&mut self.answers)
    }

    /// Queues the answer, if the request came from outside.
    pub(crate) fn answered(&mut self, request_trace: &RequestTrace, answer: &Answer) {
        if let Some((ticket, _)) = self.waiting.remove(&request_trace.id) {
            self.answers.push((ticket, Some(answer.clone())));
        }
    }

    /// Ends all pending requests without an answer, after a jump to another instant or run.
    pub(crate) fn forget_requests(&mut self) {
        let waiting = std::mem::take(&mut self.waiting);
        self.answers.extend(waiting.into_values().map(|(ticket, _)| (ticket, None)));
    }
}

#[cfg(test)]
mod tests;
