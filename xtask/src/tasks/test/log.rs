//! Captures a step's output. All of it goes to a log file, while the terminal shows only progress
//! and failures.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result};

use super::failures::{self, Failure, parse_failed_test};
use super::step::Step;
use crate::output::prefix::{for_each_line, force_progress_bar, parse_progress, visible_text};

/// The minimum time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);
/// The middle of a longer message is omitted.
const MAX_MESSAGE_LINES: usize = 40;
const MAX_LINE_CHARS: usize = 500;

pub(super) struct StepLog {
    step: Step,
    path: PathBuf,
    file: File,
    lines: Vec<String>,
    passed_tests: u64,
    progress_shown_at: Instant,
}

impl StepLog {
    pub(super) fn create(step: Step, folder: &Path) -> Result<Self> {
        let path = folder.join(format!("{}.log", step.name()));
        let file = fs::create_dir_all(folder)
            .and_then(|()| File::create(&path))
            .with_context(|| format!("Couldn't write {}.", path.display()))?;
        Ok(Self {
            step,
            path,
            file,
            lines: Vec::new(),
            passed_tests: 0,
            progress_shown_at: Instant::now(),
        })
    }

    /// Prints a line to the terminal, labeled with the step's name.
    pub(super) fn print(&self, line: &str) {
        println!("[{}] {line}", self.step.name());
    }

    /// Runs a command to completion and logs its output.
    pub(super) fn run(&mut self, command: &mut Command) -> Result<()> {
        // We parse Cargo's output, so the user's settings mustn't hide or color any of it.
        command
            .env("CARGO_TERM_COLOR", "never")
            .env("CARGO_TERM_QUIET", "false")
            .env("CARGO_TERM_VERBOSE", "false");
        for_each_line(force_progress_bar(command), |line| self.record(line))
    }

    /// Like [`Self::run`], but also returns the lines that the command wrote to stdout and stderr.
    pub(super) fn output(&mut self, command: &mut Command) -> Result<&[String]> {
        let start = self.lines.len();
        self.run(command)?;
        Ok(&self.lines[start..])
    }

    /// Logs a line of output, and tells the user about any progress, failure, or slow test in it.
    fn record(&mut self, line: &str) {
        if let Some((done, total)) = parse_progress(line) {
            self.show_progress(&format!("compiled {done} of {total}"));
        }

        let line = visible_text(line);
        if let Some(test) = parse_failed_test(line) {
            self.print(&format!("FAILED {test}"));
        } else if line.ends_with(" ... ok") {
            self.passed_tests += 1;
            self.show_progress(&format!("tests passed: {}", self.passed_tests));
        } else if line.starts_with("test ") && line.contains(" has been running for ") {
            self.print(line);
        }

        // A problem with the log file shouldn't fail the step.
        let _ = writeln!(self.file, "{line}");
        self.lines.push(line.to_owned());
    }

    /// Prints `text` unless progress was shown recently.
    fn show_progress(&mut self, text: &str) {
        if self.progress_shown_at.elapsed() >= PROGRESS_INTERVAL {
            self.progress_shown_at = Instant::now();
            self.print(text);
        }
    }

    /// Explains why the step failed by quoting each failed test's message. If no test failed, it
    /// quotes `error` and the tools' diagnostics instead.
    pub(super) fn failure_report(&self, error: &Error) -> String {
        let failures = failures::parse(&self.lines);

        let mut report = Vec::new();
        if failures.is_empty() {
            report.push(format!("{error:#}"));
            report.extend(excerpt(&failures::diagnostics(&self.lines)));
        }
        for Failure { test, message } in failures {
            report.push(test);
            report.extend(excerpt(&message));
        }

        if !self.lines.is_empty() {
            report.push(format!("The full output is in {}", self.path.display()));
        }
        report.join("\n")
    }
}

/// Indents a message, and shortens it to fit a screen.
fn excerpt(message: &[String]) -> Vec<String> {
    let indent_and_truncate = |line: &String| match line.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("    {}…", &line[..end]),
        None => format!("    {line}"),
    };
    let mut lines: Vec<_> = message.iter().map(indent_and_truncate).collect();

    if lines.len() > MAX_MESSAGE_LINES {
        let middle = MAX_MESSAGE_LINES / 2..lines.len() - MAX_MESSAGE_LINES / 2;
        let gap = format!("    … lines omitted: {}", middle.len());
        lines.splice(middle, [gap]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_omits_middle_lines_and_truncates_long_ones() {
        // There are 99 numbered lines, and then a very long one with multibyte characters.
        let mut message: Vec<_> = (1..100).map(|number| number.to_string()).collect();
        message.push("é".repeat(2_000));

        let lines = excerpt(&message);

        // The first 20 and the last 20 remain.
        assert_eq!(lines[19..22], ["    20", "    … lines omitted: 60", "    81"]);
        assert_eq!(lines[40..], [format!("    {}…", "é".repeat(MAX_LINE_CHARS))]);
    }

    #[cfg(unix)]
    #[test]
    fn the_report_shows_a_tools_error_and_the_log_file_keeps_all_output() {
        let folder = tempfile::tempdir().unwrap();
        let mut log = StepLog::create(Step::Clippy, folder.path()).unwrap();
        let script = "echo '   Compiling yew'; echo 'error: no such field' >&2; exit 1";

        let error = log.run(Command::new("sh").args(["-c", script])).unwrap_err();

        assert_eq!(log.failure_report(&error).lines().nth(1), Some("    error: no such field"));
        let file = fs::read_to_string(folder.path().join("clippy.log")).unwrap();
        assert_eq!(file, "   Compiling yew\nerror: no such field\n");
    }
}
