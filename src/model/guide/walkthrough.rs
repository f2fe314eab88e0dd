//! Records, edits, and shares a teacher's own lessons.

use std::rc::Rc;

use kvorum_course::{Slug, Walkthrough, WalkthroughRecorder};
use kvorum_playground::{Input, Playground};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::model::guide::activity::{Activity, lift_restrictions};
use crate::model::guide::request::WalkthroughRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::notice::Notice;
use crate::model::{AppState, Effect};

impl AppState {
    /// Carries out a request to record, edit, or share a walkthrough, and shows any error.
    #[inline(never)]
    pub(super) fn on_walkthrough_request(&mut self, request: WalkthroughRequest) {
        let new_id =
            Slug::new(&format!("talk-{}", self.random_id())).expect("digits are valid in an ID");
        let config = self.playground.recording().cluster_config;

        let result = match request {
            WalkthroughRequest::RecordNew => self.record_new_cluster(new_id, config),
            WalkthroughRequest::RecordRun => self.record_current_run(new_id),
            WalkthroughRequest::RecordAfter(walkthrough, kept_steps) => {
                let walkthrough = Rc::unwrap_or_clone(walkthrough);
                self.start_recording(|playground| {
                    WalkthroughRecorder::start_after_steps(walkthrough, kept_steps, playground)
                })
            }
            WalkthroughRequest::RecordAgain(id, stored_walkthrough, kept_steps) => {
                let walkthrough = stored_walkthrough
                    .map_or_else(|| Walkthrough::new(id, config), Rc::unwrap_or_clone);
                self.start_recording(|playground| {
                    WalkthroughRecorder::resume(walkthrough, kept_steps, playground)
                })
            }
            WalkthroughRequest::Finish => self.finish_recording(),
            WalkthroughRequest::Edit(walkthrough) => {
                return self.open_walkthrough_editor(walkthrough);
            }
            WalkthroughRequest::Share(lesson) => {
                self.begin_lesson(Rc::unwrap_or_clone(lesson), 1, false);
                return self.panels.open(Dialog::Share);
            }
        };

        if let Err(error) = result {
            self.show_notice(Notice::refusal(sentence(&error)));
        }
    }

    /// Starts recording a walkthrough on a new cluster that has this configuration and a new seed.
    fn record_new_cluster(&mut self, id: Slug, config: ClusterConfig) -> Result<(), String> {
        let walkthrough =
            Walkthrough::new(id, ClusterConfig { seed: self.random_seed(), ..config });
        let uses_paper_raft = self.has_chosen_paper();

        self.start_recording(|playground| {
            let recorder = WalkthroughRecorder::start_after_steps(walkthrough, 0, playground)?;
            if uses_paper_raft {
                let switch_to_paper = Input::Together(Action::choose_raft(true));
                playground.apply(switch_to_paper).map_err(|error| error.to_string())?;
            }
            Ok(recorder)
        })
    }

    /// Starts recording a walkthrough that opens with everything the user has done in this run.
    fn record_current_run(&mut self, id: Slug) -> Result<(), String> {
        let starts_from_checkpoint = self.playground.base().is_some();
        if starts_from_checkpoint {
            return Err("The beginning of this run has been discarded. Record a new lesson \
                instead."
                .to_string());
        }

        self.start_recording(|playground| Ok(WalkthroughRecorder::from_run(id, playground)))
    }

    /// Switches from the current activity to recording a walkthrough. `new_recorder` may replace
    /// the run, in which case the user is offered a way back to it.
    fn start_recording(
        &mut self,
        new_recorder: impl FnOnce(&mut Playground) -> Result<WalkthroughRecorder, String>,
    ) -> Result<(), String> {
        if self.observation().is_some() {
            return Err("You can only record a lesson on a simulated cluster.".to_string());
        }

        self.cancel_upcoming();
        self.upcoming.resume_position = None;
        let departure = self.before_replacing_run();
        lift_restrictions(&mut self.playground);

        let recorder = new_recorder(&mut self.playground)?;
        self.activity = Activity::Recording(Box::new(recorder));
        self.after_replacing_run(departure);

        self.emit(Effect::BeginsLesson(None));
        self.main_view.update(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");
        Ok(())
    }

    /// Stops recording and opens the walkthrough in the editor. On failure, recording continues.
    fn finish_recording(&mut self) -> Result<(), String> {
        let Activity::Recording(recorder) = &mut self.activity else {
            return Err("You aren't recording a lesson.".to_string());
        };
        let walkthrough = recorder.finish(&self.playground)?;

        self.activity = Activity::FREE;
        self.apply_or_notify(Input::Pause);
        self.open_walkthrough_editor(Rc::new(walkthrough));
        Ok(())
    }

    fn open_walkthrough_editor(&mut self, walkthrough: Rc<Walkthrough>) {
        // The editor always shows the most recently saved walkthrough.
        self.emit(Effect::SaveWalkthrough(walkthrough));
        self.panels.open(Dialog::Walkthrough);
    }
}
