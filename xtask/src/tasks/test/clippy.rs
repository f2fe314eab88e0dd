//! The `clippy` step. It lints by compiling the tests with Clippy, so that the steps that follow
//! can reuse the build.

use std::process::Command;

use anyhow::{Result, ensure};

use super::commands::{self, Compiler};
use super::log::StepLog;
use super::sets::Set;
use super::step::Step;
use super::targets::{self, Target};
use crate::tools::browser::DRIVER_DOWNLOADER;
use crate::tools::{Toolbox, rust};

/// Compiles every target with Clippy, including the benchmarks, and fails on warnings.
pub(super) fn lint(toolbox: &Toolbox, targets: &[Target], log: &mut StepLog) -> Result<()> {
    if !rust::has_pinned_clippy() {
        println!(
            "Warnings won't fail this step because your Clippy version doesn't match Rust {}.",
            env!("CARGO_PKG_RUST_VERSION")
        );
        let mut command = toolbox.cargo(&["clippy", "--locked", "--workspace", "--all-targets"])?;
        return log.run(command.arg("--").args(rust::lint_level_arguments()));
    }

    let mut has_warnings = false;
    for mut command in build_commands(toolbox, targets)? {
        if log.output(&mut command)?.iter().any(|line| is_warning_summary(line)) {
            has_warnings = true;
        }
    }
    ensure!(!has_warnings, "Clippy reported warnings.");
    Ok(())
}

/// Returns the commands that together compile every native target without running any tests.
fn build_commands(toolbox: &Toolbox, targets: &[Target]) -> Result<Vec<Command>> {
    let mut builds = vec![commands::test_xtask(toolbox)?];
    for set in [Set::Playground, Set::Extended] {
        let native_targets = targets.iter().filter(|target| {
            target.set == set && !matches!(target.step, Some(Step::Xtask | Step::Wasm))
        });
        let mut command = commands::test(toolbox, set, Compiler::Clippy)?;
        command.args(targets::cargo_arguments(native_targets));
        builds.push(command);
    }

    let mut downloader = commands::test_downloader(toolbox)?;
    downloader.args(["--bin", DRIVER_DOWNLOADER]);
    builds.push(downloader);

    // All the commands so far are `cargo test`, and the remaining two are `cargo build`.
    for command in &mut builds {
        command.arg("--no-run");
    }
    builds.extend([commands::build_examples(toolbox)?, commands::build_untested_tools(toolbox)?]);
    Ok(builds)
}

/// Whether this is the line that Cargo prints for each target with warnings, even a cached one.
fn is_warning_summary(line: &str) -> bool {
    line.starts_with("warning: `") && line.contains(" generated ")
}
