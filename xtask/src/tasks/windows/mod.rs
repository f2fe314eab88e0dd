//! `cargo xtask windows` builds the CLI for Windows, runs it under Wine, and compares its behavior
//! with that of the Linux build.
//!
//! Each binary gets its own copy of the input files under `target/windows`. The two must exit with
//! the same status, print the same text apart from the direction of slashes, and write the same
//! files.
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

use self::cases::{COMMANDS, SERVERS, UNSUPPORTED_COMMANDS};
use self::wine::Wine;
use crate::install_check::{ServerProcess, http_get};
use crate::output::steps::Steps;
use crate::tools::prerequisites::{self, WINDOWS_LINKER};
use crate::tools::{Toolbox, WINDOWS_TARGET, run as run_command, rust};

/// How much of each output to show when the two differ.
const MAX_EXCERPT_LINES: usize = 10;

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Compare against this Linux binary instead of building one
    #[arg(long, value_name = "FILE")]
    linux: Option<PathBuf>,
    /// Run the server's tests under Wine instead of comparing the two binaries
    #[arg(long, conflicts_with = "linux")]
    server_tests: bool,
}

/// Returns the command that lints the CLI and xtask for Windows, with an optional Cargo flag for
/// the features. It doesn't link anything, so it needs only the [`WINDOWS_TARGET`] target.
pub(crate) fn clippy_command(toolbox: &Toolbox, features: Option<&str>) -> Result<Command> {
    let mut command =
        toolbox.cargo(&["clippy", "--locked", "--target", WINDOWS_TARGET, "--no-deps"])?;
    let tools = ["xtask", "xtask-meter", "xtask-release", "xtask-wasm"];
    for package in ["kvorum", "kvorum-cli", "kvorum-lab"].into_iter().chain(tools) {
        command.args(["--package", package]);
    }
    command.args(features).arg("--").args(rust::lint_level_arguments());
    Ok(command)
}

pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    ensure!(
        cfg!(target_os = "linux"),
        "This task only runs on Linux because it uses Wine and the Linux binary."
    );

    let prebuilt_linux = options.linux.as_deref().map(find_binary).transpose()?;
    let toolbox = prerequisites::install_for_wine(root)?;
    let folder = toolbox.target_folder()?.join("windows");
    if options.server_tests {
        return test_server(&toolbox, &folder);
    }

    let steps = Steps::new(if prebuilt_linux.is_some() { 4 } else { 5 });
    steps.run("lint for Windows", || run_command(&mut clippy_command(&toolbox, None)?))?;
    let windows = steps.run("build for Windows", || build(&toolbox, Some(WINDOWS_TARGET)))?;
    let linux = match prebuilt_linux {
        Some(program) => program,
        None => steps.run("build for Linux", || build(&toolbox, None))?,
    };

    let wine = steps.run("start Wine", || Wine::start(&folder))?;
    steps.run("run both binaries and compare the results", || {
        let linux = Runner::new(root, linux, None, folder.join("on-linux"))?;
        let windows = Runner::new(root, windows, Some(&wine), folder.join("on-wine"))?;
        compare_commands(&linux, &windows)?;
        compare_servers(&linux, &windows)?;
        check_unsupported_commands(&windows)?;
        compare_files(&linux.folder, &windows.folder)
    })?;
    steps.finish();
    Ok(())
}

fn find_binary(file: &Path) -> Result<PathBuf> {
    fs::canonicalize(file).with_context(|| format!("Couldn't find the binary {}.", file.display()))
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

/// Builds `kvorum` in the dev profile and returns its path. `target` is the Windows target, or
/// `None` to build for Linux.
fn build(toolbox: &Toolbox, target: Option<&str>) -> Result<PathBuf> {
    let mut command = toolbox.cargo(&["build", "--locked", "--package", "kvorum"])?;
    command.args(["--bin", "kvorum"]).args(target.map(|target| format!("--target={target}")));
    run_command(&mut command)?;
    Ok(match target {
        Some(target) => toolbox.target_folder()?.join(target).join("debug/kvorum.exe"),
        None => toolbox.target_folder()?.join("debug/kvorum"),
    })
}

/// One of the two binaries, with its working folder.
struct Runner<'a> {
    program: PathBuf,
    wine: Option<&'a Wine>,
    folder: PathBuf,
}

impl<'a> Runner<'a> {
    /// Creates a runner whose working folder contains nothing but the input files.
    fn new(root: &Path, program: PathBuf, wine: Option<&'a Wine>, folder: PathBuf) -> Result<Self> {
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        cases::write_inputs(root, &folder)?;
        Ok(Self { program, wine, folder })
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = match self.wine {
            Some(wine) => wine.command(&self.program),
            None => Command::new(&self.program),
        };
        command.args(arguments.split(' ')).current_dir(&self.folder).stdin(Stdio::null());
        command
    }

    /// Runs a command and returns its output followed by its exit status. Backslashes are replaced
    /// with slashes, so that paths look the same on both systems.
    fn transcript(&self, arguments: &str) -> Result<String> {
        let output = self.command(arguments).output().context("Couldn't start the binary.")?;
        let text = String::from_utf8([output.stdout, output.stderr].concat())?;
        Ok(format!("{}{}", text.replace('\\', "/"), output.status))
    }

    /// Starts a server, requests each of `paths`, and returns the responses without the headers
    /// that depend on the time.
    fn responses(&self, arguments: &str, paths: &[&str]) -> Result<String> {
        let mut server = ServerProcess(self.command(arguments).stdout(Stdio::piped()).spawn()?);
        let stdout = server.0.stdout.take().context("Couldn't capture the server's output.")?;

        // Keep the pipe open until we're done, because the server can't print to a closed one.
        let mut lines = BufReader::new(stdout).lines();
        let host = lines.by_ref().map_while(Result::ok).find_map(|line| parse_host(&line));
        let host =
            host.with_context(|| format!("`kvorum {arguments}` didn't print an address."))?;

        let responses =
            paths.iter().map(|path| http_get(&host, path)).collect::<Result<String>>()?;
        Ok(responses.split_inclusive('\n').filter(|line| !is_time_dependent_header(line)).collect())
    }
}

/// Extracts the host and port from the first `http://` URL in a line.
fn parse_host(line: &str) -> Option<String> {
    let (_, address) = line.split_once("http://")?;
    address.split('/').next().map(str::to_owned)
}

fn is_time_dependent_header(line: &str) -> bool {
    ["date:", "last-modified:", "etag:"].iter().any(|name| line.starts_with(name))
}

fn compare_commands(linux: &Runner, windows: &Runner) -> Result<()> {
    COMMANDS.iter().try_for_each(|(arguments, expected)| {
        compare(arguments, expected, &linux.transcript(arguments)?, &windows.transcript(arguments)?)
    })
}

fn compare_servers(linux: &Runner, windows: &Runner) -> Result<()> {
    for (arguments, paths, expected) in SERVERS {
        let on_linux = linux.responses(arguments, paths)?;
        let on_windows = windows.responses(arguments, paths)?;
        compare(arguments, expected, &on_linux, &on_windows)?;
    }
    Ok(())
}

/// Checks that the two outputs are equal and contain every `expected` string. Equality alone isn't
/// enough, because a command could fail in the same way on both systems.
fn compare(arguments: &str, expected: &[&str], linux: &str, windows: &str) -> Result<()> {
    if let Some(missing) = expected.iter().find(|text| !linux.contains(**text)) {
        bail!("On Linux, the output of `kvorum {arguments}` doesn't contain `{missing}`:\n{linux}");
    }

    if linux != windows {
        let equal_lines = linux.lines().zip(windows.lines()).take_while(|(a, b)| a == b).count();
        let excerpt = |text: &str| {
            text.lines().skip(equal_lines).take(MAX_EXCERPT_LINES).collect::<Vec<_>>().join("\n")
        };
        bail!(
            "The output of `kvorum {arguments}` first differs at line {}.\nLinux:\n{}\nWine:\n{}",
            equal_lines + 1,
            excerpt(linux),
            excerpt(windows)
        );
    }

    println!("  same: kvorum {arguments}");
    for line in linux.lines().filter(|line| line.starts_with("digest")) {
        println!("    {line}");
    }
    Ok(())
}

/// Checks that each command that Windows doesn't support fails with a suggestion to use WSL.
fn check_unsupported_commands(windows: &Runner) -> Result<()> {
    for arguments in UNSUPPORTED_COMMANDS {
        let transcript = windows.transcript(arguments)?;
        let lines: Vec<_> = transcript.lines().collect();
        ensure!(
            matches!(lines[..], [sentence, "exit status: 2"] if sentence.contains("WSL")),
            "Expected `kvorum {arguments}` to print one line mentioning WSL and exit with status \
             2, but got:\n{transcript}"
        );
        println!("  suggests WSL: kvorum {arguments}");
    }
    Ok(())
}

/// Checks that the two working folders contain exactly the same files.
fn compare_files(linux: &Path, windows: &Path) -> Result<()> {
    let expected = read_files(linux, linux)?;
    let actual = read_files(windows, windows)?;

    let mut names = expected.keys().chain(actual.keys());
    if let Some(name) = names.find(|name| expected.get(*name) != actual.get(*name)) {
        bail!("{} differs from {}.", windows.join(name).display(), linux.join(name).display());
    }
    println!("  same: all {} files in the working folders", expected.len());
    Ok(())
}

/// Reads every file under `folder`, keyed by its path relative to `base`.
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
    fn equal_outputs_with_the_expected_text_pass() {
        compare("run", &["ok"], "a\nok", "a\nok").unwrap();
    }

    #[test]
    fn different_outputs_are_reported_from_the_first_line_that_differs() {
        let error = compare("run", &["ok"], "ok\ndigest 1", "ok\ndigest 2").unwrap_err();

        assert!(error.to_string().contains("line 2.\nLinux:\ndigest 1\nWine:\ndigest 2"));
    }

    #[test]
    fn equal_outputs_without_the_expected_text_fail() {
        let error = compare("run", &["ok"], "no such file", "no such file").unwrap_err();

        assert!(error.to_string().contains("doesn't contain `ok`"));
    }
}
