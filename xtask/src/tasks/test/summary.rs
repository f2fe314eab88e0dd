//! The last lines of `cargo xtask test`: which steps passed, which did not run, and why the others
//! failed.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::{Result, bail};

use super::step::Step;

pub(super) enum Outcome {
    Passed {
        tests: u64,
        seconds: f64,
    },
    /// With the failed tests and their messages.
    Failed(String),
    /// With the sentences that say what is missing, and how to get it.
    NotRun(String),
}

#[derive(Default)]
pub(super) struct Summary(pub(super) BTreeMap<Step, Outcome>);

impl Summary {
    pub(super) fn passed_tests(&self) -> u64 {
        self.0
            .values()
            .map(|it| if let Outcome::Passed { tests, .. } = it { *tests } else { 0 })
            .sum()
    }

    /// A step that did not run fails the command if no other step ran, and in CI unless it is
    /// optional. `task` is the command's name, with which the user can repeat a step.
    pub(super) fn verdict(&self, is_ci: bool, task: &str) -> Result<()> {
        let names = |is_listed: fn(Step, &Outcome) -> bool| {
            let steps = self.0.iter().filter(|(step, outcome)| is_listed(**step, outcome));
            steps.map(|(step, _)| step.name()).collect::<Vec<_>>()
        };
        let failed = names(|_, outcome| matches!(outcome, Outcome::Failed(_)));
        let not_run =
            names(|step, outcome| matches!(outcome, Outcome::NotRun(_)) && !step.is_optional());
        if !failed.is_empty() {
            bail!("To rerun the failed steps, use: cargo xtask {task} {}", failed.join(" "));
        } else if self.0.values().all(|outcome| matches!(outcome, Outcome::NotRun(_))) {
            bail!("None of the steps could run.");
        } else if is_ci && !not_run.is_empty() {
            bail!(
                "All selected steps are required when `CI` is set, but these didn't run: {}.",
                not_run.join(", ")
            );
        }
        Ok(())
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let mut rows: Vec<_> = self
            .0
            .iter()
            .map(|(step, outcome)| match outcome {
                Outcome::Passed { tests: 0, seconds } => {
                    (0, "passed", step, format!("{seconds:.0} s"))
                }
                Outcome::Passed { tests, seconds } => {
                    (0, "passed", step, format!("{seconds:.0} s, tests: {tests}"))
                }
                Outcome::NotRun(why) => {
                    (1, "not run", step, why.replace('\n', &format!("\n{:21}", "")))
                }
                Outcome::Failed(report) => {
                    (2, "FAILED", step, format!("\n{report}").replace('\n', "\n  "))
                }
            })
            .collect();
        rows.sort();
        for (_, word, step, text) in rows {
            let row = format!("{word:<8} {:<11} {text}", step.name());
            for line in row.lines() {
                writeln!(out, "{}", line.trim_end())?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ci_passes_without_the_file_of_another_project_but_not_if_its_test_fails() {
        let mut summary = Summary::default();
        summary.0.insert(Step::Labs, Outcome::Passed { tests: 7, seconds: 1.2 });
        summary.0.insert(Step::Outside, Outcome::NotRun("No file.".to_owned()));
        summary.verdict(true, "test").unwrap();
        assert!(summary.to_string().ends_with("not run  outside     No file.\n"));
        summary.0.insert(Step::Outside, Outcome::Failed("a::b".to_owned()));
        assert!(summary.verdict(true, "test").is_err());
    }

    #[test]
    fn failures_are_listed_last_and_a_step_that_did_not_run_fails_only_in_ci_or_alone() {
        let mut summary = Summary::default();
        summary.0.insert(Step::Wasm, Outcome::NotRun("No Chrome.\nNo target.".to_owned()));
        assert!(summary.verdict(false, "test").is_err());
        summary.0.insert(Step::Labs, Outcome::Passed { tests: 7, seconds: 1.2 });
        summary.verdict(false, "test").unwrap();
        assert!(
            summary.verdict(true, "test").unwrap_err().to_string().ends_with("didn't run: wasm.")
        );
        summary.0.insert(Step::Fmt, Outcome::Failed("2 tests were skipped.".to_owned()));
        assert!(
            summary
                .verdict(false, "test")
                .unwrap_err()
                .to_string()
                .ends_with("cargo xtask test fmt")
        );
        let lines = [
            "passed   labs        1 s, tests: 7",
            "not run  wasm        No Chrome.",
            "                     No target.",
            "FAILED   fmt",
            "  2 tests were skipped.",
        ];
        assert_eq!(summary.to_string().lines().collect::<Vec<_>>(), lines);
    }
}
