//! `kvorum run` and `kvorum trace`. This module runs scripts in simulated time, and hands anything
//! that needs real time to `real_cluster`.

mod file;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{panic, thread};

use anyhow::{Context, Error, Result, bail, ensure};
use clap::Args;
use kvorum_course::{CourseFile, LessonMistake, LessonMistakes};
use kvorum_determinism::time::Time;
use kvorum_playground::{Archive, Bookmark};
use kvorum_process::lock;
use kvorum_process::maelstrom::NodeCommand;
use kvorum_process::simulated_time::{self, ProcessEngine};
use kvorum_process::system::{interrupt, platform};
use kvorum_script::recording::{Instant, Recording};
use kvorum_script::{Runner, Verbosity, has_program};
use kvorum_sim::check::{Property, Violation};
use serde_json::{Value, json};

use self::file::{NothingChecked, run_file, run_script};
use crate::files::output::{OutputOption, inputs_of_command};
use crate::files::{self, read_program};
use crate::output::exit::CommandResult;
use crate::output::{bad, good, note, report_error, say};
use crate::real_cluster::{etcd, fault_injection, nodes};
use crate::report::checks;
use crate::report::scripts::{ScriptOutcome, ScriptTally};
use crate::report::wrong_step::ExplainedStep;
use crate::system::runtime::run_blocking;

/// How often to check whether the scripts have finished.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Args)]
pub(crate) struct RunArgs {
    /// The scripts to run
    #[arg(required_unless_present = "storm")]
    files: Vec<PathBuf>,
    /// Run this JavaScript program instead of the built-in Raft in every cluster that the scripts
    /// create
    #[arg(long, value_name = "FILE", conflicts_with = "on")]
    program: Option<PathBuf>,
    /// What to run the scripts on: `kvorum` for a simulated cluster, `etcd` for real etcd
    /// processes, or a command that starts a program that speaks Maelstrom's protocol. The default
    /// is `kvorum`
    #[arg(long, value_name = "ENGINE")]
    pub(crate) on: Option<String>,
    /// Run the program given by `--on` in simulated time. The program must ask for ticks
    #[arg(
        long,
        requires = "on",
        conflicts_with_all = ["nodes", "node_count", "latency", "client_timeout"]
    )]
    simulated: bool,
    #[command(flatten)]
    setup: nodes::ProcessArgs,
    /// Print a JSON object for each script or fault-injection run instead of text
    #[arg(long)]
    json: bool,
    /// Print more details
    #[arg(long, conflicts_with = "on")]
    details: bool,
    /// Print a link to the end of each script's run, even if the script fails
    #[arg(long, conflicts_with = "on")]
    link: bool,
    /// Save the run to a file that you can open in the app. This works with a single script or with
    /// --storm
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    #[command(flatten)]
    fault_injection_args: fault_injection::FaultInjectionArgs,
}

/// Runs the scripts, or a fault-injection run, on the kind of cluster that the flags select.
pub(crate) fn run(args: RunArgs) -> CommandResult {
    check_save_file(&args)?;
    check_flag_conflicts(&args)?;

    let args = Arc::new(args);
    let RunArgs { files, setup, fault_injection_args: storm, json, .. } = &*args;
    let on = args.on.as_deref();
    let save = args.save.as_deref();
    if storm.is_given() {
        return Ok(run_blocking(fault_injection::run(on, setup, storm, save, *json)));
    }
    if args.simulated {
        return run_simulated(&args, on);
    }

    match on {
        None | Some("kvorum") => run_simulated(&args, None),
        Some("etcd") => Ok(run_blocking(etcd::run(setup, files, save))),
        Some(command) => Ok(run_blocking(nodes::run(command, setup, files, save))),
    }
}

/// Checks that the file for `--save` can be written, and that it isn't one of the command's inputs.
fn check_save_file(args: &RunArgs) -> Result<()> {
    let Some(file) = &args.save else { return Ok(()) };
    let node_inputs = args.on.as_deref().map(inputs_of_command).unwrap_or_default();
    let inputs =
        args.files.iter().chain(&args.program).chain(&args.setup.mapping).chain(&node_inputs);
    OutputOption::Save.check(file, inputs)
}

/// Rejects the invalid combinations of flags that clap doesn't catch.
fn check_flag_conflicts(args: &RunArgs) -> Result<()> {
    if args.fault_injection_args.is_given() {
        ensure!(
            !args.simulated,
            "--storm cannot be used with --simulated. To inject faults in simulated time, run: \
             kvorum swarm --on PROGRAM"
        );
        ensure!(
            args.files.is_empty(),
            "Scripts cannot be used with --storm. To test a program, pass its command to --on, in \
             quotes if it has arguments: kvorum run --on \"go run .\" --storm 60s"
        );
        return Ok(());
    }

    if args.save.is_some() && args.files.len() > 1 {
        bail!("--save works with only one script at a time.");
    }
    if args.on.is_some() && args.json {
        bail!("--json cannot be used with --on unless you also use --storm.");
    }

    let has_processes = args.simulated || args.on.as_deref().is_some_and(|on| on != "kvorum");
    if args.setup.is_given() && !has_processes {
        bail!(
            "--nodes, --latency, --patience, and --mapping only apply to real processes. Use --on \
             to specify what to run."
        );
    }
    Ok(())
}

/// Runs the scripts in simulated time, and prints a summary. If the nodes are processes, `command`
/// starts one of them.
///
/// A script can't be stopped partway, so the scripts get a thread of their own. After Ctrl-C, that
/// thread is left running until the process exits.
fn run_simulated(args: &Arc<RunArgs>, command: Option<&str>) -> CommandResult {
    let engine = command
        .map(|command| process_engine(command, args.setup.mapping.as_deref()))
        .transpose()?;
    let tally = Arc::new(Mutex::new(ScriptTally::default()));

    let thread_args = Arc::clone(args);
    let thread_tally = Arc::clone(&tally);
    let scripts = platform::thread_builder()
        .spawn(move || run_scripts(&thread_args, engine.as_ref(), &thread_tally))
        .context("Couldn't start a thread for the scripts")?;
    while !scripts.is_finished() && !interrupt::is_requested() {
        thread::sleep(POLL_INTERVAL);
    }
    if scripts.is_finished() {
        scripts.join().unwrap_or_else(|cause| panic::resume_unwind(cause))?;
    }

    let tally = lock(&tally);
    if !args.json {
        say!("{}", tally.summary(&args.files));
    } else if tally.interrupted_script(&args.files).is_some() {
        note!("{}", tally.summary(&args.files));
    }
    Ok(tally.exit_status(&args.files))
}

/// Runs each script, prints its result, and adds it to `tally`.
fn run_scripts(
    args: &RunArgs,
    engine: Option<&Arc<ProcessEngine>>,
    tally: &Mutex<ScriptTally>,
) -> Result<()> {
    let program = match engine {
        Some(engine) => Some(engine.source()),
        None => args.program.as_deref().map(read_program).transpose()?,
    };
    let verbosity = if args.details { Verbosity::Details } else { Verbosity::Summary };

    for file in &args.files {
        let mut runner = match &program {
            Some(program) => Runner::with_program(verbosity, program.clone()),
            None => Runner::new(verbosity),
        };
        let text = files::read_script(file);
        if engine.is_some() && text.as_deref().is_ok_and(has_program) {
            let file = file.display();
            bail!(
                "{file}: The `program` command cannot be used with `--on`. Remove it from the \
                 script, or leave out `--on`."
            );
        }
        let is_readable = text.is_ok();
        if let Err(why) = &text {
            report_error(format_args!("{}: {why:#}", file.display()));
        }

        let result =
            text.and_then(|text| run_file(&text, &mut runner, verbosity, program.is_some()));

        // Holding the lock keeps the process from exiting while a result is half printed or saved.
        let mut tally = lock(tally);
        if interrupt::is_requested() {
            break;
        }
        tally.add(match &result {
            Ok(()) => ScriptOutcome::Passed,
            Err(why) if why.is::<NothingChecked>() => ScriptOutcome::Inconclusive,
            Err(_) if is_readable => ScriptOutcome::Failed,
            Err(_) => ScriptOutcome::Unreadable,
        });

        check_protocol(file, engine)?;
        let link = args.link.then(|| link_to_end(&runner)).transpose();
        let valid_link = link.as_ref().ok().and_then(Option::as_deref);
        if args.json {
            print_json(file, &mut runner, &result, valid_link);
        } else if is_readable {
            print_text(file, &mut runner, &result, valid_link, verbosity);
        }

        if let Some(save_file) = &args.save
            && is_readable
        {
            let saved_run = serialize_run(&runner, engine);
            // Making a trace runs the processes again, which can cause a new protocol error.
            check_protocol(file, engine)?;
            OutputOption::Save.write(save_file, [saved_run])?;
        }
        link.with_context(|| format!("{} has no link", file.display()))?;
    }
    Ok(())
}

/// Fails if a node's process has broken the protocol while running `script`.
fn check_protocol(script: &Path, engine: Option<&Arc<ProcessEngine>>) -> Result<()> {
    match engine.and_then(|engine| engine.protocol_error()) {
        Some(why) => bail!("{}: {why}", script.display()),
        None => Ok(()),
    }
}

/// Returns the contents of the file for `--save`. The app can't start processes to replay a run, so
/// a run of processes is saved as a trace.
fn serialize_run(runner: &Runner, engine: Option<&Arc<ProcessEngine>>) -> String {
    let Some(engine) = engine else { return Archive::from(Bookmark::of(runner)).to_string() };

    let cluster = runner.run().cluster();
    let end = Instant { events: cluster.events(), at: runner.now() };
    simulated_time::record_trace(engine, &Recording::of(runner), cluster.simulation_version(), end)
}

fn print_text(
    file: &Path,
    runner: &mut Runner,
    result: &Result<()>,
    link: Option<&str>,
    verbosity: Verbosity,
) {
    let story = runner.take_story();
    say!("{}", file.display());
    // The story would bury the mistakes, which name their own lines.
    if mistakes_in(result).is_empty() || verbosity == Verbosity::Details {
        print_story(runner, &story);
    }
    print_outcome(file, runner, result);
    if let Some(link) = link {
        say!("  {link}");
    }
    say!("");
}

fn print_outcome(file: &Path, runner: &Runner, result: &Result<()>) {
    let file = file.display();
    match (result, mistakes_in(result)) {
        (Ok(()), _) => say!("  {}: ended at {}", good("ok"), runner.now()),
        (Err(why), _) if why.is::<NothingChecked>() => {
            say!("  {}: {file}: {why}", bad("INCONCLUSIVE"));
        }
        (Err(why), []) => say!("  {}: {file}: {why:#}", bad("FAILED")),
        (Err(_), mistakes) => {
            for mistake in mistakes {
                say!("  {}: {file}: {mistake}", bad("FAILED"));
            }
        }
    }
}

/// Returns the mistakes that a file has failed for, or nothing if it has failed for another reason.
fn mistakes_in(result: &Result<()>) -> &[LessonMistake] {
    match result.as_ref().err().and_then(Error::downcast_ref) {
        Some(LessonMistakes(mistakes)) => mistakes,
        None => &[],
    }
}

/// Prints the story of a run, followed by everything that the checkers found.
fn print_story(runner: &Runner, story: &[String]) {
    for line in story {
        say!("  {line}");
    }
    for (at, violation) in runner.violations() {
        say!("  {} at {at}: {violation}", bad("violation"));
    }
    if let Some(step) = explain_wrong_step(runner) {
        for line in step.to_text().lines() {
            say!("  {line}");
        }
    }
    if runner.run().linearizability().undecided() > 0 {
        let property = Property::Linearizability;
        say!("  {property}: {}", runner.run().check_result(property));
    }
}

/// Creates an engine that runs each node as a process of `command`, in simulated time.
pub(crate) fn process_engine(command: &str, mapping: Option<&Path>) -> Result<Arc<ProcessEngine>> {
    if ["etcd", "kvorum"].contains(&command) {
        bail!(
            "`--on {command}` doesn't support ticks, which processes need in order to run in \
             simulated time. Specify a program that asks for ticks, such as \"python3 raft.py\"."
        );
    }
    Ok(ProcessEngine::new(NodeCommand::parse(command)?, nodes::dialect(mapping)?))
}

/// Explains the program's first wrong step, but only if a property was violated.
fn explain_wrong_step(runner: &Runner) -> Option<ExplainedStep> {
    let step = runner.run().violation().and_then(|_| runner.run().wrong_step())?;
    Some(ExplainedStep::new(&step, &Recording::of(runner), runner.run().cluster().events()))
}

fn link_to_end(runner: &Runner) -> Result<String> {
    Ok(format!("http://127.0.0.1:8080/#{}", Bookmark::of(runner).try_to_fragment()?))
}

fn print_json(file: &Path, runner: &mut Runner, result: &Result<()>, link: Option<&str>) {
    let story = runner.take_story();
    let cluster = runner.run().cluster();
    let mut report = json!({
        "file": file.display().to_string(),
        "ok": result.is_ok(),
        "error": result.as_ref().err().map(|error| format!("{error:#}")),
        "mistakes": Vec::from_iter(mistakes_in(result).iter().map(mistake_to_json)),
        "ended_at_us": runner.now().as_micros(),
        "events": cluster.events(),
        "digest": cluster.digest().to_string(),
        "violation": runner.run().violation().map(|(_, violation)| violation.to_string()),
        "violations": Vec::from_iter(runner.violations().map(violation_to_json)),
        "wrong_step": explain_wrong_step(runner).as_ref().map(ExplainedStep::to_json),
        "judgments": checks::to_json(&runner.run().check_results()),
        "story": story,
    });
    if let Some(link) = link {
        report["link"] = json!(link);
    }
    say!("{report}");
}

fn mistake_to_json(LessonMistake { line, column, step, message }: &LessonMistake) -> Value {
    json!({ "line": line, "column": column, "step": step, "message": message })
}

fn violation_to_json((at, violation): &(Time, Violation)) -> Value {
    json!({
        "property": violation.property.name(),
        "at_us": at.as_micros(),
        "how": violation.to_string(),
    })
}

/// Runs a script for `kvorum trace`, and prints every event.
pub(crate) fn trace(file: &Path) -> CommandResult {
    let mut runner = Runner::new(Verbosity::Events);
    let text = files::read_script(file).with_context(|| file.display().to_string())?;
    // A lesson or a challenge may be about a violation without a command that expects it.
    let result = if CourseFile::is_meant(&text) {
        runner.run_script(&text).map_err(Error::from)
    } else {
        let has_program = false;
        run_script(&text, &mut runner, has_program)
    };

    for line in runner.take_story() {
        say!("{line}");
    }
    if let Err(why) = &result {
        note!("{}: {why}", file.display());
    }
    let is_inconclusive = result.as_ref().is_err_and(Error::is::<NothingChecked>);
    Ok(checks::exit_status(result.is_err() && !is_inconclusive, is_inconclusive))
}
