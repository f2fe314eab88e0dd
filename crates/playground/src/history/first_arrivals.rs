//! When each kind of message first arrived, so that the first few of a kind can be labeled by name.
//!
//! This is part of a playback, so the labels don't depend on the frame rate, and they come back
//! when you rewind.

use kvorum_determinism::time::Time;
use kvorum_raft::MessageKind;
use kvorum_sim::cluster::Body;

use crate::view::Shape;

/// The number of kinds that are told apart: every shape, both in a pre-vote and outside of one.
pub(crate) const KINDS: usize = 2 * (Shape::Message as usize + 1);

#[derive(Clone, Debug)]
pub(crate) struct FirstArrivals([Time; KINDS]);

/// The number of a Raft message's kind, which is below [`KINDS`].
pub(crate) fn kind_number(shape: Shape, kind: MessageKind) -> usize {
    let is_pre_vote = matches!(kind, MessageKind::PreVote | MessageKind::PreVoteResponse);
    2 * shape as usize + usize::from(is_pre_vote)
}

impl FirstArrivals {
    pub(crate) const NONE: Self = Self([Time::END; KINDS]);

    /// Notes a message that arrives or is lost at this time.
    pub(crate) fn record(&mut self, at: Time, shape: Shape, body: &Body) {
        if let Some(kind) = body.raft_kind() {
            let first = &mut self.0[kind_number(shape, kind)];
            *first = at.min(*first);
        }
    }

    /// Returns [`Time::END`] if no message of this kind has arrived yet.
    pub(crate) fn of(&self, kind_number: usize) -> Time {
        self.0[kind_number]
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.iter().all(|at| *at == Time::END)
    }
}
