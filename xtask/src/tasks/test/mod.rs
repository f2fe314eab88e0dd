//! `cargo xtask test` installs the tools for the selected steps, runs them, and prints a summary.
//! `step.rs` defines the steps, and `selection.rs` picks the ones that the arguments ask for.
//!
//! # Design
//!
//! * A step that fails or lacks a tool doesn't stop the others.
//! * Cargo selects the targets and reports the results. Each step's output goes to a file, and the
//!   summary quotes it if the step fails (see `log.rs`).
//! * The app is built while the native tests run. The browser tests come afterward, because they
//!   need both builds.
//! * The extended tests are compiled with Clippy, so that one compilation also lints the code.

#![expect(
    clippy::disallowed_methods,
    reason = "durations are only displayed, and never affect a result"
)]

mod browsers;
mod clippy;
pub(crate) mod commands;
mod go;
mod job;
mod linters;
mod log;
mod native;
mod selection;
mod sets;
mod standard_tools;
mod step;
mod summary;

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use std::{env, thread};

use anyhow::{Result, ensure};

use self::commands::Compiler;
use self::job::Job;
use self::log::StepLog;
use self::selection::Selection;
use self::step::{BUNDLE, Lane, STEPS, Step, Suite};
use self::summary::{Outcome, Summary};
use crate::app::build::is_release_outdated;
use crate::output::prefix::DownloadFailed;
use crate::tools::{Toolbox, prerequisites};

pub(crate) use self::selection::list_of_steps;

/// Runs the steps and tests that `words` select, except for `skipped_steps`, and prints a summary.
pub(crate) fn run(root: &Path, words: &[String], skipped_steps: &[String]) -> Result<()> {
    let started = Instant::now();
    let run = TestRun::prepare(root, Selection::new(words, skipped_steps)?)?;
    run.run_selected_steps();

    let summary = run.summary();
    println!("\nFinished in {:.0} s.", started.elapsed().as_secs_f64());
    if words.is_empty() {
        println!(
            "To run the linters, CLI tests, and other checks, use `cargo xtask test extended`."
        );
    }
    print!("{summary}");

    let task = if run.selection.is_thorough { "test thorough" } else { "test" };
    summary.ensure_success(is_ci(), task)?;
    let filters = &run.selection.filters;
    ensure!(
        filters.is_empty() || summary.passed_tests() > 0,
        "None of these steps has a test whose name contains `{}`. Slower tests are in other steps, \
         which `cargo xtask test --help` lists.",
        filters.join("` or `")
    );
    Ok(())
}

fn is_ci() -> bool {
    env::var("CI").is_ok_and(|value| !matches!(value.as_str(), "" | "0" | "false"))
}

/// One invocation of `cargo xtask test`.
struct TestRun {
    toolbox: Toolbox,
    selection: Selection,
    log_folder: PathBuf,
    summary: Mutex<Summary>,
}

impl TestRun {
    /// Installs the tools of the selected steps. If a step's tools aren't available, it goes
    /// straight into the summary as not run.
    fn prepare(root: &Path, mut selection: Selection) -> Result<Self> {
        let steps = &selection.steps;
        let needs: Vec<_> = steps.iter().map(|step| (step.needs)()).collect();
        let (mut toolbox, obstacles) =
            prerequisites::install_for_tasks(root, &needs, |index, reason| {
                for line in reason.lines() {
                    println!("[{}] can't run. {line}", steps[index].name);
                }
            })?;
        if selection.is_thorough {
            toolbox.set_variable("KVORUM_SWEEPS", "full");
        }

        let mut summary = Summary::default();
        for (step, obstacle) in steps.iter().zip(obstacles) {
            if let Some(reason) = obstacle {
                summary.record(step, Outcome::NotRun(reason));
            }
        }

        // Rebuild `dist/` even if the user didn't ask, or we'd test an old version of the app.
        let needs_bundle =
            steps.iter().any(|step| step.lane == Lane::Browser && summary.outcome(step).is_none());
        if needs_bundle && is_release_outdated(&toolbox)? {
            selection.steps.push(&BUNDLE);
        }

        let log_folder = toolbox.target_folder()?.join("test-logs");
        Ok(Self { toolbox, selection, log_folder, summary: Mutex::new(summary) })
    }

    fn summary(&self) -> MutexGuard<'_, Summary> {
        self.summary.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs every selected step, scheduled to keep two cores busy.
    fn run_selected_steps(&self) {
        thread::scope(|scope| {
            scope.spawn(|| self.run_lane(Lane::App));
            self.run_lane(Lane::First);

            scope.spawn(|| self.run_lane(Lane::Waiting));
            self.run_lane(Lane::Native);
        });
        self.run_lane(Lane::Browser);
        self.run_lane(Lane::Last);
    }

    /// Runs a lane's selected steps, one at a time, and records their outcomes.
    fn run_lane(&self, lane: Lane) {
        for step in STEPS.iter().filter(|step| step.lane == lane) {
            // A step already has an outcome if its tools couldn't be installed.
            if self.selection.includes(step) && self.summary().outcome(step).is_none() {
                let outcome = self.run_and_report(step);
                self.summary().record(step, outcome);
            }
        }
    }

    /// Runs a step unless one of its inputs is missing, and prints when it starts and ends.
    fn run_and_report(&self, step: &'static Step) -> Outcome {
        if step.lane == Lane::Browser && self.has_bundle_failed() {
            return Outcome::NotRun("The `bundle` step must succeed first.".to_owned());
        }

        let log = match StepLog::create(step.name, &self.log_folder) {
            Ok(log) => log,
            Err(error) => return Outcome::Failed(format!("{error:#}")),
        };
        log.print(step.description);

        let filters = &self.selection.filters;
        let mut job = Job { toolbox: &self.toolbox, compiler: self.compiler(), filters, log };
        let started = Instant::now();
        let result = (step.run)(&mut job);
        let seconds = started.elapsed().as_secs_f64();

        match result {
            Ok(()) => {
                job.log.print(&format!("passed in {seconds:.0} s"));
                Outcome::Passed { tests: job.log.passed_tests(), seconds }
            }
            Err(error) if error.is::<DownloadFailed>() => Outcome::NotRun(error.to_string()),
            Err(error) => {
                job.log.print(&format!("failed after {seconds:.0} s"));
                Outcome::Failed(job.log.failure_report(&error))
            }
        }
    }

    /// Whether the app had to be rebuilt, but the build failed or couldn't start.
    fn has_bundle_failed(&self) -> bool {
        matches!(self.summary().outcome(&BUNDLE), Some(Outcome::Failed(_) | Outcome::NotRun(_)))
    }

    /// Someone who runs only the main tests shouldn't have to wait for Clippy. In CI, the extended
    /// tests come next, and they would have to compile the same crates again.
    fn compiler(&self) -> Compiler {
        let is_main_only = self.selection.steps.iter().all(|step| step.suite == Suite::Main);
        if is_main_only && !is_ci() { Compiler::Rustc } else { Compiler::Clippy }
    }
}
