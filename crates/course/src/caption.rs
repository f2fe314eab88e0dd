//! What a page shows of a lesson: the step, its question, and what came of the answer.

use kvorum_playground::view::Sentence;

use crate::Slug;

/// An answer to a question, and what came of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prediction {
    /// The choice, from 0; `None` for somebody who wanted to see it first.
    pub chosen: Option<usize>,
    /// Once the engine has decided.
    pub outcome: Option<Outcome>,
}

/// How a question came out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The choice that came true, from 0; `None` if the user has changed the run so much that none did.
    pub right: Option<usize>,
    /// The event that made it true, if one did since the question.
    pub because: Option<Sentence>,
    /// What has happened since the question, without details.
    pub events: Vec<Sentence>,
}

/// Why a step does not continue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// An input was refused, since the user has changed something.
    Refused(String),
    /// A condition was not met for long.
    Late(String),
    /// The user has changed the run: what the lesson says next may no longer be so.
    Disturbed,
    /// The cluster has paused, since a property broke while something was awaited: which one, and how.
    Broken(String),
}

/// What a page shows of a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caption {
    pub id: Slug,
    pub title: String,
    pub sentence: String,
    /// The number of the step, from 1, and the number of all steps.
    pub number: usize,
    pub of: usize,
    /// Whether time passes until a condition is met.
    pub is_waiting: bool,
    pub trouble: Option<Trouble>,
    pub goes_on_by_itself: bool,
    /// The question that the step asks, if it asks one.
    pub question: Option<Question>,
    /// Notes for the teacher.
    pub notes: Vec<String>,
    /// The sentence of the next step, for the teacher.
    pub next: Option<String>,
    /// What to remember; at the end alone.
    pub after: Vec<String>,
}

/// A question as it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub choices: Vec<String>,
    /// Why it comes out as it does, if the lesson says so.
    pub because: Option<String>,
    /// `None` until it is answered. Time is paused until then.
    pub prediction: Option<Prediction>,
}

impl Caption {
    /// Whether an answer is awaited.
    pub fn asks(&self) -> bool {
        self.question.as_ref().is_some_and(|question| question.prediction.is_none())
    }

    /// Whether this is the last step.
    pub fn is_last(&self) -> bool {
        self.number == self.of
    }
}
