//! The user's requests to the guide.

use std::rc::Rc;

use kvorum_course::{Challenge, CourseFile, Weakness};

/// A request to the guide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Ask {
    Tour,
    /// The lesson or the challenge of this id of the course, from its beginning.
    Begin(&'static str),
    /// The lesson of this id, at this step.
    TakeUp(&'static str, usize),
    /// A challenge that may not be one of the course.
    Try(Rc<Challenge>),
    /// A lesson at this step, or a challenge, that may not be one of the course.
    Take(Rc<CourseFile>, usize),
    /// The stage of *Build it* with this id.
    Build(&'static str),
    /// Leaves the stage; the editor keeps its program.
    StopBuilding,
    /// Opens the program with this failure in the editor, and searches for it.
    Refute(&'static Weakness),
    CompareProtocols,
    Next,
    Back,
    Leave,
    /// Leaves, and shows what there is to play with.
    PlayFreely,
    /// Goes back to where a disturbed lesson still told the truth.
    Resume,
    /// Whether a lesson goes on by itself.
    ByItself(bool),
    /// Answers the question of a lesson with a choice from 0, or with none to see what happens.
    Answer(Option<usize>),
    /// The next hint of a challenge.
    Hint,
    /// Returns to where the challenge began.
    BeginAgain,
    ShowSolution,
    /// Makes an answer of the solution of a challenge.
    HandIn,
}
