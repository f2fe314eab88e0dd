//! Simulated clients, which use the same network as the nodes.
//!
//! A client sends each request to the node that it believes is the leader, following redirects and
//! retrying after timeouts. Retries reuse the original sequence number so that no write is executed
//! twice (thesis, section 6.3). If a request is addressed to a specific node, the client keeps
//! trying that node unless it's redirected. After [`CLIENT_TIMEOUT`], the client gives up without
//! knowing whether the request took effect.
//!
//! The special client [`ClientId::ONCE`] also follows redirects, but it gives up after the first
//! timeout. As a result, each of its writes creates at most one log entry.
//!
//! Requests and responses are defined in `client.rs`. `pending.rs` decides when and where to retry,
//! `detour.rs` leads a client away from an old leader, and `workload.rs` generates background
//! traffic.

pub(super) mod client;
mod detour;
mod pending;
pub(super) mod workload;

use kvorum_determinism::digest::Digester;
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Command, Outcome, Request, Revision, Seq, SessionId, Stamp};
use kvorum_raft::{ByNode, NodeId, SimulationVersion};
use serde::{Deserialize, Serialize};

use self::client::{
    Answer, CLIENT_TIMEOUT, Call, ClientAnswer, ClientRequest, Consistency, Hop, Operation, Reply,
    RequestId, RequestTrace,
};
use self::detour::Detour;
use self::pending::PendingRequest;
use super::environment::Environment;
use super::machine::state::{Machine, Requester};
use super::{Body, Endpoint, FactKind};

/// How long a client waits for the reply to one attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);

/// All clients and their requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    /// The named clients that have sent a request.
    pub(super) named: SortedSet<ClientId>,
    pub(super) pending: SortedMap<RequestId, PendingRequest>,
    sessions: SortedMap<ClientId, Session>,
    /// The number of requests so far, which is also the latest request's ID.
    pub(super) request_count: u64,
    /// The node that each client believes is the leader.
    believed_leader: SortedMap<ClientId, NodeId>,
    /// The total duration of all earlier runs. Sessions can outlive a run, so their timestamps
    /// include this offset.
    pub(super) epoch: Duration,
}

/// The client state that's saved in a checkpoint. Pending requests aren't saved, so clients abandon
/// them.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClientsRecord {
    pub(super) epoch: Duration,
    /// Each client's ID, the times that its session was opened and last used, and its last sequence
    /// number.
    sessions: Vec<(ClientId, Time, Time, Seq)>,
    believed_leader: SortedMap<ClientId, NodeId>,
}

impl ClientsRecord {
    /// Captures the clients' state for a checkpoint taken at `now`.
    pub(super) fn of(clients: &Clients, now: Time) -> Self {
        let sessions = clients.sessions.iter().map(|(client, session)| {
            (*client, session.opened, session.last_used, session.last_seq)
        });
        Self {
            epoch: clients.epoch + now.since(Time::ZERO),
            sessions: sessions.collect(),
            believed_leader: clients.believed_leader.clone(),
        }
    }

    /// Restores the clients from a checkpoint, with their sessions intact but no pending requests.
    pub(super) fn to_clients(&self) -> Clients {
        let sessions = self.sessions.iter().map(|&(client, opened, last_used, last_seq)| {
            (client, Session { opened, last_used, last_seq, unanswered: SortedSet::new() })
        });
        Clients {
            epoch: self.epoch,
            sessions: sessions.collect(),
            believed_leader: self.believed_leader.clone(),
            ..Clients::default()
        }
    }
}

/// The client's side of a session, which lets the store detect duplicate writes (thesis, section
/// 6.3).
#[derive(Clone, Debug, Default)]
struct Session {
    /// When the session was opened. Together with the client's ID, this identifies the session.
    opened: Time,
    last_used: Time,
    last_seq: Seq,
    /// The sequence numbers of the writes that are still waiting for a response.
    unanswered: SortedSet<Seq>,
}

impl Session {
    /// Creates a session that's identified by the time `opened` and hasn't sent any writes.
    fn new(opened: Time) -> Self {
        Self { opened, ..Self::default() }
    }

    /// Creates the session that replaces this one. It opens at `now`, or slightly later if that's
    /// needed to give it a different ID.
    fn successor(&self, now: Time) -> Self {
        Self::new(now.max(self.opened + Duration::from_micros(1)))
    }

    /// Returns whether to replace this session because the store may be about to expire it. A
    /// session with writes in progress is always kept, because their retries depend on it.
    fn should_renew(&self, now: Time, session_timeout: Duration) -> bool {
        let has_been_used = self.last_seq > Seq(0);
        let is_half_expired = now.since(self.last_used) * 2 > session_timeout;
        has_been_used && is_half_expired && self.unanswered.is_empty()
    }
}

impl Clients {
    /// Assigns an ID to a new request and builds the call to send to the nodes.
    pub(super) fn new_call(
        &mut self,
        client: ClientId,
        operation: &Operation,
        now: Time,
        session_timeout: Duration,
    ) -> (RequestId, Call) {
        let call = match operation {
            Operation::Write(command) => {
                Call::Write(self.new_write(client, command, now, session_timeout))
            }
            Operation::Read { key, consistency } => {
                Call::Read { key: key.clone(), consistency: *consistency }
            }
            Operation::Change(change) => Call::Change(change.clone()),
            Operation::Watch { key, seen, .. } => Call::Watch { key: key.clone(), seen: *seen },
        };
        (self.next_request_id(), call)
    }

    pub(super) fn next_request_id(&mut self) -> RequestId {
        self.request_count += 1;
        RequestId(self.request_count)
    }

    /// Builds a write request with the next sequence number in the client's session, opening a new
    /// session if necessary.
    fn new_write(
        &mut self,
        client: ClientId,
        command: &Command,
        now: Time,
        session_timeout: Duration,
    ) -> Request {
        // Sessions can outlive a run, so their timestamps count from the start of the first run.
        let now = now + self.epoch;
        let session = self.sessions.or_insert_with(client, || Session::new(now));
        if session.should_renew(now, session_timeout) {
            *session = session.successor(now);
        }

        let seq = Seq(session.last_seq.0 + 1);
        session.last_used = now;
        session.last_seq = seq;
        session.unanswered.insert(seq);

        let oldest_unanswered = session.unanswered.first().copied().unwrap_or(seq);
        Request {
            session: SessionId { client, opened: session.opened.as_micros() },
            seq,
            known_below: oldest_unanswered,
            stamp: Stamp::default(),
            command: command.clone(),
        }
    }

    /// Removes a pending request and records its result. Returns its trace and, if it was a write,
    /// its session and sequence number. Returns `None` if the request has already finished.
    pub(super) fn finish(
        &mut self,
        now: Time,
        id: RequestId,
        answer: Answer,
    ) -> Option<(RequestTrace, Option<(SessionId, Seq)>)> {
        let PendingRequest { mut request_trace, call, .. } = self.pending.remove(&id)?;

        let write_id = match call {
            Call::Write(write) => {
                self.update_session(now, &write, &answer);
                Some((write.session, write.seq))
            }
            Call::Read { .. } | Call::Change(_) | Call::Watch { .. } => None,
        };

        request_trace.answer = Some((now, answer));
        Some((request_trace, write_id))
    }

    /// Marks a write as finished in its session. If the answer says that the session has expired,
    /// opens a new one.
    fn update_session(&mut self, now: Time, write: &Request, answer: &Answer) {
        let Some(session) = self.sessions.get_mut(&write.session.client) else { return };
        let is_current_session = session.opened.as_micros() == write.session.opened;
        if !is_current_session {
            return;
        }

        session.unanswered.remove(&write.seq);

        if let Answer::Outcome(Outcome::Expired(store_micros)) = *answer {
            let now = now + self.epoch;
            // If the store's clock is ahead, a session opened at the client's time could look
            // expired.
            *session = session.successor(now.max(Time::from_micros(store_micros)));
            session.last_used = now;
        }
    }

    /// Makes a client look for the leader again, as a process does after a restart.
    pub(super) fn forget_leader(&mut self, client: ClientId) {
        self.believed_leader.remove(&client);
    }

    /// Drops the state of a client that will never send another request.
    pub(super) fn forget(&mut self, client: ClientId) {
        self.forget_leader(client);
        self.sessions.remove(&client);
    }

    /// Returns whether a client is waiting for a response.
    pub(super) fn is_busy(&self, client: ClientId) -> bool {
        self.pending.values().any(|pending| pending.request_trace.client == client)
    }

    /// Starts tracking a new request and sends the first attempt to `via`, or else to the node that
    /// the client believes is the leader.
    pub(super) fn begin(
        &mut self,
        request_trace: RequestTrace,
        call: Call,
        via: Option<NodeId>,
        simulation_version: SimulationVersion,
        machines: &ByNode<Machine>,
        env: &mut Environment,
    ) {
        let RequestTrace { id, client, .. } = request_trace;
        if client.name().is_some() {
            self.named.insert(client);
        }

        let preferred_node = via.or(self.believed_leader.get(&client).copied());
        let target = match preferred_node {
            Some(node) if machines.contains_key(&node) => node,
            _ => machines.keys().next().copied().unwrap_or(NodeId(1)),
        };
        // The `ONCE` client doesn't retry after a timeout, so it waits only as long as one attempt.
        let timeout = if client == ClientId::ONCE { ATTEMPT_TIMEOUT } else { CLIENT_TIMEOUT };

        // Clients of programs have their own way out of a loop, in `nodes_to_advance`.
        let takes_detours =
            via.is_none() && !has_programs(machines) && simulation_version.avoids_stalled_leaders();

        let wait_ends_at = match request_trace.operation {
            Operation::Watch { wait, .. } => Some(env.now + wait),
            Operation::Write(_) | Operation::Read { .. } | Operation::Change(_) => None,
        };

        let pending = PendingRequest {
            wait_ends_at,
            request_trace,
            call,
            pinned: via.is_some(),
            target,
            detour: takes_detours.then(Detour::default),
            attempt: 0,
            timer_generation: 0,
            is_backing_off: false,
            is_delivered: false,
            is_appended: false,
            is_parked: false,
            give_up_at: env.now + timeout,
        };
        self.pending.insert(id, pending);
        self.send_attempt(id, env);
    }

    /// Sends the next attempt at a request to its current target, and sets a timeout for the reply.
    fn send_attempt(&mut self, id: RequestId, env: &mut Environment) {
        let Some(pending) = self.pending.get_mut(&id) else { return };
        pending.stop_waiting_if_due(env.now);
        pending.attempt += 1;
        pending.is_backing_off = false;
        pending.set_timer(ATTEMPT_TIMEOUT, env);

        let PendingRequest { target, attempt, .. } = *pending;
        let client = pending.request_trace.client;
        let request = ClientRequest { id, client, attempt, call: pending.call.clone() };
        self.record_hop(id, Hop::Sent { to: target, attempt }, env);
        env.send(Endpoint::Client(client), Endpoint::Node(target), Body::Request(request));
    }

    /// Handles a node's response to a client. Returns the final answer and its revision if there
    /// is one, and otherwise arranges a retry.
    pub(super) fn on_answer(
        &mut self,
        response: ClientAnswer,
        machines: &ByNode<Machine>,
        env: &mut Environment,
    ) -> Option<(Answer, Option<Revision>)> {
        let ClientAnswer { id, attempt, reply } = response;
        let pending = self.pending.get_mut(&id)?;
        let client = pending.request_trace.client;
        let is_latest_attempt = attempt == pending.attempt;

        match reply {
            Reply::Done(answer, revision) => {
                // Any node can serve a stale read, so that says nothing about who the leader is.
                let is_stale_read =
                    matches!(pending.call, Call::Read { consistency: Consistency::Stale, .. });
                if is_latest_attempt && !is_stale_read {
                    self.believed_leader.insert(client, pending.target);
                }
                return Some((answer, revision));
            }

            // The client has already moved on from this attempt.
            Reply::Redirect(_) | Reply::Busy | Reply::Unchanged(_)
                if !is_latest_attempt || pending.is_backing_off => {}

            Reply::Unchanged(revision) => pending.keep_watching(revision, env),

            // A deposed leader redirects the client even though its entry may survive. Retrying
            // could append a second entry, which the `ONCE` client must never do.
            Reply::Redirect(_) if pending.is_appended && client == ClientId::ONCE => {}

            Reply::Redirect(Some(leader)) if leader != pending.target => {
                pending.target_leader(leader, machines);
                if pending.target == leader {
                    self.believed_leader.insert(client, leader);
                }
                self.send_attempt(id, env);
            }

            // The node doesn't know who the leader is, so wait a little and try another one. On a
            // detour, there's no time left to wait at each node that hasn't joined yet.
            Reply::Redirect(_) => {
                if pending.continue_detour(machines) {
                    self.send_attempt(id, env);
                } else {
                    pending.back_off(env);
                    pending.target_next_node(machines);
                }
            }

            // Only a node that considers itself the leader asks the client to come back later.
            Reply::Busy => {
                pending.back_off(env);
                pending.target_leader(pending.target, machines);
            }
        }
        None
    }

    /// Retries a request when an attempt times out or a backoff ends. If the client gives up
    /// instead, returns the final answer.
    pub(super) fn on_timer(
        &mut self,
        id: RequestId,
        machines: &ByNode<Machine>,
        env: &mut Environment,
    ) -> Option<Answer> {
        let pending = self.pending.get_mut(&id)?;
        let client = pending.request_trace.client;
        let attempt = pending.attempt;
        let attempt_timed_out = !pending.is_backing_off;

        // The `ONCE` client can't retry after a timeout, because its write may have been appended.
        if env.now >= pending.give_up_at || (attempt_timed_out && client == ClientId::ONCE) {
            let answer = pending.request_trace.operation.timeout_answer();
            self.record_hop(id, Hop::GaveUp, env);
            return Some(answer);
        }

        // The node may be down or cut off, so try a different one.
        if attempt_timed_out {
            pending.record_timeout();
            for _ in 0..nodes_to_advance(machines, id, attempt) {
                pending.target_next_node(machines);
            }
            self.record_hop(id, Hop::TimedOut { attempt }, env);
            self.believed_leader.remove(&client);
        }

        self.send_attempt(id, env);
        None
    }

    /// Adds a hop to a request's trace and reports it. Requests from the background workload aren't
    /// traced, and nothing is traced in quiet mode.
    pub(super) fn record_hop(&mut self, id: RequestId, hop: Hop, env: &mut Environment) {
        // This affects retries, so it has to be recorded even when the request isn't traced.
        if matches!(hop, Hop::Appended { .. })
            && let Some(pending) = self.pending.get_mut(&id)
        {
            pending.is_appended = true;
        }

        if env.is_quiet {
            return;
        }
        let Some(pending) = self.pending.get_mut(&id) else { return };
        let trace = &mut pending.request_trace;
        // A routine reports its own steps. Its watch can last for minutes, with a new attempt every
        // second, so only the latest attempt is kept.
        if trace.client.is_actor() && !trace.is_by_hand() {
            if matches!(hop, Hop::Sent { .. }) && matches!(pending.call, Call::Watch { .. }) {
                trace.hops.clear();
            }
            trace.hops.push((env.now, hop));
            return;
        }

        if !trace.is_by_hand() {
            return;
        }

        // A postponed request gets the same explanation on every retry, so report it only once.
        let is_waiting = matches!(hop, Hop::Postponed { .. } | Hop::AwaitsLearner { .. });
        if is_waiting && trace.hops.iter().any(|(_, earlier_hop)| *earlier_hop == hop) {
            return;
        }

        trace.hops.push((env.now, hop));
        let operation = trace.operation.clone();
        let actor_name = trace.actor_name.clone();
        env.report(FactKind::Request { id, client: trace.client, actor_name, operation, hop });
    }

    /// Sends a node's reply to a client, and adds it to the request's trace.
    pub(super) fn send_reply(
        &mut self,
        by: NodeId,
        requester: Requester,
        reply: Reply,
        env: &mut Environment,
    ) {
        match reply {
            Reply::Done(..) => self.record_hop(requester.id, Hop::Answered { by }, env),
            Reply::Redirect(leader) => {
                self.record_hop(requester.id, Hop::Redirected { by, leader }, env)
            }
            Reply::Busy | Reply::Unchanged(_) => {}
        }

        let body =
            Body::Answer(ClientAnswer { id: requester.id, attempt: requester.attempt, reply });
        env.send(Endpoint::Node(by), Endpoint::Client(requester.client), body);
    }

    /// Marks a request as delivered to a program that can't detect duplicates. Returns `false` if
    /// the request has finished or was already delivered, in which case the caller must drop this
    /// copy so that it isn't executed twice.
    pub(super) fn try_mark_delivered(&mut self, id: RequestId) -> bool {
        let Some(pending) = self.pending.get_mut(&id) else { return false };
        if pending.is_delivered {
            return false;
        }
        pending.is_delivered = true;
        true
    }

    /// Allows a request to be delivered to a program again. Call this when the program has
    /// redirected the request without executing it.
    pub(super) fn allow_retry(&mut self, id: RequestId) {
        if let Some(pending) = self.pending.get_mut(&id) {
            pending.is_delivered = false;
        }
    }
}

/// Returns how many nodes a client should skip ahead after an attempt times out.
///
/// A program may remain leader without a majority, and the next node could redirect the client back
/// to it forever. To break that loop, the client skips a pseudorandom number of nodes. With the
/// built-in Raft, the client simply tries the next node, because it can take a [`Detour`].
fn nodes_to_advance(machines: &ByNode<Machine>, request: RequestId, attempt: u32) -> u64 {
    if !has_programs(machines) {
        return 1;
    }

    let other_nodes = (machines.len() as u64).saturating_sub(1).max(1);
    let hash = Digester::new(request.0).number(attempt.into()).finish().0;
    1 + hash % other_nodes
}

fn has_programs(machines: &ByNode<Machine>) -> bool {
    machines.values().any(|machine| machine.program.is_some())
}
