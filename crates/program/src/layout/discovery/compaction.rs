//! Finds how a program with snapshots numbers its log: the leader n1 gets writes until it has
//! deleted entries twice, and n3 needs the second snapshot.
//!
//! Each write has its own value, so the last entry of a list tells how many entries are missing
//! before the first.

use kvorum_raft::NodeId;

use super::Discovery;
use super::replication::replicate;
use super::rig::{N1, N2, N3, Rig};
use crate::ProgramValue;
use crate::layout::path::Path;
use crate::layout::state::Compaction;
use crate::layout::{StateField, StateLayout};

/// A program that compacts its log is expected to do so within this many batches of writes, more
/// than a storm has.
const BATCHES: u64 = 32;
const BATCH_SIZE: u64 = 8;

/// The id of the first write of the batches.
const FIRST_WRITE: u64 = 10_000;

/// By how much a number may differ from that of the deleted entries: it can count from 0, or name
/// the first entry that is left.
const MAX_OFFSET: i64 = 2;

/// The writes of an experiment, and the nodes' data between them.
#[derive(Default)]
pub(super) struct Growth {
    /// The number of entries before the first write.
    earlier: u64,
    ids: Vec<u64>,
    memories: Vec<Sample>,
    disks: Vec<Sample>,
}

struct Sample {
    data: ProgramValue,
    /// The index of the last entry, if it is known even of an empty list.
    last: Option<u64>,
}

impl Growth {
    /// Begins with a leader whose log has this many entries.
    pub(super) fn new(rig: &Rig, earlier: usize) -> Self {
        let mut growth = Self { earlier: earlier as u64, ..Self::default() };
        growth.add([], rig);
        growth
    }

    /// Notes further writes, and the rig after them.
    pub(super) fn add(&mut self, ids: impl IntoIterator<Item = u64>, rig: &Rig) {
        self.ids.extend(ids);
        for node in [N1, N2, N3] {
            let last = (node == N1).then_some(self.length());
            self.memories.push(Sample { data: rig.memory(node), last });
            self.disks.push(Sample { data: rig.saved(node), last });
        }
    }

    fn length(&self) -> u64 {
        self.earlier + self.ids.len() as u64
    }

    /// Gives n1 more writes, and replicates them to all nodes but a deaf one.
    fn write(&mut self, rig: &mut Rig, count: u64, deaf: Option<NodeId>) -> Option<()> {
        let first = FIRST_WRITE + self.length();
        (first..first + count).try_for_each(|id| rig.request(N1, id))?;
        replicate(rig, deaf)?;
        self.add(first..first + count, rig);
        Some(())
    }

    /// How many entries the leader has deleted, give or take a dummy.
    fn deleted(&self, state: &StateLayout, rig: &Rig) -> u64 {
        let memory = rig.memory(N1);
        let log = state.log(&memory).unwrap_or_default();
        let last = log.last().and_then(|entry| self.index_of(entry)).unwrap_or(self.length());
        last.saturating_sub(log.len() as u64)
    }

    /// The index of an entry that holds one of the writes.
    fn index_of(&self, entry: &ProgramValue) -> Option<u64> {
        let text = entry.to_string();
        let id = text.split("value").skip(1).find_map(|rest| {
            rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse::<u64>().ok()
        })?;
        Some(self.earlier + self.ids.iter().position(|own| *own == id)? as u64 + 1)
    }

    /// How many entries each sample lacks, if a compacted list begins with so many dummies. `None`
    /// if some list does not.
    fn bases<'s>(
        &self,
        state: &StateLayout,
        samples: &'s [Sample],
        dummies: usize,
    ) -> Option<Vec<(&'s ProgramValue, u64)>> {
        let mut bases = Vec::new();
        for Sample { data, last } in samples {
            let Some(items) = list(state, data) else { continue };
            let Some(last) = items.last().and_then(|item| self.index_of(item)).or(*last) else {
                continue;
            };
            if state.log(data)?.len() as u64 == last && self.begins_at(state.log(data)?, 0) {
                bases.push((data, 0));
                continue;
            }
            let entries = items.get(dummies..)?;
            let base = last.checked_sub(entries.len() as u64)?;
            if !self.begins_at(entries, base) {
                return None;
            }
            bases.push((data, base));
        }
        Some(bases)
    }

    /// Whether the first of these entries can be the one after `base`.
    fn begins_at(&self, entries: &[ProgramValue], base: u64) -> bool {
        let expected = (base >= self.earlier).then_some(base + 1);
        entries.first().is_none_or(|first| self.index_of(first) == expected)
    }

    /// The numbers that tell how many entries a log lacks, in every sample.
    fn compaction(
        &self,
        state: &StateLayout,
        samples: &[Sample],
        term: &ProgramValue,
    ) -> Option<Compaction> {
        [state.dummies, 1, 0].into_iter().find_map(|dummies| {
            let bases = self.bases(state, samples, dummies)?;
            let (data, base) = *bases.iter().rfind(|(_, base)| *base > 0)?;
            let fields = Path::all_in(data);
            let in_first = bases.iter().rev().find_map(|(data, _)| list(state, data)?.first());
            let first = state.path(StateField::Log)?.joined(&Path::new("0"));
            let in_first: Vec<Path> =
                Path::all_in(in_first?).iter().map(|path| first.joined(path)).collect();
            let with_offset = |path: &Path| {
                let (data, base) = (bases.iter().rev())
                    .find(|(data, base)| *base > 0 && path.integer(data).is_some())
                    .map_or((data, base), |sample| *sample);
                let offset = i64::try_from(base).ok()? - path.integer(data)?;
                (offset.abs() <= MAX_OFFSET).then(|| (path.clone(), offset))
            };
            let [own, others]: [Vec<(Path, i64)>; 2] =
                [&in_first, &fields].map(|paths| paths.iter().filter_map(with_offset).collect());
            // An entry's own index is the surest, but an empty list needs another number.
            let alone = own.iter().chain(&others).map(|number| vec![number.clone()]);
            let pairs = own
                .iter()
                .flat_map(|own| others.iter().map(|other| vec![own.clone(), other.clone()]));
            let is_term = |path: &&Path| {
                bases.iter().all(|(data, base)| (path.get(data) == Some(term)) == (*base > 0))
            };
            let term = in_first.iter().filter(|_| dummies > 0).chain(&fields).find(is_term);
            let all =
                alone.chain(pairs).map(|base| Compaction { base, dummies, term: term.cloned() });
            let fitting = all.filter(|compaction| {
                bases.iter().all(|(data, base)| compaction.base(data) == *base)
            });
            // The commit index may keep pace with the snapshots, but it is seldom saved.
            fitting.min_by_key(|compaction| {
                !compaction.base.iter().all(|(path, _)| self.is_saved(path))
            })
        })
    }

    /// Whether the disk has a field of the same name.
    fn is_saved(&self, path: &Path) -> bool {
        let saved = self.disks.iter().rev().take(3).flat_map(|disk| Path::all_in(&disk.data));
        path.names().any(|name| name == "0")
            || saved.into_iter().any(|own| own.names().next_back() == path.names().next_back())
    }
}

fn list<'v>(state: &StateLayout, data: &'v ProgramValue) -> Option<&'v [ProgramValue]> {
    state.get(StateField::Log, data)?.as_list()
}

impl Discovery {
    /// Continues after the first writes. If the program compacts its log, returns the leader's
    /// memory at the end, with the length of its whole log.
    pub(super) fn watch_compaction(
        &mut self,
        mut rig: Rig,
        mut growth: Growth,
    ) -> Option<(ProgramValue, u64)> {
        let state = &self.layout.memory;
        let mut batches = 0;
        while growth.deleted(state, &rig) == 0 {
            if batches >= BATCHES || !self.saves_more(&rig.saved(N1)) {
                return None;
            }
            // A faulty program may fail right after it has deleted entries.
            if growth.write(&mut rig, BATCH_SIZE, None).is_none()
                && growth.deleted(state, &rig) == 0
            {
                return None;
            }
            batches += 1;
        }
        self.layout.snapshot_interval = Some(growth.length());
        // A leader may keep the entries that a follower still needs, so there may be no second
        // time.
        let (deleted, known) = (growth.deleted(state, &rig), growth.length());
        for _ in 0..batches + 2 {
            let is_due = growth.deleted(state, &rig) <= deleted.max(known);
            if is_due && growth.write(&mut rig, BATCH_SIZE, Some(N3)).is_none() {
                break;
            }
        }
        let _ = (0..2).try_for_each(|_| growth.write(&mut rig, 1, None));

        let leader = growth.memories.iter().rfind(|sample| sample.last.is_some())?;
        let term = state.get(StateField::Term, &leader.data)?.clone();
        let Self { layout, .. } = self;
        layout.memory.compaction = growth.compaction(&layout.memory, &growth.memories, &term);
        layout.saved.compaction = growth.compaction(&layout.saved, &growth.disks, &term);
        if layout.saved.compaction.is_none() {
            layout.saved.set(StateField::Log, None);
        }
        Some((leader.data.clone(), growth.length()))
    }

    /// Gives up the log and the commit index of a program whose places in the list can't be turned
    /// into indexes.
    pub(super) fn give_up_log(&mut self) {
        self.layout.has_lost_log = true;
        self.layout.memory.compaction = None;
        for field in [StateField::Log, StateField::Commit] {
            self.layout.found.retain(|found| *found != field);
            self.layout.memory.set(field, None);
            self.layout.saved.set(field, None);
        }
    }

    /// Whether the disk has more than Raft's state, as that of a program with snapshots must.
    pub(super) fn saves_more(&self, saved: &ProgramValue) -> bool {
        let paths = Path::all_in(saved);
        let is_leaf = |path: &&Path| match path.get(saved) {
            Some(ProgramValue::Record(fields)) => fields.is_empty(),
            _ => true,
        };
        let is_known = |path: &Path| {
            StateField::ALL.into_iter().any(|field| self.layout.saved.path(field) == Some(path))
        };
        saved.as_str().is_some() || paths.iter().filter(is_leaf).any(|path| !is_known(path))
    }
}
