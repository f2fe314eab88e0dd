//! Simulation versions, which keep old recordings reproducible.
//!
//! A run is always replayed with the simulation version that it was recorded with, so it comes out
//! the same in later releases. The code calls this version a [`Behavior`].
//!
//! If you change the protocol, the simulator, or the checkers in a way that would alter a recorded
//! run, add a new version and keep the old code path. Express the difference as a method on
//! [`Behavior`], and call it through `settings.behavior` instead of comparing version numbers.
//!
//! | Version | First release | Description |
//! |---|---|---|
//! | 1 | 0.2.0 | This is the original version, so recordings omit its number. |
//! | 2 | 0.3.0 | The leader retains entries for a follower that's slow to install snapshots. |
//!
//! You don't need a new version for a change that only makes a run faster or reports more about it.

use std::fmt;

use kvorum_determinism::time::Duration;

/// The behavior version that a run was recorded with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Behavior(u16);

/// A behavior number that this release doesn't know, usually from a newer release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownBehavior(pub u64);

impl fmt::Display for UnknownBehavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this run needs a newer version of Kvorum (it uses simulation version {}, but this \
             release only supports up to {}), so reload the page or upgrade Kvorum",
            self.0,
            Behavior::NEWEST
        )
    }
}

impl std::error::Error for UnknownBehavior {}

impl Behavior {
    pub const FIRST: Self = Self(1);

    /// The behavior of new clusters.
    pub const NEWEST: Self = Self(2);

    /// A fake older behavior for testing this mechanism. Release builds don't have it.
    #[cfg(debug_assertions)]
    pub const TRIAL: Self = Self(0);

    /// The behavior with this number.
    pub fn numbered(number: u64) -> Result<Self, UnknownBehavior> {
        let known = Self::all().find(|known| u64::from(known.0) == number);
        known.ok_or(UnknownBehavior(number))
    }

    /// All behaviors, the newest first.
    pub fn all() -> impl Iterator<Item = Self> {
        let oldest = if cfg!(debug_assertions) { 0 } else { Self::FIRST.0 };
        (oldest..=Self::NEWEST.0).rev().map(Self)
    }

    /// The behavior to write into a recording. The first is omitted, so that releases without
    /// behavior numbers can read the recording.
    pub fn named(self) -> Option<Self> {
        (self != Self::FIRST).then_some(self)
    }

    /// The behaviors with which to replay a recording until one fits, the next one last.
    ///
    /// A recording without a number gets the first behavior first. A later one may reach the same
    /// digest in one branch, and yet play another branch differently. The newest comes last, and
    /// plays a run that none of them fits.
    #[doc(hidden)]
    pub fn candidates(named: Option<Self>) -> Vec<Self> {
        match named {
            Some(behavior) => vec![behavior],
            None => Self::all()
                .filter(|behavior| *behavior != Self::FIRST)
                .chain([Self::FIRST])
                .collect(),
        }
    }

    /// Whether a leader keeps entries for a silent follower that has installed an earlier snapshot
    /// too late.
    pub(super) fn waits_for_slow_followers(self) -> bool {
        self >= Self(2)
    }

    /// The default heartbeat interval.
    pub(super) fn heartbeat_interval(self) -> Duration {
        Duration::from_millis(if self < Self::FIRST { 40 } else { 50 })
    }
}

impl Default for Behavior {
    fn default() -> Self {
        Self::NEWEST
    }
}

impl fmt::Display for Behavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_behavior_is_found_by_its_number_and_a_newer_one_is_explained() {
        for behavior in Behavior::all() {
            assert_eq!(Behavior::numbered(behavior.to_string().parse().unwrap()), Ok(behavior));
        }
        assert_eq!(Behavior::all().next(), Some(Behavior::NEWEST));
        let unknown = Behavior::numbered(u64::from(Behavior::NEWEST.0) + 1).unwrap_err();
        assert!(unknown.to_string().contains("needs a newer version"), "{unknown}");
    }
}
