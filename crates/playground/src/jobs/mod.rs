//! Work that takes too long to finish within one frame.
//!
//! A job runs in small slices so that the app stays responsive, and the playground runs at most one
//! job at a time. Jobs have no access to the playground: each one takes a run and returns a result.

pub(crate) mod bisect;
pub mod causality;
pub(crate) mod comparison;
mod earlier_calls;
pub mod export;
pub mod film;
pub(crate) mod opening;
pub(crate) mod rerun;
pub(crate) mod seek;
pub(crate) mod storyboard;

use bisect::Bisection;
use causality::Inquiry;
use opening::Opening;
use rerun::Rerun;
use seek::Seek;

/// How much work a job does in one slice, measured in simulator events.
pub const WORK_PER_PIECE: u32 = 4_000;

/// Converts a job's progress to a percentage. It stops at 99, because the job is still running.
pub(crate) fn percent(done: u64, total: u64) -> u64 {
    (done.saturating_mul(100) / total.max(1)).min(99)
}

/// The job that the playground is working on.
#[derive(Debug)]
pub(crate) enum Job {
    /// Replays a saved or shared run up to the moment where the user left it.
    Opening(Box<Opening>),
    /// Moves to another moment in the current run.
    Seeking(Box<Seek>),
    /// Replays the current branch with a different program.
    Rerunning(Box<Rerun>),
    /// Traces the causes of an event to answer a *Why?* question.
    Explaining(Inquiry),
    /// Finds the last moment at which a violation could have been avoided.
    Bisecting(Box<Bisection>),
}
