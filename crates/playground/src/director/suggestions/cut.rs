//! Chooses the two sides when the user splits the network with one click.

use std::rc::Rc;

use kvorum_raft::NodeId;

use crate::view::{NodeView, RoleView, Status};

/// Whether a node counts toward a majority when it's running.
pub(crate) fn is_voter(node: &NodeView) -> bool {
    !matches!(node.role, Some(RoleView::Joining | RoleView::Learner))
}

/// Splits the nodes into two sides. The first is the largest possible minority of the voters, and
/// includes the leader if there is one. The second has all the other nodes.
pub fn partition(nodes: &[Rc<NodeView>], leader: Option<NodeId>) -> Vec<Vec<NodeId>> {
    let chosen = choose_minority(nodes, leader);
    let (minority, others) = nodes.iter().map(|node| node.id).partition(|id| chosen.contains(id));
    vec![minority, others]
}

/// Picks the voters to cut off, starting with the leader, or with a running voter if there's no
/// leader.
fn choose_minority(nodes: &[Rc<NodeView>], leader: Option<NodeId>) -> Vec<NodeId> {
    let voters = || nodes.iter().filter(|node| is_voter(node));
    let is_running = |node: &&Rc<NodeView>| node.status == Status::Running;
    let size = (voters().count().saturating_sub(1) / 2).max(1);
    let first = leader.or(voters().find(is_running).map(|node| node.id));

    // Stopped nodes come next, so that the other side can still elect a leader. Any remaining
    // places go to the nodes that follow the first one around the ring.
    let stopped = voters().filter(|node| !is_running(node));
    let around_ring = voters().filter(|node| Some(node.id) > first).chain(voters());
    let others = stopped.chain(around_ring).map(|node| node.id);

    let mut minority = Vec::new();
    for node in first.into_iter().chain(others) {
        if minority.len() < size && !minority.contains(&node) {
            minority.push(node);
        }
    }
    minority
}

#[cfg(test)]
mod tests {
    use super::{NodeId, NodeView, Rc, RoleView, Status, partition};

    /// Partitions `count` nodes and returns the smaller side. `down` and `joining` each name one
    /// node that's in that state.
    fn minority(
        count: u32,
        leader: Option<u32>,
        down: Option<u32>,
        joining: Option<u32>,
    ) -> Vec<u32> {
        let node = |id| {
            let status = if Some(id) == down { Status::Down } else { Status::Running };
            let role = (Some(id) == joining).then_some(RoleView::Joining);
            Rc::new(NodeView { role, ..NodeView::blank(NodeId(id), status) })
        };
        let nodes: Vec<_> = (1..=count).map(node).collect();

        let sides = partition(&nodes, leader.map(NodeId));
        assert_eq!(sides.concat().len(), nodes.len());
        sides[0].iter().map(|node| node.0).collect()
    }

    #[test]
    fn the_leader_is_cut_off_with_the_next_node_around_the_ring() {
        assert_eq!(minority(5, Some(3), None, None), [3, 4]);
        assert_eq!(minority(5, Some(5), None, None), [1, 5]);
    }

    #[test]
    fn a_stopped_node_joins_the_minority_so_that_the_majority_can_elect() {
        assert_eq!(minority(5, Some(3), Some(1), None), [1, 3]);
    }

    #[test]
    fn without_a_leader_the_first_running_node_is_cut_off() {
        assert_eq!(minority(6, None, Some(1), None), [1, 2]);
    }

    #[test]
    fn a_joining_node_is_skipped_when_choosing_the_minority() {
        assert_eq!(minority(6, Some(5), None, Some(6)), [1, 5]);
    }

    #[test]
    fn the_leader_of_two_nodes_is_cut_off_alone() {
        assert_eq!(minority(2, Some(2), Some(1), None), [2]);
    }
}
