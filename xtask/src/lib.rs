//! Kvorum's development tasks, run as `cargo xtask COMMAND`: they install missing tools, announce
//! their steps, and leave the work to cargo and a browser.
//!
//! They are compiled into a folder of their own (the profile `chores`), so that they never wait for
//! another build. Nothing happens until this package is compiled, so work that needs large
//! libraries is left to tools that are built on demand (`tools/own.rs`). The public items are for
//! one of them, `xtask/release`.
#![cfg(any(unix, windows))]

mod bench;
pub mod build;
mod bundle;
mod class;
pub mod cli;
pub mod code;
pub mod content;
mod etcd;
mod fuzz;
pub mod installed;
mod monkey;
mod mutations;
mod output_prefix;
pub mod postprocess;
mod screenshots;
mod serve;
mod steps;
mod test;
pub mod tools;
mod watcher;
mod windows;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};

/// Prints the error of a task with its causes.
pub fn exit_code(result: Result<()>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    let reasons: Vec<_> = error.chain().map(ToString::to_string).collect();
    eprintln!("error: {}", reasons.join("\n  because: "));
    ExitCode::FAILURE
}

/// The repository's root. It is looked up at run time, because clones may share one build.
pub fn repository() -> Result<PathBuf> {
    let package = std::env::var_os("CARGO_MANIFEST_DIR");
    let package = package.map_or_else(|| env!("CARGO_MANIFEST_DIR").into(), PathBuf::from);
    let root = package.ancestors().find(|folder| folder.join("Trunk.toml").exists());
    root.map(Path::to_owned).context("Trunk.toml is missing.")
}
