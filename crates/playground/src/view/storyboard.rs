//! Instants of a run that are drawn one after the other: key instants, and the frames of a film.

use kvorum_determinism::time::Time;

use super::{MarkKind, Motion, View};

/// The key instants of a branch.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Storyboard {
    /// In the order of time.
    pub instants: Vec<KeyInstant>,
    /// For each kind that was thinned out: the kind, the number shown, and the total.
    pub left_out: Vec<(MarkKind, usize, usize)>,
}

/// An instant at which something decisive happened.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyInstant {
    pub at: Time,
    pub kind: MarkKind,
    /// Its sentences in the event log, without details.
    pub sentences: Vec<String>,
    pub view: View,
    pub motion: Motion,
}

/// A frame of a film.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    pub at: Time,
    /// The latest event, in plain words; empty if there is none.
    pub sentence: String,
    pub view: View,
    pub motion: Motion,
}
