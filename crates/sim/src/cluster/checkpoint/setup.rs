//! The settings and the lasting faults of a cluster, as the actions that make them.

use kvorum_raft::{NodeId, Rule};

use crate::cluster::{Action, ClockChange, Cluster, Hold, Server, SnapshotPolicy, Timing};

/// A node takes a snapshot after one entry for this many bytes of the store. So a write's share of
/// the work does not grow with the store.
const SNAPSHOT_BYTES_PER_ENTRY: usize = 32;

/// Each chunk of a snapshot takes a round trip, so the chunks grow with the store.
const CHUNKS_PER_SNAPSHOT: usize = 16;
const MIN_CHUNK_BYTES: usize = 32_768;

/// The actions for a cluster whose largest snapshot has `store_bytes`.
pub(super) fn actions(cluster: &Cluster, store_bytes: usize) -> Vec<Action> {
    let settings = cluster.settings;
    let mut actions = vec![
        Action::Timing(Timing {
            election: Some((settings.election_timeout_min, settings.election_timeout_max)),
            heartbeat: Some(settings.heartbeat_interval),
            batch: settings.max_batch.try_into().ok(),
            session: Some(cluster.session_lasts),
            drift: Some(settings.clock_drift_percent),
        }),
        Action::Snapshots {
            every: SnapshotPolicy::default()
                .every
                .max(Some((store_bytes / SNAPSHOT_BYTES_PER_ENTRY) as u64)),
            chunk: (store_bytes / CHUNKS_PER_SNAPSHOT).max(MIN_CHUNK_BYTES).try_into().ok(),
        },
    ];
    for rule in Rule::TABLE.map(|about| about.rule) {
        let on = settings.rules.on(rule);
        if on != rule.on_by_default() {
            actions.push(Action::Rule { rule, on });
        }
    }
    actions.extend(of_network(cluster));
    actions.extend(cluster.servers().flat_map(of_machine));
    actions.push(Action::Clients(cluster.workload().copied()));
    actions.push(Action::Chaos(cluster.chaos()));
    actions.push(cluster.hold.action());
    actions
}

/// Whether an action is of a kind that [`actions`] returns.
pub(super) fn is_setting(action: &Action) -> bool {
    use Action::{
        Chaos, Clients, Clock, Cpu, Cut, Disk, Link, Mend, Network, Partition, Rule, SetDisk,
        Snapshots, Timing,
    };
    matches!(action, Timing(_) | Snapshots { .. } | Rule { .. } | Clients(_) | Chaos(_))
        || matches!(action, Network(_) | Link { .. } | Partition(_) | Cut { .. } | Mend { .. })
        || matches!(action, Disk { .. } | SetDisk { .. } | Cpu { .. } | Clock { .. })
        || Hold::of(action).is_some()
}

fn of_network(cluster: &Cluster) -> Vec<Action> {
    let network = cluster.network();
    let mut actions = vec![Action::Network((*network.default_link()).into())];
    let mut sides = network.sides().to_vec();
    for side in &mut sides {
        side.retain(|node| cluster.server(*node).is_some());
    }
    sides.retain(|side| !side.is_empty());
    if sides.len() > 1 {
        actions.push(Action::Partition(sides.clone()));
    }
    let side_of = |node: NodeId| sides.iter().position(|side| side.contains(&node));
    for &from in cluster.servers.keys() {
        for &to in cluster.servers.keys() {
            match (network.is_cut(from, to), side_of(from) != side_of(to)) {
                (true, false) => actions.push(Action::Cut { from, to }),
                (false, true) => actions.push(Action::Mend { from, to }),
                _ => {}
            }
            let link = network.link(from, to);
            if link != network.default_link() {
                actions.push(Action::Link { from, to, change: (*link).into() });
            }
        }
    }
    actions
}

fn of_machine(server: &Server) -> [Action; 4] {
    let Server { id: node, ref disk, clock, cpu, .. } = *server;
    let change = ClockChange { rate: Some(clock.rate()), offset: Some(clock.offset()) };
    [
        Action::Disk { node, fsync: disk.fsync() },
        Action::SetDisk { node, state: disk.state() },
        Action::Cpu { node, takes: cpu },
        Action::Clock { node, change },
    ]
}
