//! Requests from outside of the page: of a terminal, or of a participant of a class. Each is sent by a client of its
//! own, so that it is drawn and judged as every other.

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Answer, CLIENT_PATIENCE, Operation, RequestId, RequestTrace};

use crate::{Playground, Problem};

/// The number of a request, as whoever passes it on counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// How a request from outside ended: with an answer of the cluster, or with `None` where the page went to another
/// instant or another run before one came.
pub type OutsideAnswer = (Ticket, Option<Answer>);

/// The requests from outside that wait for an answer, and the answers that nobody has taken yet.
#[derive(Debug, Default)]
pub(crate) struct Outside {
    waiting: SortedMap<RequestId, (Ticket, ClientId)>,
    answers: Vec<OutsideAnswer>,
    /// The clients that belong to somebody.
    taken: SortedSet<ClientId>,
}

impl Outside {
    /// The first named client that belongs to nobody and waits for nothing; the last one where there is none.
    fn client(&self) -> ClientId {
        let is_free = |client: &ClientId| {
            !self.taken.contains(client) && self.waiting.values().all(|(_, busy)| busy != client)
        };
        let mut clients = (1..=ClientId::MOST_NAMED).filter_map(ClientId::named);
        let last = clients.clone().next_back();
        clients.find(is_free).or(last).unwrap_or(ClientId::YOU)
    }

    /// A request made by hand has ended.
    pub(crate) fn answered(&mut self, request_trace: &RequestTrace, answer: &Answer) {
        if let Some((ticket, _)) = self.waiting.remove(&request_trace.id) {
            self.answers.push((ticket, Some(answer.clone())));
        }
    }

    /// The answers that are waited for will not come any more: another instant or another run is shown.
    pub(crate) fn forget_requests(&mut self) {
        let waiting = std::mem::take(&mut self.waiting);
        self.answers.extend(waiting.into_values().map(|(ticket, _)| (ticket, None)));
    }
}

impl Playground {
    /// Sends a request from outside, as this client or as one that belongs to nobody.
    ///
    /// # Errors
    /// [`Problem::ShowsPast`] where it would begin a branch, [`Problem::StandsStill`] where no answer could come,
    /// and those of every action.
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

    /// Lets cluster time pass until no request from outside waits for an answer, so that somebody else can go on with
    /// the run and no request is lost on the way. That is at most as long as a client is patient.
    ///
    /// # Errors
    /// The failure of a script that goes on meanwhile.
    pub fn finish_outside_requests(&mut self) -> Result<(), Problem> {
        let end = self.now() + CLIENT_PATIENCE + CLIENT_PATIENCE;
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
