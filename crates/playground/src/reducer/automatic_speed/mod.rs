//! The automatic speed: the viewer's clock runs slowly while something is on its way that a viewer
//! wants to follow, and quickly through silence.
//!
//! While a lesson waits for something, time passes faster and faster after a while: mostly the same is tried again and
//! again, and nobody has to look on for minutes.
//!
//! It looks at the cluster and changes nothing of it: the run is the same at every speed.

use kvorum_determinism::time::RealTime;
use kvorum_raft::{Appended, Message, NodeId, Role};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Flight, Server};

use crate::view::{Shape, TimeScale};

/// How long a message that is followed is seen on its way, in real time.
const FLIGHT: RealTime = RealTime::from_millis(1_300);

/// How long a message is seen while a background workload sends messages all the time.
const BUSY_FLIGHT: RealTime = RealTime::from_millis(300);

/// How long an election timeout takes in silence, in real time.
const SILENCE: RealTime = RealTime::from_millis(3_500);

/// How long a new leader is shown, in real time, and how much slower than a message that is
/// followed.
const HOLD: RealTime = RealTime::from_millis(1_500);
const HOLD_FACTOR: u32 = 4;

/// In how much real time the speed doubles when there is nothing to follow any more. It slows down
/// at once, so that nothing is missed.
const DOUBLES: RealTime = RealTime::from_millis(150);

/// How long a lesson waits before time passes faster, and in how much more real time the speed doubles then.
const PATIENCE: RealTime = RealTime::from_millis(7_000);
const HURRIES: RealTime = RealTime::from_millis(1_000);

/// What decides the speed at an instant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Attention {
    /// A leader was just elected.
    NewLeader,
    /// Votes, a request of the user, or entries are on their way.
    Messages,
    /// A background workload keeps all nodes busy.
    Workload,
    /// Nothing but heartbeats.
    Silence,
}

/// The state of the automatic speed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AutomaticSpeed {
    /// The leader at the last look.
    leader: Option<NodeId>,
    /// The rest of the time for which a new leader is shown.
    hold: RealTime,
    /// The scale since the last look.
    scale: Option<TimeScale>,
    /// For how long a viewer has watched while something is awaited.
    waited: RealTime,
}

impl AutomaticSpeed {
    /// The scale since the last look; that of silence before the first.
    pub(crate) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.scale.unwrap_or_else(|| target(Attention::Silence, cluster))
    }

    /// The viewer has paused, or begins to watch something else.
    pub(crate) fn pause(&mut self) {
        self.waited = RealTime::ZERO;
    }

    /// Looks at the cluster before `real` time passes, and returns the scale for that time. `is_awaited` says whether
    /// the viewer waits for something to happen.
    pub(crate) fn look(
        &mut self,
        cluster: &Cluster,
        real: RealTime,
        is_awaited: bool,
    ) -> TimeScale {
        let leader = cluster.leader();
        if leader != self.leader {
            (self.leader, self.hold) = (leader, leader.map_or(RealTime::ZERO, |_| HOLD));
        }
        let attention =
            if self.hold > RealTime::ZERO { Attention::NewLeader } else { attention(cluster) };
        self.hold = self.hold.saturating_sub(real);
        self.waited = if is_awaited { self.waited + real } else { RealTime::ZERO };
        let wanted = match attention {
            // That is news, however long it took.
            Attention::NewLeader => target(attention, cluster),
            _ => hurried(target(attention, cluster), self.waited),
        };
        let most = self.scale.map_or(wanted, |scale| accelerated(scale, real));
        let scale = wanted.min(most);
        self.scale = Some(scale);
        scale
    }
}

/// The greatest scale after `real` time at a lower one.
fn accelerated(scale: TimeScale, real: RealTime) -> TimeScale {
    let scale = u128::from(scale.get());
    let more = (scale * real.as_micros()).div_ceil(DOUBLES.as_micros());
    u32::try_from(scale + more).map_or(TimeScale::FASTEST, TimeScale::new)
}

/// The scale for somebody who has `waited` so long.
fn hurried(scale: TimeScale, waited: RealTime) -> TimeScale {
    let beyond = waited.saturating_sub(PATIENCE).as_micros();
    let (doubled, rest) = (beyond / HURRIES.as_micros(), beyond % HURRIES.as_micros());
    let doubled = u32::try_from(doubled.min(20)).unwrap_or_default();
    let scale = u128::from(scale.get()) << doubled;
    let scale = scale + scale * rest / HURRIES.as_micros();
    u32::try_from(scale).map_or(TimeScale::FASTEST, TimeScale::new).min(TimeScale::FASTEST)
}

/// The scale for what is to be seen.
fn target(attention: Attention, cluster: &Cluster) -> TimeScale {
    let link = cluster.network().default_link();
    let flight = (link.latency_min + link.latency_max) / 2;
    let settings = cluster.settings();
    let timeout = (settings.election_timeout_min + settings.election_timeout_max) / 2;
    let silence = TimeScale::passing(timeout, SILENCE);
    let followed = TimeScale::passing(flight, FLIGHT).min(silence);
    match attention {
        Attention::Silence => silence,
        Attention::Workload => TimeScale::passing(flight, BUSY_FLIGHT).min(silence),
        Attention::Messages => followed,
        Attention::NewLeader => TimeScale::passing(flight, FLIGHT * HOLD_FACTOR).min(silence),
    }
}

fn attention(cluster: &Cluster) -> Attention {
    let is_busy = cluster.workload().is_some();
    let mut flights = cluster.network().flights();
    if flights.any(|flight| is_followed(flight, cluster, is_busy)) {
        Attention::Messages
    } else if is_busy {
        Attention::Workload
    } else {
        Attention::Silence
    }
}

/// Whether a viewer wants to follow this message. Beside a workload these are only votes and the
/// requests of clients that are driven by hand.
fn is_followed(flight: &Flight, cluster: &Cluster, is_busy: bool) -> bool {
    let envelope = match &flight.body {
        Body::Raft(envelope) => envelope,
        Body::Program(_) => return is_followed_of_program(flight, cluster, is_busy),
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

/// The same for the message of a program. Acknowledgments and messages with unknown names may be heartbeats, so they are followed only
/// while the user waits for an answer.
#[inline(never)]
fn is_followed_of_program(flight: &Flight, cluster: &Cluster, is_busy: bool) -> bool {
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
    match end {
        Endpoint::Client(client) => client.is_by_hand(),
        Endpoint::Node(_) => false,
    }
}

/// Whether a follower's answer tells its leader more than that it is there.
fn is_news(result: &Appended, follower: NodeId, leader: NodeId, cluster: &Cluster) -> bool {
    let Appended::Matched { match_index } = result else { return true };
    let node = cluster.server(leader).and_then(Server::node);
    let known = node.and_then(|node| match node.role() {
        Role::Leader(leader) => leader.followers().get(&follower),
        Role::Follower { .. } | Role::Candidate(_) => None,
    });
    known.is_some_and(|progress| *match_index > progress.match_index)
}

#[cfg(test)]
mod tests;
