//! Applies the user's actions to the cluster and records them.
//!
//! If the user has rewound, a new action starts another branch so that the original history isn't
//! lost.

use kvorum_sim::cluster::{Action, RequestId};

use crate::{Playground, Problem};

impl Playground {
    /// Performs an action at the current instant, and pauses if it violates a property. If the
    /// action sends a request, returns its ID.
    ///
    /// Fails if the action isn't permitted, the cluster rejects it, or the run has reached a limit.
    #[doc(hidden)]
    pub fn act(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let violations_before = self.run().violations().len();
        let request_id = self.perform_action(action)?;

        self.console.on_action(action);
        self.pause_on_new_violation(violations_before);
        Ok(request_id)
    }

    /// Applies an action to the cluster and records it, starting a new branch if necessary.
    pub(crate) fn perform_action(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        // If the same action is already recorded at this point, just replay it.
        let (history, playback) = self.context.run.history_and_playback();
        if let Some((request_id, finished_requests)) =
            history.repeat_recorded_action(playback, action)
        {
            self.deliver_answers(&finished_requests);
            return Ok(request_id);
        }

        self.context.check_permission(action)?;
        self.context.run.check_room(std::slice::from_ref(action))?;

        if self.is_past() {
            return self.act_in_past(action);
        }

        let (history, playback) = self.context.run.history_and_playback();
        let (request_id, finished_requests) =
            history.act(playback, action).map_err(Problem::Refused)?;
        self.deliver_answers(&finished_requests);

        // Killing or removing a client ends its requests, which a lesson or script may be awaiting.
        if !finished_requests.is_empty() {
            self.poll_lesson_wait(&finished_requests);
            // The script prints its own errors, which aren't this action's fault.
            let _ = self.poll_script_wait(&finished_requests);
        }
        Ok(request_id)
    }

    /// Starts a new branch at the current instant and performs the action there.
    #[inline(never)]
    fn act_in_past(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        // Work on copies, so that a rejected action doesn't leave an empty branch behind.
        let (history, playback) = self.context.run.history_and_playback();
        let mut playback = playback.clone();
        let mut fork = history.fork(&playback);
        let (request_id, _) = fork.act(&mut playback, action).map_err(Problem::Refused)?;

        self.remarks.on_fork(&self.context.run);
        self.begin_branch(fork, &playback);
        self.context.run.playback = playback;
        Ok(request_id)
    }

    /// Performs several actions atomically. If any would be rejected or exceed a limit, none is
    /// performed.
    #[doc(hidden)]
    pub fn act_all(&mut self, actions: &[Action]) -> Result<(), Problem> {
        self.run().cluster().check_all(actions).map_err(Problem::Refused)?;
        self.context.run.check_room(actions)?;
        self.act_together(actions)
    }

    /// Performs several actions as a single undo step, skipping any that are rejected. If all of
    /// them are rejected, returns the last error.
    pub(crate) fn act_together(&mut self, actions: &[Action]) -> Result<(), Problem> {
        let mut any_succeeded = false;
        let mut last_error = None;
        for action in actions {
            match self.act(action) {
                Ok(_) if any_succeeded => self.merge_into_previous_undo_step(),
                Ok(_) => any_succeeded = true,
                Err(problem) => last_error = Some(problem),
            }
        }

        match last_error {
            Some(problem) if !any_succeeded => Err(problem),
            _ => Ok(()),
        }
    }

    /// Makes *Undo* treat the latest action and the one before it as a single step.
    #[doc(hidden)]
    pub fn merge_into_previous_undo_step(&mut self) {
        let (history, playback) = self.context.run.history_and_playback();
        history.join_last(playback);
    }
}
