//! The replication experiment, which sends a few writes to the leader n1.
//!
//! We keep a copy of the cluster at each stage of each write, for `log.rs` to compare. n3 receives
//! only the first write, so later we can use it to see how a lagging follower rejects entries.

use std::cell::Cell;

use super::compaction::WriteHistory;
use super::sandbox::{N1, N2, N3, Sandbox, SentMessage};
use super::{Discovery, MAX_STEPS};
use crate::ProgramValue;
use crate::layout::RoleKind;

/// The request IDs are large so that they can't be confused with a term or an index.
pub(super) const WRITE_IDS: [u64; 3] = [9_001, 9_002, 9_003];
const SECOND_TERM_WRITE_IDS: [u64; 2] = [9_004, 9_005];
const READ_ID: u64 = 9_006;

/// How many entries may still be uncommitted after two heartbeats.
const MAX_COMMIT_LAG: u64 = 1;

/// The cluster at three stages of a write.
pub(super) struct WriteStages<'a> {
    pub(super) before: Sandbox<'a>,
    /// The leader has received the request, but no follower knows about it yet.
    pub(super) requested: Sandbox<'a>,
    /// The followers have responded, and have received another heartbeat since.
    pub(super) replicated: Sandbox<'a>,
}

impl Discovery {
    /// Runs the replication and compaction experiments on a cluster whose leader is n1. Returns
    /// `None` if the program doesn't keep a log the way Raft does.
    pub(super) fn observe_replication(&mut self, cluster: &mut Sandbox) -> Option<()> {
        let writes = perform_writes(cluster)?;
        if self.find_log(&writes).is_none() {
            if self.deletes_applied_entries(cluster) {
                self.give_up_on_log();
            }
            return None;
        }
        self.find_saved_log(&writes);

        let initial_entries = self.layout.memory.log(&writes[0].before.memory(N1))?.len();
        let mut history = WriteHistory::new(&writes[0].before, initial_entries);
        for (id, write) in WRITE_IDS.iter().zip(&writes) {
            history.record([*id], &write.replicated);
        }
        let budget = Cell::new(MAX_STEPS);
        let compacted = cluster.with_budget(&budget, |fork| self.observe_compaction(fork, history));

        self.find_commit_index(&writes[0]);
        self.collect_first_term_samples(&writes, cluster);
        self.collect_second_term_samples(cluster.clone());
        self.layout.reads_without_log = self.reads_without_log(cluster.clone()) == Some(true);

        let takes_snapshots = self.layout.snapshot_interval.is_some();
        let indexes_are_usable = compacted
            .is_some_and(|(leader, last_index)| self.understands_compacted(&leader, last_index));
        if takes_snapshots && !indexes_are_usable {
            self.give_up_on_log();
        }
        Some(())
    }

    /// Whether the leader appears to move entries into a snapshot as soon as it applies them. We
    /// can't watch such a log grow, but it's shorter than the commit index.
    fn deletes_applied_entries(&self, cluster: &Sandbox) -> bool {
        let layout = &self.layout.memory;
        let leader = cluster.memory(N1);
        let Some(log) = layout.log(&leader) else { return false };
        layout.commit(&leader) > Some(log.len() as u64)
            && self.may_hold_snapshot(&cluster.saved(N1))
    }

    /// Whether we can read the indexes of a leader that has compacted its log. We need to know how
    /// many entries it has deleted, and its commit index must include them.
    fn understands_compacted(&self, leader: &ProgramValue, last_index: u64) -> bool {
        let layout = &self.layout.memory;
        let is_near_end =
            |commit: u64| commit <= last_index && last_index - commit <= MAX_COMMIT_LAG;
        layout.compacts() && layout.commit(leader).is_some_and(is_near_end)
    }

    /// Collects the messages that replicated `writes`, and provokes two kinds that we haven't seen
    /// yet: rejections of entries, and vote requests from a candidate whose log isn't empty.
    fn collect_first_term_samples(&mut self, writes: &[WriteStages], cluster: &Sandbox) {
        let layout = &self.layout.memory;
        self.samples.add_replication(layout, N1, &cluster.history);

        let last_write_start = writes[WRITE_IDS.len() - 1].before.history.len();
        let since_last_write = &cluster.history[last_write_start..];
        let last_append = since_last_write.iter().find(|sent| sent.from == N1 && sent.to == N2);
        let response_to_last_append = |cluster: &Sandbox, follower| {
            cluster.fork_and_deliver(last_append?, follower)?.first_in_flight_to(N1)
        };

        // n3 rejects the last write because it has missed the one before.
        self.samples.rejected_appends.extend(response_to_last_append(cluster, N3));

        // Here, n2 has an entry that it doesn't know is committed, so its last index and its commit
        // index can't be confused.
        let mut uncommitted = writes[1].requested.clone();
        let _ = uncommitted.deliver_round(None);

        for mut fork in [uncommitted, cluster.clone()] {
            for _ in 0..2 {
                if fork.start_election_on_n2(|memory| layout.term(memory)).is_some() {
                    self.samples.vote_requests.extend(fork.first_in_flight_to(N3));
                    // n2 now rejects n1's entries because their term is out of date.
                    self.samples.rejected_appends.extend(response_to_last_append(&fork, N2));
                }
            }
        }
    }

    /// Elects n2 and collects the messages for a few more writes. If all samples came from one
    /// term, a constant could be mistaken for the term.
    fn collect_second_term_samples(&mut self, mut cluster: Sandbox) -> Option<()> {
        let layout = &self.layout.memory;
        cluster.start_election_on_n2(|memory| layout.term(memory))?;
        cluster.deliver_round(None)?;
        let grants_vote =
            |sent: &&SentMessage| sent.to == N2 && layout.vote(&sent.sender_after) == Some(N2);
        let votes: Vec<_> = cluster.in_flight.iter().filter(grants_vote).cloned().collect();

        // From here on, the history holds only what is sent once n2 has its votes.
        cluster.history.clear();
        cluster.settle(None)?;
        if layout.role(&cluster.memory(N2), N2) != Some(RoleKind::Leader) {
            return None;
        }

        for id in SECOND_TERM_WRITE_IDS {
            cluster.request_write(N2, id)?;
            cluster.fire_timers(N2)?;
            cluster.settle(None)?;
        }
        self.samples.granted_votes.extend(votes);
        self.samples.add_replication(layout, N2, &cluster.history);
        Some(())
    }

    /// Whether the leader n1 handles a read without appending an entry.
    fn reads_without_log(&self, mut cluster: Sandbox) -> Option<bool> {
        let last_index = |cluster: &Sandbox| self.layout.memory.last_index(&cluster.memory(N1));
        let index_before = last_index(&cluster)?;

        cluster.request_read(N1, READ_ID)?;
        cluster.fire_timers(N1)?;
        Some(last_index(&cluster)? == index_before)
    }
}

/// Sends the writes to n1 one at a time. n2 receives all of them, but n3 only the first.
fn perform_writes<'a>(cluster: &mut Sandbox<'a>) -> Option<Vec<WriteStages<'a>>> {
    let mut writes = Vec::new();
    for id in WRITE_IDS {
        let before = cluster.clone();
        cluster.request_write(N1, id)?;
        let requested = cluster.clone();

        let unreachable = if id == WRITE_IDS[0] { None } else { Some(N3) };
        cluster.replicate(unreachable)?;
        writes.push(WriteStages { before, requested, replicated: cluster.clone() });
    }
    Some(writes)
}
