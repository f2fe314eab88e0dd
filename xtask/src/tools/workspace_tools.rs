//! Builds and runs the workspace's own tools. They need large libraries, so they're kept out of
//! xtask and built when a task first needs them.

use std::env::consts::EXE_SUFFIX;
use std::process::Command;

use anyhow::Result;

use super::{Toolbox, draft};
use crate::output::prefix::PrefixedOutput;

/// The packages that are built with the `chores` profile.
pub(crate) const PACKAGES: [&str; 5] =
    ["xtask", "xtask-wasm", "xtask-meter", "xtask-release", "bindgen-tools"];

/// Creates a `cargo build` or `cargo test` command for the workspace's tools. It always selects all
/// of them, so that the libraries they share get the same features and are compiled only once.
pub(crate) fn cargo(toolbox: &Toolbox, subcommand: &str) -> Result<Command> {
    let mut command = toolbox.cargo(&[subcommand, "--locked", "--profile", "chores"])?;
    command.args(PACKAGES.map(|name| format!("--package={name}")));
    command.args(draft::cargo_argument(toolbox)?);
    Ok(command)
}

#[derive(Clone, Copy)]
pub(crate) enum WorkspaceTool {
    /// `xtask/wasm`, which generates the app's bindings.
    Wasm,
    /// `xtask/meter`, which adds fuel metering to the JavaScript engine.
    Meter,
    /// `xtask/release`, which does the work that only a release needs.
    Release,
}

impl WorkspaceTool {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Wasm => "xtask-wasm",
            Self::Meter => "xtask-meter",
            Self::Release => "xtask-release",
        }
    }

    /// Builds the tool, unless it's up to date.
    pub(crate) fn build(self, toolbox: &Toolbox) -> Result<()> {
        let mut command = cargo(toolbox, "build")?;
        PrefixedOutput::new("tools").run(command.args(["--bin", self.name()]))
    }

    /// Builds the tool and returns a command that runs it.
    pub(crate) fn command(self, toolbox: &Toolbox) -> Result<Command> {
        self.build(toolbox)?;
        let file = toolbox.target_folder()?.join(format!("chores/{}{EXE_SUFFIX}", self.name()));
        let mut command = toolbox.command(&file.to_string_lossy())?;

        // The tool uses this variable to find the repository (see `crate::repository`).
        command.env("CARGO_MANIFEST_DIR", toolbox.root());
        Ok(command)
    }
}
