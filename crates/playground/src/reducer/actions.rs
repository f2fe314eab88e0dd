//! Applies the user's actions to the cluster and records them.
//!
//! If the user has rewound, a new action starts another branch so that the original history isn't
//! lost.

use kvorum_sim::cluster::{Action, RequestId};

use crate::{Playground, Problem};

impl Playground {
    /// Performs an action now. In the past it starts a new branch, unless the recording has the
    /// same action here. Fails if the cluster refuses it or a limit is reached.
    pub(crate) fn act(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let known = self.run().violations().len();
        let request = self.perform_action(action)?;
        self.console.did(action);
        self.pause_on_new_violation(known);
        Ok(request)
    }

    pub(crate) fn perform_action(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        if let Some((request, finished)) = history.act_again(playback, action) {
            self.deliver_answers(&finished);
            return Ok(request);
        }
        self.shown.check_permission(action)?;
        self.shown.run.check_room(std::slice::from_ref(action))?;
        let (history, playback) = self.shown.run.parts();
        if history.goes_on_after(playback) {
            return self.act_in_past(action);
        }
        let (request, finished) = history.act(playback, action).map_err(Problem::Refused)?;
        self.deliver_answers(&finished);
        Ok(request)
    }

    /// Forks a branch and performs the action on it. A refused action creates no branch.
    #[inline(never)]
    fn act_in_past(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        let mut playback = playback.clone();
        let mut fork = history.fork(&playback);
        let (request, _) = fork.act(&mut playback, action).map_err(Problem::Refused)?;
        self.remarks.on_fork(&self.shown.run);
        self.begin_branch(fork, &playback);
        self.shown.run.playback = playback;
        Ok(request)
    }
}
