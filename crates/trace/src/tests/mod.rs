//! Tests of the whole crate, and the helpers that they share.

mod actions;
mod checks;
mod cluster_view;
mod dialect;
mod playback;

use kvorum_determinism::time::Time;
use kvorum_playground::ViewSource;

use crate::format::{self, SentMessage, SystemInfo};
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

fn count_checked(observation: &Observation) -> usize {
    observation.checks().iter().filter(|check| check.has_evidence()).count()
}

fn violated_properties(observation: &Observation) -> Vec<&'static str> {
    let violated = observation.checks().into_iter().filter(|check| check.is_violated());
    violated.map(|check| check.property).collect()
}

fn message(kind: Kind, term: u64) -> RaftMessage {
    RaftMessage { kind, term, ..RaftMessage::default() }
}

/// An AppendEntries request for the start of the log, which the methods below can extend.
fn append_in_term(term: u64) -> RaftMessage {
    message(Kind::App, term)
}

/// The sender and the receiver of a message, by number.
#[derive(Clone, Copy)]
struct Link {
    from: u32,
    to: u32,
}

const N1_TO_N2: Link = Link { from: 1, to: 2 };
const N1_TO_N3: Link = Link { from: 1, to: 3 };
const N2_TO_N1: Link = Link { from: 2, to: 1 };
const N2_TO_N3: Link = Link { from: 2, to: 3 };
const N3_TO_N1: Link = Link { from: 3, to: 1 };
const N3_TO_N2: Link = Link { from: 3, to: 2 };

impl RaftMessage {
    /// Sets `prevLogIndex`. That entry is from the message's term, unless `prev_term` says
    /// otherwise.
    fn after_index(self, index: u64) -> Self {
        Self { index, log_term: self.term, ..self }
    }

    fn prev_term(self, log_term: u64) -> Self {
        Self { log_term, ..self }
    }

    fn entry(self, command: &str) -> Self {
        let term = self.term;
        self.entry_from_term(term, command)
    }

    fn entry_from_term(self, term: u64, command: &str) -> Self {
        Self { entries: vec![Entry::new(term, self.index + 1, command.to_string())], ..self }
    }

    fn committing(self, commit: u64) -> Self {
        Self { commit, ..self }
    }
}

/// The events for sending these messages, one millisecond apart.
fn sent_messages(messages: impl IntoIterator<Item = (Link, RaftMessage)>) -> Vec<TraceEvent> {
    let event = |(id, (Link { from, to }, message))| {
        at(id, TraceEventKind::Sent(SentMessage { id, from, to, arrives_at: Time::ZERO, message }))
    };
    (1..).zip(messages).map(event).collect()
}
