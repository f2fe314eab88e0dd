//! Tests of the whole crate, and the helpers that they share.

mod actions;
mod checks;
mod cluster_view;
mod dialect;
mod import;
mod playback;
mod trace_files;

use kvorum_determinism::time::Time;
use kvorum_playground::ViewSource;

use crate::format::{self, Mail, SystemInfo};
use crate::{Entry, Kind, Observation, RaftMessage, Source, TraceEvent, TraceEventKind};

// Traces of real etcd 3.5.1 clusters.
const LEADER_KILLED: &str = include_str!("../../../../tests/observed/leader_killed.trace");
const LEADER_PARTITIONED: &str =
    include_str!("../../../../tests/observed/leader_partitioned.trace");

const NO_VIOLATIONS: [&str; 0] = [];

/// Feeds a whole trace to an observation, as if its cluster were still running.
fn observe_live(text: &str) -> Observation {
    let mut observation = Observation::new(Source::Live);
    observation.hear(format::read(text).unwrap());
    observation
}

/// Observes a recording of `events` in a cluster of three voters.
fn observe_three_nodes(events: Vec<TraceEvent>) -> Observation {
    let members = TraceEventKind::Members { voters: vec![1, 2, 3], learners: Vec::new() };
    let begun = vec![at(0, TraceEventKind::Begun(SystemInfo::default())), at(0, members)];
    let mut observation = Observation::new(Source::File);
    observation.hear([begun, events].concat());
    observation
}

/// An event that happens `millis` milliseconds into the trace.
fn at(millis: u64, what: TraceEventKind) -> TraceEvent {
    TraceEvent { at: Time::from_micros(millis * 1_000), what }
}

/// The event log, with one sentence on each line.
fn event_log(observation: &Observation) -> String {
    observation.lines(0).map(|line| line.sentence().text + "\n").collect()
}

fn violated_properties(observation: &Observation) -> Vec<&'static str> {
    let violated = observation.verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
    violated.map(|verdict| verdict.property).collect()
}

/// Parses messages of the form `FROM TO KIND TERM`, separated by semicolons.
/// An `App` (AppendEntries) continues with `PREV_TERM/PREV_INDEX ENTRY COMMIT_INDEX`, where the
/// entry is `TERM:COMMAND`, or `-` for none.
fn sent_messages(lines: &str) -> Vec<TraceEvent> {
    let number = |text: &str| text.parse::<u64>().unwrap();
    let message = |(id, line): (u64, &str)| {
        let mut words = line.trim().split(' ');
        let mut next = || words.next().unwrap_or("0");
        let (from, to, kind, term) = (number(next()), number(next()), next(), number(next()));
        let mut message = RaftMessage { term, ..RaftMessage::default() };
        message.kind = serde_json::from_str(&format!("{kind:?}")).unwrap();

        if message.kind == Kind::App {
            let (log_term, index) = next().split_once('/').unwrap();
            (message.log_term, message.index) = (number(log_term), number(index));
            let entry = next()
                .split_once(':')
                .map(|(term, what)| Entry::new(number(term), message.index + 1, what.to_string()));
            message.entries = entry.into_iter().collect();
            message.commit = number(next());
        }

        let [from, to] = [from, to].map(|node| u32::try_from(node).unwrap());
        at(id, TraceEventKind::Sent(Mail { id, from, to, arrives_at: Time::ZERO, message }))
    };

    (1..).zip(lines.split(';')).map(message).collect()
}
