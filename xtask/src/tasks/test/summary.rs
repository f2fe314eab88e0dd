//! The table at the end of `cargo xtask test`, which shows the steps that passed, the ones that
//! couldn't run, and why the others failed.

use std::fmt;

use anyhow::{Result, bail};

use super::step::Step;

// The table's layout, in characters. A space separates each column from the next.
const LABEL_WIDTH: usize = 8;
const NAME_WIDTH: usize = 13;
const DETAILS_COLUMN: usize = LABEL_WIDTH + 1 + NAME_WIDTH + 1;

pub(super) enum Outcome {
    Passed {
        tests: u64,
        seconds: f64,
    },
    /// Holds the error and the output that explains it.
    Failed(String),
    /// Holds an explanation of what's missing and how to get it.
    NotRun(String),
}

impl Outcome {
    fn label(&self) -> &'static str {
        match self {
            Self::Passed { .. } => "passed",
            Self::NotRun(_) => "not run",
            Self::Failed(_) => "FAILED",
        }
    }

    /// The summary's sort key. Failures come last, where they're easiest to see.
    fn severity(&self) -> u8 {
        match self {
            Self::Passed { .. } => 0,
            Self::NotRun(_) => 1,
            Self::Failed(_) => 2,
        }
    }

    /// The text that follows the step's name in the summary, with any further lines indented.
    fn details(&self) -> String {
        match self {
            Self::Passed { tests: 0, seconds } => format!("{seconds:.0} s"),
            Self::Passed { tests, seconds } => format!("{seconds:.0} s, tests: {tests}"),
            Self::NotRun(reason) => reason.replace('\n', &format!("\n{:DETAILS_COLUMN$}", "")),
            Self::Failed(report) => format!("\n{report}").replace('\n', "\n  "),
        }
    }
}

#[derive(Default)]
pub(super) struct Summary {
    /// In the order in which the steps ended.
    outcomes: Vec<(&'static Step, Outcome)>,
}

impl Summary {
    pub(super) fn record(&mut self, step: &'static Step, outcome: Outcome) {
        self.outcomes.push((step, outcome));
    }

    pub(super) fn outcome(&self, step: &Step) -> Option<&Outcome> {
        self.outcomes.iter().find(|(it, _)| it.name == step.name).map(|(_, outcome)| outcome)
    }

    pub(super) fn passed_tests(&self) -> u64 {
        let passed_tests = |outcome: &Outcome| match outcome {
            Outcome::Passed { tests, .. } => *tests,
            Outcome::Failed(_) | Outcome::NotRun(_) => 0,
        };
        self.outcomes.iter().map(|(_, outcome)| passed_tests(outcome)).sum()
    }

    /// Fails if a step failed, if no step could run, or if a required step didn't run in CI. `task`
    /// is the subcommand to suggest for rerunning the failed steps.
    pub(super) fn ensure_success(&self, is_ci: bool, task: &str) -> Result<()> {
        let failed = self.step_names(|_, outcome| matches!(outcome, Outcome::Failed(_)));
        if !failed.is_empty() {
            bail!("To rerun the failed steps, use: cargo xtask {task} {}", failed.join(" "));
        }

        if self.outcomes.iter().all(|(_, outcome)| matches!(outcome, Outcome::NotRun(_))) {
            bail!("None of the steps could run.");
        }

        let not_run = self.step_names(|step, outcome| {
            matches!(outcome, Outcome::NotRun(_)) && !step.is_optional()
        });
        if is_ci && !not_run.is_empty() {
            bail!(
                "All selected steps are required when `CI` is set, but these didn't run: {}.",
                not_run.join(", ")
            );
        }
        Ok(())
    }

    fn step_names(&self, predicate: fn(&Step, &Outcome) -> bool) -> Vec<&'static str> {
        let matching = self.outcomes.iter().filter(|(step, outcome)| predicate(step, outcome));
        matching.map(|(step, _)| step.name).collect()
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let mut rows: Vec<_> = self.outcomes.iter().collect();
        rows.sort_by_key(|(_, outcome)| outcome.severity());

        for (step, outcome) in rows {
            let row = format!(
                "{:<LABEL_WIDTH$} {:<NAME_WIDTH$} {}",
                outcome.label(),
                step.name,
                outcome.details()
            );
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
    use crate::tasks::test::step::STEPS;

    const IN_CI: bool = true;
    const LOCALLY: bool = false;

    fn summary_of<const N: usize>(outcomes: [(&str, Outcome); N]) -> Summary {
        let step = |name| STEPS.iter().find(|step| step.name == name).unwrap();
        Summary { outcomes: outcomes.map(|(name, outcome)| (step(name), outcome)).into() }
    }

    fn passed() -> Outcome {
        Outcome::Passed { tests: 7, seconds: 1.2 }
    }

    fn not_run(reason: &str) -> Outcome {
        Outcome::NotRun(reason.to_owned())
    }

    fn failed(report: &str) -> Outcome {
        Outcome::Failed(report.to_owned())
    }

    #[test]
    fn ci_passes_if_an_optional_step_did_not_run() {
        let summary = summary_of([("labs", passed()), ("outside", not_run("No file."))]);

        summary.ensure_success(IN_CI, "test").unwrap();
        assert!(summary.to_string().ends_with("not run  outside       No file.\n"));
    }

    #[test]
    fn ci_fails_if_an_optional_step_failed() {
        let summary = summary_of([("labs", passed()), ("outside", failed("a::b"))]);

        assert!(summary.ensure_success(IN_CI, "test").is_err());
    }

    #[test]
    fn a_run_fails_if_no_step_could_run() {
        let summary = summary_of([("wasm", not_run("No Chrome."))]);

        assert!(summary.ensure_success(LOCALLY, "test").is_err());
    }

    #[test]
    fn a_required_step_that_did_not_run_is_an_error_only_in_ci() {
        let summary = summary_of([("wasm", not_run("No Chrome.")), ("labs", passed())]);

        summary.ensure_success(LOCALLY, "test").unwrap();

        let error = summary.ensure_success(IN_CI, "test").unwrap_err().to_string();
        assert!(error.ends_with("didn't run: wasm."), "{error}");
    }

    #[test]
    fn the_error_suggests_a_command_that_reruns_only_the_failed_steps() {
        let summary = summary_of([
            ("wasm", not_run("No Chrome.")),
            ("labs", passed()),
            ("fmt", failed("2 tests were skipped.")),
        ]);

        let error = summary.ensure_success(LOCALLY, "test").unwrap_err().to_string();

        assert!(error.ends_with("cargo xtask test fmt"), "{error}");
    }

    #[test]
    fn the_summary_lists_passed_steps_first_and_failures_last() {
        let summary = summary_of([
            ("wasm", not_run("No Chrome.\nNo target.")),
            ("labs", passed()),
            ("fmt", failed("2 tests were skipped.")),
        ]);

        let expected = [
            "passed   labs          1 s, tests: 7",
            "not run  wasm          No Chrome.",
            "                       No target.",
            "FAILED   fmt",
            "  2 tests were skipped.",
        ];
        assert_eq!(summary.to_string().lines().collect::<Vec<_>>(), expected);
    }
}
