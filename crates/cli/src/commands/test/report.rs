//! The result of `kvorum test`, whichever clock it used.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{Contradiction, ContraryFact};
use kvorum_process::fault_injection::Performance;
use kvorum_search::{Fault, Size};
use kvorum_sim::check::{CheckResults, MissingEvidence};
use kvorum_sim::program::layout::Layout;
use kvorum_sim::program::module::Part;
use serde_json::Value;

use super::narration::Stall;
use crate::files;
use crate::files::output::OutputOption;
use crate::report::checks;
use crate::report::step_verdict::StepVerdict;
use crate::report::wrong_step::{ExplainedStep, SourceLine};

/// A failure in real time lists only this many of the most recent faults. A shrunk run lists all of
/// its actions, because any of them could be the cause.
const MAX_FAULTS: usize = 8;

#[derive(Default)]
pub(super) struct TestReport {
    pub(super) target: String,
    /// The part of a lab that the report is about.
    pub(super) part: Option<Part>,
    /// Whether the target is a JavaScript file.
    pub(super) is_javascript: bool,
    pub(super) clock: Clock,
    pub(super) seed: u64,
    pub(super) extent: Extent,
    /// The number of runs in simulated time.
    pub(super) runs: u64,
    pub(super) faults: BTreeMap<Fault, u64>,
    /// `None` in simulated time.
    pub(super) performance: Option<Performance>,
    pub(super) check_results: CheckResults,
    /// The number of runs on which the linearizability checker gave up.
    pub(super) undecided_runs: u64,
    /// Whether no nodes were killed because the program has no disk, like a Go module for Maelstrom.
    pub(super) skips_restarts: bool,
    pub(super) failure: Option<Failure>,
    /// Why the test doesn't pass even though nothing failed.
    pub(super) inconclusive: Option<MissingEvidence>,
    /// Set if a search of a lab found something other than an ordinary failure.
    pub(super) lab_finding: Option<LabFinding>,
    /// The first step that Raft forbids.
    pub(super) wrong_step: Option<ExplainedStep>,
    /// What the wrong step means for the test if no property was violated.
    pub(super) step_verdict: Option<StepVerdict>,
    /// Which fields of a JavaScript program hold Raft's state.
    pub(super) layout: Option<Layout>,
    /// The lines that no run executed. `None` if they're unknown or a failure ended the test.
    pub(super) unreached_lines: Option<Vec<SourceLine>>,
    pub(super) notes: Vec<String>,
    /// The file that the run was saved to.
    pub(super) recording: Option<PathBuf>,
    /// Whether the file that the user asked for with `--save` couldn't be written.
    pub(super) is_save_missing: bool,
    /// The command that repeats the test with the same faults.
    pub(super) repeat: String,
}

/// How much was tested, formatted for both kinds of output.
#[derive(Default)]
pub(super) struct Extent {
    pub(super) text: String,
    pub(super) json: Value,
}

/// A result of searching a lab that can't simply be reported as a pass or a failure.
#[derive(PartialEq, Eq)]
pub(super) enum LabFinding {
    /// Kvorum can't run the lab, for the given reason.
    NotUnderstood(String),
    /// A loop spins without sleeping. The search is repeated with a sleep added to the loop.
    BusyLoop,
    /// The violation rests only on Kvorum's guess about which fields hold the log. The search is
    /// repeated without reading the log.
    Unconfirmed,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Clock {
    #[default]
    Simulated,
    Real,
}

impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Real { "real" } else { "simulated" })
    }
}

/// The first violation of a property.
pub(super) struct Failure {
    pub(super) property: &'static str,
    pub(super) at: Time,
    /// The description, without the property's name.
    pub(super) how: String,
    /// The actions and facts that lead to the violation, in chronological order.
    pub(super) events: Vec<KeyEvent>,
    /// How many earlier actions are left out of `events`.
    pub(super) earlier_actions: usize,
    /// The sizes of the run before and after shrinking.
    pub(super) sizes: Option<(Size, Size)>,
    pub(super) stall: Option<Stall>,
}

/// A line in the timeline of a failure.
pub(super) struct KeyEvent {
    pub(super) at: Option<Time>,
    pub(super) text: String,
}

impl Failure {
    /// Builds a failure that lists only the last few actions before the violation.
    pub(super) fn with_recent_actions(
        (property, at, how): (&'static str, Time, &str),
        mut actions: Vec<(Time, String)>,
        contradictions: &[Contradiction],
    ) -> Self {
        actions.retain(|(time, _)| *time <= at);
        let earlier_actions = actions.len().saturating_sub(MAX_FAULTS);
        let recent = actions.split_off(earlier_actions);
        Self {
            earlier_actions,
            ..Self::with_all_actions((property, at, how), recent, contradictions)
        }
    }

    /// Builds a failure whose timeline merges all of `actions` with the facts that contradict each
    /// other under the violated property.
    pub(super) fn with_all_actions(
        (property, at, how): (&'static str, Time, &str),
        actions: Vec<(Time, String)>,
        contradictions: &[Contradiction],
    ) -> Self {
        let facts = contradictions
            .iter()
            .filter(|contradiction| contradiction.property == property)
            .flat_map(|contradiction| &contradiction.facts)
            .map(|ContraryFact { title, made_by }| (made_by.at, title.clone()));
        let events = actions.into_iter().chain(facts);
        let mut events: Vec<_> = events.map(|(at, text)| KeyEvent { at: Some(at), text }).collect();
        events.sort_by_key(|event| event.at);

        let how = how.to_owned();
        Self { property, at, how, events, earlier_actions: 0, sizes: None, stall: None }
    }
}

impl TestReport {
    /// Saves the run to `chosen`, the file for `--save`, or else to a new file with this stem and
    /// extension. The result is worth printing even if that fails, so an error becomes a note.
    pub(super) fn save(&mut self, text: &str, chosen: Option<&Path>, stem: &str, extension: &str) {
        let file = chosen
            .map_or_else(|| files::unused_recording_path(text, stem, extension), Path::to_path_buf);
        match OutputOption::Save.write(&file, [text]) {
            Ok(()) => self.recording = Some(file),
            Err(why) => {
                self.notes.push(format!("{why:#}"));
                self.is_save_missing = chosen.is_some();
            }
        }
    }

    /// Builds the command that opens the saved run in the app.
    pub(super) fn open_command(&self) -> Option<String> {
        let file = self.recording.as_ref()?.to_string_lossy();
        let mut command = format!("kvorum open {}", crate::output::quoted(&file));
        // With `--program`, the command replays the same actions on the user's latest code.
        if self.part.is_some() || self.is_javascript {
            command += &format!(" --program {}", crate::output::quoted(&self.target));
        }
        Some(command)
    }

    /// Returns the wrong step, but only if no property was violated.
    pub(super) fn warning(&self) -> Option<&ExplainedStep> {
        if self.failure.is_none() { self.wrong_step.as_ref() } else { None }
    }

    /// Whether a lab's failure was withdrawn because it rests only on a guess about the fields.
    pub(super) fn is_unconfirmed(&self) -> bool {
        self.lab_finding == Some(LabFinding::Unconfirmed)
    }

    /// Makes a test that would pass inconclusive if it has an unconfirmed wrong step. This comes
    /// last, so that such a step doesn't keep a lab's later parts from being tested.
    pub(super) fn with_step_verdict(mut self) -> Self {
        if self.has_passed() {
            self.inconclusive = self.step_verdict.and_then(StepVerdict::missing_evidence);
        }
        self
    }

    /// Whether a wrong step fails the test although no property was violated.
    pub(super) fn has_fatal_step(&self) -> bool {
        self.step_verdict == Some(StepVerdict::Fails)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failure.is_some() || self.has_fatal_step()
    }

    pub(super) fn has_passed(&self) -> bool {
        !self.has_failed() && self.inconclusive.is_none()
    }

    pub(super) fn exit_status(&self) -> ExitCode {
        checks::exit_status(self.has_failed(), self.inconclusive.is_some() || self.is_save_missing)
    }
}
