//! The members of an observed cluster, as a client needs them: who leads, who answers, and where.

pub use kvorum_playground::view::NO_ENDPOINT;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Status;

use crate::cluster::Cluster;
use crate::format::Health;

#[derive(Clone, Copy, Debug)]
pub struct MemberState<'a> {
    pub node: NodeId,
    /// The leader that it knows.
    pub leader: Option<NodeId>,
    /// Whether it runs and can be reached.
    pub answers: bool,
    pub health: Option<&'a Health>,
}

impl<'a> MemberState<'a> {
    /// Its address, unless only the other members have named that.
    pub fn endpoint(&self) -> Option<&'a str> {
        let health = self.health.filter(|health| !health.is_unasked())?;
        Some(&health.url)
    }
}

impl Health {
    /// Version 1 of traces has no field for a member that Kvorum does not ask, only this text.
    pub(crate) fn is_unasked(&self) -> bool {
        self.problem.as_deref() == Some(NO_ENDPOINT)
    }
}

pub fn one(cluster: &Cluster, node: NodeId) -> Option<MemberState<'_>> {
    let member = cluster.members.get(&node)?;
    let answers = member.status == Status::Running && !member.is_silent();
    Some(MemberState { node, leader: member.leader, answers, health: member.health.as_deref() })
}

pub fn all(cluster: &Cluster) -> impl Iterator<Item = MemberState<'_>> {
    cluster.members.keys().filter_map(|node| one(cluster, *node))
}

/// The leader. Among endpoints it may be one that only its followers tell of.
pub fn leader(cluster: &Cluster) -> Option<NodeId> {
    if !cluster.system().is_endpoints() {
        return cluster.leader();
    }
    let informed = cluster.members.values().filter(|member| member.leader.is_some());
    informed.max_by_key(|member| (member.term, member.is_leader()))?.leader
}
