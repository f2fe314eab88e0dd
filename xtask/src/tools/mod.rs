//! Finds, installs, and runs the tools that build and test Kvorum.
//!
//! `catalog.rs` lists the tools and their pinned versions, and `prerequisites.rs` says which ones
//! each task needs. A tool that isn't on the `PATH` is installed in Kvorum's cache. Tasks then run
//! their commands through a [`Toolbox`], which puts the right tools on the `PATH`.
//!
//! Downloads come only from crates.io, npm, PyPI, Debian, conda-forge, and the browser vendors.
//! Trunk runs with `--offline`, because it would otherwise download tools of its own.

pub(crate) mod bindgen;
pub(crate) mod browser;
mod catalog;
pub(crate) mod draft;
mod install;
pub(crate) mod other_browsers;
pub mod prerequisites;
mod proxy;
pub mod rust;
pub(crate) mod system;
mod tool;
pub(crate) mod workspace_tools;

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

pub(crate) use self::catalog::{
    axe, cargo_deny, eslint_packages, etcd, etcd_3_5, etcdctl, geckodriver, go, linters,
    oldest_trunk, stylelint_rules, wasm_pack, yew_fmt,
};
pub use self::catalog::{esbuild, wasm_opt};
pub use self::rust::WASM_TARGET;
pub(crate) use self::rust::WINDOWS_TARGET;
use self::tool::Tool;
use crate::output::prefix::command_line;

/// Creates commands that run in the repository, with a task's tools at the front of the `PATH`.
#[derive(Clone)]
pub struct Toolbox {
    root: PathBuf,
    /// The value of `PATH` for every command.
    path: OsString,
    /// Additional environment variables for every command.
    variables: Vec<(&'static str, &'static str)>,
    is_low_priority: bool,
    /// Whether to optimize builds that would otherwise be drafts.
    is_optimizing: bool,
}

impl Toolbox {
    /// Creates a toolbox with `tools`, which must be installed already.
    pub fn with_tools<'a>(root: &Path, tools: impl Iterator<Item = &'a Tool>) -> Result<Self> {
        let mut toolbox = Self::without_tools(root);
        for tool in tools {
            toolbox.prepend_to_path(tool.folder_for_path()?)?;
        }
        Ok(toolbox)
    }

    /// Creates a toolbox that uses only the programs on the user's own `PATH`.
    pub fn without_tools(root: &Path) -> Self {
        Self {
            root: root.to_owned(),
            path: env::var_os("PATH").unwrap_or_default(),
            variables: Vec::new(),
            is_low_priority: false,
            is_optimizing: false,
        }
    }

    fn prepend_to_path(&mut self, folder: Option<PathBuf>) -> Result<()> {
        self.path = env::join_paths(folder.into_iter().chain(env::split_paths(&self.path)))
            .context("A tool's path contains a character that isn't allowed in PATH.")?;
        Ok(())
    }

    /// Sets an environment variable for every command that's created from now on.
    pub(crate) fn set_variable(&mut self, name: &'static str, value: &'static str) {
        self.variables.push((name, value));
    }

    /// Returns a toolbox with the same tools for another copy of the repository.
    pub(crate) fn with_root(&self, root: PathBuf) -> Self {
        Self { root, ..self.clone() }
    }

    /// Returns a toolbox whose commands run at a low priority, so that they don't slow down the
    /// browser or a build that someone is waiting for.
    pub fn with_low_priority(&self) -> Self {
        Self { is_low_priority: true, ..self.clone() }
    }

    /// Returns a toolbox that always makes an optimized build rather than a [`draft`].
    pub(crate) fn without_drafts(&self) -> Self {
        Self { is_optimizing: true, ..self.clone() }
    }

    /// Creates a command that runs `program` in the repository's root with this toolbox's `PATH`.
    pub fn command(&self, program: &str) -> Result<Command> {
        let file = self.find_executable(program)?;
        let mut command =
            if self.is_low_priority { low_priority_command(&file) } else { Command::new(file) };

        command.current_dir(&self.root).env("PATH", &self.path).envs(self.variables.clone());
        remove_outer_cargo_variables(&mut command);
        proxy::bypass_for_loopback(&mut command);
        Ok(command)
    }

    /// Finds an executable on this toolbox's `PATH`.
    pub(crate) fn find_executable(&self, program: &str) -> Result<PathBuf> {
        which::which_in(program, Some(&self.path), &self.root)
            .with_context(|| format!("Couldn't find {program} on your PATH."))
    }

    pub fn cargo(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = self.command("cargo")?;
        command.args(arguments);
        Ok(command)
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the JSON that `cargo metadata` prints for the workspace's own packages.
    pub(crate) fn cargo_metadata(&self) -> Result<String> {
        let arguments = ["metadata", "--locked", "--no-deps", "--format-version", "1"];
        capture_output(&mut self.cargo(&arguments)?)
    }

    /// Lists the packages that Cargo would compile with these arguments, each with its features, as
    /// in `serde v1.0.229 [alloc,std]`.
    #[cfg(test)]
    pub(crate) fn dependency_tree(
        &self,
        arguments: impl IntoIterator<Item: AsRef<std::ffi::OsStr>>,
    ) -> Result<std::collections::BTreeSet<String>> {
        let tree_arguments = ["tree", "--locked", "--prefix=none", "--format={p} [{f}]"];
        let text = capture_output(self.cargo(&tree_arguments)?.args(arguments))?;
        let lines = text.lines().filter(|line| !line.is_empty());
        // Cargo marks a package with `(*)` if it has already been listed.
        Ok(lines.map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
    }

    /// Returns Cargo's output folder, which is `target` unless the user has chosen another.
    pub fn target_folder(&self) -> Result<PathBuf> {
        self.folder_from_metadata("target_directory")
    }

    /// Returns Cargo's folder for intermediate files, which CI keeps between runs. It's the same as
    /// the output folder unless `build.build-dir` is set.
    pub fn intermediate_folder(&self) -> Result<PathBuf> {
        self.folder_from_metadata("build_directory")
    }

    fn folder_from_metadata(&self, key: &str) -> Result<PathBuf> {
        let metadata: Value = serde_json::from_str(&self.cargo_metadata()?)?;
        let folder = metadata[key].as_str();
        folder.map(PathBuf::from).with_context(|| format!("`cargo metadata` didn't report {key}."))
    }
}

#[cfg(unix)]
fn low_priority_command(program: &Path) -> Command {
    const LOWEST_PRIORITY: &str = "19";

    let Ok(nice) = which::which("nice") else { return Command::new(program) };
    let mut command = Command::new(nice);
    command.args(["-n", LOWEST_PRIORITY]).arg(program);
    command
}

#[cfg(windows)]
fn low_priority_command(program: &Path) -> Command {
    use std::os::windows::process::CommandExt;
    const BELOW_NORMAL_PRIORITY_CLASS: u32 = 0x4000;

    let mut command = Command::new(program);
    command.creation_flags(BELOW_NORMAL_PRIORITY_CLASS);
    command
}

/// Runs a command to completion, letting it print to the terminal. It's an error if the command
/// fails.
pub fn run(command: &mut Command) -> Result<()> {
    let status =
        command.status().with_context(|| format!("Couldn't start `{}`.", command_line(command)))?;
    ensure!(status.success(), "`{}` failed ({status}).", command_line(command));
    Ok(())
}

/// Replaces this process with the command, so that killing this process ends the command. This
/// returns only if the command can't be started.
#[cfg(unix)]
pub(crate) fn exec(command: &mut Command) -> Result<()> {
    use std::os::unix::process::CommandExt;
    Err(command.exec()).with_context(|| format!("Couldn't start `{}`.", command_line(command)))
}

/// Runs the command as a child, because only Unix can replace a running process.
#[cfg(not(unix))]
pub(crate) fn exec(command: &mut Command) -> Result<()> {
    run(command)
}

/// Runs a command to completion and returns its standard output. Its standard error goes to the
/// terminal.
pub fn capture_output(command: &mut Command) -> Result<String> {
    let output = command
        .stderr(Stdio::inherit())
        .output()
        .with_context(|| format!("Couldn't start `{}`.", command_line(command)))?;

    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    if !output.status.success() {
        bail!("`{}` failed ({}).\n{text}", command_line(command), output.status);
    }
    Ok(text)
}

/// Runs a command such as `rustc --version` and splits its output into words. The result is empty
/// if the program is missing or fails.
fn output_words(command: &mut Command) -> Vec<String> {
    let Ok(output) = command.stdin(Stdio::null()).output() else { return Vec::new() };
    if !output.status.success() {
        return Vec::new();
    }
    String::from_utf8_lossy(&output.stdout).split_whitespace().map(str::to_owned).collect()
}

/// Removes the variables that Cargo set when it started xtask. Otherwise, a nested Cargo would see
/// a different environment than it does in a terminal, and might rebuild packages for no reason.
fn remove_outer_cargo_variables(command: &mut Command) {
    for name in ["CARGO", "CARGO_MANIFEST_DIR", "CARGO_MANIFEST_PATH", "CARGO_PRIMARY_PACKAGE"] {
        command.env_remove(name);
    }
    for (name, _) in env::vars_os() {
        if name.to_string_lossy().starts_with("CARGO_PKG_") {
            command.env_remove(name);
        }
    }
}

/// Runs Git in `root` and returns its trimmed output. Returns `None` if Git is missing or fails, as
/// it does in a copy of the source that has no history.
pub fn git_output(root: &Path, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    command.args(arguments).current_dir(root).stderr(Stdio::null());
    let output = command.output().ok().filter(|output| output.status.success())?;
    String::from_utf8(output.stdout).ok().map(|text| text.trim().to_owned())
}
