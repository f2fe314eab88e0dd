//! The number of a behavior. A run plays the same for ever, because it is played with the behavior that it was made with.
//!
//! A change of the protocol, of the world or of the judges that makes any recorded run play differently gets the next
//! number, and the old way stays beside the new one. All differences are methods of [`Behavior`] below: the code asks
//! `settings.behavior`, which nodes, clusters and judges have, and compares no numbers itself.
//!
//! | number | since | difference |
//! |---|---|---|
//! | 1 | 0.2.0 | the first one: texts don't name it |
//!
//! What only makes a run faster, or tells more about it, is no change of behavior.

use std::fmt;

use kvorum_determinism::time::Duration;

/// The behavior that a run was made with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Behavior(u16);

/// The number of a behavior that this version does not have, since a newer one made it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownBehavior(pub u64);

impl fmt::Display for UnknownBehavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this run needs a newer version of Kvorum (it has behavior {}, and this version plays up to {}): reload \
             the page, or install the new version",
            self.0,
            Behavior::NEWEST
        )
    }
}

impl std::error::Error for UnknownBehavior {}

impl Behavior {
    pub const FIRST: Self = Self(1);

    /// The behavior of new clusters.
    pub const NEWEST: Self = Self(1);

    /// Exists for the tests of this mechanism alone, as an older one; a release does not have it.
    #[cfg(debug_assertions)]
    pub const TRIAL: Self = Self(0);

    /// The behavior with this number.
    ///
    /// # Errors
    ///
    /// This version does not have it.
    pub fn numbered(number: u64) -> Result<Self, UnknownBehavior> {
        let known = Self::all().find(|known| u64::from(known.0) == number);
        known.ok_or(UnknownBehavior(number))
    }

    /// All behaviors, the newest first.
    pub fn all() -> impl Iterator<Item = Self> {
        let oldest = if cfg!(debug_assertions) { 0 } else { Self::FIRST.0 };
        (oldest..=Self::NEWEST.0).rev().map(Self)
    }

    /// What a text says of it: nothing of the first, so that versions from before the numbers can read it.
    pub fn named(self) -> Option<Self> {
        (self != Self::FIRST).then_some(self)
    }

    /// How often a leader sends heartbeats, unless somebody changes it.
    pub(super) fn heartbeat_interval(self) -> Duration {
        Duration::from_millis(if self < Self::FIRST { 40 } else { 50 })
    }
}

impl Default for Behavior {
    fn default() -> Self {
        Self::NEWEST
    }
}

/// Its number.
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
