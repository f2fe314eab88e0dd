//! Runs a step's tests, narrowed down by the user's filters.

use std::process::Command;

use anyhow::{Result, ensure};

use super::commands::Compiler;
use super::log::StepLog;
use crate::tools::{Toolbox, capture_output};

/// The tools, settings, and log of a running step.
pub(super) struct Job<'a> {
    pub(super) toolbox: &'a Toolbox,
    pub(super) compiler: Compiler,
    /// The parts of test names that the user asked for.
    pub(super) filters: &'a [String],
    pub(super) log: StepLog,
}

impl Job<'_> {
    /// Runs a `cargo test` command, and passes `options` to its tests. If there are `names`, only
    /// the tests that contain one of them belong to the step.
    pub(super) fn test(
        &mut self,
        command: &mut Command,
        options: &[&str],
        names: &[&str],
    ) -> Result<()> {
        command.args(["--no-fail-fast", "--"]).args(options);

        if self.filters.is_empty() {
            let passed_before = self.log.passed_tests();
            self.log.run(command.args(names))?;
            ensure!(self.log.passed_tests() > passed_before, "No tests ran.");
            return Ok(());
        }
        if names.is_empty() {
            return self.log.run(command.args(self.filters));
        }

        // Cargo would run the tests that match either list, but we want those that match both.
        let listing = capture_output(copy_of(command).arg("--list").args(names))?;
        let tests = matching_tests(&listing, self.filters);
        if tests.is_empty() {
            return Ok(());
        }
        self.log.run(command.arg("--exact").args(tests))
    }
}

/// Picks the tests whose names contain one of `filters` from the output of `--list`.
fn matching_tests<'a>(listing: &'a str, filters: &[String]) -> Vec<&'a str> {
    let tests = listing.lines().filter_map(|line| line.strip_suffix(": test"));
    tests.filter(|test| filters.iter().any(|filter| test.contains(filter))).collect()
}

fn copy_of(command: &Command) -> Command {
    let mut copy = Command::new(command.get_program());
    copy.args(command.get_args());
    if let Some(folder) = command.get_current_dir() {
        copy.current_dir(folder);
    }
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => copy.env(name, value),
            None => copy.env_remove(name),
        };
    }
    copy
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    /// Imitates a test program with three tests.
    const FAKE_TESTS: &str = r#"
        for test in course::search course::quiz lab::search; do
            for word; do
                case "$test" in *"$word"*) ;; *) continue ;; esac
                case "$*" in *--list*) echo "$test: test" ;; *) echo "test $test ... ok" ;; esac
                break
            done
        done"#;

    fn passed_tests(names: &[&str], filters: &[String]) -> Result<u64> {
        let folder = tempfile::tempdir()?;
        let toolbox = Toolbox::without_tools(folder.path());
        let log = StepLog::create("sample", folder.path())?;
        let mut job = Job { toolbox: &toolbox, compiler: Compiler::Rustc, filters, log };

        job.test(Command::new("sh").args(["-c", FAKE_TESTS, "tests"]), &[], names)?;
        Ok(job.log.passed_tests())
    }

    #[test]
    fn a_filter_picks_only_among_the_steps_own_tests() {
        assert_eq!(passed_tests(&["course::"], &[]).unwrap(), 2);
        assert_eq!(passed_tests(&["course::"], &["search".to_owned()]).unwrap(), 1);
        assert_eq!(passed_tests(&["course::"], &["lab".to_owned()]).unwrap(), 0);
    }

    #[test]
    fn a_step_fails_if_its_tests_have_been_renamed() {
        assert_eq!(passed_tests(&["gone::"], &[]).unwrap_err().to_string(), "No tests ran.");
    }
}
