//! `kvorum test` in real time, which injects faults into processes that keep their own clocks.

use std::ops::ControlFlow;

use anyhow::{Result, ensure};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::Time;
use kvorum_playground::view::Contradiction;
use kvorum_process::fault_injection::{self, Counts, Plan};
use kvorum_process::live::{Journal, to_trace_duration};
use kvorum_process::maelstrom::{MessageLog, NodeNames};
use kvorum_process::system::interrupt;
use kvorum_process::system::scratch::ScratchFolder;
use kvorum_sim::check::{CheckResult, CheckResults, Property, check_result_of};
use kvorum_trace::{TraceEventKind, format};
use tokio::time::Instant;

use super::report::{Clock, Extent, Failure, KeyEvent, TestReport};
use super::{TestArgs, announce};
use crate::output::suggestion::command_with;
use crate::output::{Progress, note};
use crate::real_cluster::fault_injection::{
    ClusterKind, all_check_results, check_recording, requests_to_json, seed_or_random,
};
use crate::system::runtime::runtime;

/// The fault commands that a report lists. Faults on individual messages are too numerous to list.
const LISTED_FAULTS: [&str; 8] =
    ["kill", "restart", "pause", "resume", "wipe", "partition", "cut", "heal"];

/// Runs the test up to `--test-count` times with consecutive seeds. Reports the first run that
/// doesn't pass, or else the last one.
pub(super) fn test(args: &TestArgs, target: &ClusterKind) -> Result<TestReport> {
    let seed = seed_or_random(args.seed)?;
    let defaults = Plan::new(args.duration(), seed, args.workload);
    let plan = Plan { faults: args.faults(), ..defaults };
    let mut plan = args.maelstrom.plan(plan, target.nodes(&args.setup));
    plan.check(target.system())?;
    ensure!(
        matches!(target, ClusterKind::Program(_))
            || args.maelstrom.message_log() == MessageLog::default(),
        "--log-net-send and --log-net-recv print Maelstrom messages, which etcd doesn't send. To \
         see etcd's messages, save the run with --save FILE and open it in the app."
    );

    let mut passed = 0;
    loop {
        let mut run = runtime()?.block_on(run_once(args, target, &plan))?;
        let is_last = passed + 1 >= args.maelstrom.test_count.unwrap_or(1);
        if is_last || run.has_violation() || run.inconclusive.is_some() {
            if passed > 0 {
                let earlier = counted(passed.into(), "run", "runs");
                run.notes.push(format!("{earlier} passed before this one."));
            }
            return build_report(args, &plan, run);
        }
        passed += 1;
        plan.seed = plan.seed.wrapping_add(1);
    }
}

/// Checks a finished run and builds its report. The run is saved if it failed or the user asked.
fn build_report(args: &TestArgs, plan: &Plan, run: fault_injection::Report) -> Result<TestReport> {
    let seed = plan.seed;
    let observed = check_recording(plan, &run)?;
    let mut check_results = all_check_results(observed.as_ref(), &run);

    let failure = first_violation(&check_results).map(|violation| {
        let contradictions = observed.as_ref().map(|trace| trace.contradictions());
        describe_failure(violation, contradictions.unwrap_or_default(), &run)
    });
    ensure!(
        failure.is_some() || !run.has_violation(),
        "The run violated {}, but the violation doesn't appear in its recording.",
        run.violated_properties.join(", ")
    );

    if check_result_of(&check_results, Property::Liveness).is_none() {
        let advice = "Let the test finish, because liveness is checked using the requests sent \
            after the last fault.";
        let check_result = CheckResult::not_checked("the run ended early", advice);
        check_results.push((Property::Liveness.name(), check_result));
    }

    let mut report = TestReport {
        target: args.target_name(),
        clock: Clock::Real,
        seed,
        extent: Extent { text: run.counts.format_requests(), json: requests_to_json(&run.counts) },
        faults: run.counts.faults,
        performance: Some(run.performance),
        check_results,
        inconclusive: if failure.is_some() { None } else { run.inconclusive },
        failure,
        notes: args.maelstrom.notes().chain(run.notes).collect(),
        repeat: command_with(&[("--seed", Some(seed))]),
        ..TestReport::default()
    };
    if report.failure.is_some() || args.save.is_some() {
        report.save(&run.recording, args.save.as_deref(), &format!("storm-{seed}"), "trace");
    }
    Ok(report)
}

/// Builds the timeline of a violation from the last faults before it and the facts that show it.
fn describe_failure(
    violation: (&'static str, Time, &str),
    contradictions: &[Contradiction],
    run: &fault_injection::Report,
) -> Failure {
    let faults = listed_faults(&run.recording);
    let mut failure = Failure::with_recent_actions(violation, faults, contradictions);
    for event in &mut failure.events {
        event.text = run.names.translate_text(&event.text);
    }

    // The run's own checks may have found more facts about the same property.
    let own_failure = run.failure.iter().filter(|own| own.property == failure.property);
    let facts = own_failure.flat_map(|own| &own.facts);
    failure.events.extend(facts.map(|fact| KeyEvent { at: None, text: fact.clone() }));
    failure
}

/// Starts a cluster, injects faults until the plan ends or the user presses Ctrl-C, and stops it.
async fn run_once(
    args: &TestArgs,
    target: &ClusterKind,
    plan: &Plan,
) -> Result<fault_injection::Report> {
    let scratch = ScratchFolder::new()?;
    let cluster = target.start(&args.maelstrom.setup(&args.setup, plan.workload), &scratch).await?;
    interrupt::install_handler()?;
    announce(args, Clock::Real, &format!("for {}", to_trace_duration(plan.duration)));

    let progress = Progress::begin();
    let began = Instant::now();
    let mut stderr_offset = 0;
    let observe = |counts: &Counts| {
        if args.maelstrom.log_stderr {
            print_stderr(cluster.live().journal(), cluster.names(), &mut stderr_offset, &progress);
        }
        let [answered, requests, faults] =
            [counts.answered, counts.requests(), counts.faults.values().sum()].map(grouped);
        let share = began.elapsed().div_duration_f64(plan.duration);
        progress.bar(share, format_args!("{answered}/{requests} answered, {faults} faults"));
        if interrupt::is_requested() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };

    let report = fault_injection::run_plan_with_progress(cluster.clone(), plan, observe).await;
    cluster.live().shut_down().await;
    report
}

/// Prints the nodes' stderr lines from the journal, starting at `offset`, and advances `offset`.
fn print_stderr(journal: &Journal, names: NodeNames, offset: &mut usize, progress: &Progress) {
    for event in fault_injection::events_of_kind(&journal.read_from(offset), "printed") {
        if let TraceEventKind::Printed { node, line } = event.what {
            // Clear the progress bar first.
            progress.say(format_args!(""));
            note!("{} | {line}", names.name(node));
        }
    }
}

/// Returns the property, time, and description of the earliest violation.
fn first_violation(check_results: &CheckResults) -> Option<(&'static str, Time, &str)> {
    let violations =
        check_results.iter().filter_map(|(property, check_result)| match check_result {
            CheckResult::Broken { at, how } => Some((*property, *at, how.as_str())),
            _ => None,
        });
    violations.min_by_key(|(_, at, _)| *at)
}

/// Extracts the faults that are worth listing from a recording, along with their times.
fn listed_faults(recording: &str) -> Vec<(Time, String)> {
    let is_listed =
        |action: &str| action.split(' ').next().is_some_and(|verb| LISTED_FAULTS.contains(&verb));
    let events = format::read(recording).unwrap_or_default().into_iter();
    let faults = events.filter_map(|event| match event.what {
        TraceEventKind::Done { action } if is_listed(&action) => Some((event.at, action)),
        _ => None,
    });
    faults.collect()
}
