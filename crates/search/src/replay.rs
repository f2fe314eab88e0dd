//! Replays actions by their times alone, ignoring event counts. This shows what the same actions do
//! under another rule, size or seed.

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
    /// For each action that has left events of its time for later: how many such events came before
    /// it.
    pub(super) cuts: Vec<Option<u64>>,
    /// The time of the last event, and how many events had that time.
    simultaneous: (Time, u64),
}

impl Replay {
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self::of(Run::about(cluster_config, None))
    }

    /// A new cluster whose judges focus on this property ([`Run::about`]).
    pub fn about(cluster_config: ClusterConfig, property: Property) -> Self {
        Self::of(Run::about(cluster_config, Some(property)))
    }

    fn of(run: Run) -> Self {
        Self { run, actions: Vec::new(), cuts: Vec::new(), simultaneous: (Time::ZERO, 0) }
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
        self.pass_to_cut(until, None, goes_on)
    }

    /// Like [`Replay::pass`], but of the events at that very time, it handles only so many.
    pub(super) fn pass_to_cut(
        &mut self,
        until: Time,
        cut: Option<u64>,
        goes_on: impl Fn(&Run) -> bool,
    ) -> bool {
        while goes_on(&self.run) {
            let Some(next) = self.run.cluster_mut().next_time() else { return true };
            let earlier = self.events_at(next);
            if next > until || (next == until && cut.is_some_and(|cut| earlier >= cut)) {
                return true;
            }
            self.run.step();
            self.simultaneous = (next, earlier + 1);
        }
        false
    }

    fn events_at(&self, time: Time) -> u64 {
        if self.simultaneous.0 == time { self.simultaneous.1 } else { 0 }
    }

    /// Performs an action at this time, up to which all events were handled. A refused action is
    /// skipped.
    pub fn act(&mut self, at: Time, action: &Action) {
        self.run.cluster_mut().rest_until(at);
        let when = self.instant();
        let cut = has_event_by(&mut self.run, at).then(|| self.events_at(at));
        if self.run.apply(action).is_ok() {
            self.cuts.push(cut);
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
