//! The nemesis injects and restores faults, and waits for the moments that scenarios need.
//! No wait lasts beyond the end of the fault phase.

use std::cell::{Cell, RefCell};
use std::ops::RangeInclusive;
use std::time::Duration;

use futures_util::future::join_all;
use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_search::faults::scenarios;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::{Kind, RaftMessage};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::Storm;
use super::clients::Clients;
use super::traffic::carries_entries;
use super::watch::MessageWatcher;
use crate::live::span;
use crate::maelstrom::HoldRule;

/// How many beats a scenario waits for its trigger. Maelstrom's tutorial has election timeouts of
/// up to 4 s.
const TRIGGER_TIMEOUT_BEATS: u32 = 6;

/// The longest time for which a message is held, in beats.
const MAX_HOLD_BEATS: u64 = 30;

/// The faults end when the trace has this size, so that the journal keeps all of it.
const MAX_RECORDING_BYTES: usize = 40 * 1024 * 1024;

/// A node, and the term that it leads.
type Leader = (NodeId, u64);

pub(super) struct Nemesis<'a> {
    pub(super) storm: &'a Storm,
    pub(super) clients: &'a Clients<'a>,
    /// Makes the random choices of the current scenario.
    pub(super) rng: RefCell<Rng>,
    /// When the faults end.
    until: Cell<Instant>,
}

impl<'a> Nemesis<'a> {
    pub(super) fn new(storm: &'a Storm, clients: &'a Clients<'a>) -> Self {
        let rng = RefCell::new(Rng::new(storm.plan.seed, 0));
        Self { storm, clients, rng, until: Cell::new(Instant::now()) }
    }

    /// Begins a fault phase of this length.
    pub(super) fn begin(&self, duration: Duration) {
        self.until.set(Instant::now() + duration);
    }

    pub(super) fn has_time(&self) -> bool {
        if Instant::now() >= self.until.get() {
            return false;
        }
        let is_full = self.storm.journal().end() > MAX_RECORDING_BYTES;
        self.storm.is_recording_full.set(is_full);
        !is_full
    }

    pub(super) fn may(&self, fault: Fault) -> bool {
        let needs_network = !matches!(fault, Fault::KILL | Fault::PAUSE | Fault::Wipe);
        self.storm.allows(fault) && (self.storm.nodes.len() > 1 || !needs_network)
    }

    /// Performs an action. `None` if that is no longer possible, because the message has arrived or
    /// the user acted first.
    pub(super) async fn act(&self, action: Action) -> Option<()> {
        self.storm.target.live.act(&action).await.ok()?;
        for fault in Fault::injected_by(&action) {
            self.count_fault(fault);
        }
        if let Action::Restart(node) = action {
            // The journal has the problem, and the storm goes on.
            let _ = self.clients.greet(node).await;
        }
        Some(())
    }

    /// Performs actions that together are one fault.
    pub(super) async fn act_as_one(&self, fault: Fault, actions: Vec<Action>) -> Option<()> {
        for action in &actions {
            self.storm.target.live.act(action).await.ok()?;
        }
        self.count_fault(fault);
        Some(())
    }

    /// The number of faults so far.
    pub(super) fn faults(&self) -> u64 {
        self.storm.counts.borrow().faults.values().sum()
    }

    fn count_fault(&self, fault: Fault) {
        *self.storm.counts.borrow_mut().faults.entry(fault).or_default() += 1;
    }

    /// Performs actions concurrently.
    pub(super) async fn act_all(&self, actions: impl IntoIterator<Item = Action>) {
        join_all(actions.into_iter().map(|action| self.act(action))).await;
    }

    pub(super) async fn reboot(&self, node: NodeId) -> Option<()> {
        for action in scenarios::reboot(&[node]) {
            self.act(action).await?;
        }
        Some(())
    }

    pub(super) async fn handle(&self, message: u64, handling: MessageAction) -> Option<()> {
        self.act(Action::Mail { which: MessageRef::Numbered(MessageId(message)), handling }).await
    }

    /// Heals all links, and resumes or restarts all nodes.
    pub(super) async fn restore(&self) {
        self.clients.focus.set(None);
        let actions: Vec<_> = self.storm.journal().look(|cluster| {
            let nodes =
                cluster.servers().filter_map(|(node, status)| scenarios::revive(node, status));
            cluster.cuts().next().map(|_| Action::Heal).into_iter().chain(nodes).collect()
        });
        self.act_all(actions).await;
    }

    /// Waits for some tenths of a beat.
    pub(super) async fn rest(&self, tenths: RangeInclusive<u64>) {
        self.rest_for(self.storm.beat * self.draw(tenths) as u32 / 10).await;
    }

    pub(super) async fn rest_for(&self, duration: Duration) {
        sleep_until((Instant::now() + duration).min(self.until.get())).await;
    }

    /// Awaits `moment`; `None` on timeout.
    pub(super) async fn with_timeout<T>(&self, moment: impl Future<Output = T>) -> Option<T> {
        let deadline = Instant::now() + self.storm.beat * TRIGGER_TIMEOUT_BEATS;
        timeout_at(deadline.min(self.until.get()), moment).await.ok()
    }

    pub(super) fn draw(&self, range: RangeInclusive<u64>) -> u64 {
        self.rng.borrow_mut().range(range)
    }

    /// The nodes in a random order, without one.
    pub(super) fn shuffled(&self, except: Option<NodeId>) -> Vec<NodeId> {
        let mut nodes = self.storm.nodes.clone();
        nodes.sort_by_cached_key(|_| self.draw(0..=u64::MAX));
        nodes.retain(|node| Some(*node) != except);
        nodes
    }

    /// The partition between some nodes and all others.
    pub(super) fn partition_off(&self, mut side: Vec<NodeId>) -> Action {
        side.sort();
        let others = self.storm.nodes.iter().copied().filter(|node| !side.contains(node)).collect();
        Action::Partition(vec![side, others])
    }

    /// Waits until the leader of a later term has just sent entries.
    pub(super) async fn wait_for_append(&self, after_term: u64) -> Option<Leader> {
        let mut watch = MessageWatcher::new(self.storm.journal());
        let leader = watch.find(|mail| {
            let (from, message) = (NodeId(mail.from), mail.message);
            let has_entries = carries_entries(&message);
            let leads = || self.storm.journal().leader() == Some(from);
            (has_entries && message.term > after_term && leads()).then_some((from, message.term))
        });
        self.with_timeout(leader).await
    }

    /// Waits until the cluster has served a new request; `None` on timeout.
    pub(super) async fn wait_until_serving(&self) -> Option<()> {
        self.with_timeout(self.clients.wait_until_served()).await
    }

    /// Holds all messages while a scenario runs, and then delivers them. Pre-votes pass, or nobody
    /// would become a candidate.
    pub(super) async fn holding_messages(
        &self,
        scenario: impl AsyncFnOnce(&mut MessageWatcher<'_>) -> Option<()>,
    ) -> Option<()> {
        let applies =
            |message: &RaftMessage| !matches!(message.kind, Kind::PreVote | Kind::PreVoteResp);
        let hold =
            HoldRule { applies, span: span(self.storm.beat) * MAX_HOLD_BEATS, held: Vec::new() };
        self.storm.programs()?.router.replace_hold(Some(hold));
        let done = scenario(&mut MessageWatcher::new(self.storm.journal())).await;
        for id in self.stop_holding() {
            self.handle(id, MessageAction::Deliver).await;
        }
        done
    }

    /// Lets new messages pass again, and returns those that were held.
    pub(super) fn stop_holding(&self) -> Vec<u64> {
        let hold = self.storm.programs().and_then(|cluster| cluster.router.replace_hold(None));
        let held = hold.map(|hold| hold.held).unwrap_or_default();
        for _ in &held {
            self.count_fault(Fault::Delay);
        }
        held
    }
}
