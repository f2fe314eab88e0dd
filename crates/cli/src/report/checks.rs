//! Judgments as text and as JSON, in the same form for all commands.

use std::process::ExitCode;

use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, evidence_of};
use serde_json::{Value, json};

use crate::output::exit::EXIT_ERROR;
use crate::output::{bad, say};

/// A line for each property.
pub(crate) fn to_text(judgments: &Judgments) -> String {
    with_details(judgments, |_| String::new())
}

/// A line for each property, followed by its `details`. Each advice comes once, after the last
/// property that needs it.
pub(crate) fn with_details(judgments: &Judgments, details: impl Fn(&str) -> String) -> String {
    let advice = |place: usize| Some(judgments.get(place)?.1.missing_evidence()?.advice);
    let mut text = String::new();
    for (place, (property, judgment)) in judgments.iter().enumerate() {
        let judgment = match judgment {
            Judgment::Broken { at, how } => {
                &Judgment::Broken { at: *at, how: evidence_of(property, how).to_owned() }
            }
            other => other,
        };
        text += &format!("{property}: {judgment}\n{}", details(property));
        let mut later = (place + 1..judgments.len()).filter_map(advice);
        let own = advice(place).filter(|own| later.all(|other| other != *own));
        text.extend(own.map(|advice| format!("  {advice}\n")));
    }
    text
}

pub(crate) fn to_json(judgments: &Judgments) -> Value {
    let outcome = |judgment: &Judgment| match judgment {
        Judgment::Holds { count, unit } => {
            json!({ "outcome": "holds", "count": count, "unit": unit.many })
        }
        Judgment::Broken { at, how } => {
            json!({ "outcome": "broken", "at_us": at.as_micros(), "how": how })
        }
        Judgment::NotJudged(missing) => missing_to_json(missing),
    };
    judgments.iter().map(|(property, judgment)| (*property, outcome(judgment))).collect()
}

pub(crate) fn missing_to_json(MissingEvidence { reason, advice }: &MissingEvidence) -> Value {
    json!({ "outcome": "not-judged", "reason": reason, "advice": advice })
}

pub(crate) fn print_inconclusive(MissingEvidence { reason, advice }: &MissingEvidence) {
    say!("{}: {reason}. {advice}", bad("INCONCLUSIVE"));
}

/// The exit status of a command that has judged something.
pub(crate) fn exit_status(is_broken: bool, is_inconclusive: bool) -> ExitCode {
    match (is_broken, is_inconclusive) {
        (true, _) => ExitCode::FAILURE,
        (false, true) => ExitCode::from(EXIT_ERROR),
        (false, false) => ExitCode::SUCCESS,
    }
}
