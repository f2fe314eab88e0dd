//! An index of when each node changed its role, vote or status. Searches for causes start from
//! these positions.

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::{Index, NodeId, Note};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{FactKind, Fault};

/// The maximum number of changes that are kept; enough for more than an hour of a quiet cluster.
const MAX_CHANGES: usize = 10_000;

/// A kind of change at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeChange {
    /// It was created or restarted.
    Started,
    Role,
    /// It started an election, which changes both its role and its vote.
    Stands,
    Vote,
    /// It stopped, paused or resumed.
    Status,
    Transfer,
    /// Its log was truncated; this was the last deleted entry.
    Truncated(Index),
    Installed,
}

impl NodeChange {
    fn of(what: &FactKind) -> Option<(NodeId, Self)> {
        Some(match what {
            FactKind::Server(node, note) => {
                let change = match note {
                    Note::AskedForPreVotes { .. }
                    | Note::BecameLeader { .. }
                    | Note::SteppedDown { .. } => Self::Role,
                    Note::StoodForElection { .. } => Self::Stands,
                    Note::Voted { .. } => Self::Vote,
                    Note::AskedToStand { .. } | Note::TransferBegan { .. } => Self::Transfer,
                    Note::Truncated { last, .. } => Self::Truncated(*last),
                    Note::InstalledSnapshot { .. } => Self::Installed,
                    _ => return None,
                };
                (*node, change)
            }
            FactKind::Started(node)
            | FactKind::Fault(Fault::Restarted { node, .. } | Fault::Relaunched { node, .. }) => {
                (*node, Self::Started)
            }
            FactKind::SwitchedOff(node)
            | FactKind::Fault(
                Fault::Killed { node, .. }
                | Fault::Wiped(node)
                | Fault::Stopped { node, .. }
                | Fault::Ended { node, .. }
                | Fault::Paused(node)
                | Fault::Resumed(node),
            ) => (*node, Self::Status),
            _ => return None,
        })
    }

    /// Whether this changes the node's role.
    pub(crate) fn is_role(self) -> bool {
        matches!(self, Self::Started | Self::Role | Self::Stands)
    }

    /// Whether this may change the node's vote.
    pub(crate) fn is_vote(self) -> bool {
        matches!(self, Self::Started | Self::Stands | Self::Vote)
    }
}

/// The changes of all nodes of a branch, the oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeChanges {
    changes: VecDeque<(RunPosition, NodeId, NodeChange)>,
    forgotten: bool,
}

impl NodeChanges {
    /// Adds a fact that was reported at this position, if it is such a change.
    pub(crate) fn note(&mut self, position: RunPosition, what: &FactKind) {
        let Some((node, change)) = NodeChange::of(what) else { return };
        self.forgotten |= self.changes.len() == MAX_CHANGES;
        push_bounded(&mut self.changes, (position, node, change), MAX_CHANGES);
    }

    /// The changes up to a position.
    pub(crate) fn until(&self, end: RunPosition) -> Self {
        let changes = self.changes.iter().take_while(|(position, ..)| *position <= end);
        Self { changes: changes.copied().collect(), forgotten: self.forgotten }
    }

    /// The changes of a node up to a position, the latest first.
    pub(crate) fn of(
        &self,
        node: NodeId,
        end: RunPosition,
    ) -> impl Iterator<Item = (RunPosition, NodeChange)> {
        let first_after = self.changes.partition_point(|(position, ..)| *position <= end);
        let ours = self.changes.range(..first_after).rev().filter(move |(_, of, _)| *of == node);
        ours.map(|(position, _, change)| (*position, *change))
    }

    /// The position of a node's last matching change up to `end`. Without one, the beginning of the
    /// branch, or `None` if old changes were dropped.
    pub(crate) fn last(
        &self,
        node: NodeId,
        end: RunPosition,
        wanted: impl Fn(NodeChange) -> bool,
    ) -> Option<RunPosition> {
        let last = self.of(node, end).find(|(_, change)| wanted(*change));
        last.map(|(position, _)| position).or_else(|| (!self.forgotten).then(RunPosition::default))
    }
}
