//! Separates clusters whose logs were imported together. Each cluster counts its own terms, so
//! checking them as one would report false violations, such as two leaders in term 2.
//!
//! Clusters that run side by side are told apart by which nodes mention each other. A cluster that
//! was restored from a snapshot keeps its nodes but starts again at term 1, so its logs are cut
//! where each node was restored. Here, the stream of a1 is cut before the second line:
//!
//! ```text
//! a1 became leader at term 7
//! newRaft a1 [peers: [a1,b2], term: 1, commit: 2, applied: 2, lastindex: 2, lastterm: 1]
//! ```

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kvorum_sim::cluster::MAX_NODES;

use super::streams::Stream;
use crate::statement::{Fact, Statement};
use crate::timestamp::SECOND;

/// The nodes of a restored cluster are assumed to start within this time of each other. This
/// matters only for a node whose log doesn't show the cluster from before the restore.
const MAX_START_SPREAD: u64 = 60 * SECOND;

/// Splits the streams into clusters, which are sorted by their first timestamp.
///
/// Nodes that mention each other, directly or indirectly, form a group. A group counts as a cluster
/// only if it has listed its voters, because it could otherwise be a fragment of another group.
pub(super) fn split_by_membership(streams: Vec<Stream<'_>>) -> Vec<Vec<Stream<'_>>> {
    // Each node starts in its own group, and a mention merges two groups.
    let mut group_of: Vec<usize> = (0..=MAX_NODES).collect();
    let mut nodes_listing_voters = BTreeSet::new();
    for Statement { writer, fact, .. } in streams.iter().flatten() {
        if matches!(fact, Fact::ListsVoters) {
            nodes_listing_voters.insert(*writer as usize);
        }
        for peer in fact.mentioned_nodes() {
            join_groups(&mut group_of, *writer as usize, peer as usize);
        }
    }

    let groups_listing_voters: BTreeSet<usize> =
        nodes_listing_voters.into_iter().map(|node| group_of[node]).collect();
    if groups_listing_voters.len() < 2 {
        return vec![streams];
    }

    // The streams of all the groups without a list end up together, under `None`.
    let mut clusters: BTreeMap<Option<usize>, Vec<Stream<'_>>> = BTreeMap::new();
    for stream in streams {
        let group = stream.first().map(|statement| group_of[statement.writer as usize]);
        let cluster = group.filter(|group| groups_listing_voters.contains(group));
        clusters.entry(cluster).or_default().push(stream);
    }

    let mut clusters: Vec<_> = clusters.into_values().collect();
    clusters.sort_by_key(|streams| streams.iter().filter_map(|stream| stream.first()?.at).min());
    clusters
}

/// Moves every node in `peer`'s group to `node`'s group.
fn join_groups(group_of: &mut [usize], node: usize, peer: usize) {
    let node_group = group_of[node];
    let peer_group = group_of[peer];
    if node_group != peer_group {
        for group in group_of.iter_mut().filter(|group| **group == peer_group) {
            *group = node_group;
        }
    }
}

/// A start at which a node has no earlier terms, because its disk is empty or has only a snapshot.
struct FreshStart {
    /// The position of the start in the node's stream.
    index: usize,
    at: u64,
    /// Whether the node is in term 1 but already has entries, as after `etcdutl snapshot restore`.
    has_snapshot: bool,
    /// Whether it has a snapshot and had been in a higher term before, which proves a restore.
    is_restore: bool,
}

fn fresh_starts(stream: &[Statement<'_>]) -> Vec<FreshStart> {
    let mut starts = Vec::new();
    let mut highest_term = 0;
    for (index, statement) in stream.iter().enumerate() {
        if let Some(term) = statement.fact.term() {
            highest_term = term.max(highest_term);
        }
        let Fact::Starts { is_empty } = statement.fact else { continue };

        // The state that a node starts with comes right after the start.
        let has_snapshot = match stream.get(index + 1).map(|next| &next.fact) {
            Some(Fact::State(state)) => state.term == Some(1) && state.last_index > Some(0),
            _ => false,
        };
        if is_empty || has_snapshot {
            let is_restore = has_snapshot && highest_term > 1;
            let at = statement.at.unwrap_or_default();
            starts.push(FreshStart { index, at, has_snapshot, is_restore });
            highest_term = 0;
        }
    }
    starts
}

/// Splits a cluster's streams into periods. Period 0 is the original cluster, and each restore from
/// a snapshot begins another. The nodes may be restored one at a time, so each stream is cut at its
/// own start rather than at a common time.
pub(super) fn split_at_restores(streams: Vec<Stream<'_>>) -> Vec<Vec<Stream<'_>>> {
    let starts_by_node: Vec<_> = streams.iter().map(|stream| fresh_starts(stream)).collect();
    let restore_times = restore_times(&starts_by_node);
    if restore_times.is_empty() {
        return vec![streams];
    }

    let mut periods: Vec<Vec<Stream<'_>>> = (0..=restore_times.len()).map(|_| Vec::new()).collect();
    for (stream, starts) in streams.into_iter().zip(starts_by_node) {
        for (period, parts) in cut_stream(stream, &starts, &restore_times) {
            periods[period].push(parts.into_iter().flatten().collect());
        }
    }
    periods
}

/// Returns the times at which the cluster as a whole was restored. The restores of different nodes
/// count as one, until a node is restored for a second time.
fn restore_times(starts_by_node: &[Vec<FreshStart>]) -> Vec<u64> {
    let node_restores = starts_by_node.iter().enumerate().flat_map(|(node, starts)| {
        starts.iter().filter(|start| start.is_restore).map(move |start| (start.at, node))
    });

    let mut times = Vec::new();
    let mut restored_nodes = BTreeSet::new();
    for (at, node) in node_restores.collect::<BTreeSet<_>>() {
        if times.is_empty() || restored_nodes.contains(&node) {
            times.push(at);
            restored_nodes.clear();
        }
        restored_nodes.insert(node);
    }
    times
}

/// Cuts a node's statements wherever it starts with an empty disk or only a snapshot. The parts are
/// grouped by period, which is the number of cluster restores before them.
fn cut_stream<'a>(
    mut stream: Stream<'a>,
    starts: &[FreshStart],
    restore_times: &[u64],
) -> BTreeMap<usize, VecDeque<Stream<'a>>> {
    let period_at = |at: u64| restore_times.partition_point(|restored_at| *restored_at <= at);

    // Cut from the end, so that the indexes of the earlier starts stay valid.
    let mut parts: BTreeMap<usize, VecDeque<Stream<'a>>> = BTreeMap::new();
    let mut max_period = usize::MAX;
    for start in starts.iter().rev() {
        // A node that has a snapshot may have started shortly before the first proven restore.
        let tolerance = if start.has_snapshot && !start.is_restore { MAX_START_SPREAD } else { 0 };
        let period = period_at(start.at.saturating_add(tolerance)).min(max_period);
        parts.entry(period).or_default().push_front(stream.split_off(start.index));

        // Whatever precedes a node's own restore belongs to an earlier period, however late it is.
        max_period = if start.is_restore { period.saturating_sub(1) } else { period };
    }

    if let Some(first) = stream.first() {
        let period = period_at(first.at.unwrap_or_default()).min(max_period);
        parts.entry(period).or_default().push_front(stream);
    }
    parts
}
