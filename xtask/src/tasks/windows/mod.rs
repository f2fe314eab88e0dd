//! `cargo xtask windows`: builds the CLI for Windows, runs its commands under Wine, and compares
//! them with Linux.
//!
//! Both binaries get the same files, each in a folder of its own below `target/windows`. They must
//! end with the same status, print the same text and write the same files. Only the slashes in
//! their output may differ.
//!
//! With `--server-tests`, the task runs the server's own tests under Wine instead.

mod cases;
mod wine;

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

use self::cases::{CASES, REFUSED, SERVERS};
use self::wine::Wine;
use crate::install_check::{Server, http_get};
use crate::output::steps::Steps;
use crate::tools::prerequisites::{self, WINDOWS_LINKER};
use crate::tools::{Toolbox, WINDOWS_TARGET, run as run_command, rust};

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Compare against this Linux binary instead of building one
    #[arg(long, value_name = "FILE")]
    linux: Option<PathBuf>,
    /// Run the server's tests under Wine instead of comparing the two binaries
    #[arg(long, conflicts_with = "linux")]
    server_tests: bool,
}

/// Lints the CLI and the development tasks for Windows. It links nothing, so it needs only the
/// target [`WINDOWS_TARGET`].
pub(crate) fn check(toolbox: &Toolbox, features: Option<&str>) -> Result<Command> {
    let mut command =
        toolbox.cargo(&["clippy", "--locked", "--target", WINDOWS_TARGET, "--no-deps"])?;
    for package in ["kvorum", "kvorum-cli", "kvorum-lab", "xtask", "xtask-release", "xtask-wasm"] {
        command.args(["--package", package]);
    }
    command.args(features).arg("--").args(rust::lint_level());
    Ok(command)
}

pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    ensure!(
        cfg!(target_os = "linux"),
        "This task only runs on Linux because it uses Wine and the Linux binary."
    );
    let given = options.linux.as_ref().map(|file| {
        fs::canonicalize(file)
            .with_context(|| format!("Couldn't find the binary {}.", file.display()))
    });
    let given = given.transpose()?;
    let toolbox = prerequisites::to_run_wine(root)?;
    let folder = toolbox.target()?.join("windows");
    if options.server_tests {
        return test_server(&toolbox, &folder);
    }

    let steps = Steps::new(if given.is_some() { 4 } else { 5 });
    steps.run("lint for Windows", || run_command(&mut check(&toolbox, None)?))?;
    let windows = steps.run("build for Windows", || build(&toolbox, Some(WINDOWS_TARGET)))?;
    let linux = match given {
        Some(program) => program,
        None => steps.run("build for Linux", || build(&toolbox, None))?,
    };
    let wine = steps.run("start Wine", || Wine::start(&folder))?;
    steps.run("run both binaries and compare the results", || {
        let linux = Runner::new(root, linux, None, folder.join("on-linux"))?;
        let windows = Runner::new(root, windows, Some(&wine), folder.join("on-wine"))?;
        compare_commands(&linux, &windows)?;
        compare_servers(&linux, &windows)?;
        check_refusals(&windows)?;
        compare_files(&linux.folder, &windows.folder)
    })?;
    steps.finish();
    Ok(())
}

fn test_server(toolbox: &Toolbox, folder: &Path) -> Result<()> {
    let arguments =
        ["test", "--locked", "--package=kvorum-server", "--tests", "--target", WINDOWS_TARGET];
    let steps = Steps::new(3);

    // Build first, because Wine shuts down when it has been idle for two minutes.
    steps.run("build the server's tests for Windows", || {
        run_command(toolbox.cargo(&arguments)?.arg("--no-run"))
    })?;
    let wine = steps.run("start Wine", || Wine::start(folder))?;

    steps.run("run the server's tests under Wine", || {
        let mut cargo = toolbox.cargo(&arguments)?;
        wine.set_as_runner(&mut cargo);
        run_command(cargo.arg("--no-fail-fast"))
    })?;
    steps.finish();
    Ok(())
}

/// Builds the binary in the dev profile, and returns its file.
fn build(toolbox: &Toolbox, target: Option<&str>) -> Result<PathBuf> {
    let mut command = toolbox.cargo(&["build", "--locked", "--package", "kvorum"])?;
    command.args(["--bin", "kvorum"]).args(target.map(|target| format!("--target={target}")));
    run_command(&mut command)?;
    Ok(match target {
        Some(target) => toolbox.target()?.join(target).join("debug/kvorum.exe"),
        None => toolbox.target()?.join("debug/kvorum"),
    })
}

/// One of the two binaries, with its working folder.
struct Runner<'a> {
    program: PathBuf,
    wine: Option<&'a Wine>,
    folder: PathBuf,
}

impl<'a> Runner<'a> {
    fn new(root: &Path, program: PathBuf, wine: Option<&'a Wine>, folder: PathBuf) -> Result<Self> {
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        cases::write_inputs(root, &folder)?;
        Ok(Self { program, wine, folder })
    }

    fn command(&self, line: &str) -> Command {
        let mut command = match self.wine {
            Some(wine) => wine.command(&self.program),
            None => Command::new(&self.program),
        };
        command.args(line.split(' ')).current_dir(&self.folder).stdin(Stdio::null());
        command
    }

    /// Runs a command to its end, and returns its output followed by its exit status.
    fn transcript(&self, line: &str) -> Result<String> {
        let output = self.command(line).output().context("Couldn't start the binary.")?;
        let text = String::from_utf8([output.stdout, output.stderr].concat())?;
        Ok(format!("{}{}", text.replace('\\', "/"), output.status))
    }

    /// Starts a server, sends it requests, and returns the responses without their dates.
    fn responses(&self, line: &str, paths: &[&str]) -> Result<String> {
        let mut server = Server(self.command(line).stdout(Stdio::piped()).spawn()?);
        // The pipe stays open until the end, because a server can't print into a closed one.
        let mut lines = BufReader::new(
            server.0.stdout.take().context("Couldn't capture the server's output.")?,
        )
        .lines();
        let host = lines
            .by_ref()
            .map_while(Result::ok)
            .find_map(|line| Some(line.split_once("http://")?.1.split('/').next()?.to_owned()));
        let host = host.with_context(|| format!("`kvorum {line}` didn't print an address."))?;
        let responses =
            paths.iter().map(|path| http_get(&host, path)).collect::<Result<String>>()?;
        let is_dated = |line: &str| {
            ["date:", "last-modified:", "etag:"].iter().any(|name| line.starts_with(name))
        };
        Ok(responses.split_inclusive('\n').filter(|line| !is_dated(line)).collect())
    }
}

fn compare_commands(linux: &Runner, windows: &Runner) -> Result<()> {
    CASES.iter().try_for_each(|(line, expected)| {
        compare(line, expected, &linux.transcript(line)?, &windows.transcript(line)?)
    })
}

fn compare_servers(linux: &Runner, windows: &Runner) -> Result<()> {
    SERVERS.iter().try_for_each(|(line, paths, expected)| {
        compare(line, expected, &linux.responses(line, paths)?, &windows.responses(line, paths)?)
    })
}

/// Checks that both outputs are equal, and contain the `expected` texts: the same failure on both
/// systems must not pass.
fn compare(line: &str, expected: &[&str], linux: &str, windows: &str) -> Result<()> {
    if let Some(missing) = expected.iter().find(|text| !linux.contains(**text)) {
        bail!("On Linux, the output of `kvorum {line}` doesn't contain `{missing}`:\n{linux}");
    }
    if linux != windows {
        let equal = linux.lines().zip(windows.lines()).take_while(|(a, b)| a == b).count();
        let excerpt = |text: &str| text.lines().skip(equal).take(10).collect::<Vec<_>>().join("\n");
        let (number, linux, windows) = (equal + 1, excerpt(linux), excerpt(windows));
        bail!(
            "The output of `kvorum {line}` first differs at line \
             {number}.\nLinux:\n{linux}\nWine:\n{windows}"
        );
    }
    println!("  same: kvorum {line}");
    for line in linux.lines().filter(|line| line.starts_with("digest")) {
        println!("    {line}");
    }
    Ok(())
}

fn check_refusals(windows: &Runner) -> Result<()> {
    for line in REFUSED {
        let transcript = windows.transcript(line)?;
        let lines: Vec<_> = transcript.lines().collect();
        ensure!(
            matches!(lines[..], [sentence, "exit status: 2"] if sentence.contains("WSL")),
            "Expected `kvorum {line}` to print one line mentioning WSL and exit with status 2, \
             but got:\n{transcript}"
        );
        println!("  suggests WSL: kvorum {line}");
    }
    Ok(())
}

fn compare_files(linux: &Path, windows: &Path) -> Result<()> {
    let (expected, actual) = (read_files(linux, linux)?, read_files(windows, windows)?);
    let mut names = expected.keys().chain(actual.keys());
    if let Some(name) = names.find(|name| expected.get(*name) != actual.get(*name)) {
        bail!("{} differs from {}.", windows.join(name).display(), linux.join(name).display());
    }
    println!("  same: all {} files in the working folders", expected.len());
    Ok(())
}

/// The files below `folder`, by their paths relative to `base`.
fn read_files(base: &Path, folder: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(read_files(base, &path)?);
        } else {
            files.insert(path.strip_prefix(base)?.to_owned(), fs::read(&path)?);
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_must_be_equal_and_contain_the_expected_text() {
        assert!(compare("run", &["ok"], "a\nok", "a\nok").is_ok());
        let error = compare("run", &["ok"], "ok\ndigest 1", "ok\ndigest 2").unwrap_err();
        assert!(error.to_string().contains("line 2.\nLinux:\ndigest 1\nWine:\ndigest 2"));
        let error = compare("run", &["ok"], "no such file", "no such file").unwrap_err();
        assert!(error.to_string().contains("doesn't contain `ok`"));
    }
}
