//! Requests to start, control, or leave the tour, a lesson, a challenge, or a recording.

use std::rc::Rc;

use kvorum_course::{Challenge, CourseFile, Lesson, Slug, Walkthrough, Weakness};

use crate::model::guide::lecture::PlanPosition;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum GuideRequest {
    Tour,
    /// Starts the built-in lesson or challenge with this ID.
    Begin(&'static str),
    /// Starts the built-in lesson with this ID at this step.
    BeginAtStep(&'static str, usize),
    /// Starts a challenge, which doesn't have to be part of the course.
    BeginChallenge(Rc<Challenge>),
    /// Starts a challenge, or a lesson at this step. It doesn't have to be part of the course.
    BeginFile(Rc<CourseFile>, usize),
    /// Like `BeginFile`, but sent at startup for the lesson or challenge that the URL names or that
    /// the tab had open before a reload.
    BeginAtStartup(Rc<CourseFile>, usize),
    /// Starts a lecture plan at this part.
    BeginPart(PlanPosition),
    /// Moves to the next part of the plan, or back to the end of the previous one.
    TurnToPart(PlanPosition),
    /// Shows the link to the homework of the current lecture plan.
    ShowHomework,
    /// Opens the *Build it* exercise with this ID.
    Build(&'static str),
    /// Leaves the exercise but keeps its program in the editor.
    StopBuilding,
    /// Opens the program with this weakness in the editor, and searches for a counterexample.
    FindCounterexample(&'static Weakness),
    CompareProtocols,
    Next,
    Back,
    Leave,
    /// Leaves the activity and switches to Play mode.
    PlayFreely,
    /// Rewinds a disturbed lesson to the last point at which its text was still true.
    Resume,
    /// Sets whether a lesson advances automatically.
    AutoAdvance(bool),
    /// Answers the lesson's question with the index of a choice. `None` reveals the answer without
    /// guessing.
    Answer(Option<usize>),
    /// Lets the student retry the questions they missed.
    RetryQuestions,
    /// Shows the challenge's next hint.
    Hint,
    /// Returns to the start of the challenge.
    BeginAgain,
    ShowSolution,
    /// Opens the dialog for submitting the challenge's solution as homework.
    SubmitHomework,
    /// Marks the lesson that just started as part of the student's assignment.
    IsAssigned,
    Walkthrough(WalkthroughRequest),
}

impl GuideRequest {
    /// Whether the request starts a lesson, a challenge, or the tour from inside the app, rather
    /// than from a URL.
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

    /// Whether the request might replace the current run.
    pub(in crate::model) fn begins_run(&self) -> bool {
        self.opens_guide()
            || matches!(
                self,
                Self::BeginAtStartup(..) | Self::Build(_) | Self::FindCounterexample(_)
            )
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WalkthroughRequest {
    /// Records a new walkthrough on a new cluster.
    RecordNew,
    /// Records a new walkthrough that opens with everything the user has done in this run.
    RecordRun,
    /// Keeps this many steps of a walkthrough and records the rest again.
    RecordAfter(Rc<Walkthrough>, usize),
    /// Resumes recording after a reload. Holds the walkthrough's ID, its stored version if there is
    /// one, and the number of steps to keep.
    RecordAgain(Slug, Option<Rc<Walkthrough>>, usize),
    /// Stops recording and opens the editor.
    Finish,
    Edit(Rc<Walkthrough>),
    /// Starts a walkthrough and opens the *Share* dialog.
    Share(Rc<Lesson>),
}
