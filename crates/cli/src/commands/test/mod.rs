//! `kvorum test` tests a program in one of three ways:
//!
//! * `simulated.rs` searches for a failure in simulated time.
//! * `lab.rs` runs one such search for each part of a Go lab.
//! * `real_time.rs` injects faults into processes that keep their own clocks.
//!
//! All three produce a [`TestReport`], which `text.rs`, `json.rs`, and `junit.rs` format.

mod arguments;
mod first_failing_part;
mod json;
mod junit;
mod lab;
mod lab_failure;
mod maelstrom;
mod narration;
mod real_time;
mod report;
mod simulated;
mod steering;
mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Error, Result, anyhow, bail};
use kvorum_process::maelstrom::NodeCommand;
use kvorum_process::simulated_time::{self, ProcessEngine, TickSupport};
use kvorum_process::system::{interrupt, platform};

use self::report::TestReport;
use crate::files::hints::{FileKind, add_folder_hint, wrong_command_hint};
use crate::files::output::OutputOption;
use crate::output::exit::{CommandResult, EXIT_ERROR};
use crate::output::{Progress, note, print, report_error, say};
use crate::real_cluster::fault_injection::ClusterKind;
use crate::real_cluster::nodes;
use crate::system::isolation::isolate_reporting;
use crate::{bug_search, files};

pub(crate) use self::arguments::TestArgs;

const NO_TICKS: &str =
    "the program doesn't ask for ticks (see docs/test-your-system/nodes.md#simulated-time)";

/// Runs the test, reports its result or error, and returns the exit status.
pub(crate) fn test(args: TestArgs) -> ExitCode {
    let args = &Arc::new(args);
    let inputs = args.inputs();
    if let Err(why) = prepare_junit_file(args, &inputs) {
        print_error(args, &format!("{why:#}"));
        return ExitCode::from(EXIT_ERROR);
    }

    test_target(args, &inputs).unwrap_or_else(|why| conclude(args, Err(why)))
}

/// Checks that the file for `--junit` is safe to overwrite, and writes a placeholder error to it.
/// Otherwise, a test that gets killed would leave an earlier test's result behind.
fn prepare_junit_file(args: &TestArgs, inputs: &[PathBuf]) -> Result<()> {
    let Some(file) = &args.junit else { return Ok(()) };

    OutputOption::Junit.check(file, inputs.iter().chain(&args.save))?;
    if let Some(saved_run) = &args.save {
        OutputOption::Junit.check_distinct(file, saved_run)?;
    }
    junit::write_error(args, "The test didn't finish.")
}

/// Picks the kind of test that fits the target, runs it, and reports the result. Returns an error,
/// which hasn't been reported yet, if it can't get that far.
fn test_target(args: &Arc<TestArgs>, inputs: &[PathBuf]) -> CommandResult {
    if let Some(file) = &args.save {
        OutputOption::Save.check(file, inputs)?;
    }

    let with_folder_hint = |why| add_folder_hint(&args.words(), why);
    if let Some(folder) = args.lab() {
        return Ok(conclude(args, lab::test(args, folder).map_err(with_folder_hint)));
    }

    let prefer_usage_error = |why| usage_error(args).unwrap_or(why);
    files::lab::reject_stray_part(&args.words(), args.part).map_err(prefer_usage_error)?;
    if let Some(file) = args.javascript_file() {
        interrupt::install_handler()?;
        let watchdog_args = Arc::clone(args);
        let report_breach = move |breach| {
            // The watchdog sets the exit status.
            let _ = conclude(&watchdog_args, Err(anyhow!("{breach}")));
        };
        return isolate_reporting(bug_search::thread_count(), report_breach, || {
            conclude(args, test_javascript(args, file).map_err(prefer_usage_error))
        });
    }

    let mut result = test_command(args).map_err(prefer_usage_error);
    // A single word is a command here, even if a folder has the same name.
    if args.words().len() > 1 {
        result = result.map_err(with_folder_hint);
    }
    Ok(conclude(args, result))
}

/// Looks for a mistake on the command line that would explain why the test couldn't run: a
/// misspelled flag, or a file that isn't a program.
fn usage_error(args: &TestArgs) -> Option<Error> {
    args.misspelled_flag()
        .or_else(|| wrong_command_hint(&args.words(), FileKind::Program).map(Error::msg))
}

/// Tests a JavaScript file inside the simulator. The file could also be a Node.js program, so the
/// errors explain how to test one of those.
fn test_javascript(args: &TestArgs, file: &Path) -> Result<TestReport> {
    let node_js_hint = || {
        let command = format!("kvorum test node {}", args.target_name());
        format!("If this is a Node.js program that speaks Maelstrom's protocol, run: {command}")
    };
    if let Some(word) = args.words().get(1) {
        bail!(
            "`{word}` isn't a known flag, and Kvorum can't pass arguments to a JavaScript \
             program.\n{}",
            node_js_hint()
        );
    }
    if let Some(flag) = args.process_flag() {
        bail!(
            "{flag} only applies to programs that run as separate processes.\n{}",
            node_js_hint()
        );
    }

    let program = files::read_program(file)
        .map_err(|why| if file.is_file() { anyhow!("{why:#}\n{}", node_js_hint()) } else { why })?;
    Ok(TestReport { is_javascript: true, ..simulated::test(args, program, None)? })
}

/// Tests etcd or a program that runs as separate processes. The test uses simulated time if the
/// program asks for ticks and no flag requires real time.
fn test_command(args: &TestArgs) -> Result<TestReport> {
    platform::check_process_support()?;
    let target = match args.words().as_slice() {
        [word] if word == "etcd" && args.maelstrom.bin.is_none() => ClusterKind::Etcd,
        words => ClusterKind::Program(NodeCommand::new(words)?),
    };

    let why_real_time = match (&target, args.real_time_flag()) {
        (_, Some(flag)) => format!("{flag} requires real time"),
        (ClusterKind::Program(program), None) => match probe_tick_support(program)? {
            TickSupport::Requested => {
                let dialect = nodes::dialect(args.setup.mapping.as_deref())?;
                let engine = ProcessEngine::new(program.clone(), dialect);
                interrupt::install_handler()?;
                return simulated::test(args, engine.source(), Some(engine));
            }
            TickSupport::NotRequested => NO_TICKS.into(),
            TickSupport::Exited => "the program exited before it responded to `init`. If it fails \
                to start, run the test without this flag to see its error output"
                .into(),
        },
        (ClusterKind::Etcd, None) => NO_TICKS.into(),
    };

    if let Some(flag) = args.simulated_time_flag() {
        bail!("{flag} requires simulated time, but {why_real_time}.");
    }
    real_time::test(args, &target)
}

/// Sends the program an `init` message to find out whether it asks for ticks.
fn probe_tick_support(program: &NodeCommand) -> Result<TickSupport> {
    let progress = Progress::begin();
    progress.say(format_args!("waiting for a response to `init`"));
    simulated_time::probe_tick_support(program)
}

/// Prints to stderr that the test is starting. `extent` says how long it lasts, as in `for 60s`.
fn announce(args: &TestArgs, clock: report::Clock, extent: &str) {
    let target = args.target_name();
    note!(
        "Testing {target} in {clock} time {extent}. Press Ctrl-C to stop early and see the result \
         so far."
    );
}

/// Prints the result as text or JSON, writes the JUnit file if requested, and returns the exit
/// status.
fn conclude(args: &TestArgs, result: Result<TestReport>) -> ExitCode {
    let result = result.map_err(|why| text::printable(&format!("{why:#}")));
    let junit_result = match &result {
        Ok(report) => junit::write_report(args, report),
        Err(why) => junit::write_error(args, why),
    };

    match &result {
        Ok(report) if args.json => say!("{}", json::report_to_json(report)),
        Ok(report) => print(format_args!("{}", text::colored(report))),
        Err(why) => print_error(args, why),
    }

    if let Err(why) = junit_result {
        report_error(why);
        return ExitCode::from(EXIT_ERROR);
    }
    result.map_or(ExitCode::from(EXIT_ERROR), |report| report.exit_status())
}

/// Prints why the test couldn't run, and for `--json`, an object that says so too.
fn print_error(args: &TestArgs, why: &str) {
    report_error(why);
    if args.json {
        say!("{}", json::error_to_json(&args.target_name(), why));
    }
}
