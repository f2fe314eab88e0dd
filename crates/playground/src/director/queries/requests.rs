//! Finds how far a request has gotten, and checks whether a node has its entry.

use kvorum_raft::{Log, Node, NodeId, Position};
use kvorum_sim::cluster::{Cluster, Hop, Machine, Operation, RequestTrace, Status};

/// The request's hops, newest first, except for redirects from nodes that the client has stopped
/// waiting for. An old leader sends those when it steps down, and the client ignores them.
pub(crate) fn hops_newest_first(request: &RequestTrace) -> impl Iterator<Item = Hop> {
    let hops = &request.hops;
    hops.iter().enumerate().rev().filter_map(|(index, &(_, hop))| {
        let earlier_hops = hops[..index].iter().rev().map(|(_, hop)| *hop);
        match hop {
            Hop::Redirected { by, .. } if latest_target(earlier_hops) != Some(by) => None,
            _ => Some(hop),
        }
    })
}

pub(crate) fn last_hop(request: &RequestTrace) -> Option<Hop> {
    hops_newest_first(request).next()
}

/// Whether someone asked for this request, and its client isn't too frozen to act on the response.
pub(crate) fn is_awaited(cluster: &Cluster, request: &RequestTrace) -> bool {
    if request.actor_name.is_none() {
        return request.is_by_hand();
    }
    cluster.actor(request.client).is_some_and(|actor| actor.status == Status::Running)
}

/// Whether this is a watch that has reached a leader and is waiting for its key to change. Unlike
/// any other request, it's supposed to take a long time.
pub(crate) fn is_waiting_watch(request: &RequestTrace) -> bool {
    matches!(request.operation, Operation::Watch { .. })
        && request.hops.iter().any(|(_, hop)| matches!(hop, Hop::Confirming { .. }))
        && !matches!(request.hops.last(), Some((_, Hop::Answered { .. })))
}

/// The node to which the client has sent its latest attempt.
pub(crate) fn target(request: &RequestTrace) -> Option<NodeId> {
    latest_target(hops_newest_first(request))
}

/// The node to which the latest attempt among these hops was sent.
pub(crate) fn latest_target(mut newest_first: impl Iterator<Item = Hop>) -> Option<NodeId> {
    newest_first.find_map(|hop| match hop {
        Hop::Sent { to, .. } => Some(to),
        _ => None,
    })
}

pub(crate) fn has_entry(machine: &Machine, entry: Position) -> bool {
    log_of(machine).get(entry.index).is_some_and(|found| found.term == entry.term)
}

/// The log in a node's memory, or the one on its disk if the node is down.
pub(crate) fn log_of(machine: &Machine) -> &Log {
    machine.node().map_or(&machine.disk().durable().log, Node::log)
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_raft::NodeId;
    use kvorum_raft::store::{ClientId, Key};
    use kvorum_sim::cluster::{Consistency, Hop, Operation, RequestId, RequestTrace};

    use super::last_hop;

    /// Returns a read that timed out at n1, was sent to n2, and was then redirected by `node`.
    fn retried_read_redirected_by(node: NodeId) -> RequestTrace {
        let hops = [
            Hop::Sent { to: NodeId(1), attempt: 1 },
            Hop::TimedOut { attempt: 1 },
            Hop::Sent { to: NodeId(2), attempt: 2 },
            Hop::Redirected { by: node, leader: None },
        ];
        RequestTrace {
            id: RequestId(1),
            revision: None,
            client: ClientId::ONCE,
            actor_name: None,
            operation: Operation::Read {
                key: Key::new("city").unwrap(),
                consistency: Consistency::Linearizable,
            },
            hops: hops.map(|hop| (Time::ZERO, hop)).to_vec(),
            answer: None,
        }
    }

    #[test]
    fn a_redirect_from_the_latest_target_counts() {
        let request = retried_read_redirected_by(NodeId(2));

        assert_eq!(last_hop(&request), Some(Hop::Redirected { by: NodeId(2), leader: None }));
    }

    #[test]
    fn a_redirect_from_an_earlier_target_is_ignored() {
        let request = retried_read_redirected_by(NodeId(1));

        assert_eq!(last_hop(&request), Some(Hop::Sent { to: NodeId(2), attempt: 2 }));
    }
}
