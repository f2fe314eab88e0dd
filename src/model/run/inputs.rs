//! Routes inputs and elapsed time to the cluster on screen.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Problem, RunId, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_server_protocol::ClientRequest;
use kvorum_sim::cluster::{Action, ClusterConfig, Hold};

use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::Note;
use crate::model::notice::{Expiry, Notice};
use crate::model::run::origin::Origin;
use crate::model::{AppState, Effect};

/// Whether an input can affect the cluster itself, as opposed to just its playback.
pub(in crate::model) fn is_action(input: &Input) -> bool {
    matches!(input, Input::Act(_) | Input::Together(_) | Input::Console(_))
}

fn may_replace_run(input: &Input) -> bool {
    matches!(input, Input::Open(_) | Input::Restart { .. } | Input::Console(_) | Input::Program(_))
}

/// Formats the playground's error as a sentence for the user.
pub(super) fn error_message(problem: Problem) -> String {
    sentence(&problem.to_string())
}

impl AppState {
    /// Returns the ID of the run on screen and the ID of the run that's being opened, if any.
    pub(crate) fn run_ids(&self) -> (RunId, Option<RunId>) {
        (self.playground.run_id(), self.playground.opening_id())
    }

    /// Applies an input from the user, and shows a notice if it's rejected. If it's accepted, any
    /// notice about an earlier rejection is removed.
    pub(in crate::model) fn apply_or_notify(&mut self, input: Input) {
        let result = self.apply_for_user(input);
        self.report_result(result);
    }

    pub(super) fn report_result(&mut self, result: Result<(), String>) {
        match result {
            Ok(()) => {
                self.notice.take_if(|notice| notice.expiry == Some(Expiry::AcceptedAction));
            }
            Err(reason) => self.show_notice(Notice::refusal(reason)),
        }
    }

    /// Applies an input from the user. Unlike [`AppState::apply`], this also schedules a save and
    /// treats the run as the user's own once they've acted on it.
    pub(in crate::model) fn apply_for_user(&mut self, input: Input) -> Result<(), String> {
        self.on_user_input(&input);

        if matches!(input, Input::Play) && self.needs_manual_steps() {
            // Release the held timers and messages, or else nothing would play.
            self.apply(Input::Act(Action::Hold(Hold::Off)))?;
        }

        let run_before = self.playground.run_id();
        let branch_before = self.playground.branch();
        let affects_cluster = is_action(&input);
        let awaits_response = matches!(&input, Input::Act(action) if action.operation().is_some());
        self.apply(input)?;
        if affects_cluster && self.playground.run_id() == run_before {
            self.adopt_run();
        }

        // Rewinding pauses the cluster as a side effect, and so does a lesson between its steps.
        // That would leave the request waiting.
        let has_branched = self.playground.branch() != branch_before;
        let is_in_lesson = matches!(self.activity, Activity::Lesson(_));
        if awaits_response && (has_branched || is_in_lesson) && !self.playground.is_by_hand() {
            self.apply(Input::Play)?;
        }
        Ok(())
    }

    /// Replaces the run with a new cluster, and then applies `setup` to that cluster.
    pub(in crate::model) fn start_new_cluster(
        &mut self,
        ClusterConfig { nodes, seed }: ClusterConfig,
        setup: Option<Box<Input>>,
    ) {
        if let Err(reason) = self.apply_for_user(Input::Restart { nodes, seed }) {
            return self.show_notice(Notice::refusal(reason));
        }
        if let Some(setup) = setup {
            self.apply_or_notify(*setup);
        }
    }

    pub(super) fn on_user_input(&mut self, input: &Input) {
        self.main_view.note = Note::default();
        self.saving.is_due = true;
        self.cancel_auto_resume(input);
    }

    /// Closing an explanation normally restores the playback that it interrupted. This cancels that
    /// if `input` shows that the user has taken control in the meantime.
    fn cancel_auto_resume(&mut self, input: &Input) {
        if matches!(input, Input::Why(_) | Input::Speed(_)) {
            return;
        }

        self.appearance.before_why = None;
        let controls_playback = !is_action(input);
        if controls_playback {
            self.main_view.resumes_on_close = false;
        }
    }

    /// Whether the cluster can only advance by hand. That's the case if its timers and messages are
    /// held, and there's no recorded future, lesson, or script to move it forward.
    fn needs_manual_steps(&self) -> bool {
        let playground = &self.playground;
        playground.is_by_hand()
            && !playground.is_past()
            && !playground.has_plans()
            && self.observation().is_none()
    }

    /// Sends an input to the cluster on screen, which may be a real cluster, a live store, a mirror
    /// of another tab, or the local playground. A rejected input changes nothing, and the error is
    /// a sentence for the user.
    pub(in crate::model) fn apply(&mut self, input: Input) -> Result<(), String> {
        if self.has_deferred {
            self.require_modules(&input);
        } else if is_action(&input) {
            // The changed run will have to be saved, and that code is in the deferred module.
            self.emit(Effect::LoadDeferred { is_awaited: false });
        }

        if let Some(result) = self.apply_to_observed(&input) {
            return result;
        }

        if self.server.is_store()
            && let Some(result) = self.apply_to_store(&input)
        {
            return result;
        }

        // A mirror is read-only, so it forwards client requests to the host.
        if let Input::Act(Action::Request { operation, via, .. }) = &input
            && self.playground.is_mirror()
        {
            let request = ClientRequest::new(operation, *via)
                .ok_or_else(|| error_message(Problem::IsMirror))?;
            return self.send_request_to_host(&request);
        }

        self.apply_to_playground(input).map_err(error_message)
    }

    /// Applies an input to the local playground. If the input replaces the run, the old one is kept
    /// so that the user can go back to it.
    fn apply_to_playground(&mut self, input: Input) -> Result<(), Problem> {
        if !may_replace_run(&input) {
            return self.playground.apply(input);
        }

        if matches!(input, Input::Open(_)) {
            self.stop_tour_if_active();
        }

        let departure = self.before_replacing_run();
        let result = self.playground.apply(input);
        self.after_replacing_run(departure);
        result
    }

    fn stop_tour_if_active(&mut self) {
        if matches!(self.activity, Activity::Tour(_)) {
            self.activity = Activity::FREE;
        }
    }

    /// Advances the cluster, and then any lesson or challenge, by `elapsed` real time.
    pub(in crate::model) fn advance(&mut self, elapsed: RealTime) {
        let mut should_simulate = !self.awaits_program();
        if let Origin::Observed(observed) = &mut self.origin {
            observed.observation.advance(elapsed);

            // The playground only runs alongside a real cluster when it's that cluster's twin.
            if !observed.has_twin || !observed.observation.is_playing() {
                should_simulate = false;
            }
        }

        if should_simulate {
            let result = if self.server.is_store() {
                self.advance_store(elapsed)
            } else {
                self.playground.apply(Input::Advance(elapsed))
            };
            // Advancing also continues long jobs, such as opening a run, and those can fail.
            if let Err(problem) = result {
                self.show_error(&problem);
            }
        }

        if self.server.exists() {
            self.fast_forward_request_stream();
        }
        self.advance_activity(elapsed);
    }

    /// Whether the playground has work that doesn't depend on the clock, so the next tick should
    /// follow immediately.
    pub(crate) fn is_busy(&self) -> bool {
        self.observation().is_none() && self.playground.is_busy() && !self.awaits_program()
    }
}
