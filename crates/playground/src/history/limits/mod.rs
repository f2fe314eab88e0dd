//! Limits on what can be done in a run. Everything within them can be saved and shared, and opens
//! again. At a limit of [`LIMITS`](kvorum_script::recording::LIMITS) the playground pauses or
//! refuses, and says so.

use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_script::recording::LIMITS;

/// An upper bound on a branch's text without its actions, in bytes: its name, its instants, and the
/// run's header, including the note.
pub(crate) const MAX_HEADER_BYTES: usize = 8_000;

/// A limit that a run has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The length of a branch in cluster time.
    Time,
    /// The number of events of a branch.
    Events,
    /// The number of actions of a branch.
    Actions,
    /// The number of branches of a run.
    Branches,
    /// The length of the text of a branch.
    BranchBytes,
    /// The length of the text of a run.
    Bytes,
}

/// A sentence that also says how to continue.
impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hours = LIMITS.time.since(Time::ZERO).as_micros() / 3_600_000_000;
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
