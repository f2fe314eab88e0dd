//! Captures a step's output. All of it goes to a log file, while the terminal shows only progress,
//! and the output of the commands that fail.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result};

use crate::output::prefix::{for_each_line, force_progress_bar, parse_progress, visible_text};

/// The minimum time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);
/// The middle of a longer report is omitted.
const MAX_REPORT_LINES: usize = 200;
const MAX_LINE_CHARS: usize = 500;

/// The lines that start with one of these say only that all is well so far.
const ROUTINE_PREFIXES: [&str; 6] =
    ["Compiling ", "Checking ", "Download", "Running ", "running ", "test result: ok."];

pub(super) struct StepLog {
    name: &'static str,
    path: PathBuf,
    file: File,
    /// Everything that was printed, apart from the routine lines.
    notable_lines: Vec<String>,
    passed_tests: u64,
    progress_shown_at: Instant,
}

impl StepLog {
    pub(super) fn create(name: &'static str, folder: &Path) -> Result<Self> {
        let path = folder.join(format!("{name}.log"));
        let file = fs::create_dir_all(folder)
            .and_then(|()| File::create(&path))
            .with_context(|| format!("Couldn't write {}.", path.display()))?;
        let progress_shown_at = Instant::now();
        Ok(Self { name, path, file, notable_lines: Vec::new(), passed_tests: 0, progress_shown_at })
    }

    /// Prints a line to the terminal, labeled with the step's name.
    pub(super) fn print(&self, line: &str) {
        println!("[{}] {line}", self.name);
    }

    pub(super) fn passed_tests(&self) -> u64 {
        self.passed_tests
    }

    /// Runs a command to completion and logs its output.
    pub(super) fn run(&mut self, command: &mut Command) -> Result<()> {
        // We read Cargo's output, so the user's settings mustn't hide or color any of it.
        command
            .env("CARGO_TERM_COLOR", "never")
            .env("CARGO_TERM_QUIET", "false")
            .env("CARGO_TERM_VERBOSE", "false");
        for_each_line(force_progress_bar(command), |line| self.record(line))
    }

    /// Whether Cargo has printed the line that it adds for each target with warnings, even a cached
    /// one.
    pub(super) fn has_warnings(&self) -> bool {
        let mut lines = self.notable_lines.iter();
        lines.any(|line| line.starts_with("warning: `") && line.contains(" generated "))
    }

    /// Logs a line of output, and tells the user about any progress, failure, or slow test in it.
    fn record(&mut self, line: &str) {
        if let Some((done, total)) = parse_progress(line) {
            self.show_progress(&format!("compiled {done} of {total}"));
        }

        let line = visible_text(line);
        // A problem with the log file shouldn't fail the step.
        let _ = writeln!(self.file, "{line}");

        let is_routine = ROUTINE_PREFIXES.iter().any(|it| line.trim_start().starts_with(it));
        let test_status = line.strip_prefix("test ").and_then(|it| it.rsplit_once(" ... "));
        match test_status {
            Some((_, "ok")) => {
                self.passed_tests += 1;
                self.show_progress(&format!("tests passed: {}", self.passed_tests));
            }
            Some((_, status)) if status.starts_with("ignored") => {}
            Some(_) => self.print(line),
            None if line.contains(" has been running for ") => self.print(line),
            None if is_routine || line.is_empty() => {}
            None => self.notable_lines.push(line.to_owned()),
        }
    }

    /// Prints `text` unless progress was shown recently.
    fn show_progress(&mut self, text: &str) {
        if self.progress_shown_at.elapsed() >= PROGRESS_INTERVAL {
            self.progress_shown_at = Instant::now();
            self.print(text);
        }
    }

    /// Explains why the step failed, by quoting `error` and the tools' output.
    pub(super) fn failure_report(&self, error: &Error) -> String {
        let mut report = vec![format!("{error:#}")];
        if !self.notable_lines.is_empty() {
            report.extend(excerpt(&self.notable_lines));
            report.push(format!("The full output is in {}", self.path.display()));
        }
        report.join("\n")
    }
}

/// Indents output, and shortens it to a few screens.
fn excerpt(output: &[String]) -> Vec<String> {
    let indent_and_truncate = |line: &String| match line.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("    {}…", &line[..end]),
        None => format!("    {line}"),
    };
    let mut lines: Vec<_> = output.iter().map(indent_and_truncate).collect();

    if lines.len() > MAX_REPORT_LINES {
        let middle = MAX_REPORT_LINES / 2..lines.len() - MAX_REPORT_LINES / 2;
        let gap = format!("    … lines omitted: {}", middle.len());
        lines.splice(middle, [gap]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    fn log_of(output: &str, folder: &Path) -> StepLog {
        let mut log = StepLog::create("sample", folder).unwrap();
        output.lines().for_each(|line| log.record(line));
        log
    }

    #[test]
    fn an_excerpt_omits_middle_lines_and_truncates_long_ones() {
        // There are 259 numbered lines, and then a very long one with multibyte characters.
        let mut output: Vec<_> = (1..260).map(|number| number.to_string()).collect();
        output.push("é".repeat(2_000));

        let lines = excerpt(&output);

        // The first 100 and the last 100 remain.
        assert_eq!(lines[99..102], ["    100", "    … lines omitted: 60", "    161"]);
        assert_eq!(lines[200..], [format!("    {}…", "é".repeat(MAX_LINE_CHARS))]);
    }

    #[test]
    fn the_report_quotes_only_the_failure_and_the_log_file_keeps_all_output() {
        let folder = tempfile::tempdir().unwrap();
        let output = "   Compiling yew\nrunning 3 tests\ntest a ... ok\ntest b ... FAILED\n\
            test c ... ignored, needs Go\n\n---- b stdout ----\nno leader\n";

        let log = log_of(output, folder.path());

        let report = log.failure_report(&anyhow!("Cargo failed."));
        let expected = "Cargo failed.\n    ---- b stdout ----\n    no leader\nThe full output";
        assert!(report.starts_with(expected), "{report}");
        assert_eq!(log.passed_tests(), 1);
        assert_eq!(fs::read_to_string(folder.path().join("sample.log")).unwrap(), output);
    }

    #[test]
    fn only_a_targets_summary_of_warnings_counts_as_a_warning() {
        let folder = tempfile::tempdir().unwrap();

        assert!(!log_of("warning: spurious network error", folder.path()).has_warnings());
        assert!(log_of("warning: `xtask` (lib) generated 1 warning", folder.path()).has_warnings());
    }
}
