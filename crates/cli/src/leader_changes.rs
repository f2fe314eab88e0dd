//! The changes of leader in imported logs, as text and as JSON.

use kvorum_determinism::time::{Duration, Time};
use kvorum_trace::readers::date;
use kvorum_trace::trace::System;
use kvorum_trace::{Clue, LeaderChange, LeaderHistory, Observation};
use serde_json::{Value, json};

/// Each change with its causes, and an empty line. The text is empty unless the trace comes from logs.
pub(super) fn to_text(trace: &Observation) -> String {
    if trace.system() != System::Logs {
        return String::new();
    }
    let LeaderHistory { began_ms, has_times, changes } = LeaderHistory::of(trace);
    if changes.is_empty() {
        return "The logs show no change of leader.\n\n".to_string();
    }
    let time = |at: Time| match (began_ms, at.as_millis()) {
        _ if !has_times => String::new(),
        (0, ms) => format!("{}.{:03} s  ", ms / 1_000, ms % 1_000),
        (began, ms) => format!("{}  ", date(began.saturating_add(ms))),
    };
    let clock = match began_ms {
        _ if !has_times => "without times",
        0 => "in seconds from the first line",
        _ => "in UTC if the logs name a zone",
    };
    let mut text = format!("Changes of leader as far as the logs show them, {clock}:\n");
    for change in &changes {
        text += &format!("{}{change}\n", time(change.at));
        text.extend(change.causes.iter().map(|clue| format!("  {}{clue}\n", time(clue.at))));
        text.extend(
            change.unknown().map(|words| format!("  Unknown: the logs don't show {words}.\n")),
        );
    }
    text + "\n"
}

pub(super) fn to_json(trace: &Observation) -> Value {
    let cause = |clue: &Clue| {
        json!({
            "at_us": clue.at.as_micros(),
            "node": clue.node.to_string(),
            "kind": clue.kind(),
            "seen": clue.to_string(),
        })
    };
    let change = |change: &LeaderChange| {
        json!({
            "at_us": change.at.as_micros(),
            "is_earlier": change.is_earlier,
            "from": change.from.map(|node| node.to_string()),
            "to": change.to.map(|node| node.to_string()),
            "to_name": change.to_name,
            "term": change.term,
            "leaderless_us": change.leaderless.map(Duration::as_micros),
            "causes": change.causes.iter().map(cause).collect::<Value>(),
            "unknown": change.unknown(),
        })
    };
    LeaderHistory::of(trace).changes.iter().map(change).collect()
}
