//! Runs a program through the trials of an exercise, and explains why it failed.
//!
//! The verdict depends only on the exercise and the program's text, so the student's browser, the
//! teacher's browser, and the `kvorum` command all agree.

use std::fmt;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Bookmark, Speed};
use kvorum_script::recording::{Instant, Recording};
use kvorum_search::{Effort, Replay, shrink};
use kvorum_sim::check::{Property, Violation, WrongStep};
use kvorum_sim::cluster::{Action, ClusterConfig};
use kvorum_sim::program::{Source, engine};
use serde::{Deserialize, Serialize};

use crate::exercises::clues::{Clue, StepHistory};
use crate::exercises::runner::{Halt, TrialResult, TrialRunner};
use crate::exercises::{Exercise, scenarios};

/// The number of trials that a program has to pass.
pub const TRIALS_PER_EXERCISE: u64 = 200;

/// How long a grader waits for all the trials of one program. A solution needs a second or two, so
/// only a program whose steps are hundreds of times slower reaches this limit.
pub const TIME_LIMIT: RealTime = RealTime::from_secs(60);

/// How long a grader waits before it kills the worker that runs a program. The worker enforces
/// [`TIME_LIMIT`] itself, unless it hangs inside a step.
pub const KILL_TIMEOUT: RealTime = RealTime::from_secs(75);

/// The budget for shrinking a failed trial, which takes about a second.
const SHRINK_EFFORT: Effort = Effort(8_000);

/// The real time that it takes to watch a failed trial.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(15);

/// A student's program for an exercise, ready to be tested.
///
/// A challenge is graded by replaying the student's own run (see [`Grading`](crate::Grading)). An
/// exercise has no such run, so this type generates trials and returns a [`Verdict`]. It knows
/// nothing about students or points, which are left to the `grading` crate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExerciseProgram {
    pub exercise: &'static Exercise,
    pub source: Source,
}

/// The result of a program's trials. It's the counterpart of a challenge's [`Grade`](crate::Grade).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The number of trials that the program passed. The remaining trials are skipped after one in
    /// which the program stops with an error or causes too many events.
    #[serde(rename = "storms")]
    pub trials: u64,
    /// The failure that's easiest to understand, or `None` if the program passed every trial.
    pub failed: Option<ExerciseFailure>,
}

/// Why a program didn't pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseFailure {
    /// A sentence without the final period.
    pub why: String,
    /// The same sentence without node names and numbers, so that equal mistakes can be grouped.
    pub mistake: String,
    /// The probable cause, if no single step is wrong.
    pub clue: Option<Clue>,
    /// The clue's line if it has one. Otherwise, the lines of the first wrong step and its callers.
    pub lines: Vec<u32>,
    /// The URL fragment of the smallest failing trial, at the instant of the failure.
    pub link: Option<String>,
    /// Whether `why` only describes the trial's first wrong step.
    #[serde(default)]
    pub is_wrong_step: bool,
}

/// A trial that the program didn't pass.
struct FailedTrial {
    /// `None` if the trial ran to its end, but contains a step that Raft forbids.
    halt: Option<Halt>,
    /// How the scenario explains a wrong response in the phase where the trial ended.
    wrong_response_reason: Option<&'static str>,
    replay: Replay,
}

/// The ways in which a trial can fail, from the easiest to understand to the hardest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FailureKind {
    /// The program stopped with an error, or caused too many events.
    ErrorOrFlood,
    Violation,
    WrongStep,
    UnmetRequirement,
}

impl ExerciseProgram {
    /// Runs the first `trials` trials. `should_continue` is called very often with the number of
    /// finished trials. If it returns false, the verdict is [`Verdict::too_slow`].
    pub fn play(&self, trials: u64, should_continue: &dyn Fn(u64) -> bool) -> Verdict {
        let should_shrink = false;
        self.run_trials(trials, should_continue, should_shrink)
    }

    /// Like [`Self::play`], but runs all the trials and tries to shrink the reported one.
    pub fn play_and_shrink(&self, should_continue: &dyn Fn(u64) -> bool) -> Verdict {
        let should_shrink = self.exercise.scenario.shrinks;
        self.run_trials(TRIALS_PER_EXERCISE, should_continue, should_shrink)
    }

    /// Runs the partition that follows exercise 2, in which even a solution loses data. Returns
    /// `None` if the exercise has no epilogue.
    pub fn epilogue(&self) -> Option<ExerciseFailure> {
        self.exercise.epilogue?;
        let failed_trial = self.run_trial(0, scenarios::partition, &|| true)?;
        Some(failed_trial.to_failure())
    }

    /// Runs one trial per seed, and reports the failure that's easiest to understand.
    fn run_trials(
        &self,
        trials: u64,
        should_continue: &dyn Fn(u64) -> bool,
        should_shrink: bool,
    ) -> Verdict {
        if let Some(failure) = self.check_source() {
            return Verdict { trials: 0, failed: Some(failure) };
        }

        let scenario = self.exercise.scenario.run;
        let mut passed = 0;
        let mut clearest: Option<FailedTrial> = None;
        for seed in 0..trials {
            let Some(trial) = self.run_trial(seed, scenario, &|| should_continue(seed)) else {
                passed += 1;
                continue;
            };
            if trial.halt == Some(Halt::Canceled) {
                return Verdict::too_slow();
            }

            let kind = trial.kind();
            if clearest.as_ref().is_none_or(|clearest| trial.rank() < clearest.rank()) {
                clearest = Some(trial);
            }

            // These trials are slow, and the next one would only fail in the same way.
            if kind == FailureKind::ErrorOrFlood {
                break;
            }
        }

        let failed = clearest.map(|trial| {
            let shrunk = if should_shrink { self.shrink_failure(&trial) } else { None };
            shrunk.unwrap_or_else(|| trial.to_failure())
        });
        Verdict { trials: passed, failed }
    }

    /// Returns a failure if the program can't run at all.
    fn check_source(&self) -> Option<ExerciseFailure> {
        let Some(engine) = engine() else {
            return Some(ExerciseFailure::because("no engine is available to run the program"));
        };

        let error = engine.check(&self.source).err()?;
        Some(ExerciseFailure {
            why: format!("the program can't run: {}", error.why),
            lines: error.place.iter().map(|(line, _)| *line).collect(),
            ..ExerciseFailure::because("the program can't run")
        })
    }

    /// Runs a scenario with one seed. Returns `None` if the program passes.
    fn run_trial(
        &self,
        seed: u64,
        scenario: fn(&mut TrialRunner) -> TrialResult,
        should_continue: &dyn Fn() -> bool,
    ) -> Option<FailedTrial> {
        let sizes = self.exercise.scenario.cluster_sizes;
        let nodes = sizes[usize::try_from(seed % sizes.len() as u64).unwrap_or(0)];
        let config = ClusterConfig { nodes, seed };

        let mut trial = TrialRunner::new(config, &self.source, should_continue);
        let halt = scenario(&mut trial).err();

        let TrialRunner { replay, wrong_response_reason, .. } = trial;
        let has_failed = halt.is_some() || replay.run().wrong_step().is_some();
        has_failed.then_some(FailedTrial { halt, wrong_response_reason, replay })
    }

    /// Looks for a smaller trial that violates the same property, and describes its failure.
    fn shrink_failure(&self, trial: &FailedTrial) -> Option<ExerciseFailure> {
        let (_, violation) = trial.replay.run().violation()?;
        let effort =
            if violation.property == Property::Program { Effort(0) } else { SHRINK_EFFORT };
        let shrunk = shrink(&trial.recording(), violation.property, effort, |_| {})?;

        // Shrinking can stray into faults that only a later exercise can survive.
        if !self.solution_survives(&shrunk.recording, shrunk.shown.at) {
            return None;
        }

        let wrong_step = shrunk.wrong_step.as_ref();
        Some(trial.failure_at(Some(shrunk.violation), wrong_step, shrunk.recording, shrunk.shown))
    }

    /// Whether this exercise's solution gets through the same actions without a violation or a
    /// wrong step.
    fn solution_survives(&self, recording: &Recording, end: Time) -> bool {
        let mut replay = Replay::new(recording.cluster_config);
        let source = Source::new(self.exercise.solution());
        replay.act(Time::ZERO, &Action::Program { nodes: Vec::new(), source });

        // Skip the first action, which loads the student's program.
        for timed in recording.actions.iter().skip(1) {
            replay.pass(timed.when.at, |_| true);
            replay.act(timed.when.at, &timed.action);
        }
        replay.pass(end, |_| true);

        replay.run().violation().is_none() && replay.run().wrong_step().is_none()
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(text: &str) -> Option<Self> {
        let (id, program) = text.split_once('\n')?;
        Some(Self { exercise: Exercise::named(id)?, source: Source::new(program) })
    }
}

/// Writes the exercise's ID on the first line, followed by the program.
impl fmt::Display for ExerciseProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}", self.exercise.id, self.source.text())
    }
}

impl Verdict {
    /// Serializes the verdict so that a worker can report it.
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Parses the output of [`Self::to_text`].
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// The verdict on a program whose trials take too long.
    pub fn too_slow() -> Self {
        Self::not_played("the program is too slow to be graded")
    }

    /// The verdict on a program whose trials couldn't be run.
    pub fn not_played(why: &str) -> Self {
        Self { trials: 0, failed: Some(ExerciseFailure::because(why)) }
    }
}

impl FailedTrial {
    fn kind(&self) -> FailureKind {
        match (self.replay.run().violation(), self.halt) {
            (Some((_, Violation { property: Property::Program, .. })), _)
            | (_, Some(Halt::TooManyEvents)) => FailureKind::ErrorOrFlood,
            (Some(_), _) => FailureKind::Violation,
            (None, None) => FailureKind::WrongStep,
            (None, Some(_)) => FailureKind::UnmetRequirement,
        }
    }

    /// A sort key that puts the easiest failure to understand first. Among failures of the same
    /// kind, it prefers fewer actions and then fewer events.
    fn rank(&self) -> (FailureKind, usize, u64) {
        (self.kind(), self.replay.actions().len(), self.replay.instant().events)
    }

    fn recording(&self) -> Recording {
        let cluster_config = self.replay.run().cluster().cluster_config();
        Recording { cluster_config, actions: self.replay.actions().to_vec() }
    }

    /// Describes the failure without shrinking the trial. Its link shows the end of the trial, or
    /// the first wrong step if no property was violated.
    fn to_failure(&self) -> ExerciseFailure {
        let violation = self.replay.run().violation().map(|(_, violation)| *violation);
        let wrong_step = self.replay.run().wrong_step();
        let shown = match (&wrong_step, violation) {
            (Some(step), None) => Instant { events: step.events, at: step.at },
            _ => self.replay.instant(),
        };

        let mut recording = self.recording();
        recording.actions.retain(|timed| timed.when <= shown);
        self.failure_at(violation, wrong_step.as_ref(), recording, shown)
    }

    /// Describes the failure that `recording` reaches at the instant `shown`. The recording is
    /// either this trial or a shrunk version of it.
    fn failure_at(
        &self,
        violation: Option<Violation>,
        wrong_step: Option<&WrongStep>,
        recording: Recording,
        shown: Instant,
    ) -> ExerciseFailure {
        let why = self.why(violation, wrong_step);
        let is_wrong_step = wrong_step.is_some() && self.scenario_reason(violation).is_none();
        let clue = self.find_clue(violation, wrong_step, &recording, shown);
        let lines = match clue.as_ref().and_then(|clue| clue.line) {
            Some(line) => vec![line],
            None => wrong_step.iter().flat_map(|step| &step.lines).map(|(line, _)| *line).collect(),
        };

        let speed = Speed::passing(shown.at.since(Time::ZERO), PLAYBACK_TIME);
        let link = Bookmark { speed, ..Bookmark::new(recording, shown) }.to_fragment();
        ExerciseFailure {
            mistake: generalize(&why),
            why,
            clue,
            lines,
            link: Some(link),
            is_wrong_step,
        }
    }

    /// Replays the recording to look for the mistakes that typically cause this kind of failure.
    fn find_clue(
        &self,
        violation: Option<Violation>,
        wrong_step: Option<&WrongStep>,
        recording: &Recording,
        end: Instant,
    ) -> Option<Clue> {
        let history = || StepHistory::replay(recording, end);
        let property = violation.map(|violation| violation.property);
        match (property, wrong_step, self.halt) {
            (None, None, Some(Halt::UnmetRequirement(_))) => history().explain_stall(),
            (None, None, Some(Halt::TooManyEvents)) => history().find_repeated_rejection(),
            (Some(Property::Linearizability), ..) | (Some(_), None, _) => {
                history().explain_data_loss()
            }
            // The step may be an endless loop, which would take a long time to replay.
            (Some(Property::Program), ..) => None,
            _ => history().find_unsaved_entry(),
        }
    }

    /// Returns the scenario's own explanation, if the failure is a wrong response.
    fn scenario_reason(&self, violation: Option<Violation>) -> Option<&'static str> {
        let is_wrong_response = violation?.property == Property::Linearizability;
        if is_wrong_response { self.wrong_response_reason } else { None }
    }

    /// Words the reason for the failure, using the most specific information available.
    fn why(&self, violation: Option<Violation>, wrong_step: Option<&WrongStep>) -> String {
        if let Some(reason) = self.scenario_reason(violation) {
            reason.to_string()
        } else if let Some(step) = wrong_step {
            format!("{} {}", step.node, step.misstep)
        } else if let Some(violation) = violation {
            violation.evidence.to_string()
        } else if let Some(Halt::UnmetRequirement(failure)) = self.halt {
            failure.to_string()
        } else {
            "the nodes use far more messages or timers than they need".to_string()
        }
    }
}

impl ExerciseFailure {
    /// A failure that has a reason, but no trial to show.
    fn because(why: &str) -> Self {
        Self {
            why: why.to_string(),
            mistake: why.to_string(),
            clue: None,
            lines: Vec::new(),
            link: None,
            is_wrong_step: false,
        }
    }

    /// The trial that shows the failure.
    pub fn trial(&self) -> Option<Bookmark> {
        Bookmark::parse(self.link.as_ref()?).ok()
    }
}

/// For example, `line 85: n2 votes for n1 in term 1, but has already voted for n2`.
impl fmt::Display for ExerciseFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.lines.first() {
            write!(f, "line {line}: ")?;
        }
        f.write_str(&self.why)?;
        if let Some(clue) = &self.clue {
            write!(f, " ({})", clue.words)?;
        }
        Ok(())
    }
}

/// Removes the node names and numbers from a sentence, so that equal mistakes read the same.
fn generalize(sentence: &str) -> String {
    sentence.split(' ').map(generalize_word).collect::<Vec<_>>().join(" ")
}

/// Replaces a node name with "a node" and a number with "N," keeping the punctuation around it.
fn generalize_word(word: &str) -> String {
    let core_start = word.find(char::is_alphanumeric).unwrap_or(word.len());
    let (prefix, rest) = word.split_at(core_start);
    let core_length = rest.find([',', ':', '\'', ')']).unwrap_or(rest.len());
    let (core, suffix) = rest.split_at(core_length);

    let is_number = |text: &str| text.parse::<u64>().is_ok();
    let replacement = if core.strip_prefix('n').is_some_and(is_number) {
        "a node"
    } else if is_number(core) {
        "N"
    } else {
        core
    };
    format!("{prefix}{replacement}{suffix}")
}

#[cfg(test)]
mod tests {
    use super::generalize;

    #[test]
    fn the_same_mistake_on_different_nodes_reads_the_same() {
        let general = generalize("n1 wins n2's vote in term 3, but its last entry (11) is older");
        assert_eq!(general, "a node wins a node's vote in term N, but its last entry (N) is older");
    }
}
