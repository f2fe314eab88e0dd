//! Expresses a cluster's settings and ongoing faults as the actions that would recreate them.

use kvorum_raft::{NodeId, Rule};

use crate::cluster::{Action, ClockChange, Cluster, Machine, SnapshotPolicy, Timing};

/// The snapshot interval grows by one entry for every this many bytes in the store. That keeps the
/// cost of snapshots per write constant as the store grows.
const SNAPSHOT_BYTES_PER_ENTRY: usize = 32;

/// Sending each chunk of a snapshot takes a round trip, so chunks grow along with the store.
const CHUNKS_PER_SNAPSHOT: usize = 16;
const MIN_CHUNK_BYTES: usize = 32_768;

/// Lists the actions that recreate a cluster's settings and ongoing faults. `store_bytes` is the
/// size of its largest snapshot.
pub(super) fn actions(cluster: &Cluster, store_bytes: usize) -> Vec<Action> {
    let settings = cluster.settings;
    let timing = Timing {
        election: Some((settings.election_timeout_min, settings.election_timeout_max)),
        heartbeat: Some(settings.heartbeat_interval),
        batch: settings.max_batch.try_into().ok(),
        session: Some(cluster.session_timeout),
        drift: Some(settings.clock_drift_percent),
    };
    let mut actions = vec![Action::Timing(timing), snapshot_action(store_bytes)];

    for rule in Rule::TABLE.map(|row| row.rule) {
        let on = settings.rules.on(rule);
        if on != rule.on_by_default() {
            actions.push(Action::Rule { rule, on });
        }
    }

    actions.extend(network_actions(cluster));
    actions.extend(cluster.machines().flat_map(machine_actions));
    actions.push(Action::Clients(cluster.workload().copied()));
    actions.push(Action::Chaos(cluster.chaos()));
    actions.push(Action::Hold(cluster.hold));
    if cluster.revision_offset > 0 {
        actions.push(Action::RevisionOffset(cluster.revision_offset));
    }
    actions
}

/// Chooses a snapshot interval and chunk size that suit a store of the given size. These replace
/// the cluster's current snapshot settings.
fn snapshot_action(store_bytes: usize) -> Action {
    let scaled_interval = (store_bytes / SNAPSHOT_BYTES_PER_ENTRY) as u64;
    let chunk_bytes = (store_bytes / CHUNKS_PER_SNAPSHOT).max(MIN_CHUNK_BYTES);
    Action::Snapshots {
        every: SnapshotPolicy::default().every.max(Some(scaled_interval)),
        chunk: chunk_bytes.try_into().ok(),
    }
}

/// Whether an action is one of the kinds that [`actions`] produces. A loaded checkpoint must not
/// contain any other kind.
pub(super) fn is_setup_action(action: &Action) -> bool {
    matches!(
        action,
        Action::Timing(_)
            | Action::Snapshots { .. }
            | Action::Rule { .. }
            | Action::Clients(_)
            | Action::Chaos(_)
            | Action::Network(_)
            | Action::Link { .. }
            | Action::Partition(_)
            | Action::Cut { .. }
            | Action::Mend { .. }
            | Action::Disk { .. }
            | Action::SetDisk { .. }
            | Action::Cpu { .. }
            | Action::Clock { .. }
            | Action::Hold(_)
            | Action::RevisionOffset(_)
    )
}

/// Lists the actions that recreate the network: first the defaults and the partition, and then
/// every link that differs from them.
fn network_actions(cluster: &Cluster) -> Vec<Action> {
    let network = cluster.network();
    let mut actions = vec![Action::Network((*network.default_link()).into())];

    // The partition may still list machines that have since been removed.
    let mut sides = network.sides().to_vec();
    for side in &mut sides {
        side.retain(|node| cluster.machine(*node).is_some());
    }
    sides.retain(|side| !side.is_empty());
    if sides.len() > 1 {
        actions.push(Action::Partition(sides.clone()));
    }

    let side_of = |node: NodeId| sides.iter().position(|side| side.contains(&node));
    for &from in cluster.machines.keys() {
        for &to in cluster.machines.keys() {
            let is_cut = network.is_cut(from, to);
            let crosses_partition = side_of(from) != side_of(to);
            if is_cut && !crosses_partition {
                actions.push(Action::Cut { from, to });
            } else if !is_cut && crosses_partition {
                actions.push(Action::Mend { from, to });
            }

            let link = network.link(from, to);
            if link != network.default_link() {
                actions.push(Action::Link { from, to, change: (*link).into() });
            }
        }
    }
    actions
}

/// Lists the actions that recreate a machine's disk speed and health, CPU speed, and clock.
fn machine_actions(machine: &Machine) -> [Action; 4] {
    let node = machine.id;
    let change =
        ClockChange { rate: Some(machine.clock.rate()), offset: Some(machine.clock.offset()) };
    [
        Action::Disk { node, fsync: machine.disk.fsync() },
        Action::SetDisk { node, state: machine.disk.state() },
        Action::Cpu { node, takes: machine.cpu },
        Action::Clock { node, change },
    ]
}
