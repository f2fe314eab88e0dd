//! `kvorum test` in simulated time. It searches until the first failure, which it then shrinks and
//! explains.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::Contradiction;
use kvorum_playground::{Archive, Bookmark, ViewSource};
use kvorum_process::live::to_trace_duration;
use kvorum_process::maelstrom::protocol::printable_excerpt;
use kvorum_process::maelstrom::summarize_exceptions;
use kvorum_process::simulated_time::ProcessEngine;
use kvorum_process::system::interrupt;
use kvorum_raft::SimulationVersion;
use kvorum_search::{
    Activity, Fault, FaultChoice, MAX_SWARM_NODES, Search, ShrunkRun, Size, SteeredRun,
};
use kvorum_sim::check::{CheckResult, MissingEvidence, Property};
use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::Source;
use kvorum_trace::simulated::with_trace;
use kvorum_trace::{Observation, format};
use serde_json::json;

use super::narration::{self, Narration};
use super::report::{Clock, Extent, Failure, TestReport};
use super::steering::{self, FoundRun, SearchResult};
use super::{TestArgs, announce, lab_failure};
use crate::bug_search::{
    Plan, bookmark_at_end, bookmark_at_violation, format_extent, saves_data, search_notes,
    whole_seconds,
};
use crate::commands::swarm;
use crate::output::suggestion::command_with;
use crate::report::run;
use crate::report::step_verdict::StepVerdict;
use crate::report::wrong_step::{ExplainedStep, SourceLine};

/// The faults that can't be recognized from a run's actions, so we can't tell whether they
/// occurred.
const UNCOUNTED_FAULTS: [Fault; 5] = [
    Fault::Kind(FaultKind::Leader),
    Fault::Kind(FaultKind::Fsync),
    Fault::Kind(FaultKind::Cpu),
    Fault::Kind(FaultKind::Ask),
    Fault::Delay,
];

const UNSAVED_NOTE: &str = "Nodes were killed, and the program doesn't save anything. If it isn't \
    meant to survive a restart, use --faults no-kill.";

/// How long shrinking may take in a test with a time limit. It could otherwise take very long,
/// because a module's steps can be slow and a flood of messages has many steps.
const SHRINK_TIMEOUT: RealTime = RealTime::from_secs(20);

/// A search is inconclusive if a smaller percentage of its writes was acknowledged.
const MIN_ACKNOWLEDGED_PERCENT: u64 = 10;

/// Lines that were never executed are quoted up to this length.
const MAX_LINE_CHARS: usize = 100;

/// How long a search may take.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) time_limit: Option<RealTime>,
    pub(super) runs: Option<u32>,
}

/// Announces the test with its limits, as in `for 100 runs or 60s`.
pub(super) fn announce_limits(args: &TestArgs) {
    let runs = args.runs.map(|runs| counted(runs.into(), "run", "runs"));
    let limits: Vec<_> = runs
        .into_iter()
        .chain(args.time_limit().map(|limit| to_trace_duration(limit).to_string()))
        .collect();
    announce(args, Clock::Simulated, &format!("for {}", limits.join(" or ")));
}

/// Tests a JavaScript program, or a program whose processes `engine` runs.
pub(super) fn test(
    args: &TestArgs,
    program: Source,
    engine: Option<Arc<ProcessEngine>>,
) -> Result<TestReport> {
    let (faults, mut background) =
        swarm::choose_faults(&args.faults(), FaultKind::ALL.to_vec(), engine.is_some())?;
    if !faults.contains(&FaultKind::Kill) {
        background = background.without_kills();
    }
    announce_limits(args);

    let max_nodes = args.setup.nodes.unwrap_or(MAX_SWARM_NODES);
    let search = Search { wanted: args.property, max_nodes, faults, ..Search::for_programs() };
    let plan = Plan { search, background, program: Some(program.clone()), engine };

    let budget = Budget { time_limit: args.time_limit(), runs: args.runs };
    let mut report = search_and_report(args, &plan, budget).map_err(|why| match plan.engine {
        Some(_) => anyhow!("{why:#}\nTo test in real time instead, add --real-time."),
        None => why,
    })?;
    let has_killed = report.faults.keys().any(|fault| fault.ends_process());
    if report.has_failed() && has_killed && !saves_data(&program) {
        report.notes.push(UNSAVED_NOTE.to_owned());
    }
    Ok(report.with_step_verdict())
}

/// Runs one search and builds its report.
pub(super) fn search_and_report(
    args: &TestArgs,
    plan: &Plan,
    budget: Budget,
) -> Result<TestReport> {
    let result = steering::search(args, plan, budget)?;
    let is_interrupted = interrupt::is_requested();
    let mut report = report_without_outcome(args, plan, &result);

    if let Some(found) = &result.finding {
        let shrunk = shrink(plan, &found.run, budget, &mut report.notes)?;
        report_failure(args, plan, &shrunk, &mut report)?;
    } else {
        report_no_failure(args, plan, result, is_interrupted, &mut report)?;
    }
    Ok(report)
}

/// Shrinks a failing run, and adds a note if that ran out of time.
fn shrink(
    plan: &Plan,
    run: &SteeredRun,
    budget: Budget,
    notes: &mut Vec<String>,
) -> Result<ShrunkRun> {
    let limit = budget.time_limit.map(|_| SHRINK_TIMEOUT);
    let began = tokio::time::Instant::now();
    let shrunk = plan.shrink(&run.report, &run.recording, true, limit)?;

    if let Some(limit) = limit
        && began.elapsed() > limit
    {
        let limit = to_trace_duration(limit);
        notes.push(format!(
            "shrinking was stopped after {limit}. To shrink this run further, use the repeat \
             command in this report"
        ));
    }
    shrunk.context(
        "The program is not deterministic. Kvorum found a failure but couldn't reproduce it by \
         replaying the same run.",
    )
}

/// Explains a shrunk failure in the report and saves its run.
fn report_failure(
    args: &TestArgs,
    plan: &Plan,
    shrunk: &ShrunkRun,
    report: &mut TestReport,
) -> Result<()> {
    let run = RecordedRun::new(plan, bookmark_at_violation(shrunk))?;
    add_failure(report, shrunk, &run.contradictions(shrunk.violation.property));
    if shrunk.violation.property == Property::Liveness {
        report.notes.extend(run.exceptions());
    }
    if plan.module().is_some() {
        lab_failure::explain(report, shrunk);
    }

    run.save(args, report);
    Ok(())
}

/// Completes the report of a search that found no violation. The search may still be inconclusive
/// or have found a wrong step. Fails if the program's processes aren't deterministic.
fn report_no_failure(
    args: &TestArgs,
    plan: &Plan,
    result: SearchResult,
    is_interrupted: bool,
    report: &mut TestReport,
) -> Result<()> {
    report.inconclusive = if is_interrupted {
        Some(interrupt::missing_evidence())
    } else {
        missing_evidence(&result, plan, &args.faults())
    };

    // Record a sample run if we need one to check the processes or to save.
    let checks_processes = plan.engine.is_some() && !is_interrupted;
    let needs_sample = checks_processes || args.save.is_some();
    let sample = if needs_sample { Some(plan.record(args.first_seed())) } else { None };
    if checks_processes && let Some(trial) = &sample {
        plan.check_determinism(&trial.0)?;
        if report.inconclusive.is_some() {
            let run = RecordedRun::new(plan, bookmark_at_end(trial.clone()))?;
            report.notes.extend(run.exceptions());
        }
    }

    // A run with a wrong step is always saved, but the sample is saved only on request.
    let run_to_save = match result.warning {
        Some(FoundRun { run, .. }) => {
            if let Some(step) = &run.report.wrong_step {
                report.wrong_step =
                    Some(ExplainedStep::new(step, &run.recording, run.report.events));
                report.step_verdict = if args.strict {
                    Some(StepVerdict::Fails)
                } else {
                    StepVerdict::in_search(step, plan)
                };
            }
            Some((run.report, run.recording))
        }
        None if args.save.is_some() => sample,
        None => None,
    };
    if let Some(run) = run_to_save {
        RecordedRun::new(plan, bookmark_at_end(run))?.save(args, report);
    }
    Ok(())
}

/// Builds a report of what the search covered. The caller adds the failure or other outcome.
fn report_without_outcome(args: &TestArgs, plan: &Plan, result: &SearchResult) -> TestReport {
    let SearchResult { runs, events, checked, activity, .. } = result;

    // The repeat command replaces the time limit with the number of runs that the finding took.
    let found = result.finding.as_ref().or(result.warning.as_ref());
    let seed = found.map_or(args.first_seed(), |found| found.seed);
    let mut flags = vec![("--seed", Some(seed))];
    if let Some(found) = found {
        flags.extend([("--runs", Some(found.runs)), ("--time-limit", None)]);
    }

    let seconds = whole_seconds(activity.duration);
    let counts = json!({ "runs": runs, "events": events, "cluster_seconds": seconds });
    let quote_line = |line: &u32| {
        let text =
            plan.program.as_ref().map(|program| program.line_text(*line)).unwrap_or_default();
        SourceLine::new(plan.program.as_ref(), *line, printable_excerpt(&text, MAX_LINE_CHARS))
    };
    let unreached = if result.finding.is_none() { result.unreached_lines.as_ref() } else { None };
    TestReport {
        target: args.target_name(),
        clock: Clock::Simulated,
        seed,
        extent: Extent { text: format_extent(*runs, *events, activity.duration), json: counts },
        runs: *runs,
        faults: activity.faults.clone(),
        check_results: checked.check_results.clone(),
        undecided_runs: checked.undecided_runs,
        layout: plan.layout(),
        unreached_lines: unreached.map(|lines| lines.iter().map(quote_line).collect()),
        notes: search_notes(checked).into_iter().chain(chance_stall_note(result)).collect(),
        repeat: command_with(&flags),
        ..TestReport::default()
    }
}

/// Returns a note if any runs stalled through bad luck, which doesn't count as a failure.
fn chance_stall_note(result: &SearchResult) -> Option<String> {
    let runs = counted(result.chance_stalls, "run", "runs");
    let cause = match result.split_votes {
        0 => String::new(),
        votes => format!(", with {}", counted(votes, "split vote", "split votes")),
    };
    let explanation = "The cluster recovered on its own, and it didn't stall with most other seeds";
    (result.chance_stalls > 0).then(|| format!("{runs} stalled by chance{cause}. {explanation}"))
}

/// Returns a reason if a search without a failure tested too little to pass.
fn missing_evidence(
    result: &SearchResult,
    plan: &Plan,
    choice: &FaultChoice,
) -> Option<MissingEvidence> {
    let Activity { faults, acknowledged_writes, failed_writes, .. } = &result.activity;
    let acknowledged = *acknowledged_writes;
    let writes = acknowledged_writes + failed_writes;
    let is_unanswered = acknowledged == 0 || acknowledged * 100 < writes * MIN_ACKNOWLEDGED_PERCENT;
    if is_unanswered && plan.module().is_none_or(|module| module.part.serves_clients()) {
        let [acknowledged, writes] = [acknowledged, writes].map(grouped);
        return Some(MissingEvidence {
            reason: format!("only {acknowledged} of {writes} writes were acknowledged"),
            advice: "Check why the nodes are rejecting requests or not responding, or run the \
                test for longer.",
        });
    }

    // Every fault that the user listed must have occurred. The default faults count as missing only
    // if no fault occurred at all.
    let is_default =
        |fault| matches!(fault, Fault::Kind(kind) if plan.search.faults.contains(&kind));
    let is_missing = |fault: &Fault| {
        let is_required = choice.allows(*fault, faults.is_empty() && is_default(*fault));
        is_required && !UNCOUNTED_FAULTS.contains(fault) && !faults.contains_key(fault)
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

    result.checked.missing_evidence()
}

/// Records the shrunk run as the report's failure, and updates its property's result to match.
fn add_failure(report: &mut TestReport, shrunk: &ShrunkRun, contradictions: &[Contradiction]) {
    let property = shrunk.violation.property.name();
    let at = shrunk.shown.at;
    let how = shrunk.violation.evidence.to_string();
    let Narration { actions, stall, lag } = narration::narrate(shrunk);

    // For a lagging node, the final states are clearer and omit logs that Kvorum doesn't read.
    let contradictions = if lag.is_some() { &[] } else { contradictions };
    let mut failure = Failure::with_all_actions((property, at, &how), actions, contradictions);
    if let Some(lag) = lag {
        failure.how += &format!(": {lag}");
    }

    // The action that installs the program isn't listed, so don't count it.
    let listed = |size: Size| Size { actions: size.actions.saturating_sub(1), ..size };
    let sizes = Some((listed(shrunk.before), listed(shrunk.after)));
    report.failure = Some(Failure { sizes, stall, ..failure });
    report.wrong_step = ExplainedStep::of_shrunk(shrunk);
    if let Some((_, check_result)) =
        report.check_results.iter_mut().find(|(name, _)| *name == property)
    {
        *check_result = CheckResult::Broken { at, how };
    }
}

/// A run in a form that the app can open. The app can't run processes, so it gets their trace
/// instead of the actions.
enum RecordedRun {
    Actions(Box<Bookmark>),
    Trace(String),
}

impl RecordedRun {
    fn new(plan: &Plan, end: Bookmark) -> Result<Self> {
        Ok(plan.trace(&end)?.map_or_else(|| Self::Actions(Box::new(end)), Self::Trace))
    }

    /// Returns the exceptions that the processes printed.
    fn exceptions(&self) -> Vec<String> {
        match self {
            Self::Actions(_) => Vec::new(),
            Self::Trace(text) => summarize_exceptions(format::read(text).unwrap_or_default()),
        }
    }

    /// Returns the facts that contradict each other, or nothing if the run can't be analyzed.
    fn contradictions(&self, property: Property) -> Vec<Contradiction> {
        match self {
            Self::Actions(end) => {
                run::find_contradictions(Bookmark::clone(end).into(), property).ok()
            }
            Self::Trace(text) => Observation::of_file(text)
                .ok()
                .map(|observation| observation.at_end().contradictions()),
        }
        .unwrap_or_default()
    }

    /// Saves the run to a file, and records the file's name in the report.
    fn save(self, args: &TestArgs, report: &mut TestReport) {
        let (text, extension) = match self {
            Self::Actions(end) if args.lab().is_some() => {
                let file = Archive::from(Bookmark::clone(&end)).to_string();
                (with_trace(file, &end.recording, SimulationVersion::NEWEST, end.shown), "kvorum")
            }
            Self::Actions(end) => (Archive::from(*end).to_string(), "kvorum"),
            Self::Trace(text) => (text, "trace"),
        };

        // The current folder is often the lab itself, and Kvorum never writes there.
        let folder = args.lab().map(|_| kvorum_lab::runs_folder()).unwrap_or_default();
        let stem = folder.join(format!("run-{}", report.seed));
        // An unconfirmed failure leads to another search, which would overwrite the `--save` file.
        let chosen = if report.is_unconfirmed() { None } else { args.save.as_deref() };
        report.save(&text, chosen, &stem.to_string_lossy(), extension);
    }
}
