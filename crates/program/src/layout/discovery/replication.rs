//! Finds the log and the commit index: the leader n1 gets a few writes, of which n3 receives only
//! the first.

use std::cell::Cell;

use kvorum_raft::NodeId;

use super::compaction::Growth;
use super::rig::{Mail, N1, N2, N3, Rig};
use super::{Discovery, MAX_STEPS, prefer, saved_copy};
use crate::ProgramValue;
use crate::layout::path::Path;
use crate::layout::{RoleKind, StateField};

/// The ids of the writes, which are far from any term or index.
const WRITES: [u64; 3] = [9_001, 9_002, 9_003];
const LATER_WRITES: [u64; 2] = [9_004, 9_005];
const READ: u64 = 9_006;

/// How many entries a leader may still have to commit after two heartbeats.
const MAX_COMMIT_LAG: u64 = 1;

/// The rig at three moments of a write.
struct Write<'a> {
    before: Rig<'a>,
    /// The leader has the request, and nobody else.
    requested: Rig<'a>,
    /// The followers have answered, and have had a heartbeat since.
    done: Rig<'a>,
}

impl Discovery {
    /// Continues with n1 as the leader. `None` if the program keeps no log as Raft does.
    pub(super) fn watch_replication(&mut self, rig: &mut Rig) -> Option<()> {
        let mut writes = Vec::new();
        for id in WRITES {
            let (before, deaf) = (rig.clone(), (id != WRITES[0]).then_some(N3));
            rig.request(N1, id)?;
            let requested = rig.clone();
            replicate(rig, deaf)?;
            writes.push(Write { before, requested, done: rig.clone() });
        }
        if self.find_log(&writes).is_none() {
            // A list with the paper's name may lose each entry as soon as it is applied.
            let (state, leader) = (&self.layout.memory, rig.memory(N1));
            let is_short = state.commit(&leader) > state.log(&leader).map(|log| log.len() as u64);
            if is_short && state.log(&leader).is_some() && self.saves_more(&rig.saved(N1)) {
                self.give_up_log();
            }
            return None;
        }
        self.find_saved_log(&writes);
        let earlier = self.layout.memory.log(&writes[0].before.memory(N1))?.len();
        let mut growth = Growth::new(&writes[0].before, earlier);
        for (id, write) in WRITES.iter().zip(&writes) {
            growth.add([*id], &write.done);
        }
        let compacted =
            rig.with_budget(&Cell::new(MAX_STEPS), |rig| self.watch_compaction(rig, growth));
        self.find_commit(&writes[0]);
        self.collect_samples(&writes, rig);
        self.collect_second_term(rig.clone());
        self.layout.reads_without_log = self.reads_without_log(rig.clone()) == Some(true);
        // The commit index must count the entries of the snapshot too.
        let state = &self.layout.memory;
        let is_followed = compacted.is_some_and(|(leader, length)| {
            let is_near = |commit: u64| commit <= length && length - commit <= MAX_COMMIT_LAG;
            state.compacts() && state.commit(&leader).is_some_and(is_near)
        });
        if self.layout.snapshot_interval.is_some() && !is_followed {
            self.give_up_log();
        }
        Some(())
    }

    /// The list that gets an item with the leader's term for each write, and that a follower
    /// copies.
    fn find_log(&mut self, writes: &[Write]) -> Option<()> {
        let (last, state) = (&writes.last()?.done, &self.layout.memory);
        let term = state.get(StateField::Term, &last.memory(N1))?.clone();
        let list = |path: &Path, rig: &Rig, node: NodeId| {
            Some(path.get(&rig.memory(node))?.as_list()?.to_vec())
        };
        let new_entries = |path: &Path| -> Option<Vec<ProgramValue>> {
            let entry = |write: &Write, rig: &Rig| {
                let (had, mut has) = (list(path, &write.before, N1)?, list(path, rig, N1)?);
                (has.len() == had.len() + 1).then(|| has.pop())?
            };
            // A snapshot may take an entry as soon as it is committed. A list of waiting requests
            // loses every one.
            writes.iter().find_map(|write| entry(write, &write.done))?;
            writes
                .iter()
                .map(|write| entry(write, &write.done).or_else(|| entry(write, &write.requested)))
                .collect()
        };
        let term_in = |entries: &[ProgramValue]| {
            let is_term = |path: &Path| entries.iter().all(|entry| path.get(entry) == Some(&term));
            prefer(Path::all_in(&entries[0]).into_iter().filter(is_term), "term")
        };
        let mut logs = self.candidates(StateField::Log, &last.memory(N1));
        logs.retain(|path| new_entries(path).is_some_and(|entries| term_in(&entries).is_some()));
        let is_copied = |path: &Path| {
            list(path, last, N2).map(|items| items.len())
                == list(path, last, N1).map(|items| items.len())
        };
        // A list of applied entries grows too, but later.
        let is_early =
            |path: &Path| list(path, &writes[0].requested, N1) != list(path, &writes[0].before, N1);
        let rank = |path: &Path| (is_early(path), is_copied(path));
        let best = logs.iter().map(rank).max()?;
        let log = prefer(logs.iter().filter(|path| rank(path) == best).cloned(), "log")?;
        let entries = new_entries(&log)?;
        let (first, place) = (&entries[0], list(&log, &writes[0].before, N1)?.len());
        let is_id =
            |path: &Path| path.get(first).and_then(ProgramValue::as_whole) == Some(WRITES[0]);
        let is_whole = list(&log, last, N1)?.len() == place + writes.len();
        let later = if is_whole { last } else { &writes[0].done };
        let copies = [(&writes[0].requested, N1), (later, N1), (later, N2)]
            .map(|(rig, node)| list(&log, rig, node)?.get(place).cloned());

        let state = &mut self.layout.memory;
        state.entry_term = term_in(&entries)?;
        if let Some(id) = prefer(Path::all_in(first).into_iter().filter(is_id), "id") {
            state.entry_id = id;
        }
        state.dummies = log.get(&self.fresh).and_then(ProgramValue::as_list).map_or(0, <[_]>::len);
        for copy in copies.iter().flatten() {
            for (one, other) in [(first, copy), (copy, first)] {
                let ProgramValue::Record(fields) = one else { continue };
                let differing =
                    fields.iter().filter(|(name, value)| other.get(name) != Some(value));
                // A follower that loses the request or its id, or has another in its place, has
                // made a mistake, not a note.
                let is_note = |value: &ProgramValue| {
                    WRITES.iter().all(|write| !value.to_string().contains(&write.to_string()))
                };
                let notes = differing.filter(|(_, value)| is_note(value));
                state.entry_notes.extend(notes.map(|(name, _)| name.clone()));
            }
        }
        self.take(StateField::Log, log);
        Some(())
    }

    /// The number that rises with a write, but only if the followers answer, and that the leader's
    /// heartbeats depend on. The number of applied entries does only the former.
    fn find_commit(&mut self, write: &Write) -> Option<()> {
        let (before, done) = (write.before.memory(N1), write.done.memory(N1));
        let rises = |path: &Path| {
            let rise = path.integer(&done).map(|is| is - path.integer(&before).unwrap_or(is - 1));
            rise == Some(1) && path.get(&before).is_some()
        };
        let mut paths = self.candidates(StateField::Commit, &done);
        // Heartbeats may also carry a count of rounds, which rises without any write.
        let mut idle = write.done.clone();
        replicate(&mut idle, None)?;
        paths.retain(|path| path.get(&idle.memory(N1)) == path.get(&done) && rises(path));
        if self.stated(StateField::Commit).is_none() {
            let influential = |rig: &Rig, other: &ProgramValue| -> Vec<Path> {
                let usual = heartbeats(rig, rig.memory(N1));
                let is_influential = |path: &&Path| {
                    let changed =
                        path.get(other).map(|value| path.replaced(&rig.memory(N1), value));
                    changed.is_some_and(|memory| heartbeats(rig, memory) != usual)
                };
                paths.iter().filter(is_influential).cloned().collect()
            };
            // A leader that counts the copies before each heartbeat corrects a number that is too
            // low, but not one that is too high.
            let too_low = influential(&write.done, &before);
            paths = if too_low.is_empty() { influential(&write.requested, &done) } else { too_low };
        }
        let mut unanswered = write.requested.clone();
        unanswered.time_out(N1)?;
        let waits = |path: &&Path| path.get(&unanswered.memory(N1)) == path.get(&before);
        // A leader may commit too early. Unlike the length of its log, the number is then lost in a
        // crash.
        let is_lost = |path: &&Path| {
            let restarted = write.done.restarted(N1).unwrap_or_default();
            path.get(&restarted) == path.get(&self.fresh)
                && path.get(&write.done.memory(N2)) == path.get(&done)
        };
        let path = prefer(paths.iter().filter(waits).cloned(), "commitIndex")
            .or_else(|| prefer(paths.iter().filter(is_lost).cloned(), "commitIndex"))?;
        let state = &mut self.layout.memory;
        let by_log = i64::try_from(state.last_index(&done)?).ok()? - path.integer(&done)?;
        state.commit_offset = path.integer(&self.fresh).map_or(by_log, |first| by_log.min(-first));
        self.take(StateField::Commit, path);
        Some(())
    }

    fn find_saved_log(&mut self, writes: &[Write]) {
        let (memory, saved) = (&self.layout.memory, &mut self.layout.saved);
        let of_leader: Vec<_> = writes
            .iter()
            .map(|write| (write.requested.saved(N1), write.requested.memory(N1)))
            .collect();
        let of_follower: Vec<_> =
            writes.iter().map(|write| (write.done.saved(N2), write.done.memory(N2))).collect();
        let copy = saved_copy(memory, StateField::Log, &of_leader)
            .or_else(|| saved_copy(memory, StateField::Log, &of_follower));
        if copy.is_some() {
            saved.set(StateField::Log, copy);
            saved.dummies = memory.dummies;
        }
        saved.entry_term = memory.entry_term.clone();
    }

    /// Collects the messages of the writes, and provokes refusals and the requests of a candidate
    /// that has entries.
    fn collect_samples(&mut self, writes: &[Write], rig: &Rig) {
        let state = &self.layout.memory;
        self.samples.add_replication(state, N1, &rig.history);
        let is_last_append = |mail: &&Mail| mail.from == N1 && mail.to == N2;
        let sent = &rig.history[writes[WRITES.len() - 1].before.history.len()..];
        let append = sent.iter().find(is_last_append);
        let behind = append.and_then(|append| rig.after(append, N3)?.mail_to(N1));
        self.samples.refused_entries.extend(behind);

        // In the first of these, n2 has an entry that it does not know to be committed.
        let mut early = writes[1].requested.clone();
        let _ = early.round(None);
        for mut rig in [early, rig.clone()] {
            for _ in 0..2 {
                if rig.campaign_of_n2(|memory| state.term(memory)).is_some() {
                    self.samples.vote_requests.extend(rig.mail_to(N3));
                    let outdated = append.and_then(|append| rig.after(append, N2)?.mail_to(N1));
                    self.samples.refused_entries.extend(outdated);
                }
            }
        }
    }

    /// Lets n2 lead and get writes. In the messages of one term, a constant could pass for a term.
    fn collect_second_term(&mut self, mut rig: Rig) -> Option<()> {
        let state = &self.layout.memory;
        rig.campaign_of_n2(|memory| state.term(memory))?;
        rig.round(None)?;
        let is_vote = |mail: &&Mail| mail.to == N2 && state.vote(&mail.after) == Some(N2);
        let votes: Vec<Mail> = rig.mail.iter().filter(is_vote).cloned().collect();
        rig.history.clear();
        rig.settle(None)?;
        state.role(&rig.memory(N2), N2).filter(|role| *role == RoleKind::Leader)?;
        for id in LATER_WRITES {
            rig.request(N2, id)?;
            rig.time_out(N2)?;
            rig.settle(None)?;
        }
        self.samples.votes.extend(votes);
        self.samples.add_replication(state, N2, &rig.history);
        Some(())
    }

    /// Whether a read leaves the leader's log as it is.
    fn reads_without_log(&self, mut rig: Rig) -> Option<bool> {
        let length = |rig: &Rig| self.layout.memory.last_index(&rig.memory(N1));
        let before = length(&rig)?;
        rig.read(N1, READ)?;
        rig.time_out(N1)?;
        Some(length(&rig)? == before)
    }
}

/// The messages that n1 would send next with this memory.
fn heartbeats(rig: &Rig, memory: ProgramValue) -> Option<Vec<ProgramValue>> {
    let mut rig = rig.with_memory(N1, memory);
    rig.time_out(N1)?;
    Some(rig.mail.into_iter().map(|mail| mail.message).collect())
}

/// Delivers all messages, and two heartbeats: some leaders send entries only with the first, and
/// the second carries the commit.
pub(super) fn replicate(rig: &mut Rig, deaf: Option<NodeId>) -> Option<()> {
    rig.settle(deaf)?;
    for _ in 0..2 {
        rig.time_out(N1)?;
        rig.settle(deaf)?;
    }
    Some(())
}
