//! The compaction experiment, which finds out how a program with snapshots numbers its log.
//!
//! Once a program deletes entries, a position in its list is no longer an index. We need the field
//! that counts the deleted entries, a number that we call the log's *base*.
//!
//! Every write has a unique value, so we can tell an entry's real index from its contents. If a
//! list has 4 entries and ends with entry 20, its base is 16. We send writes until the leader n1
//! has deleted entries twice, and cut off n3 for the second time so that it needs a snapshot. Then
//! we look for a number that tracks the base on every node and at every stage.

use kvorum_raft::NodeId;

use super::Discovery;
use super::sandbox::{N1, N2, N3, Sandbox, VALUE_PREFIX};
use crate::ProgramValue;
use crate::layout::path::Path;
use crate::layout::state::Compaction;
use crate::layout::{Layout, StateField, StateLayout};

/// We expect the first snapshot within this many batches, which add up to more writes than a
/// fault-injection run makes.
const MAX_BATCHES: u64 = 32;
const WRITES_PER_BATCH: u64 = 8;

/// The request IDs in the batches start above this number.
const MIN_WRITE_ID: u64 = 10_000;

/// How far a field may be from the base. It may count from 0, or refer to the first entry left.
const MAX_OFFSET: i64 = 2;

/// The writes so far, and samples of the nodes' data that were taken between them.
#[derive(Default)]
pub(super) struct WriteHistory {
    /// The number of entries before the first write, such as a no-op entry.
    initial_entries: u64,
    write_ids: Vec<u64>,
    memories: Vec<Sample>,
    disks: Vec<Sample>,
}

/// One node's memory or saved data.
struct Sample {
    data: ProgramValue,
    /// Set only for the leader, whose last index we know even if its list is empty.
    leader_last_index: Option<u64>,
}

/// A node's memory or saved data, with the real base of the log in it.
type KnownBase<'a> = (&'a ProgramValue, u64);

impl WriteHistory {
    pub(super) fn new(cluster: &Sandbox, initial_entries: usize) -> Self {
        let mut history = Self { initial_entries: initial_entries as u64, ..Self::default() };
        history.record([], cluster);
        history
    }

    /// Records further writes, and takes samples from the `cluster` that has replicated them.
    pub(super) fn record(&mut self, write_ids: impl IntoIterator<Item = u64>, cluster: &Sandbox) {
        self.write_ids.extend(write_ids);
        for node in [N1, N2, N3] {
            let leader_last_index = (node == N1).then_some(self.last_index());
            self.memories.push(Sample { data: cluster.memory(node), leader_last_index });
            self.disks.push(Sample { data: cluster.saved(node), leader_last_index });
        }
    }

    fn last_index(&self) -> u64 {
        self.initial_entries + self.write_ids.len() as u64
    }

    /// Sends `count` more writes to n1, and replicates them to all but the `unreachable` node.
    fn write_batch(
        &mut self,
        cluster: &mut Sandbox,
        count: u64,
        unreachable: Option<NodeId>,
    ) -> Option<()> {
        let first_id = MIN_WRITE_ID + self.last_index();
        let ids = first_id..first_id + count;
        for id in ids.clone() {
            cluster.request_write(N1, id)?;
        }
        cluster.replicate(unreachable)?;
        self.record(ids, cluster);
        Some(())
    }

    /// Estimates how many entries the leader has deleted. A dummy entry can make this off by one.
    fn deleted_by_leader(&self, layout: &StateLayout, cluster: &Sandbox) -> u64 {
        let leader = cluster.memory(N1);
        let log = layout.log(&leader).unwrap_or_default();
        let last_index = log.last().and_then(|entry| self.index_of(entry));
        last_index.unwrap_or(self.last_index()).saturating_sub(log.len() as u64)
    }

    /// Returns the real index of an entry that holds one of our writes. We don't know how the
    /// program stores a command, so we search the entry's text for a value such as `value9001`.
    fn index_of(&self, entry: &ProgramValue) -> Option<u64> {
        let text = entry.to_string();
        let write_id = text.split(VALUE_PREFIX).skip(1).find_map(|after_prefix| {
            let digits = after_prefix.split(|c: char| !c.is_ascii_digit()).next()?;
            digits.parse::<u64>().ok()
        })?;
        let position = self.write_ids.iter().position(|id| *id == write_id)?;
        Some(self.initial_entries + position as u64 + 1)
    }

    /// Works out the base of each sample's log, assuming that a compacted log starts with
    /// `dummy_count` dummy entries. Returns `None` if a sample contradicts that assumption.
    fn known_bases<'s>(
        &self,
        layout: &StateLayout,
        samples: &'s [Sample],
        dummy_count: usize,
    ) -> Option<Vec<KnownBase<'s>>> {
        let mut bases = Vec::new();
        for Sample { data, leader_last_index } in samples {
            let Some(items) = raw_log(layout, data) else { continue };
            let last_item_index = items.last().and_then(|item| self.index_of(item));
            let Some(last_index) = last_item_index.or(*leader_last_index) else { continue };

            let log = layout.log(data)?;
            let is_complete = log.len() as u64 == last_index && self.can_start_after(log, 0);
            if is_complete {
                bases.push((data, 0));
                continue;
            }

            let entries = items.get(dummy_count..)?;
            let base = last_index.checked_sub(entries.len() as u64)?;
            if !self.can_start_after(entries, base) {
                return None;
            }
            bases.push((data, base));
        }
        Some(bases)
    }

    /// Whether the first of `entries`, if there is one, can be the entry at index `base + 1`.
    fn can_start_after(&self, entries: &[ProgramValue], base: u64) -> bool {
        // The initial entries hold none of our writes, so `index_of` doesn't recognize them.
        let expected = if base < self.initial_entries { None } else { Some(base + 1) };
        entries.first().is_none_or(|first| self.index_of(first) == expected)
    }

    /// Finds the fields that give the right base for every sample. A program may keep a different
    /// number of dummy entries once it has compacted, so we try each likely number.
    fn find_compaction(
        &self,
        layout: &StateLayout,
        samples: &[Sample],
        term: &ProgramValue,
    ) -> Option<Compaction> {
        [layout.dummy_count, 1, 0].into_iter().find_map(|dummy_count| {
            let bases = self.known_bases(layout, samples, dummy_count)?;
            self.fit_compaction(layout, &bases, dummy_count, term)
        })
    }

    /// Finds the fields that predict all `bases`, and the field that holds the snapshot's `term`.
    fn fit_compaction(
        &self,
        layout: &StateLayout,
        bases: &[KnownBase],
        dummy_count: usize,
        term: &ProgramValue,
    ) -> Option<Compaction> {
        let (compacted, _) = *bases.iter().rfind(|(_, base)| *base > 0)?;
        let outside_log = Path::all_in(compacted);
        let in_first_item = paths_in_first_item(layout, bases)?;

        // The snapshot's term appears exactly when the log is compacted. It can be in the first
        // item only if that's a dummy.
        let is_snapshot_term = |path: &&Path| {
            bases.iter().all(|(data, base)| (path.get(data) == Some(term)) == (*base > 0))
        };
        let in_dummy: &[Path] = if dummy_count > 0 { &in_first_item } else { &[] };
        let snapshot_term = in_dummy.iter().chain(&outside_log).find(is_snapshot_term);

        let predicts_all_bases = |compaction: &Compaction| {
            bases.iter().all(|(data, base)| compaction.base(data) == *base)
        };
        // The commit index may happen to keep pace with the snapshots, but it's rarely saved.
        let has_unsaved_field = |compaction: &Compaction| {
            !compaction.base_fields.iter().all(|(path, _)| self.is_saved(path))
        };
        base_field_choices(&in_first_item, &outside_log, bases)
            .into_iter()
            .map(|base_fields| Compaction {
                base_fields,
                dummy_count,
                term: snapshot_term.cloned(),
            })
            .filter(predicts_all_bases)
            .min_by_key(has_unsaved_field)
    }

    /// Whether the field at `path` seems to be saved, either because it's in the log's first item
    /// or because one of the three nodes now has a field of the same name on its disk.
    fn is_saved(&self, path: &Path) -> bool {
        let is_in_first_item = path.names().any(|name| name == "0");
        let latest_disks = self.disks.iter().rev().take(3);
        let mut saved_paths = latest_disks.flat_map(|disk| Path::all_in(&disk.data));
        is_in_first_item || saved_paths.any(|saved| saved.last_name() == path.last_name())
    }
}

/// Returns all the items in the log's list, including any dummy entries.
fn raw_log<'v>(layout: &StateLayout, data: &'v ProgramValue) -> Option<&'v [ProgramValue]> {
    layout.get(StateField::Log, data)?.as_list()
}

/// Lists paths such as `log.0.index`, going by the latest sample whose log isn't empty.
fn paths_in_first_item(layout: &StateLayout, bases: &[KnownBase]) -> Option<Vec<Path>> {
    let first_item = bases.iter().rev().find_map(|(data, _)| raw_log(layout, data)?.first())?;
    let item_path = layout.path(StateField::Log)?.join(&Path::new("0"));
    Some(Path::all_in(first_item).iter().map(|path| item_path.join(path)).collect())
}

/// Lists the values to try for `Compaction::base_fields`, best first. An index in the log's first
/// item is the most reliable, but it may need a field outside the log for when the list is empty.
fn base_field_choices(
    in_first_item: &[Path],
    outside_log: &[Path],
    bases: &[KnownBase],
) -> Vec<Vec<(Path, i64)>> {
    let with_offset = |path: &Path| Some((path.clone(), offset_to_base(path, bases)?));
    let [item_fields, outside_fields]: [Vec<(Path, i64)>; 2] =
        [in_first_item, outside_log].map(|paths| paths.iter().filter_map(with_offset).collect());

    let mut choices = Vec::new();
    for field in item_fields.iter().chain(&outside_fields) {
        choices.push(vec![field.clone()]);
    }
    for field in &item_fields {
        for fallback in &outside_fields {
            choices.push(vec![field.clone(), fallback.clone()]);
        }
    }
    choices
}

/// Returns what to add to the number at `path` to get the base, going by the latest compacted
/// sample that has such a number. Returns `None` if the two are too far apart to be related.
fn offset_to_base(path: &Path, bases: &[KnownBase]) -> Option<i64> {
    let (data, base) =
        *bases.iter().rfind(|(data, base)| *base > 0 && path.integer(data).is_some())?;
    let offset = i64::try_from(base).ok()? - path.integer(data)?;
    (offset.abs() <= MAX_OFFSET).then_some(offset)
}

impl Discovery {
    /// Runs the compaction experiment, continuing from the writes in `history`. If the program
    /// compacts its log, this returns the leader's final memory and its real last index.
    pub(super) fn observe_compaction(
        &mut self,
        mut cluster: Sandbox,
        mut history: WriteHistory,
    ) -> Option<(ProgramValue, u64)> {
        let batch_count = self.write_until_compaction(&mut cluster, &mut history)?;
        self.layout.snapshot_interval = Some(history.last_index());

        // Cut off n3, and write until the leader deletes an entry that n3 doesn't have. That may
        // never happen, because some leaders keep the entries that a follower still needs.
        let layout = &self.layout.memory;
        let threshold = history.deleted_by_leader(layout, &cluster).max(history.last_index());
        for _ in 0..batch_count + 2 {
            if history.deleted_by_leader(layout, &cluster) > threshold {
                break;
            }
            if history.write_batch(&mut cluster, WRITES_PER_BATCH, Some(N3)).is_none() {
                break;
            }
        }

        // Let n3 catch up. If the program fails here, we make do with the samples that we have.
        let _ = (0..2).try_for_each(|_| history.write_batch(&mut cluster, 1, None));

        let leader = history.memories.iter().rfind(|sample| sample.leader_last_index.is_some())?;
        let term = layout.get(StateField::Term, &leader.data)?.clone();
        let Layout { memory, saved, .. } = &mut self.layout;
        memory.compaction = history.find_compaction(memory, &history.memories, &term);
        saved.compaction = history.find_compaction(saved, &history.disks, &term);
        if saved.compaction.is_none() {
            saved.set_path(StateField::Log, None);
        }
        Some((leader.data.clone(), history.last_index()))
    }

    /// Sends batches of writes until the leader deletes entries, and returns how many batches that
    /// took. Returns `None` if the program doesn't seem to take snapshots.
    fn write_until_compaction(
        &self,
        cluster: &mut Sandbox,
        history: &mut WriteHistory,
    ) -> Option<u64> {
        let layout = &self.layout.memory;
        let mut batch_count = 0;
        while history.deleted_by_leader(layout, cluster) == 0 {
            if batch_count >= MAX_BATCHES || !self.may_hold_snapshot(&cluster.saved(N1)) {
                return None;
            }

            // A buggy program may fail right after it deletes entries, which still counts.
            let has_failed = history.write_batch(cluster, WRITES_PER_BATCH, None).is_none();
            if has_failed && history.deleted_by_leader(layout, cluster) == 0 {
                return None;
            }
            batch_count += 1;
        }
        Some(batch_count)
    }

    /// Forgets the log and the commit index, because we can't convert list positions to indexes.
    pub(super) fn give_up_on_log(&mut self) {
        self.layout.has_untracked_compaction = true;
        self.layout.memory.compaction = None;
        for field in [StateField::Log, StateField::Commit] {
            self.layout.found_fields.retain(|found| *found != field);
            self.layout.memory.set_path(field, None);
            self.layout.saved.set_path(field, None);
        }
    }

    /// Whether `saved` could include a snapshot, because it holds something besides the fields that
    /// we know, or because it's a string that we can't look into.
    pub(super) fn may_hold_snapshot(&self, saved: &ProgramValue) -> bool {
        let is_leaf = |path: &&Path| match path.get(saved) {
            Some(ProgramValue::Record(fields)) => fields.is_empty(),
            _ => true,
        };
        let is_raft_field = |path: &Path| {
            StateField::ALL.into_iter().any(|field| self.layout.saved.path(field) == Some(path))
        };
        saved.as_str().is_some()
            || Path::all_in(saved).iter().filter(is_leaf).any(|path| !is_raft_field(path))
    }
}
