//! Practice problems in which the student plays the part of a Raft node.
//!
//! ```text
//! ProblemId ─► a short run, or random logs ─► Question ─► the student's Response
//!                       │ our Raft core, or the blackboard's solver       │
//!                       ▼                                                 ▼
//!                  answer key ───────────────────────────────────────► Feedback
//! ```
//!
//! `generate/` turns a [`ProblemId`] into a [`Problem`]. Each kind of problem has several
//! *scenarios*, and each scenario exercises one idea. `check/` compares a [`Response`] with the
//! answer key and explains the result, using the wrong solvers in `misconception/` to recognize
//! common mistakes. `set.rs` and `session.rs` choose which problems to ask, `syllabus.rs` relates
//! them to the lessons, and `progress.rs` remembers the results.
//!
//! Links and homework submissions store only IDs and seeds, so a released [`VERSION`] must always
//! generate the same problems. A test pins them. The wording is free to change.

mod analysis;
mod check;
mod error;
mod feedback;
mod generate;
mod json;
mod kind;
mod link;
mod misconception;
mod problem;
mod progress;
mod question;
mod response;
mod session;
mod set;
mod statement;
mod syllabus;
mod watch;
mod words;
mod worksheet;

pub use error::Error;
pub use feedback::{Feedback, Input, Mark, Outcome, Step};
pub use generate::blackboard_exercise;
pub use kind::{Kind, Kinds};
pub use kvorum_raft::NodeId;
pub use link::Link;
pub use misconception::Misconception;
pub use problem::{Problem, ProblemId, Watch};
pub use progress::{MAX_PROGRESS_BYTES, Progress, Tally};
pub use question::{
    AppendEntries, AppendQuestion, AppendReply, Entry, EntryId, Follower, Hint, Index,
    LeaderQuestion, LogRow, Logs, NodeState, Question, RequestVote, Role, Term, VoteQuestion,
};
pub use response::{
    AppendResponse, LeaderResponse, PossibleResponse, Response, SafeResponse, Violation,
    VoteResponse, WinnersResponse,
};
pub use session::Session;
pub use set::{DEFAULT_COUNT, Grade, MAX_COUNT, MAX_HOMEWORK_COUNT, ProblemSet, SLUG_PREFIX};
pub use statement::{MessageCard, Statement};
pub use syllabus::Lesson;
pub use watch::Variable;

/// The version of the generator that new links and assignments use.
pub const VERSION: u32 = 2;

/// The version to use when a link or a command gives a seed but doesn't name a generator.
pub const FIRST_VERSION: u32 = 1;

fn check_version(version: u32) -> Result<(), Error> {
    if !(FIRST_VERSION..=VERSION).contains(&version) {
        return Err(Error::UnknownVersion(version));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
