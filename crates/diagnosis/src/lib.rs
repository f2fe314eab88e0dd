//! Guesses which lines of a user's program led to a failure.
//!
//! The checker reports the line that did something forbidden, which we call the *wrong line*. The
//! mistake is usually elsewhere. For example, the line that grants a second vote is fine, but the
//! condition above it forgot to check `votedFor`.
//!
//! [`explain`] replays the run to collect its steps (`history.rs`). The program's engine lists the
//! expressions that each step evaluated, and `slice.rs` follows them back from the wrong line,
//! favoring those that mention the fields of the broken rule (`relevance/`).
//!
//! Some causes lie in an earlier step. The simulator knows every node's true state, so we can tell
//! a false belief from a wrong calculation and trace the belief to its origin. `earlier_steps.rs`
//! chooses a heuristic for each kind of mistake, and `stalls.rs` handles runs that make no
//! progress. A heuristic returns `None` if its pattern doesn't fit the run.

mod answers;
mod earlier_steps;
mod errors;
mod evaluation;
mod follower_progress;
mod history;
mod past_step;
mod reads;
mod relevance;
mod slice;
mod snapshots;
mod stalls;
mod violations;

use std::collections::BTreeSet;

use kvorum_script::recording::Recording;
use kvorum_sim::check::{Evidence, Misstep, Violation, WrongStep};
use kvorum_sim::program::{Evaluation, SiteKind, Source};

use self::history::History;
use self::relevance::Topics;

const MAX_CAUSES: usize = 3;

/// A cause quotes at most this many lines of a long expression.
const MAX_QUOTED_LINES: u32 = 4;

/// Why a step went wrong.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    /// The number and text of the line that built the offending message or response, if shared code
    /// such as an outbox sent it.
    pub origin: Option<(u32, String)>,
    /// How an earlier step led to this one, as a sentence without a final period.
    pub background: Option<String>,
    /// The likely causes, best first.
    pub causes: Vec<Cause>,
}

impl Explanation {
    fn new(background: String, causes: impl IntoIterator<Item = Cause>) -> Self {
        Self { background: Some(background), ..Self::from_causes(causes) }
    }

    fn from_causes(causes: impl IntoIterator<Item = Cause>) -> Self {
        Self { causes: causes.into_iter().collect(), ..Self::default() }
    }

    /// Puts `preface` before the background. Returns `None` if there's no background.
    fn with_preface(self, preface: &str) -> Option<Self> {
        Some(Self::new(format!("{preface}; {}", self.background?), self.causes))
    }

    /// Keeps only the best few causes, with at most one for each line.
    fn keep_top_causes(mut self) -> Self {
        let mut lines = BTreeSet::new();
        self.causes.retain(|cause| lines.insert(cause.line));
        self.causes.truncate(MAX_CAUSES);
        self
    }

    /// Returns the lines of the call stack that a report shows above the causes, innermost first.
    /// The more causes there are, the fewer callers fit. If there's an origin, it replaces the
    /// stack.
    pub fn stack_lines_to_show<'s>(&'s self, step: &'s WrongStep) -> Vec<&'s (u32, String)> {
        if let Some(origin) = &self.origin {
            return vec![origin];
        }
        let is_cause = |line: u32| self.causes.iter().any(|cause| cause.line == line);
        let lines = step.lines.iter().filter(|(line, _)| !is_cause(*line));
        lines.take(1 + MAX_CAUSES - self.causes.len()).collect()
    }
}

/// An expression that contributed to a wrong step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    pub line: u32,
    pub last_line: u32,
    /// The source of these lines, joined by spaces.
    pub text: String,
    /// What the expression did, such as `this condition was true`.
    pub part: String,
}

impl Cause {
    /// Quotes an evaluation's source lines and describes what it did.
    fn new(source: &Source, evaluation: &Evaluation) -> Self {
        let site = &evaluation.site;
        let is_result = site.kind == SiteKind::Value || !site.assigns.is_empty();
        let part = match (site.kind, &evaluation.value) {
            (SiteKind::Condition, Some(value)) => format!("this condition was {value}"),
            (SiteKind::Return, Some(value)) => format!("this returned {value}"),
            (SiteKind::Return, None) => "this produced the result".to_owned(),
            _ if !site.mutates.is_empty() => format!("this changed `{}`", site.mutates[0]),
            (_, Some(value)) if is_result => format!("this evaluated to {value}"),
            (SiteKind::Value, None) => "this produced the value".to_owned(),
            _ => "this ran".to_owned(),
        };

        let line = site.first_line;
        let last_line = site.last_line.min(line + MAX_QUOTED_LINES - 1);
        let numbered_lines = (1..).zip(source.text().lines());
        let quoted = numbered_lines.filter(|(number, _)| (line..=last_line).contains(number));
        let text = quoted.map(|(_, text)| text.trim()).collect::<Vec<_>>().join(" ");
        Self { line, last_line, text, part }
    }

    fn described_as(self, part: impl Into<String>) -> Self {
        Self { part: part.into(), ..self }
    }
}

/// Explains a wrong step by replaying the first `events` events of its recording. The explanation
/// is empty if the program's engine can't list evaluations, or if the replay doesn't reproduce the
/// step.
pub fn explain(recording: &Recording, events: u64, wrong: &WrongStep) -> Explanation {
    let Some((mut history, misstep)) = History::up_to(recording, events, wrong) else {
        return Explanation::default();
    };

    // If shared code sent the offending message, investigate the line that built it instead.
    let reported_line = wrong.lines.first().map(|(line, _)| *line);
    let origin = reported_line
        .and_then(|line| history.last_step().output_origin(line))
        .map(|cause| (cause.line, cause.text));
    let wrong_line = origin.as_ref().map(|(line, _)| *line).or(reported_line);
    history.wrong_line = wrong_line;

    let last = history.last_step();
    let earlier = earlier_steps::explain(&history, &misstep).unwrap_or_default();

    // Once a wrong response has been traced, it doesn't matter how the log was committed.
    let is_wrong_response =
        matches!(misstep, Misstep::Broke(Violation { evidence: Evidence::NoOrder { .. }, .. }));
    let topics = if is_wrong_response && earlier.background.is_some() {
        Topics::new(&last.step)
    } else {
        relevance::topics_for(&last.step, &misstep)
    };

    // If the wrong line is in a helper, its caller made the decision.
    let call = wrong_line.and_then(|line| last.helper_call(line));
    let deciding_line = call.as_ref().map(|call| call.line).or(wrong_line);

    let mut causes = earlier.causes;
    causes.extend(call);
    causes.extend(last.causes(deciding_line, &topics));
    // The report already shows the wrong line, so don't repeat it as a cause.
    causes.retain(|cause| Some(cause.line) != wrong_line && Some(cause.line) != reported_line);
    Explanation { origin, background: earlier.background, causes }.keep_top_causes()
}

/// Explains why a recorded run is making no progress after `events` events. The explanation is
/// empty if the run has a wrong step, can't be inspected, or fits no known pattern.
pub fn explain_stall(recording: &Recording, events: u64) -> Explanation {
    match History::replay(recording, events) {
        Some((history, run)) if !run.has_wrong_step() => {
            stalls::explain_majority(history, run.cluster()).unwrap_or_default().keep_top_causes()
        }
        _ => Explanation::default(),
    }
}
