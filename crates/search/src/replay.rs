//! Replays actions by their times alone, ignoring event counts. This shows what the same actions do under another rule,
//! size or seed.

use kvorum_determinism::time::Time;
use kvorum_script::recording::replay::has_event_by;
use kvorum_script::recording::{Instant, TimedAction};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig};

/// A run that is being played.
#[derive(Debug)]
pub struct Replay {
    pub(super) run: Run,
    pub(super) actions: Vec<TimedAction>,
}

impl Replay {
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self { run: Run::about(cluster_config, None), actions: Vec::new() }
    }

    /// A new cluster whose judges focus on this property ([`Run::about`]).
    pub fn about(cluster_config: ClusterConfig, property: Property) -> Self {
        Self { run: Run::about(cluster_config, Some(property)), actions: Vec::new() }
    }

    pub fn run(&self) -> &Run {
        &self.run
    }

    /// The present instant.
    pub fn instant(&self) -> Instant {
        Instant { events: self.run.cluster().events(), at: self.run.cluster().now() }
    }

    /// Handles all events up to a time, as long as `goes_on` holds. Returns whether it still does.
    pub fn pass(&mut self, until: Time, goes_on: impl Fn(&Run) -> bool) -> bool {
        while goes_on(&self.run) {
            if !has_event_by(&mut self.run, until) {
                return true;
            }
            self.run.step();
        }
        false
    }

    /// Performs an action at this time, up to which all events were handled. A refused action is
    /// skipped.
    pub fn act(&mut self, at: Time, action: &Action) {
        self.run.cluster_mut().rest_until(at);
        let when = self.instant();
        if self.run.apply(action).is_ok() {
            self.actions.push(TimedAction { when, action: action.clone() });
        }
    }

    /// The actions that were performed so far.
    pub fn actions(&self) -> &[TimedAction] {
        &self.actions
    }

    /// The actions that were performed.
    pub fn into_actions(self) -> Vec<TimedAction> {
        self.actions
    }
}
