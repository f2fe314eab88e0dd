//! The session's active lesson, challenge or recording of a talk.

use std::rc::Rc;

use kvorum_course::{
    Attempt, Caption, Challenge, ChallengeView, CourseError, CourseFile, GradingStatus, Lesson,
    Player, Preparation, Recorder, RecordingStatus, StepProblem, Talk,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground};

use crate::browser::page;
use crate::state::session::Session;

/// How long preparing a challenge may block the page before it continues in the background.
const BLOCKING_BUDGET_MS: f64 = 200.0;

/// The time that grading a challenge may take in one frame.
const GRADING_BUDGET_MS: f64 = 5.0;

#[derive(Debug)]
pub(super) enum Activity {
    Lesson(Box<Player>),
    Challenge(Box<Attempt>),
    Recording(Box<Recorder>),
}

impl Activity {
    /// Whether the playground still shows the activity's run.
    fn is_on(&self, playground: &Playground) -> bool {
        match self {
            Self::Lesson(player) => player.is_on(playground),
            Self::Challenge(attempt) => attempt.is_on(playground),
            Self::Recording(recorder) => recorder.is_on(playground),
        }
    }
}

/// Continues grading a challenge within the frame's budget. Returns whether listeners must be notified: if it was
/// solved, or progressed during a pause. During playback the page renders anyway.
fn continue_grading(attempt: &mut Attempt, playground: &Playground) -> bool {
    let (began, before) = (page::now(), attempt.graded());
    loop {
        match attempt.look_on(playground) {
            GradingStatus::Further if page::now() - began < GRADING_BUDGET_MS => {}
            GradingStatus::Solved => return true,
            _ => return !playground.is_playing() && attempt.graded() != before,
        }
    }
}

/// Cancels the playground's job, and permits all actions again.
fn lift_restrictions(playground: &mut Playground) {
    // The playground refuses neither.
    let _ = playground.apply(Input::GiveUp);
    let _ = playground.apply(Input::Permit(None));
}

impl Session {
    /// Starts a lesson in place of the current run. Returns `false` if it has to wait for the JavaScript engine.
    pub(crate) fn begin_lesson(&self, lesson: Lesson) -> bool {
        self.0.preparation.take();
        self.forget_awaited_lesson();
        let Some(lesson) = self.unless_it_awaits_the_engine(lesson) else { return false };
        self.leave();
        self.with_playground(|on, playground| {
            *on = Some(Activity::Lesson(Box::new(Player::begin(lesson, playground))));
        });
        true
    }

    /// Starts a challenge in place of the current run. If its setup takes long, returns `false`, continues the setup in
    /// the background, and then opens the challenge as if from a file.
    ///
    /// Fails if the challenge can't be played; the current run stays.
    pub(crate) fn begin_challenge(&self, challenge: Rc<Challenge>) -> Result<bool, CourseError> {
        self.forget_awaited_lesson();
        let known = self.0.preparation.take().filter(|known| *known.challenge() == challenge);
        let mut preparation = match known {
            Some(known) => known,
            None => Preparation::begin(challenge)?,
        };
        let began = page::now();
        while !preparation.go_on()? {
            if page::now() - began > BLOCKING_BUDGET_MS {
                *self.0.preparation.borrow_mut() = Some(preparation);
                return Ok(false);
            }
        }
        self.leave();
        self.with_playground(|on, playground| {
            *on = Some(Activity::Challenge(Box::new(preparation.finish(playground)?)));
            Ok(true)
        })
    }

    /// Resumes a challenge that was begun in the current run, with this many hints shown. Returns whether it was
    /// resumed.
    pub(crate) fn take_up_challenge(&self, challenge: &Rc<Challenge>, hints: usize) -> bool {
        let Ok(preparation) = Preparation::begin(Rc::clone(challenge)) else { return false };
        self.with_playground(|on, playground| {
            let attempt = preparation.take_up(playground, hints).ok().flatten();
            let is_taken_up = attempt.is_some();
            *on = attempt.map(|attempt| Activity::Challenge(Box::new(attempt))).or(on.take());
            is_taken_up
        })
    }

    /// Starts to record a talk, in place of a lesson or a challenge.
    pub(crate) fn begin_recording(
        &self,
        begin: impl FnOnce(&mut Playground) -> Result<Recorder, String>,
    ) -> Result<(), String> {
        self.0.preparation.take();
        self.forget_awaited_lesson();
        self.leave();
        self.with_playground(|activity, playground| {
            lift_restrictions(playground);
            *activity = Some(Activity::Recording(Box::new(begin(playground)?)));
            Ok(())
        })
    }

    /// Ends the recording, and pauses. If that fails, the recording continues.
    pub(crate) fn finish_recording(&self) -> Result<Talk, String> {
        self.with_playground(|activity, playground| {
            let Some(Activity::Recording(recorder)) = activity else {
                return Err("No talk is being recorded.".to_string());
            };
            let talk = recorder.finish(playground)?;
            *activity = None;
            // This input can't be refused.
            let _ = playground.apply(Input::Pause);
            Ok(talk)
        })
    }

    pub(crate) fn recording(&self) -> Option<RecordingStatus> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Recording(it)) if it.is_on(playground) => Some(it.status(playground)),
            _ => None,
        })
    }

    /// The active lesson.
    pub(crate) fn lesson(&self) -> Option<Lesson> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Lesson(player)) if player.is_on(playground) => {
                Some(player.lesson().clone())
            }
            _ => None,
        })
    }

    pub(crate) fn has_lesson(&self) -> bool {
        self.with_playground(|activity, _| matches!(activity, Some(Activity::Lesson(_))))
    }

    pub(crate) fn has_activity(&self) -> bool {
        self.0.activity.borrow().is_some()
    }

    /// Plays the next piece of a challenge's setup. Returns whether there is more to do.
    pub(crate) fn continue_preparing(&self) -> bool {
        let gone_on = match &mut *self.0.preparation.borrow_mut() {
            Some(on_the_way) if !on_the_way.is_ready() => on_the_way
                .go_on()
                .map(|is_ready| is_ready.then(|| Rc::clone(on_the_way.challenge()))),
            Some(_) | None => return false,
        };
        match gone_on {
            Ok(None) => return true,
            Ok(Some(challenge)) => {
                self.forget_notice();
                self.take_file(CourseFile::Challenge(challenge));
            }
            Err(why) => {
                self.0.preparation.take();
                self.show_error(&why);
            }
        }
        false
    }

    /// Leaves the active lesson or challenge. The cluster stays, and all actions are permitted again. The faults that a
    /// lesson has injected and the rules that it has switched off are restored.
    pub(crate) fn leave_activity(&self) {
        self.with_playground(|activity, playground| {
            let Some(left) = activity.take() else { return };
            lift_restrictions(playground);
            let Activity::Lesson(player) = left else { return };
            // If the user has disturbed the lesson, keep the faults: the user may want to continue from there.
            let restored = match player.trouble() {
                Some(StepProblem::Disturbed) => playground.default_rules(),
                _ => playground.restorations(),
            };
            if !restored.is_empty() {
                // If a past instant is shown, this starts a new branch.
                let _ = playground.apply(Input::Together(restored));
            }
        });
    }

    /// Calls `change` with the active lesson, if there is one.
    pub(crate) fn with_lesson(&self, change: impl FnOnce(&mut Player, &mut Playground)) {
        self.with_playground(|activity, playground| {
            if let Some(Activity::Lesson(player)) = activity {
                change(player, playground);
            }
        });
    }

    /// Calls `change` with the active challenge, if there is one, and returns its result.
    pub(crate) fn with_challenge<T>(
        &self,
        change: impl FnOnce(&mut Attempt, &mut Playground) -> T,
    ) -> Option<T> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Challenge(attempt)) => Some(change(attempt, playground)),
            Some(Activity::Lesson(_) | Activity::Recording(_)) | None => None,
        })
    }

    /// Advances the activity by real time, or ends it if another run has begun. Notifies listeners of trouble in a
    /// lesson and of progress in a challenge, even during a pause.
    pub(super) fn advance_activity(&self, real: RealTime) {
        let has_changed = self.with_playground(|activity, playground| {
            if activity.as_ref().is_some_and(|activity| !activity.is_on(playground)) {
                *activity = None;
            }
            match activity {
                None | Some(Activity::Recording(_)) => false,
                Some(Activity::Lesson(player)) => {
                    let before = player.trouble().cloned();
                    player.advance(playground, real);
                    player.trouble() != before.as_ref()
                }
                Some(Activity::Challenge(attempt)) => continue_grading(attempt, playground),
            }
        });
        if has_changed {
            self.notify_change();
        }
    }

    /// The caption of the active lesson.
    pub(crate) fn caption(&self) -> Option<Caption> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Lesson(player)) if player.is_on(playground) => {
                Some(player.caption(playground))
            }
            _ => None,
        })
    }

    /// The progress of the active challenge.
    pub(crate) fn challenge(&self) -> Option<ChallengeView> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Challenge(attempt)) if attempt.is_on(playground) => Some(attempt.view()),
            _ => None,
        })
    }
}
