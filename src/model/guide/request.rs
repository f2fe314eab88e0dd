//! The user's requests to the guide.

use std::rc::Rc;

use kvorum_course::{Challenge, CourseFile, Lesson, Slug, Talk, Weakness};

use crate::model::guide::lecture::PlanPosition;

/// A request to the guide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum GuideRequest {
    Tour,
    /// Starts the course's lesson or challenge with this id.
    Begin(&'static str),
    /// Resumes the lesson with this id at this step.
    BeginAtStep(&'static str, usize),
    /// Starts a challenge, which need not be part of the course.
    BeginChallenge(Rc<Challenge>),
    /// Starts a lesson at this step, or a challenge; neither need be part of the course.
    BeginFile(Rc<CourseFile>, usize),
    /// The same for the lesson or challenge that the address names, or that the tab was in before a
    /// reload.
    AtStart(Rc<CourseFile>, usize),
    /// Follows the plan of a lecture from this part on.
    BeginPart(PlanPosition),
    /// Shows the link to the homework of the current lecture plan.
    ShowHomework,
    /// Opens the exercise of *Build it* with this id.
    Build(&'static str),
    /// Leaves the exercise; the editor keeps its program.
    StopBuilding,
    /// Opens the program with this weakness in the editor, and searches for a counterexample.
    Refute(&'static Weakness),
    CompareProtocols,
    Next,
    Back,
    Leave,
    /// Leaves, and switches to the mode Play.
    PlayFreely,
    /// Rewinds a disturbed lesson to the last point at which its text was still true.
    Resume,
    /// Sets whether a lesson advances automatically.
    ByItself(bool),
    /// Answers the lesson's question with the index of a choice, or with `None` to see what
    /// happens.
    Answer(Option<usize>),
    /// Asks the questions that the student has missed again.
    RetryQuestions,
    /// The next hint of a challenge.
    Hint,
    /// Returns to where the challenge began.
    BeginAgain,
    ShowSolution,
    /// Turns the solution of a challenge into a homework answer.
    HandIn,
    /// The lesson that has just begun is a part of the student's assignment.
    IsAssigned,
    /// The student has watched the solution of this challenge in an earlier attempt.
    HasWatched,
    Talk(WalkthroughRequest),
}

impl GuideRequest {
    /// Whether the user begins a lesson, a challenge or the tour from within the page.
    pub(in crate::model) fn opens_guide(&self) -> bool {
        matches!(
            self,
            Self::Tour
                | Self::Begin(_)
                | Self::BeginAtStep(..)
                | Self::BeginChallenge(_)
                | Self::BeginFile(..)
                | Self::BeginPart(_)
        )
    }

    /// Whether the request may put another run in place of the shown one.
    pub(in crate::model) fn begins_run(&self) -> bool {
        self.opens_guide() || matches!(self, Self::AtStart(..) | Self::Build(_) | Self::Refute(_))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WalkthroughRequest {
    /// Records a new talk on a new cluster.
    RecordNew,
    /// Records a new talk that begins with everything that was done in this run.
    RecordRun,
    /// Keeps this many steps of a talk, and records the others again.
    RecordAfter(Rc<Talk>, usize),
    /// Goes on with the recording from before a reload: the id of its talk, the stored talk, and
    /// the steps that it keeps.
    RecordAgain(Slug, Option<Rc<Talk>>, usize),
    /// Ends the recording, and opens the editor.
    Finish,
    Edit(Rc<Talk>),
    /// Begins a talk, and opens the dialog *Share*.
    Share(Rc<Lesson>),
}
