//! The automatic speed: slow while a story's messages are in flight, and fast while only a timer
//! runs.
//!
//! When the viewer has waited for a while, playback keeps accelerating: the cluster is usually just
//! retrying, and nobody should have to watch that for minutes.

use kvorum_determinism::time::{Duration, RealTime};
use kvorum_sim::cluster::Cluster;

use super::READING_TIME;
use super::activity::Activity;
use super::beat::{Beat, BeatKind};
use super::situation::manual_requests;
use crate::view::TimeScale;

/// The speed is chosen for each tick, and not for each frame, so that it does not depend on the
/// machine.
pub(crate) const TICK: RealTime = RealTime::from_millis(1);

/// The real time that an election timeout takes in an idle cluster, and in one that waits for it.
const IDLE_TIMEOUT_TIME: RealTime = RealTime::from_millis(3_500);
const AWAITED_TIMEOUT_TIME: RealTime = RealTime::from_millis(2_200);

/// The speed at which a client's timers are skipped.
const CLIENT_TIMER_SCALE: TimeScale = TimeScale::new(400);

/// The usual election timeout of a Go lab, which the cluster's settings do not change.
const LAB_ELECTION_TIMEOUT: Duration = Duration::from_millis(600);

/// The speed takes up to this many ticks to double. Slowing down is immediate, so that the viewer
/// misses nothing.
const DOUBLING_TICKS: u32 = 100;

/// How long the viewer waits before playback accelerates, and the real time in which the speed then
/// doubles.
const WAIT_SPEEDUP_DELAY: RealTime = RealTime::from_millis(7_000);
const WAIT_DOUBLING_TIME: RealTime = RealTime::from_millis(1_000);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pace {
    /// The scale of the last tick.
    scale: Option<TimeScale>,
    /// The activity since the cluster last changed.
    activity: Option<Activity>,
    /// Whether a lesson was waiting in the last tick.
    is_lesson_waiting: bool,
    /// The real time that the viewer has waited for a lesson's step or for an answer.
    waited: RealTime,
}

impl Pace {
    /// The scale of the last tick; before the first, that of an idle cluster.
    pub(super) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.scale.unwrap_or_else(|| target(Activity::Idle, cluster))
    }

    pub(super) fn forget_activity(&mut self) {
        self.activity = None;
    }

    /// Begins the wait for an answer again. The wait for a lesson's step spans all its commands.
    pub(super) fn restart_wait(&mut self) {
        if !self.is_lesson_waiting {
            self.waited = RealTime::ZERO;
        }
    }

    /// The scale for the next tick. `is_slow` asks for slow motion, however long the wait was.
    pub(super) fn tick(
        &mut self,
        cluster: &Cluster,
        is_lesson_waiting: bool,
        is_slow: bool,
        is_first_write: bool,
    ) -> TimeScale {
        if self.is_lesson_waiting != is_lesson_waiting {
            self.is_lesson_waiting = is_lesson_waiting;
            self.forget_activity();
        }
        let activity = *self
            .activity
            .get_or_insert_with(|| Activity::of(cluster, is_lesson_waiting, is_first_write));
        let is_waiting = is_lesson_waiting || !is_slow && manual_requests(cluster).next().is_some();
        self.waited = if is_waiting { self.waited + TICK } else { RealTime::ZERO };
        let wanted = if is_slow {
            // No message that is sent now arrives before the caption is read.
            TimeScale::passing(cluster.network().default_link().latency_min, READING_TIME)
        } else {
            hurried(target(activity, cluster), self.waited)
        };
        let scale = self.scale.map_or(wanted, |scale| wanted.min(accelerated(scale)));
        self.scale = Some(scale);
        scale
    }

    /// Slows the last tick down to at most `max`, and returns its scale.
    pub(super) fn limit(&mut self, max: TimeScale) -> TimeScale {
        *self.scale.insert(self.scale.map_or(max, |scale| scale.min(max)))
    }
}

/// How many messages in a row a beat describes, if they would otherwise arrive before a first-time
/// reader has finished it.
pub(super) fn flights_while_read(beat: &Beat, cluster: &Cluster) -> Option<u64> {
    match beat.kind {
        // After a redirect, the request has to travel again.
        BeatKind::Sending if beat.node != cluster.leader() => Some(3),
        BeatKind::Started | BeatKind::PreVote | BeatKind::NoOp => Some(2),
        kind if kind.is_step_of_request() => Some(2),
        // An election isn't slowed down while a client is waiting for it.
        BeatKind::Campaign | BeatKind::Voting if beat.subject.request.is_none() => Some(1),
        _ => None,
    }
}

/// The scale at which so many messages in a row take about as long as the reading of a sentence.
pub(super) fn reading_scale(cluster: &Cluster, flights: u64) -> TimeScale {
    let link = cluster.network().default_link();
    TimeScale::passing((link.latency_min + link.latency_max) * flights / 2, READING_TIME)
}

/// The highest scale that can follow `scale` after one tick.
fn accelerated(scale: TimeScale) -> TimeScale {
    TimeScale::new(scale.get() + scale.get().div_ceil(DOUBLING_TICKS))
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
fn target(activity: Activity, cluster: &Cluster) -> TimeScale {
    let link = cluster.network().default_link();
    let flight = (link.latency_min + link.latency_max) / 2;
    let settings = cluster.settings();
    let timeout = (settings.election_timeout_min + settings.election_timeout_max) / 2;
    let timeout = if cluster.module().is_some() { LAB_ELECTION_TIMEOUT } else { timeout };
    let idle = TimeScale::passing(timeout, IDLE_TIMEOUT_TIME);
    match activity {
        Activity::Messages(flight_time) => TimeScale::passing(flight, flight_time).min(idle),
        Activity::ElectionTimer => TimeScale::passing(timeout, AWAITED_TIMEOUT_TIME),
        Activity::ClientTimer => CLIENT_TIMER_SCALE.max(idle),
        Activity::Idle => idle,
    }
}
