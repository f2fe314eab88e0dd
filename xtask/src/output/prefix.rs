//! Output of parallel commands: each line is prefixed by the name of its source.

use std::collections::VecDeque;
use std::fmt;
use std::io::{BufRead, BufReader, pipe};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// Which lines of a command are shown while it runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verbosity {
    All,
    /// Only cargo's progress; if the command fails, also its last lines.
    Progress,
}

/// The number of progress lines of a whole build.
const REPORTS: usize = 10;
/// The number of last lines of a failed command that are shown.
const TAIL_LINES: usize = 60;

pub(crate) struct PrefixedOutput {
    name: String,
}

impl PrefixedOutput {
    pub(crate) fn of(name: &str) -> Self {
        Self { name: name.to_owned() }
    }

    pub(crate) fn say(&self, line: &str) {
        println!("{}: {line}", self.name);
    }

    /// Runs a command to its end.
    pub(crate) fn run(&self, command: &mut Command, verbosity: Verbosity) -> Result<()> {
        self.watch(command, verbosity, |_, _| {})
    }

    /// Like `run`, and reports how many of its units cargo has compiled, and their total.
    pub(crate) fn watch(
        &self,
        command: &mut Command,
        verbosity: Verbosity,
        on_progress: impl Fn(usize, usize),
    ) -> Result<()> {
        let mut last = VecDeque::new();
        let mut reported = 0;
        if verbosity == Verbosity::Progress {
            ask_for_progress(command);
        }
        let result = for_each_line(command, |line| {
            if let Some((done, total)) = progress(line) {
                on_progress(done, total);
                if done * REPORTS / total > reported {
                    reported = done * REPORTS / total;
                    self.say(&format!("compiled {done} of {total}"));
                }
            }
            let line = visible_text(line);
            if verbosity == Verbosity::All {
                self.say(line);
            }
            if last.len() == TAIL_LINES {
                last.pop_front();
            }
            last.push_back(line.to_owned());
        });
        if result.is_err() && verbosity == Verbosity::Progress {
            for line in &last {
                self.say(line);
            }
        }
        result
    }
}

/// Has cargo print its progress bar, which alone knows the total, also into a pipe.
pub(crate) fn ask_for_progress(command: &mut Command) -> &mut Command {
    command.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "80")
}

/// The text after the last carriage return, which is all that a terminal would show of a line.
pub(crate) fn visible_text(line: &str) -> &str {
    line.rsplit('\r').next().unwrap_or_default().trim_start_matches("\x1b[K")
}

/// The numbers of the last progress bar of cargo in a line: `Building [==>  ] 45/230: boa_engine`.
pub(crate) fn progress(line: &str) -> Option<(usize, usize)> {
    let (_, bar) = line.rsplit_once("Building [")?;
    let (done, rest) = bar.split_once("] ")?.1.split_once('/')?;
    let total = rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok();
    Some((done.trim().parse().ok()?, total.filter(|total| *total > 0)?))
}

/// The error of a cargo that can't reach its registry.
#[derive(Debug)]
pub(crate) struct DownloadFailed;

impl fmt::Display for DownloadFailed {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("Cargo couldn't download a dependency. Check your connection and try again.")
    }
}

impl std::error::Error for DownloadFailed {}

/// Runs a command to its end and passes on each line of its standard output and error, in order.
pub(crate) fn for_each_line(command: &mut Command, mut each: impl FnMut(&str)) -> Result<()> {
    let (reader, writer) = pipe().context("Couldn't create a pipe.")?;
    let errors = writer.try_clone().context("Couldn't create a pipe.")?;
    let mut child = command
        .stdin(Stdio::null())
        .stdout(writer)
        .stderr(errors)
        .spawn()
        .with_context(|| format!("Couldn't start `{}`.", command_line(command)))?;
    // Drop our copies of the write end: the reader sees the end only when all are closed.
    command.stdout(Stdio::null()).stderr(Stdio::null());
    let mut is_offline = false;
    for line in BufReader::new(reader).split(b'\n') {
        let line = line
            .with_context(|| format!("Couldn't read the output of `{}`.", command_line(command)))?;
        let line = String::from_utf8_lossy(&line);
        is_offline |= ["error: failed to download", "error: failed to get `"]
            .iter()
            .any(|phrase| line.contains(phrase));
        each(line.trim_end());
    }
    let status = child
        .wait()
        .with_context(|| format!("Couldn't get the exit status of `{}`.", command_line(command)))?;
    ensure!(status.success() || !is_offline, DownloadFailed);
    ensure!(status.success(), "`{}` failed ({status}).", command_line(command));
    Ok(())
}

/// A command as a user would type it.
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
    fn a_failed_download_is_told_from_other_failures() {
        let is_download =
            |script| for_each_line(&mut shell(script), |_| {}).unwrap_err().is::<DownloadFailed>();
        assert!(is_download(
            "echo 'error: failed to get `yew` as a dependency of package'; exit 101"
        ));
        assert!(!is_download("echo 'error: could not compile `yew`'; exit 101"));
    }

    #[test]
    fn the_latest_progress_of_cargo_is_read() {
        let line = "    Building [>   ] 4/230: libm \r    Building [=>  ] 45/230: boa_gc, syn \
            \r   Compiling yew";
        assert_eq!(progress(line), Some((45, 230)));
        assert_eq!(progress("   Compiling yew v0.23.0"), None);
    }

    #[cfg(unix)]
    #[test]
    fn a_failure_names_the_command() {
        let error =
            PrefixedOutput::of("test").run(&mut shell("exit 3"), Verbosity::Progress).unwrap_err();
        assert!(error.to_string().contains("`sh -c exit 3` failed"), "{error}");
    }
}
