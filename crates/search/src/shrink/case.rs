//! Replays the shrinker's candidates, and measures the ones that still violate the property.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::check::{Evidence, Property, Run, Violation};
use kvorum_sim::cluster::{Action, ClusterConfig};

use super::{ShrunkRun, Size};
use crate::replay::Replay;
use crate::trial::programs::CATCH_UP_TIMEOUT;

/// A candidate for the counterexample. Unlike a recording, it has no event counts, so its actions
/// can be edited freely.
#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) cluster_config: ClusterConfig,
    pub(super) actions: Vec<CaseAction>,
}

#[derive(Clone, Debug)]
pub(super) struct CaseAction {
    pub(super) at: Time,
    /// The number of events with the same timestamp that come first, or `None` if all of them do.
    pub(super) tie_position: Option<u64>,
    pub(super) action: Action,
}

/// When to give up on a replay that hasn't violated the property yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReplayLimits {
    pub(super) deadline: Time,
    pub(super) max_events: u64,
    /// A program has to stall for seconds before that counts as a violation, so there's no point in
    /// continuing if the stall hasn't begun by this time.
    stall_deadline: Time,
}

/// A replay that ended by violating the property.
#[derive(Debug)]
pub(super) struct Failure {
    /// The actions that the cluster accepted before the violation.
    actions: Vec<TimedAction>,
    /// The position of each action among simultaneous events (see [`CaseAction`]).
    tie_positions: Vec<Option<u64>>,
    pub(super) failed_at: Instant,
    violation: Violation,
    /// The state of the run at the violation.
    run: Run,
}

/// The value that the shrinker minimizes. The fields are compared in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cost {
    nodes: u32,
    actions: usize,
    /// The number of events plus the number of characters in the actions and their times.
    events_and_characters: u64,
}

impl Case {
    pub(super) fn from_failure(cluster_config: ClusterConfig, failure: &Failure) -> Self {
        let positioned_actions = failure.actions.iter().zip(&failure.tie_positions);
        let actions = positioned_actions.map(|(timed, tie_position)| CaseAction {
            at: timed.when.at,
            tie_position: *tie_position,
            action: timed.action.clone(),
        });
        Self { cluster_config, actions: actions.collect() }
    }

    /// Returns a copy in which each action comes after all the events that share its timestamp.
    pub(super) fn without_tie_positions(&self) -> Self {
        let mut case = self.clone();
        for action in &mut case.actions {
            action.tie_position = None;
        }
        case
    }

    /// Hashes the configuration and the timed actions, so that a repeated case can be recognized.
    pub(super) fn digest(&self) -> Digest {
        let ClusterConfig { nodes, seed } = self.cluster_config;
        let mut digest = Digest::default().then(&nodes.to_le_bytes()).then(&seed.to_le_bytes());
        for CaseAction { at, action, .. } in &self.actions {
            digest = digest.then(&at.as_micros().to_le_bytes()).then(action.to_string().as_bytes());
        }
        digest
    }

    /// Replays the case until it violates `property`. If it reaches one of the `limits` first, the
    /// error is the number of events that were simulated.
    pub(super) fn replay(&self, property: Property, limits: ReplayLimits) -> Result<Failure, u64> {
        let should_continue = |run: &Run| {
            let earliest_stall = run.stalled_since().unwrap_or(run.cluster().now());
            run.violation_of(property).is_none()
                && run.cluster().events() < limits.max_events
                && earliest_stall <= limits.stall_deadline
        };

        let mut replay = Replay::about(self.cluster_config, property);
        for CaseAction { at, tie_position, action } in &self.actions {
            if *at > limits.deadline {
                break;
            }
            let has_reached_action = replay.pass_to_position(*at, *tie_position, should_continue);
            if !has_reached_action {
                break;
            }
            replay.act(*at, action);
        }
        replay.pass(limits.deadline, should_continue);

        let simulated_events = replay.instant().events;
        Failure::from_replay(replay, property).ok_or(simulated_events)
    }
}

impl Failure {
    /// Returns `None` unless `replay` has violated `property`.
    fn from_replay(replay: Replay, property: Property) -> Option<Self> {
        let (_, violation) = *replay.run().violation_of(property)?;
        let failed_at = replay.instant();
        let Replay { run, actions, tie_positions, .. } = replay;
        Some(Self { actions, tie_positions, failed_at, violation, run })
    }

    /// Replays `recording` exactly, using its event counts, and stops at the first violation of
    /// `property`. Returns `None` if there isn't one.
    pub(super) fn from_recording(recording: &Recording, property: Property) -> Option<Self> {
        let property_holds = |run: &Run| run.violation_of(property).is_none();

        let mut replay = Replay::about(recording.cluster_config, property);
        for TimedAction { when, action } in &recording.actions {
            let is_before_action = |run: &Run| run.cluster().events() < when.events;
            replay.pass(Time::END, |run| property_holds(run) && is_before_action(run));
            if is_before_action(replay.run()) {
                break;
            }
            replay.act(when.at, action);
        }

        // A trial can keep watching for this long after its last action.
        let deadline = replay.instant().at + CATCH_UP_TIMEOUT;
        replay.pass(deadline, property_holds);
        Self::from_replay(replay, property)
    }

    /// Returns limits that let a candidate fail up to `grace_period` later than this run did.
    pub(super) fn limits(&self, grace_period: Duration, max_events: u64) -> ReplayLimits {
        let stall_deadline = match self.violation.evidence {
            Evidence::Unanswered { since } => since + grace_period,
            _ => Time::END,
        };
        ReplayLimits { deadline: self.failed_at.at + grace_period, max_events, stall_deadline }
    }

    /// Measures how much a reader would have to follow in this run, on a cluster of `nodes` nodes.
    pub(super) fn cost(&self, nodes: u32) -> Cost {
        let mut characters = 0;
        for timed in &self.actions {
            let elapsed = timed.when.at.since(Time::ZERO);
            characters += elapsed.to_string().len() + timed.action.to_string().len();
        }

        let events_and_characters = self.failed_at.events + characters as u64;
        Cost { nodes, actions: self.actions.len(), events_and_characters }
    }

    pub(super) fn size(&self, nodes: u32) -> Size {
        Size { nodes, actions: self.actions.len(), events: self.failed_at.events }
    }

    pub(super) fn into_shrunk_run(
        self,
        cluster_config: ClusterConfig,
        original_size: Size,
        tries: u32,
    ) -> ShrunkRun {
        let shrunk_size = self.size(cluster_config.nodes);
        ShrunkRun {
            recording: Recording { cluster_config, actions: self.actions },
            shown: self.failed_at,
            digest: self.run.cluster().digest(),
            violation: self.violation,
            wrong_step: self.run.wrong_step(),
            before: original_size,
            after: shrunk_size,
            tries,
        }
    }
}
