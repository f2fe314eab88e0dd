//! The moving parts: messages in flight and election timers.

use std::cmp::Reverse;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::{AppendResult, Entry, Envelope, Message, NodeId, Position, count};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Flight, Hop, Server, Status};
use kvorum_sim::program::ProgramValue;

use crate::director::is_news;
use crate::history::first_arrivals::{KINDS, kind_number};
use crate::history::playback::Playback;
use crate::projection::refusal;
use crate::view::{
    EntryText, LogPosition, MAX_DESCRIBED_ENTRIES, MessageContent, MessageFacts, MessageView,
    Motion, Shape, TimeScale, Traffic, label_of_type, term_of, type_of,
};

/// The minimum real time that a viewer needs to read a label.
const MIN_LABEL_TIME: RealTime = RealTime::from_millis(150);

/// The most messages of one kind that are labeled by name at the same time.
const MAX_NAMED: u8 = 2;

/// A kind of message is labeled by name for this many heartbeat intervals after its first arrival.
const NAMED_INTERVALS: u64 = 2;

/// The released form of [`traffic`].
pub(crate) fn motion(playback: &Playback, passing: Option<TimeScale>) -> Motion {
    traffic(playback, passing).into()
}

/// Everything that moves, as of now, at a playback speed or paused (`None`).
pub(crate) fn traffic(playback: &Playback, passing: Option<TimeScale>) -> Traffic {
    let cluster = playback.run.cluster();
    let now = cluster.now();
    // The cluster time that passes in `MIN_LABEL_TIME`.
    let readable = passing.map_or(Duration::ZERO, |scale| scale.covers(MIN_LABEL_TIME));
    let checks = leadership_checks(cluster);
    let facts = |flight: &&Flight| {
        let is_check = |&(leader, since): &(NodeId, Time)| {
            flight.sent_at >= since && [flight.from, flight.to].contains(&Endpoint::Node(leader))
        };
        let view = message(flight, now);
        let is_readable = flight.arrives_at.since(flight.sent_at) >= readable;
        MessageFacts {
            kind: flight.body.raft_kind(),
            content: if is_readable { content(playback, flight) } else { MessageContent::TooFast },
            is_routine: is_routine(playback, flight, view.shape, checks.iter().any(is_check)),
            is_first: false,
            view,
        }
    };
    let mut flights: Vec<&Flight> = cluster.network().flights().collect();
    tiny_sort::unstable::sort_by_key(&mut flights, |flight| flight.id);
    let mut messages: Vec<MessageFacts> = flights.iter().map(facts).collect();
    mark_first(playback, &flights, &mut messages);
    let timers = cluster
        .servers()
        .filter(|server| server.status() != Status::Down)
        .filter_map(|server| {
            let (set_at, deadline) = server.election_timer()?;
            let now = if server.is_timer_held() { set_at } else { now };
            Some((server.id(), 1.0 - share(set_at, deadline, now)))
        })
        .collect();
    Traffic { messages, timers, first_timer: first_timer(playback, &flights) }
}

/// Marks the messages that introduce their kinds. `flights` and `messages` are in the same order.
fn mark_first(playback: &Playback, flights: &[&Flight], messages: &mut [MessageFacts]) {
    let period = playback.run.cluster().settings().heartbeat_interval * NAMED_INTERVALS;
    // The slowest messages of a broadcast are chosen, since they stay on screen the longest.
    let rank = |place: usize| (flights[place].sent_at, Reverse(flights[place].arrives_at));
    for _ in 0..MAX_NAMED {
        let mut chosen = [None; KINDS];
        for (place, message) in messages.iter().enumerate() {
            let Some(kind) = message.kind.filter(|_| !message.is_first) else { continue };
            let (number, sent_at) = (kind_number(message.view.shape, kind), flights[place].sent_at);
            let first = playback.first_arrivals.of(number);
            if (sent_at <= first || sent_at.since(first) <= period)
                && chosen[number].is_none_or(|best| rank(place) < rank(best))
            {
                chosen[number] = Some(place);
            }
        }
        if chosen.iter().all(Option::is_none) {
            break;
        }
        for place in chosen.into_iter().flatten() {
            messages[place].is_first = true;
        }
    }
}

/// The node that times out first, until the first message of its election arrives.
fn first_timer(playback: &Playback, flights: &[&Flight]) -> Option<NodeId> {
    if !playback.first_arrivals.is_empty() {
        return None;
    }
    let running = playback.run.cluster().servers().filter(|it| it.status() == Status::Running);
    let timers = running.filter(|server| server.node().is_some()).filter_map(|server| {
        // A node that has sent a message has already timed out, which restarted its timer.
        let has_expired = flights.iter().find_map(|flight| match &flight.body {
            Body::Raft(envelope) => Some(envelope.from),
            _ => None,
        }) == Some(server.id());
        Some((!has_expired, server.election_timer()?.1, server.id()))
    });
    timers.min().map(|(.., node)| node)
}

/// The leaders that ask a majority before they answer a manual read, and since when.
fn leadership_checks(cluster: &Cluster) -> Vec<(NodeId, Time)> {
    let check = |hop: &(Time, Hop)| match *hop {
        (since, Hop::Confirming { by }) => Some((by, since)),
        _ => None,
    };
    cluster.request_traces().filter_map(|request| check(request.hops.last()?)).collect()
}

fn is_routine(playback: &Playback, flight: &Flight, shape: Shape, serves_read: bool) -> bool {
    let Body::Raft(envelope) = &flight.body else { return shape == Shape::Heartbeat };
    let Message::AppendEntriesResponse { result, .. } = &envelope.message else {
        return shape == Shape::Heartbeat && !serves_read;
    };
    !serves_read && !is_news(result, envelope.from, envelope.to, playback.run.cluster())
        || refusal::overtaken_entry(playback, envelope).is_some()
}

fn message(flight: &Flight, now: Time) -> MessageView {
    MessageView {
        id: flight.id.0,
        shape: Shape::of(&flight.body),
        from: flight.from.into(),
        to: flight.to.into(),
        // Held messages of one link must not hide each other.
        progress: if flight.is_held() {
            0.35 + 0.075 * (flight.id.0 % 5) as f32
        } else {
            share(flight.sent_at, flight.arrives_at, now)
        },
        lost: flight.lost.is_some(),
        term: term_of(&flight.body),
        label: String::new(),
    }
}

fn content(playback: &Playback, flight: &Flight) -> MessageContent {
    let (cluster, body) = (playback.run.cluster(), &flight.body);
    let envelope = match body {
        Body::Raft(envelope) => envelope,
        Body::Program(message) => return content_of_program(Shape::of(body), message),
        Body::Request(_) | Body::Answer(_) => {
            return content_of_client(cluster, body).unwrap_or(MessageContent::Empty);
        }
    };
    if let Some(rejection) = refusal::rejection(playback, flight) {
        return MessageContent::Rejection(rejection);
    }
    match &envelope.message {
        Message::PreVote { last } | Message::RequestVote { last, .. } => {
            MessageContent::VoteRequest { last: position(*last) }
        }
        Message::AppendEntries { prev, entries, leader_commit, .. } => {
            let describe =
                |entry: &Entry| (entry.term.0, EntryText::Payload(entry.payload.clone()));
            MessageContent::Append {
                prev: position(*prev),
                count: entries.len() as u64,
                entries: entries.iter().take(MAX_DESCRIBED_ENTRIES).map(describe).collect(),
                leader_commit: count(*leader_commit),
            }
        }
        Message::AppendEntriesResponse {
            result: result @ AppendResult::Matched { .. }, ..
        } if is_news(result, envelope.from, envelope.to, cluster) => {
            acknowledgment(cluster, envelope)
        }
        Message::InstallSnapshot { about, .. } => {
            MessageContent::Snapshot { last: position(Some(about.last)) }
        }
        Message::InstallSnapshotResponse { installed: true, .. } => {
            acknowledgment(cluster, envelope)
        }
        _ => MessageContent::Empty,
    }
}

fn acknowledgment(cluster: &Cluster, envelope: &Envelope) -> MessageContent {
    let receiver = cluster.server(envelope.to).and_then(Server::node);
    if receiver.is_some_and(|node| envelope.term < node.current_term()) {
        return MessageContent::Outdated;
    }
    MessageContent::Stored
}

fn position(position: Option<Position>) -> LogPosition {
    let convert = |it: Position| LogPosition { index: it.index.get(), term: it.term.0 };
    position.map(convert).unwrap_or_default()
}

/// A manual request, or the reply to it. The requests of a workload are too many to read.
#[inline(never)]
fn content_of_client(cluster: &Cluster, body: &Body) -> Option<MessageContent> {
    let (id, reply) = match body {
        Body::Request(request) => (request.id, None),
        Body::Answer(answer) => (answer.id, Some(&answer.reply)),
        Body::Raft(_) | Body::Program(_) => return None,
    };
    let request = cluster.request_traces().find(|it| it.id == id && it.client.is_by_hand())?;
    Some(match reply {
        None => MessageContent::Request(request.operation.clone()),
        Some(reply) => MessageContent::Reply(reply.clone()),
    })
}

/// The fields of a program's message if it uses the Raft paper's names, and otherwise its type.
#[inline(never)]
fn content_of_program(shape: Shape, message: &ProgramValue) -> MessageContent {
    let number = |of: &ProgramValue, name| of.get(name).and_then(ProgramValue::as_whole);
    let position = |index, term| {
        let term = number(message, term).unwrap_or_default();
        Some(LogPosition { index: number(message, index)?, term })
    };
    let content = match shape {
        Shape::Append | Shape::Heartbeat => position("prevLogIndex", "prevLogTerm").map(|prev| {
            let all = message.get("entries").and_then(ProgramValue::as_list).unwrap_or_default();
            let describe = |entry: &ProgramValue| {
                (number(entry, "term").unwrap_or_default(), EntryText::Program(entry.clone()))
            };
            MessageContent::Append {
                prev,
                count: all.len() as u64,
                entries: all.iter().take(MAX_DESCRIBED_ENTRIES).map(describe).collect(),
                leader_commit: number(message, "leaderCommit").unwrap_or_default(),
            }
        }),
        Shape::VoteRequest => {
            position("lastLogIndex", "lastLogTerm").map(|last| MessageContent::VoteRequest { last })
        }
        Shape::Message => {
            Some(MessageContent::Text(label_of_type(&type_of(message).unwrap_or_default())))
        }
        _ => None,
    };
    content.unwrap_or(MessageContent::Empty)
}

/// The fraction of the time between two instants that has passed, 0 to 1.
fn share(from: Time, to: Time, now: Time) -> f32 {
    let whole = to.since(from).as_micros();
    if whole == 0 {
        return 1.0;
    }
    let part = now.since(from).as_micros().min(whole);
    part as f32 / whole as f32
}
