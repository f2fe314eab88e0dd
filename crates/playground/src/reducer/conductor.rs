//! Lets code outside the playground lead the user through a run.
//!
//! A lesson gets by with inputs, because it only waits for what a script can express. A
//! [`Conductor`] sees the cluster after every event, so it can stop at any moment that it recognizes.

use std::any::Any;
use std::fmt::Debug;

use kvorum_determinism::time::Duration;
use kvorum_sim::cluster::Cluster;

use crate::director::Director;
use crate::{Input, Playground, Problem, Spot};

/// Watches one run, and is discarded along with it.
pub trait Conductor: Any + Debug {
    /// Looks at the cluster, which is at `spot`. Returns whether playback should pause there.
    fn observe(&mut self, cluster: &Cluster, spot: Spot) -> bool;
}

#[doc(hidden)]
impl Playground {
    pub fn set_conductor(&mut self, conductor: Option<Box<dyn Conductor>>) {
        self.context.conductor = conductor;
    }

    pub fn has_conductor(&self) -> bool {
        self.context.conductor.is_some()
    }

    pub fn conductor<T: Conductor>(&self) -> Option<&T> {
        <dyn Any>::downcast_ref(self.context.conductor.as_deref()?)
    }

    pub fn conductor_mut<T: Conductor>(&mut self) -> Option<&mut T> {
        <dyn Any>::downcast_mut(self.context.conductor.as_deref_mut()?)
    }

    /// Shows the cluster to the conductor, and pauses if it says so.
    pub fn consult_conductor(&mut self) {
        let Some(conductor) = &mut self.context.conductor else { return };
        let run = &self.context.run;
        if conductor.observe(run.playback.run.cluster(), run.spot()) {
            self.set_playing(false);
        }
    }

    /// Treats everything that `steps` does as one input. Methods such as [`Self::act`] belong in
    /// here, because they neither check that input is allowed nor update the caption.
    pub fn apply_steps<E: From<Problem>>(
        &mut self,
        steps: impl FnOnce(&mut Self) -> Result<(), E>,
    ) -> Result<(), E> {
        // Like a fork, the steps need a run that has finished opening or seeking.
        self.begin_input(&Input::Fork)?;

        let result = steps(self);
        self.revision += 1;
        self.with_director(Director::follow_input);
        result
    }

    /// Handles events until `is_done`, but for no longer than `timeout`.
    pub fn play_until(
        &mut self,
        timeout: Duration,
        is_done: &dyn Fn(&Self) -> bool,
    ) -> Result<(), Problem> {
        let deadline = self.now() + timeout;
        while !is_done(self) {
            if !self.handle_next_event(deadline)? {
                // Nothing may be running, and then only the clock can end the wait.
                let (history, playback) = self.context.run.history_and_playback();
                history.advance_clock(playback, deadline);
                break;
            }
        }
        Ok(())
    }

    /// Returns to `spot` at once, and pauses.
    pub fn rewind(&mut self, spot: Spot) -> Result<(), Problem> {
        self.return_to(spot)?;
        while self.finish_seeking() == Err(Problem::Seeking) {}

        // If the director saw the jump and the next actions together, it would treat them as old news.
        self.with_director(Director::follow_input);
        Ok(())
    }
}
