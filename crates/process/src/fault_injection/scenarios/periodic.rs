//! Maelstrom's `--nemesis partition`: partitions and whole networks alternate, at random intervals.

use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::Action;

use crate::fault_injection::nemesis::Nemesis;

/// Plays partitions until the fault phase ends, the first one at once. The network is healed on
/// return.
pub(super) async fn play(nemesis: &Nemesis<'_>, mean_interval: Duration) {
    let interval = || mean_interval * nemesis.draw(0..=2_000) as u32 / 1_000;
    loop {
        if nemesis.may(Fault::PARTITION) {
            nemesis.act_as_one(Fault::PARTITION, partition(nemesis)).await;
        }
        nemesis.rest_for(interval()).await;
        nemesis.restore().await;
        nemesis.rest_for(interval()).await;
        if !nemesis.has_time() {
            return;
        }
    }
}

/// Cuts off one node, less than a third, or half of the nodes, or leaves a ring of majorities.
fn partition(nemesis: &Nemesis<'_>) -> Vec<Action> {
    let mut nodes = nemesis.shuffled(None);
    let count = nodes.len();
    nodes.truncate(match nemesis.draw(0..=3) {
        0 if count > 3 => return ring_of_majorities(&nodes),
        1 => count / 2,
        2 => ((count - 1) / 3).max(1),
        _ => 1,
    });
    vec![nemesis.partition_off(nodes)]
}

/// Each node keeps just enough of its nearest neighbors in the ring for a majority, so no two have
/// the same one.
fn ring_of_majorities(ring: &[NodeId]) -> Vec<Action> {
    let (count, reach) = (ring.len(), (ring.len() / 2).div_ceil(2));
    let cuts_from = |place: usize| {
        let cut = move |step| Action::Cut { from: ring[place], to: ring[(place + step) % count] };
        (reach + 1..count - reach).map(cut)
    };
    (0..count).flat_map(cuts_from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_a_ring_each_node_reaches_a_majority_but_not_all() {
        for count in 4..=25 {
            let cuts = ring_of_majorities(&(1..=count).map(NodeId).collect::<Vec<_>>());
            for from in (1..=count).map(NodeId) {
                let is_whole = |to: &NodeId| !cuts.contains(&Action::Cut { from, to: *to });
                let reached = (1..=count).map(NodeId).filter(is_whole).count() as u32;
                assert!(count / 2 < reached && reached < count, "{reached} of {count}");
            }
        }
    }
}
