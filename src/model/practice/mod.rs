//! Practice mode's state.

use kvorum_practice::{ProblemSet, Response};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PracticeEvent {
    /// Opens the student's variant of an assigned set, and continues after the responses that are
    /// already saved.
    OpenHomework(ProblemSet, Vec<Option<Response>>),
}
