//! Watches a lab in a cluster without faults, to learn which parts are begun and how it counts its
//! entries.

use anyhow::{Result, bail};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_go::{
    FailureKind, Module, field_names, has_snapshot, integer, own_commit_index, predates_snapshots,
};
use kvorum_raft::MessageKind;
use kvorum_script::recording::replay::step_to_time;
use kvorum_sim::check::{Metric, Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, ProgramStep, Server, Workload};
use kvorum_sim::program::module::{ModuleRef, Numbering, Part};

use crate::confirmation;

/// The lab's time for an election, and as much for some writes.
const PERIOD: Duration = Duration::from_secs(10);

/// Enough for the last write, and for a heartbeat after it.
const SETTLING: Duration = Duration::from_secs(1);

/// Every node takes a snapshot within ten entries.
const WRITES: u64 = 12;

pub struct Survey {
    /// The module, with the last part that is begun.
    pub program: ModuleRef,
    /// The next part and why it does not count as begun; `None` if the lab has no further part.
    pub missing: Option<(Part, &'static str)>,
    /// Whether the lab is from before 2021, and so ends with persistence.
    pub predates_snapshots: bool,
    /// The paper's name and the student's for each field that was found. The program's numbering
    /// says which are used.
    pub fields: Vec<(String, String)>,
}

impl Survey {
    /// The module must be [loaded](crate::load). Fails with a sentence if the harness does not
    /// understand the lab.
    pub fn of(module: &Module) -> Result<Self> {
        let program = module.program();
        if program.part == Part::LinKv {
            return Ok(Self {
                program,
                missing: None,
                predates_snapshots: false,
                fields: Vec::new(),
            });
        }
        let until_log = ModuleRef { part: Part::Log, numbering: Numbering::default(), ..program };
        let mut calm = CalmRun::play(until_log);
        let (mut numbering, log) = (calm.numbering(), &calm.run);
        let nodes = || log.cluster().servers();
        let mut failures = nodes().filter_map(Server::failure);
        if let Some(refusal) =
            failures.find(|failure| FailureKind::of(failure) == FailureKind::NotUnderstood)
        {
            bail!("{refusal}.");
        }
        if is_misread(log) {
            numbering = Numbering::without_log();
        }
        let has_entries = nodes().filter_map(Server::shown).any(|shown| !shown.log.is_empty());
        let predates_snapshots = nodes().filter_map(Server::memory).any(predates_snapshots);
        let files = &module.manifest().listing.files;
        let (part, missing) = if !has_entries && log.count(Metric::AcknowledgedWrites) == 0 {
            (Part::Elections, Some((Part::Log, "no command passed to Start was appended to a log")))
        } else if nodes().all(|node| node.saved().is_none()) {
            (Part::Log, Some((Part::Persistence, "no node persists any state")))
        } else if predates_snapshots || !files.iter().any(|file| file.text.contains(") Snapshot("))
        {
            (Part::Persistence, None)
        } else {
            let CalmRun { run, prev_log_index, .. } =
                CalmRun::play(ModuleRef { part: Part::Snapshots, numbering, ..program });
            // Some count from their last snapshot.
            if prev_log_index
                .iter()
                .any(|offset| Some(*offset) != numbering.prev_log_index.map(i64::from))
            {
                (numbering.prev_log_index, numbering.leader_commit, numbering.last_log_index) =
                    (None, None, None);
            }
            if is_misread(&run) {
                numbering = Numbering::without_log();
            }
            let mut saved = run.cluster().servers().filter_map(Server::saved);
            if saved.any(|data| has_snapshot(&data))
                || (run.violation().is_some() && log.violation().is_none())
            {
                (Part::Snapshots, None)
            } else {
                (Part::Persistence, Some((Part::Snapshots, "no node saves a snapshot")))
            }
        };
        let names = nodes().find_map(Server::memory).map(field_names).unwrap_or_default();
        let fields = names.into_iter().map(|(paper, own)| (paper.into(), own.into())).collect();
        let program = ModuleRef { part, numbering, ..program };
        Ok(Self { program, missing, predates_snapshots, fields })
    }
}

/// Whether the field that was taken for the log breaks a property, although the program behaves
/// well.
fn is_misread(run: &Run) -> bool {
    run.violation().is_some_and(|(_, violation)| violation.rests_on_fields())
        && confirmation(run).is_none()
}

/// Three nodes and one client.
struct CalmRun {
    run: Run,
    /// For each message with entries, the number to add to its `prevLogIndex`.
    prev_log_index: Vec<i64>,
    /// The same for the last `leaderCommit` and `lastLogIndex`, if they mean the sender's whole
    /// log.
    leader_commit: Option<i64>,
    last_log_index: Option<i64>,
}

impl CalmRun {
    fn play(program: ModuleRef) -> Self {
        let writes = Chance::from_ppm(1_000_000).unwrap_or_default();
        let (every, reads) = (Duration::from_millis(50), Consistency::Linearizable);
        let clients = Workload { clients: 1, keys: 1, writes, every, reads };
        let run = Run::about(ClusterConfig { nodes: 3, seed: 0 }, None);
        let mut calm =
            Self { run, prev_log_index: Vec::new(), leader_commit: None, last_log_index: None };
        calm.act(&Action::Program { nodes: Vec::new(), source: program.source() });
        calm.act(&Action::Clients(Some(clients)));
        calm.pass(PERIOD, |run| run.count(Metric::AcknowledgedWrites) < WRITES);
        calm.act(&Action::Clients(None));
        calm.pass(SETTLING, |_| true);
        calm
    }

    /// Compares the program's indexes with its log, now that all entries are committed.
    fn numbering(&mut self) -> Numbering {
        let (cluster, writes) = (self.run.cluster(), self.run.count(Metric::AcknowledgedWrites));
        let Some(leader) =
            cluster.leader().and_then(|id| cluster.server(id)).filter(|_| writes > 0)
        else {
            return Numbering::default();
        };
        let length = leader.shown().map_or(0, |shown| shown.log.len());
        if (length as u64) < writes {
            return Numbering::without_log();
        }
        let commit_index =
            leader.memory().and_then(own_commit_index).map(|own| length as i64 - own);
        let leader_commit = self.leader_commit;
        let follower = cluster.servers().map(Server::id).find(|id| *id != leader.id());
        if let Some(node) = follower {
            self.act(&Action::Timeout(node));
        }
        self.last_log_index = None;
        self.pass(Duration::from_millis(1), |_| true);
        let all = &self.prev_log_index;
        let prev_log_index =
            all.first().copied().filter(|first| all.iter().all(|offset| offset == first));
        let small = |offset: Option<i64>| {
            i8::try_from(offset?).ok().filter(|offset| (-1..=1).contains(offset))
        };
        Numbering {
            commit_index: small(commit_index),
            leader_commit: small(leader_commit),
            prev_log_index: small(prev_log_index),
            last_log_index: small(self.last_log_index),
            has_no_log: false,
        }
    }

    /// A node that has ended refuses some actions. The search will find that out.
    fn act(&mut self, action: &Action) {
        let _ = self.run.apply(action);
    }

    fn pass(&mut self, span: Duration, goes_on: impl Fn(&Run) -> bool) {
        let until = self.run.cluster().now() + span;
        let runs = |run: &Run| run.violation_of(Property::Program).is_none();
        while runs(&self.run) && goes_on(&self.run) && step_to_time(&mut self.run, until) {
            let steps = self.run.cluster().program_steps().to_vec();
            for step in &steps {
                self.note(step);
            }
        }
    }

    fn note(&mut self, step: &ProgramStep) {
        let log = step.after.log_items();
        for (_, kind, _, message) in step.sent() {
            let offset = |name, index: usize| Some(index as i64 - integer(message.get(name)?)?);
            if kind == MessageKind::RequestVote {
                self.last_log_index = offset("lastLogIndex", log.len());
            } else if kind == MessageKind::AppendEntries {
                self.leader_commit = offset("leaderCommit", log.len());
                let first = step.layout().messages.entries(message).and_then(<[_]>::first);
                let before = first.and_then(|first| log.iter().position(|item| item == first));
                self.prev_log_index.extend(before.and_then(|index| offset("prevLogIndex", index)));
            }
        }
    }
}
