//! Chooses the seed of a new cluster, so that its first election is easy to follow.

use kvorum_determinism::time::Time;
use kvorum_sim::cluster::{Cluster, ClusterConfig, Disk, Server};

/// The number of nodes that are started in the search. This bounds its time, since a large cluster
/// rarely has such a seed.
const MAX_STARTED_NODES: u32 = 1_000;

/// The first seed from `from` on whose first election has one candidate; `from` if none is near.
pub fn seed_with_one_candidate(nodes: u32, from: u64) -> u64 {
    let attempts = MAX_STARTED_NODES / nodes.max(1);
    let mut seeds = (0..attempts).map(|offset| from.wrapping_add(offset.into()));
    seeds.find(|seed| has_head_start(ClusterConfig { nodes, seed: *seed })).unwrap_or(from)
}

/// Whether the first candidate's RequestVote arrives before any other timer runs out.
fn has_head_start(config: ClusterConfig) -> bool {
    let cluster = Cluster::new(config);
    let ends = || cluster.servers().filter_map(Server::election_timer).map(|(_, end)| end);
    // A round of PreVote, the write of its own vote, and the request.
    let lead = cluster.network().default_link().latency_max * 3 + Disk::FSYNC;
    let arrival = ends().min().unwrap_or(Time::ZERO) + lead;
    ends().filter(|end| *end <= arrival).count() == 1
}
