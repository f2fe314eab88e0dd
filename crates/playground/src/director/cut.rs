//! The partition that *Cut* makes.

use std::rc::Rc;

use kvorum_raft::NodeId;

use crate::view::{NodeView, RoleView, Status};

/// Whether a node counts for a majority when it runs.
pub(super) fn is_voter(node: &NodeView) -> bool {
    !matches!(node.role, Some(RoleView::Joining | RoleView::Learner))
}

/// Two sides. The first is the largest minority of voters: the leader, or another running node
/// while none leads; then the nodes that don't run, so that the other side can elect a leader; then
/// the next ones on the ring.
pub fn partition(nodes: &[Rc<NodeView>], leader: Option<NodeId>) -> Vec<Vec<NodeId>> {
    let voters = || nodes.iter().filter(|node| is_voter(node));
    let runs = |node: &&Rc<NodeView>| node.status == Status::Running;
    let first = leader.or(voters().find(runs).map(|node| node.id));
    let ring = voters().filter(|node| Some(node.id) > first).chain(voters());
    let candidates = voters().filter(|node| !runs(node)).chain(ring).map(|node| node.id);
    let (size, mut minority) = ((voters().count().saturating_sub(1) / 2).max(1), Vec::new());
    for node in first.into_iter().chain(candidates) {
        if minority.len() < size && !minority.contains(&node) {
            minority.push(node);
        }
    }
    let (minority, others) = nodes.iter().map(|node| node.id).partition(|id| minority.contains(id));
    vec![minority, others]
}

#[cfg(test)]
mod tests {
    use super::{NodeId, NodeView, Rc, RoleView, Status, partition};

    #[test]
    fn the_leader_or_a_running_node_is_cut_off_and_the_others_can_elect() {
        let minority = |count: u32, leader: Option<u32>, down: u32, joining: u32| {
            let node = |id| {
                let status = if id == down { Status::Down } else { Status::Running };
                let role = (id == joining).then_some(RoleView::Joining);
                Rc::new(NodeView { role, ..NodeView::blank(NodeId(id), status) })
            };
            let nodes: Vec<_> = (1..=count).map(node).collect();
            let sides = partition(&nodes, leader.map(NodeId));
            assert_eq!(sides.concat().len(), nodes.len());
            sides[0].iter().map(|node| node.0).collect::<Vec<_>>()
        };
        assert_eq!(minority(5, Some(3), 0, 0), [3, 4]);
        assert_eq!(minority(5, Some(5), 0, 0), [1, 5]);
        assert_eq!(minority(5, Some(3), 1, 0), [1, 3]);
        assert_eq!(minority(6, None, 1, 0), [1, 2]);
        assert_eq!(minority(6, Some(5), 0, 6), [1, 5]);
        assert_eq!(minority(2, Some(2), 1, 0), [2]);
    }
}
