//! `cargo xtask test`: everything that must hold before a change lands. CI runs this and nothing else. With words it
//! runs only some steps and tests (`selection.rs`), and installs and builds only what these need.
//!
//! # Design
//!
//! The release page is built while everything native runs. The tests with `wasm-bindgen-test` follow the
//! page, whose libraries they share. The end-to-end tests come last, because they need the page and the hub. Clippy compiles the
//! packages for the tests, so that one compilation also lints; plain `cargo test` keeps its own copies of these
//! packages. A target fails if some of its tests did not run (`tally.rs`). The workflows in `.github/workflows` have
//! not run on GitHub yet.

pub(crate) mod commands;
mod go;
mod linters;
mod selection;
pub(crate) mod step;
mod tally;
mod targets;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use anyhow::{Result, anyhow, ensure};

use self::selection::{Part, Selection};
use self::step::Step;
use self::tally::Extent;
use self::targets::Target;
use crate::build::{is_outdated, release_page};
use crate::output_prefix::for_each_line;
use crate::steps::{Steps, both};
use crate::tools::{Toolbox, etcd_3_5, prerequisites, run as run_command};
use crate::{times, windows};

pub(crate) use self::selection::list as list_of_steps;

pub(crate) fn run(root: &Path, words: &[String]) -> Result<()> {
    if !words.is_empty() {
        return Run::begin(root, words)?.all();
    }
    let target = root.join("target");
    // A warm build folder saves most of the time.
    let is_cold = !target.join("debug/deps").exists();
    let seconds = times::of(|| Run::begin(root, words)?.all())?;
    times::note(&target, if is_cold { "test_s" } else { "test_again_s" }, seconds)
}

/// One run of the tests.
struct Run {
    steps: Steps,
    toolbox: Toolbox,
    choice: Selection,
    targets: Vec<Target>,
    /// The number of tests that passed so far.
    passed: AtomicU64,
}

impl Run {
    /// Chooses the steps, and installs what they need.
    fn begin(root: &Path, words: &[String]) -> Result<Self> {
        let cargo = Toolbox::of(root, [].iter())?;
        let targets = targets::all(&cargo.metadata()?)?;
        let mut choice = Selection::new(words, &targets)?;
        if choice.steps.keys().any(|step| step.needs_page()) && is_outdated(&cargo)? {
            choice.steps.insert(Step::Page, Part::All);
        }
        let steps = Steps::new(choice.steps.len() + 1);
        let toolbox =
            steps.run("tools", || prerequisites::to_test(root, choice.steps.keys().copied()))?;
        Ok(Self { steps, toolbox, choice, targets, passed: AtomicU64::new(0) })
    }

    fn all(self) -> Result<()> {
        const PAGE: [Step; 3] = [Step::Page, Step::Wasm, Step::Windows];
        // One core links the page while the other compiles and runs what needs no page.
        thread::scope(|scope| {
            let page = scope.spawn(|| self.some(&PAGE));
            let native = self.native();
            let page = page.join();
            both(native, page.unwrap_or_else(|_| Err(anyhow!("A step of the page panicked."))))
        })?;
        self.some(&[Step::EndToEnd, Step::Engines])?;
        let filters = &self.choice.filters;
        let has_match = filters.is_empty() || self.passed.load(Ordering::Relaxed) > 0;
        ensure!(has_match, "No test has `{}` in its name.", filters.join("` or `"));
        self.steps.finish();
        Ok(())
    }

    /// The steps that need no page. The etcd tests mostly wait, so they run in parallel without needing a core of their
    /// own.
    fn native(&self) -> Result<()> {
        self.some(&[Step::Fmt, Step::Deny, Step::Linters, Step::Clippy])?;
        thread::scope(|scope| {
            let etcd = scope.spawn(|| self.some(&[Step::Etcd]));
            let tests = self.some(&[Step::Native, Step::Chores]);
            let etcd = etcd.join();
            both(tests, etcd.unwrap_or_else(|_| Err(anyhow!("The etcd step panicked."))))
        })
    }

    /// Runs the selected ones among `steps`, one after another.
    fn some(&self, steps: &[Step]) -> Result<()> {
        let chosen = steps.iter().filter_map(|step| self.choice.steps.get_key_value(step));
        for (step, part) in chosen {
            self.steps.run(&step.title(), || self.step(*step, part))?;
        }
        Ok(())
    }

    fn step(&self, step: Step, part: &Part) -> Result<()> {
        let toolbox = &self.toolbox;
        match step {
            Step::Fmt => run_command(&mut toolbox.cargo(&["fmt", "--all", "--check"])?),
            Step::Deny => run_command(&mut commands::deny(toolbox)?),
            Step::Linters => linters::check(toolbox),
            Step::Clippy => self.lint().and_then(|()| go::lint(toolbox)),
            Step::Page => release_page(toolbox),
            Step::Wasm => self.tests(step, part, || commands::test_in_browser(toolbox)),
            // Tests with real processes may run beside it.
            Step::Windows => run_command(&mut windows::check(&toolbox.in_background())?),
            Step::Native => {
                if *part != Part::All || !self.choice.filters.is_empty() {
                    run_command(&mut commands::examples(toolbox)?)?;
                }
                self.tests(step, part, || commands::test(toolbox))
            }
            Step::Chores => self.tests(step, part, || commands::test_chores(toolbox)),
            Step::Etcd => {
                self.tests(step, part, || commands::with_etcd(toolbox))?;
                self.tests_with_etcd_3_5()
            }
            Step::EndToEnd => self.tests(step, part, || commands::end_to_end(toolbox)),
            Step::Engines => {
                let engines = || commands::in_other_engines(toolbox);
                let seconds = times::of(|| self.tests(step, part, engines))?;
                if self.choice.filters.is_empty() {
                    times::note(&toolbox.root().join("target"), "test_engines_s", seconds)?;
                }
                Ok(())
            }
        }
    }

    /// Repeats the tests of what differs between versions of etcd: its API, its options, and its messages.
    fn tests_with_etcd_3_5(&self) -> Result<()> {
        let Some(etcd) = etcd_3_5() else {
            println!("The tests are not repeated with etcd 3.5, which needs Debian.");
            return Ok(());
        };
        let mut command = commands::test(&self.toolbox)?;
        command.env("ETCD", etcd.file()?).args(["--test", "etcd", "--"]);
        let filters = &self.choice.filters;
        if filters.is_empty() {
            command.args(["endpoints::a_read", "refusals::", "settings::"]);
        }
        let passed = tally::run(command.args(filters), [], Extent::Filtered)?;
        ensure!(passed > 0 || !filters.is_empty(), "No test ran with etcd 3.5.");
        Ok(())
    }

    /// Compiles every target with Clippy, including the benchmarks, and fails on warnings.
    fn lint(&self) -> Result<()> {
        ensure!(
            commands::clippy(&self.toolbox)?.is_some(),
            "Clippy is missing: rustup component add clippy"
        );
        let others = self
            .targets
            .iter()
            .filter(|target| !matches!(target.step, Some(Step::Chores | Step::Wasm)));
        let mut workspace = commands::test(&self.toolbox)?;
        workspace.args(arguments(others)).arg("--no-run");
        let mut chores = commands::test_chores(&self.toolbox)?;
        chores.arg("--no-run");
        let lab = commands::lab_without_runtime(&self.toolbox)?;
        let mut warned = Vec::new();
        for mut command in [workspace, commands::examples(&self.toolbox)?, chores, lab] {
            for_each_line(&mut command, |line| {
                println!("{line}");
                // Cargo prints this summary for each target with warnings, even for a cached one.
                if line.starts_with("warning: `") && line.contains(" generated ") {
                    warned.push(line.to_owned());
                }
            })?;
        }
        ensure!(warned.is_empty(), "There are warnings:\n{}", warned.join("\n"));
        Ok(())
    }

    /// Runs the chosen tests of a step. `command` is a `cargo test` that names no targets yet.
    fn tests(&self, step: Step, part: &Part, command: impl Fn() -> Result<Command>) -> Result<()> {
        let targets: Vec<_> = match part {
            Part::All => self.targets.iter().filter(|target| target.step == Some(step)).collect(),
            Part::Only(targets) => targets.iter().collect(),
            // Without arguments, cargo takes the same targets for these two steps, and also runs the doctests.
        };
        let mut command = command()?;
        // For these steps, the command takes the same targets by itself, and adds the examples in the documentation.
        let is_implied = *part == Part::All && matches!(step, Step::Native | Step::Chores);
        if !is_implied && step != Step::Wasm {
            command.args(arguments(targets.iter().copied()));
        }
        let filters = &self.choice.filters;
        let extent = if filters.is_empty() { Extent::All } else { Extent::Filtered };
        let passed = tally::run(command.arg("--").args(filters), targets, extent)?;
        self.passed.fetch_add(passed, Ordering::Relaxed);
        Ok(())
    }
}

/// The arguments with which cargo chooses these targets.
fn arguments<'t>(targets: impl IntoIterator<Item = &'t Target>) -> Vec<String> {
    let arguments: BTreeSet<_> = targets.into_iter().map(Target::arguments).collect();
    arguments.into_iter().flatten().collect()
}
