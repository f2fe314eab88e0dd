//! Tracks what the user is doing: exploring freely, taking the tour, following a lesson, solving a
//! challenge, or recording a walkthrough.

use kvorum_course::{
    Attempt, Caption, ChallengeView, GradingStatus, Lesson, Player, Preparation, Quiz,
    RecordUpdate, RecordingStatus, StepProblem, Tour, WalkthroughRecorder,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Spot};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::Action;

use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

pub(crate) enum Activity {
    /// The user is exploring on their own. First-time visitors are offered the tour.
    Free {
        offers_tour: bool,
    },
    /// The tour only points out parts of the screen, so it doesn't take control of the run.
    Tour(Tour),
    Lesson(Box<ActiveLesson>),
    Challenge(Box<ActiveChallenge>),
    Recording(Box<WalkthroughRecorder>),
}

pub(crate) struct ActiveLesson {
    pub(crate) player: Player,
    pub(in crate::model) quiz: Quiz,
    /// Whether the user has moved past the last step, to the summary.
    pub(crate) shows_summary: bool,
    /// Whether the lesson is part of the student's assignment.
    pub(in crate::model) is_assigned: bool,
    /// Whether it's one of the course's lessons, rather than a story or a walkthrough.
    pub(crate) is_built_in: bool,
}

pub(crate) struct ActiveChallenge {
    pub(crate) attempt: Attempt,
    pub(crate) view: ChallengeView,
    /// Whether the run has events that haven't been graded yet.
    needs_grading: bool,
}

impl Activity {
    pub(in crate::model) const FREE: Self = Self::Free { offers_tour: false };

    pub(in crate::model) fn challenge(mut attempt: Attempt) -> Self {
        let view = attempt.view();
        Self::Challenge(Box::new(ActiveChallenge { attempt, view, needs_grading: false }))
    }

    /// Whether this is a lesson or a challenge.
    pub(crate) fn is_course(&self) -> bool {
        matches!(self, Self::Lesson(_) | Self::Challenge(_))
    }

    /// Whether the activity controls the cluster, in which case nothing else may change it.
    pub(crate) fn owns_run(&self) -> bool {
        !matches!(self, Self::Free { .. } | Self::Tour(_))
    }

    /// Whether this is the last step of the tour.
    pub(in crate::model) fn is_last_tour_step(&self) -> bool {
        matches!(self, Self::Tour(tour) if tour.is_last())
    }
}

/// What's waiting to start or resume, and what this tab has stored so that it can resume later.
#[derive(Default)]
pub(in crate::model) struct Upcoming {
    /// A lesson or challenge that can't start yet.
    pub(in crate::model) next: Option<Box<PendingStart>>,
    /// Where the user left off before a reload. Cleared once that's resumed or something else
    /// starts.
    pub(in crate::model) resume_position: Option<GuidePosition>,
    /// The position that's currently in the tab's storage.
    pub(super) stored_position: Option<GuidePosition>,
    /// The quiz results that were most recently written to the tab's storage.
    pub(super) stored_quiz: Option<String>,
}

/// A lesson or challenge that can't start yet.
pub(in crate::model) enum PendingStart {
    /// A lesson that's waiting for the JavaScript engine to load.
    Lesson { lesson: Box<Lesson>, step: usize, keeps_drawers: bool },
    /// A challenge whose setup is still running.
    Challenge(Box<Preparation>),
}

impl Upcoming {
    fn is_setting_up_challenge(&self) -> bool {
        matches!(self.next.as_deref(), Some(PendingStart::Challenge(_)))
    }

    pub(in crate::model) fn cancel_challenge(&mut self) {
        if self.is_setting_up_challenge() {
            self.next = None;
        }
    }
}

/// A position in a lesson, challenge, or recording. The app returns to it after a reload, or when
/// the user clicks the browser's *Back* or *Forward* button.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GuidePosition {
    pub(crate) id: String,
    /// The step number in a lesson, the number of hints taken in a challenge, or the number of
    /// steps that a recording has kept.
    pub(crate) number: usize,
}

impl GuidePosition {
    /// The prefix for the ID of a walkthrough that's being recorded. IDs can't contain a colon, so
    /// it's unambiguous.
    pub(crate) const RECORDING: &str = "recording:";

    /// Parses a stored position, in the form `ID NUMBER QUERY`. Returns `None` if it was stored
    /// under a different query string, since the user has then opened a different link.
    pub(in crate::model) fn parse(text: &str, current_query: &str) -> Option<Self> {
        let mut fields = text.splitn(3, ' ');
        let id = fields.next()?.to_string();
        let number = fields.next()?.parse().ok()?;
        let stored_query = fields.next()?;

        (stored_query == current_query).then_some(Self { id, number })
    }
}

/// Cancels whatever job an activity left running in the playground, and allows all actions again.
pub(in crate::model) fn lift_restrictions(playground: &mut Playground) {
    // Neither input can fail.
    let _ = playground.apply(Input::GiveUp);
    let _ = playground.apply(Input::Permit(None));
}

/// Pauses the run, first rewinding to `position` if playback has already passed it.
fn pause_at(playground: &mut Playground, position: RunPosition) {
    let current = playground.spot();

    // Neither input can fail.
    if current.position.instant.events > position.instant.events {
        let _ = playground.apply(Input::Return(Spot { position, ..current }));
    }
    let _ = playground.apply(Input::Pause);
}

impl AppState {
    /// Whether a lesson or challenge is active, or is waiting to start or resume.
    pub(crate) fn has_or_resumes_course(&self) -> bool {
        self.activity.is_course()
            || self.upcoming.resume_position.is_some()
            || self.upcoming.next.is_some()
    }

    /// The caption of the active lesson.
    pub(crate) fn caption(&self) -> Option<Caption> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        Some(lesson.player.caption(&self.playground))
    }

    /// The status of the walkthrough that's being recorded, if any.
    pub(crate) fn recording(&self) -> Option<RecordingStatus> {
        let Activity::Recording(recorder) = &self.activity else { return None };
        Some(recorder.status(&self.playground))
    }

    /// Whether a challenge needs more setup or grading. That work continues even while the cluster
    /// is paused.
    pub(crate) fn has_challenge_work(&self) -> bool {
        self.upcoming.is_setting_up_challenge()
            || matches!(&self.activity, Activity::Challenge(challenge) if challenge.needs_grading)
    }

    /// Does one batch of background work for a challenge: its setup if that's still running, and
    /// otherwise its grading.
    #[inline(never)]
    pub(in crate::model) fn do_challenge_work(&mut self) {
        let pending =
            self.upcoming.next.take_if(|next| matches!(**next, PendingStart::Challenge(_)));
        match pending.map(|boxed| *boxed) {
            Some(PendingStart::Challenge(setup)) => self.run_challenge_setup(*setup, 1, false),
            _ => self.grade_challenge(),
        }
    }

    /// Grades the next batch of events. If they solve the challenge, pauses at the moment they did.
    fn grade_challenge(&mut self) {
        let Activity::Challenge(challenge) = &mut self.activity else { return };

        let graded_before = challenge.attempt.graded();
        let status = challenge.attempt.look_on(&self.playground);
        let made_progress = challenge.attempt.graded() != graded_before;
        let is_solved = matches!(status, GradingStatus::Solved);
        challenge.needs_grading = matches!(status, GradingStatus::Further);

        if made_progress || is_solved {
            challenge.view = challenge.attempt.view();
        }
        if is_solved && let Some(solution) = challenge.view.solved {
            pause_at(&mut self.playground, solution.position);
            if let Some(answer) = challenge.attempt.answer() {
                self.update_record(RecordUpdate::SolvedChallenge(Box::new(answer), solution));
            }
        }

        // During playback, the app renders regularly anyway.
        if is_solved || (made_progress && !self.playground.is_playing()) {
            self.emit(Effect::Render);
        }
    }

    /// Advances the active lesson or challenge by one frame.
    pub(in crate::model) fn advance_activity(&mut self, elapsed: RealTime) {
        self.end_activity_if_run_replaced();

        match &mut self.activity {
            Activity::Lesson(lesson) => {
                let old_problem = lesson.player.trouble().cloned();
                lesson.player.advance(&mut self.playground, elapsed);
                // If the cluster is paused, nothing else would render the change.
                if lesson.player.trouble() != old_problem.as_ref() {
                    self.emit(Effect::Render);
                }
            }
            Activity::Challenge(_) => self.do_challenge_work(),
            Activity::Free { .. } | Activity::Tour(_) | Activity::Recording(_) => {}
        }
    }

    /// Ends the lesson, challenge, or recording if its run is no longer the one in the playground.
    fn end_activity_if_run_replaced(&mut self) {
        let is_same_run = match &self.activity {
            Activity::Free { .. } | Activity::Tour(_) => true,
            Activity::Lesson(lesson) => lesson.player.is_on(&self.playground),
            Activity::Challenge(challenge) => challenge.attempt.is_on(&self.playground),
            Activity::Recording(recorder) => recorder.is_on(&self.playground),
        };
        if !is_same_run {
            self.activity = Activity::FREE;
            self.emit(Effect::Render);
        }
    }

    /// Brings the activity up to date after an event, and stores the user's position in it.
    pub(in crate::model) fn reconcile_activity(&mut self, has_run_changed: bool) {
        self.end_activity_if_run_replaced();
        if has_run_changed && let Activity::Tour(tour) = &mut self.activity {
            tour.look(&self.playground.view());
        }

        // Don't overwrite a position that hasn't been resumed yet.
        if self.upcoming.resume_position.is_some() {
            return;
        }

        // `store_position` isn't in the initial download, so only call it if there's a position
        // to store or clear.
        let may_have_moved = has_run_changed || !self.effects.is_empty();
        let has_position = self.activity.owns_run() || self.upcoming.next.is_some();
        if may_have_moved && (has_position || self.upcoming.stored_position.is_some()) {
            self.store_position();
        }
    }

    /// Writes the user's position and quiz results to the tab's storage if they've changed.
    #[inline(never)]
    fn store_position(&mut self) {
        self.record_answer();

        let position = self.guide_position();
        if position == self.upcoming.stored_position {
            return;
        }

        self.replace_course_in_url(position.as_ref());

        let query = &self.startup.query;
        let text =
            position.as_ref().map(|GuidePosition { id, number }| format!("{id} {number} {query}"));
        self.upcoming.stored_position = position;
        self.store(StorageKey::Guide, text);
    }

    /// The position that a reload should return to, if any.
    fn guide_position(&self) -> Option<GuidePosition> {
        // A lesson that's waiting to start is about to replace the current activity.
        if let Some(PendingStart::Lesson { lesson, step, .. }) = self.upcoming.next.as_deref() {
            return Some(GuidePosition { id: lesson.heading.id.to_string(), number: *step });
        }

        if let Activity::Challenge(active) = &self.activity {
            let id = active.view.challenge.id().to_string();
            return Some(GuidePosition { id, number: active.view.hints });
        }

        if let Some(caption) = self.caption() {
            return Some(GuidePosition { id: caption.id.to_string(), number: caption.number });
        }

        let recording = self.recording()?;
        let id = format!("{}{}", GuidePosition::RECORDING, recording.id);
        Some(GuidePosition { id, number: recording.kept_steps })
    }

    /// Whether the cluster is running the paper's Raft because the user chose it, rather than
    /// because a built-in lesson did.
    pub(crate) fn has_chosen_paper(&self) -> bool {
        let is_built_in_lesson =
            matches!(&self.activity, Activity::Lesson(lesson) if lesson.is_built_in);
        self.playground.is_paper() && !is_built_in_lesson
    }

    /// Leaves the current activity and gives the user full control of its cluster.
    pub(in crate::model) fn leave_activity(&mut self) {
        let activity = std::mem::replace(&mut self.activity, Activity::FREE);
        self.upcoming.resume_position = None;
        self.reconcile_lesson_mode();

        if activity.owns_run() {
            lift_restrictions(&mut self.playground);
        }
        if let Activity::Lesson(lesson) = activity {
            self.clean_up_after_lesson(&lesson);
        }
    }

    /// Clears the faults that a lesson injected, and turns the rules that it disabled back on.
    fn clean_up_after_lesson(&mut self, lesson: &ActiveLesson) {
        // A user who has interfered with the lesson may want to keep experimenting from there, so
        // leave the faults in place.
        let mut actions = match lesson.player.trouble() {
            Some(StepProblem::Disturbed) => self.playground.default_rules(),
            _ => self.playground.restorations(),
        };

        // In the paper's Raft, a read after an election has to wait for a write. That would
        // surprise a user who never chose it.
        if lesson.is_built_in && self.playground.is_paper() {
            actions.extend(Action::choose_raft(false));
        }

        if !actions.is_empty() {
            // If the user has rewound, this starts a new branch.
            let _ = self.playground.apply(Input::Together(actions));
        }
    }
}
