//! The first wrong step of a program, as text and as JSON.

use kvorum_sim::check::WrongStep;
use serde_json::{Value, json};

/// The step as text: a sentence, the offending line of the program and its callers, the event, and the node's memory.
pub(super) fn to_text(step: &WrongStep) -> String {
    let mut text = format!("first wrong step, at {}: {step}\n", step.at);
    let width = lines(step).map(|(line, _)| line.to_string().len()).max().unwrap_or(0);
    for (place, (line, code)) in lines(step).enumerate() {
        let how = if place == 0 { "line     " } else { "called by" };
        text += &format!("  {how} {line:>width$}:  {code}\n");
    }
    text += &format!("  it handled {}\n", step.handled);
    for (place, (field, value)) in step.knew.iter().enumerate() {
        let label = if place == 0 { "it knew" } else { "" };
        text += &format!("  {label:10} {field}: {value}\n");
    }
    text
}

pub(super) fn to_json(step: &WrongStep) -> Value {
    let line = |(line, code): &(u32, String)| json!({ "line": line, "text": code });
    let known = |(field, value): &(String, String)| json!({ "field": field, "value": value });
    json!({
        "at_us": step.at.as_micros(),
        "events": step.events,
        "node": step.node.to_string(),
        "what": step.what,
        "handled": step.handled,
        "knew": step.knew.iter().map(known).collect::<Vec<_>>(),
        "section": step.section,
        "lines": lines(step).map(line).collect::<Vec<_>>(),
    })
}

/// The source lines of the step. Empty for a process, whose source is unknown.
fn lines(step: &WrongStep) -> impl Iterator<Item = &(u32, String)> {
    step.lines.iter().filter(|(_, code)| !code.is_empty())
}
