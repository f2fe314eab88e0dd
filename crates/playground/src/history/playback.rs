//! Everything that belongs to an instant of a run, and how an action or the next event is carried
//! out there.

use std::collections::VecDeque;

use kvorum_raft::{NodeId, Rules};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, ActionError, ClusterConfig, Hold, MessageAction, NextEvent, RequestId, RequestTrace,
};
use kvorum_sim::program::take_time;

use crate::history::Beginning;
use crate::history::event_index::EventIndex;
use crate::history::event_log::{EventLog, LogLine};
use crate::history::failed_checks::FailedChecks;
use crate::history::first_arrivals::FirstArrivals;
use crate::history::message_trace::{EventFootprint, MessageTraces};
use crate::history::operation_history::OperationHistory;
use crate::history::recent_keys::RecentKeys;

/// The number of latest manual requests that are shown.
const MAX_REQUEST_TRACES: usize = 5;

/// Accepts the latest requests of a list that begins with the newest, and the older ones that the
/// stage needs: the user's last, the other clients' last, and open changes of the members.
pub(crate) fn request_filter() -> impl FnMut(&RequestTrace) -> bool {
    let (mut count, mut is_seen) = (0, [false; 2]);
    move |request| {
        count += 1;
        let is_last = !std::mem::replace(&mut is_seen[usize::from(request.client.is_own())], true);
        let is_open_change = request.answer.is_none() && request.operation.key().is_none();
        count <= MAX_REQUEST_TRACES || is_last || is_open_change
    }
}

/// Work is counted in events. An action counts as one event, plus one per `NODES_PER_WORK_UNIT`
/// nodes and one per `MESSAGES_PER_WORK_UNIT` inspected messages in flight.
const NODES_PER_WORK_UNIT: u64 = 8;
const MESSAGES_PER_WORK_UNIT: u64 = 16;

/// The additional work of a step of a program.
pub(crate) const WORK_PER_PROGRAM_STEP: u64 = 10;

/// Whether an action may drop messages in flight.
fn drops_messages(action: &Action) -> bool {
    matches!(action, Action::Mail { handling: MessageAction::Drop, .. })
}

/// Everything that belongs to an instant.
#[derive(Clone, Debug)]
pub struct Playback {
    pub run: Run,
    pub event_log: EventLog,
    pub(crate) message_traces: MessageTraces,
    pub(crate) operation_history: OperationHistory,
    pub(crate) recent_keys: RecentKeys,
    pub(crate) first_arrivals: FirstArrivals,
    pub(crate) failed_checks: FailedChecks,
    /// The latest ended manual requests, the newest first.
    pub(crate) ended: VecDeque<RequestTrace>,
    /// The number of the branch's actions that were done.
    pub done: usize,
    /// The work to get here, in events; see [`NODES_PER_WORK_UNIT`] and [`MESSAGES_PER_WORK_UNIT`].
    pub(crate) work: u64,
    /// The node whose program had the latest effects, and the source lines that caused them.
    pub(crate) ran: Option<(NodeId, Vec<u32>)>,
    /// Whether the run has switched to the paper's Raft, and hasn't yet switched all four additions
    /// back on. Until it does, any combination of the additions counts as unmodified Raft.
    pub(crate) builds_on_paper: bool,
}

impl Playback {
    pub(crate) fn new(cluster_config: ClusterConfig, beginning: &Beginning) -> Self {
        let run = beginning.to_run(cluster_config);
        Self {
            event_log: EventLog::new(run.cluster()),
            message_traces: MessageTraces::new(run.cluster()),
            operation_history: OperationHistory::new(run.linearizability()),
            recent_keys: RecentKeys::default(),
            first_arrivals: FirstArrivals::NONE,
            failed_checks: FailedChecks::default(),
            ended: VecDeque::new(),
            builds_on_paper: run.cluster().is_paper(),
            run,
            done: 0,
            work: 0,
            ran: None,
        }
    }

    /// Whether the retained recent past is entirely newer than `earlier`.
    pub(crate) fn is_entirely_after(&self, earlier: &Self) -> bool {
        self.event_log.is_entirely_after(&earlier.event_log)
            && self.message_traces.is_entirely_after(&earlier.message_traces)
    }

    pub(crate) fn instant(&self) -> Instant {
        Instant { events: self.run.cluster().events(), at: self.run.cluster().now() }
    }

    /// The instant, and the number of the branch's actions that were done by then.
    pub fn position(&self) -> RunPosition {
        RunPosition { instant: self.instant(), done: self.done }
    }

    /// Performs an action. If the cluster refuses it, the cluster is unchanged.
    pub(crate) fn act(&mut self, action: &Action) -> Result<Option<RequestId>, ActionError> {
        let cluster = self.run.cluster();
        let in_flight =
            if drops_messages(action) { MessageTraces::flights(cluster) } else { Vec::new() };
        self.work += 1
            + cluster.servers().len() as u64 / NODES_PER_WORK_UNIT
            + in_flight.len() as u64 / MESSAGES_PER_WORK_UNIT;
        let was_arranged = cluster.hold() == Hold::Elections;
        let request = self.run.apply(action)?;
        if was_arranged && self.run.cluster().hold() != Hold::Elections {
            // The writes that have led to typed logs are no requests of the user, whose bar shows
            // the latest one.
            self.ended.clear();
            self.recent_keys = RecentKeys::default();
        }
        if let Action::Request { operation, .. } = action
            && let Some(key) = operation.key()
        {
            self.recent_keys.record(key);
        }
        if let Action::Rule { .. } = action {
            let rules = self.run.cluster().settings().rules;
            let is_default = Rules::BEYOND_PAPER.iter().all(|rule| rules.on(*rule));
            self.builds_on_paper = rules.is_paper() || self.builds_on_paper && !is_default;
        }
        self.event_log.has_programs |= matches!(action, Action::Program { .. });
        self.message_traces.acted(self.run.cluster(), in_flight);
        self.operation_history.happened(&self.run);
        Ok(request)
    }

    /// Handles the next event.
    pub(crate) fn step(&mut self) {
        let touch = EventFootprint::ahead(self.run.cluster_mut());
        if let EventFootprint::Mail(trace) = &touch
            && let Some((at, NextEvent::Mail(flight))) = self.run.cluster_mut().upcoming()
        {
            self.first_arrivals.record(at, trace.shape, &flight.body);
        }
        self.run.step();
        self.work += 1 + WORK_PER_PROGRAM_STEP * self.run.cluster().program_steps().len() as u64;
        self.message_traces.happened(self.run.cluster(), touch);
        self.operation_history.happened(&self.run);
    }

    /// Accounts for program steps, and records their source lines. A step can take a million times
    /// as long as an event, so it counts as one event per microsecond of real time.
    #[inline(never)]
    fn note_program_steps(&mut self) {
        self.work += take_time().as_micros() as u64;
        let mut steps = self.run.cluster().program_steps().iter();
        // The effects of a module's harness, such as its timer, have no line.
        if let Some(step) = steps.rfind(|step| step.effects.iter().any(|effect| effect.line > 0)) {
            let mut lines: Vec<u32> = step.effects.iter().map(|effect| effect.line).collect();
            lines.retain(|line| *line > 0);
            lines.dedup();
            self.ran = Some((step.node(), lines));
        }
    }

    /// Moves the new facts and violations into the event log and the index. Returns the manual
    /// requests that ended.
    pub(crate) fn collect_facts(
        &mut self,
        mut event_index: Option<&mut EventIndex>,
    ) -> Vec<RequestTrace> {
        if !self.run.cluster().program_steps().is_empty() {
            self.note_program_steps();
        }
        let position = self.position();
        for step in self.run.cluster().program_steps() {
            if let (None, Some(event_index)) = (&step.memory, &mut event_index) {
                event_index.started(position, step.node());
            }
        }
        let first_new = self.event_log.numbers().end;
        for fact in self.run.cluster_mut().take_facts() {
            if let Some(event_index) = &mut event_index {
                event_index.note(position, &fact);
            }
            self.event_log.note(fact);
        }
        for fact in self.event_log.lines(first_new, 0).filter_map(LogLine::fact) {
            self.failed_checks.note(fact, self.run.cluster(), &self.event_log);
        }
        // An action can break a property too, such as the restart of a node.
        let broken = self.run.violations().get(self.event_log.broken()..).unwrap_or_default();
        if let Some(event_index) = event_index.filter(|_| !broken.is_empty()) {
            event_index.violated(position);
        }
        for (at, violation) in broken {
            self.event_log.violated(*at, violation);
        }
        let mut own = Vec::new();
        for request_trace in self.run.cluster_mut().take_finished() {
            if request_trace.client.is_by_hand() {
                self.ended.push_front(request_trace.clone());
                self.ended.retain(request_filter());
                own.push(request_trace);
            }
        }
        own
    }
}
