//! Shows a temporary store to the [`Monitor`](crate::live_run::monitor::Monitor), which
//! ends watches and expires keys.
//!
//! While a tab is running the cluster, the server has only its recording. To see the keys, it
//! replays that in a *mirror*, as a participant in a class does. Most temporary stores need no
//! mirror, so there isn't one until a client watches something or a key has a real lifetime.

use kvorum_api::{LiveRequest, Route, Watch};
use kvorum_playground::gateway::{has_real_lifetimes, unsupported_by_programs};
use kvorum_playground::{Input, MirrorUpdate, Playground, SavedRun};
use kvorum_script::recording::TimedAction;
use kvorum_server_protocol::{Position, continues};
use tokio::sync::oneshot;

use super::{Runner, TemporaryRun};
use crate::live_run::{Requester, reply};
use crate::simulation::modules::runs_programs;
use crate::simulation::{AWAKE_AFTER_REQUEST, DEFAULT_NODE_COUNT, DEFAULT_SEED};

/// The server's copy of the cluster that a tab is running.
#[derive(Default)]
pub(super) struct Mirror {
    /// `None` until it's needed.
    playground: Option<Box<Playground>>,
    /// The position that the tab last reported, or `None` if it hasn't yet.
    position: Option<Position>,
    is_behind: bool,
}

impl Mirror {
    /// Replays `run` up to the tab's position.
    fn catch_up(&mut self, run: &SavedRun) -> Option<&Playground> {
        let position = self.position?;
        if !self.is_behind {
            return self.playground.as_deref();
        }

        let new_actions = match &self.playground {
            Some(playground) => {
                let known_count = playground.recording().actions.len();
                MirrorUpdate::Actions(actions_of(run).get(known_count..)?.to_vec())
            }
            None => {
                let playground = Playground::new(DEFAULT_NODE_COUNT, DEFAULT_SEED);
                self.playground.insert(Box::new(playground)).mirror_from_base(run.clone())?
            }
        };

        let playground = self.playground.as_deref_mut()?;
        playground.apply(Input::Mirror(new_actions)).ok()?;
        position.move_mirror(playground).ok()?;
        self.is_behind = false;
        Some(playground)
    }
}

fn actions_of(run: &SavedRun) -> &[TimedAction] {
    let branch = run.archive.branches.get(run.archive.current);
    branch.map_or(&[], |branch| branch.recording.actions.as_slice())
}

impl TemporaryRun {
    pub(super) fn start_watch(&mut self, watch: Watch, requester: Requester) {
        let has_programs = match &self.runner {
            Runner::Server(playground) => playground.has_programs() || self.parked_run.is_some(),
            Runner::Host(host) => runs_programs(&host.run.archive),
        };
        if has_programs {
            return reply(requester, unsupported_by_programs());
        }

        self.needs_mirror = true;
        self.monitor.add_watch(watch.clone(), requester);

        // The gateway makes a run from an older version give its writes revisions from now on.
        if self.follow_cluster().is_some_and(|playground| !playground.cluster().has_revisions()) {
            let (nobody, _) = oneshot::channel();
            self.dispatch(LiveRequest::http(Route::Watch(watch)), Some(nobody));
        }
    }

    /// Takes note of an update from the host. `old_run` is given if the update replaced the run,
    /// and otherwise the run had `old_action_count` actions before.
    pub(super) fn on_host_update(
        &mut self,
        position: Position,
        old_run: Option<&SavedRun>,
        old_action_count: usize,
    ) {
        let Runner::Host(host) = &mut self.runner else { return };
        host.mirror.position = Some(position);
        host.mirror.is_behind = true;

        let mut first_new_action = old_action_count;
        if let Some(old_run) = old_run {
            first_new_action = 0;
            host.mirror.playground = None;
            if !continues(&host.run, old_run) {
                self.monitor.forget_cluster();
            }
        }

        let new_actions = actions_of(&host.run).get(first_new_action..).unwrap_or_default();
        if has_real_lifetimes(host.run.base.as_deref(), new_actions) {
            self.needs_mirror = true;
        }
    }

    /// The number of actions in the run that the host has reported so far.
    pub(super) fn host_action_count(&self) -> usize {
        match &self.runner {
            Runner::Host(host) => actions_of(&host.run).len(),
            Runner::Server(_) => 0,
        }
    }

    /// Shows the cluster to the monitor and returns it, unless the server can't see it.
    pub(super) fn follow_cluster(&mut self) -> Option<&Playground> {
        let playground: &Playground = match &mut self.runner {
            Runner::Server(playground) => playground,
            Runner::Host(_) if !self.needs_mirror => return None,
            // A program's keys can't be watched or expire, and the server may not even have it.
            Runner::Host(host) if host.mirror.is_behind && runs_programs(&host.run.archive) => {
                host.mirror = Mirror::default();
                self.monitor.follow(Playground::new(DEFAULT_NODE_COUNT, DEFAULT_SEED).cluster());
                return None;
            }
            Runner::Host(host) => host.mirror.catch_up(&host.run)?,
        };
        self.monitor.follow(playground.cluster());
        Some(playground)
    }

    /// Tells the watchers about any changes, and starts the watches that have just arrived.
    pub(super) fn update_watchers(&mut self) {
        self.follow_cluster();
        if self.monitor.awaits_election() {
            self.awake_for = self.awake_for.max(AWAKE_AFTER_REQUEST);
        }

        // Until the early writes are back, watchers would see their keys vanish.
        let has_work = self.monitor.has_new_watches() || self.monitor.has_news_for_watchers();
        if has_work && self.requests.missing_writes.is_empty() {
            self.monitor.show(self.monitor.latest_store().clone());
        }
    }
}
