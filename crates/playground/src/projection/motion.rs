//! Describes what moves from frame to frame: the messages in flight and the election timers.

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::{AppendResult, Entry, Envelope, Message, NodeId, Position, count};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Flight, Hop, Machine, Status};
use kvorum_sim::program::ProgramValue;

use crate::director::{is_informative_response, is_waiting_watch, reaches};
use crate::history::first_arrivals::kind_number;
use crate::history::playback::Playback;
use crate::projection::heartbeats::RecentHeartbeats;
use crate::projection::{clients, keys, rejections};
use crate::view::{
    EntryText, LogPosition, MAX_DESCRIBED_ENTRIES, MessageContent, MessageFacts, Shape, TimeScale,
    Traffic, label_of_type, term_of, type_of,
};

/// A message must be on screen at least this long for a viewer to read its label.
const MIN_LABEL_TIME: RealTime = RealTime::from_millis(150);

/// A kind of message counts as new for this many heartbeat intervals after its first arrival.
const NAMING_PERIOD_HEARTBEATS: u64 = 2;

// A held message waits in one of several slots along its link. Positions are fractions of the
// link's length.
const HELD_SLOT_COUNT: u64 = 5;
const FIRST_HELD_SLOT: f32 = 0.35;
const HELD_SLOT_SPACING: f32 = 0.075;

/// Describes the messages and election timers at the current instant. `speed` is the playback
/// speed, or `None` while playback is paused.
pub(crate) fn traffic(playback: &Playback, speed: Option<TimeScale>) -> Traffic {
    let cluster = playback.run.cluster();
    let mut flights: Vec<&Flight> = cluster.network().flights().collect();
    tiny_sort::unstable::sort_by_key(&mut flights, |flight| flight.id);

    // The faster the playback, the longer a message has to travel for its label to be readable.
    let min_flight_time = speed.map_or(Duration::ZERO, |speed| speed.covers(MIN_LABEL_TIME));
    let checks = leadership_checks(cluster);
    let describe = |flight: &&Flight| message_facts(playback, flight, min_flight_time, &checks);

    let mut traffic = Traffic {
        messages: flights.iter().map(describe).collect(),
        timers: election_timers(cluster),
        first_timer: first_to_time_out(playback, &flights),
        ..Traffic::default()
    };
    // `lifetimes` loads later, so don't call it until a key has been used.
    if playback.recent_keys.latest().is_some() {
        traffic.lifetimes = keys::lifetimes(playback);
    }
    if let Some(heartbeats) = RecentHeartbeats::new(playback, speed) {
        traffic.pulses = heartbeats.sent(&flights);
        traffic.timer_resets = heartbeats.received();
    }
    traffic
}

/// Describes a message in flight. If its trip is shorter than `min_flight_time`, nobody could read
/// its label, so its content is left out.
fn message_facts(
    playback: &Playback,
    flight: &Flight,
    min_flight_time: Duration,
    leadership_checks: &[LeadershipCheck],
) -> MessageFacts {
    let shape = Shape::of(&flight.body);
    let confirms_read = leadership_checks.iter().any(|check| check.involves(flight));

    let content = if flight.arrives_at.since(flight.sent_at) >= min_flight_time {
        message_content(playback, flight)
    } else {
        MessageContent::TooFast
    };

    MessageFacts {
        progress: progress(flight, playback.run.cluster().now()),
        lost: flight.lost.is_some(),
        term: term_of(&flight.body),
        kind: flight.body.raft_kind(),
        content,
        is_routine: is_routine(playback, flight, shape, confirms_read),
        is_first: is_new_kind(playback, flight, shape),
        ..MessageFacts::new(flight.id.0, shape, flight.from.into(), flight.to.into())
    }
}

/// Returns the fraction of each node's election timeout that remains, from 1 down to 0.
fn election_timers(cluster: &Cluster) -> Vec<(NodeId, f32)> {
    let remaining_fraction = |machine: &Machine| {
        let (set_at, deadline) = machine.election_timer()?;
        // A held timer doesn't expire until the user fires it, so it stays full.
        let now = if machine.is_timer_held() { set_at } else { cluster.now() };
        Some((machine.id(), 1.0 - elapsed_fraction(set_at, deadline, now)))
    };

    let live_machines = cluster.machines().filter(|machine| machine.status() != Status::Down);
    live_machines.filter_map(remaining_fraction).collect()
}

/// Whether a message is one of the first of its kind in the run.
fn is_new_kind(playback: &Playback, flight: &Flight, shape: Shape) -> bool {
    let Some(raft_kind) = flight.body.raft_kind() else { return false };
    let first_arrival = playback.first_arrivals.of(kind_number(shape, raft_kind));

    let heartbeat_interval = playback.run.cluster().settings().heartbeat_interval;
    flight.sent_at.since(first_arrival) <= heartbeat_interval * NAMING_PERIOD_HEARTBEATS
}

/// Returns the node whose election timer is the first in the run to expire, so that the timer can
/// be labeled. Returns `None` once any Raft message has arrived.
fn first_to_time_out(playback: &Playback, flights: &[&Flight]) -> Option<NodeId> {
    if !playback.first_arrivals.is_empty() {
        return None;
    }

    let first_sender = flights.iter().find_map(|flight| match &flight.body {
        Body::Raft(envelope) => Some(envelope.from),
        _ => None,
    });

    let machines = playback.run.cluster().machines();
    let running =
        machines.filter(|machine| machine.status() == Status::Running && machine.node().is_some());
    let timers = running.filter_map(|machine| {
        let (_, deadline) = machine.election_timer()?;
        // A node that has sent a message has already timed out and restarted its timer, so it has
        // to sort first regardless of its new deadline.
        let is_still_waiting = first_sender != Some(machine.id());
        Some((is_still_waiting, deadline, machine.id()))
    });
    timers.min().map(|(.., node)| node)
}

/// A leader's attempt to confirm with a majority that it's still the leader, before it serves a
/// manual read.
struct LeadershipCheck {
    leader: NodeId,
    started_at: Time,
}

impl LeadershipCheck {
    /// Whether a message was sent to or by the leader after this check started.
    fn involves(&self, flight: &Flight) -> bool {
        let leader = Endpoint::Node(self.leader);
        flight.sent_at >= self.started_at && (flight.from == leader || flight.to == leader)
    }
}

/// Returns the leadership checks that pending reads are waiting for.
fn leadership_checks(cluster: &Cluster) -> Vec<LeadershipCheck> {
    let requests = cluster.request_traces().filter(|request| !is_waiting_watch(request));
    let checks = requests.filter_map(|request| match *request.hops.last()? {
        (started_at, Hop::Confirming { by }) => Some(LeadershipCheck { leader: by, started_at }),
        _ => None,
    });
    checks.collect()
}

/// Whether a message tells its receiver nothing new, like a heartbeat or its acknowledgment. Those
/// do matter if `confirms_read` is true, because a read is waiting for them.
fn is_routine(playback: &Playback, flight: &Flight, shape: Shape, confirms_read: bool) -> bool {
    let is_heartbeat = shape == Shape::Heartbeat;
    let Body::Raft(envelope) = &flight.body else { return is_heartbeat };
    let result = match &envelope.message {
        Message::AppendEntriesResponse { result, .. } => result,
        // A pre-vote is a formality unless it keeps a node from starting an election.
        Message::PreVote { .. } => return reaches_majority(playback.run.cluster(), envelope.from),
        Message::PreVoteResponse { vote_granted: true } => {
            return reaches_majority(playback.run.cluster(), envelope.to);
        }
        _ => return is_heartbeat && !confirms_read,
    };

    let is_significant = confirms_read
        || is_informative_response(result, envelope.from, envelope.to, playback.run.cluster());
    if !is_significant {
        return true;
    }

    // A rejection is harmless if it only happened because two messages arrived out of order.
    rejections::overtaken_entry(playback, envelope).is_some()
}

/// Whether a node can exchange messages with enough voters to win an election.
fn reaches_majority(cluster: &Cluster, id: NodeId) -> bool {
    let Some(node) = cluster.machine(id).and_then(Machine::node) else { return false };
    node.agreement_of(|voter| reaches(cluster, id, voter)).half_that_lacks_most().lacks() == 0
}

/// Returns how far along its link a message is, from 0 to 1.
fn progress(flight: &Flight, now: Time) -> f32 {
    if flight.is_held() {
        // Spread out the messages that are held on a link, so that they don't hide each other.
        let slot = flight.id.0 % HELD_SLOT_COUNT;
        FIRST_HELD_SLOT + HELD_SLOT_SPACING * slot as f32
    } else {
        elapsed_fraction(flight.sent_at, flight.arrives_at, now)
    }
}

/// Extracts the data from which a renderer writes a message's label.
fn message_content(playback: &Playback, flight: &Flight) -> MessageContent {
    let cluster = playback.run.cluster();
    let body = &flight.body;
    match body {
        Body::Raft(envelope) => match rejections::reason(playback, flight) {
            Some(rejection) => MessageContent::Rejection(rejection),
            None => content_of_raft(cluster, envelope),
        },
        Body::Program(message) => content_of_program(Shape::of(body), message),
        Body::Request(_) | Body::Answer(_) => {
            let content = match (flight.from, flight.to) {
                (Endpoint::Client(client), _) | (_, Endpoint::Client(client))
                    if client.is_actor() =>
                {
                    clients::message_content(cluster, client, body)
                }
                _ => content_of_client(cluster, body),
            };
            content.unwrap_or(MessageContent::Empty)
        }
    }
}

/// Extracts the data for the label of a Raft message that isn't a rejection.
fn content_of_raft(cluster: &Cluster, envelope: &Envelope) -> MessageContent {
    match &envelope.message {
        Message::PreVote { last } | Message::RequestVote { last, .. } => {
            MessageContent::VoteRequest { last: log_position(*last) }
        }
        Message::AppendEntries { prev, entries, leader_commit, .. } => {
            let describe =
                |entry: &Entry| (entry.term.0, EntryText::Payload(entry.payload.clone()));
            MessageContent::Append {
                prev: log_position(*prev),
                count: entries.len() as u64,
                entries: entries.iter().take(MAX_DESCRIBED_ENTRIES).map(describe).collect(),
                leader_commit: count(*leader_commit),
            }
        }
        // A successful response only gets a label if it raises the follower's match index.
        Message::AppendEntriesResponse {
            result: result @ AppendResult::Matched { .. }, ..
        } if is_informative_response(result, envelope.from, envelope.to, cluster) => {
            content_of_ack(cluster, envelope)
        }
        Message::InstallSnapshot { about, .. } => {
            MessageContent::Snapshot { last: log_position(Some(about.last)) }
        }
        Message::InstallSnapshotResponse { installed: true, .. } => {
            content_of_ack(cluster, envelope)
        }
        _ => MessageContent::Empty,
    }
}

/// Describes a response that acknowledges entries or a snapshot. It's outdated if its receiver has
/// moved on to a later term, and will therefore ignore it.
fn content_of_ack(cluster: &Cluster, response: &Envelope) -> MessageContent {
    let receiver = cluster.machine(response.to).and_then(Machine::node);
    if receiver.is_some_and(|node| response.term < node.current_term()) {
        return MessageContent::Outdated;
    }
    MessageContent::Stored
}

/// Converts a position to plain numbers. As in the paper, the start of the log has index 0.
fn log_position(position: Option<Position>) -> LogPosition {
    match position {
        Some(Position { index, term }) => LogPosition { index: index.get(), term: term.0 },
        None => LogPosition::default(),
    }
}

/// Extracts the data for the label of a manual request or its reply. Returns `None` for a
/// workload's requests, because there are too many of them to read.
fn content_of_client(cluster: &Cluster, body: &Body) -> Option<MessageContent> {
    let (request_id, reply) = match body {
        Body::Request(request) => (request.id, None),
        Body::Answer(response) => (response.id, Some(&response.reply)),
        Body::Raft(_) | Body::Program(_) => return None,
    };

    let request = cluster
        .request_traces()
        .find(|request| request.id == request_id && request.is_by_hand())?;

    Some(match reply {
        None => MessageContent::Request(request.operation.clone()),
        Some(reply) => MessageContent::Reply(reply.clone()),
    })
}

/// Extracts the data for the label of a program's message. A Raft message is recognized by the
/// field names in the paper, and an unrecognized message is labeled with its type.
#[inline(never)]
fn content_of_program(shape: Shape, message: &ProgramValue) -> MessageContent {
    let content = match shape {
        Shape::Append | Shape::Heartbeat => read_append_entries(message),
        Shape::VoteRequest => read_position(message, "lastLogIndex", "lastLogTerm")
            .map(|last| MessageContent::VoteRequest { last }),
        Shape::Message => {
            let message_type = type_of(message).unwrap_or_default();
            Some(MessageContent::Text(label_of_type(&message_type)))
        }
        _ => None,
    };
    content.unwrap_or(MessageContent::Empty)
}

/// Reads the fields of a program's AppendEntries message. Only `prevLogIndex` is required.
fn read_append_entries(message: &ProgramValue) -> Option<MessageContent> {
    let prev = read_position(message, "prevLogIndex", "prevLogTerm")?;
    let entries = message.get("entries").and_then(ProgramValue::as_list).unwrap_or_default();
    let describe = |entry: &ProgramValue| {
        let term = read_number(entry, "term").unwrap_or_default();
        (term, EntryText::Program(entry.clone()))
    };

    Some(MessageContent::Append {
        prev,
        count: entries.len() as u64,
        entries: entries.iter().take(MAX_DESCRIBED_ENTRIES).map(describe).collect(),
        leader_commit: read_number(message, "leaderCommit").unwrap_or_default(),
    })
}

/// Reads a log position from two fields of a program's message. The term defaults to 0.
fn read_position(
    message: &ProgramValue,
    index_field: &str,
    term_field: &str,
) -> Option<LogPosition> {
    Some(LogPosition {
        index: read_number(message, index_field)?,
        term: read_number(message, term_field).unwrap_or_default(),
    })
}

/// Reads a field of a program's object, if the field holds a whole number.
fn read_number(object: &ProgramValue, field: &str) -> Option<u64> {
    object.get(field).and_then(ProgramValue::as_whole)
}

/// Returns how much of the time from `start` to `end` has passed, from 0 to 1.
fn elapsed_fraction(start: Time, end: Time, now: Time) -> f32 {
    let total = end.since(start).as_micros();
    if total == 0 {
        return 1.0;
    }

    let elapsed = now.since(start).as_micros().min(total);
    elapsed as f32 / total as f32
}
