//! Classifies what a cluster is doing, which determines the automatic speed.

use kvorum_determinism::time::RealTime;
use kvorum_raft::{AppendResult, Message, Node, NodeId, Role};
use kvorum_sim::cluster::{
    Body, Cluster, Endpoint, Flight, Machine, Reply, RequestId, RequestTrace, Status,
};

use crate::director::captions::requests;
use crate::director::captions::situation::{
    has_manual_request, manual_requests, viable_candidates,
};
use crate::director::queries::clients::is_any_client_busy;
use crate::director::queries::quorum;
use crate::view::Shape;

// Each of these constants is the real time that a message takes to cross the screen.

/// In a lesson, or between nodes that run programs.
const SLOW_FLIGHT: RealTime = RealTime::from_millis(1_300);

/// While the user's first write is being replicated.
const FIRST_WRITE_FLIGHT: RealTime = RealTime::from_millis(1_000);

/// During an election, or while a node is catching up.
const USUAL_FLIGHT: RealTime = RealTime::from_millis(850);

/// Between nodes, for any request but the first write.
const QUICK_FLIGHT: RealTime = RealTime::from_millis(520);

/// To or from a client with a card, whose messages carry the story.
const CARD_FLIGHT: RealTime = RealTime::from_millis(700);

/// To or from any other client, or under a background workload.
const BRIEF_FLIGHT: RealTime = RealTime::from_millis(300);

/// What a cluster is doing, as far as the playback speed is concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    /// Messages worth watching are in flight, and each should take this much real time.
    Messages(RealTime),
    /// Nothing will happen until an election timer runs out.
    ElectionTimer,
    /// Nothing will happen until a client retries or gives up.
    ClientTimer,
    /// There are only heartbeats and attempts that can't succeed.
    Idle,
}

impl Activity {
    /// Finds the most interesting thing that the cluster is doing.
    pub(crate) fn of(cluster: &Cluster, is_lesson_waiting: bool, is_first_write: bool) -> Self {
        let has_workload = cluster.workload().is_some();

        // A lesson may be about attempts that fail, and we can't predict which of a program's
        // attempts will succeed. In both cases, show them all.
        let shows_every_attempt = is_lesson_waiting || cluster.has_programs();
        if shows_every_attempt {
            let mut flights = cluster.network().flights();
            if flights.any(|flight| is_interesting(flight, cluster, has_workload)) {
                return Self::Messages(SLOW_FLIGHT);
            }
        } else if let Some(flight_time) = longest_flight_time(cluster, is_first_write) {
            return Self::Messages(flight_time);
        } else if quorum::working_leader(cluster).is_none() && quorum::majority_exists(cluster) {
            return Self::ElectionTimer;
        }

        // The code for clients with cards loads later, so check that there are some first.
        let has_busy_client = !cluster.actors().is_empty() && is_any_client_busy(cluster);
        if has_busy_client || (!is_lesson_waiting && has_manual_request(cluster)) {
            Self::ClientTimer
        } else if has_workload {
            Self::Messages(BRIEF_FLIGHT)
        } else {
            Self::Idle
        }
    }
}

/// The real time to allow for the most important message in flight, or `None` if no message is
/// worth slowing down for.
fn longest_flight_time(cluster: &Cluster, is_first_write: bool) -> Option<RealTime> {
    let focus = Focus::of(cluster, is_first_write);
    cluster.network().flights().filter_map(|flight| focus.flight_time(cluster, flight)).max()
}

/// The election and the request that the viewer is following.
struct Focus<'a> {
    /// The candidates that can still win.
    candidates: Vec<NodeId>,
    /// The newest manual request that can succeed.
    request: Option<&'a RequestTrace>,
    /// The real time to allow for each replication message.
    replication_time: RealTime,
}

impl<'a> Focus<'a> {
    fn of(cluster: &'a Cluster, is_first_write: bool) -> Self {
        let has_leader = quorum::working_leader(cluster).is_some();
        let can_succeed = |request: &&RequestTrace| {
            has_leader
                && requests::shortfall(cluster, request).is_none()
                && !requests::is_cut_off(cluster, request)
        };
        let request = manual_requests(cluster).filter(can_succeed).last();

        let replication_time = match request {
            None if cluster.actors().is_empty() => USUAL_FLIGHT,
            Some(request) if is_first_write && requests::is_replicating(request) => {
                FIRST_WRITE_FLIGHT
            }
            None | Some(_) => QUICK_FLIGHT,
        };
        Self { candidates: viable_candidates(cluster), request, replication_time }
    }

    /// The real time that a message should take, or `None` if it isn't worth slowing down for.
    fn flight_time(&self, cluster: &Cluster, flight: &Flight) -> Option<RealTime> {
        let is_followed = |id| self.request.is_some_and(|request| request.id == id);

        match &flight.body {
            // A watch asks again from time to time, and a failing request keeps being retried.
            Body::Request(sent) if sent.client.is_actor() => {
                (sent.attempt == 1 || is_followed(sent.id)).then_some(CARD_FLIGHT)
            }
            Body::Answer(answer) if matches!(flight.to, Endpoint::Client(to) if to.is_actor()) => {
                let is_final = matches!(answer.reply, Reply::Done(..));
                (is_final || is_followed(answer.id)).then_some(CARD_FLIGHT)
            }
            Body::Request(sent) => {
                // Always show a manual request setting out, even if it can't succeed.
                let is_new_manual_request = is_manual_client(&flight.from) && sent.attempt == 1;
                (is_new_manual_request || is_followed(sent.id)).then_some(BRIEF_FLIGHT)
            }
            Body::Answer(answer) => is_followed(answer.id).then_some(BRIEF_FLIGHT),
            Body::Raft(envelope) if is_about_votes(&envelope.message) => {
                let involves_candidate = self.candidates.contains(&envelope.from)
                    || self.candidates.contains(&envelope.to);
                involves_candidate.then_some(USUAL_FLIGHT)
            }
            Body::Raft(envelope) => {
                let will_arrive = flight.lost.is_none()
                    && quorum::status(cluster, envelope.to) == Status::Running;
                (will_arrive && self.follows_replication(cluster, flight))
                    .then_some(self.replication_time)
            }
            Body::Program(_) => None,
        }
    }

    /// Whether a replication message matters to the viewer. Even a heartbeat does if the leader is
    /// using it to confirm a read.
    fn follows_replication(&self, cluster: &Cluster, flight: &Flight) -> bool {
        let is_background_traffic = cluster.workload().is_some() && self.request.is_none();
        is_interesting(flight, cluster, is_background_traffic)
            || self.request.is_some_and(requests::is_confirming)
    }
}

fn is_about_votes(message: &Message) -> bool {
    use Message::{PreVote, PreVoteResponse, RequestVote, RequestVoteResponse};
    matches!(
        message,
        PreVote { .. } | PreVoteResponse { .. } | RequestVote { .. } | RequestVoteResponse { .. }
    )
}

/// Whether a message is worth watching. Heartbeats never are. Under a background workload, only
/// elections and the messages of manual clients are.
fn is_interesting(flight: &Flight, cluster: &Cluster, has_workload: bool) -> bool {
    let envelope = match &flight.body {
        Body::Raft(envelope) => envelope,
        Body::Program(_) => return is_interesting_program_message(flight, cluster, has_workload),
        Body::Request(request) => return is_manual_message(flight, cluster, request.id),
        Body::Answer(response) => return is_manual_message(flight, cluster, response.id),
    };

    match &envelope.message {
        Message::PreVote { .. }
        | Message::PreVoteResponse { .. }
        | Message::RequestVote { .. }
        | Message::RequestVoteResponse { .. }
        | Message::TimeoutNow => true,
        Message::AppendEntries { entries, .. } => !has_workload && !entries.is_empty(),
        Message::InstallSnapshot { .. } | Message::InstallSnapshotResponse { .. } => !has_workload,
        Message::AppendEntriesResponse { result, .. } => {
            !has_workload && is_informative_response(result, envelope.from, envelope.to, cluster)
        }
    }
}

/// Like `is_interesting`, for a program's message. Acknowledgments and messages of unknown types
/// may be heartbeats, so they count only while the user is waiting for a response.
fn is_interesting_program_message(flight: &Flight, cluster: &Cluster, has_workload: bool) -> bool {
    match Shape::of(&flight.body) {
        Shape::VoteRequest | Shape::VoteGranted | Shape::VoteRefused | Shape::Handover => true,
        Shape::Heartbeat => false,
        Shape::AppendOk | Shape::Message => {
            !has_workload && cluster.request_traces().any(|request| request.client.is_by_hand())
        }
        _ => !has_workload,
    }
}

/// Whether a message belongs to a request that a person made. A client with a card sends other
/// requests too, so its ID doesn't tell.
fn is_manual_message(flight: &Flight, cluster: &Cluster, request: RequestId) -> bool {
    [flight.from, flight.to].iter().any(is_manual_client)
        || cluster.request_traces().any(|it| it.id == request && it.is_by_hand())
}

/// Whether this is a client that a person controls, rather than a node or part of a workload.
fn is_manual_client(endpoint: &Endpoint) -> bool {
    matches!(endpoint, Endpoint::Client(client) if client.is_by_hand())
}

/// Whether a follower's response tells the leader something new, unlike a routine reply to a
/// heartbeat. That's the case for a rejection or a higher match index.
pub(crate) fn is_informative_response(
    result: &AppendResult,
    follower: NodeId,
    leader: NodeId,
    cluster: &Cluster,
) -> bool {
    let AppendResult::Matched { match_index } = result else { return true };
    let node = cluster.machine(leader).and_then(Machine::node);
    let Some(Role::Leader(leader)) = node.map(Node::role) else { return false };
    leader.followers().get(&follower).is_some_and(|progress| *match_index > progress.match_index)
}
