//! Limits on the size of a run, which guarantee that it can be saved, shared, and opened again.
//!
//! When a run reaches one of the [`LIMITS`], the playground pauses or rejects the action, and tells
//! the user why.

use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_script::recording::LIMITS;

/// An upper bound on the size of a saved branch, not counting its actions. This covers the branch's
/// name and instants, as well as the run's header and note.
pub(crate) const MAX_HEADER_BYTES: usize = 8_000;

const MICROS_PER_HOUR: u64 = 3_600_000_000;

/// A limit that a run has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The length of a branch in simulated time.
    Time,
    /// The number of events in a branch.
    Events,
    /// The number of actions in a branch.
    Actions,
    /// The number of branches in a run.
    Branches,
    /// The size of one branch when saved as text.
    BranchBytes,
    /// The size of the whole run when saved as text.
    Bytes,
}

/// Tells the user which limit was reached and how to continue.
impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hours = LIMITS.time.since(Time::ZERO).as_micros() / MICROS_PER_HOUR;
        match self {
            Self::Time => write!(f, "this branch has run for {hours} hours of simulated time")?,
            Self::Events => write!(f, "this branch has {} events", LIMITS.events)?,
            Self::Actions => write!(f, "this branch has {} actions", LIMITS.actions)?,
            Self::Branches => write!(f, "this run has {} branches", LIMITS.branches)?,
            Self::BranchBytes => {
                write!(f, "this branch's actions take up {} bytes", LIMITS.branch_bytes)?;
            }
            Self::Bytes => write!(f, "this run's actions take up {} bytes", LIMITS.bytes)?,
        }

        write!(
            f,
            ", which is the most that can be saved or shared; start a new cluster to continue"
        )
    }
}

#[cfg(test)]
mod tests;
