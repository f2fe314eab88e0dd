//! The step `clippy`.

use anyhow::{Result, ensure};

use super::commands::{self, Compiler};
use super::log::StepLog;
use super::sets::Set;
use super::step::Step;
use super::targets::{self, Target};
use crate::tools::browser::DOWNLOADER;
use crate::tools::{Toolbox, rust};

/// Compiles every target with Clippy, including the benchmarks, and fails on warnings.
pub(super) fn lint(toolbox: &Toolbox, targets: &[Target], log: &mut StepLog) -> Result<()> {
    if !rust::has_pinned_clippy() {
        println!(
            "Warnings won't fail this step because your Clippy version doesn't match Rust {}.",
            env!("CARGO_PKG_RUST_VERSION")
        );
        let mut command = toolbox.cargo(&["clippy", "--locked", "--workspace", "--all-targets"])?;
        return log.run(command.arg("--").args(rust::lint_level()));
    }
    let mut builds = vec![commands::test_chores(toolbox)?];
    for set in [Set::Playground, Set::Extended] {
        let is_native = |it: &&Target| !matches!(it.step, Some(Step::Chores | Step::Wasm));
        let mut command = commands::test(toolbox, set, Compiler::Clippy)?;
        command
            .args(targets::arguments(targets.iter().filter(is_native).filter(|it| it.set == set)));
        builds.push(command);
    }
    let mut downloader = commands::test_downloader(toolbox)?;
    downloader.args(["--bin", DOWNLOADER]);
    builds.push(downloader);
    for command in &mut builds {
        command.arg("--no-run");
    }
    builds.extend([commands::examples(toolbox)?, commands::untested_tools(toolbox)?]);
    // Cargo prints this summary for each target with warnings, even for a cached one.
    let is_summary = |line: &String| line.starts_with("warning: `") && line.contains(" generated ");
    let mut has_warnings = false;
    for mut command in builds {
        has_warnings |= log.output(&mut command)?.iter().any(is_summary);
    }
    ensure!(!has_warnings, "Clippy reported warnings.");
    Ok(())
}
