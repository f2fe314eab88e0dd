//! Passes inputs and time on to the cluster that is shown.

use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::ClientRequest;
use kvorum_playground::{Chain, Input, Problem, RunId, SavedRun, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Hold};

use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::Note;
use crate::model::notice::{Expiry, Notice};
use crate::model::run::origin::Origin;
use crate::model::{AppState, Effect};

/// Whether an input may do something to the cluster, and not just to its playback.
pub(in crate::model) fn is_action(input: &Input) -> bool {
    matches!(input, Input::Act(_) | Input::Together(_) | Input::Console(_))
}

impl AppState {
    /// The ids of the run that is shown and of the run that is being opened.
    pub(crate) fn run_ids(&self) -> (RunId, Option<RunId>) {
        (self.playground.run_id(), self.playground.opening_id())
    }

    pub(in crate::model) fn apply_or_notify(&mut self, input: Input) {
        match self.apply_for_user(input) {
            Ok(()) => {
                self.notice.take_if(|notice| notice.expiry == Some(Expiry::AcceptedAction));
            }
            Err(why) => self.show_notice(Notice::refusal(why)),
        }
    }

    pub(in crate::model) fn apply_for_user(&mut self, input: Input) -> Result<(), String> {
        self.main_view.note = Note::default();
        self.saving.is_due = true;
        if !matches!(input, Input::Why(_) | Input::Speed(_)) {
            // The user has taken the playback over.
            self.appearance.before_why = None;
            if !is_action(&input) {
                self.main_view.resumes_on_close = false;
            }
        }
        let playground = &self.playground;
        let is_stuck = playground.is_by_hand() && !playground.is_past() && !playground.has_plans();
        if matches!(input, Input::Play) && is_stuck && self.observation().is_none() {
            // Otherwise nothing would play.
            self.apply(Input::Act(Hold::Off.action()))?;
        }
        let (run, is_action) = (self.playground.run_id(), is_action(&input));
        self.apply(input)?;
        if is_action && run == self.playground.run_id() {
            self.adopt_run();
        }
        Ok(())
    }

    /// A refused input changes nothing, and fails with a sentence for the user.
    pub(in crate::model) fn apply(&mut self, input: Input) -> Result<(), String> {
        if self.has_deferred {
            self.require_modules(&input);
        } else if is_action(&input) {
            // The deferred module saves the changed run.
            self.emit(Effect::LoadDeferred { is_awaited: false });
        }
        if let Some(result) = self.apply_to_observed(&input) {
            return result;
        }
        if self.hub.is_store()
            && let Some(result) = self.apply_to_store(&input)
        {
            return result;
        }
        let refuse = |problem: Problem| sentence(&problem.to_string());
        if let Input::Act(Action::Request { operation, via, .. }) = &input
            && self.playground.is_mirror()
        {
            let request = ClientRequest::new(operation, *via);
            return self.ask_host(&request.ok_or_else(|| refuse(Problem::IsMirror))?);
        }
        use Input::{Console, Open, Program, Restart};
        if !matches!(input, Open(_) | Restart { .. } | Console(_) | Program(_)) {
            return self.playground.apply(input).map_err(refuse);
        }
        if matches!((&input, &self.activity), (Open(_), Activity::Tour(_))) {
            self.activity = Activity::FREE;
        }
        let left = self.leave_run();
        let result = self.playground.apply(input);
        self.offer_way_back(left);
        result.map_err(refuse)
    }

    /// Like [`Input::Open`], which has no room for a base.
    pub(in crate::model) fn begin_opening(&mut self, run: SavedRun) -> Result<(), String> {
        if run.base.is_none() || self.is_live() {
            return self.apply(Input::Open(Box::new(run.archive)));
        }
        self.close_recording();
        if matches!(self.activity, Activity::Tour(_)) {
            self.activity = Activity::FREE;
        }
        let left = self.leave_run();
        let result = self.playground.open(run);
        self.offer_way_back(left);
        result.map_err(|problem| sentence(&problem.to_string()))
    }

    /// Lets real time pass for the cluster, and then for the lesson or the challenge.
    pub(in crate::model) fn advance(&mut self, real: RealTime) {
        let mut plays = !self.awaits_program();
        if let Origin::Observed(observed) = &mut self.origin {
            observed.observation.advance(real);
            plays &= observed.has_twin && observed.observation.is_playing();
        }
        let played = match plays {
            true if self.hub.is_store() => self.advance_store(real),
            true => self.playground.apply(Input::Advance(real)),
            false => Ok(()),
        };
        // A long job may fail meanwhile.
        if let Err(problem) = played {
            self.show_error(&problem);
        }
        if self.hub.exists() {
            self.hurry_stream();
        }
        self.advance_activity(real);
    }

    /// Whether the next tick can follow at once, since its work depends on no clock.
    pub(crate) fn is_busy(&self) -> bool {
        self.observation().is_none() && self.playground.is_busy() && !self.awaits_program()
    }
}
