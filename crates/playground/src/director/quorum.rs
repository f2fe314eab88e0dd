//! Finds out which nodes can reach a majority.

use kvorum_raft::{Node, NodeId, QuorumCount, Rule, majority};
use kvorum_sim::cluster::{Cluster, Server, Status};

pub(super) fn status(cluster: &Cluster, node: NodeId) -> Status {
    cluster.server(node).map_or(Status::Down, Server::status)
}

/// Whether `other` runs, and can exchange messages with `node`.
pub(crate) fn reaches(cluster: &Cluster, node: NodeId, other: NodeId) -> bool {
    let network = cluster.network();
    status(cluster, other) == Status::Running
        && !network.is_cut(node, other)
        && !network.is_cut(other, node)
}

/// Counts the voters that a node reaches, including itself.
pub(super) fn reach(cluster: &Cluster, node: &Node) -> QuorumCount {
    node.agreement_of(|voter| reaches(cluster, node.id(), voter)).half_that_lacks_most()
}

pub(super) fn has_majority(cluster: &Cluster, node: &Node) -> bool {
    reach(cluster, node).lacks() == 0
}

/// The reach of a voter that has a majority or, if none has, of the one that is closest to it.
pub(super) fn best_reach(cluster: &Cluster) -> QuorumCount {
    let voters = cluster.members().voters();
    let mut best = QuorumCount { agree: 0, needed: majority(voters), of: voters.len() };
    for node in cluster.running_nodes().filter(|node| node.config().is_voter(node.id())) {
        let count = reach(cluster, node);
        if count.lacks() == 0 {
            return count;
        }
        if count.agree > best.agree {
            best = count;
        }
    }
    best
}

/// The latest leader, if it reaches a majority.
pub(super) fn working_leader(cluster: &Cluster) -> Option<&Node> {
    let leader = cluster.server(cluster.leader()?)?.node()?;
    has_majority(cluster, leader).then_some(leader)
}

/// A leader that can't reach a majority but won't step down, because check-quorum is off.
pub(super) fn stranded_leader(cluster: &Cluster) -> Option<&Node> {
    if cluster.settings().rules.on(Rule::CheckQuorum) {
        return None;
    }
    cluster.running_nodes().find(|node| node.is_leader() && !has_majority(cluster, node))
}

pub(super) fn majority_exists(cluster: &Cluster) -> bool {
    best_reach(cluster).lacks() == 0
}

pub(super) fn has_cuts(cluster: &Cluster) -> bool {
    cluster.network().cuts().next().is_some()
}

/// The repair that brings a cluster without a majority closer to one.
pub(super) fn remedy(cluster: &Cluster) -> &'static str {
    let voters = cluster.members().voters();
    let count = |wanted| voters.iter().filter(|voter| status(cluster, **voter) == wanted).count();
    if count(Status::Running) >= majority(voters) {
        "Heal the network."
    } else if count(Status::Down) > 0 {
        "Restart a node."
    } else {
        "Resume a node."
    }
}
