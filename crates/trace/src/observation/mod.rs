//! A trace as the page shows it: live, or at an instant in the past.
//!
//! Every event is applied as it arrives. A past instant is replayed from the last keyframe before
//! it; looking at the past does not stop the cluster.

mod console;
mod export;
mod file;
mod leader_history;
mod view_source;
mod why;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::director::{Director, Scene};
use kvorum_playground::history::event_index::EventIndex;
use kvorum_playground::history::event_log::EventLog;
use kvorum_playground::history::message_trace::MessageTraces;
use kvorum_playground::history::operation_history::OperationHistory;
use kvorum_playground::view::{
    ConsoleLine, ContraryFact, Explanation, Landmark, MessageFacts, RequestFacts, Speed, TimeScale,
    Traffic,
};
use kvorum_playground::{Input, Permission, ViewSource};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Action, Fact};

use super::causes::Causes;
use super::cluster::Cluster;
use super::cluster::projection::trace;
use super::draining::draining;
use super::format::{System, TraceEvent, TraceEventKind};

pub use file::TRACE_MARK;
pub use leader_history::LeaderHistory;

/// The number of events between two keyframes.
const KEYFRAME_INTERVAL: usize = 4_000;

/// How many events of a live cluster are kept. An hour at a speed that people can follow has a
/// fifth as many.
const MAX_LIVE_EVENTS: usize = 500_000;

/// A message is drawn for at least this long.
const MIN_VISIBLE_TIME: Duration = Duration::from_millis(150);

/// Limits the real time of one step, so that a suspended page resumes where it was.
const MAX_STEP: RealTime = RealTime::from_millis(100);

/// Where a trace comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A running cluster that accepts commands.
    Live,
    File,
}

const IS_RECORDING: &str = "this is a recording, so you can't change it";

impl Source {
    /// The actions that the page offers for a system from this source.
    fn permission(self, system: System) -> Permission {
        match self {
            Self::Live => system.permission(),
            Self::File => crate::capabilities::permit_nothing(IS_RECORDING),
        }
    }
}

/// A request that must be passed on to the hub, which runs the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HubCommand {
    /// Script lines that come from the page's controls.
    Do(Vec<String>),
    /// A line whose failure is ignored, because it may come too late.
    Try(String),
    /// A line that was typed into the console.
    Type(String),
}

/// The complete state at one instant.
#[derive(Clone, Debug, Default)]
struct Moment {
    cluster: Cluster,
    event_log: EventLog,
    traces: MessageTraces,
    operations: OperationHistory,
    causes: Causes,
}

/// A trace, and the instant of it that is shown.
#[derive(Debug)]
pub struct Observation {
    source: Source,
    events: Vec<Arc<TraceEvent>>,
    keyframes: Vec<Moment>,
    /// As of the last event.
    last: Moment,
    /// An earlier instant, if that is shown.
    past: Option<Moment>,
    index: EventIndex,
    now: Time,
    playing: bool,
    /// Whether `past` is shown because the user paused, rather than rewound.
    is_pause: bool,
    /// Whether the connection to the observer is lost.
    is_lost: bool,
    speed: Speed,
    revision: u64,
    jumps: u64,
    /// Added to the event log's line numbers, so that they keep growing after a jump.
    numbers: u64,
    console: VecDeque<ConsoleLine>,
    printed: u64,
    permission: Permission,
    explanation: Option<Rc<Explanation>>,
    /// Caches the operation that contradicts the first non-linearizable answer.
    contradicted: OnceCell<Option<ContraryFact>>,
    /// The log readers' notes on their choices, corrections and omissions.
    notes: Vec<String>,
    director: Director,
}

impl Moment {
    /// How many events were applied.
    fn taken(&self) -> usize {
        self.cluster.taken
    }

    fn position(&self) -> RunPosition {
        self.cluster.when().position()
    }

    /// The moving parts at an instant before the next event.
    fn traffic(&self, now: Time) -> Traffic {
        let mut traffic = self.cluster.traffic(now);
        // A message without latency would arrive before anyone sees it.
        traffic.messages.extend(self.traces.brief(now, MIN_VISIBLE_TIME).map(MessageFacts::plain));
        traffic
    }

    /// Applies an event, and marks it on the timeline.
    fn take_and_mark(&mut self, event: &TraceEvent, index: &mut EventIndex) {
        let violations = self.event_log.broken();
        self.take(event);
        for fact in self.cluster.facts() {
            index.note(self.position(), fact);
        }
        if self.event_log.broken() > violations {
            index.violated(self.position());
        }
    }

    fn take(&mut self, event: &TraceEvent) {
        self.cluster.apply(event);
        self.causes.take(event, &self.cluster, self.position());
        let (cluster, now) = (&self.cluster, self.cluster.now());
        self.event_log.has_programs = cluster.system() == System::Program;
        for fact in cluster.facts() {
            self.event_log.note_observed(fact.clone());
        }
        if let Some(what) = self.causes.leadership.news() {
            self.event_log.note_observed(Fact { at: now, what });
        }
        let known = self.event_log.broken();
        for broken in cluster.judges.violations.get(known..).unwrap_or_default() {
            self.event_log.violated_as(broken.when.at, broken.property, &broken.sentence);
        }
        if let Some((flight, fate)) = &cluster.ended {
            self.traces.end(trace(flight, Some((now, *fate))));
        }
        self.traces.take_lines(now, cluster.servers().map(|(node, _)| (node, cluster.line(node))));
        self.operations.record(now, cluster.calls(), &cluster.judges.linearizability);
        // An existing cluster may have other clients, whose writes would make reads look stale.
        if !cluster.system().is_endpoints() {
            self.operations.infer_stale_reads(cluster.calls());
        }
    }

    fn request_facts(&self) -> Vec<RequestFacts> {
        self.cluster.request_facts(&self.operations.stale_reads)
    }
}

impl Observation {
    pub fn new(source: Source) -> Self {
        Self {
            source,
            events: Vec::new(),
            keyframes: Vec::new(),
            last: Moment::default(),
            past: None,
            index: EventIndex::default(),
            now: Time::ZERO,
            playing: true,
            is_pause: false,
            is_lost: false,
            speed: Speed::new(1_000),
            revision: 0,
            jumps: 0,
            numbers: 0,
            console: VecDeque::new(),
            printed: 0,
            contradicted: OnceCell::new(),
            explanation: None,
            notes: Vec::new(),
            director: Director::default(),
            permission: source.permission(System::default()),
        }
    }

    pub fn source(&self) -> Source {
        self.source
    }

    /// The name of the observed system: `etcd 3.5.1`.
    pub fn engine(&self) -> &str {
        &self.last.cluster.about.engine
    }

    pub fn system(&self) -> System {
        self.last.cluster.system()
    }

    /// How long messages are held while they are listed.
    pub fn glance(&self) -> Duration {
        self.last.cluster.glance()
    }

    /// Records that the connection to the observer was lost or is back. Time stops meanwhile, and
    /// resumes afterward unless it was paused.
    pub fn set_lost(&mut self, is_lost: bool) {
        (self.is_lost, self.playing) = (is_lost, !is_lost && self.past.is_none());
        self.revision += 1;
    }

    pub fn is_lost(&self) -> bool {
        self.is_lost
    }

    /// Appends newly observed events.
    pub fn hear(&mut self, events: Vec<TraceEvent>) {
        // A page that connects late jumps to now, without a report of every earlier event.
        self.jumps += u64::from(self.events.is_empty());
        for event in draining(events) {
            // A new cluster has replaced the observed one.
            if matches!(event.what, TraceEventKind::Begun(_)) && !self.events.is_empty() {
                let console = std::mem::take(&mut self.console);
                let (jumps, printed) = (self.jumps + 1, self.printed);
                let revision = self.revision;
                *self = Self { console, jumps, printed, revision, ..Self::new(self.source) };
            }
            if self.events.len() == MAX_LIVE_EVENTS && self.source == Source::Live {
                self.forget_half();
            }
            if self.last.taken().is_multiple_of(KEYFRAME_INTERVAL) {
                self.keyframes.push(self.last.clone());
            }
            self.last.take_and_mark(&event, &mut self.index);
            self.events.push(Arc::new(event));
        }
        self.permission = self.source.permission(self.system());
        if self.past.is_none() {
            self.now = self.now.max(self.last.cluster.now());
        }
        self.revision += 1;
    }

    /// Drops the older half of the events.
    fn forget_half(&mut self) {
        let Some(middle) = self.keyframes.get(self.keyframes.len() / 2).map(Moment::taken) else {
            return;
        };
        let first = self.first();
        self.events.drain(..middle - first);
        self.keyframes.retain(|keyframe| keyframe.taken() >= middle);
        self.past = self.past.take().filter(|past| past.taken() >= middle);
    }

    /// The number of the first event that is kept.
    fn first(&self) -> usize {
        self.last.taken() - self.events.len()
    }

    fn shown(&self) -> &Moment {
        self.past.as_ref().unwrap_or(&self.last)
    }

    /// The next event after the instant that is shown.
    fn next(&self) -> Option<&Arc<TraceEvent>> {
        self.events.get(self.past.as_ref()?.taken() - self.first())
    }

    /// Lets real time pass.
    pub fn advance(&mut self, real: RealTime) {
        self.play(real);
        let moment = self.past.as_ref().unwrap_or(&self.last);
        let scene = Scene {
            log: &moment.event_log,
            stale_reads: &moment.operations.stale_reads,
            cluster: None,
            jumps: self.jumps,
            is_playing: self.playing,
            compared: None,
        };
        self.revision += u64::from(self.director.follow(scene, real.min(MAX_STEP)));
    }

    fn play(&mut self, real: RealTime) {
        if !self.playing {
            return;
        }
        let real = real.min(MAX_STEP);
        if self.past.is_none() {
            if self.source == Source::Live {
                self.now += TimeScale::new(1_000).covers(real);
            }
            return;
        }
        self.now += self.time_scale().covers(real);
        while let Some(event) = self.next().filter(|event| event.at <= self.now).cloned() {
            let violations = self.shown().event_log.broken();
            if let Some(past) = &mut self.past {
                past.take(&event);
            }
            self.revision += 1;
            if self.source == Source::File && self.shown().event_log.broken() > violations {
                // Stop at a violation, as a simulated run does.
                (self.playing, self.now) = (false, self.shown().cluster.now());
                return;
            }
        }
        if self.next().is_none() {
            self.go_to_end();
        }
    }

    /// Handles a user's input, or returns it for the hub. The error is a sentence for the user.
    #[inline(never)]
    pub fn apply(&mut self, input: Input) -> Result<Option<HubCommand>, String> {
        self.revision += 1;
        match input {
            Input::Advance(real) => self.advance(real),
            Input::Act(action) => return self.pass_on(&[action]),
            Input::Together(actions) => return self.pass_on(&actions),
            Input::Console(text) => return self.type_text(text),
            Input::Play => {
                self.playing = !self.is_lost;
                if self.is_pause && self.source == Source::Live {
                    self.go_to_end();
                }
            }
            Input::Pause => {
                self.playing = false;
                if self.past.is_none() {
                    (self.past, self.is_pause) = (Some(self.last.clone()), true);
                }
            }
            Input::Speed(speed) => self.speed = speed,
            Input::Seek(at) => {
                self.playing = false;
                self.go_to(at);
            }
            Input::SeekEnd => {
                self.go_to_end();
                self.playing = true;
            }
            Input::Step => self.step()?,
            Input::Return(spot) => {
                let events = spot.position.instant.events;
                self.go_to_event(usize::try_from(events).unwrap_or(usize::MAX));
            }
            Input::StepBack => self.go_to_event(self.shown().taken().saturating_sub(1)),
            Input::Next(landmark) => self.go_to_landmark(landmark, true)?,
            Input::Previous(landmark) => self.go_to_landmark(landmark, false)?,
            Input::GiveUp | Input::Permit(None) | Input::Compare(None) | Input::Pin(false) => {}
            Input::Why(question) => {
                self.explain(question);
            }
            input => return Err(why_unsupported(&input).to_string()),
        }
        Ok(None)
    }

    fn pass_on(&mut self, actions: &[Action]) -> Result<Option<HubCommand>, String> {
        self.check_present()?;
        for action in actions {
            self.system().check_action(action).map_err(|unable| unable.to_string())?;
        }
        if self.is_pause {
            // The action's effects happen in the present, so return there.
            self.playing = true;
            self.go_to_end();
        }
        Ok(Some(HubCommand::Do(actions.iter().map(ToString::to_string).collect())))
    }

    /// Fails unless the page shows the present of a live cluster: the past can't be changed.
    fn check_present(&self) -> Result<(), String> {
        Err(match self.source {
            Source::File => IS_RECORDING,
            Source::Live if self.is_lost => "the program that runs the real cluster has ended",
            Source::Live if self.past.is_some() && !self.is_pause => {
                "the page shows the past: go back to now (n), then try again"
            }
            Source::Live => return Ok(()),
        }
        .to_string())
    }

    /// Shows the state as of an instant, and pauses there.
    fn go_to(&mut self, at: Time) {
        self.go_to_event(self.taken_at(at));
        self.now = at.min(self.end());
    }

    /// The number of events up to an instant.
    fn taken_at(&self, at: Time) -> usize {
        self.first() + self.events.partition_point(|event| event.at <= at)
    }

    /// Shows the state after `taken` events, and pauses there.
    fn go_to_event(&mut self, taken: usize) {
        let Some(moment) = self.moment(taken.clamp(self.first(), self.last.taken())) else {
            return;
        };
        self.playing = false;
        self.now = moment.cluster.now();
        self.switch_to(Some(moment));
    }

    /// The state after `taken` events, unless those were dropped.
    fn moment(&self, taken: usize) -> Option<Moment> {
        let before = self.keyframes.partition_point(|keyframe| keyframe.taken() <= taken);
        let mut moment = self.keyframes.get(before.checked_sub(1)?)?.clone();
        let first = self.first();
        for event in self.events.get(moment.taken() - first..taken - first)? {
            moment.take(event);
        }
        Some(moment)
    }

    fn go_to_end(&mut self) {
        if self.past.is_none() {
            return;
        }
        self.now = self.last.cluster.now();
        match self.source {
            Source::Live => self.switch_to(None),
            Source::File => {
                self.playing = false;
                self.go_to_event(self.last.taken());
            }
        }
    }

    /// Switches to another instant. Its event log gets new line numbers.
    fn switch_to(&mut self, past: Option<Moment>) {
        let next = self.numbers + self.shown().event_log.numbers().end;
        (self.past, self.is_pause) = (past, false);
        self.numbers = next - self.shown().event_log.numbers().start.min(next);
        self.jumps += 1;
        self.revision += 1;
    }

    fn step(&mut self) -> Result<(), String> {
        if self.next().is_none() {
            return Err(
                "a real cluster can't be stepped event by event: go back in time first".to_string()
            );
        }
        self.go_to_event(self.shown().taken() + 1);
        Ok(())
    }

    fn go_to_landmark(&mut self, landmark: Landmark, is_next: bool) -> Result<(), String> {
        let here = self.shown().position().instant;
        let includes = |kind| landmark.includes(kind);
        let (found, side) = if is_next {
            (self.index.next(includes, here), "after")
        } else {
            (self.index.previous(includes, here), "before")
        };
        let found = found.ok_or_else(|| format!("there was no {landmark} {side} this point"))?;
        self.go_to_event(usize::try_from(found.events).unwrap_or(usize::MAX));
        Ok(())
    }
}

fn why_unsupported(input: &Input) -> &'static str {
    match input {
        Input::Undo => "actions on a real cluster can't be undone",
        Input::Bisect(_) => "this needs a replay of the run, which a real cluster can't do",
        _ => "this only works in a simulated cluster, and this page shows a real one",
    }
}
