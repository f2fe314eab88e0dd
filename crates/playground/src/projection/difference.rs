//! Differences between the states of nodes: of one at two instants or on two branches, or of two
//! at one instant.
//!
//! A difference is a list of rows in words, with only what differs. Logs are compared entry by
//! entry and stores key by key, at any length, but a row shows only the first few. To compare with
//! another instant, the user pins that instant first: its cluster is stored, so that no replay is
//! needed.

mod programs;

use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::{Index, Log, NodeId, count};
use kvorum_sim::cluster::{Cluster, Server, what};

use crate::projection::cluster::{StoreHeadCache, log_of, nodes};
use crate::projection::program::{Pairs, store_of};
use crate::view::{NodeDifference, NodeView, Spot, cut};

/// The maximum number of log entries or keys in one row.
const MAX_ROW_ITEMS: usize = 4;

/// A field's name and its two values.
type Row = (&'static str, String, String);

/// A pinned instant that others are compared with.
#[derive(Debug)]
pub(crate) struct Pin {
    pub(crate) spot: Spot,
    pub(crate) cluster: Cluster,
}

/// The state with which a node is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiffBase {
    /// Itself, at the pinned instant.
    Pin,
    /// Another node, at the instant that is shown.
    Node(NodeId),
}

/// The differences between the nodes of the same name in two clusters.
pub(crate) fn of_clusters(one: &Cluster, other: &Cluster) -> Vec<NodeDifference> {
    let mut heads = StoreHeadCache::default();
    let (ones, others) = (nodes(one, &mut heads), nodes(other, &mut heads));
    let ids: SortedSet<NodeId> = ones.iter().chain(&others).map(|node| node.id).collect();
    let difference = |id| {
        let rows = rows(ComparedNode::of(one, &ones, id), ComparedNode::of(other, &others, id));
        (!rows.is_empty()).then_some(NodeDifference { id, rows })
    };
    ids.into_iter().filter_map(difference).collect()
}

/// The differences of each node from this one.
pub(crate) fn of_nodes(cluster: &Cluster, with: NodeId) -> Vec<NodeDifference> {
    let nodes = nodes(cluster, &mut StoreHeadCache::default());
    let difference = |node: &NodeView| {
        let rows = rows(
            ComparedNode::of(cluster, &nodes, with),
            ComparedNode::of(cluster, &nodes, node.id),
        );
        (!rows.is_empty()).then_some(NodeDifference { id: node.id, rows })
    };
    nodes.iter().filter_map(difference).collect()
}

/// The state of a node that is compared.
#[derive(Clone, Copy)]
struct ComparedNode<'a> {
    view: &'a NodeView,
    server: &'a Server,
}

impl<'a> ComparedNode<'a> {
    fn of(cluster: &'a Cluster, nodes: &'a [NodeView], id: NodeId) -> Option<Self> {
        let view = nodes.iter().find(|node| node.id == id)?;
        Some(Self { view, server: cluster.server(id)? })
    }

    /// The rows whose value is a single word or number.
    fn words(self) -> [(&'static str, String); 8] {
        let Self { view, .. } = self;
        [
            ("state", view.status.to_string()),
            ("role", or_none(view.role)),
            ("term", view.term.to_string()),
            ("vote", name(view.voted_for)),
            ("leader", name(view.leader)),
            ("configuration", or_none(view.config.as_ref())),
            ("commit index", view.commit_index.to_string()),
            ("applied", view.last_applied.to_string()),
        ]
    }

    fn disk(self) -> String {
        let durable = self.server.disk().durable();
        let vote = name(durable.voted_for);
        let last = count(durable.log.last_index());
        let mut words =
            format!("term {}, voted for {vote}, log up to {last}", durable.current_term);
        if let Some(snapshot) = &durable.snapshot {
            words += &format!(", snapshot up to {}", snapshot.about.last.index);
        }
        words
    }
}

fn or_none(value: Option<impl ToString>) -> String {
    value.map_or("none".to_string(), |value| value.to_string())
}

fn name(id: Option<NodeId>) -> String {
    id.map_or("nobody".to_string(), |id| id.to_string())
}

fn rows(one: Option<ComparedNode>, other: Option<ComparedNode>) -> Vec<Row> {
    let (one, other) = match (one, other) {
        (None, None) => return Vec::new(),
        (Some(one), Some(other)) => (one, other),
        (one, other) => {
            let words = |state: Option<ComparedNode>| {
                state.map_or("doesn't exist".to_string(), |state| state.view.status.to_string())
            };
            return vec![("state", words(one), words(other))];
        }
    };
    if one.view.program.is_some() || other.view.program.is_some() {
        return programs::rows(one, other);
    }
    let words = one.words().into_iter().zip(other.words());
    let mut rows: Vec<Row> = words.map(|((what, one), (_, other))| (what, one, other)).collect();
    // The log's row goes before the rows that depend on it.
    let before = rows.len() - 2;
    rows.splice(before..before, log_row(log_of(one.server), log_of(other.server)));
    rows.extend(store_row(one, other));
    rows.push(("digest", or_none(one.view.digest.as_ref()), or_none(other.view.digest.as_ref())));
    rows.push(("disk", one.disk(), other.disk()));
    rows.retain(|(_, one, other)| one != other);
    rows
}

/// The logs from the first index at which they differ. Entries that one log has only in its
/// snapshot are not compared.
fn log_row(one: &Log, other: &Log) -> Option<Row> {
    let first = one.first_index().get().max(other.first_index().get());
    let last = count(one.last_index()).max(count(other.last_index()));
    let is_same = |index: Index| one.get(index) == other.get(index);
    let differs = (first..=last).find(|index| !Index::new(*index).is_some_and(is_same))?;
    Some(("log", entries(one, differs), entries(other, differs)))
}

/// `5 (term 2): set color blue` and so on, one per line.
fn entries(log: &Log, from: u64) -> String {
    let last = count(log.last_index());
    if last < from {
        return if last == 0 { "empty".to_string() } else { format!("ends at {last}") };
    }
    let entry = |index| {
        let entry = log.get(Index::new(index)?)?;
        let what = cut(what(&entry.payload));
        Some(format!("{index} (term {}): {what}", entry.term))
    };
    list((from..=last).filter_map(entry).take(MAX_ROW_ITEMS), last + 1 - from)
}

/// The keys whose values differ.
fn store_row(one: ComparedNode, other: ComparedNode) -> Option<Row> {
    fn get<'a>(store: Option<&Pairs<'a>>, key: &str) -> Option<&'a str> {
        let place = store?.binary_search_by_key(&key, |(key, _)| key).ok()?;
        Some(store?[place].1)
    }
    let stores = [one, other].map(|state| store_of(state.server));
    let [one, other] = stores.each_ref().map(Option::as_ref);
    let keys: SortedSet<&str> = stores.iter().flatten().flatten().map(|(key, _)| *key).collect();
    let keys: Vec<&str> = keys.into_iter().filter(|key| get(one, key) != get(other, key)).collect();
    let words = |store: Option<&Pairs>| match store {
        None => "not in memory".to_string(),
        Some(store) if store.is_empty() => "empty".to_string(),
        Some(_) => {
            let pair = |key: &&str| match get(store, key) {
                Some(value) => cut(format!("{key} = {value}")),
                None => cut(format!("{key} not set")),
            };
            list(keys.iter().map(pair).take(MAX_ROW_ITEMS), keys.len() as u64)
        }
    };
    (!keys.is_empty()).then(|| ("store", words(one), words(other)))
}

/// Joins the first lines of a list of `count` items, and says how many more there are.
fn list(first: impl Iterator<Item = String>, count: u64) -> String {
    let first: Vec<String> = first.collect();
    match count - first.len() as u64 {
        0 => first.join("\n"),
        more => format!("{}\nand {more} more", first.join("\n")),
    }
}

#[cfg(test)]
mod tests;
