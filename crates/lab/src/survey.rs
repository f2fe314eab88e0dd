//! Runs a lab in a cluster without faults, to find out which parts the student has started and how
//! the program numbers its log entries.
//!
//! Some programs count entries from 0, and some refer to the entry after the last one. We compare
//! the indexes that a program reports with the actual positions in its log, and record the
//! differences as a [`Numbering`]. An index that's off by more than 1 goes unchecked.

use anyhow::{Result, bail};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_go::{
    Module, as_integer, field_names, has_snapshot, predates_snapshots, raw_commit_index,
};
use kvorum_raft::MessageKind;
use kvorum_script::recording::replay::step_to_time;
use kvorum_search::confirmation;
use kvorum_sim::check::{Metric, Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, Machine, ProgramStep, Workload};
use kvorum_sim::program::FailureKind;
use kvorum_sim::program::module::{ModuleRef, Numbering, Part};

/// The lab's time limit for an election, plus the same amount of time for some writes.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Long enough for the last write to finish, and for a heartbeat to follow it.
const SETTLING_TIME: Duration = Duration::from_secs(1);

/// Enough writes to trigger a snapshot, which every node takes within ten entries.
const WRITE_COUNT: u64 = 12;

/// What a fault-free run reveals about a lab.
pub struct Survey {
    /// The module, set to run the last part that the student has started.
    pub program: ModuleRef,
    /// The next part and why it doesn't count as started, or `None` if the lab has no more parts.
    pub unstarted_part: Option<(Part, &'static str)>,
    /// Whether the lab is from before 2021, when persistence was its last part.
    pub predates_snapshots: bool,
    /// The paper's name and the student's name for each field that was found. The program's
    /// numbering determines which of them are used.
    pub field_names: Vec<(String, String)>,
}

impl Survey {
    /// Surveys a module, which must already be [loaded](crate::load). Fails if the harness doesn't
    /// understand the lab.
    pub fn of(module: &Module) -> Result<Self> {
        let program = module.module_ref();

        // A Maelstrom program has no parts to detect.
        if program.part == Part::LinKv {
            return Ok(Self {
                program,
                unstarted_part: None,
                predates_snapshots: false,
                field_names: Vec::new(),
            });
        }

        let log_program = ModuleRef { part: Part::Log, numbering: Numbering::default(), ..program };
        let mut trial = FaultFreeRun::of(log_program);
        let mut numbering = trial.infer_numbering();
        let log_run = &trial.run;
        ensure_understood(log_run)?;
        if is_log_misidentified(log_run) {
            numbering = Numbering::without_log();
        }

        let nodes = || log_run.cluster().machines();
        let has_entries = nodes().filter_map(Machine::shown).any(|shown| !shown.log.is_empty());
        let predates_snapshots = nodes().filter_map(Machine::memory).any(predates_snapshots);
        let (part, unstarted_part) = if !has_entries
            && log_run.count(Metric::AcknowledgedWrites) == 0
        {
            (Part::Elections, Some((Part::Log, "no command passed to Start was appended to a log")))
        } else if nodes().all(|node| node.saved().is_none()) {
            (Part::Log, Some((Part::Persistence, "no node persists any state")))
        } else if predates_snapshots || !has_snapshot_method(module) {
            (Part::Persistence, None)
        } else {
            let snapshot_trial =
                FaultFreeRun::of(ModuleRef { part: Part::Snapshots, numbering, ..program });
            numbering = snapshot_trial.revise_numbering(numbering);
            if has_started_snapshots(&snapshot_trial.run, log_run) {
                (Part::Snapshots, None)
            } else {
                (Part::Persistence, Some((Part::Snapshots, "no node saves a snapshot")))
            }
        };

        let names = nodes().find_map(Machine::memory).map(field_names).unwrap_or_default();
        let fields = names.into_iter().map(|(paper, own)| (paper.into(), own.into())).collect();
        let program = ModuleRef { part, numbering, ..program };
        Ok(Self { program, unstarted_part, predates_snapshots, field_names: fields })
    }
}

/// Fails if the harness stopped a node because it didn't understand the student's code.
fn ensure_understood(run: &Run) -> Result<()> {
    for failure in run.cluster().machines().filter_map(Machine::failure) {
        if failure.kind == FailureKind::NotUnderstood {
            bail!("{failure}.");
        }
    }
    Ok(())
}

fn has_snapshot_method(module: &Module) -> bool {
    module.manifest().listing.files.iter().any(|file| file.text.contains(") Snapshot("))
}

/// Whether the student has started on snapshots, given one run with snapshots and one without.
/// Either a node has saved a snapshot, or asking for snapshots has caused a violation.
fn has_started_snapshots(snapshot_run: &Run, log_run: &Run) -> bool {
    let mut saved_states = snapshot_run.cluster().machines().filter_map(Machine::saved);
    saved_states.any(|data| has_snapshot(&data))
        || (snapshot_run.violation().is_some() && log_run.violation().is_none())
}

/// Whether we seem to have mistaken another field for the log. That's the case if the field
/// violates a property, but nothing in the program's behavior confirms the violation.
fn is_log_misidentified(run: &Run) -> bool {
    run.violation().is_some_and(|(_, violation)| violation.rests_on_fields())
        && confirmation(run).is_none()
}

/// Keeps an offset only if it's -1, 0, or 1. We don't understand an index that's further off.
fn plausible_offset(offset: Option<i64>) -> Option<i8> {
    i8::try_from(offset?).ok().filter(|offset| (-1..=1).contains(offset))
}

/// A run with three nodes and one client, along with the *offsets* seen in its messages. An offset
/// is the number to add to one of the program's indexes to get the paper's index.
struct FaultFreeRun {
    run: Run,
    /// The offset of `prevLogIndex` in each AppendEntries request that had entries.
    prev_log_index_offsets: Vec<i64>,
    /// The offset of the latest `leaderCommit`, assuming that the sender's whole log is committed.
    leader_commit_offset: Option<i64>,
    /// The offset of the latest `lastLogIndex`.
    last_log_index_offset: Option<i64>,
}

impl FaultFreeRun {
    /// Runs `program` until it has acknowledged enough writes or time is up, then lets it settle.
    fn of(program: ModuleRef) -> Self {
        let write_only_workload = Workload {
            clients: 1,
            keys: 1,
            writes: Chance::from_ppm(1_000_000).unwrap_or_default(),
            every: Duration::from_millis(50),
            reads: Consistency::Linearizable,
        };
        let mut trial = Self {
            run: Run::about(ClusterConfig { nodes: 3, seed: 0 }, None),
            prev_log_index_offsets: Vec::new(),
            leader_commit_offset: None,
            last_log_index_offset: None,
        };

        trial.apply(&Action::Program { nodes: Vec::new(), source: program.source() });
        trial.apply(&Action::Clients(Some(write_only_workload)));
        trial.run_while(WRITE_TIMEOUT, |run| run.count(Metric::AcknowledgedWrites) < WRITE_COUNT);

        trial.apply(&Action::Clients(None));
        trial.run_while(SETTLING_TIME, |_| true);
        trial
    }

    /// Infers how the program numbers its entries by comparing its indexes with its log. The run
    /// has settled, so every entry should be committed.
    fn infer_numbering(&mut self) -> Numbering {
        let acked_writes = self.run.count(Metric::AcknowledgedWrites);
        if acked_writes == 0 {
            return Numbering::default();
        }
        let cluster = self.run.cluster();
        let Some(leader) = cluster.leader().and_then(|id| cluster.machine(id)) else {
            return Numbering::default();
        };

        // A list with fewer entries than there were writes can't be the log.
        let log_length = leader.shown().map_or(0, |shown| shown.log.len());
        if (log_length as u64) < acked_writes {
            return Numbering::without_log();
        }

        let commit_index = leader.memory().and_then(raw_commit_index);
        let commit_index_offset = commit_index.map(|index| log_length as i64 - index);
        let leader_commit_offset = self.leader_commit_offset;

        // The first election had empty logs, so start another to see a meaningful `lastLogIndex`.
        let follower = cluster.machines().map(Machine::id).find(|id| *id != leader.id());
        if let Some(follower) = follower {
            self.apply(&Action::Timeout(follower));
        }
        self.last_log_index_offset = None;
        self.run_while(Duration::from_millis(1), |_| true);

        Numbering {
            commit_index: plausible_offset(commit_index_offset),
            leader_commit: plausible_offset(leader_commit_offset),
            prev_log_index: plausible_offset(self.common_prev_log_index_offset()),
            last_log_index: plausible_offset(self.last_log_index_offset),
            has_no_log: false,
        }
    }

    /// Returns the offset of `prevLogIndex`, provided that it was the same in every request.
    fn common_prev_log_index_offset(&self) -> Option<i64> {
        let (first, rest) = self.prev_log_index_offsets.split_first()?;
        if rest.iter().all(|offset| offset == first) { Some(*first) } else { None }
    }

    /// Drops the parts of `numbering` that didn't hold in this run, which had snapshots enabled.
    fn revise_numbering(&self, numbering: Numbering) -> Numbering {
        if is_log_misidentified(&self.run) {
            return Numbering::without_log();
        }

        // Some programs count from their last snapshot, so their messages have no fixed offset.
        let expected = numbering.prev_log_index.map(i64::from);
        if self.prev_log_index_offsets.iter().any(|offset| Some(*offset) != expected) {
            return Numbering {
                prev_log_index: None,
                leader_commit: None,
                last_log_index: None,
                ..numbering
            };
        }
        numbering
    }

    fn apply(&mut self, action: &Action) {
        // A node that has failed rejects some actions. The search will report that failure later.
        let _ = self.run.apply(action);
    }

    /// Advances the run by up to `limit` while `condition` holds and the program hasn't failed,
    /// recording the offsets in the messages that it sends.
    fn run_while(&mut self, limit: Duration, condition: impl Fn(&Run) -> bool) {
        let deadline = self.run.cluster().now() + limit;
        while self.run.violation_of(Property::Program).is_none()
            && condition(&self.run)
            && step_to_time(&mut self.run, deadline)
        {
            let steps = self.run.cluster().program_steps().to_vec();
            for step in &steps {
                self.record_offsets(step);
            }
        }
    }

    /// Compares the indexes in the requests that a step sent with the sender's log.
    fn record_offsets(&mut self, step: &ProgramStep) {
        let log = step.after.log_items();
        for (_, kind, _, message) in step.sent() {
            let offset_of = |field, paper_index: usize| {
                Some(paper_index as i64 - as_integer(message.get(field)?)?)
            };

            if kind == MessageKind::RequestVote {
                self.last_log_index_offset = offset_of("lastLogIndex", log.len());
            } else if kind == MessageKind::AppendEntries {
                self.leader_commit_offset = offset_of("leaderCommit", log.len());

                // In the paper, `prevLogIndex` is the number of entries before the first one sent.
                if let Some([first_entry, ..]) = step.layout().messages.entries(message)
                    && let Some(entries_before) = log.iter().position(|item| item == first_entry)
                {
                    self.prev_log_index_offsets.extend(offset_of("prevLogIndex", entries_before));
                }
            }
        }
    }
}
