//! The `clippy` step. It lints by compiling the tests with Clippy, so that the steps that follow
//! can reuse the build.

use std::process::Command;

use anyhow::{Result, ensure};

use super::commands::{self, Compiler};
use super::job::Job;
use super::log::StepLog;
use super::sets::Set;
use crate::tasks::windows;
use crate::tools::{Toolbox, rust};

/// Compiles the targets with Clippy, including the benchmarks, and fails on warnings.
pub(super) fn lint(job: &mut Job<'_>) -> Result<()> {
    if !rust::has_pinned_clippy() {
        println!(
            "Warnings won't fail this step because your Clippy version doesn't match Rust {}.",
            env!("CARGO_PKG_RUST_VERSION")
        );
        let mut command =
            job.toolbox.cargo(&["clippy", "--locked", "--workspace", "--all-targets"])?;
        return job.log.run(command.arg("--").args(rust::lint_level_arguments()));
    }

    for mut command in build_commands(job.toolbox)? {
        job.log.run(&mut command)?;
    }
    reject_warnings(&job.log)
}

pub(super) fn lint_for_windows(job: &mut Job<'_>) -> Result<()> {
    job.log.run(&mut windows::clippy_command(job.toolbox, None)?)?;
    // `cargo xtask class` builds its server without the default features.
    job.log.run(&mut windows::clippy_command(job.toolbox, Some("--no-default-features"))?)
}

/// Fails if anything that a step compiled has warnings. Other versions of Rust than the pinned one
/// have other lints, so their warnings are allowed.
pub(super) fn reject_warnings(log: &StepLog) -> Result<()> {
    ensure!(!log.has_warnings() || !rust::has_pinned_clippy(), "Clippy reported warnings.");
    Ok(())
}

/// Returns the commands that together compile every native target without running any tests.
fn build_commands(toolbox: &Toolbox) -> Result<Vec<Command>> {
    let mut builds = vec![commands::test_xtask(toolbox)?];
    for set in [Set::App, Set::Core, Set::Crates, Set::Commands] {
        builds.push(commands::test(toolbox, set, Compiler::Clippy)?);
    }

    // Cargo leaves out the targets that say `test = false`, unless they're named.
    let mut named_targets = commands::test_extended(toolbox)?;
    named_targets.args(["--test=*", "--bench=*"]);
    builds.push(named_targets);

    for command in &mut builds {
        command.arg("--no-run");
    }
    builds.push(commands::build_examples_and_js_engine(toolbox)?);
    builds.push(commands::build_untested_tools(toolbox)?);
    Ok(builds)
}
