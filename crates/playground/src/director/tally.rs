//! Counts the votes or confirmations that a node collects, up to the majority.

use kvorum_determinism::time::Time;
use kvorum_raft::{Node, NodeId, Note, Payload, QuorumCount, Role};
use kvorum_sim::cluster::{Cluster, FactKind};

use super::quorum;

/// The count on the card of a candidate, or of a leader with an open write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    pub node: NodeId,
    pub kind: TallyKind,
    /// At most `needed`.
    pub count: usize,
    pub needed: usize,
    /// The number of voters.
    pub of: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TallyKind {
    Votes,
    Confirmations,
}

impl Tally {
    fn new(node: NodeId, kind: TallyKind, QuorumCount { agree, needed, of }: QuorumCount) -> Self {
        Self { node, kind, count: agree.min(needed), needed, of }
    }

    pub fn is_reached(self) -> bool {
        self.count == self.needed
    }

    /// The tally that this fact completes.
    pub(super) fn reached_by(cluster: &Cluster, fact: &FactKind) -> Option<Self> {
        match *fact {
            FactKind::Server(node, Note::BecameLeader { votes, .. }) => {
                Some(Self::new(node, TallyKind::Votes, votes.new))
            }
            FactKind::Server(node, Note::Committed { last, copies, .. }) => {
                let entry = cluster.server(node)?.node()?.log().get(last)?;
                is_counted(cluster, &entry.payload)
                    .then(|| Self::new(node, TallyKind::Confirmations, copies.new))
            }
            _ => None,
        }
    }
}

/// The open tallies, and the one that was `reached` last if that was a moment ago.
pub(super) fn tallies(cluster: &Cluster, reached: Option<(Time, Tally)>) -> Vec<Tally> {
    let moment = cluster.settings().election_timeout_min / 2;
    let reached = reached.filter(|(at, _)| cluster.now() < *at + moment).map(|(_, tally)| tally);
    let tally = |node: &Node| {
        // A leader that was cut off since would seem to have a majority.
        let is_current = |tally: &Tally| {
            tally.node == node.id()
                && tally.is_reached()
                && node.is_leader()
                && quorum::has_majority(cluster, node)
        };
        open(cluster, node).or(reached.filter(is_current))
    };
    cluster.running_nodes().filter_map(tally).collect()
}

/// No-op entries are not counted, nor the writes of a workload, which are too many to follow.
fn is_counted(cluster: &Cluster, payload: &Payload) -> bool {
    cluster.workload().is_none() && *payload != Payload::Noop
}

fn open(cluster: &Cluster, node: &Node) -> Option<Tally> {
    let id = node.id();
    match node.role() {
        Role::Candidate(candidate) if !candidate.is_pre_vote() => {
            let (count, needed) = node.tally()?;
            let of = node.agreement_of(|_| true).half_that_lacks_most().of;
            Some(Tally { node: id, kind: TallyKind::Votes, count, needed, of })
        }
        Role::Leader(leader) => {
            let last = node.log().last_index().filter(|last| Some(*last) > node.commit_index())?;
            let copies = node.agreement_of(|voter| match leader.followers().get(&voter) {
                Some(follower) => follower.match_index >= Some(last),
                None => voter == id && node.durable_index() >= Some(last),
            });
            // No number of confirmations commits an entry of an earlier term (paper 5.4.2).
            let entry = node.log().get(last).filter(|entry| entry.term == node.current_term())?;
            is_counted(cluster, &entry.payload)
                .then(|| Tally::new(id, TallyKind::Confirmations, copies.half_that_lacks_most()))
        }
        _ => None,
    }
}
