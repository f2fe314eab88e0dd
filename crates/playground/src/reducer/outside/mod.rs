//! Tracks requests from outside the app, such as those from HTTP clients or students in a class.
//!
//! Each one is sent by a named client in the simulation, so it's drawn and checked like any other
//! request.

use kvorum_api::served_store;
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_raft::store::{ClientId, Command, Outcome, Revision};
use kvorum_sim::cluster::{Answer, Cluster, RequestId, RequestTrace};

use crate::input::Ticket;

/// The result of an external request. The response is `None` if the playground jumped to another
/// instant or run before it arrived.
pub type OutsideAnswer = (Ticket, Option<(Answer, Option<Revision>)>);

/// The extra load attributed to a reserved client. It's so high that one is chosen only if every
/// client is reserved.
const RESERVED_CLIENT_LOAD: u32 = u32::MAX / 2;

#[derive(Debug)]
struct PendingRequest {
    ticket: Ticket,
    client: ClientId,
}

/// An expiry from the server's timer. That isn't a client that the app shows, so its requests have
/// no traces for [`OutsideRequests::on_answer`].
#[derive(Debug)]
struct PendingExpiry {
    id: RequestId,
    ticket: Ticket,
    command: Command,
}

/// The external requests that are in progress, and the responses that haven't been collected yet.
#[derive(Debug, Default)]
pub(crate) struct OutsideRequests {
    pending: SortedMap<RequestId, PendingRequest>,
    expiries: Vec<PendingExpiry>,
    answers: Vec<OutsideAnswer>,
    /// The clients that callers have asked for by name.
    reserved_clients: SortedSet<ClientId>,
}

impl OutsideRequests {
    /// Chooses the client that will send a request. If the caller asked for a specific one, it's
    /// reserved so that other callers' requests go elsewhere.
    pub(crate) fn choose_client(&mut self, requested: Option<ClientId>) -> ClientId {
        if let Some(client) = requested {
            self.reserved_clients.insert(client);
            return client;
        }
        self.least_busy_client()
    }

    /// The named client with the fewest pending requests, preferring one that isn't reserved.
    fn least_busy_client(&self) -> ClientId {
        // Named clients are numbered from 1, so the first slot is unused.
        let mut loads = [0_u32; ClientId::MOST_NAMED as usize + 1];
        let mut add_load = |client: ClientId, amount: u32| {
            if let Some(load) = client.name().and_then(|number| loads.get_mut(number as usize)) {
                *load += amount;
            }
        };

        for request in self.pending.values() {
            add_load(request.client, 1);
        }
        for client in self.reserved_clients.iter() {
            add_load(*client, RESERVED_CLIENT_LOAD);
        }

        let least_busy = (1..=ClientId::MOST_NAMED).min_by_key(|number| loads[*number as usize]);
        least_busy.and_then(ClientId::named).unwrap_or(ClientId::YOU)
    }

    /// Arranges for a request's response to be queued under `ticket` when it arrives.
    pub(crate) fn track_request(&mut self, id: RequestId, ticket: Ticket, client: ClientId) {
        self.pending.insert(id, PendingRequest { ticket, client });
    }

    pub(crate) fn track_expiry(&mut self, id: RequestId, ticket: Ticket, command: Command) {
        self.expiries.push(PendingExpiry { id, ticket, command });
    }

    /// Queues a response for each expiry that's no longer in progress. It has succeeded if all of
    /// its lifetimes are over, whether it ended them or a renewal or a write did.
    pub(crate) fn collect_expiries(&mut self, cluster: &Cluster) {
        let is_finished =
            |expiry: &mut PendingExpiry| cluster.request_traces().all(|it| it.id != expiry.id);

        for PendingExpiry { ticket, command, .. } in self.expiries.extract_if(.., is_finished) {
            let has_failed = served_store(cluster).is_some_and(|(_, store)| {
                command.expiries().iter().any(|expiry| store.is_current(expiry))
            });
            let answer =
                if has_failed { Answer::Unknown } else { Answer::Outcome(Outcome::Deleted) };
            self.answers.push((ticket, Some((answer, None))));
        }
    }

    /// Whether anyone has asked for a client of their own, as a program with a card does.
    pub(crate) fn has_regular_callers(&self) -> bool {
        !self.reserved_clients.is_empty()
    }

    pub(crate) fn has_pending(&self) -> bool {
        !self.pending.is_empty() || !self.expiries.is_empty()
    }

    pub(crate) fn take_answers(&mut self) -> Vec<OutsideAnswer> {
        std::mem::take(&mut self.answers)
    }

    /// Queues a response if it belongs to an external request.
    pub(crate) fn on_answer(&mut self, request: &RequestTrace, answer: &Answer) {
        if let Some(pending) = self.pending.remove(&request.id) {
            self.answers.push((pending.ticket, Some((answer.clone(), request.revision))));
        }
    }

    /// Completes every pending request without a response. After a jump to another instant or run,
    /// the callers would otherwise wait forever.
    pub(crate) fn forget_requests(&mut self) {
        let abandoned = std::mem::take(&mut self.pending);
        self.answers.extend(abandoned.into_values().map(|request| (request.ticket, None)));
        self.answers.extend(self.expiries.drain(..).map(|expiry| (expiry.ticket, None)));
    }
}

#[cfg(test)]
mod tests;
