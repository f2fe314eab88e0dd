//! Runs commands and prints their output with a name in front of each line, so that you can tell
//! parallel commands apart.

use std::collections::VecDeque;
use std::fmt;
use std::io::{BufRead, BufReader, pipe};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// The most progress lines to print during one build.
const MAX_PROGRESS_REPORTS: usize = 10;
/// The most lines to show from the end of a failed command's output.
const MAX_TAIL_LINES: usize = 60;

/// What Cargo prints when it can't download a dependency.
const DOWNLOAD_ERRORS: [&str; 2] = ["error: failed to download", "error: failed to get `"];

/// Prints lines as `name: line`.
pub(crate) struct PrefixedOutput {
    name: String,
}

impl PrefixedOutput {
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned() }
    }

    pub(crate) fn print(&self, line: &str) {
        println!("{}: {line}", self.name);
    }

    /// Runs a command to completion, printing only Cargo's progress. If the command fails, this
    /// also prints the last lines of its output.
    pub(crate) fn run(&self, command: &mut Command) -> Result<()> {
        self.run_with_progress(command, |_, _| {})
    }

    /// Like [`Self::run`], but also calls `on_progress(compiled, total)` as Cargo's build advances.
    pub(crate) fn run_with_progress(
        &self,
        command: &mut Command,
        on_progress: impl Fn(usize, usize),
    ) -> Result<()> {
        force_progress_bar(command);

        let mut tail = VecDeque::new();
        let mut last_milestone = 0;
        let result = for_each_line(command, |line| {
            if let Some((compiled, total)) = parse_progress(line) {
                on_progress(compiled, total);
                let milestone = compiled * MAX_PROGRESS_REPORTS / total;
                if milestone > last_milestone {
                    last_milestone = milestone;
                    self.print(&format!("compiled {compiled} of {total}"));
                }
            }

            if tail.len() == MAX_TAIL_LINES {
                tail.pop_front();
            }
            tail.push_back(visible_text(line).to_owned());
        });

        // The output was hidden, but the user needs its last lines to see what went wrong.
        if result.is_err() {
            for line in &tail {
                self.print(line);
            }
        }
        result
    }
}

/// Makes Cargo print its progress bar even when its output is piped. The bar is the only place
/// where Cargo says how many units it has to compile.
pub(crate) fn force_progress_bar(command: &mut Command) -> &mut Command {
    command.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "80")
}

/// Returns the text after the last carriage return, which is all that a terminal would show.
pub(crate) fn visible_text(line: &str) -> &str {
    const ERASE_LINE: &str = "\x1b[K";
    line.rsplit('\r').next().unwrap_or_default().trim_start_matches(ERASE_LINE)
}

/// Parses the last Cargo progress bar in `line`. For `Building [==>  ] 45/230: boa_engine`, this
/// returns `(45, 230)`. The total is never zero, so it's safe to divide by.
pub(crate) fn parse_progress(line: &str) -> Option<(usize, usize)> {
    let (_, bar) = line.rsplit_once("Building [")?;
    let (_, counts) = bar.split_once("] ")?;
    let (compiled, after_slash) = counts.split_once('/')?;
    let total = after_slash.split(|character: char| !character.is_ascii_digit()).next()?;

    let compiled: usize = compiled.trim().parse().ok()?;
    let total: usize = total.parse().ok()?;
    (total > 0).then_some((compiled, total))
}

/// The error for a command that failed because Cargo couldn't download a dependency.
#[derive(Debug)]
pub(crate) struct DownloadFailed;

impl fmt::Display for DownloadFailed {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("Cargo couldn't download a dependency. Check your connection and try again.")
    }
}

impl std::error::Error for DownloadFailed {}

/// Runs a command to completion and calls `on_line` for each line that it prints. Standard output
/// and standard error share one pipe, so their lines stay in order.
pub(crate) fn for_each_line(command: &mut Command, mut on_line: impl FnMut(&str)) -> Result<()> {
    let (reader, stdout_writer) = pipe().context("Couldn't create a pipe.")?;
    let stderr_writer = stdout_writer.try_clone().context("Couldn't create a pipe.")?;
    let mut child = command
        .stdin(Stdio::null())
        .stdout(stdout_writer)
        .stderr(stderr_writer)
        .spawn()
        .with_context(|| format!("Couldn't start `{}`.", command_line(command)))?;

    // `command` still holds both writers. Unless we drop them, the reader never reaches the end.
    command.stdout(Stdio::null()).stderr(Stdio::null());

    let mut saw_download_error = false;
    for line in BufReader::new(reader).split(b'\n') {
        let line = line
            .with_context(|| format!("Couldn't read the output of `{}`.", command_line(command)))?;
        let line = String::from_utf8_lossy(&line);
        if DOWNLOAD_ERRORS.iter().any(|phrase| line.contains(phrase)) {
            saw_download_error = true;
        }
        on_line(line.trim_end());
    }

    let status = child
        .wait()
        .with_context(|| format!("Couldn't get the exit status of `{}`.", command_line(command)))?;
    if !status.success() && saw_download_error {
        return Err(DownloadFailed.into());
    }
    ensure!(status.success(), "`{}` failed ({status}).", command_line(command));
    Ok(())
}

/// Formats a command for an error message, as the program's file name followed by its arguments.
pub(crate) fn command_line(command: &Command) -> String {
    let program = Path::new(command.get_program()).file_name().unwrap_or_default();
    let words = [program].into_iter().chain(command.get_args());
    words.map(|word| word.to_string_lossy().into_owned()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[cfg(unix)]
    #[test]
    fn standard_output_and_error_stay_in_order() {
        let mut lines = Vec::new();
        let mut command = shell("echo one; echo two >&2; echo three");

        for_each_line(&mut command, |line| lines.push(line.to_owned())).unwrap();

        assert_eq!(lines, ["one", "two", "three"]);
    }

    #[cfg(unix)]
    #[test]
    fn a_failed_download_is_distinguished_from_a_compile_error() {
        let error_of = |script| for_each_line(&mut shell(script), |_| {}).unwrap_err();

        let download =
            error_of("echo 'error: failed to get `yew` as a dependency of package'; exit 101");
        assert!(download.is::<DownloadFailed>());

        let compilation = error_of("echo 'error: could not compile `yew`'; exit 101");
        assert!(!compilation.is::<DownloadFailed>());
    }

    #[test]
    fn the_last_cargo_progress_bar_on_a_line_is_parsed() {
        // Cargo redraws its progress bar after each carriage return.
        let line = "    Building [>   ] 4/230: libm \r    Building [=>  ] 45/230: boa_gc, syn \
            \r   Compiling yew";

        assert_eq!(parse_progress(line), Some((45, 230)));
        assert_eq!(parse_progress("   Compiling yew v0.23.0"), None);
    }

    #[cfg(unix)]
    #[test]
    fn a_failure_names_the_command() {
        let error = PrefixedOutput::new("test").run(&mut shell("exit 3")).unwrap_err();

        assert!(error.to_string().contains("`sh -c exit 3` failed"), "{error}");
    }
}
