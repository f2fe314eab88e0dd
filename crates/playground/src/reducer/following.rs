//! Keeps a playground in sync with another one that has the same run.
//!
//! A browser tab uses this to follow the server, and the server uses it to catch up with a tab.
//! Unlike a mirror, each side keeps its own clock.

use kvorum_determinism::time::RealTime;
use kvorum_script::recording::{Instant, RunPosition, TimedAction};
use kvorum_script::{Step, parse_line};
use kvorum_sim::cluster::{Action, Cluster};

use crate::director::narrated_requests;
use crate::history::branch::Destination;
use crate::jobs::causality::CauseCache;
use crate::{Input, Playground};

#[doc(hidden)]
impl Playground {
    /// The actions that `input` would perform immediately. Returns `None` for scripts and for
    /// inputs that aren't actions.
    pub fn actions_of(&self, input: &Input) -> Option<Vec<Action>> {
        match input {
            Input::Act(action) => Some(vec![action.clone()]),
            Input::Together(actions) => Some(actions.clone()),
            Input::Console(text) => actions_of_line(text.trim(), self.run().cluster()),
            _ => None,
        }
    }

    /// Adds actions to the end of the recording. They're performed when playback reaches them.
    pub fn append(&mut self, actions: Vec<TimedAction>) {
        let Some(first) = actions.first() else { return };

        // Anything we played beyond the first new action is missing that action's effects.
        self.truncate(first.when);

        let (history, _) = self.context.run.history_and_playback();
        history.add(actions);
        self.revision += 1;
    }

    /// Discards everything that was played after `end`. No recorded action may come after `end`.
    pub fn truncate(&mut self, end: Instant) {
        if self.history().end() <= end {
            return;
        }

        // The job and the cached explanations may refer to events that we're about to discard.
        self.cancel_job();
        self.context.cause_cache = CauseCache::default();

        // Replay up to `end`, and replace the history with a fork that stops there.
        let recording = self.recording().clone();
        let position = RunPosition { instant: end, done: recording.actions.len() };
        let destination = Destination::Position(position);
        let (history, _) = self.context.run.history_and_playback();
        let mut playback_at_end = history.start_seek(destination, None);
        history.approach(&mut playback_at_end, destination, u32::MAX);
        *history = history.fork_with(&playback_at_end, recording);

        // Rewind if we were showing an instant that no longer exists.
        if self.instant() > end {
            self.show(playback_at_end);
            self.update_director(RealTime::ZERO);
        }
        self.revision += 1;
    }

    /// Plays toward `position`, handling at most `max_events`. Returns whether it has been reached
    /// or passed.
    pub fn skip_to(&mut self, position: RunPosition, max_events: u32) -> bool {
        let destination = Destination::Position(position);
        let mut has_arrived = false;
        for _ in 0..max_events {
            let (history, playback) = self.context.run.history_and_playback();
            let Some(finished_requests) = history.step_toward(playback, destination) else {
                history.arrive(playback, destination);
                has_arrived = true;
                break;
            };

            self.revision += 1;
            self.deliver_answers(&finished_requests);
        }

        self.update_director(RealTime::ZERO);
        has_arrived
    }

    /// The last instant that was played or recorded.
    pub fn last_instant(&self) -> Instant {
        self.history().end()
    }

    /// Whether the captions have finished and no manually sent request is in progress. Real
    /// programs don't count, because they never finish.
    pub fn is_idle(&self) -> bool {
        !self.director.is_narrating()
            && narrated_requests(self.run().cluster(), self.real_clients()).next().is_none()
    }

    /// Whether a real program's request is in progress.
    pub fn is_serving_real_client(&self) -> bool {
        self.run().cluster().request_traces().any(|it| self.real_clients().contains(it.client))
    }
}

/// The actions that a single console line would perform immediately, if it's that kind of line.
fn actions_of_line(line: &str, cluster: &Cluster) -> Option<Vec<Action>> {
    let is_script = line.contains('\n');
    if is_script {
        return None;
    }

    let Ok(Some(command)) = parse_line(line) else { return None };
    let Ok(Some(step)) = Step::of(command, cluster) else { return None };
    match step {
        Step::Act { action, .. } | Step::Curl { action, .. } => Some(vec![action]),
        Step::ActAll(actions) => Some(actions),
        _ => None,
    }
}
