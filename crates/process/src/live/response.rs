//! A real cluster's response to a client's request.

use std::sync::Arc;

use kvorum_api::ApiResponse;
use kvorum_raft::store::{Outcome, Revision, Unmet};
use kvorum_sim::cluster::{Answer, Operation};
use kvorum_trace::format::TraceAnswer;

/// A response, including the details that a trace leaves out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// The part that's recorded in the journal.
    pub recorded: TraceAnswer,
    /// The condition that didn't hold, which is recorded only as [`TraceAnswer::Differed`].
    unmet: Option<Arc<Unmet>>,
    revision: Option<Revision>,
}

impl From<TraceAnswer> for Response {
    fn from(recorded: TraceAnswer) -> Self {
        Self { recorded, unmet: None, revision: None }
    }
}

impl Response {
    pub(crate) fn new(recorded: TraceAnswer, revision: Revision) -> Self {
        Self { recorded, unmet: None, revision: Some(revision) }
    }

    pub(crate) fn unmet(unmet: Unmet, revision: Revision) -> Self {
        Self { unmet: Some(Arc::new(unmet)), ..Self::new(TraceAnswer::Differed, revision) }
    }

    /// The result in the form that a simulated cluster would report.
    pub fn answer(&self) -> Answer {
        match &self.unmet {
            Some(unmet) => Answer::Outcome(Outcome::Unmet(Arc::clone(unmet))),
            None => Answer::from(&self.recorded),
        }
    }

    pub(crate) fn to_http(&self, operation: &Operation) -> ApiResponse {
        ApiResponse::of(operation, &self.answer(), self.revision)
    }
}
