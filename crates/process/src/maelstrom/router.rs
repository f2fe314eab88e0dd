//! Routes messages to their receivers. Messages between nodes pass through the network, which
//! records them and applies faults; clients and services are always reachable.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result};
use kvorum_determinism::rng::Rng;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::format::Fate;
use kvorum_trace::{Interpreter, LearnedNames, RaftMessage};
use serde_json::Value;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

use super::protocol::{self, Address, Message, Reply};
use super::services::{Service, Services};
use super::{MessageLog, Options};
use crate::live::Journal;
use crate::live::network::{DeliveryDecision, Link, Network};
use crate::lock;

/// How many bytes may wait for a node that does not read, or is paused. Further messages are lost.
const MAX_INBOX_BYTES: usize = 32 * 1024 * 1024;

/// A line that waits for a process, with its share of [`MAX_INBOX_BYTES`].
type QueuedLine = (String, OwnedSemaphorePermit);

/// The lines that wait for a process.
pub(super) type Inbox = mpsc::UnboundedReceiver<QueuedLine>;

/// The message router of one cluster.
pub(crate) struct MessageRouter {
    network: Network,
    options: Options,
    state: Mutex<RouterState>,
    /// Wakes the delivery task.
    wake: Notify,
}

struct RouterState {
    interpreter: Interpreter,
    services: Services,
    inboxes: BTreeMap<u32, (mpsc::UnboundedSender<QueuedLine>, Arc<Semaphore>)>,
    /// The messages in flight, by their ids in the network.
    in_flight: BTreeMap<u64, InFlightMessage>,
    /// When to look at a message in flight again, so that a held message costs nothing while it
    /// waits. An id may appear several times, and after its message has arrived.
    schedule: BTreeSet<(Instant, u64)>,
    /// The messages to and from services, by their arrival and a serial number.
    service_messages: BTreeMap<(Instant, u64), ServiceMessage>,
    /// How many messages nodes and services have sent each other.
    server_messages: u64,
    /// Draws latencies and the choices of services.
    rng: Rng,
    /// The waiting clients, by the `msg_id` of their requests.
    callers: BTreeMap<u64, oneshot::Sender<Reply>>,
    /// The last id given to a line or a request.
    count: u64,
    hold: Option<HoldRule>,
    log: MessageLog,
}

/// A rule that delays messages as they are sent. A task that watches the journal can be too late
/// for that.
pub(crate) struct HoldRule {
    pub(crate) applies: fn(&RaftMessage) -> bool,
    pub(crate) span: kvorum_determinism::time::Duration,
    /// The ids of the delayed messages.
    pub(crate) held: Vec<u64>,
}

#[derive(Clone)]
struct InFlightMessage {
    link: Link,
    line: String,
}

enum ServiceMessage {
    Request { from: u32, service: Service, message: Message },
    Answer { to: u32, line: String },
}

impl MessageRouter {
    pub(super) fn new(journal: Arc<Journal>, options: Options) -> Self {
        let state = RouterState {
            interpreter: Interpreter::new(options.dialect.clone()),
            services: Services::default(),
            schedule: BTreeSet::new(),
            service_messages: BTreeMap::new(),
            server_messages: 0,
            rng: Rng::new(0, 0),
            inboxes: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            callers: BTreeMap::new(),
            count: 0,
            hold: None,
            log: options.message_log,
        };
        let network = Network::new(journal, options.latency);
        Self { network, options, state: Mutex::new(state), wake: Notify::new() }
    }

    /// Sets or removes the rule that delays new messages, and returns the former one.
    pub(crate) fn replace_hold(&self, hold: Option<HoldRule>) -> Option<HoldRule> {
        std::mem::replace(&mut lock(&self.state).hold, hold)
    }

    /// The program's own names for Raft's messages, once they are known.
    pub(crate) fn learned_names(&self) -> Option<LearnedNames> {
        lock(&self.state).interpreter.learned_names().cloned()
    }

    pub(crate) fn server_messages(&self) -> u64 {
        lock(&self.state).server_messages
    }

    /// How often `seq-kv` has answered with a value that was outdated.
    pub(crate) fn stale_answers(&self) -> u64 {
        lock(&self.state).services.stale_answers()
    }

    /// A new inbox for a node.
    pub(super) fn open(&self, node: u32) -> Inbox {
        let (to, inbox) = mpsc::unbounded_channel();
        lock(&self.state).inboxes.insert(node, (to, Arc::new(Semaphore::new(MAX_INBOX_BYTES))));
        inbox
    }

    /// Messages to this node are lost from now on.
    pub(super) fn close(&self, node: u32) {
        lock(&self.state).inboxes.remove(&node);
    }

    /// Sends a client's request to a node without delay. Returns the answer's channel, or `None` if
    /// the node is down.
    pub(super) fn call(
        &self,
        client: u32,
        node: u32,
        mut body: Value,
    ) -> Option<oneshot::Receiver<Reply>> {
        let mut state = lock(&self.state);
        let id = state.number();
        body.as_object_mut()?.insert("msg_id".to_string(), id.into());
        let line =
            protocol::line(id, &format!("c{client}"), &self.options.names().name(node), body);
        state.log.sent(&line);
        state.deliver(node, line).then(|| {
            let (caller, answer) = oneshot::channel();
            state.callers.retain(|_, caller| !caller.is_closed());
            state.callers.insert(id, caller);
            answer
        })
    }

    /// Routes a message that a node has printed. The error has the same form as that of
    /// [`Message::read`].
    pub(super) fn send(&self, from: u32, message: Message) -> Result<()> {
        let mut state = lock(&self.state);
        state.log.sent(&message);
        match message.to {
            Address::Node(to) => self.send_to_node(&mut state, (from, to), &message),
            Address::Client => {
                state.log.received(&message);
                let Message { body, written, .. } = message;
                let id = body["in_reply_to"].as_u64().context(
                    "responds to a client without `in_reply_to`. Set that field to the request's \
                     `msg_id`.",
                )?;
                // The client may have given up, or have an answer already.
                state
                    .callers
                    .remove(&id)
                    .and_then(|caller| caller.send(Reply { body, written }).ok());
            }
            Address::Service(service) => {
                let request = ServiceMessage::Request { from, service, message };
                self.send_service_message(&mut state, request);
            }
        }
        Ok(())
    }

    fn send_to_node(&self, state: &mut RouterState, link: Link, message: &Message) {
        // The interpreter compares the sender with names in the body.
        let [from, to] = [link.0, link.1].map(|node| self.options.names().number(node));
        let raft = state.interpreter.understand(from, to, &message.body);
        let latency = self.draw_latency(state);
        let hold = state.hold.as_mut().filter(|hold| (hold.applies)(&raft));
        let id = self.network.send(link, raft, latency);
        if let Some(hold) = hold {
            let which = MessageRef::Numbered(MessageId(id));
            hold.held.extend(self.network.handle(which, MessageAction::Delay(hold.span)));
        }
        let line = protocol::line(state.number(), &message.src, &message.dest, &message.written);
        state.in_flight.insert(id, InFlightMessage { link, line });
        state.server_messages += 1;
        self.review(state, [id]);
    }

    fn draw_latency(&self, state: &mut RouterState) -> Duration {
        self.options.distribution.draw(self.options.latency, &mut state.rng)
    }

    /// Only Maelstrom's conventions delay the messages to and from services.
    fn send_service_message(&self, state: &mut RouterState, message: ServiceMessage) {
        state.server_messages += 1;
        if !self.options.follows_maelstrom() {
            return self.deliver_service_message(state, message);
        }
        let arrival = (Instant::now() + self.draw_latency(state), state.number());
        state.service_messages.insert(arrival, message);
        self.wake.notify_one();
    }

    fn deliver_service_message(&self, state: &mut RouterState, message: ServiceMessage) {
        match message {
            ServiceMessage::Request { from, service, message } => {
                state.log.received(&message);
                let Message { src, dest, written, .. } = message;
                let answer = state.services.answer(service, &src, &written, &mut state.rng);
                let line = protocol::line(state.number(), &dest, &src, answer);
                state.log.sent(&line);
                self.send_service_message(state, ServiceMessage::Answer { to: from, line });
            }
            ServiceMessage::Answer { to, line } => {
                state.deliver(to, line);
            }
        }
    }

    /// Lets the delivery task look at messages that are new, or whose fate may have changed.
    fn review(&self, state: &mut RouterState, ids: impl IntoIterator<Item = u64>) {
        let now = Instant::now();
        state.schedule.extend(ids.into_iter().map(|id| (now, id)));
        self.wake.notify_one();
    }

    /// See [`Network::change_links`].
    pub(super) fn change_links(&self, action: &Action) -> anyhow::Result<()> {
        let mut state = lock(&self.state);
        self.network.change_links(action)?;
        let cut = state.in_flight.iter().filter(|(_, message)| self.network.is_cut(message.link));
        let cut: Vec<_> = cut.map(|(id, _)| *id).collect();
        self.review(&mut state, cut);
        Ok(())
    }

    /// Drops, delays, delivers or duplicates a message. Fails if it is not in flight.
    pub(super) fn handle(&self, which: MessageRef, handling: MessageAction) -> anyhow::Result<()> {
        let mut state = lock(&self.state);
        let mut id = self.network.handle(which, handling)?;
        if handling == MessageAction::Duplicate
            && let Some(message) = state.in_flight.get(&id).cloned()
        {
            id = self.network.copy(id);
            state.in_flight.insert(id, message);
        }
        self.review(&mut state, [id]);
        Ok(())
    }

    /// Delivers messages forever. A single task handles all of them, so that they arrive in order.
    pub(super) async fn deliver_forever(self: Arc<Self>) {
        loop {
            let next = [self.deliver_due(), self.serve_due()].into_iter().flatten().min();
            tokio::select! {
                () = sleep_until(next.unwrap_or_else(Instant::now)), if next.is_some() => {}
                () = self.wake.notified() => {}
            }
        }
    }

    /// Delivers the messages to and from services that are due. Returns when the next one is due.
    fn serve_due(&self) -> Option<Instant> {
        let state = &mut *lock(&self.state);
        loop {
            let next = state.service_messages.first_entry()?;
            if next.key().0 > Instant::now() {
                return Some(next.key().0);
            }
            let message = next.remove();
            self.deliver_service_message(state, message);
        }
    }

    /// Delivers or discards the messages between nodes that are due. Returns when the next one is
    /// due.
    fn deliver_due(&self) -> Option<Instant> {
        let (mut state, now) = (lock(&self.state), Instant::now());
        // Sorted by id, which is the order of sending.
        let mut over = BTreeMap::new();
        while let Some((at, id)) = state.schedule.first().copied().filter(|(at, _)| *at <= now) {
            state.schedule.remove(&(at, id));
            let Some(message) = state.in_flight.get(&id) else { continue };
            let fate = match self.network.decision(id, now) {
                _ if self.network.is_cut(message.link) => Fate::Cut,
                DeliveryDecision::Dropped => Fate::Dropped,
                DeliveryDecision::Deliver => Fate::Arrived,
                DeliveryDecision::HoldUntil(due) => {
                    state.schedule.insert((due, id));
                    continue;
                }
            };
            over.insert(id, fate);
        }
        for (id, fate) in over {
            let Some(InFlightMessage { link: (_, to), line }) = state.in_flight.remove(&id) else {
                continue;
            };
            let is_lost = fate == Fate::Arrived && !state.deliver(to, line);
            self.network.finish(id, if is_lost { Fate::Unreachable } else { fate });
        }
        state.schedule.first().map(|(at, _)| *at)
    }
}

impl RouterState {
    fn number(&mut self) -> u64 {
        self.count += 1;
        self.count
    }

    /// Queues a line for a node. Returns false if the node is down or its inbox is full.
    fn deliver(&self, node: u32, line: String) -> bool {
        let Some((inbox, room)) = self.inboxes.get(&node) else { return false };
        let bytes = u32::try_from(line.len()).unwrap_or(u32::MAX);
        let share = Arc::clone(room).try_acquire_many_owned(bytes);
        let Ok(share) = share else { return false };
        self.log.received(&line);
        inbox.send((line, share)).is_ok()
    }
}
