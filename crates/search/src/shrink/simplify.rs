//! Rewrites individual actions for the shrinker, either to make them simpler or to fit them to a
//! cluster with one node fewer.
//!
//! These are only suggestions. The shrinker replays each one, and keeps it only if the run still
//! fails and has become smaller. A rounder number helps because it's shorter in the script.

use std::cmp::Ordering;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, ActorAction, LinkChange, Operation, Reach, Timing, Workload};

use crate::trial::nodes_except;

// The units that durations are rounded to.
const ONE_MS: Duration = Duration::from_millis(1);
const TEN_MS: Duration = Duration::from_millis(10);

/// The largest number of clients that's suggested as a simplification.
const MAX_SIMPLE_CLIENTS: u32 = 3;

/// The intervals between a client's requests that are suggested, in milliseconds.
const SIMPLE_INTERVALS_MS: [u64; 5] = [200, 100, 50, 20, 10];

/// Returns simpler actions that could replace `action`, in the order in which to try them.
pub(super) fn simpler_actions(action: &Action) -> Vec<Action> {
    match action {
        Action::Network(change) => {
            simpler_link_changes(*change).into_iter().map(Action::Network).collect()
        }
        Action::Link { from, to, change } => {
            let same_link = |change| Action::Link { from: *from, to: *to, change };
            simpler_link_changes(*change).into_iter().map(same_link).collect()
        }
        Action::Timing(timing) => {
            simpler_timings(*timing).into_iter().map(Action::Timing).collect()
        }
        Action::Clients(Some(workload)) => {
            let workloads = simpler_workloads(*workload);
            workloads.into_iter().map(|simpler| Action::Clients(Some(simpler))).collect()
        }
        Action::Snapshots { every, chunk: Some(_) } => {
            vec![Action::Snapshots { every: *every, chunk: None }]
        }
        Action::KillTorn(node) => vec![Action::Kill(*node)],
        Action::Partition(groups) => {
            let nodes = groups.iter().flatten().copied();
            nodes.filter_map(|node| groups_without(groups, node)).map(Action::Partition).collect()
        }
        Action::Members(nodes) => {
            let smaller_sets = nodes.iter().map(|node| nodes_except(nodes, *node));
            smaller_sets.filter(|nodes| !nodes.is_empty()).map(Action::Members).collect()
        }
        &Action::Disk { node, fsync } => {
            Vec::from_iter(round_down(fsync, TEN_MS).map(|fsync| Action::Disk { node, fsync }))
        }
        &Action::Cpu { node, takes } => {
            Vec::from_iter(round_down(takes, ONE_MS).map(|takes| Action::Cpu { node, takes }))
        }
        _ => Vec::new(),
    }
}

/// Adapts `action` to a cluster that lacks the node `removed`, and in which the later nodes are
/// renumbered to close the gap. Returns `None` if the action makes no sense in that cluster.
pub(super) fn without_node(action: &Action, removed: NodeId) -> Option<Action> {
    let renumber = |node: &NodeId| match node.0.cmp(&removed.0) {
        Ordering::Less => Some(*node),
        Ordering::Equal => None,
        Ordering::Greater => Some(NodeId(node.0 - 1)),
    };
    let renumber_all = |nodes: &[NodeId]| nodes.iter().filter_map(renumber).collect::<Vec<_>>();

    let mut action = action.clone();
    match &mut action {
        Action::Add(node)
        | Action::Learn(node)
        | Action::Remove(node)
        | Action::Demote(node)
        | Action::Kill(node)
        | Action::KillTorn(node)
        | Action::Wipe(node)
        | Action::Restart(node)
        | Action::Pause(node)
        | Action::Resume(node)
        | Action::Disk { node, .. }
        | Action::SetDisk { node, .. }
        | Action::Clock { node, .. }
        | Action::Cpu { node, .. }
        | Action::Transfer(node)
        | Action::Snapshot(node)
        | Action::Actor { action: ActorAction::Reach(Reach::SideOf(node)), .. }
        | Action::Timeout(node) => *node = renumber(node)?,
        Action::Cut { from, to } | Action::Mend { from, to } | Action::Link { from, to, .. } => {
            *from = renumber(from)?;
            *to = renumber(to)?;
        }
        Action::Members(nodes) => *nodes = renumber_all(nodes),
        Action::Partition(groups) => {
            *groups = groups
                .iter()
                .map(|group| renumber_all(group))
                .filter(|group| !group.is_empty())
                .collect();
        }
        Action::Request { operation, via, .. } => {
            if let Operation::Change(Change::Remove(node) | Change::Demote(node)) = operation {
                *node = renumber(node)?;
            }
            *via = via.as_ref().and_then(renumber);
        }
        Action::Actor { action: ActorAction::Send { via, .. }, .. } => {
            *via = via.as_ref().and_then(renumber);
        }
        // These control particular messages, but a smaller cluster sends different ones.
        Action::Message { .. } | Action::Hold(_) => return None,
        Action::Program { nodes, .. } if !nodes.is_empty() => {
            *nodes = renumber_all(nodes);
            // An empty list would mean every node.
            if nodes.is_empty() {
                return None;
            }
        }
        Action::Heal
        | Action::Program { .. }
        | Action::Network(_)
        | Action::Snapshots { .. }
        | Action::Timing(_)
        | Action::RevisionOffset(_)
        | Action::Rule { .. }
        | Action::Clients(_)
        | Action::Actor { .. }
        | Action::Chaos(_) => {}
    }
    Some(action)
}

/// Returns variants of `change` that omit one setting, or that have a fixed or rounder latency.
fn simpler_link_changes(change: LinkChange) -> Vec<LinkChange> {
    let mut simpler = Vec::new();
    if change.loss.is_some() {
        simpler.push(LinkChange { loss: None, ..change });
    }
    if change.duplicate.is_some() {
        simpler.push(LinkChange { duplicate: None, ..change });
    }

    let Some((min, max)) = change.latency else { return simpler };
    simpler.push(LinkChange { latency: None, ..change });
    if min != max {
        simpler.push(LinkChange { latency: Some((max, max)), ..change });
        simpler.push(LinkChange { latency: Some((min, min)), ..change });
    }
    for unit in [TEN_MS, ONE_MS] {
        let rounded_min = round_down(min, unit).unwrap_or(min);
        let rounded_max = round_down(max, unit).unwrap_or(max).max(unit);
        simpler.push(LinkChange { latency: Some((rounded_min, rounded_max)), ..change });
    }
    simpler
}

/// Returns variants of `timing` that omit one setting, or that have a rounder heartbeat interval.
fn simpler_timings(timing: Timing) -> Vec<Timing> {
    let rounded_heartbeat =
        timing.heartbeat.map(|interval| round_down(interval, TEN_MS).unwrap_or(interval));
    vec![
        Timing { election: None, ..timing },
        Timing { heartbeat: None, ..timing },
        Timing { batch: None, ..timing },
        Timing { session: None, ..timing },
        Timing { drift: None, ..timing },
        Timing { heartbeat: rounded_heartbeat, ..timing },
    ]
}

/// Returns variants of `workload` with fewer clients, a single key, only writes, or a longer or
/// rounder interval between requests.
fn simpler_workloads(workload: Workload) -> Vec<Workload> {
    let mut simpler = Vec::new();
    for clients in 1..workload.clients.min(MAX_SIMPLE_CLIENTS + 1) {
        simpler.push(Workload { clients, ..workload });
    }
    simpler.push(Workload { keys: 1, ..workload });

    let always = Chance::from_ppm(1_000_000).unwrap_or(workload.writes);
    simpler.push(Workload { writes: always, ..workload });

    for interval in SIMPLE_INTERVALS_MS.map(Duration::from_millis) {
        if interval > workload.every {
            simpler.push(Workload { every: interval, ..workload });
        }
    }
    let rounded_interval = round_down(workload.every, ONE_MS).unwrap_or(workload.every);
    simpler.push(Workload { every: rounded_interval, ..workload });
    simpler
}

/// Rounds `duration` down to a multiple of `unit`. Returns `None` if that would leave it unchanged
/// or make it zero.
fn round_down(duration: Duration, unit: Duration) -> Option<Duration> {
    let remainder = duration.as_micros() % unit.as_micros();
    let rounded = duration.as_micros() - remainder;
    (remainder > 0 && rounded > 0).then(|| Duration::from_micros(rounded))
}

/// Removes a node from a partition's groups, along with any group that becomes empty. Returns
/// `None` if no groups are left.
fn groups_without(groups: &[Vec<NodeId>], removed: NodeId) -> Option<Vec<Vec<NodeId>>> {
    let groups = groups.iter().map(|group| nodes_except(group, removed));
    let groups: Vec<Vec<NodeId>> = groups.filter(|group| !group.is_empty()).collect();
    (!groups.is_empty()).then_some(groups)
}
