//! Instants of a run that are drawn one after the other: key instants, and the frames of a film.

use kvorum_determinism::time::Time;

use super::{MarkKind, Motion, View};

/// The key instants of a branch.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Storyboard {
    /// In the order of time.
    pub instants: Vec<KeyInstant>,
    /// The kinds of which there were more than are shown: the kind, how many are shown, and how many there were.
    pub left_out: Vec<(MarkKind, usize, usize)>,
}

/// An instant at which something decisive happened.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyInstant {
    pub at: Time,
    pub kind: MarkKind,
    /// What the event log says of it, without details.
    pub sentences: Vec<String>,
    pub view: View,
    pub motion: Motion,
}

/// A frame of a film.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    pub at: Time,
    /// What happened last, in plain words; empty where nothing has.
    pub sentence: String,
    pub view: View,
    pub motion: Motion,
}
