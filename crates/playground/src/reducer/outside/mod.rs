//! Requests from outside the page: from a terminal, or from a participant of a class. A named client sends each one, so
//! it is drawn and judged like any other request.

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Answer, CLIENT_TIMEOUT, Operation, RequestId, RequestTrace};

use crate::{Playground, Problem};

/// The caller's id for a request, returned with its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// The result of a request from outside: the cluster's answer, or `None` if the page jumped to another instant or run
/// first.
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
    /// The first named client that is neither taken nor waiting; the last one if none is free.
    fn client(&self) -> ClientId {
        let is_free = |client: &ClientId| {
            !self.taken.contains(client) && self.waiting.values().all(|(_, busy)| busy != client)
        };
        let mut clients = (1..=ClientId::MOST_NAMED).filter_map(ClientId::named);
        let last = clients.clone().next_back();
        clients.find(is_free).or(last).unwrap_or(ClientId::YOU)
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

impl Playground {
    /// Sends a request from outside, as `client` or as a free client. Fails with [`Problem::ShowsPast`] if it would
    /// start a branch, and with [`Problem::StandsStill`] while paused, since no answer could come.
    pub(crate) fn ask_from_outside(
        &mut self,
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        client: Option<ClientId>,
    ) -> Result<(), Problem> {
        if self.is_past() {
            return Err(Problem::ShowsPast);
        }
        self.shown.run.check_time()?;
        if !self.playing {
            return Err(Problem::StandsStill);
        }
        self.outside.taken.extend(client);
        let client = client.unwrap_or_else(|| self.outside.client());
        let request = self.act(&Action::Request { client, operation, via })?;
        self.outside.waiting.extend(request.map(|id| (id, (ticket, client))));
        Ok(())
    }

    /// Plays until no request from outside is pending, so that the run can be handed over without losing one. The
    /// clients' timeout bounds how long this takes. Fails if a running script fails.
    pub fn finish_outside_requests(&mut self) -> Result<(), Problem> {
        let end = self.now() + CLIENT_TIMEOUT + CLIENT_TIMEOUT;
        while !self.outside.waiting.is_empty() && self.go_on(end)? {}
        Ok(())
    }

    /// Takes the answers to requests from outside that have come since the last call.
    pub fn take_outside_answers(&mut self) -> Vec<OutsideAnswer> {
        std::mem::take(&mut self.outside.answers)
    }
}

#[cfg(test)]
mod tests;
