//! Tells clusters apart whose lines share files. Each counts its own terms, so judging them as one
//! would accuse them.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use crate::import::statement::{Fact, Statement};
use crate::import::timestamp::SECOND;

/// The statements of one node, in their order.
type Stream<'a> = Vec<Statement<'a>>;

/// The nodes of a restored cluster start within this time of each other, unless their logs show the
/// cluster before.
const START_SPREAD: u64 = 60 * SECOND;

/// Splits the streams if two groups of nodes list their members, and no line connects the groups.
pub(super) fn by_members(streams: Vec<Stream<'_>>) -> Vec<Vec<Stream<'_>>> {
    let mut groups: Vec<usize> = (0..=MAX_NODES).collect();
    let mut listers = BTreeSet::new();
    for Statement { speaker, fact, .. } in streams.iter().flatten() {
        if matches!(fact, Fact::ListsVoters) {
            listers.insert(*speaker as usize);
        }
        for name in fact.names() {
            let (own, other) = (groups[*speaker as usize], groups[name as usize]);
            if own != other {
                for group in groups.iter_mut().filter(|group| **group == other) {
                    *group = own;
                }
            }
        }
    }
    let listed: BTreeSet<usize> = listers.into_iter().map(|name| groups[name]).collect();
    if listed.len() < 2 {
        return vec![streams];
    }
    let mut clusters: BTreeMap<Option<usize>, Vec<Stream<'_>>> = BTreeMap::new();
    for stream in streams {
        let group = stream.first().map(|statement| groups[statement.speaker as usize]);
        clusters.entry(group.filter(|group| listed.contains(group))).or_default().push(stream);
    }
    let mut clusters: Vec<_> = clusters.into_values().collect();
    clusters.sort_by_key(|streams| streams.iter().filter_map(|stream| stream.first()?.at).min());
    clusters
}

/// A start without the terms of an earlier life: from an empty disk, or from a snapshot.
struct FreshStart {
    index: usize,
    at: u64,
    /// Whether the node is in term 1 and has entries, as after `etcdutl snapshot restore`.
    has_snapshot: bool,
    /// Whether, besides, its own lines had shown a higher term.
    is_restore: bool,
}

fn fresh_starts(stream: &[Statement<'_>]) -> Vec<FreshStart> {
    let (mut starts, mut highest) = (Vec::new(), 0);
    for (index, statement) in stream.iter().enumerate() {
        highest = statement.fact.term().map_or(highest, |term| term.max(highest));
        let Fact::Starts { is_empty } = statement.fact else { continue };
        let has_snapshot = matches!(stream.get(index + 1).map(|next| &next.fact),
            Some(Fact::State(state)) if state.term == Some(1) && state.last_index > Some(0));
        if is_empty || has_snapshot {
            let is_restore = std::mem::take(&mut highest) > 1 && has_snapshot;
            let at = statement.at.unwrap_or_default();
            starts.push(FreshStart { index, at, has_snapshot, is_restore });
        }
    }
    starts
}

/// Splits the streams where the cluster was restored from a snapshot. The nodes may be restored one
/// after the other, so each stream is cut at its own start.
pub(super) fn at_restores(streams: Vec<Stream<'_>>) -> Vec<Vec<Stream<'_>>> {
    let starts: Vec<_> = streams.iter().map(|stream| fresh_starts(stream)).collect();
    let restores = starts.iter().enumerate().flat_map(|(node, starts)| {
        starts.iter().filter(|start| start.is_restore).map(move |start| (start.at, node))
    });
    // Another cluster begins when a node is restored once more.
    let (mut beginnings, mut restored) = (Vec::new(), BTreeSet::new());
    for (at, node) in restores.collect::<BTreeSet<_>>() {
        if restored.is_empty() || restored.contains(&node) {
            beginnings.push(at);
            restored.clear();
        }
        restored.insert(node);
    }
    if beginnings.is_empty() {
        return vec![streams];
    }
    let cluster_at = |at: u64| beginnings.partition_point(|began| *began <= at);
    let mut clusters: Vec<Vec<Stream<'_>>> = (0..=beginnings.len()).map(|_| Vec::new()).collect();
    for (mut stream, starts) in streams.into_iter().zip(starts) {
        let (mut parts, mut latest) = (BTreeMap::<usize, Vec<Stream<'_>>>::new(), usize::MAX);
        for start in starts.iter().rev() {
            let spread = if start.has_snapshot && !start.is_restore { START_SPREAD } else { 0 };
            let cluster = cluster_at(start.at.saturating_add(spread)).min(latest);
            parts.entry(cluster).or_default().push(stream.split_off(start.index));
            latest = cluster.saturating_sub(usize::from(start.is_restore));
        }
        if let Some(first) = stream.first() {
            let cluster = cluster_at(first.at.unwrap_or_default()).min(latest);
            parts.entry(cluster).or_default().push(stream);
        }
        for (cluster, parts) in parts {
            clusters[cluster].push(parts.into_iter().rev().flatten().collect());
        }
    }
    clusters
}
