//! `cargo xtask test` tests the playground with only Rust and Chrome, and
//! `cargo xtask test extended` has all other checks. With other words it runs only some steps and
//! tests (`selection.rs`), and installs and builds only what these need.
//!
//! # Design
//!
//! A step that fails, or lacks a tool, stops no other step. The page is built while everything
//! native runs, and the end-to-end tests come last, because they need both. Clippy compiles the
//! packages for the extended tests, so that one compilation also lints. A target fails if some of
//! its tests did not run (`tally.rs`). A step's output goes into a file, from which the last lines
//! quote each failure (`log.rs`).

#![expect(
    clippy::disallowed_methods,
    reason = "how long a step took is for people, and decides nothing"
)]

mod clippy;
pub(crate) mod commands;
mod failures;
mod go;
#[cfg(test)]
mod left_out;
mod linters;
mod log;
mod selection;
mod sets;
mod standard_tools;
mod step;
mod summary;
mod tally;
mod targets;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use std::{env, thread};

use anyhow::{Result, ensure};

use self::commands::Compiler;
use self::log::StepLog;
use self::selection::{Part, Selection};
use self::sets::Set;
use self::step::{IGNORED, IgnoredTests, Step};
use self::summary::{Outcome, Summary};
use self::tally::Extent;
use self::targets::Target;
use crate::app::build::{is_outdated, release_page};
use crate::output::prefix::DownloadFailed;
use crate::tasks::{serve, windows};
use crate::tools::browser::{Browser, DOWNLOADER};
use crate::tools::{Toolbox, etcd_3_5, prerequisites};

pub(crate) use self::selection::list as list_of_steps;

pub(crate) fn run(root: &Path, words: &[String], skipped: &[String]) -> Result<()> {
    let started = Instant::now();
    let run = Run::begin(root, words, skipped)?;
    run.all();
    let summary = run.summary();
    println!("\nFinished in {:.0} s.", started.elapsed().as_secs_f64());
    if words.is_empty() {
        println!(
            "To run the linters, CLI tests, and other checks, use `cargo xtask test extended`."
        );
    }
    print!("{summary}");
    summary.verdict(is_ci(), if run.choice.is_thorough { "test thorough" } else { "test" })?;
    let filters = &run.choice.filters;
    ensure!(
        filters.is_empty() || summary.passed_tests() > 0,
        "No test names contain `{}`.",
        filters.join("` or `")
    );
    Ok(())
}

fn is_ci() -> bool {
    env::var("CI").is_ok_and(|value| !matches!(value.as_str(), "" | "0" | "false"))
}

/// One run of the tests.
struct Run {
    toolbox: Toolbox,
    choice: Selection,
    targets: Vec<Target>,
    /// The folder for the steps' output.
    logs: PathBuf,
    summary: Mutex<Summary>,
}

impl Run {
    /// Chooses the steps, and installs what they need.
    fn begin(root: &Path, words: &[String], skipped: &[String]) -> Result<Self> {
        let cargo = Toolbox::of(root, [].iter())?;
        let targets = targets::all(&cargo.metadata()?)?;
        let mut choice = Selection::new(words, &targets)?;
        choice.skip(skipped)?;
        let steps: Vec<Step> = choice.steps.keys().copied().collect();
        if !choice.filters.is_empty() {
            let names: Vec<_> = steps.iter().map(|step| step.name()).collect();
            let filters = choice.filters.join("` or `");
            println!("Looking for tests matching `{filters}` in these steps: {}", names.join(", "));
        }
        let needs: Vec<_> = steps.iter().map(|step| step.prerequisites()).collect();
        let (mut toolbox, obstacles) =
            prerequisites::meet_each(root, &needs, |index, sentences| {
                sentences
                    .lines()
                    .for_each(|line| println!("[{}] can't run. {line}", steps[index].name()));
            })?;
        if choice.is_thorough {
            toolbox.set_variable("KVORUM_SWEEPS", "full");
        }
        let not_run = steps
            .iter()
            .zip(obstacles)
            .filter_map(|(step, why)| Some((*step, Outcome::NotRun(why?))));
        let summary = Summary(not_run.collect());
        if steps.iter().any(|step| step.needs_page() && !summary.0.contains_key(step))
            && is_outdated(&cargo)?
        {
            choice.steps.insert(Step::Page, Part::All);
        }
        let logs = toolbox.target()?.join("test-logs");
        Ok(Self { toolbox, choice, targets, logs, summary: summary.into() })
    }

    fn summary(&self) -> MutexGuard<'_, Summary> {
        self.summary.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn all(&self) {
        // One core links the page while the other compiles and runs what needs no page.
        thread::scope(|scope| {
            scope.spawn(|| self.some(&[Step::Wasm, Step::Page]));
            self.some(&[
                Step::Playground,
                Step::Fmt,
                Step::Markup,
                Step::Deny,
                Step::Linters,
                Step::Vet,
                Step::Clippy,
            ]);
            // These tests mostly wait, so they need no core of their own.
            scope.spawn(|| self.some(&[Step::Etcd, Step::SecondEtcd, Step::Chores]));
            self.some(&[Step::Commands, Step::Processes, Step::Labs, Step::Outside, Step::Doc]);
        });
        self.some(&[Step::EndToEnd, Step::Engines, Step::Windows]);
        self.some(&[Step::WasmPack, Step::TrunkRelease]);
    }

    /// Runs the selected ones among `steps` that have their tools, one after another.
    fn some(&self, steps: &[Step]) {
        for (&step, part) in steps.iter().filter_map(|step| self.choice.steps.get_key_value(step)) {
            if !self.summary().0.contains_key(&step) {
                let outcome = self.outcome(step, part);
                self.summary().0.insert(step, outcome);
            }
        }
    }

    fn outcome(&self, step: Step, part: &Part) -> Outcome {
        if let Some(advice) = step.missing_variable() {
            return Outcome::NotRun(advice);
        }
        if step.needs_page()
            && matches!(
                self.summary().0.get(&Step::Page),
                Some(Outcome::Failed(_) | Outcome::NotRun(_))
            )
        {
            return Outcome::NotRun("The `bundle` step must succeed first.".to_owned());
        }
        let mut log = match StepLog::create(step, &self.logs) {
            Ok(log) => log,
            Err(error) => return Outcome::Failed(format!("{error:#}")),
        };
        log.say(step.about());
        let started = Instant::now();
        let result = self.step(step, part, &mut log);
        let seconds = started.elapsed().as_secs_f64();
        match result {
            Ok(tests) => {
                log.say(&format!("passed in {seconds:.0} s"));
                Outcome::Passed { tests, seconds }
            }
            Err(error) if error.is::<DownloadFailed>() => Outcome::NotRun(error.to_string()),
            Err(error) => {
                log.say(&format!("failed after {seconds:.0} s"));
                Outcome::Failed(log.report(&error))
            }
        }
    }

    /// Returns the number of tests that passed.
    fn step(&self, step: Step, part: &Part, log: &mut StepLog) -> Result<u64> {
        let toolbox = &self.toolbox;
        let targets: Vec<_> = match part {
            Part::All => self.targets.iter().filter(|target| target.step == Some(step)).collect(),
            Part::Only(targets) => targets.iter().collect(),
        };
        let check = |result: Result<()>| result.map(|()| 0);
        let of_targets = |log: &mut StepLog, mut command: Command| {
            self.tests(log, command.args(targets::arguments(targets.clone())), &targets)
        };
        match step {
            Step::Fmt => check(log.run(&mut toolbox.cargo(&["fmt", "--all", "--check"])?)),
            Step::Markup => check(log.run(&mut commands::check_markup(toolbox)?)),
            Step::Deny => check(log.run(&mut commands::deny(toolbox)?)),
            Step::Linters => check(linters::check(toolbox, log)),
            Step::Vet => check(go::lint(toolbox, log)),
            Step::Clippy => check(clippy::lint(toolbox, &self.targets, log)),
            Step::Doc => check(log.run(&mut commands::document(toolbox)?)),
            Step::Page => check(release_page(toolbox)),
            Step::Windows => {
                log.run(&mut windows::check(toolbox, None)?)?;
                // The features with which `cargo xtask class` builds its hub.
                check(log.run(&mut windows::check(toolbox, Some("--no-default-features"))?))
            }
            Step::Wasm => {
                log.say(&format!("using {}", Browser::found()?.chromium.display()));
                self.tests(log, &mut commands::in_browser(toolbox, serve::PROFILE)?, &targets)
            }
            Step::Playground | Step::Commands => {
                let set = if step == Step::Playground { Set::Playground } else { Set::Extended };
                self.build_examples(log, set)?;
                let mut command = self.cargo_test(set)?;
                match part {
                    // Without arguments, cargo takes the same targets, and adds the examples in the
                    // documentation.
                    Part::All => self.tests(log, command.arg("--no-fail-fast"), &targets),
                    Part::Only(_) => of_targets(log, command),
                }
            }
            Step::Processes | Step::Labs | Step::Outside => {
                let groups = IGNORED.iter().filter(|it| it.step == step);
                groups.map(|ignored| self.ignored_tests(log, ignored, &targets)).sum()
            }
            Step::Chores => {
                let (downloader, own): (Vec<_>, Vec<_>) =
                    targets.iter().partition(|it| it.name == DOWNLOADER);
                let runs = [
                    (commands::test_chores(toolbox)?, own),
                    (commands::test_downloader(toolbox)?, downloader),
                ];
                let chosen = runs.into_iter().filter(|(_, targets)| !targets.is_empty());
                chosen
                    .map(|(mut command, targets)| {
                        self.tests(log, command.args(targets::arguments(targets.clone())), &targets)
                    })
                    .sum()
            }
            Step::Etcd => {
                let mut command = commands::test_extended(toolbox)?;
                command.env("ETCD", toolbox.file("etcd")?).env("ETCDCTL", toolbox.file("etcdctl")?);
                of_targets(log, command)
            }
            Step::SecondEtcd => self.tests_with_etcd_3_5(log),
            Step::EndToEnd => of_targets(log, commands::end_to_end(toolbox)?),
            Step::Engines => of_targets(log, commands::in_other_engines(toolbox)?),
            Step::WasmPack => standard_tools::test_with_wasm_pack(toolbox, log),
            Step::TrunkRelease => standard_tools::release_with_trunk(toolbox, log),
        }
    }

    /// Builds the examples that the tests of a set start.
    fn build_examples(&self, log: &mut StepLog, set: Set) -> Result<()> {
        match set {
            Set::Playground => Ok(()),
            Set::Extended => log.run(&mut commands::examples(&self.toolbox)?),
        }
    }

    fn cargo_test(&self, set: Set) -> Result<Command> {
        // A newcomer need not wait for Clippy. In CI the extended set follows, which would have to
        // compile the same again.
        let is_alone =
            !is_ci() && self.choice.steps.keys().all(|it| it.set() == Some(Set::Playground));
        commands::test(
            &self.toolbox,
            set,
            if is_alone { Compiler::Rustc } else { Compiler::Clippy },
        )
    }

    /// Runs a `cargo test` with the user's filters. Without any, all tests of these targets have to
    /// run.
    fn tests(&self, log: &mut StepLog, command: &mut Command, targets: &[&Target]) -> Result<u64> {
        let filters = &self.choice.filters;
        let extent = if filters.is_empty() { Extent::All } else { Extent::Filtered };
        tally::run(log, command.arg("--").args(filters), targets.iter().copied(), extent)
    }

    /// Runs the tests that plain `cargo test` ignores for one reason.
    fn ignored_tests(
        &self,
        log: &mut StepLog,
        ignored: &IgnoredTests,
        targets: &[&Target],
    ) -> Result<u64> {
        let targets: Vec<_> = targets.iter().copied().filter(|it| it.set == ignored.set).collect();
        if targets.is_empty() {
            return Ok(0);
        }
        self.build_examples(log, ignored.set)?;
        let command = || {
            let mut command = self.cargo_test(ignored.set)?;
            command
                .args(targets::arguments(targets.iter().copied()))
                .args(["--no-fail-fast", "--"]);
            Ok(command)
        };
        let names = tally::ignored_tests(log, command, &self.choice.filters, ignored.reason)?;
        if names.is_empty() {
            ensure!(
                !self.choice.filters.is_empty(),
                "No tests are ignored with the reason `{}`.",
                ignored.reason
            );
            return Ok(0);
        }
        let passed = tally::run(
            log,
            command()?.args(["--ignored", "--exact"]).args(&names),
            [],
            Extent::Filtered,
        )?;
        ensure!(passed == names.len() as u64, "Only {passed} of {} tests ran.", names.len());
        Ok(passed)
    }

    /// Repeats the tests of what differs between versions of etcd: its API, its options, and its
    /// messages.
    fn tests_with_etcd_3_5(&self, log: &mut StepLog) -> Result<u64> {
        let mut command = commands::test_extended(&self.toolbox)?;
        command.env("ETCDCTL", self.toolbox.file("etcdctl")?);
        command.env("ETCD", etcd_3_5().file()?).args(["--test", "etcd", "--test", "store", "--"]);
        let filters = &self.choice.filters;
        if filters.is_empty() {
            command.args([
                "endpoints::a_read",
                "refusals::",
                "settings::",
                "api::",
                "hosts::",
                "restore::",
            ]);
        }
        let passed = tally::run(log, command.args(filters), [], Extent::Filtered)?;
        ensure!(passed > 0 || !filters.is_empty(), "No tests ran with etcd 3.5.");
        Ok(passed)
    }
}
