//! An index of when each node changed its role, vote, or status. When the user asks why a node is
//! in some state, the search for causes starts from these positions.

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::{Index, NodeId, Note};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{FactKind, Fault};

/// Enough for more than an hour of a quiet cluster.
const MAX_CHANGES: usize = 10_000;

/// A kind of change to a node's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeChange {
    /// The node was created or restarted.
    Started,
    Role,
    /// The node started an election, which changes both its role and its vote.
    StartedElection,
    Vote,
    /// The node stopped, paused, or resumed.
    Status,
    /// The node took part in a leadership transfer.
    Transfer,
    /// The node's log was truncated. Holds the index of the last entry that was deleted.
    Truncated(Index),
    /// The node installed a snapshot.
    InstalledSnapshot,
}

impl NodeChange {
    /// Returns the node that a fact affects and how it changed, if the index tracks such facts.
    fn from_fact(fact: &FactKind) -> Option<(NodeId, Self)> {
        match fact {
            FactKind::Server(node, note) => Some((*node, Self::from_note(note)?)),
            FactKind::Started(node)
            | FactKind::Fault(Fault::Restarted { node, .. } | Fault::Relaunched { node, .. }) => {
                Some((*node, Self::Started))
            }
            FactKind::SwitchedOff(node)
            | FactKind::Fault(
                Fault::Killed { node, .. }
                | Fault::Wiped(node)
                | Fault::Stopped { node, .. }
                | Fault::Ended { node, .. }
                | Fault::Paused(node)
                | Fault::Resumed(node),
            ) => Some((*node, Self::Status)),
            _ => None,
        }
    }

    /// Classifies a note from the built-in Raft, or returns `None` if the index doesn't track it.
    fn from_note(note: &Note) -> Option<Self> {
        match note {
            Note::AskedForPreVotes { .. }
            | Note::BecameLeader { .. }
            | Note::SteppedDown { .. } => Some(Self::Role),
            Note::StoodForElection { .. } => Some(Self::StartedElection),
            Note::Voted { .. } => Some(Self::Vote),
            Note::AskedToStand { .. } | Note::TransferBegan { .. } => Some(Self::Transfer),
            Note::Truncated { last, .. } => Some(Self::Truncated(*last)),
            Note::InstalledSnapshot { .. } => Some(Self::InstalledSnapshot),
            _ => None,
        }
    }

    /// Whether this changes the node's role.
    pub(crate) fn is_role(self) -> bool {
        matches!(self, Self::Started | Self::Role | Self::StartedElection)
    }

    /// Whether this may change the node's vote.
    pub(crate) fn is_vote(self) -> bool {
        matches!(self, Self::Started | Self::StartedElection | Self::Vote)
    }
}

/// The most recent changes to all nodes on a branch.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeChanges {
    /// Oldest first.
    records: VecDeque<ChangeRecord>,
    /// Whether older records were dropped to stay within [`MAX_CHANGES`].
    is_truncated: bool,
}

#[derive(Clone, Copy, Debug)]
struct ChangeRecord {
    position: RunPosition,
    node: NodeId,
    change: NodeChange,
}

impl NodeChanges {
    /// Records a fact that was reported at `position`, if it describes a [`NodeChange`].
    pub(crate) fn record(&mut self, position: RunPosition, fact: &FactKind) {
        let Some((node, change)) = NodeChange::from_fact(fact) else { return };

        if self.records.len() == MAX_CHANGES {
            self.is_truncated = true;
        }
        push_bounded(&mut self.records, ChangeRecord { position, node, change }, MAX_CHANGES);
    }

    /// Returns a copy without the changes that came after `end`.
    pub(crate) fn until(&self, end: RunPosition) -> Self {
        let records = self.records.iter().take_while(|record| record.position <= end);
        Self { records: records.copied().collect(), is_truncated: self.is_truncated }
    }

    /// Lists a node's changes up to and including `end`, newest first.
    pub(crate) fn of(
        &self,
        node: NodeId,
        end: RunPosition,
    ) -> impl Iterator<Item = (RunPosition, NodeChange)> {
        let count = self.records.partition_point(|record| record.position <= end);
        let newest_first = self.records.range(..count).rev();
        newest_first
            .filter(move |record| record.node == node)
            .map(|record| (record.position, record.change))
    }

    /// Finds the position of a node's last matching change up to `end`. If there wasn't one,
    /// returns the start of the branch. Returns `None` if the change may have been dropped from the
    /// index.
    pub(crate) fn last(
        &self,
        node: NodeId,
        end: RunPosition,
        is_match: impl Fn(NodeChange) -> bool,
    ) -> Option<RunPosition> {
        match self.of(node, end).find(|(_, change)| is_match(*change)) {
            Some((position, _)) => Some(position),
            None if self.is_truncated => None,
            None => Some(RunPosition::default()),
        }
    }
}
