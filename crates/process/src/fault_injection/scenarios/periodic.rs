//! Imitates Maelstrom's `--nemesis partition`, which splits and heals the network at random times.

use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::Action;

use crate::fault_injection::nemesis::Nemesis;

/// Alternates between a partition and a healed network until the fault phase ends. The first
/// partition starts right away, and the network is healed when this returns.
pub(super) async fn inject_partitions(nemesis: &Nemesis<'_>, mean_interval: Duration) {
    // Each interval is between zero and twice the mean.
    let interval = || mean_interval * nemesis.draw(0..=2_000) as u32 / 1_000;
    loop {
        if nemesis.can_inject(Fault::PARTITION) {
            nemesis.perform_as_one_fault(Fault::PARTITION, random_partition(nemesis)).await;
        }
        nemesis.sleep_for(interval()).await;
        nemesis.clear_faults().await;
        nemesis.sleep_for(interval()).await;
        if !nemesis.has_time_left() {
            return;
        }
    }
}

/// Returns the actions for one of four kinds of partition: a ring of overlapping majorities, or a
/// split that cuts off half of the nodes, less than a third of them, or a single node.
fn random_partition(nemesis: &Nemesis<'_>) -> Vec<Action> {
    let mut nodes = nemesis.shuffled_nodes(None);
    let count = nodes.len();
    let side_size = match nemesis.draw(0..=3) {
        0 if count > 3 => return ring_of_majorities(&nodes),
        1 => count / 2,
        2 => ((count - 1) / 3).max(1),
        _ => 1,
    };
    nodes.truncate(side_size);
    vec![nemesis.partition_off(nodes)]
}

/// Cuts links so that each node reaches just enough of its nearest neighbors in `ring` to form a
/// majority. As a result, no two nodes see the same majority.
fn ring_of_majorities(ring: &[NodeId]) -> Vec<Action> {
    let count = ring.len();
    let neighbors_per_side = (count / 2).div_ceil(2);

    let mut cuts = Vec::new();
    for (index, &from) in ring.iter().enumerate() {
        for distance in neighbors_per_side + 1..count - neighbors_per_side {
            cuts.push(Action::Cut { from, to: ring[(index + distance) % count] });
        }
    }
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_a_ring_each_node_reaches_a_majority_but_not_all() {
        for count in 4..=25 {
            let cuts = ring_of_majorities(&(1..=count).map(NodeId).collect::<Vec<_>>());

            for from in (1..=count).map(NodeId) {
                let is_reachable = |to: &NodeId| !cuts.contains(&Action::Cut { from, to: *to });
                let reached = (1..=count).map(NodeId).filter(is_reachable).count() as u32;
                assert!(count / 2 < reached && reached < count, "{reached} of {count}");
            }
        }
    }
}
