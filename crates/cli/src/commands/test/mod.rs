//! `kvorum test`: the one command that tests a program. It chooses between a search in simulated
//! time (`simulated.rs`) and a storm in real time (`real_time.rs`); a Go lab gets one search for
//! each part (`lab.rs`). All end with the same [`TestReport`], which `text.rs`, `json.rs` and
//! `junit.rs` write.

mod arguments;
mod first_failing_part;
mod json;
mod junit;
mod lab;
mod maelstrom;
mod narration;
mod real_time;
mod report;
mod simulated;
mod steering;
mod text;

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Error, Result, anyhow, bail};
use kvorum_process::maelstrom::NodeCommand;
use kvorum_process::simulated_time::{self, ProcessEngine, TickSupport};
use kvorum_process::system::{interrupt, platform};

use self::report::TestReport;
use crate::files::hints::{FileKind, tested_folders, wrong_files};
use crate::files::output::OutputOption;
use crate::output::exit::EXIT_ERROR;
use crate::output::{Progress, note, print, report_error, say};
use crate::real_cluster::fault_injection::StormTarget;
use crate::real_cluster::nodes;
use crate::system::isolation::isolate;
use crate::{bug_search, files};

pub(crate) use self::arguments::TestArgs;

const NO_TICKS: &str =
    "the program doesn't ask for ticks (see docs/test-your-system/nodes.md#simulated-time)";

pub(crate) fn test(args: &TestArgs) -> ExitCode {
    let inputs = args.inputs();
    let check_junit = |file| {
        OutputOption::Junit.check(file, inputs.iter().chain(&args.save))?;
        args.save.iter().try_for_each(|run| OutputOption::Junit.check_apart(file, run))
    };
    let checked = args.junit.as_deref().map_or(Ok(()), check_junit);
    // A test that is killed must not leave the result of an earlier one behind.
    let unfinished = "The test didn't finish.";
    if let Err(why) = checked.and_then(|()| junit::write_error(args, unfinished)) {
        report_error(why);
        return ExitCode::from(EXIT_ERROR);
    }
    let check_save = |file| OutputOption::Save.check(file, &inputs);
    let no_program = || wrong_files(&args.words(), FileKind::Program).map(Error::msg);
    let advise = |why| args.misspelled_flag().or_else(no_program).unwrap_or(why);
    let about_folders = |why| tested_folders(&args.words(), why);
    let done = args.save.as_deref().map_or(Ok(()), check_save).and_then(|()| {
        if let Some(folder) = args.lab() {
            return Ok(conclude(args, lab::test(args, folder).map_err(about_folders)));
        }
        crate::files::lab::refuse_part(&args.words(), args.part).map_err(advise)?;
        let Some(file) = args.javascript_file() else {
            let result = test_command(args).map_err(advise);
            // A single word is a command here, even if a folder has the same name.
            let result =
                if args.words().len() > 1 { result.map_err(about_folders) } else { result };
            return Ok(conclude(args, result));
        };
        interrupt::catch()?;
        isolate(bug_search::threads(), || {
            conclude(args, test_javascript(args, file).map_err(advise))
        })
    });
    done.unwrap_or_else(|why| conclude(args, Err(why)))
}

fn test_javascript(args: &TestArgs, file: &Path) -> Result<TestReport> {
    let for_node = || {
        let command = format!("kvorum test node {}", args.target_name());
        format!("If this is a Node.js program that speaks Maelstrom's protocol, run: {command}")
    };
    if let Some(word) = args.words().get(1) {
        bail!(
            "`{word}` isn't a known flag, and Kvorum can't pass arguments to a JavaScript \
             program.\n{}",
            for_node()
        );
    }
    if let Some(flag) = args.process_flag() {
        bail!("{flag} only applies to programs that run as separate processes.\n{}", for_node());
    }
    let program = files::program(file)
        .map_err(|why| if file.is_file() { anyhow!("{why:#}\n{}", for_node()) } else { why })?;
    Ok(TestReport { is_javascript: true, ..simulated::test(args, program, None)? })
}

fn test_command(args: &TestArgs) -> Result<TestReport> {
    platform::check_processes()?;
    let subject = match args.words().as_slice() {
        [word] if word == "etcd" && args.maelstrom.bin.is_none() => StormTarget::Etcd,
        words => StormTarget::Program(NodeCommand::new(words)?),
    };
    let obstacle = match (&subject, args.real_time_flag()) {
        (_, Some(flag)) => format!("{flag} requires real time"),
        (StormTarget::Program(program), None) => match probe(program)? {
            TickSupport::Requested => {
                let dialect = nodes::dialect(args.setup.mapping.as_deref())?;
                let engine = ProcessEngine::new(program.clone(), dialect);
                interrupt::catch()?;
                return simulated::test(args, engine.source(), Some(engine));
            }
            TickSupport::NotRequested => NO_TICKS.into(),
            TickSupport::Exited => "the program exited before it responded to `init`. If it fails \
                to start, run the test without this flag to see its error output"
                .into(),
        },
        (StormTarget::Etcd, None) => NO_TICKS.into(),
    };
    if let Some(flag) = args.simulated_time_flag() {
        bail!("{flag} requires simulated time, but {obstacle}.");
    }
    real_time::test(args, &subject)
}

fn probe(program: &NodeCommand) -> Result<TickSupport> {
    let progress = Progress::begin();
    progress.say(format_args!("waiting for a response to `init`"));
    simulated_time::probe(program)
}

/// Says on stderr which test begins. `extent` is how long it lasts: `for 60s`.
fn announce(args: &TestArgs, clock: report::Clock, extent: &str) {
    let target = args.target_name();
    note!(
        "Testing {target} in {clock} time {extent}. Press Ctrl-C to stop early and see the result \
         so far."
    );
}

/// Writes the result in all forms that were asked for, and returns the exit status.
fn conclude(args: &TestArgs, result: Result<TestReport>) -> ExitCode {
    let result = result.map_err(|why| text::printable(&format!("{why:#}")));
    let written = match &result {
        Ok(report) => junit::write_report(args, report),
        Err(why) => junit::write_error(args, why),
    };
    match &result {
        Ok(report) if args.json => say!("{}", json::of_report(report)),
        Ok(report) => print(format_args!("{}", text::colored(report))),
        Err(why) => report_error(why),
    }
    if args.json
        && let Err(why) = &result
    {
        say!("{}", json::of_error(&args.target_name(), why));
    }
    if let Err(why) = written {
        report_error(why);
        return ExitCode::from(EXIT_ERROR);
    }
    result.map_or(ExitCode::from(EXIT_ERROR), |report| report.exit_status())
}
