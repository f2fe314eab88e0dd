//! The simulator's queue of future events, ordered by time.
//!
//! An event can become obsolete while it's in the queue. For example, a node might crash before its
//! fsync finishes. Each event therefore identifies what it belongs to, such as a particular
//! message, boot of a machine, or request attempt, so that the simulator can skip it if it no
//! longer applies.
//!
//! Node timers aren't queued, because each node keeps track of its own deadline. When several
//! things are due at the same instant, queued events come first, followed by timers in node ID
//! order.

use std::cmp::{Ordering, Reverse};
use std::collections::{BinaryHeap, VecDeque};

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;

use super::clients::client::RequestId;
use super::network::{Flight, MessageId, Slot};

/// A scheduled event. Each carries an id or a generation number, by which stale events are skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// A server's own timer. Never in the queue: the servers know their deadlines.
    Timer(NodeId),
    /// A message arrives or is lost.
    Mail(Slot, MessageId),
    /// An fsync ends; the number is the node's incarnation.
    Fsync(NodeId, u32),
    /// A resumed or slow process handles the next item in its inbox.
    Inbox(NodeId, u32),
    /// The n-th timer of a request ends: an attempt, or a pause between two.
    ClientTimer(RequestId, u32),
    /// A client of the n-th workload takes its turn.
    Turn(ClientId, u64),
    /// The chaos dial, at its n-th setting, injects a fault.
    Chaos(u64),
}

/// A preview of the next event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextEvent<'a> {
    /// A server's election timeout, or a leader's heartbeat.
    Timer(NodeId),
    /// A message arrives or is lost.
    Mail(&'a Flight),
    /// The disk of a server is done with a write.
    Fsync(NodeId),
    /// A resumed or slow process handles a queued message or disk completion.
    Inbox { node: NodeId, mail: Option<&'a Flight> },
    /// A client's attempt times out, or its backoff ends.
    ClientTimer(RequestId),
    /// A client of the workload sends its next request.
    Turn(ClientId),
    /// A random fault begins or ends.
    Chaos,
}

/// Events by time and, at one time, in the order of their scheduling.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// Events that were scheduled in time order, mostly the long timers of clients. This keeps the
    /// heap small.
    in_order: VecDeque<ScheduledEvent>,
    /// The others.
    heap: BinaryHeap<Reverse<ScheduledEvent>>,
    scheduled: u64,
    /// Since when timers are held, and those timers.
    held: Option<(Time, Vec<ScheduledEvent>)>,
}

impl Event {
    fn is_client_or_chaos_timer(self) -> bool {
        matches!(self, Self::ClientTimer(..) | Self::Turn(..) | Self::Chaos(_))
    }
}

/// An event in the queue.
#[derive(Clone, Copy, Debug)]
struct ScheduledEvent {
    at: Time,
    /// The sequence number, which breaks ties.
    number: u64,
    event: Event,
}

impl ScheduledEvent {
    /// The sort key: time and sequence number, packed for a single comparison.
    fn place(&self) -> u128 {
        u128::from(self.at.as_micros()) << 64 | u128::from(self.number)
    }
}

impl Ord for ScheduledEvent {
    fn cmp(&self, other: &Self) -> Ordering {
        self.place().cmp(&other.place())
    }
}

impl PartialOrd for ScheduledEvent {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ScheduledEvent {
    fn eq(&self, other: &Self) -> bool {
        self.place() == other.place()
    }
}

impl Eq for ScheduledEvent {}

impl Queue {
    pub(super) fn push(&mut self, at: Time, event: Event) {
        self.scheduled += 1;
        let scheduled = ScheduledEvent { at, number: self.scheduled, event };
        if let Some((_, held)) = self.held.as_mut().filter(|_| event.is_client_or_chaos_timer()) {
            held.push(scheduled);
        } else if self.in_order.back().is_none_or(|last| last.at <= at) {
            self.in_order.push_back(scheduled);
        } else {
            self.heap.push(Reverse(scheduled));
        }
    }

    /// Sets the timers of clients and of random faults aside, also those that are pushed from now
    /// on.
    pub(super) fn hold_timers(&mut self, now: Time) {
        let (_, held) = self.held.get_or_insert((now, Vec::new()));
        let all = self.in_order.iter().chain(self.heap.iter().map(|Reverse(scheduled)| scheduled));
        held.extend(all.filter(|scheduled| scheduled.event.is_client_or_chaos_timer()));
        self.in_order.retain(|scheduled| !scheduled.event.is_client_or_chaos_timer());
        self.heap.retain(|Reverse(scheduled)| !scheduled.event.is_client_or_chaos_timer());
    }

    pub(super) fn held_for(&self, now: Time) -> Duration {
        self.held.as_ref().map_or(Duration::ZERO, |(since, _)| now.since(*since))
    }

    /// Schedules the held timers again, as much later as they were held.
    pub(super) fn release_timers(&mut self, now: Time) {
        let delay = self.held_for(now);
        let Some((_, held)) = self.held.take() else { return };
        self.heap
            .extend(held.into_iter().map(|scheduled| {
                Reverse(ScheduledEvent { at: scheduled.at + delay, ..scheduled })
            }));
    }

    pub(super) fn peek(&self) -> Option<(Time, Event)> {
        let next = if self.is_in_order() {
            self.in_order.front()
        } else {
            self.heap.peek().map(|Reverse(scheduled)| scheduled)
        };
        next.map(|next| (next.at, next.event))
    }

    pub(super) fn pop(&mut self) {
        if self.is_in_order() {
            self.in_order.pop_front();
        } else {
            self.heap.pop();
        }
    }

    /// Whether the next event is in `in_order` rather than in the heap.
    fn is_in_order(&self) -> bool {
        match (self.in_order.front(), self.heap.peek()) {
            (Some(one), Some(Reverse(other))) => one < other,
            (one, _) => one.is_some(),
        }
    }
}
