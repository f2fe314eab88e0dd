//! The lesson or the challenge that is on, on the session's playground.

use std::rc::Rc;

use kvorum_course::{
    Attempt, Caption, Challenge, ChallengeView, CourseFile, Lesson, Looked, Player, Preparation,
    Trouble, Unplayable,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground};
use kvorum_render::format::sentences::sentence;

use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// The time in which a challenge begins at once, in milliseconds. The page stands still meanwhile.
const AT_ONCE_MS: f64 = 200.0;

/// The time in which the run of a challenge is looked at in a frame, in milliseconds.
const LOOK_MS: f64 = 5.0;

/// The lesson or challenge that is on.
#[derive(Debug)]
pub(super) enum Activity {
    Lesson(Box<Player>),
    Challenge(Box<Attempt>),
}

impl Activity {
    /// Whether the run that it needs is still shown.
    fn is_on(&self, playground: &Playground) -> bool {
        match self {
            Self::Lesson(player) => player.is_on(playground),
            Self::Challenge(attempt) => attempt.is_on(playground),
        }
    }
}

/// Grades a challenge further, for as long as a frame allows, and returns whether that must be told: that it was solved,
/// and any progress while the cluster is paused. While it runs, the page is rendered anyway.
fn has_news(attempt: &mut Attempt, playground: &Playground) -> bool {
    let (began, before) = (page::now(), attempt.graded());
    loop {
        match attempt.look_on(playground) {
            Looked::Further if page::now() - began < LOOK_MS => {}
            Looked::Solved => return true,
            _ => return !playground.is_playing() && attempt.graded() != before,
        }
    }
}

impl Session {
    /// Begins a lesson in place of what is shown. One with a program may have to wait. Returns whether it has begun.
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

    /// Begins a challenge in place of what is shown. One whose start takes long is played there in pieces, and is taken as
    /// from a file when it can begin. Returns whether it has begun.
    ///
    /// # Errors
    ///
    /// Why it can't be begun. Then all stays as it is.
    pub(crate) fn begin_challenge(&self, challenge: Rc<Challenge>) -> Result<bool, Unplayable> {
        self.forget_awaited_lesson();
        let known = self.0.preparation.take().filter(|known| *known.challenge() == challenge);
        let mut preparation = match known {
            Some(known) => known,
            None => Preparation::begin(challenge)?,
        };
        let began = page::now();
        while !preparation.go_on()? {
            if page::now() - began > AT_ONCE_MS {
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

    /// Goes on with a challenge that was begun in the run that is shown, with so many hints. Returns whether it was.
    pub(crate) fn take_up_challenge(&self, challenge: &Rc<Challenge>, hints: usize) -> bool {
        let Ok(preparation) = Preparation::begin(Rc::clone(challenge)) else { return false };
        self.with_playground(|on, playground| {
            let attempt = preparation.take_up(playground, hints).ok().flatten();
            let is_taken_up = attempt.is_some();
            *on = attempt.map(|attempt| Activity::Challenge(Box::new(attempt))).or(on.take());
            is_taken_up
        })
    }

    /// Whether a lesson is on.
    pub(crate) fn has_lesson(&self) -> bool {
        self.with_playground(|activity, _| matches!(activity, Some(Activity::Lesson(_))))
    }

    /// Goes on by a piece on the way to the start of a challenge. Returns whether there is more to do.
    pub(crate) fn go_on_preparing(&self) -> bool {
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
                self.tell(Notice::problem(sentence(&why.to_string())));
            }
        }
        false
    }

    /// Leaves the lesson or the challenge that is on. The cluster stays, and everything can be done in it. What a lesson has
    /// broken or switched off on the way is repaired.
    pub(crate) fn leave_activity(&self) {
        self.with_playground(|activity, playground| {
            let Some(left) = activity.take() else { return };
            // The playground refuses neither.
            let _ = playground.apply(Input::GiveUp);
            let _ = playground.apply(Input::Permit(None));
            let Activity::Lesson(player) = left else { return };
            // What the user has broken stays broken, for whoever wants to go on from there.
            let restored = match player.trouble() {
                Some(Trouble::Disturbed) => playground.default_rules(),
                _ => playground.restorations(),
            };
            if !restored.is_empty() {
                // In the past it begins another branch.
                let _ = playground.apply(Input::Together(restored));
            }
        });
    }

    /// Changes the lesson that is on, if one is.
    pub(crate) fn with_lesson(&self, change: impl FnOnce(&mut Player, &mut Playground)) {
        self.with_playground(|activity, playground| {
            if let Some(Activity::Lesson(player)) = activity {
                change(player, playground);
            }
        });
    }

    /// Changes the challenge that is on, if one is, and returns what came of it.
    pub(crate) fn with_challenge<T>(
        &self,
        change: impl FnOnce(&mut Attempt, &mut Playground) -> T,
    ) -> Option<T> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Challenge(attempt)) => Some(change(attempt, playground)),
            Some(Activity::Lesson(_)) | None => None,
        })
    }

    /// Lets real time pass for what is on. It ends if another run has begun. What goes wrong with a lesson, and how
    /// far a challenge has come, is told also while the cluster is paused.
    pub(crate) fn advance_activity(&self, real: RealTime) {
        let has_changed = self.with_playground(|activity, playground| {
            if activity.as_ref().is_some_and(|activity| !activity.is_on(playground)) {
                *activity = None;
            }
            match activity {
                None => false,
                Some(Activity::Lesson(player)) => {
                    let before = player.trouble().cloned();
                    player.advance(playground, real);
                    player.trouble() != before.as_ref()
                }
                Some(Activity::Challenge(attempt)) => has_news(attempt, playground),
            }
        });
        if has_changed {
            self.tell_change();
        }
    }

    /// What the lesson that is on shows.
    pub(crate) fn caption(&self) -> Option<Caption> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Lesson(player)) if player.is_on(playground) => {
                Some(player.caption(playground))
            }
            _ => None,
        })
    }

    /// How far the challenge that is on has come.
    pub(crate) fn challenge(&self) -> Option<ChallengeView> {
        self.with_playground(|activity, playground| match activity {
            Some(Activity::Challenge(attempt)) if attempt.is_on(playground) => Some(attempt.view()),
            _ => None,
        })
    }
}
