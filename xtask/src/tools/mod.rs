//! The tools that build and test Kvorum, and the commands that run them. `catalog.rs` lists the
//! tools, each pinned to one version. A tool is found on the PATH or in this project's cache, or
//! installed there. `prerequisites.rs` says what each task needs.
//!
//! Downloads come from crates.io, npm, PyPI, Debian, conda-forge and a browser's maker only; Trunk,
//! which would download its own tools, runs with `--offline`.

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
    axe, cargo_deny, etcd, etcd_3_5, etcdctl, geckodriver, go, linters, stylelint_rules, wasm_pack,
    yew_fmt,
};
pub use self::catalog::{esbuild, wasm_opt};
pub use self::rust::WASM_TARGET;
pub(crate) use self::rust::WINDOWS_TARGET;
use self::tool::Tool;
use crate::output::prefix::command_line;

/// Runs commands in the repository with the tools first on the PATH.
#[derive(Clone)]
pub struct Toolbox {
    root: PathBuf,
    path: OsString,
    /// Further environment variables of all commands.
    variables: Vec<(&'static str, &'static str)>,
    is_in_background: bool,
    is_optimizing: bool,
}

impl Toolbox {
    /// A toolbox of installed tools.
    pub fn of<'a>(root: &Path, tools: impl Iterator<Item = &'a Tool>) -> Result<Self> {
        let path = env::var_os("PATH").unwrap_or_default();
        let mut toolbox = Self {
            root: root.to_owned(),
            path,
            variables: Vec::new(),
            is_in_background: false,
            is_optimizing: false,
        };
        for tool in tools {
            toolbox.add(tool.folder()?)?;
        }
        Ok(toolbox)
    }

    /// Puts a folder first on the PATH.
    fn add(&mut self, folder: Option<PathBuf>) -> Result<()> {
        self.path = env::join_paths(folder.into_iter().chain(env::split_paths(&self.path)))
            .context("A tool's path contains a character that isn't allowed in PATH.")?;
        Ok(())
    }

    pub(crate) fn set_variable(&mut self, name: &'static str, value: &'static str) {
        self.variables.push((name, value));
    }

    /// The same tools for another copy of the repository.
    pub(crate) fn beside(&self, root: PathBuf) -> Self {
        Self { root, ..self.clone() }
    }

    /// The same tools with a low priority, so that they slow down neither the browser nor a build
    /// that somebody waits for.
    pub fn in_background(&self) -> Self {
        Self { is_in_background: true, ..self.clone() }
    }

    /// The same tools for builds that are never a [`draft`].
    pub(crate) fn optimizing(&self) -> Self {
        Self { is_optimizing: true, ..self.clone() }
    }

    /// A command that runs in the repository, with the tools first on its PATH.
    pub fn command(&self, program: &str) -> Result<Command> {
        let file = self.file(program)?;
        let mut command =
            if self.is_in_background { low_priority(&file) } else { Command::new(file) };
        command.current_dir(&self.root).env("PATH", &self.path).envs(self.variables.clone());
        forget_outer_cargo(&mut command);
        proxy::bypass_for_loopback(&mut command);
        Ok(command)
    }

    /// The path of an executable on the toolbox's PATH.
    pub(crate) fn file(&self, program: &str) -> Result<PathBuf> {
        which::which_in(program, Some(&self.path), &self.root)
            .with_context(|| format!("Couldn't find {program} on your PATH."))
    }

    /// `cargo` with these arguments.
    pub fn cargo(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = self.command("cargo")?;
        command.args(arguments);
        Ok(command)
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The workspace's `cargo metadata`, as JSON.
    pub(crate) fn metadata(&self) -> Result<String> {
        let arguments = ["metadata", "--locked", "--no-deps", "--format-version", "1"];
        output(&mut self.cargo(&arguments)?)
    }

    /// The packages that cargo compiles with these arguments, as lines such as
    /// `serde v1.0.229 [alloc,std]`.
    #[cfg(test)]
    pub(crate) fn tree(
        &self,
        arguments: impl IntoIterator<Item: AsRef<std::ffi::OsStr>>,
    ) -> Result<std::collections::BTreeSet<String>> {
        let words = ["tree", "--locked", "--prefix=none", "--format={p} [{f}]"];
        let text = output(self.cargo(&words)?.args(arguments))?;
        let lines = text.lines().filter(|line| !line.is_empty());
        Ok(lines.map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
    }

    /// The folder into which cargo builds: `target`, or what the user has chosen.
    pub fn target(&self) -> Result<PathBuf> {
        self.folder("target_directory")
    }

    /// Cargo's folder for intermediate files, which CI keeps between runs. It is also `target` unless
    /// `build.build-dir` is set.
    pub fn intermediate(&self) -> Result<PathBuf> {
        self.folder("build_directory")
    }

    fn folder(&self, key: &str) -> Result<PathBuf> {
        let metadata: Value = serde_json::from_str(&self.metadata()?)?;
        let folder = metadata[key].as_str();
        folder.map(PathBuf::from).with_context(|| format!("`cargo metadata` didn't report {key}."))
    }
}

#[cfg(unix)]
fn low_priority(program: &Path) -> Command {
    let Ok(nice) = which::which("nice") else { return Command::new(program) };
    let mut command = Command::new(nice);
    command.args(["-n", "19"]).arg(program);
    command
}

#[cfg(windows)]
fn low_priority(program: &Path) -> Command {
    use std::os::windows::process::CommandExt;
    const BELOW_NORMAL_PRIORITY_CLASS: u32 = 0x4000;
    let mut command = Command::new(program);
    command.creation_flags(BELOW_NORMAL_PRIORITY_CLASS);
    command
}

/// Runs a command to its end, with inherited output.
pub fn run(command: &mut Command) -> Result<()> {
    let status =
        command.status().with_context(|| format!("Couldn't start `{}`.", command_line(command)))?;
    ensure!(status.success(), "`{}` failed ({status}).", command_line(command));
    Ok(())
}

/// Replaces this process with the command, so that killing this process ends the command.
#[cfg(unix)]
pub(crate) fn exec(command: &mut Command) -> Result<()> {
    use std::os::unix::process::CommandExt;
    Err(command.exec()).with_context(|| format!("Couldn't start `{}`.", command_line(command)))
}

#[cfg(not(unix))]
pub(crate) fn exec(command: &mut Command) -> Result<()> {
    run(command)
}

/// Runs a command to its end and returns its standard output; standard error is inherited.
pub fn output(command: &mut Command) -> Result<String> {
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

/// The words that a program prints if it starts and succeeds, as when it is asked for its version.
fn words_of(command: &mut Command) -> Vec<String> {
    let output =
        command.stdin(Stdio::null()).output().ok().filter(|output| output.status.success());
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    text.unwrap_or_default().split_whitespace().map(str::to_owned).collect()
}

/// Removes the environment of the cargo that started this process, so that a nested cargo sees the
/// same as in a terminal and rebuilds nothing.
fn forget_outer_cargo(command: &mut Command) {
    for name in ["CARGO", "CARGO_MANIFEST_DIR", "CARGO_MANIFEST_PATH", "CARGO_PRIMARY_PACKAGE"] {
        command.env_remove(name);
    }
    for (name, _) in env::vars_os() {
        if name.to_string_lossy().starts_with("CARGO_PKG_") {
            command.env_remove(name);
        }
    }
}

/// The output of a git command; `None` without git or its history.
pub fn git(root: &Path, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    command.args(arguments).current_dir(root).stderr(Stdio::null());
    let answer = command.output().ok().filter(|answer| answer.status.success())?;
    String::from_utf8(answer.stdout).ok().map(|text| text.trim().to_owned())
}
