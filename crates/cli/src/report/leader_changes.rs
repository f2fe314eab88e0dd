//! Reports the leader changes in imported logs, and what each node knew, as text and as JSON. A
//! node's log is divided into phases, during which its knowledge of the leader stayed the same.

use kvorum_determinism::time::{Duration, Time};
use kvorum_import::format_date;
use kvorum_trace::format::System;
use kvorum_trace::{Clue, LeaderChange, LeaderHistory, Observation, Phase, TimePrecision};
use serde_json::{Value, json};

/// The text shows only this many of each node's latest phases. The JSON includes all of them.
const MAX_PHASES: usize = 8;

/// Lists each leader change with its causes, followed by each node's phases. The text is empty
/// unless the trace was imported from logs.
pub(crate) fn to_text(trace: &Observation) -> String {
    if trace.system() != System::Logs {
        return String::new();
    }

    let history = LeaderHistory::of(trace);
    let mut text = changes_to_text(&history);
    for (node, phases) in history.phases.iter().filter(|(_, phases)| !phases.is_empty()) {
        text += &format!("\nWhat {node} knew, according to its own log:\n");

        let skipped = phases.len().saturating_sub(MAX_PHASES);
        if skipped > 0 {
            text += &format!("(earlier periods omitted: {skipped}; use --json to see them)\n");
        }
        for phase in &phases[skipped..] {
            text += &format!("{}{node} {phase}\n", time_column(&history, phase.at));
            text += &clues_to_text(&history, &phase.clues);
        }
    }
    text + "\n"
}

/// Lists each leader change with the log lines that explain it, and says what remains unknown.
fn changes_to_text(history: &LeaderHistory) -> String {
    if history.changes.is_empty() {
        return "The imported lines don't show any leader changes.\n".to_string();
    }

    let time_note = match (history.resolution, history.began_ms) {
        (TimePrecision::NoTimes, _) => "no timestamps available",
        (_, 0) => "times are in seconds since the first imported line",
        _ => "times are in UTC if the logs include a time zone",
    };
    let mut text = format!("Leader changes found in the logs ({time_note}):\n");
    for change in &history.changes {
        text += &format!("{}{change}\n", time_column(history, change.at));
        text += &clues_to_text(history, &change.causes);
        if let Some(unknown) = change.open_question() {
            text += &format!("  Unknown: Kvorum can't tell {unknown}.\n");
        }
    }
    text
}

/// Formats each clue as an indented line that starts with its time.
fn clues_to_text(history: &LeaderHistory, clues: &[Clue]) -> String {
    clues.iter().map(|clue| format!("  {}{clue}\n", time_column(history, clue.at))).collect()
}

/// Formats a time for the start of a line, including the gap after it. The time is only as precise
/// as the logs, because any further digits exist just to keep the events apart.
fn time_column(history: &LeaderHistory, at: Time) -> String {
    // If the date on which the logs began is unknown, count from their first line.
    let ms = at.as_millis();
    let (time, unit) = match history.began_ms {
        0 => (format!("{}.{:03}", ms / 1_000, ms % 1_000), " s"),
        began_ms => (format_date(began_ms.saturating_add(ms)), ""),
    };

    match history.resolution {
        TimePrecision::Exact => format!("{time}{unit}  "),
        TimePrecision::Seconds => format!("{}{unit}  ", &time[..time.len() - ".000".len()]),
        TimePrecision::NoTimes => String::new(),
    }
}

/// Adds the fields `leader_changes` and `knowledge` (each node's phases) to a JSON report.
pub(crate) fn add_json(trace: &Observation, report: &mut Value) {
    let LeaderHistory { changes, phases, .. } = LeaderHistory::of(trace);
    report["leader_changes"] = changes.iter().map(change_to_json).collect();
    for (node, phases) in phases {
        report["knowledge"][node.to_string()] = phases.iter().map(phase_to_json).collect();
    }
}

fn change_to_json(change: &LeaderChange) -> Value {
    json!({
        "at_us": change.at.as_micros(),
        "is_earlier": change.is_earlier,
        "from": change.from.map(|node| node.to_string()),
        "to": change.to.map(|node| node.to_string()),
        "to_name": change.to_name,
        "term": change.term,
        "leaderless_us": change.leaderless.map(|outage| outage.span.as_micros()),
        "leaderless_node": change.leaderless.and_then(|outage| Some(outage.node?.to_string())),
        "causes": change.causes.iter().map(clue_to_json).collect::<Value>(),
        "unknown": change.open_question(),
    })
}

fn phase_to_json(phase: &Phase) -> Value {
    json!({
        "at_us": phase.at.as_micros(),
        "summary": phase.to_string(),
        "leaderless_us": phase.leaderless.map(Duration::as_micros),
        "lines": phase.clues.iter().map(clue_to_json).collect::<Value>(),
    })
}

fn clue_to_json(clue: &Clue) -> Value {
    json!({
        "at_us": clue.at.as_micros(),
        "node": clue.node.to_string(),
        "kind": clue.kind_name(),
        "seen": clue.to_string(),
    })
}
