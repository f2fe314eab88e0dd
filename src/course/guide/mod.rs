//! The guide of a visitor, which is a lesson, a challenge or the tour of the page.
//!
//! Lessons and challenges play on the session's playground ([`kvorum_course`]). The tour only highlights parts of the
//! page, through an attribute that the CSS matches. The visitor can leave any of them at any step, and none locks
//! anything on the page.

mod content;
mod position;
mod progress_tracking;
mod tour;

use std::cell::Cell;
use std::rc::Rc;

use kvorum_course::{
    Challenge, CourseFile, Entry, Lesson, Player, Recorder, Slug, Stopwatch, Talk,
};
use kvorum_playground::{Input, Speed};

use crate::browser::page;
use crate::course::guide::position::{GuidePosition, RECORDING};
use crate::course::guide::tour::TourProgress;
use crate::course::storage::{PROGRESS, SOLUTIONS, StoredProgress, StoredSolutions};
use crate::state::guide_request::GuideRequest;
use crate::state::keys::Focus;
use crate::state::notice::Notice;
use crate::state::session::Session;
use crate::state::talks;

pub(crate) use crate::course::guide::content::{
    CourseAddress, GuideContent, NextLinks, act, is_over, named,
};

/// Runs the active lesson, challenge or tour, and records the visitor's progress.
pub(crate) struct Guide {
    session: Session,
    progress: StoredProgress,
    solutions: StoredSolutions,
    tour: Option<TourProgress>,
    /// Whether the visitor has moved past the lesson's last step, to its summary.
    is_after: bool,
    /// Whether the address asked for a speed; otherwise lessons begin at the automatic one.
    keeps_speed: bool,
    /// The bar's content as of the last update.
    shown: Option<GuideContent>,
    /// This tab's position before the reload, until it is resumed or something else begins.
    left: Option<GuidePosition>,
    /// The position that was last written to session storage.
    remembered: Option<GuidePosition>,
    /// Measures the time spent on the active challenge.
    stopwatch: Cell<Stopwatch>,
}

impl Guide {
    pub(crate) fn new(session: Session, offers: bool, keeps_speed: bool) -> Self {
        let tour = (offers && page::record_first_visit()).then_some(TourProgress::Offered);
        let progress = StoredProgress::new(&PROGRESS, session.clone());
        let solutions = StoredSolutions::new(&SOLUTIONS, session.clone());
        let left = GuidePosition::recall();
        let remembered = left.clone();
        Self {
            session,
            progress,
            solutions,
            tour,
            is_after: false,
            keeps_speed,
            shown: None,
            left,
            remembered,
            stopwatch: Cell::default(),
        }
    }

    /// Whether a lesson or a challenge from before the reload is yet to be resumed.
    pub(crate) fn resumes(&self) -> bool {
        self.left.is_some()
    }

    /// Resumes the lesson or challenge from before the reload, or else begins the one that the address names. A
    /// challenge resumes only once its run is restored.
    pub(crate) fn begin_on_load(&mut self) {
        if self.take_up_recording() || self.left.is_some() && self.begin_own_again() {
            return;
        }
        let left = self.left.as_ref().and_then(|left| Some((Entry::named(&left.id)?, left.number)));
        match left {
            Some((entry, step)) if !entry.is_challenge() => {
                self.begin(entry.id, step);
            }
            Some(_) => drop(self.take_up_challenge()),
            // The visitor left this challenge before the reload, and the tab's saved run would end it again at once.
            None if self.session.expects_run() && page::has_parameter("challenge") => {}
            None => self.begin_from_address(),
        }
    }

    /// Resumes the lesson from before the reload, if it is not one of the course. Returns whether it is such a lesson.
    #[inline(never)]
    fn begin_own_again(&mut self) -> bool {
        let id =
            self.left.as_ref().map(|left| left.id.as_str()).filter(|id| Entry::named(id).is_none());
        let own = id.and_then(|id| talks::find(&self.session, |it| it.heading.id.as_str() == id));
        own.map(|(lesson, _)| self.begin_lesson(lesson, 1)).is_some()
    }

    /// Resumes this tab's recording of a talk if its run has been restored. Returns whether the tab had one.
    pub(crate) fn take_up_recording(&mut self) -> bool {
        let is_recording = self.left.as_ref().is_some_and(|left| left.id.starts_with(RECORDING));
        if is_recording && !self.session.expects_run() {
            self.begin_recording_again();
        }
        is_recording
    }

    #[inline(never)]
    fn begin_recording_again(&mut self) {
        let Some(GuidePosition { id, number }) = self.left.take() else { return };
        let Some(id) = Slug::new(id.trim_start_matches(RECORDING)) else { return };
        let stored = talks::all(&self.session).into_iter().find(|talk| talk.id == id);
        let begun = self.session.begin_recording(|playground| {
            let new = || Talk::new(id, playground.recording().cluster_config);
            Recorder::again(stored.unwrap_or_else(new), number, playground)
        });
        if let Err(why) = begun {
            self.session.show_error(&why);
        }
    }

    /// Resumes this tab's challenge if its run has been restored. Returns whether it did.
    pub(crate) fn take_up_challenge(&mut self) -> bool {
        let left = self.left.as_ref().filter(|_| !self.session.expects_run());
        let entry = left.and_then(|left| Entry::named(&left.id));
        entry.is_some_and(|entry| entry.is_challenge() && self.begin(entry.id, 1))
    }

    /// Begins the lesson, challenge or talk in the address, as in `?lesson=split-vote&step=3` or `?challenge=quiet-election`.
    #[inline(never)]
    pub(crate) fn begin_from_address(&mut self) {
        match Entry::asked_for(page::parameter) {
            Ok(Some((entry, step))) => {
                self.begin(entry.id, step);
            }
            Ok(None) => {
                let step = page::parameter("step").and_then(|step| step.parse().ok());
                if let Some(lesson) = talks::linked_lesson(&self.session, false) {
                    self.begin_lesson(lesson, step.unwrap_or(1));
                }
            }
            Err(why) => self.session.show_problem(why),
        }
    }

    /// Handles a request of the user. Returns whether it began another run.
    pub(crate) fn handle(&mut self, ask: &GuideRequest) -> bool {
        match ask {
            GuideRequest::Tour => return self.begin_tour(),
            GuideRequest::Begin(id) => return self.begin(id, 1),
            GuideRequest::TakeUp(id, step) => return self.begin(id, *step),
            GuideRequest::Try(challenge) => return self.begin_challenge(Rc::clone(challenge)),
            GuideRequest::Take(file, step) => {
                return self.begin_file(CourseFile::clone(file), *step);
            }
            GuideRequest::Leave | GuideRequest::PlayFreely => self.leave(),
            GuideRequest::Next | GuideRequest::Back => match self.tour {
                Some(tour) => return self.walk(tour, *ask == GuideRequest::Next),
                None => self.steer(ask),
            },
            GuideRequest::ByItself(_)
            | GuideRequest::Resume
            | GuideRequest::Answer(_)
            | GuideRequest::Hint
            | GuideRequest::BeginAgain
            | GuideRequest::ShowSolution => self.steer(ask),
            // The root component handles these.
            GuideRequest::HandIn | GuideRequest::Talk(_) => {}
            // The editor handles exercises and the search; the comparison has its own dialog.
            GuideRequest::Build(_)
            | GuideRequest::StopBuilding
            | GuideRequest::Refute(_)
            | GuideRequest::CompareProtocols => {}
        }
        false
    }

    /// Handles a request to the lesson or challenge that is open.
    #[inline(never)]
    fn steer(&mut self, ask: &GuideRequest) {
        match ask {
            GuideRequest::ByItself(wanted) => {
                self.session.with_lesson(|player, _| player.go_on_by_itself(*wanted));
            }
            GuideRequest::Resume => self.session.with_lesson(Player::resume),
            GuideRequest::Answer(chosen) => {
                self.session.with_lesson(|player, playground| player.answer(*chosen, playground));
                page::focus_soon("#guide-next");
            }
            GuideRequest::Next => self.next_step(),
            GuideRequest::Back if self.is_after => self.is_after = false,
            GuideRequest::Back => self.session.with_lesson(Player::back),
            GuideRequest::Hint => {
                self.session.with_challenge(|attempt, _| attempt.take_hint());
            }
            GuideRequest::BeginAgain => {
                self.session.with_challenge(|attempt, playground| attempt.begin_again(playground));
            }
            GuideRequest::ShowSolution => self.show_solution(),
            _ => {}
        }
    }

    /// Whether a lesson or a challenge is active.
    pub(crate) fn has_lesson(&self) -> bool {
        use GuideContent::{AfterLesson, Challenge, Lesson};
        matches!(self.shown, Some(Lesson(_) | AfterLesson(..) | Challenge(..)))
    }

    pub(crate) fn progress(&self) -> &StoredProgress {
        &self.progress
    }

    /// The solutions that can be handed in.
    pub(crate) fn solutions(&self) -> &StoredSolutions {
        &self.solutions
    }

    /// Begins a lesson at this step, or a challenge.
    fn begin(&mut self, id: &str, step: usize) -> bool {
        let Some(entry) = Entry::named(id) else { return false };
        match CourseFile::parse(entry.text) {
            Ok(file) => self.begin_file(file, step),
            Err(why) => {
                self.session.show_error(&why);
                false
            }
        }
    }

    fn begin_file(&mut self, file: CourseFile, step: usize) -> bool {
        match file {
            CourseFile::Lesson(lesson) => self.begin_lesson(lesson, step),
            CourseFile::Challenge(challenge) => self.begin_challenge(challenge),
        }
    }

    fn begin_lesson(&mut self, lesson: Lesson, step: usize) -> bool {
        let left = self.left.take().filter(|left| left.id == lesson.heading.id.as_str());
        let step = left.map_or(step, |left| left.number);
        let id = lesson.heading.id.to_string();
        talks::unlink_other(Some(&lesson));
        if !self.session.begin_lesson(lesson) {
            // The lesson will be offered again as a file, which carries no step, so remember the step here.
            self.left = Some(GuidePosition { id, number: step });
            return false;
        }
        self.prepare();
        self.session.with_lesson(|player, playground| player.skip_to(step, playground));
        page::focus_soon("#guide-next, .answers");
        true
    }

    fn begin_challenge(&mut self, challenge: Rc<Challenge>) -> bool {
        let left = self.left.take().filter(|left| left.id == challenge.id().as_str());
        if left.is_some_and(|left| self.session.take_up_challenge(&challenge, left.number)) {
            (self.tour, self.is_after) = (None, false);
            return true;
        }
        match self.session.begin_challenge(challenge) {
            Ok(true) => {
                self.prepare();
                page::focus_soon(".guide-text");
                true
            }
            Ok(false) => {
                let words = "This challenge is being set up. It starts by itself.";
                self.session.show_notice(Notice::news(words));
                false
            }
            Err(why) => {
                self.session.show_error(&why);
                false
            }
        }
    }

    fn prepare(&mut self) {
        (self.tour, self.is_after) = (None, false);
        if !self.keeps_speed {
            // A speed is never refused.
            let _ = self.session.apply_quietly(Input::Speed(Speed::Automatic));
        }
    }

    fn next_step(&mut self) {
        if self.is_after {
            // The summary can only be left by a button.
            return;
        }
        if self.session.caption().is_some_and(|caption| is_over(&caption)) {
            self.is_after = true;
            // The last lesson has no next one.
            page::focus_soon(".guide-onward .primary, .guide-onward:not(:has(.primary)) .onward");
        } else {
            self.session.with_lesson(Player::next);
        }
    }

    fn show_solution(&self) {
        let shown = self.session.with_challenge(|attempt, playground| {
            attempt.show_solution(playground)?;
            playground.apply(Input::Play).map_err(|problem| problem.to_string())
        });
        if let Some(Err(problem)) = shown {
            self.session.show_error(&problem);
        }
    }

    /// Ends the tour, and forgets the lesson from before a reload: something else begins.
    pub(crate) fn step_aside(&mut self) {
        (self.tour, self.is_after, self.left) = (None, false, None);
    }

    fn leave(&mut self) {
        self.step_aside();
        self.session.leave_activity();
        if page::has(".guide :focus") || page::focused().is_none() {
            page::focus_soon("#lessons");
        }
    }

    /// Updates the bar's content from the session, and records progress.
    pub(crate) fn look(&mut self) {
        if let Some(TourProgress::On(tour)) = &mut self.tour {
            tour.look(&self.session.view());
        }
        let before = self.shown.take();
        self.shown = match self.tour {
            Some(TourProgress::Offered) => None,
            Some(TourProgress::On(tour)) => Some(GuideContent::Tour(tour)),
            None => (self.lesson_or_challenge(before.as_ref()))
                .or_else(|| self.session.recording().map(GuideContent::Recording)),
        };
        let place = GuidePosition::of(self.shown.as_ref());
        if self.left.is_none() && place != self.remembered {
            GuidePosition::remember(place.as_ref());
            self.remembered = place;
        }
        // A question replaces the “Next” button, so move the focus to the answers.
        let asks = |shown: Option<&GuideContent>| matches!(shown, Some(GuideContent::Lesson(it)) if it.asks());
        if asks(self.shown.as_ref()) && !asks(before.as_ref()) && page::has(".guide :focus") {
            page::focus_soon(".answers");
        }
    }

    /// The bar's content, if any.
    pub(crate) fn shown(&self) -> Option<&GuideContent> {
        self.shown.as_ref()
    }
}

/// Maps a key to a request to the lesson or the tour, even if the focus is outside the bar.
pub(crate) fn key(key: &str, focus: Focus) -> Option<GuideRequest> {
    match (key, focus) {
        (_, Focus::Text) => None,
        ("Escape", _) => Some(GuideRequest::Leave),
        ("Enter", Focus::Elsewhere) | ("PageDown", _) => Some(GuideRequest::Next),
        ("PageUp", _) => Some(GuideRequest::Back),
        _ => None,
    }
}

/// Maps the keys 1 to 9 to the answers of a question.
pub(crate) fn answer_key(key: &str, focus: Focus) -> Option<GuideRequest> {
    let number = key.parse::<usize>().ok().filter(|number| (1..=9).contains(number))?;
    (focus != Focus::Text).then_some(GuideRequest::Answer(Some(number - 1)))
}
