//! Finds the activity in a cluster that decides the automatic speed.

use kvorum_determinism::time::RealTime;
use kvorum_raft::{AppendResult, Message, Node, NodeId, Role};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Flight, RequestTrace, Server, Status};

use super::situation::{contenders, manual_requests};
use super::{quorum, requests};
use crate::view::Shape;

/// The real time that a message is in flight in a lesson, or between programs.
const SLOW_FLIGHT: RealTime = RealTime::from_millis(1_300);

/// The same while the first write is replicated.
const FIRST_WRITE_FLIGHT: RealTime = RealTime::from_millis(1_000);

/// The same in an election, and while a node catches up.
const USUAL_FLIGHT: RealTime = RealTime::from_millis(850);

/// The same between nodes for any other request.
const QUICK_FLIGHT: RealTime = RealTime::from_millis(520);

/// The same to and from a client, and under a background workload.
const BRIEF_FLIGHT: RealTime = RealTime::from_millis(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    /// Messages of a story are in flight. Each should take this real time.
    Messages(RealTime),
    /// Nothing happens until an election timer runs out.
    ElectionTimer,
    /// Nothing happens until a client retries or gives up.
    ClientTimer,
    /// Nothing but heartbeats, and attempts that can't succeed.
    Idle,
}

impl Activity {
    /// A waiting lesson may be about attempts that fail, so it shows them all.
    pub(super) fn of(cluster: &Cluster, is_lesson_waiting: bool, is_first_write: bool) -> Self {
        let is_busy = cluster.workload().is_some();
        let shows_all = is_lesson_waiting || cluster.has_programs();
        let flight_time = if shows_all {
            let mut flights = cluster.network().flights();
            flights.any(|flight| is_interesting(flight, cluster, is_busy)).then_some(SLOW_FLIGHT)
        } else {
            story_flight_time(cluster, is_first_write)
        };
        let can_elect = || {
            quorum::working_leader(cluster).is_none() && quorum::best_reach(cluster).lacks() == 0
        };
        match flight_time {
            Some(flight_time) => Self::Messages(flight_time),
            None if !shows_all && can_elect() => Self::ElectionTimer,
            None if !is_lesson_waiting && manual_requests(cluster).next().is_some() => {
                Self::ClientTimer
            }
            None if is_busy => Self::Messages(BRIEF_FLIGHT),
            None => Self::Idle,
        }
    }
}

/// The real time for the slowest message in flight that moves a story on.
fn story_flight_time(cluster: &Cluster, is_first_write: bool) -> Option<RealTime> {
    let is_busy = cluster.workload().is_some();
    let contenders = contenders(cluster);
    let has_leader = quorum::working_leader(cluster).is_some();
    let can_succeed =
        |request: &&RequestTrace| has_leader && requests::shortfall(cluster, request).is_none();
    let request = manual_requests(cluster).filter(can_succeed).last();
    let replication = match request {
        None => USUAL_FLIGHT,
        Some(request) if is_first_write && requests::is_replicating(request) => FIRST_WRITE_FLIGHT,
        Some(_) => QUICK_FLIGHT,
    };
    let is_followed = |id| request.is_some_and(|request| request.id == id);
    let flight_time = |flight: &Flight| match &flight.body {
        Body::Request(sent) => (is_by_hand(&flight.from) && sent.attempt == 1
            || is_followed(sent.id))
        .then_some(BRIEF_FLIGHT),
        Body::Answer(answer) => is_followed(answer.id).then_some(BRIEF_FLIGHT),
        Body::Raft(envelope) if is_about_votes(&envelope.message) => {
            let counts = contenders.contains(&envelope.from) || contenders.contains(&envelope.to);
            counts.then_some(USUAL_FLIGHT)
        }
        Body::Raft(envelope) => {
            let arrives =
                flight.lost.is_none() && quorum::status(cluster, envelope.to) == Status::Running;
            let counts = is_interesting(flight, cluster, is_busy && request.is_none())
                || request.is_some_and(requests::is_confirming);
            (arrives && counts).then_some(replication)
        }
        Body::Program(_) => None,
    };
    cluster.network().flights().filter_map(flight_time).max()
}

fn is_about_votes(message: &Message) -> bool {
    use Message::{PreVote, PreVoteResponse, RequestVote, RequestVoteResponse};
    matches!(
        message,
        PreVote { .. } | PreVoteResponse { .. } | RequestVote { .. } | RequestVoteResponse { .. }
    )
}

/// Whether this message is interesting to a viewer. Under a workload, only elections and the
/// messages of manually driven clients are.
fn is_interesting(flight: &Flight, cluster: &Cluster, is_busy: bool) -> bool {
    let envelope = match &flight.body {
        Body::Raft(envelope) => envelope,
        Body::Program(_) => return is_interesting_of_program(flight, cluster, is_busy),
        Body::Request(_) | Body::Answer(_) => {
            return [flight.from, flight.to].iter().any(is_by_hand);
        }
    };
    match &envelope.message {
        Message::PreVote { .. }
        | Message::PreVoteResponse { .. }
        | Message::RequestVote { .. }
        | Message::RequestVoteResponse { .. }
        | Message::TimeoutNow => true,
        Message::AppendEntries { entries, .. } => !is_busy && !entries.is_empty(),
        Message::InstallSnapshot { .. } | Message::InstallSnapshotResponse { .. } => !is_busy,
        Message::AppendEntriesResponse { result, .. } => {
            !is_busy && is_news(result, envelope.from, envelope.to, cluster)
        }
    }
}

/// Like `is_interesting`, for a program's message. Acknowledgments and messages of unknown types
/// may be heartbeats, so they count only while the user waits for an answer.
#[inline(never)]
fn is_interesting_of_program(flight: &Flight, cluster: &Cluster, is_busy: bool) -> bool {
    match Shape::of(&flight.body) {
        Shape::VoteRequest | Shape::VoteGranted | Shape::VoteRefused | Shape::Handover => true,
        Shape::Heartbeat => false,
        Shape::AppendOk | Shape::Message => {
            !is_busy && cluster.request_traces().any(|request| request.client.is_by_hand())
        }
        _ => !is_busy,
    }
}

fn is_by_hand(end: &Endpoint) -> bool {
    matches!(end, Endpoint::Client(client) if client.is_by_hand())
}

/// Whether a follower's response is more than a heartbeat reply: a rejection, or a higher match
/// index.
pub(crate) fn is_news(
    result: &AppendResult,
    follower: NodeId,
    leader: NodeId,
    cluster: &Cluster,
) -> bool {
    let AppendResult::Matched { match_index } = result else { return true };
    let node = cluster.server(leader).and_then(Server::node);
    let Some(Role::Leader(leader)) = node.map(Node::role) else { return false };
    leader.followers().get(&follower).is_some_and(|progress| *match_index > progress.match_index)
}
