//! What the user does: plays freely, takes the tour, follows a lesson, solves a challenge, or
//! records a talk.

use kvorum_course::{
    Attempt, Caption, ChallengeView, GradingStatus, Lesson, Player, Preparation, Quiz, Recorder,
    RecordingStatus, StepProblem, Tour,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Spot};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::Action;

use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

pub(crate) enum Activity {
    /// A first visit is offered the tour.
    Free {
        offers_tour: bool,
    },
    /// The tour only points at parts of the page.
    Tour(Tour),
    Lesson(Box<ActiveLesson>),
    Challenge(Box<ActiveChallenge>),
    Recording(Box<Recorder>),
}

pub(crate) struct ActiveLesson {
    pub(crate) player: Player,
    pub(in crate::model) quiz: Quiz,
    /// Whether the user has moved past the last step, to the summary.
    pub(crate) is_after: bool,
    /// Whether it is a part of the student's assignment.
    pub(in crate::model) is_assigned: bool,
    /// Whether it's one of the course's lessons, rather than a story or a walkthrough.
    pub(crate) is_built_in: bool,
}

pub(crate) struct ActiveChallenge {
    pub(crate) attempt: Attempt,
    pub(crate) view: ChallengeView,
    /// Whether the grading lags behind the run.
    is_behind: bool,
}

impl Activity {
    pub(in crate::model) const FREE: Self = Self::Free { offers_tour: false };

    pub(in crate::model) fn challenge(mut attempt: Attempt) -> Self {
        let view = attempt.view();
        Self::Challenge(Box::new(ActiveChallenge { attempt, view, is_behind: false }))
    }

    /// Whether this is a lesson or a challenge.
    pub(crate) fn is_course(&self) -> bool {
        matches!(self, Self::Lesson(_) | Self::Challenge(_))
    }

    /// Whether the activity directs the cluster, so that nothing from outside may change it.
    pub(crate) fn owns_run(&self) -> bool {
        !matches!(self, Self::Free { .. } | Self::Tour(_))
    }

    pub(in crate::model) fn ends_tour(&self) -> bool {
        matches!(self, Self::Tour(tour) if tour.is_last())
    }
}

/// The lesson or the challenge that can't begin yet.
#[derive(Default)]
pub(in crate::model) struct Upcoming {
    pub(in crate::model) next: Option<Box<Next>>,
    /// This tab's position before the reload, until it is resumed or something else begins.
    pub(in crate::model) left: Option<GuidePosition>,
    /// The position that is in the tab's storage.
    pub(in crate::model) stored: Option<GuidePosition>,
    /// The lesson results that this page has last written to the tab's storage.
    pub(in crate::model) quiz: Option<String>,
}

pub(in crate::model) enum Next {
    /// It waits for the JavaScript engine.
    Lesson { lesson: Lesson, step: usize, keeps_drawers: bool },
    /// Its setup is still being played.
    Challenge(Box<Preparation>),
}

impl Upcoming {
    fn is_preparing(&self) -> bool {
        matches!(self.next.as_deref(), Some(Next::Challenge(_)))
    }

    pub(in crate::model) fn cancel_challenge(&mut self) {
        if self.is_preparing() {
            self.next = None;
        }
    }
}

/// A place in a lesson, a challenge or a recording, to which a reload, *Back* and *Forward* return.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GuidePosition {
    pub(crate) id: String,
    /// The step of a lesson, the number of hints taken in a challenge, or the steps that a
    /// recording keeps.
    pub(crate) number: usize,
}

impl GuidePosition {
    /// Precedes the id of a talk that is being recorded. No id has a colon.
    pub(crate) const RECORDING: &str = "recording:";

    /// `None` if the position was stored under another query.
    pub(in crate::model) fn parse(text: &str, query: &str) -> Option<Self> {
        let mut words = text.splitn(3, ' ');
        let (id, number) = (words.next()?.to_string(), words.next()?.parse().ok()?);
        (words.next()? == query).then_some(Self { id, number })
    }
}

/// Cancels the playground's job, and permits all actions again.
pub(in crate::model) fn lift_restrictions(playground: &mut Playground) {
    // The playground refuses neither.
    let _ = playground.apply(Input::GiveUp);
    let _ = playground.apply(Input::Permit(None));
}

/// Pauses at a position that playback may have passed.
fn stop_at(playground: &mut Playground, position: RunPosition) {
    let here = playground.spot();
    // The playground refuses neither.
    if here.position.instant.events > position.instant.events {
        let _ = playground.apply(Input::Return(Spot { position, ..here }));
    }
    let _ = playground.apply(Input::Pause);
}

impl AppState {
    pub(crate) fn has_or_resumes_course(&self) -> bool {
        self.activity.is_course() || self.upcoming.left.is_some() || self.upcoming.next.is_some()
    }

    /// The caption of the active lesson.
    pub(crate) fn caption(&self) -> Option<Caption> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        Some(lesson.player.caption(&self.playground))
    }

    pub(crate) fn recording(&self) -> Option<RecordingStatus> {
        let Activity::Recording(recorder) = &self.activity else { return None };
        Some(recorder.status(&self.playground))
    }

    /// Whether there are pieces of work that need no time to pass: the setup or the grading of a
    /// challenge.
    pub(crate) fn has_work(&self) -> bool {
        self.upcoming.is_preparing()
            || matches!(&self.activity, Activity::Challenge(challenge) if challenge.is_behind)
    }

    #[inline(never)]
    pub(in crate::model) fn work(&mut self) {
        let challenge = self.upcoming.next.take_if(|next| matches!(**next, Next::Challenge(_)));
        match challenge.map(|boxed| *boxed) {
            Some(Next::Challenge(preparation)) => self.prepare(*preparation, 1, false),
            _ => self.grade(),
        }
    }

    /// Grades the next events. During playback the page renders anyway.
    fn grade(&mut self) {
        let Activity::Challenge(challenge) = &mut self.activity else { return };
        let before = challenge.attempt.graded();
        let status = challenge.attempt.look_on(&self.playground);
        challenge.is_behind = matches!(status, GradingStatus::Further);
        let has_moved = challenge.attempt.graded() != before;
        let is_solved = matches!(status, GradingStatus::Solved);
        if has_moved || is_solved {
            challenge.view = challenge.attempt.view();
        }
        if is_solved && let Some(solved) = challenge.view.solved {
            stop_at(&mut self.playground, solved.position);
        }
        if is_solved || has_moved && !self.playground.is_playing() {
            self.emit(Effect::Render);
        }
    }

    /// Renders trouble in a lesson and progress in a challenge, even during a pause.
    pub(in crate::model) fn advance_activity(&mut self, real: RealTime) {
        self.end_activity_of_other_run();
        match &mut self.activity {
            Activity::Lesson(lesson) => {
                let before = lesson.player.trouble().cloned();
                lesson.player.advance(&mut self.playground, real);
                if lesson.player.trouble() != before.as_ref() {
                    self.emit(Effect::Render);
                }
            }
            Activity::Challenge(_) => self.work(),
            Activity::Free { .. } | Activity::Tour(_) | Activity::Recording(_) => {}
        }
    }

    fn end_activity_of_other_run(&mut self) {
        let is_on = match &self.activity {
            Activity::Free { .. } | Activity::Tour(_) => true,
            Activity::Lesson(lesson) => lesson.player.is_on(&self.playground),
            Activity::Challenge(challenge) => challenge.attempt.is_on(&self.playground),
            Activity::Recording(recorder) => recorder.is_on(&self.playground),
        };
        if !is_on {
            self.activity = Activity::FREE;
            self.emit(Effect::Render);
        }
    }

    /// Lets the activity follow the run, and stores the position in it.
    pub(in crate::model) fn reconcile_activity(&mut self, has_run_changed: bool) {
        self.end_activity_of_other_run();
        if has_run_changed && let Activity::Tour(tour) = &mut self.activity {
            tour.look(&self.playground.view());
        }
        let has_position = self.activity.owns_run() || self.upcoming.next.is_some();
        let is_new = has_run_changed || !self.effects.is_empty();
        if is_new
            && self.upcoming.left.is_none()
            && (has_position || self.upcoming.stored.is_some())
        {
            self.store_position();
        }
    }

    #[inline(never)]
    fn store_position(&mut self) {
        self.record_answer();
        let at = |id: &dyn ToString, number| Some(GuidePosition { id: id.to_string(), number });
        let position = match (self.upcoming.next.as_deref(), &self.activity) {
            (Some(Next::Lesson { lesson, step, .. }), _) => at(&lesson.heading.id, *step),
            (_, Activity::Challenge(active)) => at(active.view.challenge.id(), active.view.hints),
            _ => match (self.caption(), self.recording()) {
                (Some(caption), _) => at(&caption.id, caption.number),
                (_, Some(talk)) => {
                    at(&format!("{}{}", GuidePosition::RECORDING, talk.id), talk.kept)
                }
                (None, None) => None,
            },
        };
        if position != self.upcoming.stored {
            let query = &self.visit.query;
            let text = position
                .as_ref()
                .map(|GuidePosition { id, number }| format!("{id} {number} {query}"));
            self.upcoming.stored = position;
            self.store(StorageKey::Guide, text);
        }
    }

    /// Whether the cluster runs the paper's Raft because the user wants it to, and not just because a
    /// built-in lesson does.
    pub(crate) fn has_chosen_paper(&self) -> bool {
        let is_in_course = matches!(&self.activity, Activity::Lesson(lesson) if lesson.is_built_in);
        self.playground.is_paper() && !is_in_course
    }

    /// Leaves the activity. The cluster stays, and all actions are permitted again. The faults that
    /// a lesson has injected and the rules that it has switched off are restored.
    pub(in crate::model) fn leave_activity(&mut self) {
        let left = std::mem::replace(&mut self.activity, Activity::FREE);
        self.upcoming.left = None;
        self.follow_lesson();
        if left.owns_run() {
            lift_restrictions(&mut self.playground);
        }
        let Activity::Lesson(lesson) = left else { return };
        // If the user has disturbed the lesson, keep the faults: the user may want to continue from
        // there.
        let mut restored = match lesson.player.trouble() {
            Some(StepProblem::Disturbed) => self.playground.default_rules(),
            _ => self.playground.restorations(),
        };
        // The user didn't choose the paper's Raft, in which a read after an election has to wait for
        // a write.
        if lesson.is_built_in && self.playground.is_paper() {
            restored.extend(Action::choose_raft(false));
        }
        if !restored.is_empty() {
            // If a past instant is shown, this starts a new branch.
            let _ = self.playground.apply(Input::Together(restored));
        }
    }
}
