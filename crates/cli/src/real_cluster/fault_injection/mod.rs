//! `--storm`: plays a [storm](kvorum_process::fault_injection), prints its result, and saves its
//! recording.

mod arguments;

use std::cell::Cell;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use kvorum_process::fault_injection::{
    Counts, LATENCY, Performance, Plan, Quantiles, Target, Workload,
};
use kvorum_process::live::span;
use kvorum_process::maelstrom::{DEFAULT_PROCESS_NODES, NodeCommand};
use kvorum_process::system::interrupt;
use kvorum_process::system::scratch::Scratch;
use kvorum_process::{etcd, fault_injection, maelstrom};
use kvorum_sim::check::{Judgment, Judgments};
use kvorum_trace::format::System;
use kvorum_trace::{Observation, TraceEventKind, format};
use serde_json::{Value, json};

use super::etcd::{DEFAULT_MEMBERS, EtcdConfig};
use super::nodes::ProcessArgs;
use crate::files;
use crate::files::output::OutputOption;
use crate::output::suggestion::command_with;
use crate::output::{bad, good, inform, print, report_error, say};
use crate::report::checks;
use crate::report::run::Report;

pub(crate) use self::arguments::{StormArgs, WorkloadParser, seed_or_new};

/// The processes that a storm starts.
pub(crate) enum StormTarget {
    Etcd,
    Program(NodeCommand),
}

impl StormTarget {
    pub(crate) fn system(&self) -> System {
        match self {
            Self::Etcd => System::Etcd,
            Self::Program(_) => System::Program,
        }
    }

    /// The size of the cluster that [`Self::start`] starts.
    pub(crate) fn nodes(&self, setup: &ProcessArgs) -> u32 {
        setup.count().unwrap_or(match self {
            Self::Etcd => DEFAULT_MEMBERS,
            Self::Program(_) => DEFAULT_PROCESS_NODES,
        })
    }

    /// Starts a new cluster with the latency that a storm needs.
    pub(crate) async fn start(&self, setup: &ProcessArgs, folder: &Scratch) -> Result<Target> {
        let data = folder.path().join("data");
        let latency = setup.latency.or(Some(LATENCY.as_millis() as u64));
        let setup = ProcessArgs { latency, ..setup.clone() };
        Ok(match self {
            Self::Etcd => {
                etcd::Cluster::start(EtcdConfig::new(&setup, data)?.options().await?).await?.into()
            }
            Self::Program(program) => {
                maelstrom::Cluster::start(setup.options(program, &data)?).await?.into()
            }
        })
    }
}

/// `run --on ENGINE --storm`.
pub(crate) async fn run(
    engine: Option<&str>,
    setup: &ProcessArgs,
    args: &StormArgs,
    save: Option<&Path>,
    json: bool,
) -> Result<ExitCode> {
    let engine = engine.filter(|engine| *engine != "kvorum").context(
        "--storm requires real processes. Specify what to run, such as --on etcd or --on \
         \"python3 raft.py\". To inject faults in simulated time, use `kvorum swarm`.",
    )?;
    let subject = if engine == "etcd" {
        StormTarget::Etcd
    } else {
        StormTarget::Program(NodeCommand::parse(engine)?)
    };
    let plan = args
        .plan(subject.system(), false)?
        .context("Use --storm to specify how long to inject faults.")?;
    let scratch = Scratch::new()?;
    let target = subject.start(setup, &scratch).await?;
    if !json {
        announce(&plan);
    }
    let report = play_until(target.clone(), &plan, interrupt::is_requested).await;
    target.live().end().await;
    if json { print_json(&plan, &report?, save) } else { print_result(&plan, &report?, save) }
}

/// Serves a cluster's page and runs the storm, if any, concurrently. The cluster keeps running
/// after the storm. If the server stops first, the storm reports its result so far.
pub(crate) async fn run_beside_page(
    page: impl Future<Output = Result<ExitCode>>,
    plan: Option<Plan>,
    target: Target,
) -> Result<ExitCode> {
    let has_server_stopped = Cell::new(false);
    let page = async {
        let status = page.await;
        has_server_stopped.set(true);
        status
    };

    let storm = async {
        let Some(plan) = plan else { return Ok(()) };
        announce(&plan);
        let report = play_until(target.clone(), &plan, || has_server_stopped.get()).await?;
        // Not fatal: the page still has the recording.
        if let Err(why) = print_result(&plan, &report, None) {
            report_error(why);
        }

        if !has_server_stopped.get() {
            say!(
                "Fault injection has finished, but the cluster is still running. Press Ctrl-C to \
                 stop it."
            );
        }
        anyhow::Ok(())
    };
    let (status, ()) = tokio::try_join!(page, storm)?;

    target.live().end().await;
    inform!("Stopped all processes.");
    Ok(status)
}

/// Plays a storm, which is inconclusive if `should_stop` cuts it short.
async fn play_until(
    target: Target,
    plan: &Plan,
    should_stop: impl Fn() -> bool,
) -> Result<fault_injection::Report> {
    let observe =
        |_: &Counts| if should_stop() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    fault_injection::play_observed(target, plan, observe).await
}

fn announce(plan: &Plan) {
    say!("injecting faults for {} with seed {}", span(plan.duration), plan.seed);
}

fn print_result(
    plan: &Plan,
    report: &fault_injection::Report,
    save: Option<&Path>,
) -> Result<ExitCode> {
    if let Some(trace) = judge_recording(plan, report)? {
        print(format_args!("{}", report.names.rename(&format!("{trace:#}"))));
    }
    print(format_args!("{report}"));
    match &report.inconclusive {
        _ if report.is_broken() => {
            let command = command_with(&[("--seed", Some(plan.seed))]);
            say!("{}: to repeat the test with the same seed, run: {command}", bad("FAILED"));
        }
        Some(missing) => checks::print_inconclusive(missing),
        None => say!("{}: no violation was found", good("ok")),
    }
    if let Some(file) = save_recording(plan, report, save)? {
        say!("Saved the recording to {}. To watch it, drop the file onto the app.", file.display());
    }
    Ok(checks::exit_status(report.is_broken(), report.inconclusive.is_some()))
}

fn print_json(
    plan: &Plan,
    report: &fault_injection::Report,
    save: Option<&Path>,
) -> Result<ExitCode> {
    let all = all_judgments(judge_recording(plan, report)?.as_ref(), report);
    let faults = report.counts.faults.iter().map(|(fault, count)| (fault.to_string(), *count));
    let object = json!({
        "seed": plan.seed,
        "judgments": checks::to_json(&all),
        "inconclusive": report.inconclusive.as_ref().map(checks::missing_to_json),
        "requests": requests_to_json(&report.counts),
        "performance": performance_to_json(&report.performance),
        "faults": faults.collect::<Value>(),
        "notes": report.notes,
        "recording": save_recording(plan, report, save)?.map(|file| file.display().to_string()),
    });
    say!("{object}");
    Ok(checks::exit_status(report.is_broken(), report.inconclusive.is_some()))
}

/// Writes the recording if that was asked for or a property broke, and returns its file.
fn save_recording(
    plan: &Plan,
    report: &fault_injection::Report,
    chosen: Option<&Path>,
) -> Result<Option<PathBuf>> {
    let stem = format!("storm-{}", plan.seed);
    let new = || report.is_broken().then(|| files::name_for(&report.recording, &stem, "trace"));
    let file = chosen.map(Path::to_path_buf).or_else(new);
    if let Some(file) = &file {
        OutputOption::Save.write(file, [&report.recording])?;
    }
    Ok(file)
}

/// The result of the journal's judges, without the storm's own. `None` if they have no say in this
/// workload.
pub(crate) fn judge_recording(
    plan: &Plan,
    report: &fault_injection::Report,
) -> Result<Option<Report>> {
    if plan.workload != Workload::LinKv && report.broken.is_empty() {
        return Ok(None);
    }
    let mut events = format::read(&report.recording)?;
    events.retain(|event| !matches!(event.what, TraceEventKind::Violated { .. }));
    Ok(Some(Report::new(Observation::of_events(events)?.at_end())))
}

/// The judgments of the recording and of the storm itself, with the program's names for the nodes.
pub(crate) fn all_judgments(
    recording: Option<&Report>,
    report: &fault_injection::Report,
) -> Judgments {
    let mut judgments = recording.map(|trace| trace.judgments()).unwrap_or_default();
    for (_, judgment) in &mut judgments {
        if let Judgment::Broken { how, .. } = judgment {
            *how = report.names.rename(how);
        }
    }
    [judgments, report.judgments()].concat()
}

pub(crate) fn performance_to_json(performance: &Performance) -> Value {
    let quantiles = |Quantiles { median, p95, p99, max }| {
        let [median, p95, p99, max] =
            [median, p95, p99, max].map(|latency| span(latency).as_micros());
        json!({ "median": median, "p95": p95, "p99": p99, "max": max })
    };
    json!({
        "server_messages": performance.server_messages,
        "messages_per_operation": performance.messages_per_operation(),
        "latency_us": performance.latency.map(quantiles),
        "stable_latency_us": performance.stable_latency.map(quantiles),
    })
}

pub(crate) fn requests_to_json(Counts { answered, refused, unanswered, .. }: &Counts) -> Value {
    json!({ "answered": answered, "refused": refused, "unanswered": unanswered })
}
