//! Finds out which nodes can reach a majority.

use kvorum_raft::{Node, NodeId, QuorumCount, Rule, majority};
use kvorum_sim::cluster::{Cluster, Machine, Status};

/// A node's status. A node that isn't in the cluster counts as down.
pub(crate) fn status(cluster: &Cluster, node: NodeId) -> Status {
    cluster.machine(node).map_or(Status::Down, Machine::status)
}

/// Whether `other` is running and can exchange messages with `node` in both directions.
pub fn reaches(cluster: &Cluster, node: NodeId, other: NodeId) -> bool {
    let network = cluster.network();
    status(cluster, other) == Status::Running
        && !network.is_cut(node, other)
        && !network.is_cut(other, node)
}

/// Counts the voters that a node can reach, including itself. In a joint configuration, this is the
/// count for the set of voters that's further from a majority.
pub(crate) fn reach(cluster: &Cluster, node: &Node) -> QuorumCount {
    node.agreement_of(|voter| reaches(cluster, node.id(), voter)).half_that_lacks_most()
}

pub(crate) fn has_majority(cluster: &Cluster, node: &Node) -> bool {
    reach(cluster, node).lacks() == 0
}

/// Counts the voters that the best-connected running voter can reach. The search stops at the first
/// one that can reach a majority.
pub(crate) fn best_reach(cluster: &Cluster) -> QuorumCount {
    let (config_index, config) = cluster.committed_config();
    let voters = config.voters();
    let mut best = QuorumCount { agree: 0, needed: majority(voters), of: voters.len() };

    for node in cluster.running_nodes().filter(|node| node.config().is_voter(node.id())) {
        // A node that has missed a committed membership change would count the wrong voters.
        let count = if node.log().last_index() < config_index {
            let agree = voters.iter().filter(|voter| reaches(cluster, node.id(), **voter)).count();
            QuorumCount { agree, needed: majority(voters), of: voters.len() }
        } else {
            reach(cluster, node)
        };
        if count.lacks() == 0 {
            return count;
        }
        if count.agree > best.agree {
            best = count;
        }
    }
    best
}

/// Whether a majority of the voters is in a later term than this node. That's always the case once
/// a later term has had a leader, and it doesn't change when that leader stops.
pub(crate) fn is_outdated(cluster: &Cluster, node: NodeId) -> bool {
    let term_of = |id| {
        let machine = cluster.machine(id)?;
        Some(machine.node().map_or(machine.disk().durable().current_term, Node::current_term))
    };

    let term = term_of(node);
    let voters = cluster.members().voters();
    voters.iter().filter(|voter| term_of(**voter) > term).count() >= majority(voters)
}

/// The running leader with the highest term, unless it's an old leader.
pub(crate) fn current_leader(cluster: &Cluster) -> Option<&Node> {
    let leader = cluster.leader().filter(|leader| !is_outdated(cluster, *leader))?;
    cluster.machine(leader)?.node()
}

/// The current leader, provided that it can reach a majority.
pub fn working_leader(cluster: &Cluster) -> Option<&Node> {
    let leader = current_leader(cluster)?;
    has_majority(cluster, leader).then_some(leader)
}

/// A leader that can't reach a majority but doesn't give up, because check-quorum is off.
pub(crate) fn stranded_leader(cluster: &Cluster) -> Option<&Node> {
    if cluster.settings().rules.on(Rule::CheckQuorum) {
        return None;
    }
    cluster.running_nodes().find(|node| node.is_leader() && !has_majority(cluster, node))
}

pub fn majority_exists(cluster: &Cluster) -> bool {
    best_reach(cluster).lacks() == 0
}

pub fn has_cuts(cluster: &Cluster) -> bool {
    cluster.network().cuts().next().is_some()
}

/// Tells the user what to do to bring a cluster without a majority closer to having one.
pub(crate) fn repair_hint(cluster: &Cluster) -> &'static str {
    let voters = cluster.members().voters();
    let voters_with_status =
        |wanted| voters.iter().filter(|voter| status(cluster, **voter) == wanted).count();

    if voters_with_status(Status::Running) >= majority(voters) {
        "Heal the network."
    } else if voters_with_status(Status::Down) > 0 {
        "Restart a node."
    } else {
        "Resume a node."
    }
}
