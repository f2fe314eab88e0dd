//! The limits of a run. The same limits apply to creating a run and to opening one, so any run that
//! you can create can also be saved, shared, and opened again.

use kvorum_determinism::time::{Duration, Time};

/// The limits of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum duration of a branch, in cluster time.
    pub time: Time,
    /// The maximum number of events in a branch.
    pub events: u64,
    /// The maximum number of actions in a branch.
    pub actions: usize,
    /// The maximum number of branches in a run.
    pub branches: usize,
    /// The maximum size of a run in text form, in bytes.
    pub bytes: usize,
    /// The maximum size of a branch's text or a decompressed link, in bytes.
    pub branch_bytes: usize,
    /// The maximum number of characters in a link.
    pub link: usize,
    /// The maximum number of characters in a branch name.
    pub name: usize,
    /// The maximum number of characters in a run's title.
    pub title: usize,
    /// The maximum number of characters in the note attached to a shared run.
    pub note: usize,
}

/// The limits of every run.
pub const LIMITS: Limits = Limits {
    time: Time::from_micros(Duration::from_secs(86_400).as_micros()),
    events: 50_000_000,
    actions: 20_000,
    branches: 200,
    bytes: 64_000_000,
    branch_bytes: 4_000_000,
    link: 1_000_000,
    name: 40,
    title: 80,
    note: 500,
};
