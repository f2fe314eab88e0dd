//! The network between real nodes: cut links, latency, and faults on single messages in flight.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::format::{Fate, Mail};
use kvorum_trace::{RaftMessage, TraceEventKind};
use tokio::sync::watch;
use tokio::time::Instant;

use super::journal::Journal;
use crate::lock;

/// A directed link: the numbers of sender and receiver.
pub(crate) type Link = (u32, u32);

pub(crate) struct Network {
    journal: Arc<Journal>,
    /// The mean delay added to each message.
    pub(crate) latency: Duration,
    state: Mutex<NetworkState>,
    /// Wakes the tasks that hold messages when a link or a message's schedule changes.
    changes: watch::Sender<()>,
}

#[derive(Default)]
struct NetworkState {
    cuts: BTreeSet<Link>,
    flights: BTreeMap<u64, Flight>,
    sent: u64,
}

struct Flight {
    /// When the message may be delivered.
    due: Instant,
    is_dropped: bool,
}

/// The decision about the message at the head of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeliveryDecision {
    Deliver,
    /// Hold it until this instant.
    HoldUntil(Instant),
    Dropped,
}

impl Network {
    pub(crate) fn new(journal: Arc<Journal>, latency: Duration) -> Self {
        Self { journal, latency, state: Mutex::default(), changes: watch::Sender::new(()) }
    }

    /// Records that a message was sent, and returns its id.
    pub(crate) fn send(&self, link: Link, message: RaftMessage, latency: Duration) -> u64 {
        let (id, due) = self.launch(latency);
        let ((from, to), arrives_at) = (link, self.journal.time_of(due));
        self.journal.record(TraceEventKind::Sent(Mail { id, from, to, arrives_at, message }));
        id
    }

    /// Sends a copy of a message that is in flight. Returns the copy's number.
    pub(crate) fn copy(&self, id: u64) -> u64 {
        let (copy, due) = self.launch(self.latency);
        let arrives_at = self.journal.time_of(due);
        self.journal.record(TraceEventKind::Duplicated { id, copy, arrives_at });
        copy
    }

    fn launch(&self, latency: Duration) -> (u64, Instant) {
        let (due, mut state) = (Instant::now() + latency, lock(&self.state));
        state.sent += 1;
        let id = state.sent;
        state.flights.insert(id, Flight { due, is_dropped: false });
        (id, due)
    }

    pub(crate) fn decision(&self, id: u64, now: Instant) -> DeliveryDecision {
        match lock(&self.state).flights.get(&id) {
            Some(flight) if flight.is_dropped => DeliveryDecision::Dropped,
            Some(flight) if flight.due > now => DeliveryDecision::HoldUntil(flight.due),
            Some(_) | None => DeliveryDecision::Deliver,
        }
    }

    /// Records a message's fate, and removes it from those in flight.
    pub(crate) fn finish(&self, id: u64, fate: Fate) {
        if lock(&self.state).flights.remove(&id).is_some() {
            self.journal.record(TraceEventKind::Over { id, fate });
        }
    }

    pub(crate) fn undecoded(&self, (from, to): Link) {
        self.journal.record(TraceEventKind::Undecoded { from, to });
    }

    pub(crate) fn is_cut(&self, link: Link) -> bool {
        lock(&self.state).cuts.contains(&link)
    }

    /// Partitions the cluster, heals it, or cuts or restores one link. Fails for an unknown node,
    /// or a partition with only one group.
    pub(crate) fn change_links(&self, action: &Action) -> Result<()> {
        let named: Vec<NodeId> = match action {
            Action::Partition(groups) => groups.concat(),
            Action::Cut { from, to } | Action::Mend { from, to } => vec![*from, *to],
            _ => Vec::new(),
        };
        let nodes: Vec<_> =
            self.journal.look(|cluster| cluster.servers().map(|(node, _)| node).collect());
        if let Some(node) = named.iter().find(|node| !nodes.contains(node)) {
            bail!("there is no node {node}");
        }
        if let Action::Partition(groups) = action
            && groups.len() + usize::from(nodes.iter().any(|node| !named.contains(node))) < 2
        {
            bail!("a partition needs two groups");
        }
        self.journal.record_action(action);
        let cuts =
            self.journal.look(|cluster| cluster.cuts().map(|(from, to)| (from.0, to.0)).collect());
        lock(&self.state).cuts = cuts;
        self.changes.send_replace(());
        Ok(())
    }

    /// Drops, delays or delivers a message, and returns its id. The caller makes the
    /// [copy](Self::copy) for a duplicate. Fails if no such message is in flight.
    pub(crate) fn handle(&self, which: MessageRef, handling: MessageAction) -> Result<u64> {
        let id = match which {
            MessageRef::Numbered(id) => Some(id.0),
            MessageRef::Oldest { kind, from, to } => {
                self.journal.look(|cluster| cluster.oldest_message(kind, from, to))
            }
        };
        let id = id.filter(|id| self.reschedule(*id, handling));
        let id = id.context("no such message is in flight")?;
        if let MessageAction::Delay(_) = handling {
            self.journal.record(TraceEventKind::Held { id });
        }
        self.journal
            .record_action(&Action::Mail { which: MessageRef::Numbered(MessageId(id)), handling });
        self.changes.send_replace(());
        Ok(id)
    }

    /// Returns whether the message is still in flight.
    fn reschedule(&self, id: u64, handling: MessageAction) -> bool {
        let mut state = lock(&self.state);
        let Some(flight) = state.flights.get_mut(&id) else { return false };
        match handling {
            MessageAction::Drop => flight.is_dropped = true,
            MessageAction::Delay(span) => {
                flight.due = Instant::now() + Duration::from_micros(span.as_micros());
            }
            MessageAction::Deliver => flight.due = Instant::now(),
            MessageAction::Duplicate => {}
        }
        true
    }

    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}
