//! `kvorum test` in real time: a storm, for processes that keep their own clocks.

use std::ops::ControlFlow;

use anyhow::{Result, ensure};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::Time;
use kvorum_process::fault_injection::{self, Counts, Plan};
use kvorum_process::live::{Journal, span};
use kvorum_process::maelstrom::{MessageLog, NodeNames};
use kvorum_process::system::interrupt;
use kvorum_process::system::scratch::Scratch;
use kvorum_sim::check::{Judgment, Judgments, Property, judgment_of};
use kvorum_trace::{TraceEventKind, format};
use tokio::time::Instant;

use super::report::{Clock, Failure, KeyEvent, TestReport};
use super::{TestArgs, announce};
use crate::commands::serve::runtime;
use crate::output::suggestion::command_with;
use crate::output::{Progress, note};
use crate::real_cluster::fault_injection::{
    StormTarget, all_judgments, judge_recording, requests_to_json, seed_or_new,
};

/// The commands of the faults that a report lists. Faults of single messages are too many.
const LISTED_FAULTS: [&str; 8] =
    ["kill", "restart", "pause", "resume", "wipe", "partition", "cut", "heal"];

pub(super) fn test(args: &TestArgs, subject: &StormTarget) -> Result<TestReport> {
    let seed = seed_or_new(args.seed)?;
    let usual = Plan::new(args.duration(), seed, args.workload);
    let plan = Plan { faults: args.faults(), kills_without_data: false, ..usual };
    let mut plan = args.maelstrom.plan(plan, subject.nodes(&args.setup));
    plan.check(subject.system())?;
    ensure!(
        matches!(subject, StormTarget::Program(_))
            || args.maelstrom.message_log() == MessageLog::default(),
        "--log-net-send and --log-net-recv print Maelstrom messages, which etcd doesn't send. To \
         see etcd's messages, save the run with --save FILE and open it in the app."
    );
    let mut passed = 0;
    loop {
        let mut storm = runtime()?.block_on(play(args, subject, &plan))?;
        let is_last = passed + 1 >= args.maelstrom.test_count.unwrap_or(1);
        if is_last || storm.is_broken() || storm.inconclusive.is_some() {
            let earlier = counted(passed.into(), "run", "runs");
            if passed > 0 {
                storm.notes.push(format!("{earlier} passed before this one."));
            }
            return report(args, &plan, storm);
        }
        passed += 1;
        plan.seed = plan.seed.wrapping_add(1);
    }
}

fn report(args: &TestArgs, plan: &Plan, storm: fault_injection::Report) -> Result<TestReport> {
    let (seed, observed) = (plan.seed, judge_recording(plan, &storm)?);
    let mut judgments = all_judgments(observed.as_ref(), &storm);
    let failure = first_violation(&judgments).map(|violation| {
        let contradictions = observed.as_ref().map(|trace| trace.contradictions());
        let actions = listed_faults(&storm.recording);
        let mut failure = Failure::new(violation, actions, contradictions.unwrap_or_default());
        for event in &mut failure.events {
            event.text = storm.names.rename(&event.text);
        }
        let own = storm.failure.iter().filter(|own| own.property == failure.property);
        let facts = own.flat_map(|own| &own.facts);
        failure.events.extend(facts.map(|fact| KeyEvent { at: None, text: fact.clone() }));
        failure
    });
    ensure!(
        failure.is_some() || !storm.is_broken(),
        "The run violated {}, but the violation doesn't appear in its recording.",
        storm.broken.join(", ")
    );
    if judgment_of(&judgments, Property::Liveness).is_none() {
        let advice = "Let the test finish, because liveness is checked using the requests sent \
            after the last fault.";
        let judgment = Judgment::not_judged("the run ended early", advice);
        judgments.push((Property::Liveness.name(), judgment));
    }
    let mut report = TestReport {
        target: args.target_name(),
        clock: Clock::Real,
        seed,
        extent: (storm.counts.requests_in_words(), requests_to_json(&storm.counts)),
        faults: storm.counts.faults,
        performance: Some(storm.performance),
        judgments,
        inconclusive: storm.inconclusive.filter(|_| failure.is_none()),
        failure,
        notes: args.maelstrom.notes().chain(storm.notes).collect(),
        repeat: command_with(&[("--seed", Some(seed))]),
        ..TestReport::default()
    };
    if report.failure.is_some() || args.save.is_some() {
        report.save(&storm.recording, args.save.as_deref(), &format!("storm-{seed}"), "trace");
    }
    Ok(report)
}

async fn play(
    args: &TestArgs,
    subject: &StormTarget,
    plan: &Plan,
) -> Result<fault_injection::Report> {
    let scratch = Scratch::new()?;
    let target = subject.start(&args.maelstrom.setup(&args.setup, plan.workload), &scratch).await?;
    interrupt::catch()?;
    announce(args, Clock::Real, &format!("for {}", span(plan.duration)));
    let (progress, began) = (Progress::begin(), Instant::now());
    let mut printed = 0;
    let observe = |counts: &Counts| {
        if args.maelstrom.log_stderr {
            print_stderr(target.live().journal(), target.names(), &mut printed, &progress);
        }
        let [answered, requests, faults] =
            [counts.answered, counts.requests(), counts.faults.values().sum()].map(grouped);
        let share = began.elapsed().div_duration_f64(plan.duration);
        progress.bar(share, format_args!("{answered}/{requests} answered, {faults} faults"));
        if interrupt::is_requested() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let report = fault_injection::play_observed(target.clone(), plan, observe).await;
    target.live().end().await;
    report
}

/// Prints the nodes' lines on stderr that the journal has from `offset` on, and advances `offset`.
fn print_stderr(journal: &Journal, names: NodeNames, offset: &mut usize, progress: &Progress) {
    for event in fault_injection::events(&journal.read_from(offset), "printed") {
        if let TraceEventKind::Printed { node, line } = event.what {
            progress.say(format_args!(""));
            note!("{} | {line}", names.name(node));
        }
    }
}

fn first_violation(judgments: &Judgments) -> Option<(&'static str, Time, &str)> {
    let violations = judgments.iter().filter_map(|(property, judgment)| match judgment {
        Judgment::Broken { at, how } => Some((*property, *at, how.as_str())),
        _ => None,
    });
    violations.min_by_key(|(_, at, _)| *at)
}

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
