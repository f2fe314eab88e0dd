//! Simpler forms of actions, for shrinking.

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, LinkChange, Operation, Timing, Workload};

use crate::trial::others;

/// Simpler forms of an action, the simplest first.
pub(crate) fn simpler(action: &Action) -> Vec<Action> {
    match action {
        Action::Network(change) => links(*change).into_iter().map(Action::Network).collect(),
        Action::Link { from, to, change } => {
            let link = |change| Action::Link { from: *from, to: *to, change };
            links(*change).into_iter().map(link).collect()
        }
        Action::Timing(timing) => timings(*timing).into_iter().map(Action::Timing).collect(),
        Action::Clients(Some(workload)) => {
            workloads(*workload).into_iter().map(|simpler| Action::Clients(Some(simpler))).collect()
        }
        Action::Snapshots { every, chunk: Some(_) } => {
            vec![Action::Snapshots { every: *every, chunk: None }]
        }
        Action::KillTorn(node) => vec![Action::Kill(*node)],
        Action::Partition(groups) => {
            let named = groups.iter().flatten().copied();
            named.filter_map(|node| fewer(groups, node)).map(Action::Partition).collect()
        }
        Action::Members(nodes) => {
            let fewer = nodes.iter().map(|node| others(nodes, *node));
            fewer.filter(|nodes| !nodes.is_empty()).map(Action::Members).collect()
        }
        &Action::Disk { node, fsync } => {
            Vec::from_iter(rounder(fsync, 10_000).map(|fsync| Action::Disk { node, fsync }))
        }
        &Action::Cpu { node, takes } => {
            Vec::from_iter(rounder(takes, 1_000).map(|takes| Action::Cpu { node, takes }))
        }
        _ => Vec::new(),
    }
}

/// The same action in a cluster without the node `gone`, with later nodes renumbered; `None` if it
/// is about that node.
pub(crate) fn without(action: &Action, gone: NodeId) -> Option<Action> {
    let name = |node: &NodeId| match node.0.cmp(&gone.0) {
        std::cmp::Ordering::Less => Some(*node),
        std::cmp::Ordering::Equal => None,
        std::cmp::Ordering::Greater => Some(NodeId(node.0 - 1)),
    };
    let names = |nodes: &[NodeId]| nodes.iter().filter_map(name).collect::<Vec<_>>();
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
        | Action::Timeout(node) => *node = name(node)?,
        Action::Cut { from, to } | Action::Mend { from, to } | Action::Link { from, to, .. } => {
            (*from, *to) = (name(from)?, name(to)?);
        }
        Action::Members(nodes) => *nodes = names(nodes),
        Action::Partition(groups) => {
            *groups =
                groups.iter().map(|group| names(group)).filter(|group| !group.is_empty()).collect();
        }
        Action::Request { operation, via, .. } => {
            if let Operation::Change(Change::Remove(node) | Change::Demote(node)) = operation {
                *node = name(node)?;
            }
            *via = via.as_ref().and_then(name);
        }
        // A smaller cluster sends other messages.
        Action::Mail { .. } => return None,
        Action::Program { nodes, .. } if !nodes.is_empty() => {
            *nodes = Some(names(nodes)).filter(|nodes| !nodes.is_empty())?;
        }
        Action::Heal
        | Action::Program { .. }
        | Action::Network(_)
        | Action::Snapshots { .. }
        | Action::Timing(_)
        | Action::Rule { .. }
        | Action::Clients(_)
        | Action::Chaos(_) => {}
    }
    Some(action)
}

fn links(change: LinkChange) -> Vec<LinkChange> {
    let mut simpler = Vec::new();
    if change.loss.is_some() {
        simpler.push(LinkChange { loss: None, ..change });
    }
    if change.duplicate.is_some() {
        simpler.push(LinkChange { duplicate: None, ..change });
    }
    if let Some((min, max)) = change.latency {
        simpler.push(LinkChange { latency: None, ..change });
        if min != max {
            simpler.push(LinkChange { latency: Some((max, max)), ..change });
            simpler.push(LinkChange { latency: Some((min, min)), ..change });
        }
        for unit in [10_000, 1_000] {
            let round = |span| rounder(span, unit).unwrap_or(span);
            let latency = (round(min), round(max).max(Duration::from_micros(unit)));
            simpler.push(LinkChange { latency: Some(latency), ..change });
        }
    }
    simpler
}

fn timings(timing: Timing) -> Vec<Timing> {
    let heartbeat = timing.heartbeat.map(|beat| rounder(beat, 10_000).unwrap_or(beat));
    vec![
        Timing { election: None, ..timing },
        Timing { heartbeat: None, ..timing },
        Timing { batch: None, ..timing },
        Timing { session: None, ..timing },
        Timing { drift: None, ..timing },
        Timing { heartbeat, ..timing },
    ]
}

fn workloads(workload: Workload) -> Vec<Workload> {
    let all = Chance::from_ppm(1_000_000).unwrap_or(workload.writes);
    let slower = [200, 100, 50, 20, 10].map(Duration::from_millis);
    let slower = slower.into_iter().filter(|every| *every > workload.every);
    let fewer = (1..workload.clients.min(4)).map(|clients| Workload { clients, ..workload });
    let mut simpler: Vec<Workload> = fewer.collect();
    simpler.push(Workload { keys: 1, ..workload });
    simpler.push(Workload { writes: all, ..workload });
    simpler.extend(slower.map(|every| Workload { every, ..workload }));
    let every = rounder(workload.every, 1_000).unwrap_or(workload.every);
    simpler.push(Workload { every, ..workload });
    simpler
}

/// A span rounded down to a multiple of `unit` microseconds; `None` if the result is zero or
/// unchanged.
fn rounder(span: Duration, unit: u64) -> Option<Duration> {
    let rest = span.as_micros() % unit;
    let round = span.as_micros() - rest;
    (rest > 0 && round > 0).then(|| Duration::from_micros(round))
}

/// The groups without this node; `None` if none is left.
fn fewer(groups: &[Vec<NodeId>], gone: NodeId) -> Option<Vec<Vec<NodeId>>> {
    let groups = groups.iter().map(|group| others(group, gone));
    let groups: Vec<Vec<NodeId>> = groups.filter(|group| !group.is_empty()).collect();
    (!groups.is_empty()).then_some(groups)
}
