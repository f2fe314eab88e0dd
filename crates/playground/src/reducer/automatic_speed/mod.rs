//! The automatic speed: playback is slow while interesting messages are in flight, and fast while the cluster is idle.
//!
//! When a lesson has waited for a while, playback keeps accelerating: the cluster is usually just retrying, and nobody
//! should have to watch that for minutes.
//!
//! This module only reads the cluster, so the run is the same at every speed.

use kvorum_determinism::time::{Duration, RealTime};
use kvorum_raft::{AppendResult, Message, Node, NodeId, Role};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Flight, Server};

use crate::view::{Shape, TimeScale};

/// The real time that an interesting message is in flight.
const FLIGHT_TIME: RealTime = RealTime::from_millis(1_300);

/// The real time that a message is in flight under a background workload.
const BUSY_FLIGHT_TIME: RealTime = RealTime::from_millis(300);

/// The real time that an election timeout takes in an idle cluster.
const IDLE_TIMEOUT_TIME: RealTime = RealTime::from_millis(3_500);

/// The usual election timeout of a Go lab, which the cluster's settings do not change.
const LAB_ELECTION_TIMEOUT: Duration = Duration::from_millis(600);

/// For how much real time playback slows down after an election, and by what factor compared to an interesting message.
const NEW_LEADER_TIME: RealTime = RealTime::from_millis(1_500);
const NEW_LEADER_SLOWDOWN: u32 = 4;

/// The real time in which the speed doubles once nothing interesting is in flight. Slowing down is immediate, so that
/// the viewer misses nothing.
const IDLE_DOUBLING_TIME: RealTime = RealTime::from_millis(150);

/// How long a lesson waits before playback accelerates, and the real time in which the speed then doubles.
const WAIT_SPEEDUP_DELAY: RealTime = RealTime::from_millis(7_000);
const WAIT_DOUBLING_TIME: RealTime = RealTime::from_millis(1_000);

/// The activity in the cluster that decides the speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClusterActivity {
    /// A leader was just elected.
    NewLeader,
    /// Votes, a user's request, or entries are in flight.
    Messages,
    /// A background workload keeps all nodes busy.
    Workload,
    /// Nothing but heartbeats.
    Silence,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AutomaticSpeed {
    /// The leader at the last update.
    leader: Option<NodeId>,
    /// The remaining time of the slowdown for a new leader.
    hold: RealTime,
    /// The scale chosen by the last update.
    scale: Option<TimeScale>,
    /// The real time that the viewer has spent in the current wait.
    waited: RealTime,
}

impl AutomaticSpeed {
    /// The scale chosen by the last update; before the first, that of an idle cluster.
    pub(crate) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.scale.unwrap_or_else(|| target(ClusterActivity::Silence, cluster))
    }

    /// Resets the waiting time: the viewer has paused, or watches something else.
    pub(crate) fn pause(&mut self) {
        self.waited = RealTime::ZERO;
    }

    /// Updates the state from the cluster, and returns the scale for the next `real` time. `is_awaited` says whether
    /// the viewer is waiting for something to happen.
    pub(crate) fn update(
        &mut self,
        cluster: &Cluster,
        real: RealTime,
        is_awaited: bool,
    ) -> TimeScale {
        let leader = cluster.leader();
        if leader != self.leader {
            (self.leader, self.hold) = (leader, leader.map_or(RealTime::ZERO, |_| NEW_LEADER_TIME));
        }
        let activity =
            if self.hold > RealTime::ZERO { ClusterActivity::NewLeader } else { activity(cluster) };
        self.hold = self.hold.saturating_sub(real);
        self.waited = if is_awaited { self.waited + real } else { RealTime::ZERO };
        let wanted = match activity {
            // Always show a new leader slowly, however long the wait was.
            ClusterActivity::NewLeader => target(activity, cluster),
            _ => hurried(target(activity, cluster), self.waited),
        };
        let max = self.scale.map_or(wanted, |scale| accelerated(scale, real));
        let scale = wanted.min(max);
        self.scale = Some(scale);
        scale
    }
}

/// The highest scale that can be reached from `scale` within `real` time.
fn accelerated(scale: TimeScale, real: RealTime) -> TimeScale {
    let scale = u128::from(scale.get());
    let more = (scale * real.as_micros()).div_ceil(IDLE_DOUBLING_TIME.as_micros());
    u32::try_from(scale + more).map_or(TimeScale::FASTEST, TimeScale::new)
}

/// `scale`, increased for a viewer who has `waited` this long.
fn hurried(scale: TimeScale, waited: RealTime) -> TimeScale {
    let beyond = waited.saturating_sub(WAIT_SPEEDUP_DELAY).as_micros();
    let (doubled, rest) =
        (beyond / WAIT_DOUBLING_TIME.as_micros(), beyond % WAIT_DOUBLING_TIME.as_micros());
    let doubled = u32::try_from(doubled.min(20)).unwrap_or_default();
    let scale = u128::from(scale.get()) << doubled;
    let scale = scale + scale * rest / WAIT_DOUBLING_TIME.as_micros();
    u32::try_from(scale).map_or(TimeScale::FASTEST, TimeScale::new).min(TimeScale::FASTEST)
}

/// The scale that suits this activity.
fn target(activity: ClusterActivity, cluster: &Cluster) -> TimeScale {
    let link = cluster.network().default_link();
    let flight = (link.latency_min + link.latency_max) / 2;
    let settings = cluster.settings();
    let timeout = (settings.election_timeout_min + settings.election_timeout_max) / 2;
    let timeout = cluster.module().map_or(timeout, |_| LAB_ELECTION_TIMEOUT);
    let silence = TimeScale::passing(timeout, IDLE_TIMEOUT_TIME);
    let flight_time = match activity {
        ClusterActivity::Silence => return silence,
        ClusterActivity::Workload => BUSY_FLIGHT_TIME,
        ClusterActivity::Messages => FLIGHT_TIME,
        ClusterActivity::NewLeader => FLIGHT_TIME * NEW_LEADER_SLOWDOWN,
    };
    TimeScale::passing(flight, flight_time).min(silence)
}

fn activity(cluster: &Cluster) -> ClusterActivity {
    let is_busy = cluster.workload().is_some();
    let mut flights = cluster.network().flights();
    if flights.any(|flight| is_interesting(flight, cluster, is_busy)) {
        ClusterActivity::Messages
    } else if is_busy {
        ClusterActivity::Workload
    } else {
        ClusterActivity::Silence
    }
}

/// Whether this message is interesting to a viewer. Under a workload, only elections and the messages of manually
/// driven clients are.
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

/// Like `is_interesting`, for a program's message. Acknowledgments and messages of unknown types may be heartbeats, so
/// they count only while the user waits for an answer.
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

/// Whether a follower's response is more than a heartbeat reply: a rejection, or a higher match index.
fn is_news(result: &AppendResult, follower: NodeId, leader: NodeId, cluster: &Cluster) -> bool {
    let AppendResult::Matched { match_index } = result else { return true };
    let node = cluster.server(leader).and_then(Server::node);
    let Some(Role::Leader(leader)) = node.map(Node::role) else { return false };
    leader.followers().get(&follower).is_some_and(|progress| *match_index > progress.match_index)
}

#[cfg(test)]
mod tests;
