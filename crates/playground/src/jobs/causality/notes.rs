//! Turns the notes of Kvorum's own Raft into causal events. Elections and replication have files of
//! their own.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_raft::{Node, NodeId, Note, Rule};
use kvorum_sim::cluster::{FactKind, Server};

use super::event::Event;
use super::graph::CauseRef;
use super::node_causes::NodeCauses;
use super::past::PastEvents;

/// Finds the causes of one note of one node, and updates the causes of that node's state.
pub(super) struct NoteTracer<'a> {
    pub(super) event: &'a Event,
    pub(super) id: NodeId,
    pub(super) note: &'a Note,
    /// The node and the causes of its state, unless it was removed.
    pub(super) server: Option<&'a Server>,
    pub(super) state: Option<&'a mut NodeCauses>,
    pub(super) past: &'a mut PastEvents,
    pub(super) rules: &'a BTreeMap<Rule, CauseRef>,
    /// The placeholder for events before the replay.
    pub(super) earlier: Option<&'a CauseRef>,
}

impl<'a> NoteTracer<'a> {
    /// Adds the note, and returns its causal event.
    pub(super) fn trace(mut self) -> CauseRef {
        match *self.note {
            Note::AskedForPreVotes { .. }
            | Note::StoodForElection { .. }
            | Note::Voted { .. }
            | Note::GaveVote { .. }
            | Note::CountedVote { .. }
            | Note::BecameLeader { .. }
            | Note::SteppedDown { .. } => self.add_election(),
            Note::AskedToStand { .. } | Note::TransferBegan { .. } | Note::TransferEnded { .. } => {
                self.add_transfer()
            }
            Note::Proposed { position, .. } | Note::ProposedConfig { position, .. } => {
                self.add_proposal(position.index)
            }
            Note::Appended { first, last, .. } => self.add_entries(first, last),
            Note::Truncated { first, .. } => {
                let why = self.record(self.event.causes());
                self.update(|notes| {
                    notes.truncate(first);
                    notes.truncated = Some(Rc::clone(&why));
                });
                why
            }
            Note::Committed { .. } | Note::LearnedCommit { .. } => self.add_commit(),
            Note::Persisted { last } => self.add_fsync(last),
            Note::TookSnapshot { .. }
            | Note::SendsSnapshot { .. }
            | Note::InstalledSnapshot { .. } => self.add_snapshot(),
            Note::ChangeEnded { .. } => {
                let why = self.record(self.event.causes());
                self.update(|notes| notes.change_ended = Some(Rc::clone(&why)));
                why
            }
            Note::ConfirmedRead { .. }
            | Note::GaveUpSnapshot { .. }
            | Note::IgnoredAnswer { .. }
            | Note::AnsweredPreVote { .. }
            | Note::RefusedVote { .. }
            | Note::RefusedSnapshot { .. }
            | Note::Conflicted { .. }
            | Note::SteppedBack { .. } => self.record(self.event.causes()),
        }
    }

    /// Creates a causal event for the note.
    pub(super) fn record(&self, causes: Vec<CauseRef>) -> CauseRef {
        self.event.record_fact(FactKind::Server(self.id, self.note.clone()), causes)
    }

    /// Changes the causes of the node's state, unless the node was removed.
    pub(super) fn update(&mut self, change: impl FnOnce(&mut NodeCauses)) {
        if let Some(notes) = &mut self.state {
            change(notes);
        }
    }

    /// The node, if it is up.
    pub(super) fn node(&self) -> Option<&'a Node> {
        self.server?.node()
    }
}
