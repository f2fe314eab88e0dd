//! `kvorum test` in simulated time: a search up to the first finding, which is then shrunk and
//! explained.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::view::Contradiction;
use kvorum_playground::{Archive, Bookmark, ViewSource};
use kvorum_process::live::span;
use kvorum_process::maelstrom::exceptions;
use kvorum_process::maelstrom::protocol::printable;
use kvorum_process::simulated_time::ProcessEngine;
use kvorum_process::system::interrupt;
use kvorum_raft::Behavior;
use kvorum_search::{
    Activity, Fault, FaultChoice, MAX_SWARM_NODES, Replay, Search, ShrunkRun, Size, SteeredRun,
};
use kvorum_sim::check::{Judgment, MissingEvidence, Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, FaultKind, Workload};
use kvorum_sim::program::Source;
use kvorum_trace::simulated::with_trace;
use kvorum_trace::{Observation, format};
use serde_json::json;

use super::narration::{self, Narration};
use super::report::{Clock, Failure, TestReport};
use super::steering::{self, FoundRun, SearchResult};
use super::{TestArgs, announce, lab};
use crate::bug_search::{
    Plan, end_of_run, end_of_shrunk, extent_in_words, on_all_nodes, undecided_note, whole_seconds,
};
use crate::commands::swarm;
use crate::output::suggestion::command_with;
use crate::report::run;
use crate::report::wrong_step::{ExplainedStep, SourceLine};

/// The kinds of faults that end a node's process.
const KILLS: [FaultKind; 3] = [FaultKind::Kill, FaultKind::Tear, FaultKind::Disk];

/// The faults that a run's actions don't tell apart from others, so that their absence is unknown.
const UNCOUNTED: [Fault; 5] = [
    Fault::Kind(FaultKind::Leader),
    Fault::Kind(FaultKind::Fsync),
    Fault::Kind(FaultKind::Cpu),
    Fault::Kind(FaultKind::Ask),
    Fault::Delay,
];

/// How long a cluster without faults gets to save something.
const SAVING_PERIOD: Duration = Duration::from_secs(10);

/// How long a run is shrunk in a test with a time limit. A module's steps can be of any length, and
/// a flood has very many.
const MAX_SHRINKING: RealTime = RealTime::from_secs(20);

/// A search has hardly been answered if a smaller share of its writes was acknowledged.
const MIN_ACKNOWLEDGED_PERCENT: u64 = 10;

/// How long a search may take.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) time_limit: Option<RealTime>,
    pub(super) runs: Option<u32>,
}

pub(super) fn announce_limits(args: &TestArgs) {
    let runs = args.runs.map(|runs| counted(runs.into(), "run", "runs"));
    let limits: Vec<_> =
        runs.into_iter().chain(args.time_limit().map(|limit| span(limit).to_string())).collect();
    announce(args, Clock::Simulated, &format!("for {}", limits.join(" or ")));
}

pub(super) fn test(
    args: &TestArgs,
    program: Source,
    engine: Option<Arc<ProcessEngine>>,
) -> Result<TestReport> {
    let choice = args.faults();
    let (mut faults, mut background) =
        swarm::faults(&choice, FaultKind::ALL.to_vec(), engine.is_some())?;
    announce_limits(args);

    let is_asked = KILLS.iter().any(|kind| choice.allows(Fault::Kind(*kind), false));
    let is_default = !is_asked && choice.allows(Fault::KILL, true);
    let is_spared = is_default && !keeps_data(&program);
    if is_spared || !(is_asked || is_default) {
        faults.retain(|kind| !KILLS.contains(kind));
    }
    if !faults.contains(&FaultKind::Kill) {
        background = background.without_kills();
    }
    let most_nodes = args.setup.nodes.unwrap_or(MAX_SWARM_NODES);
    let search = Search { wanted: args.property, most_nodes, faults, ..Search::for_programs() };
    let plan = Plan { search, background, program: Some(program), engine };

    let budget = Budget { time_limit: args.time_limit(), runs: args.runs };
    let mut report = search_and_report(args, &plan, budget).map_err(|why| match plan.engine {
        Some(_) => anyhow!("{why:#}\nTo test in real time instead, add --real-time."),
        None => why,
    })?;
    if is_spared {
        let note = "No nodes were killed because the program doesn't persist any data. To test \
            restarts anyway, use --faults kill.";
        report.notes.push(note.to_owned());
    }
    Ok(report)
}

/// Whether the program saves anything while three nodes serve a client.
fn keeps_data(program: &Source) -> bool {
    let clients = Workload {
        clients: 1,
        keys: 1,
        writes: Chance::from_ppm(800_000).unwrap_or_default(),
        every: Duration::from_millis(100),
        reads: Consistency::Linearizable,
    };
    let mut replay = Replay::new(ClusterConfig { nodes: 3, seed: 0 });
    replay.act(Time::ZERO, &on_all_nodes(program.clone()));
    replay.act(Time::ZERO, &Action::Clients(Some(clients)));
    let has_no_data = |run: &Run| run.cluster().servers().all(|node| node.saved().is_none());
    !replay.pass(Time::ZERO + SAVING_PERIOD, has_no_data)
}

pub(super) fn search_and_report(
    args: &TestArgs,
    plan: &Plan,
    budget: Budget,
) -> Result<TestReport> {
    let result = steering::search(args, plan, budget)?;
    let is_interrupted = interrupt::is_requested();
    let mut report = summary(args, plan, &result);
    if let Some(FoundRun { run, .. }) = &result.finding {
        let limit = budget.time_limit.map(|_| MAX_SHRINKING);
        let began = tokio::time::Instant::now();
        let small = plan.shrink(&run.report, &run.recording, true, limit)?;
        if let Some(limit) = limit.filter(|limit| began.elapsed() > *limit) {
            let limit = span(limit);
            report.notes.push(format!(
                "shrinking was stopped after {limit}. To shrink this run further, use the repeat \
                 command in this report"
            ));
        }
        let small = small.context(
            "The program is not deterministic. Kvorum found a failure but couldn't reproduce it \
             by replaying the same run.",
        )?;
        let run = RecordedRun::new(plan, end_of_shrunk(&small))?;
        add_failure(&mut report, &small, &run.contradictions(small.violation.property));
        if small.violation.property == Property::Liveness {
            report.notes.extend(run.exceptions());
        }
        if plan.module().is_some() {
            lab::explain(&mut report, &small);
        }
        run.save(args, &mut report);
        return Ok(report);
    }
    report.inconclusive = if is_interrupted {
        Some(interrupt::missing_evidence())
    } else {
        missing_evidence(&result, plan, &args.faults())
    };
    let checks_processes = plan.engine.is_some() && !is_interrupted;
    let needs_sample = checks_processes || args.save.is_some();
    let sample = if needs_sample { Some(plan.record(args.first_seed())) } else { None };
    if checks_processes && let Some(trial) = &sample {
        plan.check_determinism(&trial.0)?;
        if report.inconclusive.is_some() {
            report.notes.extend(RecordedRun::new(plan, end_of_run(trial.clone()))?.exceptions());
        }
    }
    let warning = result
        .warning
        .map(|FoundRun { run: SteeredRun { report, recording }, .. }| (report, recording));
    report.wrong_step = warning.as_ref().and_then(|(run, recording)| {
        Some(ExplainedStep::new(run.wrong_step.as_ref()?, recording, run.events))
    });
    if let Some(run) = warning.or(sample.filter(|_| args.save.is_some())) {
        RecordedRun::new(plan, end_of_run(run))?.save(args, &mut report);
    }
    Ok(report)
}

/// The report of a search, without its outcome.
fn summary(args: &TestArgs, plan: &Plan, result: &SearchResult) -> TestReport {
    let SearchResult { runs, events, judged, activity, .. } = result;
    let found = result.finding.as_ref().or(result.warning.as_ref());
    let seed = found.map_or(args.first_seed(), |found| found.seed);
    let mut flags = vec![("--seed", Some(seed))];
    if let Some(found) = found {
        flags.extend([("--runs", Some(found.runs)), ("--time-limit", None)]);
    }
    let seconds = whole_seconds(activity.lasted);
    let counts = json!({ "runs": runs, "events": events, "cluster_seconds": seconds });
    let with_text = |line: &u32| {
        let text =
            plan.program.as_ref().map(|program| program.line_text(*line)).unwrap_or_default();
        SourceLine::new(plan.program.as_ref(), *line, printable(&text, 100))
    };
    let unreached = result.unreached_lines.as_ref().filter(|_| result.finding.is_none());
    TestReport {
        target: args.target_name(),
        clock: Clock::Simulated,
        seed,
        extent: (extent_in_words(*runs, *events, activity.lasted), counts),
        runs: *runs,
        faults: activity.faults.clone(),
        judgments: judged.judgments.clone(),
        undecided_runs: judged.undecided_runs,
        layout: plan.layout(),
        unreached_lines: unreached.map(|lines| lines.iter().map(with_text).collect()),
        is_strict: args.strict,
        notes: undecided_note(judged).into_iter().chain(bad_luck_note(result)).collect(),
        repeat: command_with(&flags),
        ..TestReport::default()
    }
}

fn bad_luck_note(result: &SearchResult) -> Option<String> {
    let runs = counted(result.chance_stalls, "run", "runs");
    let cause = match result.split_votes {
        0 => String::new(),
        votes => format!(", with {}", counted(votes, "split vote", "split votes")),
    };
    let excuse = "The cluster recovered on its own, and it didn't stall with most other seeds";
    (result.chance_stalls > 0).then(|| format!("{runs} stalled by chance{cause}. {excuse}"))
}

/// Why a search without a finding has tested too little to pass.
fn missing_evidence(
    result: &SearchResult,
    plan: &Plan,
    choice: &FaultChoice,
) -> Option<MissingEvidence> {
    let Activity { faults, acknowledged_writes, failed_writes, .. } = &result.activity;
    let (acknowledged, writes) = (*acknowledged_writes, acknowledged_writes + failed_writes);
    let is_unanswered = acknowledged == 0 || acknowledged * 100 < writes * MIN_ACKNOWLEDGED_PERCENT;
    if is_unanswered && plan.module().is_none_or(|module| module.part.serves_clients()) {
        let [acknowledged, writes] = [acknowledged, writes].map(grouped);
        return Some(MissingEvidence {
            reason: format!("only {acknowledged} of {writes} writes were acknowledged"),
            advice: "Check why the nodes are rejecting requests or not responding, or run the \
                test for longer.",
        });
    }
    let is_default =
        |fault| matches!(fault, Fault::Kind(kind) if plan.search.faults.contains(&kind));
    let is_missing = |fault: &Fault| {
        let is_owed = choice.allows(*fault, faults.is_empty() && is_default(*fault));
        is_owed && !UNCOUNTED.contains(fault) && !faults.contains_key(fault)
    };
    let missing: Vec<_> = Fault::all().filter(is_missing).map(|fault| fault.to_string()).collect();
    if !missing.is_empty() {
        return Some(MissingEvidence {
            reason: format!("these faults never occurred: {}", missing.join(", ")),
            advice: "Run the test for longer, or choose different faults with --faults. Kvorum \
                can't trigger membership changes, leadership transfers, or snapshots in custom \
                programs.",
        });
    }
    result.judged.inconclusive()
}

/// Makes the shrunk run the report's failure, also in the judgment of its property.
fn add_failure(report: &mut TestReport, small: &ShrunkRun, contradictions: &[Contradiction]) {
    let (property, at) = (small.violation.property.name(), small.shown.at);
    let how = small.violation.to_string();
    let Narration { actions, stall, lag } = narration::of(small);
    // The states at the end show a lag better, and leave out logs that Kvorum does not read.
    let contradictions = if lag.is_some() { &[] } else { contradictions };
    let mut failure = Failure::with_all((property, at, &how), actions, contradictions);
    if let Some(lag) = lag {
        failure.how += &format!(": {lag}");
    }
    // The action that installs the program is not listed, so it does not count.
    let listed = |size: Size| Size { actions: size.actions.saturating_sub(1), ..size };
    let sizes = Some((listed(small.before), listed(small.after)));
    report.failure = Some(Failure { sizes, stall, ..failure });
    report.wrong_step = ExplainedStep::of_shrunk(small);
    if let Some((_, judgment)) = report.judgments.iter_mut().find(|(name, _)| *name == property) {
        *judgment = Judgment::Broken { at, how };
    }
}

/// One run, in the form that the page can open. It has no engine for processes, so it gets their
/// trace.
enum RecordedRun {
    Actions(Box<Bookmark>),
    Trace(String),
}

impl RecordedRun {
    fn new(plan: &Plan, end: Bookmark) -> Result<Self> {
        Ok(plan.trace(&end)?.map_or_else(|| Self::Actions(Box::new(end)), Self::Trace))
    }

    /// The exceptions that processes have printed.
    fn exceptions(&self) -> Vec<String> {
        match self {
            Self::Actions(_) => Vec::new(),
            Self::Trace(text) => exceptions(format::read(text).unwrap_or_default()),
        }
    }

    /// The facts that contradict each other, as far as they can be found.
    fn contradictions(&self, property: Property) -> Vec<Contradiction> {
        match self {
            Self::Actions(end) => run::explain(Bookmark::clone(end).into(), property).ok(),
            Self::Trace(text) => Observation::of_file(text)
                .ok()
                .map(|observation| observation.at_end().contradictions()),
        }
        .unwrap_or_default()
    }

    fn save(self, args: &TestArgs, report: &mut TestReport) {
        let (text, extension) = match self {
            Self::Actions(end) if args.lab().is_some() => {
                let file = Archive::from(Bookmark::clone(&end)).to_string();
                (with_trace(file, &end.recording, Behavior::NEWEST, end.shown), "kvorum")
            }
            Self::Actions(end) => (Archive::from(*end).to_string(), "kvorum"),
            Self::Trace(text) => (text, "trace"),
        };
        // The current folder is often that of the lab, into which Kvorum never writes.
        let folder = args.lab().map(|_| kvorum_lab::runs_folder()).unwrap_or_default();
        let stem = folder.join(format!("run-{}", report.seed));
        // The next search would overwrite the file of `--save`.
        let chosen = args.save.as_deref().filter(|_| !lab::is_unconfirmed(report));
        report.save(&text, chosen, &stem.to_string_lossy(), extension);
    }
}
