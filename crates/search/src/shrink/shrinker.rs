//! The greedy search for a smaller counterexample.
//!
//! Most of a random run is irrelevant to its failure, but the only way to find out which parts is
//! to change something and replay it. Suppose a run has eight actions, and only the first two
//! matter. Removing the last four still fails, so the result replaces the original. Removing the
//! remaining four doesn't, so they're kept. The shrinker then tries pairs, and finally single
//! actions.
//!
//! Other passes remove nodes, simplify actions, and shorten the waits between them. A change in one
//! pass can enable another, so they repeat until a whole round makes no progress. The result is a
//! local minimum, which isn't necessarily the smallest possible counterexample.
//!
//! A candidate that no longer fails would run forever, so each replay is cut off a little after the
//! point at which the smallest run so far failed.

use std::collections::BTreeMap;
use std::ops::Range;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::{Action, ClusterConfig};

use super::case::{Case, CaseAction, Cost, Failure, ReplayLimits};
use super::{Effort, GRACE_PERIOD, ShrunkRun, Size, simplify};

/// A cluster with fewer nodes wouldn't show what a majority is.
const MIN_NODES: u32 = 3;

/// The number of additional seeds to try after removing a node, because that changes the timers.
const EXTRA_SEEDS: u64 = 12;

/// How much later a run with fewer actions may fail, once nothing else makes it smaller.
const EXTENDED_GRACE_PERIOD: Duration = Duration::from_secs(10);

/// A wait isn't shortened by less than its length divided by this.
const MAX_WAIT_DIVISOR: u64 = 16;

/// The units that an action's time is rounded down to, in microseconds.
const ROUNDING_UNITS: [u64; 3] = [100_000, 10_000, 1_000];

pub(super) struct Shrinker<'a> {
    /// The smallest failing case so far.
    best: Case,
    best_failure: Failure,
    best_cost: Cost,
    property: Property,
    remaining_events: u64,
    tries: u32,
    /// The digest of each case that has been replayed, and the limits of that replay.
    tried: BTreeMap<Digest, ReplayLimits>,
    /// Whether candidates get [`EXTENDED_GRACE_PERIOD`] instead of [`GRACE_PERIOD`].
    has_extended_limits: bool,
    is_stopped: &'a dyn Fn() -> bool,
    on_progress: &'a mut dyn FnMut(Size),
}

impl<'a> Shrinker<'a> {
    /// Starts from `case`, whose replay counts as the first try and resulted in `failure`.
    pub(super) fn new(
        case: Case,
        failure: Failure,
        property: Property,
        effort: Effort,
        is_stopped: &'a dyn Fn() -> bool,
        on_progress: &'a mut dyn FnMut(Size),
    ) -> Self {
        Self {
            best_cost: failure.cost(case.cluster_config.nodes),
            best: case,
            best_failure: failure,
            property,
            remaining_events: effort.0,
            tries: 1,
            tried: BTreeMap::new(),
            has_extended_limits: false,
            is_stopped,
            on_progress,
        }
    }

    /// Repeats all the passes until they make no more progress or the budget is used up.
    pub(super) fn run(mut self, original_size: Size) -> ShrunkRun {
        loop {
            let previous_cost = self.best_cost;
            self.remove_actions();
            self.remove_nodes();
            self.remove_actions();
            self.simplify_actions();
            self.move_actions_earlier();

            // Some actions may only speed up the failure, so try again with more time.
            if self.best_cost == previous_cost {
                self.has_extended_limits = true;
                self.remove_actions();
                self.has_extended_limits = false;
            }

            if self.best_cost == previous_cost || self.remaining_events == 0 {
                break;
            }
        }
        self.best_failure.into_shrunk_run(self.best.cluster_config, original_size, self.tries)
    }

    /// Replays `case`, and makes it the best one if it still fails and costs less. Returns whether
    /// it did.
    fn try_case(&mut self, case: Case) -> bool {
        if self.remaining_events == 0 || (self.is_stopped)() {
            return false;
        }
        let Some(failure) = self.replay_if_untried(&case) else { return false };

        let nodes = case.cluster_config.nodes;
        let cost = failure.cost(nodes);
        if cost >= self.best_cost {
            return false;
        }

        // Rebuilding the case drops the actions that were rejected or came after the violation.
        self.best = Case::from_failure(case.cluster_config, &failure);
        self.best_failure = failure;
        self.best_cost = cost;
        (self.on_progress)(self.best_failure.size(nodes));
        true
    }

    /// Calls [`Self::try_case`] with different actions on the same cluster.
    fn try_actions(&mut self, actions: Vec<CaseAction>) -> bool {
        self.try_case(Case { cluster_config: self.best.cluster_config, actions })
    }

    /// Replays `case` and charges its events to the budget. Returns `None` if it doesn't fail, or
    /// if it's skipped because it has already been replayed with limits at least as generous.
    fn replay_if_untried(&mut self, case: &Case) -> Option<Failure> {
        let limits = self.replay_limits();
        let digest = case.digest();
        if let Some(previous) = self.tried.get(&digest)
            && previous.deadline >= limits.deadline
            && previous.max_events >= limits.max_events
        {
            return None;
        }
        self.tried.insert(digest, limits);
        self.tries += 1;

        let result = case.replay(self.property, limits);
        let simulated_events = match &result {
            Ok(failure) => failure.failed_at.events,
            Err(events) => *events,
        };
        self.remaining_events = self.remaining_events.saturating_sub(simulated_events);
        result.ok()
    }

    /// Decides how long a candidate may run. It normally gets a quarter more events than the best
    /// case needed, or four times as many with extended limits, plus some slack for short runs.
    fn replay_limits(&self) -> ReplayLimits {
        let events = self.best_failure.failed_at.events;
        if self.has_extended_limits {
            self.best_failure.limits(EXTENDED_GRACE_PERIOD, events * 4 + 1_000)
        } else {
            self.best_failure.limits(GRACE_PERIOD, events + events / 4 + 100)
        }
    }

    /// Tries to remove chunks of consecutive actions, working backward from the end of the run. The
    /// chunks start at half of the actions, and are halved until they're single actions.
    fn remove_actions(&mut self) {
        let mut chunk_len = self.best.actions.len().div_ceil(2);
        while chunk_len > 0 {
            let mut end = self.best.actions.len();
            while end > 0 {
                let start = end.saturating_sub(chunk_len);
                self.try_removing(start..end);

                // If the run now fails sooner, actions before the chunk may be gone too.
                end = start.min(self.best.actions.len());
            }

            if chunk_len == 1 {
                break;
            }
            chunk_len = chunk_len.div_ceil(2);
        }
    }

    /// Tries the best case without the actions in `chunk`. Actions that switch a rule or load a
    /// program always stay, because they define what's being tested.
    fn try_removing(&mut self, chunk: Range<usize>) {
        let mut kept = Vec::new();
        for (index, timed) in self.best.actions.iter().enumerate() {
            let is_essential = matches!(timed.action, Action::Rule { .. } | Action::Program { .. });
            if is_essential || !chunk.contains(&index) {
                kept.push(timed.clone());
            }
        }

        if kept.len() < self.best.actions.len() {
            self.try_actions(kept);
        }
    }

    /// Tries to remove each node, starting with the last one. A success renumbers the remaining
    /// nodes, so it then starts over.
    fn remove_nodes(&mut self) {
        let mut node = self.best.cluster_config.nodes;
        while node > 0 && self.best.cluster_config.nodes > MIN_NODES {
            if self.try_removing_node(NodeId(node)) {
                node = self.best.cluster_config.nodes;
            } else {
                node -= 1;
            }
        }
    }

    /// Tries the best case without `node`, and returns whether it still fails. A smaller cluster
    /// has different timers, so several seeds get a chance to reproduce the failure.
    fn try_removing_node(&mut self, node: NodeId) -> bool {
        let mut actions = Vec::new();
        for timed in &self.best.actions {
            if let Some(action) = simplify::without_node(&timed.action, node) {
                actions.push(CaseAction { action, ..*timed });
            }
        }

        let ClusterConfig { nodes, seed } = self.best.cluster_config;
        for offset in 0..=EXTRA_SEEDS {
            let cluster_config =
                ClusterConfig { nodes: nodes - 1, seed: seed.wrapping_add(offset) };
            if self.try_case(Case { cluster_config, actions: actions.clone() }) {
                return true;
            }
        }
        false
    }

    /// Tries to replace each action with each of its simpler forms.
    fn simplify_actions(&mut self) {
        // The list can get shorter along the way, because a simpler run may fail sooner.
        let mut index = 0;
        while let Some(original) = self.best.actions.get(index).cloned() {
            for simpler in simplify::simpler_actions(&original.action) {
                let mut actions = self.best.actions.clone();
                if let Some(slot) = actions.get_mut(index) {
                    *slot = CaseAction { action: simpler, ..original };
                }
                self.try_actions(actions);
            }
            index += 1;
        }
    }

    /// Tries to shorten the wait before each action, and then to round its time down.
    fn move_actions_earlier(&mut self) {
        for index in 0..self.best.actions.len() {
            self.shorten_wait_before(index);

            for unit in ROUNDING_UNITS {
                if let Some(at) = self.time_of_action(index) {
                    let remainder = Duration::from_micros(at.as_micros() % unit);
                    self.try_shifting_earlier(index, remainder);
                }
            }
        }
    }

    /// Tries to remove the whole wait before the action at `index`, then half of it, then a
    /// quarter, and so on. Each fraction is repeated for as long as it helps.
    fn shorten_wait_before(&mut self, index: usize) {
        let mut divisor = 1;
        while divisor <= MAX_WAIT_DIVISOR {
            let Some(at) = self.time_of_action(index) else { return };
            let previous_at = index.checked_sub(1).and_then(|index| self.time_of_action(index));
            let wait = at.since(previous_at.unwrap_or(Time::ZERO));

            let shift = Duration::from_micros(wait.as_micros() / divisor);
            if !self.try_shifting_earlier(index, shift) {
                divisor *= 2;
            }
        }
    }

    fn time_of_action(&self, index: usize) -> Option<Time> {
        self.best.actions.get(index).map(|action| action.at)
    }

    /// Tries to move the action at `index` and all later ones earlier by `shift`, as long as they
    /// stay in order. Returns whether that improved the best case.
    fn try_shifting_earlier(&mut self, index: usize, shift: Duration) -> bool {
        if shift == Duration::ZERO {
            return false;
        }

        let mut actions = self.best.actions.clone();
        for CaseAction { at, .. } in actions.iter_mut().skip(index) {
            *at = Time::from_micros(at.as_micros().saturating_sub(shift.as_micros()));
        }

        let is_in_order = actions.is_sorted_by_key(|action| action.at);
        is_in_order && self.try_actions(actions)
    }
}
