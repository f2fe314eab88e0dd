//! Routes each message to a node, a client, or a service.
//!
//! Messages between nodes pass through the [`Network`], which records them and applies faults.
//! Clients and services are always reachable. Start at [`MessageRouter::route`] to see how a
//! message is sent, and at [`MessageRouter::deliver_forever`] to see how it arrives.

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

/// How many bytes can be queued for a node that's paused or isn't reading. Further messages are
/// lost.
const MAX_INBOX_BYTES: usize = 32 * 1024 * 1024;

/// A line of input, and a permit for the space that it takes up in the inbox.
type QueuedLine = (String, OwnedSemaphorePermit);

/// The lines that are waiting to be written to a process's stdin.
pub(super) type Inbox = mpsc::UnboundedReceiver<QueuedLine>;

/// The router's end of an [`Inbox`].
struct InboxSender {
    lines: mpsc::UnboundedSender<QueuedLine>,
    free_bytes: Arc<Semaphore>,
}

pub(crate) struct MessageRouter {
    network: Network,
    options: Options,
    state: Mutex<RouterState>,
    /// Wakes the delivery task when there's a new message or a change to an existing one.
    schedule_changed: Notify,
}

struct RouterState {
    /// Recognizes Raft's messages in the program's JSON.
    interpreter: Interpreter,
    services: Services,
    inboxes: BTreeMap<u32, InboxSender>,
    /// The messages between nodes, keyed by the IDs that the network gave them.
    in_flight: BTreeMap<u64, InFlightMessage>,
    /// When to check on each message in flight, so that a delayed message costs nothing while it
    /// waits. An ID can appear several times, even after its message has arrived.
    schedule: BTreeSet<(Instant, u64)>,
    /// The messages to and from services, keyed by arrival time and a serial number.
    service_messages: BTreeMap<(Instant, u64), ServiceMessage>,
    /// How many messages the nodes and services have sent each other.
    server_messages: u64,
    /// Draws latencies, as well as the services' random choices.
    rng: Rng,
    /// The clients that are waiting for a reply, keyed by their request's `msg_id`.
    waiting_clients: BTreeMap<u64, oneshot::Sender<Reply>>,
    last_serial_number: u64,
    hold_rule: Option<HoldRule>,
    log: MessageLog,
}

/// A rule that delays matching messages as they're sent. A task that watches the journal might not
/// see them until they've been delivered.
pub(crate) struct HoldRule {
    pub(crate) applies_to: fn(&RaftMessage) -> bool,
    /// How long to delay each message.
    pub(crate) delay: kvorum_determinism::time::Duration,
    /// The IDs of the messages that have been delayed so far.
    pub(crate) held_ids: Vec<u64>,
}

#[derive(Clone)]
struct InFlightMessage {
    link: Link,
    line: String,
}

enum ServiceMessage {
    Request { from: u32, service: Service, message: Message },
    Response { to: u32, line: String },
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
            waiting_clients: BTreeMap::new(),
            last_serial_number: 0,
            hold_rule: None,
            log: options.message_log,
        };
        let network = Network::new(journal, options.latency);
        Self { network, options, state: Mutex::new(state), schedule_changed: Notify::new() }
    }

    /// Sets or removes the rule that delays new messages, and returns the previous rule.
    pub(crate) fn replace_hold_rule(&self, rule: Option<HoldRule>) -> Option<HoldRule> {
        std::mem::replace(&mut lock(&self.state).hold_rule, rule)
    }

    /// The program's own names for Raft's messages, once they are known.
    pub(crate) fn learned_names(&self) -> Option<LearnedNames> {
        lock(&self.state).interpreter.learned_names().cloned()
    }

    /// How many messages the nodes and services have sent each other.
    pub(crate) fn server_message_count(&self) -> u64 {
        lock(&self.state).server_messages
    }

    /// How many responses from `seq-kv` were based on an outdated value.
    pub(crate) fn stale_response_count(&self) -> u64 {
        lock(&self.state).services.stale_responses()
    }

    /// Creates an empty inbox for a node, replacing any previous one.
    pub(super) fn open_inbox(&self, node: u32) -> Inbox {
        let (lines, inbox) = mpsc::unbounded_channel();
        let free_bytes = Arc::new(Semaphore::new(MAX_INBOX_BYTES));
        lock(&self.state).inboxes.insert(node, InboxSender { lines, free_bytes });
        inbox
    }

    /// Removes a node's inbox, so that messages to the node are lost from now on.
    pub(super) fn close_inbox(&self, node: u32) {
        lock(&self.state).inboxes.remove(&node);
    }

    /// Delivers a client's request right away, and returns a channel for the reply. Returns `None`
    /// if the node is down, its inbox is full, or `body` isn't an object.
    pub(super) fn send_client_request(
        &self,
        client: u32,
        node: u32,
        mut body: Value,
    ) -> Option<oneshot::Receiver<Reply>> {
        let mut state = lock(&self.state);
        let id = state.next_serial_number();
        body.as_object_mut()?.insert("msg_id".to_string(), id.into());

        let dest = self.options.names().name(node);
        let line = protocol::format_line(id, &format!("c{client}"), &dest, body);
        state.log.print_sent(&line);
        if !state.try_deliver(node, line) {
            return None;
        }

        // Forget the clients that have given up, since their replies may never come.
        state.waiting_clients.retain(|_, waiting| !waiting.is_closed());
        let (reply_sender, reply_receiver) = oneshot::channel();
        state.waiting_clients.insert(id, reply_sender);
        Some(reply_receiver)
    }

    /// Routes a message that the node `from` has printed. As with [`Message::parse`], the error
    /// completes a sentence that starts with "line 3 of its output".
    pub(super) fn route(&self, from: u32, message: Message) -> Result<()> {
        let mut state = lock(&self.state);
        state.log.print_sent(&message);

        match message.to {
            Address::Node(to) => self.send_to_node(&mut state, (from, to), &message),
            Address::Client => state.deliver_to_client(message)?,
            Address::Service(service) => {
                let request = ServiceMessage::Request { from, service, message };
                self.send_service_message(&mut state, request);
            }
        }
        Ok(())
    }

    /// Puts a message between two nodes in flight, and delays it if the hold rule applies.
    fn send_to_node(&self, state: &mut RouterState, link: Link, message: &Message) {
        // The interpreter compares the sender with names in the body, so it needs the program's own
        // node numbers.
        let (from, to) = link;
        let names = self.options.names();
        let raft_message = state.interpreter.understand(
            names.program_number(from),
            names.program_number(to),
            &message.body,
        );

        let latency = self.draw_latency(state);
        let matching_rule =
            state.hold_rule.as_mut().filter(|rule| (rule.applies_to)(&raft_message));
        let id = self.network.send(link, raft_message, latency);
        if let Some(rule) = matching_rule {
            let which = MessageRef::Numbered(MessageId(id));
            if self.network.apply_message_action(which, MessageAction::Delay(rule.delay)).is_ok() {
                rule.held_ids.push(id);
            }
        }

        let serial_number = state.next_serial_number();
        let line =
            protocol::format_line(serial_number, &message.src, &message.dest, &message.raw_body);
        state.in_flight.insert(id, InFlightMessage { link, line });
        state.server_messages += 1;
        self.schedule_check(state, [id]);
    }

    fn draw_latency(&self, state: &mut RouterState) -> Duration {
        self.options.latency_distribution.draw(self.options.latency, &mut state.rng)
    }

    /// Sends a message to or from a service. It's delayed only under Maelstrom's conventions.
    fn send_service_message(&self, state: &mut RouterState, message: ServiceMessage) {
        state.server_messages += 1;
        if !self.options.follows_maelstrom() {
            self.deliver_service_message(state, message);
            return;
        }

        let arrives_at = Instant::now() + self.draw_latency(state);
        let serial_number = state.next_serial_number();
        state.service_messages.insert((arrives_at, serial_number), message);
        self.schedule_changed.notify_one();
    }

    /// Delivers a request to its service, which responds at once, or a response to its node.
    fn deliver_service_message(&self, state: &mut RouterState, message: ServiceMessage) {
        match message {
            ServiceMessage::Request { from, service, message } => {
                state.log.print_received(&message);
                let Message { src, dest, raw_body: request, .. } = message;
                let response = state.services.respond(service, &src, &request, &mut state.rng);

                let line = protocol::format_line(state.next_serial_number(), &dest, &src, response);
                state.log.print_sent(&line);
                self.send_service_message(state, ServiceMessage::Response { to: from, line });
            }
            ServiceMessage::Response { to, line } => {
                state.try_deliver(to, line);
            }
        }
    }

    /// Makes the delivery task check on these messages now, because they're new or a fault may have
    /// affected them.
    fn schedule_check(&self, state: &mut RouterState, ids: impl IntoIterator<Item = u64>) {
        let now = Instant::now();
        state.schedule.extend(ids.into_iter().map(|id| (now, id)));
        self.schedule_changed.notify_one();
    }

    /// Cuts or restores links. Messages that are in flight on a cut link are lost.
    pub(super) fn change_links(&self, action: &Action) -> Result<()> {
        let mut state = lock(&self.state);
        self.network.change_links(action)?;

        let ids_on_cut_links: Vec<_> = state
            .in_flight
            .iter()
            .filter(|(_, message)| self.network.is_cut(message.link))
            .map(|(id, _)| *id)
            .collect();
        self.schedule_check(&mut state, ids_on_cut_links);
        Ok(())
    }

    /// Drops, delays, delivers, or duplicates a message. Fails if the message isn't in flight.
    pub(super) fn apply_message_action(
        &self,
        which: MessageRef,
        action: MessageAction,
    ) -> Result<()> {
        let mut state = lock(&self.state);
        let id = self.network.apply_message_action(which, action)?;

        if action == MessageAction::Duplicate
            && let Some(copy) = state.in_flight.get(&id).cloned()
        {
            let copy_id = self.network.duplicate(id);
            state.in_flight.insert(copy_id, copy);
            self.schedule_check(&mut state, [copy_id]);
        } else {
            self.schedule_check(&mut state, [id]);
        }
        Ok(())
    }

    /// Delivers messages as they become due. A single task handles all of them, so that they arrive
    /// in order.
    pub(super) async fn deliver_forever(self: Arc<Self>) {
        loop {
            let next_for_nodes = self.deliver_due_node_messages();
            let next_for_services = self.deliver_due_service_messages();

            let next_due = [next_for_nodes, next_for_services].into_iter().flatten().min();
            tokio::select! {
                () = sleep_until(next_due.unwrap_or_else(Instant::now)), if next_due.is_some() => {}
                () = self.schedule_changed.notified() => {}
            }
        }
    }

    /// Delivers the messages to and from services that are due. Returns when the next one is due.
    fn deliver_due_service_messages(&self) -> Option<Instant> {
        let state = &mut *lock(&self.state);
        loop {
            let earliest = state.service_messages.first_entry()?;
            let (arrives_at, _) = *earliest.key();
            if arrives_at > Instant::now() {
                return Some(arrives_at);
            }

            let message = earliest.remove();
            self.deliver_service_message(state, message);
        }
    }

    /// Delivers or discards the messages between nodes that are due. Returns the time of the next
    /// scheduled check.
    fn deliver_due_node_messages(&self) -> Option<Instant> {
        let mut state = lock(&self.state);
        let fates = self.run_due_checks(&mut state, Instant::now());

        for (id, mut fate) in fates {
            let Some(message) = state.in_flight.remove(&id) else { continue };
            let (_, to) = message.link;
            if fate == Fate::Arrived && !state.try_deliver(to, message.line) {
                fate = Fate::Unreachable;
            }
            self.network.finish(id, fate);
        }

        state.schedule.first().map(|(check_at, _)| *check_at)
    }

    /// Decides what happens to each message whose check is due, and reschedules those that have to
    /// wait. The result is sorted by ID, which is the order in which the messages were sent.
    fn run_due_checks(&self, state: &mut RouterState, now: Instant) -> BTreeMap<u64, Fate> {
        let mut fates = BTreeMap::new();
        while let Some(&(check_at, id)) = state.schedule.first()
            && check_at <= now
        {
            state.schedule.remove(&(check_at, id));
            let Some(message) = state.in_flight.get(&id) else { continue };

            let fate = match self.network.delivery_decision(id, now) {
                _ if self.network.is_cut(message.link) => Fate::Cut,
                DeliveryDecision::Dropped => Fate::Dropped,
                DeliveryDecision::Deliver => Fate::Arrived,
                DeliveryDecision::HoldUntil(due) => {
                    state.schedule.insert((due, id));
                    continue;
                }
            };
            fates.insert(id, fate);
        }
        fates
    }
}

impl RouterState {
    /// Returns a new number for a message's `id` or a client request's `msg_id`.
    fn next_serial_number(&mut self) -> u64 {
        self.last_serial_number += 1;
        self.last_serial_number
    }

    /// Queues a line for a node. Returns false if the node is down or its inbox is full.
    fn try_deliver(&self, node: u32, line: String) -> bool {
        let Some(inbox) = self.inboxes.get(&node) else { return false };
        let bytes = u32::try_from(line.len()).unwrap_or(u32::MAX);
        let Ok(permit) = Arc::clone(&inbox.free_bytes).try_acquire_many_owned(bytes) else {
            return false;
        };

        self.log.print_received(&line);
        inbox.lines.send((line, permit)).is_ok()
    }

    /// Passes a reply to the client that's waiting for it. Fails if it has no `in_reply_to`.
    fn deliver_to_client(&mut self, message: Message) -> Result<()> {
        self.log.print_received(&message);
        let request_id = message.body["in_reply_to"].as_u64().context(
            "responds to a client without `in_reply_to`. Set that field to the request's `msg_id`.",
        )?;

        // The client may have given up, or it may already have received a reply.
        if let Some(client) = self.waiting_clients.remove(&request_id) {
            let _ = client.send(Reply { body: message.body, raw_body: message.raw_body });
        }
        Ok(())
    }
}
