//! Compares the states of nodes. You can compare one node at two instants or on two branches, or
//! two nodes at the same instant.
//!
//! The result is a table with a row of text for each thing that differs. Logs and stores are
//! compared in full, but a row lists only the first few differences. To compare with another
//! instant, the user first pins it, which stores a copy of its cluster so that we don't have to
//! replay the run.

mod programs;

use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::store::ShownKey;
use kvorum_raft::{Index, Log, NodeId, Term, count};
use kvorum_sim::cluster::{Cluster, Machine, what as describe_payload};

use crate::projection::cluster::{StoreHeadCache, log_of, node_views};
use crate::projection::program::{StoreEntries, store_of};
use crate::view::{NodeDifference, NodeView, Spot, truncate_excerpt};

/// A row lists at most this many log entries or keys.
const MAX_ROW_ITEMS: usize = 4;

/// A row's label, followed by the text for its left and right columns.
type Row = (&'static str, String, String);

/// An instant that the user has pinned in order to compare others with it.
#[derive(Debug)]
pub(crate) struct Pin {
    pub(crate) spot: Spot,
    pub(crate) cluster: Cluster,
}

/// What to compare a node with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiffBase {
    /// The same node at the pinned instant.
    Pin,
    /// Another node at the current instant.
    Node(NodeId),
}

/// Compares each node in one cluster with the node of the same name in the other. Nodes that are
/// identical in both are left out.
pub(crate) fn compare_clusters(left: &Cluster, right: &Cluster) -> Vec<NodeDifference> {
    let mut store_heads = StoreHeadCache::default();
    let left_views = views_without_history(left, &mut store_heads);
    let right_views = views_without_history(right, &mut store_heads);
    let ids: SortedSet<NodeId> =
        left_views.iter().chain(&right_views).map(|node| node.id).collect();

    let difference = |id| {
        let rows = compare(
            ComparedNode::find(left, &left_views, id),
            ComparedNode::find(right, &right_views, id),
        );
        (!rows.is_empty()).then_some(NodeDifference { id, rows })
    };
    ids.into_iter().filter_map(difference).collect()
}

/// Compares each node in a cluster with the node `base_id`. Nodes that match it are left out.
pub(crate) fn compare_with_node(cluster: &Cluster, base_id: NodeId) -> Vec<NodeDifference> {
    let views = views_without_history(cluster, &mut StoreHeadCache::default());
    let base = ComparedNode::find(cluster, &views, base_id);

    let difference = |node: &NodeView| {
        let rows = compare(base, ComparedNode::find(cluster, &views, node.id));
        (!rows.is_empty()).then_some(NodeDifference { id: node.id, rows })
    };
    views.iter().filter_map(difference).collect()
}

/// Builds the nodes' views from their state alone, which is all that a comparison is about.
fn views_without_history(cluster: &Cluster, store_heads: &mut StoreHeadCache) -> Vec<NodeView> {
    node_views(cluster, Term::default(), store_heads)
}

/// One side of a comparison. The view has only part of the log and the store, so we need the server
/// as well.
#[derive(Clone, Copy)]
struct ComparedNode<'a> {
    view: &'a NodeView,
    machine: &'a Machine,
}

impl<'a> ComparedNode<'a> {
    /// Looks up a node's view and server. Returns `None` if the cluster has no such node.
    fn find(cluster: &'a Cluster, views: &'a [NodeView], id: NodeId) -> Option<Self> {
        let view = views.iter().find(|node| node.id == id)?;
        Some(Self { view, machine: cluster.machine(id)? })
    }

    /// Summarizes the Raft state on the node's disk in one line.
    fn describe_disk(self) -> String {
        let durable = self.machine.disk().durable();
        let term = durable.current_term;
        let vote = name_or_nobody(durable.voted_for);
        let last_index = count(durable.log.last_index());

        let mut text = format!("term {term}, voted for {vote}, log up to {last_index}");
        if let Some(snapshot) = &durable.snapshot {
            text += &format!(", snapshot up to {}", snapshot.about.last.index);
        }
        text
    }
}

fn text_or_none(value: Option<impl ToString>) -> String {
    value.map_or("none".to_string(), |value| value.to_string())
}

fn name_or_nobody(node: Option<NodeId>) -> String {
    node.map_or("nobody".to_string(), |node| node.to_string())
}

/// Returns a row for each difference between two nodes. `None` stands for a node that doesn't
/// exist.
fn compare(left: Option<ComparedNode>, right: Option<ComparedNode>) -> Vec<Row> {
    let status = |node: Option<ComparedNode>| {
        node.map_or("doesn't exist".to_string(), |node| node.view.status.to_string())
    };

    match (left, right) {
        (None, None) => Vec::new(),
        (None, Some(_)) | (Some(_), None) => vec![("state", status(left), status(right))],
        (Some(left), Some(right)) => {
            if left.view.program.is_some() || right.view.program.is_some() {
                programs::compare(left, right)
            } else {
                compare_raft_nodes(left, right)
            }
        }
    }
}

/// Returns a row for each difference between two nodes that run the built-in Raft.
fn compare_raft_nodes(left: ComparedNode, right: ComparedNode) -> Vec<Row> {
    let row = |label, describe: fn(&NodeView) -> String| {
        (label, describe(left.view), describe(right.view))
    };

    let mut rows = vec![
        row("state", |node| node.status.to_string()),
        row("role", |node| text_or_none(node.role)),
        row("term", |node| node.term.to_string()),
        row("vote", |node| name_or_nobody(node.voted_for)),
        row("leader", |node| name_or_nobody(node.leader)),
        row("configuration", |node| text_or_none(node.config.as_ref())),
    ];

    // The log comes before the rows that depend on it.
    rows.extend(log_row(log_of(left.machine), log_of(right.machine)));
    rows.push(row("commit index", |node| node.commit_index.to_string()));
    rows.push(row("applied", |node| node.last_applied.to_string()));
    rows.extend(store_row(left, right));
    rows.push(row("digest", |node| text_or_none(node.digest.as_ref())));
    rows.push(("disk", left.describe_disk(), right.describe_disk()));

    rows.retain(|(_, left_text, right_text)| left_text != right_text);
    rows
}

/// Lists both logs from the first index at which they differ, or returns `None` if they match.
/// Entries that either node has only in its snapshot aren't compared.
fn log_row(left: &Log, right: &Log) -> Option<Row> {
    let first_index = left.first_index().get().max(right.first_index().get());
    let last_index = count(left.last_index()).max(count(right.last_index()));

    let matches_at = |index| Index::new(index).is_some_and(|at| left.get(at) == right.get(at));
    let first_mismatch = (first_index..=last_index).find(|index| !matches_at(*index))?;

    Some(("log", list_entries(left, first_mismatch), list_entries(right, first_mismatch)))
}

/// Lists a log's entries from `start_index` on, in lines such as `5 (term 2): set color blue`. If
/// the log doesn't reach that far, says where it ends instead.
fn list_entries(log: &Log, start_index: u64) -> String {
    let last_index = count(log.last_index());
    if last_index < start_index {
        return if last_index == 0 { "empty".to_string() } else { format!("ends at {last_index}") };
    }

    let describe_entry = |index| {
        let entry = log.get(Index::new(index)?)?;
        let payload = truncate_excerpt(describe_payload(&entry.payload));
        Some(format!("{index} (term {}): {payload}", entry.term))
    };
    let lines = (start_index..=last_index).filter_map(describe_entry);
    join_truncated(lines.take(MAX_ROW_ITEMS), last_index + 1 - start_index)
}

/// Lists the keys whose values differ between two nodes, or returns `None` if there are none.
fn store_row(left: ComparedNode, right: ComparedNode) -> Option<Row> {
    let stores = [left, right].map(|node| store_of(node.machine));
    let [left_store, right_store] = stores.each_ref().map(Option::as_ref);

    let all_entries = stores.iter().flatten().flatten();
    let all_keys: SortedSet<&str> = all_entries.map(|(key, _)| *key).collect();
    let differs = |key: &&str| look_up(left_store, key) != look_up(right_store, key);
    let differing_keys: Vec<&str> = all_keys.into_iter().filter(differs).collect();
    if differing_keys.is_empty() {
        return None;
    }

    let left_text = list_values(left_store, &differing_keys);
    let right_text = list_values(right_store, &differing_keys);
    Some(("store", left_text, right_text))
}

/// Returns a key's value in a sorted store, or `None` if the key or the whole store is missing.
fn look_up<'a>(store: Option<&StoreEntries<'a>>, key: &str) -> Option<&'a str> {
    let entries = store?;
    let index = entries.binary_search_by_key(&key, |(key, _)| key).ok()?;
    let (_, value) = entries[index];
    Some(value)
}

/// Lists the values of `keys` in a store, in lines such as `color = blue`. `store` is `None` if the
/// node has none, for example because it's down.
fn list_values(store: Option<&StoreEntries>, keys: &[&str]) -> String {
    let Some(entries) = store else { return "not in memory".to_string() };
    if entries.is_empty() {
        return "empty".to_string();
    }

    let lines = keys.iter().map(|key| match look_up(store, key) {
        Some(value) => truncate_excerpt(format!("{} = {value}", ShownKey(key))),
        None => truncate_excerpt(format!("{} not set", ShownKey(key))),
    });
    join_truncated(lines.take(MAX_ROW_ITEMS), keys.len() as u64)
}

/// Joins the first few lines of a list that has `total` lines, and says how many were left out.
fn join_truncated(first_lines: impl Iterator<Item = String>, total: u64) -> String {
    let lines: Vec<String> = first_lines.collect();
    match total - lines.len() as u64 {
        0 => lines.join("\n"),
        omitted => format!("{}\nand {omitted} more", lines.join("\n")),
    }
}

#[cfg(test)]
mod tests;
