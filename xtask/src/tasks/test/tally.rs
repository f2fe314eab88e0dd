//! Counts the tests that ran. A test run without any test passes in cargo; here it fails.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail, ensure};

use super::log::StepLog;
use super::step::IGNORED;
use super::targets::Target;

/// The number of passed tests by target: `scripts`, `raft_paper`, the library.
#[derive(Default)]
struct Tally {
    passed: BTreeMap<String, u64>,
    /// The target whose tests are running.
    running: Option<String>,
    /// The number of tests skipped by an attribute or a filter.
    skipped: u64,
    /// The number of ignored tests that another step runs, by target.
    deferred: BTreeMap<String, u64>,
}

/// How many of its tests a target has to run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    All,
    /// The tests that were selected by name, at least one.
    Filtered,
}

/// Runs tests, and checks that each of these targets had as many as it should. Returns how many
/// passed.
pub(super) fn run<'t>(
    log: &mut StepLog,
    command: &mut Command,
    targets: impl IntoIterator<Item = &'t Target>,
    extent: Extent,
) -> Result<u64> {
    let mut tally = Tally::default();
    for line in log.output(command)? {
        tally.count(line);
    }
    let expected: Vec<_> = targets.into_iter().map(|target| target.name.as_str()).collect();
    if extent == Extent::All {
        tally.judge(&expected)?;
    }
    Ok(tally.total())
}

/// The names of the tests that are ignored for this reason. `cargo_test` makes a command that ends
/// with `--`.
pub(super) fn ignored_tests(
    log: &mut StepLog,
    cargo_test: impl Fn() -> Result<Command>,
    filters: &[String],
    reason: &str,
) -> Result<Vec<String>> {
    let listed = log.output(cargo_test()?.args(["--list", "--ignored"]).args(filters))?;
    let names: Vec<_> = listed.iter().filter_map(|line| line.strip_suffix(": test")).collect();
    if names.is_empty() {
        return Ok(Vec::new());
    }
    // Only a run that skips a test prints its reason.
    let mut command = cargo_test()?;
    command.arg("--exact").args(names);
    let skipped = log.output(&mut command)?;
    let ignored = skipped.iter().filter_map(|line| ignored(line)).filter(|(_, its)| *its == reason);
    Ok(ignored.map(|(name, _)| name.to_owned()).collect())
}

/// The name and the reason in `test a::b ... ignored, needs Go`.
fn ignored(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("test ")?.split_once(" ... ignored, ")
}

impl Tally {
    fn count(&mut self, line: &str) {
        let line = line.trim();
        if let Some(running) = line.strip_prefix("Running ").and_then(target) {
            self.running = Some(running);
        } else if line.starts_with("Doc-tests ") {
            self.running = None;
        } else if let Some((_, reason)) = ignored(line) {
            let target = self.running.as_deref().unwrap_or_default();
            let has_step =
                IGNORED.iter().any(|it| it.reason == reason && it.targets.contains(&target));
            if has_step {
                *self.deferred.entry(target.to_owned()).or_default() += 1;
            }
        } else if let Some(result) = line.strip_prefix("test result: ok. ") {
            let count = |what: &str| {
                let part = result.split("; ").find_map(|part| part.strip_suffix(what));
                part.and_then(|number| number.trim().parse::<u64>().ok()).unwrap_or_default()
            };
            self.skipped += count("ignored") + count("filtered out");
            if let Some(target) = &self.running {
                *self.passed.entry(target.clone()).or_default() += count("passed");
            }
        }
    }

    fn total(&self) -> u64 {
        self.passed.values().sum()
    }

    fn judge(&self, expected: &[&str]) -> Result<()> {
        ensure!(!expected.is_empty(), "There are no tests to run.");
        let ran = |target: &str| {
            let target = target.replace('-', "_");
            self.passed.get(&target).is_some_and(|it| *it > 0)
                || self.deferred.contains_key(&target)
        };
        let idle: Vec<&str> = expected.iter().copied().filter(|target| !ran(target)).collect();
        if !idle.is_empty() {
            bail!("No tests ran in: {}.", idle.join(", "));
        }
        let skipped = self.skipped - self.deferred.values().sum::<u64>();
        ensure!(skipped == 0, "{skipped} tests were skipped.");
        Ok(())
    }
}

/// The target's name in `tests/scripts.rs (SOME/FOLDER/scripts-0123456789abcdef)`.
fn target(running: &str) -> Option<String> {
    let (_, file) = running.rsplit_once('(')?;
    let stem = Path::new(file.trim_end_matches(')')).file_stem()?.to_str()?;
    stem.split('-').next().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(text: &str, expected: &[&str]) -> Result<()> {
        let mut tally = Tally::default();
        text.lines().for_each(|line| tally.count(line));
        tally.judge(expected)
    }

    const SCRIPTS: &str = "     Running tests/scripts.rs (target/debug/deps/scripts-3b0c)
running 2 tests
..
test result: ok. 2 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.10s
     Running tests/e2e/main.rs (target/debug/deps/e2e-a1)
test result: ok. 1 passed; 0 failed; 0 ignored; 0 filtered out; finished in 0.10s
   Doc-tests kvorum
test result: ok. 0 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.00s
";

    #[test]
    fn tests_that_ran_are_counted() {
        judged(SCRIPTS, &["scripts", "e2e"]).unwrap();
    }

    #[test]
    fn tests_that_did_not_run_are_reported() {
        let of = |text: &str, expected: &[&str]| judged(text, expected).unwrap_err().to_string();
        assert_eq!(of(SCRIPTS, &["scripts", "swarm"]), "No tests ran in: swarm.");
        assert_eq!(of("", &["e2e"]), "No tests ran in: e2e.");
        assert_eq!(of("", &[]), "There are no tests to run.");
        let none = SCRIPTS.replace("2 passed", "0 passed");
        assert_eq!(of(&none, &["scripts"]), "No tests ran in: scripts.");
        for left_out in [("0 ignored", "1 ignored"), ("0 filtered out", "1 filtered out")] {
            let text = SCRIPTS.replacen(left_out.0, left_out.1, 1);
            assert_eq!(of(&text, &["scripts"]), "1 tests were skipped.");
        }
    }

    #[test]
    fn a_test_may_be_ignored_only_if_another_step_runs_it() {
        let with = |target: &str, reason: &str| {
            let text = format!(
                "Running tests/main.rs (target/debug/build/kvorum/a1/out/{target})\n\
                 test a::b ... ignored, {reason}\ntest result: ok. 1 passed; 0 failed; 1 ignored; \
                 0 filtered out; finished in 0.10s"
            );
            judged(&text, &[target])
        };
        with("cli", "needs Go").unwrap();
        assert!(with("cli", "is flaky").is_err());
        assert!(with("world", "needs Go").is_err());
    }

    #[test]
    fn filtered_tests_are_not_counted() {
        let mut tally = Tally::default();
        let text = SCRIPTS.replace("0 filtered out", "5 filtered out");
        text.lines().for_each(|line| tally.count(line));
        assert_eq!(tally.total(), 3);
    }
}
