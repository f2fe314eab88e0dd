//! Counts the tests that ran, by reading the output of `cargo test`. Cargo succeeds even if it runs
//! no tests at all, so we check that none were left out.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};

use super::log::StepLog;
use super::step::IGNORED_TESTS;
use super::targets::Target;

/// The test counts from one `cargo test` command.
#[derive(Default)]
struct Tally {
    /// The number of tests that passed in each target. Doctests aren't counted.
    passed: BTreeMap<String, u64>,
    current_target: Option<String>,
    /// The number of tests that were ignored or filtered out, including those in `deferred`.
    skipped: u64,
    /// The number of ignored tests in each target that another step is responsible for.
    deferred: BTreeMap<String, u64>,
}

/// Runs a test command, and returns how many tests passed.
pub(super) fn run(log: &mut StepLog, command: &mut Command) -> Result<u64> {
    Ok(Tally::from_output(log.output(command)?).total_passed())
}

/// Like [`run`], but fails if one of `targets` had no tests, or if a test was skipped and no other
/// step runs it.
pub(super) fn run_all(
    log: &mut StepLog,
    command: &mut Command,
    targets: &[&Target],
) -> Result<u64> {
    let tally = Tally::from_output(log.output(command)?);

    let target_names: Vec<_> = targets.iter().map(|target| target.name.as_str()).collect();
    tally.ensure_all_ran(&target_names)?;
    Ok(tally.total_passed())
}

/// Returns the names of the tests that match `filters` and are ignored with this `reason`.
/// `cargo_test` must return a command that ends with `--`.
pub(super) fn list_ignored_tests(
    log: &mut StepLog,
    cargo_test: impl Fn() -> Result<Command>,
    filters: &[String],
    reason: &str,
) -> Result<Vec<String>> {
    let listing = log.output(cargo_test()?.args(["--list", "--ignored"]).args(filters))?;
    let names: Vec<_> = listing.iter().filter_map(|line| line.strip_suffix(": test")).collect();
    if names.is_empty() {
        return Ok(Vec::new());
    }

    // The listing doesn't include the reasons. To see them, we have to let a run skip the tests.
    let mut command = cargo_test()?;
    command.arg("--exact").args(names);
    let output = log.output(&mut command)?;

    let ignored_tests = output.iter().filter_map(|line| parse_ignored_test(line));
    let matching_tests = ignored_tests.filter(|(_, test_reason)| *test_reason == reason);
    Ok(matching_tests.map(|(name, _)| name.to_owned()).collect())
}

/// Extracts the name and the reason from a line such as `test a::b ... ignored, needs Go`.
fn parse_ignored_test(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("test ")?.split_once(" ... ignored, ")
}

impl Tally {
    fn from_output(lines: &[String]) -> Self {
        let mut tally = Self::default();
        for line in lines {
            tally.read_line(line);
        }
        tally
    }

    /// Updates the counts from one line of Cargo's output.
    fn read_line(&mut self, line: &str) {
        let line = line.trim();
        if let Some(target) = parse_running_target(line) {
            self.current_target = Some(target);
        } else if line.starts_with("Doc-tests ") {
            self.current_target = None;
        } else if let Some((_, reason)) = parse_ignored_test(line) {
            self.add_ignored_test(reason);
        } else if let Some(totals) = line.strip_prefix("test result: ok. ") {
            self.add_totals(totals);
        }
    }

    /// Counts an ignored test as deferred if another step runs it.
    fn add_ignored_test(&mut self, reason: &str) {
        let target = self.current_target.as_deref().unwrap_or_default();
        let is_run_by_another_step = IGNORED_TESTS
            .iter()
            .any(|group| group.reason == reason && group.targets.contains(&target));
        if is_run_by_another_step {
            *self.deferred.entry(target.to_owned()).or_default() += 1;
        }
    }

    /// Adds the current target's totals, which look like `2 passed; 0 failed; 1 ignored; ...`.
    fn add_totals(&mut self, totals: &str) {
        let count = |label: &str| {
            let number = totals.split("; ").find_map(|part| part.strip_suffix(label));
            number.and_then(|number| number.trim().parse::<u64>().ok()).unwrap_or_default()
        };

        self.skipped += count("ignored") + count("filtered out");
        if let Some(target) = &self.current_target {
            *self.passed.entry(target.clone()).or_default() += count("passed");
        }
    }

    fn total_passed(&self) -> u64 {
        self.passed.values().sum()
    }

    /// Checks that each of `targets` had tests, and that every skipped test runs in another step.
    fn ensure_all_ran(&self, targets: &[&str]) -> Result<()> {
        ensure!(!targets.is_empty(), "There are no tests to run.");

        let empty_targets: Vec<&str> =
            targets.iter().copied().filter(|target| !self.has_tests_in(target)).collect();
        ensure!(empty_targets.is_empty(), "No tests ran in: {}.", empty_targets.join(", "));

        let skipped = self.skipped - self.deferred.values().sum::<u64>();
        ensure!(skipped == 0, "{skipped} tests were skipped.");
        Ok(())
    }

    /// Whether at least one of a target's tests passed or was deferred to another step.
    fn has_tests_in(&self, target: &str) -> bool {
        // Our keys come from the names of the test binaries, where hyphens become underscores.
        let target = target.replace('-', "_");
        self.passed.get(&target).is_some_and(|&count| count > 0)
            || self.deferred.contains_key(&target)
    }
}

/// Extracts `scripts` from a line such as `Running tests/scripts.rs (target/deps/scripts-3b0c)`.
fn parse_running_target(line: &str) -> Option<String> {
    let (_, binary) = line.strip_prefix("Running ")?.rsplit_once('(')?;
    let stem = Path::new(binary.trim_end_matches(')')).file_stem()?.to_str()?;
    stem.split('-').next().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tally_of(output: &str) -> Tally {
        let mut tally = Tally::default();
        output.lines().for_each(|line| tally.read_line(line));
        tally
    }

    #[track_caller]
    fn error_for(output: &str, expected_targets: &[&str]) -> String {
        tally_of(output).ensure_all_ran(expected_targets).unwrap_err().to_string()
    }

    /// Cargo's output when two tests pass in `scripts` and one passes in `e2e`.
    const PASSING_RUN: &str = "     Running tests/scripts.rs (target/debug/deps/scripts-3b0c)
running 2 tests
..
test result: ok. 2 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.10s
     Running tests/e2e/main.rs (target/debug/deps/e2e-a1)
test result: ok. 1 passed; 0 failed; 0 ignored; 0 filtered out; finished in 0.10s
   Doc-tests kvorum
test result: ok. 0 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.00s
";

    #[test]
    fn a_run_passes_if_every_expected_target_ran_tests() {
        tally_of(PASSING_RUN).ensure_all_ran(&["scripts", "e2e"]).unwrap();
    }

    #[test]
    fn an_expected_target_that_ran_no_tests_is_reported() {
        assert_eq!(error_for(PASSING_RUN, &["scripts", "swarm"]), "No tests ran in: swarm.");
        assert_eq!(error_for("", &["e2e"]), "No tests ran in: e2e.");

        let empty_target = PASSING_RUN.replace("2 passed", "0 passed");
        assert_eq!(error_for(&empty_target, &["scripts"]), "No tests ran in: scripts.");
    }

    #[test]
    fn a_run_without_any_tests_is_an_error() {
        assert_eq!(error_for("", &[]), "There are no tests to run.");
    }

    #[test]
    fn an_ignored_or_filtered_test_is_reported_as_skipped() {
        let one_ignored = PASSING_RUN.replacen("0 ignored", "1 ignored", 1);
        assert_eq!(error_for(&one_ignored, &["scripts"]), "1 tests were skipped.");

        let one_filtered = PASSING_RUN.replacen("0 filtered out", "1 filtered out", 1);
        assert_eq!(error_for(&one_filtered, &["scripts"]), "1 tests were skipped.");
    }

    #[test]
    fn a_test_may_be_ignored_only_if_another_step_runs_it() {
        let check_ignored = |target: &str, reason: &str| {
            let text = format!(
                "Running tests/main.rs (target/debug/build/kvorum/a1/out/{target})\n\
                 test a::b ... ignored, {reason}\ntest result: ok. 1 passed; 0 failed; 1 ignored; \
                 0 filtered out; finished in 0.10s"
            );
            tally_of(&text).ensure_all_ran(&[target])
        };

        // A step runs the `cli` tests that need Go, but none covers the other two cases.
        check_ignored("cli", "needs Go").unwrap();
        assert!(check_ignored("cli", "is flaky").is_err());
        assert!(check_ignored("world", "needs Go").is_err());
    }

    #[test]
    fn filtered_tests_do_not_count_as_passed() {
        let output = PASSING_RUN.replace("0 filtered out", "5 filtered out");

        // Two tests passed in `scripts`, and one in `e2e`.
        assert_eq!(tally_of(&output).total_passed(), 3);
    }
}
