//! Builds the views of nodes that run a program instead of the built-in Raft.
//!
//! A program's *layout* says where it keeps Raft's state, such as its term and log. We show those
//! fields the same way as for the built-in Raft, and any others as they are. The pieces of Raft's
//! state that a program exposes are called its *parts*.

use std::sync::Arc;

use kvorum_determinism::digest::Digester;
use kvorum_raft::store::Key;
use kvorum_raft::{NodeId, count};
use kvorum_sim::cluster::{Cluster, Machine, RoleKind, Status};
use kvorum_sim::program::ProgramValue;
use kvorum_sim::program::layout::StateLayout;

use super::{MAX_LOG_ENTRIES, MAX_STORE_KEYS, short_digest};
use crate::projection::values::comparable_value;
use crate::view::{
    CommittedData, EntryText, EntryView, FollowerView, MAX_EXCERPT_CHARS, NodeView, Part, Parts,
    ProgramView, ProgressStateView, RoleView, Safety, StoreHead, Summary, excerpt, fields,
};

/// A card shows at most this many of a program's own fields.
const MAX_CARD_FIELDS: usize = 4;

/// A program's error message is shortened to this many characters.
const MAX_FAILURE_CHARS: usize = 4 * MAX_EXCERPT_CHARS;

/// A store's keys and values, sorted by key.
pub(crate) type StoreEntries<'a> = Vec<(&'a str, &'a str)>;

/// Adds a program's state to the view of its machine. The state comes from the program's memory, or
/// from its disk if the node is down.
#[inline(never)]
pub(super) fn node_view(cluster: &Cluster, host: &Machine, machine: NodeView) -> NodeView {
    let Some(layouts) = host.program().map(|source| source.layout()) else { return machine };

    let saved = host.saved();
    let on_disk = saved.as_ref().unwrap_or(&ProgramValue::Null);
    let (layout, state) = match host.memory() {
        Some(memory) => (&layouts.memory, memory),
        None => (&layouts.saved, on_disk),
    };

    let term = layout.term(state).unwrap_or_default();
    let voted_for = layout.vote(state);
    let are_term_and_vote_durable = term == layouts.saved.term(on_disk).unwrap_or_default()
        && voted_for == layouts.saved.vote(on_disk);

    let log = ProgramLog::read(layout, state);
    let saved_log = ProgramLog::read(&layouts.saved, on_disk);

    let role = role_view(host);
    let followers = match role {
        Some(RoleView::Leader) => follower_views(cluster, host.id(), state),
        _ => Vec::new(),
    };

    // The built-in store's digest also covers client sessions. In a mixed cluster, a program's
    // digest would look wrong next to it, so we don't show one.
    let store = store_of(host);
    let is_mixed = cluster.machines().any(|host| host.program().is_none());
    let digest = if is_mixed { None } else { store.as_ref().map(store_digest) };

    let parts = parts_in(host, layout, state);
    let card = card_fields(state, parts);
    let timers = host.timers();

    NodeView {
        role,
        term: term.0,
        voted_for,
        settled: are_term_and_vote_durable,
        log: log_tail(&log, &saved_log, count(host.known_committed())),
        log_len: log.last_index() as u64,
        commit_index: layout.commit(state).unwrap_or_default(),
        last_applied: state.get("lastApplied").and_then(ProgramValue::as_whole).unwrap_or_default(),
        followers,
        digest,
        store: store.as_ref().map(store_head).unwrap_or_default(),
        store_len: store.as_ref().map_or(0, Vec::len),
        memory: host.memory().cloned(),
        failure: failure_message(host),
        program: Some(ProgramView { parts, is_mixed, card, saved: saved.clone(), timers }),
        ..machine
    }
}

/// Returns the role of a node that runs a program, or `None` if the node is down. A program that
/// doesn't expose a role is shown as simply running.
pub(super) fn role_view(machine: &Machine) -> Option<RoleView> {
    let raft_state = machine.shown()?;
    Some(match raft_state.role {
        Some(RoleKind::Leader) => RoleView::Leader,
        Some(RoleKind::Candidate) => RoleView::Candidate,
        Some(RoleKind::Follower) => RoleView::Follower,
        None => RoleView::Running,
    })
}

/// Returns the error message of a node whose program has failed.
fn failure_message(machine: &Machine) -> Option<String> {
    let failure = machine.failure()?;

    // The card capitalizes the first word, which would turn `main.go` into `Main.go`.
    let first_word = failure.why.split(' ').next();
    let starts_with_go_file =
        failure.place.is_none() && first_word.is_some_and(|word| word.contains(".go:"));
    let prefix = if starts_with_go_file { "in " } else { "" };

    Some(excerpt(&format_args!("{prefix}{failure}"), MAX_FAILURE_CHARS))
}

/// Returns the parts of Raft's state that a node exposes. The built-in Raft exposes all of them.
pub(crate) fn parts_of(machine: &Machine) -> Parts {
    let Some(source) = machine.program() else { return Parts::ALL };
    match machine.memory() {
        Some(memory) => parts_in(machine, &source.layout().memory, memory),
        None => parts_in(machine, &source.layout().saved, &machine.saved().unwrap_or_default()),
    }
}

/// Returns the parts of Raft's state that at least one node exposes.
#[inline(never)]
pub(crate) fn parts(cluster: &Cluster) -> Parts {
    let parts_by_node: Vec<Parts> = cluster.machines().map(parts_of).collect();
    Parts::of(|part| parts_by_node.iter().any(|parts| parts.has(part)))
}

/// Finds the parts of Raft's state in `state`, which is either a program's memory or its disk.
fn parts_in(machine: &Machine, layout: &StateLayout, state: &ProgramValue) -> Parts {
    Parts::of(|part| match part {
        Part::Role => machine.shown().is_some_and(|raft_state| raft_state.role.is_some()),
        Part::Term => layout.term(state).is_some(),
        Part::Commit => layout.commit(state).is_some(),
        Part::Vote => layout.has_vote(state),
        Part::Log => log_in(layout, state).is_some(),
        Part::Store => store_of(machine).is_some(),
    })
}

/// Returns the entries that follow the snapshot in a program's log. Returns `None` if the program
/// has no log, or if its first entry has no term, since then it isn't a Raft log.
fn log_in<'v>(layout: &StateLayout, state: &'v ProgramValue) -> Option<&'v [ProgramValue]> {
    let entries = layout.log(state)?;
    let is_raft_log = entries.first().is_none_or(|entry| layout.term_of(entry).is_some());
    is_raft_log.then_some(entries)
}

/// A program's log, either in memory or on disk.
pub(super) struct ProgramLog<'a> {
    layout: &'a StateLayout,
    /// The number of entries that a snapshot has replaced.
    pub(super) compacted: usize,
    /// The entries after the snapshot.
    entries: &'a [ProgramValue],
}

impl<'a> ProgramLog<'a> {
    /// Reads the log from a program's state. If there isn't one, the result has no entries.
    pub(super) fn read(layout: &'a StateLayout, state: &'a ProgramValue) -> Self {
        Self {
            layout,
            compacted: layout.compacted(state),
            entries: log_in(layout, state).unwrap_or_default(),
        }
    }

    /// Returns the entry at a zero-based position in the whole log, unless it's in the snapshot.
    pub(super) fn get(&self, position: usize) -> Option<&'a ProgramValue> {
        self.entries.get(position.checked_sub(self.compacted)?)
    }

    /// Returns the length of the whole log, including the entries in the snapshot.
    pub(super) fn last_index(&self) -> usize {
        self.compacted + self.entries.len()
    }

    /// Returns an entry's term, or 0 if it has none.
    pub(super) fn term_of(&self, entry: &ProgramValue) -> u64 {
        self.layout.term_of(entry).unwrap_or_default().0
    }
}

/// Builds the views of the last entries in a program's log. An uncommitted entry counts as being on
/// disk if `saved_log` has an identical entry at the same index.
fn log_tail(log: &ProgramLog, saved_log: &ProgramLog, commit_index: u64) -> Vec<EntryView> {
    let entry_view = |(offset, entry): (usize, &ProgramValue)| {
        let position = log.compacted + offset;
        let index = position as u64 + 1;
        let safety = if index <= commit_index {
            Safety::Committed
        } else if saved_log.get(position) == Some(entry) {
            Safety::OnDisk
        } else {
            Safety::InMemory
        };

        let term = log.term_of(entry);
        EntryView { index, term, safety, what: EntryText::Program(entry.clone()) }
    };

    let skipped = log.entries.len().saturating_sub(MAX_LOG_ENTRIES);
    log.entries.iter().enumerate().skip(skipped).map(entry_view).collect()
}

/// Looks up a node's index in a field such as `matchIndex`, which may be a `Map` or a plain object.
pub(crate) fn index_for_node(memory: &ProgramValue, field: &str, node: NodeId) -> Option<u64> {
    let node_name = node.to_string();
    match memory.get(field)? {
        ProgramValue::Map(entries) => {
            let (_, index) = entries.iter().find(|(key, _)| key.as_str() == Some(&node_name))?;
            index.as_whole()
        }
        object => object.get(&node_name)?.as_whole(),
    }
}

/// Reads each follower's progress from the memory of a program that's the leader. Followers without
/// both a `matchIndex` and a `nextIndex` are left out.
fn follower_views(cluster: &Cluster, leader: NodeId, memory: &ProgramValue) -> Vec<FollowerView> {
    let follower_view = |id| {
        Some(FollowerView {
            id,
            match_index: index_for_node(memory, "matchIndex", id)?,
            next_index: index_for_node(memory, "nextIndex", id)?,
            pace: ProgressStateView::Streaming,
        })
    };

    let followers = cluster.machines().map(Machine::id).filter(|id| *id != leader);
    followers.filter_map(follower_view).collect()
}

/// Returns the names and values of the program's own fields to show on its card.
///
/// A program can choose them by listing their names in a field called `card`. Otherwise, a node
/// without a log shows the first fields that don't already appear elsewhere on the card.
fn card_fields(state: &ProgramValue, parts: Parts) -> Vec<(String, String)> {
    if let Some(chosen_names) = state.get("card").and_then(ProgramValue::as_list) {
        let names = chosen_names.iter().filter_map(ProgramValue::as_str);
        let chosen = names.filter_map(|name| Some(format_card_field(name, state.get(name)?)));
        return chosen.take(MAX_CARD_FIELDS).collect();
    }

    if parts.has(Part::Log) {
        return Vec::new();
    }

    // A card without a log has no place for the commit index or the size of the store.
    let shown_parts =
        Parts::of(|part| parts.has(part) && !matches!(part, Part::Commit | Part::Store));
    let is_hidden = |(name, _): &&(Arc<str>, ProgramValue)| !shown_parts.covers(name);
    let extra_fields = fields(state).iter().filter(is_hidden).take(MAX_CARD_FIELDS);
    extra_fields.map(|(name, value)| format_card_field(name, value)).collect()
}

/// Formats a field's name and value, and shortens them to fit on a card.
fn format_card_field(name: &str, value: &ProgramValue) -> (String, String) {
    let value = match value {
        ProgramValue::Text(text) => excerpt(text, MAX_EXCERPT_CHARS),
        ProgramValue::Null => "none".to_string(),
        ProgramValue::Map(entries) => format!("Map({})", entries.len()),
        other => excerpt(other, MAX_EXCERPT_CHARS),
    };
    (excerpt(&name, MAX_EXCERPT_CHARS), value)
}

/// Reads the `store` field of a program's memory and sorts it by key. Returns `None` unless it's a
/// `Map` or an object that contains only strings.
pub(crate) fn store_in(memory: &ProgramValue) -> Option<StoreEntries<'_>> {
    let entries: Option<StoreEntries> = match memory.get("store")? {
        ProgramValue::Map(entries) => {
            entries.iter().map(|(key, value)| key.as_str().zip(value.as_str())).collect()
        }
        ProgramValue::Record(fields) => {
            fields.iter().map(|(key, value)| Some((&**key, value.as_str()?))).collect()
        }
        _ => None,
    };

    let mut entries = entries?;
    tiny_sort::unstable::sort(&mut entries);
    Some(entries)
}

/// Returns a node's store, whether the node runs the built-in Raft or a program. Returns `None` if
/// the node is down or its program has no store.
pub(crate) fn store_of(machine: &Machine) -> Option<StoreEntries<'_>> {
    match machine.store() {
        Some(store) => {
            Some(store.entries().map(|(key, value)| (key.as_str(), value.as_str())).collect())
        }
        None => store_in(machine.memory()?),
    }
}

/// Returns the store of the node with the highest commit index, ignoring nodes that are down. The
/// larger store wins a tie.
pub(crate) fn latest_store(cluster: &Cluster) -> StoreEntries<'_> {
    let stores = cluster
        .machines()
        .filter_map(|machine| Some((machine.known_committed(), store_of(machine)?)));
    let latest = stores.max_by_key(|(commit_index, store)| (*commit_index, store.len()));
    latest.map(|(_, store)| store).unwrap_or_default()
}

/// Returns a store's first keys, and their values shortened for display. A key is shortened only if
/// it's too long for any client to have sent it.
fn store_head(store: &StoreEntries) -> StoreHead {
    let pairs = store.iter().take(MAX_STORE_KEYS);
    pairs.map(|(key, value)| (excerpt(key, Key::MAX_BYTES), comparable_value(value))).collect()
}

/// Computes the short digest that lets a user see at a glance whether two stores are equal.
fn store_digest(store: &StoreEntries) -> String {
    let mut digester = Digester::new(0);
    for (key, value) in store {
        digester.bytes(key.as_bytes()).bytes(value.as_bytes());
    }
    short_digest(digester.finish())
}

/// Returns the committed data of a cluster with programs, which is the store of the running node
/// that has applied the most entries. Ties go to the leader, and then to the largest store.
#[inline(never)]
pub(super) fn committed_data(cluster: &Cluster, nodes: &[NodeView]) -> Option<CommittedData> {
    let running = nodes.iter().filter(|node| node.status == Status::Running);
    let stores: Vec<(&NodeView, StoreEntries)> =
        running.filter_map(|node| Some((node, store_of(cluster.machine(node.id)?)?))).collect();

    // `max_by_key` returns the last of several equal items, and we want the first.
    let (best_node, best_store) = stores.iter().rev().max_by_key(|(node, store)| {
        let is_leader = node.role == Some(RoleView::Leader);
        (applied_index(node), is_leader, store.len())
    })?;

    let mut lagging = Vec::new();
    let mut differing = Vec::new();
    for (node, store) in &stores {
        if applied_index(node) < applied_index(best_node) {
            lagging.push(node.id);
        } else if store != best_store {
            differing.push(node.id);
        }
    }

    let entries = StoreHead::clone(&best_node.store);
    Some(CommittedData { lagging, differing, entries, len: best_store.len() })
}

/// Returns the index of the last entry that a node has applied. If a program has no `lastApplied`
/// field, we assume that it applies entries as soon as they're committed.
fn applied_index(node: &NodeView) -> u64 {
    match &node.memory {
        Some(memory) if memory.get("lastApplied").is_none() => node.commit_index,
        _ => node.last_applied,
    }
}

/// Adds what's specific to programs to a cluster's summary.
#[inline(never)]
pub(super) fn complete_summary(summary: &mut Summary, nodes: &[NodeView]) {
    summary.has_programs = true;
    summary.parts = Parts::of(|part| nodes.iter().any(|node| node.has(part)));

    // The simulator only finds leaders that have a term, but a program doesn't have to use terms.
    if summary.leader.is_none() {
        let is_leader = |node: &&NodeView| {
            node.status == Status::Running && node.role == Some(RoleView::Leader)
        };
        let mut leaders = nodes.iter().filter(is_leader).map(|node| node.id);
        summary.leader = leaders.next();
        summary.rivals = leaders.collect();
        summary.term = nodes.iter().map(|node| node.term).max().unwrap_or_default();
    }
}
