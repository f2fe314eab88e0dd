//! Follows the leaders through the facts, since a fact such as "n1 is killed" doesn't say that n1
//! led.

use kvorum_raft::{Index, NodeId, Note};
use kvorum_sim::cluster::{Cluster, FactKind, Fault, RaftChange, RoleKind};

/// The meaning of a fact that only earlier facts reveal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Significance {
    Ordinary,
    LeaderDied,
    /// The committed entry is the no-op with which the leader opened its term.
    NoOpCommitted,
}

/// The nodes that consider themselves leaders. There are several until a deposed one hears of its
/// successor.
#[derive(Clone, Debug, Default)]
pub(super) struct Leaders(Vec<Leader>);

#[derive(Clone, Copy, Debug)]
struct Leader {
    id: NodeId,
    no_op: Option<Index>,
}

impl Leaders {
    pub(super) fn of(cluster: &Cluster) -> Self {
        let leaders = cluster.servers().filter(|server| server.leads().is_some());
        Self(leaders.map(|server| Leader { id: server.id(), no_op: None }).collect())
    }

    /// Takes the next fact into account, and returns its significance.
    pub(super) fn note(&mut self, fact: &FactKind) -> Significance {
        match *fact {
            FactKind::Server(id, Note::BecameLeader { .. })
            | FactKind::Shifted(id, RaftChange::Became { stance: RoleKind::Leader, .. }) => {
                self.remove(id);
                self.0.push(Leader { id, no_op: None });
            }
            FactKind::Server(id, Note::Proposed { position, noop: true }) => {
                if let Some(leader) = self.0.iter_mut().find(|leader| leader.id == id) {
                    leader.no_op = Some(position.index);
                }
            }
            FactKind::Server(id, Note::Committed { last, .. })
                if self.0.iter().any(|leader| leader.id == id && leader.no_op == Some(last)) =>
            {
                return Significance::NoOpCommitted;
            }
            FactKind::Server(id, Note::SteppedDown { .. })
            | FactKind::Shifted(id, RaftChange::Became { .. })
            | FactKind::SwitchedOff(id) => {
                self.remove(id);
            }
            FactKind::Failed(id, _)
            | FactKind::Fault(
                Fault::Killed { node: id, .. }
                | Fault::Wiped(id)
                | Fault::Stopped { node: id, .. }
                | Fault::Ended { node: id, .. },
            ) => {
                return self
                    .remove(id)
                    .map_or(Significance::Ordinary, |_| Significance::LeaderDied);
            }
            _ => {}
        }
        Significance::Ordinary
    }

    fn remove(&mut self, id: NodeId) -> Option<Leader> {
        let place = self.0.iter().position(|leader| leader.id == id)?;
        Some(self.0.swap_remove(place))
    }
}

#[cfg(test)]
mod tests {
    use crate::tests::driver::play_script;

    const ELECTED: &str = "cluster 5 seed 1\ntimeout n1\nwait leader\n";

    #[test]
    fn only_the_death_of_a_leader_is_a_headline() {
        let script = format!("{ELECTED}kill n2\nkill n1\nrestart n1\nkill n1\n");
        let playground = play_script(&script);
        let deaths = playground.sentences(0).filter(|sentence| sentence.text.contains("is killed"));
        assert_eq!(
            deaths.map(|sentence| sentence.headline).collect::<Vec<_>>(),
            [false, true, false]
        );
    }

    #[test]
    fn a_committed_no_op_is_not_mistaken_for_data() {
        let playground = play_script(&format!("{ELECTED}wait 200ms\nset a one\n"));
        let plain = playground.sentences(0).map(|sentence| sentence.plain);
        assert_eq!(
            plain.filter(|sentence| sentence.starts_with("Entry")).collect::<Vec<_>>(),
            [
                "Entry 1, the leader's no-op, is on 3 of 5 disks, so it's committed. It doesn't \
                 change any keys.",
                "Entry 2 is committed now that 3 of 5 nodes have it on disk, so it can no longer \
                 be lost."
            ]
        );
    }
}
