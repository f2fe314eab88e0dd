//! Finds the lines that have caused a program's wrong step.
//!
//! The line of a wrong step does the harm, but the mistake is usually in a condition or a
//! calculation before it.
//!
//! # Design
//!
//! The run is played again, to get all steps up to the wrong one (`history.rs`). The engine lists
//! the expressions that a step evaluates, and `slice.rs` follows them back from the harm: to the
//! conditions that let it happen, and to the values that they read. Of these, it prefers
//! comparisons that mention the fields of the broken rule (`relevance.rs`). Some causes lie in an
//! earlier step. Kvorum knows what all nodes had at that time, so it can tell a false belief from a
//! wrong calculation, and follows the belief to its origin: a number that a leader keeps for a
//! follower (`follower_progress.rs`), an election or a lost vote (`earlier_steps.rs`), an applied
//! entry (`answers.rs`), a snapshot (`snapshots.rs`), or a read that was put aside (`reads.rs`).
//! Without a forbidden step, a run ends in an error (`errors.rs`), a broken property
//! (`violations.rs`), or a stall (`stalls.rs`).

mod answers;
mod earlier_steps;
mod errors;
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

/// The most causes of an explanation.
const MAX_CAUSES: usize = 3;

/// The most lines that are quoted of one expression.
const MAX_QUOTED_LINES: u32 = 4;

/// Why a step went wrong.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    /// The number and the text of the line that has made a harmful message or answer, if general
    /// code has sent it.
    pub origin: Option<(u32, String)>,
    /// The effect of an earlier step on this one, as a sentence without a full stop.
    pub background: Option<String>,
    /// The most telling comes first.
    pub causes: Vec<Cause>,
}

impl Explanation {
    fn new(background: Option<String>, causes: impl IntoIterator<Item = Cause>) -> Self {
        Self { origin: None, background, causes: causes.into_iter().collect() }
    }

    /// Puts a sentence before the background; `None` if there is no background.
    fn prefaced(self, preface: &str) -> Option<Self> {
        Some(Self::new(Some(format!("{preface}; {}", self.background?)), self.causes))
    }

    /// Keeps the first causes that have different lines.
    fn shortened(mut self) -> Self {
        let mut lines = BTreeSet::new();
        self.causes.retain(|cause| lines.insert(cause.line));
        self.causes.truncate(MAX_CAUSES);
        self
    }

    /// The lines of a step's call stack that a report shows before the causes: the harm, and as
    /// many callers as the causes leave room for.
    pub fn shown_stack<'s>(&'s self, step: &'s WrongStep) -> Vec<&'s (u32, String)> {
        if let Some(origin) = &self.origin {
            return vec![origin];
        }
        let is_cause = |line: u32| self.causes.iter().any(|cause| cause.line == line);
        let lines = step.lines.iter().filter(|(line, _)| !is_cause(*line));
        lines.take(1 + MAX_CAUSES - self.causes.len()).collect()
    }
}

/// An expression that had a part in a wrong step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    pub line: u32,
    pub last_line: u32,
    /// The source of these lines, joined by spaces.
    pub text: String,
    /// Its part, in a few words: `this condition was true`.
    pub part: String,
}

impl Cause {
    fn of(source: &Source, evaluation: &Evaluation) -> Self {
        let site = &evaluation.site;
        let part = match (site.kind, &evaluation.value, site.mutates.first()) {
            (SiteKind::Condition, Some(value), _) => format!("this condition was {value}"),
            (SiteKind::Return, Some(value), _) => format!("this returned {value}"),
            (SiteKind::Return, None, _) => "this produced the result".to_owned(),
            (.., Some(name)) => format!("this changed `{name}`"),
            (_, Some(value), _) if site.kind == SiteKind::Value || !site.assigns.is_empty() => {
                format!("this evaluated to {value}")
            }
            (SiteKind::Value, ..) => "this produced the value".to_owned(),
            _ => "this ran".to_owned(),
        };
        let line = site.first_line;
        let last_line = site.last_line.min(line + MAX_QUOTED_LINES - 1);
        let lines = (1..)
            .zip(source.text().lines())
            .filter(|numbered| (line..=last_line).contains(&numbered.0));
        let text = lines.map(|(_, text)| text.trim()).collect::<Vec<_>>().join(" ");
        Self { line, last_line, text, part }
    }
}

/// Explains the wrong step of a recorded run that has this many events. The explanation is empty if
/// the program's engine can't list evaluations, or the run does not repeat.
pub fn explain(recording: &Recording, events: u64, wrong: &WrongStep) -> Explanation {
    let Some((history, misstep)) = History::up_to(recording, events, wrong) else {
        return Explanation::default();
    };
    let sending = wrong.lines.first().map(|(line, _)| *line);
    let origin =
        sending.and_then(|line| history.wrong().origin(line)).map(|cause| (cause.line, cause.text));
    let harm = origin.as_ref().map(|(line, _)| *line).or(sending);
    let Explanation { background, causes: earlier, .. } =
        earlier_steps::explain(&history, &misstep, harm).unwrap_or_default();
    // If an answer contradicts the node's own log, it does not matter how that log was committed.
    let is_misapplied = background.is_some()
        && matches!(misstep, Misstep::Broke(Violation { evidence: Evidence::NoOrder { .. }, .. }));
    let topics = if is_misapplied {
        Topics::new(&history.wrong().step)
    } else {
        relevance::of(&history.wrong().step, &misstep)
    };
    let call = harm.and_then(|line| history.wrong().call_of_helper(line));
    let own = history.wrong().causes(call.as_ref().map(|call| call.line).or(harm), &topics);
    let causes = earlier.into_iter().chain(call).chain(own);
    let causes = causes.filter(|cause| ![harm, sending].contains(&Some(cause.line)));
    Explanation { origin, ..Explanation::new(background, causes).shortened() }
}

/// Explains why a recorded run without a wrong step makes no progress after this many events. It
/// may be empty, like [`explain`].
pub fn explain_stall(recording: &Recording, events: u64) -> Explanation {
    let history = History::replay(recording, events).filter(|(_, run)| !run.has_wrong_step());
    history
        .and_then(|(history, run)| stalls::of_majority(history, run.cluster()))
        .unwrap_or_default()
        .shortened()
}
