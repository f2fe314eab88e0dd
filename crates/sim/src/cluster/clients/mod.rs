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
//! Requests and responses are defined in `client.rs`, and `workload.rs` generates background
//! traffic.

pub(super) mod client;
pub(super) mod workload;

use kvorum_determinism::digest::Digester;
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Outcome, Request, Seq, SessionId, Stamp};
use kvorum_raft::{ByNode, NodeId};
use serde::{Deserialize, Serialize};

use self::client::{
    Answer, CLIENT_TIMEOUT, Call, ClientAnswer, ClientRequest, Consistency, Hop, Operation, Reply,
    RequestId, RequestTrace,
};
use super::environment::Environment;
use super::event::Event;
use super::machine::server::{Requester, Server};
use super::{Body, Endpoint, FactKind};

/// How long a client waits for the answer to one attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
/// The first pause before a retry. It doubles with each attempt, up to eight times this value.
const BACKOFF: Duration = Duration::from_millis(50);

/// A request that has no answer yet.
#[derive(Clone, Debug)]
pub(super) struct PendingRequest {
    pub(super) request_trace: RequestTrace,
    call: Call,
    /// Whether the request was sent through a given node, so that the client tries no other unless
    /// redirected.
    pub(super) pinned: bool,
    target: NodeId,
    attempt: u32,
    /// The number of the latest timer (an attempt's timeout or a backoff). Earlier timers are
    /// ignored.
    pub(super) timer: u32,
    /// Between two attempts; otherwise an attempt is under way.
    pausing: bool,
    pub(super) give_up_at: Time,
    /// Whether a program that can't recognize a retry has the request, and has not refused it.
    is_delivered: bool,
    /// Whether a leader has put it into its log.
    is_appended: bool,
}

/// All clients and their requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    /// The named clients that have sent a request.
    pub(super) named: SortedSet<ClientId>,
    pub(super) pending: SortedMap<RequestId, PendingRequest>,
    sessions: SortedMap<ClientId, Session>,
    pub(super) next_request: u64,
    /// The server that each client believes to be the leader.
    believed_leader: SortedMap<ClientId, NodeId>,
    /// The cluster time of all earlier runs. Sessions outlive a run, so their times include it.
    pub(super) epoch: Duration,
}

/// The state that clients take into the next run. They give their open requests up.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClientsRecord {
    pub(super) epoch: Duration,
    /// For each client, when its session was opened and last used, and its last request.
    sessions: Vec<(ClientId, Time, Time, Seq)>,
    believed_leader: SortedMap<ClientId, NodeId>,
}

impl ClientsRecord {
    pub(super) fn of(clients: &Clients, now: Time) -> Self {
        let sessions = clients
            .sessions
            .iter()
            .map(|(client, session)| (*client, session.opened, session.last_used, session.last));
        Self {
            epoch: clients.epoch + now.since(Time::ZERO),
            sessions: sessions.collect(),
            believed_leader: clients.believed_leader.clone(),
        }
    }

    pub(super) fn to_clients(&self) -> Clients {
        let sessions = self.sessions.iter().map(|&(client, opened, last_used, last)| {
            (client, Session { opened, last_used, last, unanswered: SortedSet::new() })
        });
        Clients {
            epoch: self.epoch,
            sessions: sessions.collect(),
            believed_leader: self.believed_leader.clone(),
            ..Clients::default()
        }
    }
}

/// A client's own side of its session.
#[derive(Clone, Debug, Default)]
struct Session {
    opened: Time,
    last_used: Time,
    last: Seq,
    unanswered: SortedSet<Seq>,
}

impl Session {
    /// The earliest opening time of the client's next session, which keeps session ids unique.
    fn next_opening(&self) -> Time {
        self.opened + Duration::from_micros(1)
    }
}

impl Clients {
    /// Makes the call for a new request: a write gets the next number of its session.
    pub(super) fn new_call(
        &mut self,
        client: ClientId,
        operation: &Operation,
        now: Time,
        session_lasts: Duration,
    ) -> (RequestId, Call) {
        self.next_request += 1;
        let now = now + self.epoch;
        let call = match operation {
            Operation::Write(command) => {
                let fresh = Session { opened: now, ..Session::default() };
                let session = self.sessions.or_insert_with(client, || fresh.clone());
                let idle = now.since(session.last_used) * 2 > session_lasts;
                if idle && session.unanswered.is_empty() && session.last > Seq(0) {
                    // A new session is safer than one that may have expired.
                    *session = Session { opened: now.max(session.next_opening()), ..fresh };
                }
                session.last_used = now;
                session.last = Seq(session.last.0 + 1);
                session.unanswered.insert(session.last);
                Call::Write(Request {
                    session: SessionId { client, opened: session.opened.as_micros() },
                    seq: session.last,
                    known_below: session.unanswered.first().copied().unwrap_or(session.last),
                    stamp: Stamp::default(),
                    command: command.clone(),
                })
            }
            Operation::Read { key, consistency } => {
                Call::Read { key: key.clone(), consistency: *consistency }
            }
            Operation::Change(change) => Call::Change(change.clone()),
        };
        (RequestId(self.next_request), call)
    }

    /// Ends a request.
    pub(super) fn finish(
        &mut self,
        now: Time,
        id: RequestId,
        answer: Answer,
    ) -> Option<(RequestTrace, Option<(SessionId, Seq)>)> {
        let PendingRequest { mut request_trace, call, .. } = self.pending.remove(&id)?;
        let wrote = match call {
            Call::Write(request) => Some((request.session, request.seq)),
            Call::Read { .. } | Call::Change(_) => None,
        };
        if let Some((SessionId { client, opened }, seq)) = wrote
            && let Some(session) = self.sessions.get_mut(&client)
            && session.opened.as_micros() == opened
        {
            session.unanswered.remove(&seq);
            if let Answer::Outcome(Outcome::Expired(clock)) = answer {
                let now = now + self.epoch;
                // Use the store's time if the client's clock is behind it.
                let opened = now.max(Time::from_micros(clock)).max(session.next_opening());
                *session = Session { opened, last_used: now, ..Session::default() };
            }
        }
        request_trace.answer = Some((now, answer));
        Some((request_trace, wrote))
    }

    /// Whether the client waits for an answer.
    pub(super) fn is_busy(&self, client: ClientId) -> bool {
        self.pending.values().any(|pending| pending.request_trace.client == client)
    }

    /// Sends a new request: through `via`, or else to the node that the client believes to be the
    /// leader.
    pub(super) fn begin(
        &mut self,
        request_trace: RequestTrace,
        call: Call,
        via: Option<NodeId>,
        servers: &ByNode<Server>,
        env: &mut Environment,
    ) {
        let RequestTrace { id, client, .. } = request_trace;
        self.named.extend(client.name().map(|_| client));
        let target = via
            .or(self.believed_leader.get(&client).copied())
            .filter(|id| servers.contains_key(id));
        let target = target.or_else(|| servers.keys().next().copied());
        let pending = PendingRequest {
            request_trace,
            call,
            pinned: via.is_some(),
            target: target.unwrap_or(NodeId(1)),
            attempt: 0,
            timer: 0,
            pausing: false,
            is_delivered: false,
            is_appended: false,
            give_up_at: env.now
                + if client == ClientId::ONCE { ATTEMPT_TIMEOUT } else { CLIENT_TIMEOUT },
        };
        self.pending.insert(id, pending);
        self.attempt(id, env);
    }

    /// Sends a request, for the first time or again.
    fn attempt(&mut self, id: RequestId, env: &mut Environment) {
        let Some(pending) = self.pending.get_mut(&id) else { return };
        pending.attempt += 1;
        pending.timer += 1;
        pending.pausing = false;
        let (client, attempt, target) =
            (pending.request_trace.client, pending.attempt, pending.target);
        let call = pending.call.clone();
        let deadline = (env.now + ATTEMPT_TIMEOUT).min(pending.give_up_at);
        env.queue.push(deadline, Event::ClientTimer(id, pending.timer));
        self.note(id, Hop::Sent { to: target, attempt }, env);
        let body = Body::Request(ClientRequest { id, client, attempt, call });
        env.send(Endpoint::Client(client), Endpoint::Node(target), body);
    }

    /// Handles a reply that reaches a client. Returns the answer if it ends the request.
    pub(super) fn on_answer(
        &mut self,
        answer: ClientAnswer,
        servers: &ByNode<Server>,
        env: &mut Environment,
    ) -> Option<Answer> {
        let ClientAnswer { id, attempt, reply } = answer;
        let pending = self.pending.get_mut(&id)?;
        match reply {
            Reply::Done(answer) => {
                let stale =
                    matches!(pending.call, Call::Read { consistency: Consistency::Stale, .. });
                if !stale && attempt == pending.attempt {
                    let client = pending.request_trace.client;
                    self.believed_leader.insert(client, pending.target);
                }
                return Some(answer);
            }
            // Ignore the reply to an attempt that has timed out.
            Reply::Redirect(_) | Reply::Busy if attempt != pending.attempt || pending.pausing => {}
            // A deposed leader also redirects, and its entry may survive.
            Reply::Redirect(_)
                if pending.is_appended && pending.request_trace.client == ClientId::ONCE => {}
            Reply::Redirect(Some(leader)) if leader != pending.target => {
                pending.target = leader;
                self.believed_leader.insert(pending.request_trace.client, leader);
                self.attempt(id, env);
            }
            Reply::Redirect(_) => {
                self.turn_to_next(id, servers);
                self.ask_again_later(id, env);
            }
            Reply::Busy => self.ask_again_later(id, env),
        }
        None
    }

    /// Retries after a backoff.
    fn ask_again_later(&mut self, id: RequestId, env: &mut Environment) {
        let Some(pending) = self.pending.get_mut(&id) else { return };
        pending.timer += 1;
        let pause = BACKOFF * (1 << (pending.attempt - 1).min(3));
        let at = (env.now + pause).min(pending.give_up_at);
        env.queue.push(at, Event::ClientTimer(id, pending.timer));
        pending.pausing = true;
    }

    /// Retries after a timeout or a backoff. Returns the answer if the client gives up instead.
    pub(super) fn on_timer(
        &mut self,
        id: RequestId,
        servers: &ByNode<Server>,
        env: &mut Environment,
    ) -> Option<Answer> {
        let pending = self.pending.get(&id)?;
        let is_last = pending.request_trace.client == ClientId::ONCE && !pending.pausing;
        if env.now >= pending.give_up_at || is_last {
            let answer = pending.request_trace.operation.without_answer();
            self.note(id, Hop::GaveUp, env);
            return Some(answer);
        }
        if !pending.pausing {
            let (client, attempt) = (pending.request_trace.client, pending.attempt);
            self.note(id, Hop::TimedOut { attempt }, env);
            self.believed_leader.remove(&client);
            for _ in 0..nodes_to_advance(servers, id, attempt) {
                self.turn_to_next(id, servers);
            }
        }
        self.attempt(id, env);
        None
    }

    /// Targets the node with the next id, unless the request is pinned.
    fn turn_to_next(&mut self, id: RequestId, servers: &ByNode<Server>) {
        let Some(pending) = self.pending.get_mut(&id).filter(|pending| !pending.pinned) else {
            return;
        };
        let after = (std::ops::Bound::Excluded(pending.target), std::ops::Bound::Unbounded);
        let next = servers.range(after).next().or_else(|| servers.iter().next());
        pending.target = next.map_or(pending.target, |(id, _)| *id);
    }

    /// Records and reports a hop of a user's request. Workload requests are not traced.
    pub(super) fn note(&mut self, id: RequestId, hop: Hop, env: &mut Environment) {
        let is_appended = matches!(hop, Hop::Appended { .. });
        if env.is_quiet && !is_appended {
            return;
        }
        let Some(pending) = self.pending.get_mut(&id) else { return };
        pending.is_appended |= is_appended;
        let RequestTrace { client, ref operation, ref mut hops, .. } = pending.request_trace;
        // A postponed request gets the same reason at each retry; report it once.
        let is_known = matches!(hop, Hop::Postponed { .. } | Hop::AwaitsLearner { .. })
            && hops.iter().any(|(_, known)| *known == hop);
        if client.is_by_hand() && !is_known && !env.is_quiet {
            hops.push((env.now, hop));
            let operation = operation.clone();
            env.report(FactKind::Request { id, client, operation, hop });
        }
    }

    /// Sends a node's reply to a client.
    pub(super) fn send_reply(
        &mut self,
        by: NodeId,
        asker: Requester,
        reply: Reply,
        env: &mut Environment,
    ) {
        match reply {
            Reply::Done(_) => self.note(asker.id, Hop::Answered { by }, env),
            Reply::Redirect(leader) => self.note(asker.id, Hop::Redirected { by, leader }, env),
            Reply::Busy => {}
        }
        let body = Body::Answer(ClientAnswer { id: asker.id, attempt: asker.attempt, reply });
        env.send(Endpoint::Node(by), Endpoint::Client(asker.client), body);
    }

    /// Notes that a program gets a request. Returns `false` if it must not, because an earlier copy
    /// may still be executed.
    pub(super) fn deliver_once(&mut self, id: RequestId) -> bool {
        self.pending
            .get_mut(&id)
            .is_some_and(|pending| !std::mem::replace(&mut pending.is_delivered, true))
    }

    /// A program has refused a request.
    pub(super) fn allow_retry(&mut self, id: RequestId) {
        if let Some(pending) = self.pending.get_mut(&id) {
            pending.is_delivered = false;
        }
    }
}

/// How many nodes a client skips ahead after a timeout. With programs the number is pseudo-random:
/// a program may keep leading without a majority, and the next node would redirect the client to it
/// forever.
fn nodes_to_advance(servers: &ByNode<Server>, request: RequestId, attempt: u32) -> u64 {
    if servers.values().all(|server| server.program.is_none()) {
        return 1;
    }
    let others = (servers.len() as u64).max(2) - 1;
    1 + Digester::new(request.0).number(attempt.into()).finish().0 % others
}
