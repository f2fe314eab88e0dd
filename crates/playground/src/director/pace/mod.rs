//! Chooses the automatic speed, which is slow while interesting messages are in flight and fast
//! while the cluster is only waiting for a timer.
//!
//! When the viewer has waited for a while, playback keeps accelerating. At that point, the cluster
//! is usually just retrying, and nobody should have to watch that for minutes.

pub(crate) mod activity;
pub(super) mod decision;

use kvorum_determinism::time::{Duration, RealTime};
use kvorum_sim::cluster::Cluster;

use self::activity::Activity;
use super::beat::{Beat, BeatKind};
use super::captions::situation::has_manual_request;
use crate::view::TimeScale;

/// The minimum time that a beat about an event stays on screen.
pub(super) const READING_TIME: RealTime = RealTime::from_millis(2_200);

/// How often the speed is chosen. Choosing it once per frame would make it depend on the machine.
pub(crate) const TICK: RealTime = RealTime::from_millis(1);

/// The real time that an election timeout takes in an idle cluster.
const IDLE_TIMEOUT_TIME: RealTime = RealTime::from_millis(3_500);

/// The real time that an election timeout takes in a cluster that's waiting for an election.
const AWAITED_TIMEOUT_TIME: RealTime = RealTime::from_millis(2_200);

/// The real time that a message takes for a real program's request.
const HURRIED_FLIGHT: RealTime = RealTime::from_millis(120);

/// The speed at which playback skips through a client's timeouts.
const CLIENT_TIMER_SCALE: TimeScale = TimeScale::new(400);

/// The typical election timeout of a Go lab, which ignores the cluster's settings.
const LAB_ELECTION_TIMEOUT: Duration = Duration::from_millis(600);

/// The speed takes up to this many ticks to double. Slowing down is immediate, so that the viewer
/// misses nothing.
const DOUBLING_TICKS: u32 = 100;

/// How long the viewer has to wait before playback starts to accelerate.
const WAIT_SPEEDUP_DELAY: RealTime = RealTime::from_millis(7_000);

/// After that delay, the speed doubles each time this much real time passes.
const WAIT_DOUBLING_TIME: RealTime = RealTime::from_millis(1_000);

/// Limits the number of doublings, so that a very long wait can't cause an overflow.
const MAX_WAIT_DOUBLINGS: u128 = 20;

/// The state that the automatic speed carries from one tick to the next.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pace {
    /// The speed of the last tick.
    scale: Option<TimeScale>,
    /// The cluster's activity, which is cached until the cluster changes.
    activity: Option<Activity>,
    /// Whether a lesson was waiting during the last tick.
    is_lesson_waiting: bool,
    /// How long the viewer has been waiting for a lesson's step or for a response.
    waited: RealTime,
}

/// What the director needs from the next tick.
#[derive(Clone, Copy)]
pub(super) struct PaceRequest {
    /// Whether a lesson is waiting for something to happen in the cluster.
    pub(super) is_lesson_waiting: bool,
    /// Whether to play in slow motion, no matter how long the viewer has waited.
    pub(super) needs_slow_motion: bool,
    /// Whether the viewer has yet to see a write commit.
    pub(super) is_first_write: bool,
    /// Whether the messages belong to a real program, whose next request will come soon.
    pub(super) is_hurried: bool,
}

impl Pace {
    /// The speed of the last tick. Before the first tick, this is the speed for an idle cluster.
    pub(super) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.scale.unwrap_or_else(|| scale_for(Activity::Idle, cluster))
    }

    /// Makes the next tick work out the cluster's activity again.
    pub(super) fn forget_activity(&mut self) {
        self.activity = None;
    }

    /// Resets how long the viewer has waited, unless a lesson is waiting. A lesson's step can run
    /// several commands, and they all count as a single wait.
    pub(super) fn restart_wait(&mut self) {
        if !self.is_lesson_waiting {
            self.waited = RealTime::ZERO;
        }
    }

    /// Chooses the speed for the next tick.
    pub(super) fn tick(&mut self, cluster: &Cluster, request: PaceRequest) -> TimeScale {
        let PaceRequest { is_lesson_waiting, needs_slow_motion, is_first_write, is_hurried } =
            request;
        if self.is_lesson_waiting != is_lesson_waiting {
            self.is_lesson_waiting = is_lesson_waiting;
            self.forget_activity();
        }
        let activity = *self.activity.get_or_insert_with(|| {
            match Activity::of(cluster, is_lesson_waiting, is_first_write) {
                Activity::Messages(_) if is_hurried => Activity::Messages(HURRIED_FLIGHT),
                activity => activity,
            }
        });

        let is_viewer_waiting =
            is_lesson_waiting || (!needs_slow_motion && has_manual_request(cluster));
        self.waited = if is_viewer_waiting { self.waited + TICK } else { RealTime::ZERO };

        let target = if needs_slow_motion {
            // At this speed, a message that's sent now can't arrive before the caption is read.
            TimeScale::passing(cluster.network().default_link().latency_min, READING_TIME)
        } else {
            speed_up_after_wait(scale_for(activity, cluster), self.waited)
        };

        // Speed up gradually, but slow down at once.
        let scale = self.scale.map_or(target, |previous| target.min(max_next_scale(previous)));
        self.scale = Some(scale);
        scale
    }

    /// Caps the speed of the current tick at `max`, and returns the resulting speed.
    pub(super) fn limit(&mut self, max: TimeScale) -> TimeScale {
        let scale = self.scale.map_or(max, |scale| scale.min(max));
        self.scale = Some(scale);
        scale
    }
}

/// Returns how many consecutive network hops a beat describes, so that playback can stretch them
/// over its reading time. Returns `None` if the beat doesn't need playback to slow down.
pub(super) fn hops_described(beat: &Beat, cluster: &Cluster) -> Option<u64> {
    match beat.kind {
        // After a redirect, the request has to travel again.
        BeatKind::Sending if beat.node != cluster.leader() => Some(3),
        BeatKind::Started | BeatKind::PreVote | BeatKind::NoOp => Some(2),
        kind if kind.is_step_of_request() => Some(2),
        // An election isn't slowed down while a client is waiting for it.
        BeatKind::Campaign | BeatKind::Voting | BeatKind::ElectionRepeated
            if beat.subject.request.is_none() =>
        {
            Some(1)
        }
        _ => None,
    }
}

/// The speed at which `hops` network hops of average latency take as long as reading a caption.
pub(super) fn reading_scale(cluster: &Cluster, hops: u64) -> TimeScale {
    let link = cluster.network().default_link();
    let total_latency = (link.latency_min + link.latency_max) * hops / 2;
    TimeScale::passing(total_latency, READING_TIME)
}

/// The highest speed allowed one tick after `scale`, which keeps acceleration smooth.
fn max_next_scale(scale: TimeScale) -> TimeScale {
    TimeScale::new(scale.get() + scale.get().div_ceil(DOUBLING_TICKS))
}

/// Increases the speed for a viewer who has `waited` longer than [`WAIT_SPEEDUP_DELAY`]. The speed
/// doubles every [`WAIT_DOUBLING_TIME`], and rises linearly in between.
fn speed_up_after_wait(scale: TimeScale, waited: RealTime) -> TimeScale {
    let overtime = waited.saturating_sub(WAIT_SPEEDUP_DELAY).as_micros();
    let period = WAIT_DOUBLING_TIME.as_micros();

    let doublings = u32::try_from((overtime / period).min(MAX_WAIT_DOUBLINGS)).unwrap_or_default();
    let doubled = u128::from(scale.get()) << doublings;
    let interpolated = doubled + doubled * (overtime % period) / period;

    u32::try_from(interpolated).map_or(TimeScale::FASTEST, TimeScale::new).min(TimeScale::FASTEST)
}

/// The speed at which this activity is comfortable to watch, given the cluster's timing.
fn scale_for(activity: Activity, cluster: &Cluster) -> TimeScale {
    let link = cluster.network().default_link();
    let latency = (link.latency_min + link.latency_max) / 2;
    let election_timeout = typical_election_timeout(cluster);
    let idle_scale = TimeScale::passing(election_timeout, IDLE_TIMEOUT_TIME);

    match activity {
        Activity::Messages(flight_time) => TimeScale::passing(latency, flight_time).min(idle_scale),
        Activity::ElectionTimer => TimeScale::passing(election_timeout, AWAITED_TIMEOUT_TIME),
        Activity::ClientTimer => CLIENT_TIMER_SCALE.max(idle_scale),
        Activity::Idle => idle_scale,
    }
}

fn typical_election_timeout(cluster: &Cluster) -> Duration {
    let is_go_lab = cluster.module().is_some();
    if is_go_lab {
        return LAB_ELECTION_TIMEOUT;
    }

    let settings = cluster.settings();
    (settings.election_timeout_min + settings.election_timeout_max) / 2
}
