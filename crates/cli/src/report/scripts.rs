//! The summary and the exit status of a command that runs a list of scripts.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::output::exit::EXIT_ERROR;
use crate::report::checks::exit_status;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ScriptOutcome {
    Passed,
    Failed,
    /// Nothing failed, but nothing could be checked either.
    Inconclusive,
    Unreadable,
}

/// The outcomes of the scripts that have finished, in the order of their files.
#[derive(Default)]
pub(crate) struct ScriptTally {
    outcomes: Vec<ScriptOutcome>,
}

impl ScriptTally {
    pub(crate) fn add(&mut self, outcome: ScriptOutcome) {
        self.outcomes.push(outcome);
    }

    /// Returns the script that Ctrl-C interrupted, which is the first one without an outcome.
    pub(crate) fn interrupted_script<'a>(&self, files: &'a [PathBuf]) -> Option<&'a PathBuf> {
        files.get(self.outcomes.len())
    }

    /// Returns a line such as `2 passed, 1 failed`, in which an unreadable script counts as failed.
    pub(crate) fn summary(&self, files: &[PathBuf]) -> String {
        let finished = self.outcomes.len();
        let count = |wanted| self.outcomes.iter().filter(|outcome| **outcome == wanted).count();
        let passed = count(ScriptOutcome::Passed);
        let inconclusive = count(ScriptOutcome::Inconclusive);

        let mut counts = format!("{passed} passed, {} failed", finished - passed - inconclusive);
        if inconclusive > 0 {
            counts += &format!(", {inconclusive} inconclusive");
        }

        let Some(script) = self.interrupted_script(files) else { return counts };
        let position = format!("script {} of {}", finished + 1, files.len());
        format!("Interrupted during {} ({position}): {counts}", script.display())
    }

    /// Returns the command's exit status. An interruption without any failure is inconclusive.
    pub(crate) fn exit_status(&self, files: &[PathBuf]) -> ExitCode {
        // A file that can't be read is a mistake in the command, which takes priority over failures.
        if self.outcomes.contains(&ScriptOutcome::Unreadable) {
            return ExitCode::from(EXIT_ERROR);
        }

        let has_failure = self.outcomes.contains(&ScriptOutcome::Failed);
        let is_inconclusive = self.outcomes.contains(&ScriptOutcome::Inconclusive)
            || self.interrupted_script(files).is_some();
        exit_status(has_failure, is_inconclusive)
    }
}
