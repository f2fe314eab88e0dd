//! Long-running jobs. They are done in pieces while real time advances, and there is at most one at
//! a time. A job gets a run and returns a result. It has no access to the playground.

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

/// The work of one piece of a job, in events.
pub const WORK_PER_PIECE: u32 = 4_000;

/// The progress of an unfinished job, in percent.
pub(crate) fn percent(done: u64, all: u64) -> u64 {
    (done.saturating_mul(100) / all.max(1)).min(99)
}

/// A long-running job.
#[derive(Debug)]
pub(crate) enum Job {
    /// Plays another run up to where it was left.
    Opening(Box<Opening>),
    /// Plays up to another instant of the run that is shown.
    Seeking(Box<Seek>),
    /// Plays the branch again with another program.
    Rerunning(Box<Rerun>),
    /// Finds the causes of something.
    Asking(Inquiry),
    /// Finds the last instant from which a break could be avoided.
    Bisecting(Box<Bisection>),
}
