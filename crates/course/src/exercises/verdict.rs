//! Runs a program through the trials of an exercise. The verdict depends only on the exercise and
//! the program's text, so the student's page, the teacher's page and the CLI agree.

use std::fmt;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Bookmark, Speed};
use kvorum_script::recording::{Instant, Recording};
use kvorum_search::{Effort, Replay, shrink};
use kvorum_sim::check::{Property, Violation, WrongStep};
use kvorum_sim::cluster::{Action, ClusterConfig};
use kvorum_sim::program::{Source, engine};
use serde::{Deserialize, Serialize};

use crate::exercises::clues::{Clue, Steps};
use crate::exercises::runner::{Flow, Halt, TrialRunner};
use crate::exercises::{Exercise, scenarios};

/// The number of trials per exercise.
pub const TRIALS_PER_EXERCISE: u64 = 200;

/// How long a grader waits for the trials of one program. A solution needs one or two seconds; only
/// a program whose steps are hundreds of times slower reaches this limit.
pub const TIME_LIMIT: RealTime = RealTime::from_secs(60);

/// When a grader kills the worker of a program. A worker keeps [`TIME_LIMIT`] itself, unless it
/// hangs inside a step.
pub const KILL_TIMEOUT: RealTime = RealTime::from_secs(75);

/// The effort for shrinking a failed trial: about a second.
const SHRINK_EFFORT: Effort = Effort(8_000);

/// The real time that it takes to watch a failed trial.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(15);

/// A program that is handed in for an exercise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExerciseProgram {
    pub stage: &'static Exercise,
    pub source: Source,
}

/// The result of a program's trials.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The number of trials passed. No more are run after one in which the program stopped with an
    /// error.
    pub storms: u64,
    /// `None` if it has passed all.
    pub failed: Option<ExerciseFailure>,
}

/// Why a program does not pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseFailure {
    /// A sentence without a full stop.
    pub why: String,
    /// The same without nodes and numbers: equal for equal mistakes.
    pub mistake: String,
    /// The probable cause, if no single step is wrong.
    pub clue: Option<Clue>,
    /// The line of the clue, or else the line of the first wrong step and those of its callers.
    pub lines: Vec<u32>,
    /// The URL fragment of the smallest failing trial, at the instant of the failure.
    pub link: Option<String>,
}

/// A trial that a program has not passed.
struct FailedTrial {
    /// `None` if the trial ran to its end, but contains a step that Raft forbids.
    halt: Option<Halt>,
    wrong_answer: Option<&'static str>,
    replay: Replay,
}

impl ExerciseProgram {
    /// Runs so many trials. `goes_on` is called very often with the number of finished trials, and
    /// returns false to cancel.
    pub fn play(&self, trials: u64, goes_on: &dyn Fn(u64) -> bool) -> Verdict {
        self.judge(trials, goes_on, false)
    }

    /// Runs all trials, and shrinks the one that failed.
    pub fn play_and_shrink(&self, goes_on: &dyn Fn(u64) -> bool) -> Verdict {
        self.judge(TRIALS_PER_EXERCISE, goes_on, true)
    }

    /// Runs the partition that follows exercise 2, in which even a solution loses data.
    pub fn epilogue(&self) -> Option<ExerciseFailure> {
        self.stage.epilogue?;
        Some(self.play_trial(0, scenarios::partition, &|| true)?.to_failure())
    }

    fn judge(&self, trials: u64, goes_on: &dyn Fn(u64) -> bool, shrinks: bool) -> Verdict {
        match engine().map(|engine| engine.check(&self.source)) {
            Some(Ok(())) => {}
            Some(Err(failure)) => {
                let lines = failure.place.iter().map(|(line, _)| *line).collect();
                let why = format!("the program can't run: {}", failure.why);
                let failed = ExerciseFailure {
                    why,
                    lines,
                    ..ExerciseFailure::because("the program can't run")
                };
                return Verdict { storms: 0, failed: Some(failed) };
            }
            None => return Verdict::not_played("no engine is available to run the program"),
        }
        let (mut passed, mut clearest) = (0, None::<FailedTrial>);
        for seed in 0..trials {
            let Some(trial) = self.play_trial(seed, self.stage.scenario.play, &|| goes_on(seed))
            else {
                passed += 1;
                continue;
            };
            if trial.halt == Some(Halt::Stopped) {
                return Verdict::too_slow();
            }
            // Errors and floods take long, and the next trial would only repeat them.
            let is_last = trial.rank().0 == 0;
            clearest = clearest.filter(|known| known.rank() <= trial.rank()).or(Some(trial));
            if is_last {
                break;
            }
        }
        let shrinks = shrinks && self.stage.scenario.shrinks;
        let failed = clearest.map(|trial| {
            shrinks.then(|| self.shrunk(&trial)).flatten().unwrap_or_else(|| trial.to_failure())
        });
        Verdict { storms: passed, failed }
    }

    fn play_trial(
        &self,
        seed: u64,
        play: fn(&mut TrialRunner) -> Flow,
        goes_on: &dyn Fn() -> bool,
    ) -> Option<FailedTrial> {
        let sizes = self.stage.scenario.sizes;
        let nodes = sizes[usize::try_from(seed % sizes.len() as u64).unwrap_or(0)];
        let mut trial = TrialRunner::new(ClusterConfig { nodes, seed }, &self.source, goes_on);
        let halt = play(&mut trial).err();
        let TrialRunner { replay, wrong_answer, .. } = trial;
        let has_failed = halt.is_some() || replay.run().wrong_step().is_some();
        has_failed.then_some(FailedTrial { halt, wrong_answer, replay })
    }

    /// A smaller trial that breaks the same property. Shrinking can stray into faults that belong
    /// to a later exercise, so the result counts only if this exercise's solution survives it.
    fn shrunk(&self, trial: &FailedTrial) -> Option<ExerciseFailure> {
        let (_, violation) = trial.replay.run().violation()?;
        let effort =
            if violation.property == Property::Program { Effort(0) } else { SHRINK_EFFORT };
        let small = shrink(&trial.recording(), violation.property, effort, |_| {})?;
        let mut solved = Replay::new(small.recording.cluster_config);
        let source = Source::new(self.stage.solution());
        solved.act(Time::ZERO, &Action::Program { nodes: Vec::new(), source });
        for timed in small.recording.actions.iter().skip(1) {
            solved.pass(timed.when.at, |_| true);
            solved.act(timed.when.at, &timed.action);
        }
        solved.pass(small.shown.at, |_| true);
        let is_fair = solved.run().violation().is_none() && solved.run().wrong_step().is_none();
        let (violation, step) = (Some(small.violation), small.wrong_step.as_ref());
        is_fair.then(|| trial.failure_at(violation, step, small.recording, small.shown))
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(text: &str) -> Option<Self> {
        let (id, program) = text.split_once('\n')?;
        Some(Self { stage: Exercise::named(id)?, source: Source::new(program) })
    }
}

/// The exercise's id, and the program from the second line on.
impl fmt::Display for ExerciseProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}", self.stage.id, self.source.text())
    }
}

impl Verdict {
    /// Serializes the verdict, for a worker to report it.
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// The verdict on a program whose trials take too long.
    pub fn too_slow() -> Self {
        Self::not_played("the program is too slow to be graded")
    }

    /// The verdict on a program whose trials could not be run.
    pub fn not_played(why: &str) -> Self {
        Self { storms: 0, failed: Some(ExerciseFailure::because(why)) }
    }
}

impl FailedTrial {
    /// Lower is easier to understand: an error, then a broken property, a forbidden step, and a
    /// missing result. Shorter trials win ties.
    fn rank(&self) -> (u8, usize, u64) {
        let kind = match (self.replay.run().violation(), self.halt) {
            (Some((_, Violation { property: Property::Program, .. })), _) => 0,
            (_, Some(Halt::Endless)) => 0,
            (Some(_), _) => 1,
            (None, None) => 2,
            (None, Some(_)) => 3,
        };
        (kind, self.replay.actions().len(), self.replay.instant().events)
    }

    fn recording(&self) -> Recording {
        let cluster_config = self.replay.run().cluster().cluster_config();
        Recording { cluster_config, actions: self.replay.actions().to_vec() }
    }

    fn to_failure(&self) -> ExerciseFailure {
        let violation = self.replay.run().violation().map(|(_, violation)| *violation);
        let (step, mut recording) = (self.replay.run().wrong_step(), self.recording());
        let shown = match (&step, violation) {
            (Some(step), None) => Instant { events: step.events, at: step.at },
            _ => self.replay.instant(),
        };
        recording.actions.retain(|timed| timed.when <= shown);
        self.failure_at(violation, step.as_ref(), recording, shown)
    }

    /// The failure that this recording shows at this instant.
    fn failure_at(
        &self,
        violation: Option<Violation>,
        step: Option<&WrongStep>,
        recording: Recording,
        shown: Instant,
    ) -> ExerciseFailure {
        let why = self.why(violation, step);
        let steps = || Steps::of(&recording, shown);
        let clue = match (violation.map(|violation| violation.property), step, self.halt) {
            (None, None, Some(Halt::Unmet(_))) => steps().why_nothing_happens(),
            (None, None, Some(Halt::Endless)) => steps().repeated_refusal(),
            (Some(Property::Linearizability), ..) | (Some(_), None, _) => {
                steps().why_data_is_lost()
            }
            // A replay of an endless step would take long.
            (Some(Property::Program), ..) => None,
            _ => steps().unsaved_entry(),
        };
        let lines = match clue.as_ref().and_then(|clue| clue.line) {
            Some(line) => vec![line],
            None => step.iter().flat_map(|step| &step.lines).map(|(line, _)| *line).collect(),
        };
        let speed = Speed::passing(shown.at.since(Time::ZERO), PLAYBACK_TIME);
        let link = Bookmark { speed, ..Bookmark::new(recording, shown) }.to_fragment();
        ExerciseFailure { mistake: in_general(&why), why, clue, lines, link: Some(link) }
    }

    fn why(&self, violation: Option<Violation>, step: Option<&WrongStep>) -> String {
        let is_answer =
            violation.is_some_and(|violation| violation.property == Property::Linearizability);
        match (self.wrong_answer.filter(|_| is_answer), step, violation, self.halt) {
            (Some(meaning), ..) => meaning.to_string(),
            (_, Some(step), ..) => format!("{} {}", step.node, step.what),
            (_, _, Some(violation), _) => violation.evidence.to_string(),
            (.., Some(Halt::Unmet(unmet))) => unmet.to_string(),
            _ => "the nodes use far more messages or timers than they need".to_string(),
        }
    }
}

impl ExerciseFailure {
    fn because(why: &str) -> Self {
        let (why, mistake) = (why.to_string(), why.to_string());
        Self { why, mistake, clue: None, lines: Vec::new(), link: None }
    }

    /// Whether the reason for this failure is just a description of `step`. This type is released
    /// and stored, so it can't gain a field for that. `FailedTrial::why` writes the text.
    #[doc(hidden)]
    pub fn describes(&self, step: &WrongStep) -> bool {
        self.why.ends_with(&step.what)
    }

    /// The trial that shows the failure.
    pub fn storm(&self) -> Option<Bookmark> {
        Bookmark::parse(self.link.as_ref()?).ok()
    }
}

/// `line 85: n2 votes for n1 in term 1, but has already voted for n2`.
impl fmt::Display for ExerciseFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.lines.iter().take(1).try_for_each(|line| write!(f, "line {line}: "))?;
        f.write_str(&self.why)?;
        self.clue.iter().try_for_each(|clue| write!(f, " ({})", clue.words))
    }
}

/// A sentence without its nodes and numbers.
fn in_general(sentence: &str) -> String {
    let is_number = |word: &str| word.parse::<u64>().is_ok();
    let general = |word: &str| {
        let start = word.find(char::is_alphanumeric).unwrap_or(word.len());
        let (before, rest) = word.split_at(start);
        let (bare, after) = rest.split_at(rest.find([',', ':', '\'', ')']).unwrap_or(rest.len()));
        let general = match bare.strip_prefix('n') {
            Some(number) if is_number(number) => "a node",
            _ if is_number(bare) => "N",
            _ => bare,
        };
        format!("{before}{general}{after}")
    };
    sentence.split(' ').map(general).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::in_general;

    #[test]
    fn the_same_mistake_on_different_nodes_reads_the_same() {
        let general = in_general("n1 wins n2's vote in term 3, but its last entry (11) is older");
        assert_eq!(general, "a node wins a node's vote in term N, but its last entry (N) is older");
    }
}
