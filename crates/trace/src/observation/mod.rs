//! Presents a trace to the app, either live or at a moment in the past.
//!
//! A real cluster keeps running while you look at its past, so an [`Observation`] tracks two
//! moments. Every event is applied to the latest one as soon as it arrives. The past one is rebuilt
//! on demand from a keyframe, which is a copy of the state that we save at regular intervals. For
//! example, to show event 9,000, we copy the keyframe at event 8,000 and replay the next 1,000.
//!
//! Positions are given as an *event count*, which is the number of events since the trace began. A
//! long-running cluster's oldest events are dropped, so subtract `dropped_event_count` to get an
//! index into `events`.

mod console;
mod export;
mod file;
mod leader_history;
mod playback;
mod view_source;
mod why;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use kvorum_api::RealClient;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::director::Director;
use kvorum_playground::history::event_index::EventIndex;
use kvorum_playground::history::event_log::EventLog;
use kvorum_playground::history::message_trace::MessageTraces;
use kvorum_playground::history::operation_history::OperationHistory;
use kvorum_playground::view::{
    ConsoleLine, ContraryFact, Explanation, Landmark, RequestFacts, Speed, Traffic,
};
use kvorum_playground::{Input, Permission};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Action, Fact};

use super::causes::Causes;
use super::cluster::Cluster;
use super::cluster::projection::to_message_trace;
use super::draining::draining;
use super::format::{System, TraceEvent, TraceEventKind};

pub use file::TRACE_MARK;
pub use leader_history::LeaderHistory;

/// The usual number of events between two keyframes.
const KEYFRAME_INTERVAL: usize = 4_000;

/// How many of a live cluster's events we keep. That's about five hours of a cluster that runs
/// slowly enough to watch.
const MAX_LIVE_EVENTS: usize = 500_000;

/// Each message is drawn for at least this long.
const MIN_VISIBLE_TIME: Duration = Duration::from_millis(150);

/// The time scale that plays a trace in real time, in microseconds per real millisecond.
const REAL_TIME_SCALE: u32 = 1_000;

const READ_ONLY_MESSAGE: &str = "this is a recording, so you can't change it";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A running cluster that accepts commands.
    Live,
    /// A recording, which can't be changed.
    File,
}

impl Source {
    /// Determines which actions the app offers for this kind of source and system.
    fn permission(self, system: System) -> Permission {
        match self {
            Self::Live => system.permission(),
            Self::File => crate::capabilities::permit_nothing(READ_ONLY_MESSAGE),
        }
    }
}

/// A command that the app must forward to the Kvorum server, which runs the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerCommand {
    /// Script lines that come from the app's controls.
    Do(Vec<String>),
    /// A script line that may arrive too late to work, so its failure is ignored.
    Try(String),
    /// Text that was typed into the console.
    Type(String),
}

/// The state of the cluster and its history after a certain number of events.
#[derive(Clone, Debug, Default)]
struct Moment {
    cluster: Cluster,
    event_log: EventLog,
    traces: MessageTraces,
    operations: OperationHistory,
    causes: Causes,
}

/// A trace, along with the state of its playback in the app.
#[derive(Debug)]
pub struct Observation {
    source: Source,
    events: Vec<Arc<TraceEvent>>,
    keyframes: Vec<Moment>,
    /// The state after the most recent event.
    latest: Moment,
    /// The moment that's shown instead of `latest`, if the user has paused or gone back.
    past: Option<Moment>,
    event_index: EventIndex,
    /// The time that's shown, which may be between two events.
    now: Time,
    is_playing: bool,
    /// Whether `past` is only shown because the user paused, rather than because they went back.
    is_paused_at_present: bool,
    /// Whether the connection to the server has been lost.
    is_disconnected: bool,
    speed: Speed,
    revision: u64,
    jumps: u64,
    /// Added to the event log's line numbers, so that line IDs keep growing after a jump.
    line_id_offset: u64,
    console: VecDeque<ConsoleLine>,
    next_console_line_id: u64,
    permission: Permission,
    explanation: Option<Rc<Explanation>>,
    /// Caches the operation that contradicts the first non-linearizable response.
    contradicting_operation: OnceCell<Option<ContraryFact>>,
    /// What the importer chose, corrected, or left out when it read the logs.
    notes: Vec<String>,
    /// The programs that are using a live cluster right now.
    real_clients: Vec<RealClient>,
    director: Director,
}

impl Moment {
    /// The number of events that have been applied since the trace began.
    fn event_count(&self) -> usize {
        self.cluster.events_applied
    }

    fn position(&self) -> RunPosition {
        self.cluster.event_stamp().position()
    }

    /// Collects what's in flight at `now`, which must be before the next event.
    fn traffic(&self, now: Time) -> Traffic {
        let mut traffic = self.cluster.traffic(now);
        // Include messages that have just ended if they were too fast for anyone to see.
        traffic.messages.extend(self.traces.brief(now, MIN_VISIBLE_TIME));
        traffic
    }

    /// Applies an event, and marks its effects and any new violation on the timeline.
    fn apply_and_mark(&mut self, event: &TraceEvent, event_index: &mut EventIndex) {
        let violations_before = self.event_log.broken();
        self.apply(event);

        for fact in self.cluster.facts() {
            event_index.note(self.position(), fact);
        }
        if self.event_log.broken() > violations_before {
            event_index.violated(self.position());
        }
    }

    /// Applies an event to the cluster, and then brings each kind of history up to date.
    fn apply(&mut self, event: &TraceEvent) {
        self.cluster.apply(event);
        self.causes.record_event(event, &self.cluster, self.position());
        self.update_event_log();

        let cluster = &self.cluster;
        let now = cluster.now();
        if let Some((flight, fate)) = &cluster.ended_flight {
            self.traces.end(to_message_trace(flight, Some((now, *fate))));
        }
        self.traces
            .take_lines(now, cluster.servers().map(|(node, _)| (node, cluster.diagram_line(node))));

        self.operations.record(now, cluster.calls(), &cluster.checkers.linearizability);
        // A cluster that we didn't start may have other clients, whose writes would make reads look
        // stale.
        if !cluster.system().is_endpoints() {
            self.operations.infer_stale_reads(cluster.calls());
        }
    }

    /// Logs the effects of the last event, including any leader change or violation that it
    /// revealed.
    fn update_event_log(&mut self) {
        let cluster = &self.cluster;
        self.event_log.has_programs = cluster.system() == System::Program;
        for fact in cluster.facts() {
            self.event_log.note_observed(fact.clone());
        }

        if let Some(what) = self.causes.leadership.leader_change_fact() {
            self.event_log.note_observed(Fact { at: cluster.now(), what });
        }

        let already_logged = self.event_log.broken();
        for violation in cluster.checkers.violations.get(already_logged..).unwrap_or_default() {
            self.event_log.violated_as(
                violation.when.at,
                violation.property,
                &violation.sentence(),
            );
        }
    }

    fn request_facts(&self) -> Vec<RequestFacts> {
        self.cluster.request_facts(&self.operations.stale_reads)
    }
}

impl Observation {
    /// Creates an observation that has no events yet and plays in real time.
    pub fn new(source: Source) -> Self {
        Self {
            source,
            events: Vec::new(),
            keyframes: Vec::new(),
            latest: Moment::default(),
            past: None,
            event_index: EventIndex::default(),
            now: Time::ZERO,
            is_playing: true,
            is_paused_at_present: false,
            is_disconnected: false,
            speed: Speed::new(REAL_TIME_SCALE),
            revision: 0,
            jumps: 0,
            line_id_offset: 0,
            console: VecDeque::new(),
            next_console_line_id: 0,
            contradicting_operation: OnceCell::new(),
            explanation: None,
            notes: Vec::new(),
            real_clients: Vec::new(),
            director: Director::default(),
            permission: source.permission(System::default()),
        }
    }

    pub fn source(&self) -> Source {
        self.source
    }

    /// The name and version of the observed system, such as `etcd 3.5.1`.
    pub fn engine(&self) -> &str {
        &self.latest.cluster.system_info.engine
    }

    pub fn system(&self) -> System {
        self.latest.cluster.system()
    }

    /// How long the app may hold messages in flight while it shows the user a list of them.
    pub fn glance(&self) -> Duration {
        self.latest.cluster.glance()
    }

    /// Records that the connection to the server was lost or restored. Playback stops while it's
    /// lost, and resumes afterward if the app is showing the present.
    pub fn set_lost(&mut self, is_lost: bool) {
        self.is_disconnected = is_lost;
        if is_lost {
            self.real_clients.clear();
        }
        self.is_playing = !is_lost && self.past.is_none();
        self.revision += 1;
    }

    /// Records what the programs that name themselves in their requests are doing now.
    pub fn report_real_clients(&mut self, clients: Vec<RealClient>) {
        self.real_clients = clients;
        self.revision += 1;
    }

    /// Whether the connection to the server has been lost.
    pub fn is_lost(&self) -> bool {
        self.is_disconnected
    }

    /// Appends newly observed events. If the app is showing the past, it stays there.
    pub fn hear(&mut self, events: Vec<TraceEvent>) {
        // The first batch contains everything that happened before the app connected. Treat it as a
        // jump, so that the app doesn't announce each of those events.
        if self.events.is_empty() {
            self.jumps += 1;
        }

        for event in draining(events) {
            self.append_event(event);
        }

        self.permission = self.source.permission(self.system());
        if self.past.is_none() {
            self.now = self.now.max(self.latest.cluster.now());
        }
        self.revision += 1;
    }

    /// Applies an event to the latest moment, and stores it so that it can be replayed.
    fn append_event(&mut self, event: TraceEvent) {
        let starts_new_cluster =
            matches!(event.what, TraceEventKind::Begun(_)) && !self.events.is_empty();
        if starts_new_cluster {
            self.reset_for_new_cluster();
        }

        if self.events.len() == MAX_LIVE_EVENTS && self.source == Source::Live {
            self.drop_older_half();
        }
        if self.is_keyframe_due() {
            self.keyframes.push(self.latest.clone());
        }

        self.latest.apply_and_mark(&event, &mut self.event_index);
        self.events.push(Arc::new(event));
    }

    /// A keyframe copies every pending request. If there are many, we save keyframes less often, or
    /// their total size would grow quadratically.
    fn is_keyframe_due(&self) -> bool {
        let interval = KEYFRAME_INTERVAL.max(self.latest.cluster.requests.pending.len());
        let last = self.keyframes.last();
        last.is_none_or(|last| self.latest.event_count() >= last.event_count() + interval)
    }

    /// Discards everything except the console and the counters that the app watches for changes.
    fn reset_for_new_cluster(&mut self) {
        *self = Self {
            console: std::mem::take(&mut self.console),
            next_console_line_id: self.next_console_line_id,
            jumps: self.jumps + 1,
            revision: self.revision,
            ..Self::new(self.source)
        };
    }

    /// Frees memory by dropping everything before the middle keyframe. Cutting at a keyframe
    /// ensures that all remaining events can still be replayed.
    fn drop_older_half(&mut self) {
        let Some(middle_keyframe) = self.keyframes.get(self.keyframes.len() / 2) else { return };
        let cutoff = middle_keyframe.event_count();

        let already_dropped = self.dropped_event_count();
        self.events.drain(..cutoff - already_dropped);
        self.keyframes.retain(|keyframe| keyframe.event_count() >= cutoff);
        self.past = self.past.take().filter(|past| past.event_count() >= cutoff);
    }

    /// The number of old events that have been dropped from the front of `events` to save memory.
    fn dropped_event_count(&self) -> usize {
        self.latest.event_count() - self.events.len()
    }

    fn shown(&self) -> &Moment {
        self.past.as_ref().unwrap_or(&self.latest)
    }

    /// Handles an input from the user. If it affects the cluster, this returns a command that the
    /// caller must send to the server. The error is a message for the user.
    #[inline(never)]
    pub fn apply(&mut self, input: Input) -> Result<Option<ServerCommand>, String> {
        self.revision += 1;
        match input {
            Input::Advance(elapsed) => self.advance(elapsed),
            Input::Act(action) => return self.forward_actions(&[action]),
            Input::Together(actions) => return self.forward_actions(&actions),
            Input::Console(text) => return self.handle_console_input(text),
            Input::Play => self.resume(),
            Input::Pause => self.pause(),
            Input::Speed(speed) => self.speed = speed,
            Input::Seek(at) => {
                self.is_playing = false;
                self.seek_to_time(at);
            }
            Input::SeekEnd => {
                self.seek_to_end();
                self.is_playing = !self.is_disconnected;
            }
            Input::Step => self.step_forward()?,
            Input::Return(spot) => {
                let event_count = spot.position.instant.events;
                self.seek_to_event(usize::try_from(event_count).unwrap_or(usize::MAX));
            }
            Input::StepBack => self.seek_to_event(self.shown().event_count().saturating_sub(1)),
            Input::Next(landmark) => self.seek_to_landmark(landmark, Direction::Forward)?,
            Input::Previous(landmark) => self.seek_to_landmark(landmark, Direction::Backward)?,
            // These cancel things that are never active for a real cluster.
            Input::GiveUp | Input::Permit(None) | Input::Compare(None) | Input::Pin(false) => {}
            Input::Why(question) => {
                self.explain(question);
            }
            input => return Err(why_unsupported(&input).to_string()),
        }
        Ok(None)
    }

    /// Freezes the display. The cluster itself keeps running, so we show a copy of its state.
    fn pause(&mut self) {
        self.is_playing = false;
        if self.past.is_none() {
            self.past = Some(self.latest.clone());
            self.is_paused_at_present = true;
        }
    }

    /// Resumes playback. If the user only paused a live cluster, this skips ahead to its present.
    fn resume(&mut self) {
        self.is_playing = !self.is_disconnected;
        if self.is_paused_at_present && self.source == Source::Live {
            self.seek_to_end();
        }
    }

    /// Turns `actions` into a command for the server, or explains why they can't be performed.
    fn forward_actions(&mut self, actions: &[Action]) -> Result<Option<ServerCommand>, String> {
        self.check_can_send_commands()?;
        for action in actions {
            self.system().check_action(action).map_err(|unsupported| unsupported.to_string())?;
        }

        // The actions take effect in the present, so the user wouldn't see them while paused.
        if self.is_paused_at_present {
            self.is_playing = true;
            self.seek_to_end();
        }
        Ok(Some(ServerCommand::Do(actions.iter().map(ToString::to_string).collect())))
    }

    /// Fails unless the app is showing the present of a live cluster, since the past can't be
    /// changed.
    fn check_can_send_commands(&self) -> Result<(), String> {
        let reason = match self.source {
            Source::File => READ_ONLY_MESSAGE,
            Source::Live if self.is_disconnected => {
                "the `kvorum` command that was running the real cluster has exited"
            }
            Source::Live if self.past.is_some() && !self.is_paused_at_present => {
                "you're viewing the past; press n to return to the present, and then try again"
            }
            Source::Live => return Ok(()),
        };
        Err(reason.to_string())
    }

    /// Pauses after the next event, or fails if that event hasn't happened yet.
    fn step_forward(&mut self) -> Result<(), String> {
        if self.next_event().is_none() {
            return Err(
                "you can only step through a real cluster's past, so rewind first".to_string()
            );
        }
        self.seek_to_event(self.shown().event_count() + 1);
        Ok(())
    }

    /// Pauses at the nearest `landmark` in the given direction, or fails if there isn't one.
    fn seek_to_landmark(&mut self, landmark: Landmark, direction: Direction) -> Result<(), String> {
        let current = self.shown().position().instant;
        let is_landmark = |kind| landmark.includes(kind);
        let (target, side) = match direction {
            Direction::Forward => (self.event_index.next(is_landmark, current), "after"),
            Direction::Backward => (self.event_index.previous(is_landmark, current), "before"),
        };

        let target = target.ok_or_else(|| format!("there was no {landmark} {side} this point"))?;
        self.seek_to_event(usize::try_from(target.events).unwrap_or(usize::MAX));
        Ok(())
    }
}

#[derive(Clone, Copy)]
enum Direction {
    Forward,
    Backward,
}

/// Explains to the user why an input that works in a simulated cluster doesn't work in a real one.
fn why_unsupported(input: &Input) -> &'static str {
    match input {
        Input::Undo => "actions on a real cluster can't be undone",
        Input::Bisect(_) => "this needs a replay of the run, which a real cluster can't do",
        _ => "this only works in a simulated cluster, and the app is showing a real one",
    }
}
