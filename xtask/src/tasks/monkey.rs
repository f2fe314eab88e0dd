//! `cargo xtask monkey` sends random input to a release build of the app, or replays the steps
//! saved in a file. The test itself is in `tests/bench/monkey`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::app::build::build_release;
use crate::output::steps::Steps;
use crate::tasks::test::commands::{Set, chromium_test, measurement_arguments};
use crate::tools::{prerequisites, run as run_command};

/// Where the monkey test's input comes from.
pub(crate) enum Input {
    Seeds { first: u64, seeds: u64, limit: Limit },
    File(PathBuf),
}

/// How long to run each seed.
#[derive(Clone, Copy)]
pub(crate) enum Limit {
    /// Run for this many minutes, even after finding a problem.
    Minutes(u64),
    /// Run for this many steps, but stop at the first problem.
    Steps(u64),
}

pub(crate) fn run(root: &Path, no_build: bool, input: &Input) -> Result<()> {
    let steps = Steps::new(if no_build { 2 } else { 3 });
    let (toolbox, browser) =
        steps.run("set up tools", || prerequisites::install_for_browser_automation(root))?;
    if !no_build {
        steps.run("build the app for release in dist/", || build_release(&toolbox))?;
    }

    steps.run("run the monkey test", || {
        let mut command = chromium_test(&toolbox, &browser, Set::Commands)?;
        command.args(measurement_arguments("monkey"));
        set_input_variables(&mut command, input)?;
        run_command(&mut command)
    })?;
    steps.finish();
    Ok(())
}

/// Sets the environment variables that tell the monkey test what to run.
fn set_input_variables(command: &mut Command, input: &Input) -> Result<()> {
    match input {
        Input::Seeds { first, seeds, limit } => {
            command.env("KVORUM_MONKEY_SEED", first.to_string());
            command.env("KVORUM_MONKEY_SEEDS", seeds.to_string());
            let (variable, value) = match *limit {
                Limit::Minutes(minutes) => ("KVORUM_MONKEY_SECONDS", minutes * 60),
                Limit::Steps(steps) => ("KVORUM_MONKEY_STEPS", steps),
            };
            command.env(variable, value.to_string());
        }
        Input::File(file) => {
            command.env("KVORUM_MONKEY_REPLAY", std::path::absolute(file)?);
        }
    }
    Ok(())
}
