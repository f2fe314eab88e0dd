//! The workload lin-kv. Keys and values are integers, and each write has a new value. A key's first
//! write has the value 0, which careless programs take for a missing one.
//!
//! A write without an answer stays open forever, and checkers of an exported history try all orders
//! of a key's open operations. So a key gets only a few open operations, and then the clients move
//! on to the next key.

use std::cell::RefCell;
use std::mem;
use std::sync::Arc;

use futures_util::future::try_join_all;
use kvorum_determinism::rng::Rng;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use kvorum_trace::format::TraceAnswer;
use tokio::time::Instant;

use crate::fault_injection::Failure;
use crate::fault_injection::clients::{ClientRoute, Clients, Outcome};
use crate::maelstrom::{MAX_PROCESS_NODES, protocol};

const MAX_OPEN_OPERATIONS: u32 = 5;

/// The requests per key. Limited so that the final reads check writes from all parts of the storm.
const MAX_KEY_USES: u32 = 24;

/// How many of the latest written keys are read during the storm.
const RECENT_KEYS: u64 = 4;

/// How many final reads may be open at a time. Each reader needs a client at every node.
const READERS: usize = (ClientId::MOST_NAMED / MAX_PROCESS_NODES) as usize;

/// The keys so far; clients write to the last one.
pub(in crate::fault_injection) struct Keys {
    first: u64,
    used: Vec<KeyState>,
    last_value: u64,
}

#[derive(Default)]
struct KeyState {
    uses: u32,
    open: u32,
    has_sent_zero: bool,
    /// The value of the write that was acknowledged last.
    value: Option<u64>,
}

/// A request without its key.
#[derive(Clone, Copy)]
enum Request {
    Read,
    Write { to: u64 },
    Cas { from: u64, to: u64 },
}

impl Keys {
    pub(super) fn new(first: u64) -> Self {
        Self { first, used: Vec::new(), last_value: 0 }
    }

    /// The indices of the keys with an acknowledged write.
    fn written(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.used.len()).filter(|place| self.used[*place].value.is_some())
    }

    fn begin(&mut self, rng: &mut Rng) -> (usize, Request) {
        let is_full = |key: &KeyState| key.open >= MAX_OPEN_OPERATIONS || key.uses >= MAX_KEY_USES;
        if self.used.last().is_none_or(is_full) {
            self.used.push(KeyState::default());
        }
        let current = self.used.len() - 1;
        self.last_value += 1;
        let to = self.last_value;
        let (place, request) = match (rng.range(0..=9), self.used[current].value) {
            (0..=1, _) => (current, Request::Read),
            (2..=4, _) => {
                let recent = self.written().rev().take(rng.range(1..=RECENT_KEYS) as usize);
                let free: Vec<_> =
                    recent.filter(|key| self.used[*key].open < MAX_OPEN_OPERATIONS).collect();
                (rng.pick(&free).copied().unwrap_or(current), Request::Read)
            }
            (5, Some(from)) => (current, Request::Cas { from, to }),
            // Mostly a value that the key does not have.
            (6, _) => (current, Request::Cas { from: to.saturating_sub(rng.range(1..=4)), to }),
            _ if !mem::replace(&mut self.used[current].has_sent_zero, true) => {
                (current, Request::Write { to: 0 })
            }
            _ => (current, Request::Write { to }),
        };
        self.used[place].uses += 1;
        self.used[place].open += 1;
        (place, request)
    }

    fn end(&mut self, place: usize, request: Request, answer: &TraceAnswer) {
        let key = &mut self.used[place];
        if *answer != TraceAnswer::Unknown {
            key.open -= 1;
        }
        if let (TraceAnswer::Written, Request::Write { to } | Request::Cas { to, .. }) =
            (answer, request)
        {
            key.value = Some(to);
        }
    }

    /// Never `None`: every number is short enough for a key or a value.
    fn operation(&self, place: usize, request: Request) -> Option<Operation> {
        let key = Key::new((self.first + place as u64).to_string()).ok()?;
        let value = |number: u64| Value::new(number.to_string()).ok();
        Some(match request {
            Request::Read => Operation::Read { key, consistency: Consistency::Linearizable },
            Request::Write { to } => Operation::Write(Command::Set { key, value: value(to)? }),
            Request::Cas { from, to } => {
                Operation::Write(Command::Cas { key, old: value(from)?, new: value(to)? })
            }
        })
    }
}

pub(in crate::fault_injection) async fn ask(
    clients: &Clients<'_>,
    keys: &RefCell<Keys>,
    route: ClientRoute,
    rng: &mut Rng,
) {
    let (place, request) = keys.borrow_mut().begin(rng);
    let operation = keys.borrow().operation(place, request);
    if let Some((answer, _)) = send(clients, route, operation).await {
        keys.borrow_mut().end(place, request, &answer);
    }
}

/// Reads every key with an acknowledged write. Any node may answer: a follower need not forward
/// requests.
pub(in crate::fault_injection) async fn read_all_keys(
    clients: &Clients<'_>,
    keys: &RefCell<Keys>,
) -> Result<(), Failure> {
    let places: Vec<_> = keys.borrow().written().collect();
    let shares = places.chunks(places.len().div_ceil(READERS).max(1));
    let readers = shares.enumerate().map(async |(reader, places)| {
        let (nodes, mut turn) = (clients.storm.nodes.len(), reader);
        for place in places {
            let read = keys.borrow().operation(*place, Request::Read);
            let answered = async {
                loop {
                    let route = clients.route(reader * nodes + turn % nodes);
                    clients.wait_for_turn().await;
                    if let Some((_, Outcome::Answered)) = send(clients, route, read.clone()).await {
                        return;
                    }
                    turn += 1;
                    clients.before_retry().await;
                }
            };
            clients.with_liveness_timeout("no node responded to a final read", answered).await?;
        }
        Ok(())
    });
    try_join_all(readers).await.map(drop)
}

/// `None` if the request was not sent.
async fn send(
    clients: &Clients<'_>,
    route: ClientRoute,
    operation: Option<Operation>,
) -> Option<(TraceAnswer, Outcome)> {
    let (client, via) = (ClientId::named(route.client)?, Some(route.node));
    let operation = operation?;
    let kind = protocol::request_type(&operation);
    let action = Action::Request { client, operation, via };
    let (live, began) = (Arc::clone(&clients.storm.target.live), Instant::now());
    // In a task, so that the request also ends on the page if the storm ends first.
    let answer = tokio::spawn(async move { live.act(&action).await }).await.ok()?.ok()??;
    let outcome = match answer {
        TraceAnswer::Unknown | TraceAnswer::Unread => Outcome::Unknown,
        TraceAnswer::Failed(_) | TraceAnswer::NoVote { .. } => Outcome::Refused,
        _ => Outcome::Answered,
    };
    clients.count(kind, began, outcome, answer == TraceAnswer::Written);
    Some((answer, outcome))
}
