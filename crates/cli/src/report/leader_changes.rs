//! The changes of leader in imported logs, and what each node knew, as text and as JSON.

use kvorum_determinism::time::{Duration, Time};
use kvorum_trace::format::System;
use kvorum_trace::import::date;
use kvorum_trace::{Clue, LeaderChange, LeaderHistory, Observation, Phase, Resolution};
use serde_json::{Value, json};

/// How many phases of a node the text has. The JSON has all.
const MAX_PHASES: usize = 8;

/// Each change with its causes, and each node's phases. Empty unless the trace comes from logs.
pub(crate) fn to_text(trace: &Observation) -> String {
    if trace.system() != System::Logs {
        return String::new();
    }
    let LeaderHistory { began_ms, resolution, changes, phases } = LeaderHistory::of(trace);
    let time = |at| time_column(began_ms, at, resolution);
    let clock = match began_ms {
        _ if resolution == Resolution::NoTimes => "no timestamps available",
        0 => "times are in seconds since the first imported line",
        _ => "times are in UTC if the logs include a time zone",
    };
    let mut text = format!("Leader changes found in the logs ({clock}):\n");
    if changes.is_empty() {
        text = "The imported lines don't show any leader changes.\n".to_string();
    }
    for change in &changes {
        text += &format!("{}{change}\n", time(change.at));
        text.extend(change.causes.iter().map(|clue| format!("  {}{clue}\n", time(clue.at))));
        text.extend(
            change.unknown().map(|words| format!("  Unknown: Kvorum can't tell {words}.\n")),
        );
    }
    for (node, phases) in phases.iter().filter(|(_, phases)| !phases.is_empty()) {
        text += &format!("\nWhat {node} knew, according to its own log:\n");
        let skipped = phases.len().saturating_sub(MAX_PHASES);
        if skipped > 0 {
            text += &format!("(earlier periods omitted: {skipped}; use --json to see them)\n");
        }
        for phase in &phases[skipped..] {
            text += &format!("{}{node} {phase}\n", time(phase.at));
            text.extend(phase.clues.iter().map(|clue| format!("  {}{clue}\n", time(clue.at))));
        }
    }
    text + "\n"
}

/// A time with the digits that the lines have.
fn time_column(began_ms: u64, at: Time, resolution: Resolution) -> String {
    let ms = at.as_millis();
    let (time, unit) = match began_ms {
        0 => (format!("{}.{:03}", ms / 1_000, ms % 1_000), " s"),
        _ => (date(began_ms.saturating_add(ms)), ""),
    };
    match resolution {
        Resolution::Exact => format!("{time}{unit}  "),
        Resolution::Seconds => format!("{}{unit}  ", &time[..time.len() - ".000".len()]),
        Resolution::NoTimes => String::new(),
    }
}

/// Adds the fields `leader_changes` and `knowledge` to a report.
pub(crate) fn add_json(trace: &Observation, report: &mut Value) {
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
            "leaderless_us": change.leaderless.map(|outage| outage.span.as_micros()),
            "leaderless_node": change.leaderless.and_then(|outage| Some(outage.node?.to_string())),
            "causes": change.causes.iter().map(cause).collect::<Value>(),
            "unknown": change.unknown(),
        })
    };
    let phase = |phase: &Phase| {
        json!({
            "at_us": phase.at.as_micros(),
            "summary": phase.to_string(),
            "leaderless_us": phase.leaderless.map(Duration::as_micros),
            "lines": phase.clues.iter().map(cause).collect::<Value>(),
        })
    };
    let LeaderHistory { changes, phases, .. } = LeaderHistory::of(trace);
    report["leader_changes"] = changes.iter().map(change).collect();
    for (node, phases) in phases {
        report["knowledge"][node.to_string()] = phases.iter().map(phase).collect();
    }
}
