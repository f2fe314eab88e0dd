//! The tools of this workspace that need large libraries. Each is built when a task first needs it.

use std::env::consts::EXE_SUFFIX;
use std::process::Command;

use anyhow::Result;

use super::{Toolbox, draft};
use crate::output::prefix::{PrefixedOutput, Verbosity};

/// The packages of the profile `chores`. Every command selects them all, so that their common
/// libraries have the same features, and are compiled once.
pub(crate) const PACKAGES: [&str; 4] = ["xtask", "xtask-wasm", "xtask-release", "bindgen-tools"];

/// `cargo build` or `cargo test` for those packages.
pub(crate) fn cargo(toolbox: &Toolbox, verb: &str) -> Result<Command> {
    let mut command = toolbox.cargo(&[verb, "--locked", "--profile", "chores"])?;
    command.args(PACKAGES.map(|name| format!("--package={name}"))).args(draft::argument(toolbox)?);
    Ok(command)
}

#[derive(Clone, Copy)]
pub(crate) enum OwnTool {
    /// `xtask/wasm` binds the page, and meters the engine.
    Wasm,
    /// `xtask/release` does what only a release needs.
    Release,
}

impl OwnTool {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Wasm => "xtask-wasm",
            Self::Release => "xtask-release",
        }
    }

    /// Brings the tool up to date.
    pub(crate) fn build(self, toolbox: &Toolbox) -> Result<()> {
        let mut command = cargo(toolbox, "build")?;
        PrefixedOutput::of("tools").run(command.args(["--bin", self.name()]), Verbosity::Progress)
    }

    /// Builds the tool, and returns the command that starts it.
    pub(crate) fn command(self, toolbox: &Toolbox) -> Result<Command> {
        self.build(toolbox)?;
        let file = toolbox.target()?.join(format!("chores/{}{EXE_SUFFIX}", self.name()));
        let mut command = toolbox.command(&file.to_string_lossy())?;
        // See `crate::repository`.
        command.env("CARGO_MANIFEST_DIR", toolbox.root());
        Ok(command)
    }
}
