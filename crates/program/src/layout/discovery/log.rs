//! Finds the log and the commit index by comparing the stages of a few writes.
//!
//! The log is a list that gains one item per write, where each item holds the leader's term. A list
//! of applied entries does that too, so we prefer a list that grows as soon as the request arrives.
//!
//! The commit index is a number that grows by one per write. Unlike `lastApplied`, it affects the
//! leader's heartbeats, and unlike the length of the log, it waits for the followers to respond.

use kvorum_raft::NodeId;

use super::replication::{WRITE_IDS, WriteStages};
use super::sandbox::{N1, N2, Sandbox};
use super::{Discovery, find_saved_path, prefer_name};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;

/// Finding the log.
impl Discovery {
    /// Finds the log, along with its dummy entries and the fields inside an entry.
    pub(super) fn find_log(&mut self, writes: &[WriteStages]) -> Option<()> {
        let leader = writes.last()?.replicated.memory(N1);
        let term = self.layout.memory.get(StateField::Term, &leader)?.clone();

        let mut paths = self.possible_paths(StateField::Log, &leader);
        paths.retain(|path| {
            appended_items(path, writes).is_some_and(|items| find_term_in(&items, &term).is_some())
        });
        let best_score = paths.iter().map(|path| log_score(path, writes)).max()?;
        paths.retain(|path| log_score(path, writes) == best_score);
        let log = prefer_name(paths, "log")?;

        let entries = appended_items(&log, writes)?;
        let first_entry = &entries[0];
        let copies = copies_of_first_entry(&log, writes)?;
        let holds_request_id = |path: &Path| {
            path.get(first_entry).and_then(ProgramValue::as_whole) == Some(WRITE_IDS[0])
        };
        let id_paths = Path::all_in(first_entry).into_iter().filter(holds_request_id);

        let layout = &mut self.layout.memory;
        layout.entry_term = find_term_in(&entries, &term)?;
        if let Some(id_path) = prefer_name(id_paths, "id") {
            layout.entry_id = id_path;
        }

        // Anything in a new node's log must be a dummy.
        let initial_log = log.get(&self.initial_memory).and_then(ProgramValue::as_list);
        layout.dummy_count = initial_log.map_or(0, <[_]>::len);

        for copy in copies.iter().flatten() {
            self.record_local_entry_fields(first_entry, copy);
            self.record_local_entry_fields(copy, first_entry);
        }
        self.record_field(StateField::Log, log);
        Some(())
    }

    /// Records the fields of `entry` that differ in another `copy` of it. Each node sets these for
    /// itself, so they must be ignored when logs are compared.
    fn record_local_entry_fields(&mut self, entry: &ProgramValue, copy: &ProgramValue) {
        let ProgramValue::Record(fields) = entry else { return };

        // If a follower loses or replaces the request or its ID, that's a bug we mustn't ignore.
        let mentions_write = |value: &ProgramValue| {
            WRITE_IDS.iter().any(|id| value.to_string().contains(&id.to_string()))
        };
        for (name, value) in fields.iter() {
            if copy.get(name) != Some(value) && !mentions_write(value) {
                self.layout.memory.local_entry_fields.push(name.clone());
            }
        }
    }

    /// Finds the log in the saved data. It's enough if either the leader or a follower saves it.
    pub(super) fn find_saved_log(&mut self, writes: &[WriteStages]) {
        let leader: Vec<_> = writes.iter().map(|write| write.requested.node_data(N1)).collect();
        let follower: Vec<_> = writes.iter().map(|write| write.replicated.node_data(N2)).collect();

        let memory_layout = &self.layout.memory;
        let saved_layout = &mut self.layout.saved;
        let path = find_saved_path(memory_layout, StateField::Log, &leader)
            .or_else(|| find_saved_path(memory_layout, StateField::Log, &follower));
        if path.is_some() {
            saved_layout.set_path(StateField::Log, path);
            saved_layout.dummy_count = memory_layout.dummy_count;
        }
        saved_layout.entry_term = memory_layout.entry_term.clone();
    }
}

/// Copies the list at `path` out of a node's memory.
fn list_at(path: &Path, cluster: &Sandbox, node: NodeId) -> Option<Vec<ProgramValue>> {
    Some(path.get(&cluster.memory(node))?.as_list()?.to_vec())
}

/// Returns the item that each write added to the leader's list at `path`, or `None` if the list
/// doesn't grow like a log.
fn appended_items(path: &Path, writes: &[WriteStages]) -> Option<Vec<ProgramValue>> {
    let new_item = |before: &Sandbox, after: &Sandbox| {
        let old_len = list_at(path, before, N1)?.len();
        let mut items = list_at(path, after, N1)?;
        if items.len() == old_len + 1 { items.pop() } else { None }
    };
    let kept_item = |write: &WriteStages| new_item(&write.before, &write.replicated);

    // A list of pending requests loses every item again once its write is committed.
    if writes.iter().all(|write| kept_item(write).is_none()) {
        return None;
    }

    // A log can lose some of them to a snapshot, so also look at it before the commit.
    writes
        .iter()
        .map(|write| kept_item(write).or_else(|| new_item(&write.before, &write.requested)))
        .collect()
}

/// Finds the field that holds `term` in all of the `entries`.
fn find_term_in(entries: &[ProgramValue], term: &ProgramValue) -> Option<Path> {
    let holds_term = |path: &Path| entries.iter().all(|entry| path.get(entry) == Some(term));
    prefer_name(Path::all_in(&entries[0]).into_iter().filter(holds_term), "term")
}

/// Scores how much the list at `path` resembles a log. Growing before the commit matters most,
/// because a list of applied entries doesn't do that. Being copied to a follower breaks ties.
fn log_score(path: &Path, writes: &[WriteStages]) -> (bool, bool) {
    let first = &writes[0];
    let grows_early = list_at(path, &first.requested, N1) != list_at(path, &first.before, N1);

    let end = &writes[writes.len() - 1].replicated;
    let final_len = |node| list_at(path, end, node).map(|items| items.len());
    let is_replicated = final_len(N2) == final_len(N1);

    (grows_early, is_replicated)
}

/// Returns three versions of the first write's entry: the leader's when it was new, the leader's
/// later on, and a follower's.
fn copies_of_first_entry(log: &Path, writes: &[WriteStages]) -> Option<[Option<ProgramValue>; 3]> {
    let first = &writes[0];
    let end = &writes.last()?.replicated;
    let position = list_at(log, &first.before, N1)?.len();

    // If a snapshot has shifted the entries by the end, use an earlier stage.
    let has_all_entries = list_at(log, end, N1)?.len() == position + writes.len();
    let later = if has_all_entries { end } else { &first.replicated };

    let entry_in = |cluster: &Sandbox, node| list_at(log, cluster, node)?.get(position).cloned();
    Some([entry_in(&first.requested, N1), entry_in(later, N1), entry_in(later, N2)])
}

/// Finding the commit index.
impl Discovery {
    /// Finds the commit index, and the offset that converts it to the paper's numbering.
    pub(super) fn find_commit_index(&mut self, write: &WriteStages) -> Option<()> {
        let mut paths = self.numbers_counting_writes(write)?;
        if self.declared_path(StateField::Commit).is_none() {
            paths = numbers_affecting_heartbeats(&paths, write);
        }
        let path = self.choose_commit_index(&paths, write)?;

        // The whole log is committed by now, so the commit index should equal the last index. In
        // case the leader lags behind, limit the offset so that a new node has committed nothing.
        let leader = write.replicated.memory(N1);
        let layout = &mut self.layout.memory;
        let offset = i64::try_from(layout.last_index(&leader)?).ok()? - path.integer(&leader)?;
        layout.commit_offset = match path.integer(&self.initial_memory) {
            Some(initial_commit) => offset.min(-initial_commit),
            None => offset,
        };

        self.record_field(StateField::Commit, path);
        Some(())
    }

    /// Lists the leader's numbers that grew by one during `write`, and that stay put when idle.
    fn numbers_counting_writes(&self, write: &WriteStages) -> Option<Vec<Path>> {
        let before = write.before.memory(N1);
        let after = write.replicated.memory(N1);
        let grew_by_one = |path: &Path| match (path.integer(&before), path.integer(&after)) {
            (Some(old), Some(new)) => new == old + 1,
            // A program may use a value such as `null` until its first commit.
            (None, Some(_)) => path.get(&before).is_some(),
            (_, None) => false,
        };

        // A counter of heartbeat rounds grows too, but it does so even without a write.
        let mut idle = write.replicated.clone();
        idle.replicate(None)?;
        let after_idling = idle.memory(N1);

        let mut paths = self.possible_paths(StateField::Commit, &after);
        paths.retain(|path| path.get(&after_idling) == path.get(&after) && grew_by_one(path));
        Some(paths)
    }

    /// Tells the commit index apart from other `paths` that count writes, such as the log's length.
    fn choose_commit_index(&self, paths: &[Path], write: &WriteStages) -> Option<Path> {
        // A correct leader doesn't commit while the followers are silent.
        let before = write.before.memory(N1);
        let mut unacked = write.requested.clone();
        unacked.fire_timers(N1)?;
        let waits_for_acks = |path: &&Path| path.get(&unacked.memory(N1)) == path.get(&before);
        let waiting = prefer_name(paths.iter().filter(waits_for_acks).cloned(), "commitIndex");
        if waiting.is_some() {
            return waiting;
        }

        // A buggy leader may commit too early. Followers still copy its commit index, and unlike
        // the log's length, that number is lost in a crash.
        let end = &write.replicated;
        let is_volatile_and_copied = |path: &&Path| {
            let restarted = end.memory_after_restart(N1).unwrap_or_default();
            path.get(&restarted) == path.get(&self.initial_memory)
                && path.get(&end.memory(N2)) == path.get(&end.memory(N1))
        };
        prefer_name(paths.iter().filter(is_volatile_and_copied).cloned(), "commitIndex")
    }
}

/// Returns the `paths` for which a wrong value changes the leader's next heartbeats.
fn numbers_affecting_heartbeats(paths: &[Path], write: &WriteStages) -> Vec<Path> {
    let try_values_from = |other_memory: &ProgramValue, cluster: &Sandbox| -> Vec<Path> {
        let memory = cluster.memory(N1);
        let normal_heartbeats = next_heartbeats(cluster, memory.clone());
        let changes_heartbeats = |path: &&Path| {
            let Some(wrong_value) = path.get(other_memory) else { return false };
            next_heartbeats(cluster, path.with_value(&memory, wrong_value)) != normal_heartbeats
        };
        paths.iter().filter(changes_heartbeats).cloned().collect()
    };

    let when_too_low = try_values_from(&write.before.memory(N1), &write.replicated);
    if !when_too_low.is_empty() {
        return when_too_low;
    }

    // A leader that recounts the replicas before each heartbeat corrects a value that's too low,
    // but not one that's too high.
    try_values_from(&write.replicated.memory(N1), &write.requested)
}

/// Returns the messages that n1 would send next if it had this memory.
fn next_heartbeats(cluster: &Sandbox, memory: ProgramValue) -> Option<Vec<ProgramValue>> {
    let mut fork = cluster.fork_with_memory(N1, memory);
    fork.fire_timers(N1)?;
    Some(fork.into_in_flight_messages())
}
