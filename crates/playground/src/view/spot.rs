//! Types that identify a run and a position in it.

use std::fmt;

use kvorum_script::recording::RunPosition;

/// Identifies a run within a playground. IDs are never reused, even if a run fails to open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RunId(u64);

impl RunId {
    /// Returns the ID to give to the next run.
    pub(crate) fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A position in a run that the user can jump back to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Spot {
    /// The run that the position belongs to. It's meaningless in any other run.
    #[doc(hidden)]
    pub run: RunId,
    #[doc(hidden)]
    pub branch: usize,
    #[doc(hidden)]
    pub position: RunPosition,
}
