//! Simulation versions, which keep old recordings reproducible.
//!
//! A run is always replayed with the simulation version that it was recorded with, so it comes out
//! the same in later releases. The code calls this version a [`SimulationVersion`].
//!
//! If you change the protocol, the simulator, or the checkers in a way that would alter a recorded
//! run, add a new version and keep the old code path. Express the difference as a method on
//! [`SimulationVersion`], and call it through `settings.behavior` instead of comparing version numbers.
//!
//! | Version | First release | Description |
//! |---|---|---|
//! | 1 | 0.2.0 | This is the original version, so recordings omit its number. |
//! | 2 | 0.3.0 | The leader retains entries for a follower that's slow to install snapshots. |
//! | 3 | 0.8.0 | Fixes stretched leases, snapshot storms, undone memberships, and stuck clients. |
//! | 4 | 0.9.0 | Every write's entry carries its index, which becomes the key's revision. |
//!
//! You don't need a new version for a change that only makes a run faster or reports more about it.

use std::fmt;

use kvorum_determinism::time::Duration;

/// A simulation version. A run is always replayed with the version that recorded it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SimulationVersion(u16);

/// A simulation version that this release doesn't support, usually because it's too new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownSimulationVersion(pub u64);

impl fmt::Display for UnknownSimulationVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this run needs a newer version of Kvorum (it uses simulation version {}, but this \
             release only supports up to {}), so reload the page or upgrade Kvorum",
            self.0,
            SimulationVersion::NEWEST
        )
    }
}

impl std::error::Error for UnknownSimulationVersion {}

impl SimulationVersion {
    pub const FIRST: Self = Self(1);

    /// The version that new clusters use.
    pub const NEWEST: Self = Self(4);

    /// A made-up older version for testing the versioning itself. It exists only in debug builds.
    #[cfg(debug_assertions)]
    pub const TRIAL: Self = Self(0);

    /// Looks up a simulation version by its number.
    pub fn numbered(number: u64) -> Result<Self, UnknownSimulationVersion> {
        Self::all()
            .find(|version| u64::from(version.0) == number)
            .ok_or(UnknownSimulationVersion(number))
    }

    /// Returns the supported simulation versions, from newest to oldest.
    pub fn all() -> impl Iterator<Item = Self> {
        // Debug builds also support `TRIAL`, which is version 0.
        let oldest = if cfg!(debug_assertions) { 0 } else { Self::FIRST.0 };
        (oldest..=Self::NEWEST.0).rev().map(Self)
    }

    /// Returns the version to write into a recording. The first version is left out so that
    /// releases from before version numbers can still read the recording.
    pub fn named(self) -> Option<Self> {
        (self != Self::FIRST).then_some(self)
    }

    /// Returns the versions to try when replaying a recording, as a stack to pop from.
    ///
    /// If the recording doesn't state its version, the first version is tried first, because a
    /// later one might reproduce the digest of one branch but replay another branch differently.
    /// If no version reproduces the run, the last one to be popped is the fallback.
    #[doc(hidden)]
    pub fn candidates(recorded: Option<Self>) -> Vec<Self> {
        if let Some(version) = recorded {
            return vec![version];
        }

        let other_versions = Self::all().filter(|version| *version != Self::FIRST);

        // The fallback is fixed, so that adding a version doesn't change how such a run opens.
        let fallback = Self(2);
        [fallback].into_iter().chain(other_versions).chain([Self::FIRST]).collect()
    }

    /// Whether a leader retains log entries for a follower that's slow to install snapshots, even
    /// while that follower is silent. Otherwise, the follower could need one snapshot after
    /// another.
    pub(super) fn waits_for_slow_followers(self) -> bool {
        self >= Self(2)
    }

    /// Whether a lease keeps its length when the settings change to allow a longer one. Otherwise,
    /// it could outlast the followers' promise not to vote.
    pub(super) fn caps_granted_leases(self) -> bool {
        self >= Self(3)
    }

    /// Whether a leader ignores a response to a snapshot chunk that a later response has overtaken.
    /// Otherwise, duplicated responses multiply.
    pub(super) fn ignores_overtaken_snapshot_responses(self) -> bool {
        self >= Self(3)
    }

    /// Whether a request for the current membership supersedes the pending changes that contradict
    /// it. Otherwise, they could undo a membership that the leader has confirmed.
    pub(super) fn supersedes_on_no_change(self) -> bool {
        self >= Self(3)
    }

    /// Returns the default heartbeat interval. The test-only `TRIAL` version uses a shorter one so
    /// that its runs differ from those of the real versions.
    pub(super) fn heartbeat_interval(self) -> Duration {
        let is_trial = self < Self::FIRST;
        Duration::from_millis(if is_trial { 40 } else { 50 })
    }
}

impl SimulationVersion {
    /// Whether a client tries the other nodes once a leader that may be outdated has kept it
    /// waiting. Otherwise, it could keep returning to an old leader until it gives up.
    pub fn avoids_stalled_leaders(self) -> bool {
        self >= Self(3)
    }

    /// Whether writes get revisions from the start of the run. Otherwise, they get them only after
    /// the first action that needs them, which no recording from before revisions contains.
    pub fn starts_with_revisions(self) -> bool {
        self >= Self(4)
    }
}

impl Default for SimulationVersion {
    fn default() -> Self {
        Self::NEWEST
    }
}

impl fmt::Display for SimulationVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_version_can_be_looked_up_by_its_number() {
        for version in SimulationVersion::all() {
            let number = version.to_string().parse().unwrap();
            assert_eq!(SimulationVersion::numbered(number), Ok(version));
        }
    }

    #[test]
    fn the_newest_version_is_listed_first() {
        assert_eq!(SimulationVersion::all().next(), Some(SimulationVersion::NEWEST));
    }

    #[test]
    fn a_future_version_asks_the_user_to_upgrade() {
        let future_version = u64::from(SimulationVersion::NEWEST.0) + 1;

        let error = SimulationVersion::numbered(future_version).unwrap_err();

        assert!(error.to_string().contains("needs a newer version"), "{error}");
    }
}
