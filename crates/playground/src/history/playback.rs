//! The complete state of a run at one instant, and how actions and events advance it.

use std::cmp::Reverse;
use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_raft::{NodeId, Rules};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, ActionError, ClusterConfig, Hold, MessageAction, NextEvent, RequestId, RequestTrace,
};
use kvorum_sim::program::take_time;

use crate::history::event_index::EventIndex;
use crate::history::event_log::{EventLog, LogLine};
use crate::history::failed_checks::FailedChecks;
use crate::history::first_arrivals::FirstArrivals;
use crate::history::message_trace::{EventFootprint, MessageTraces};
use crate::history::operation_history::OperationHistory;
use crate::history::outcomes::EntryOutcomes;
use crate::history::recent_keys::RecentKeys;
use crate::history::{Beginning, clients};

/// How many of the most recent manual requests are shown.
const MAX_REQUEST_TRACES: usize = 5;

// Work estimates the cost of a replay, in units of one event. An action costs one unit, plus extra
// for the nodes and in-flight messages that have to be inspected.
const NODES_PER_WORK_UNIT: u64 = 8;
const MESSAGES_PER_WORK_UNIT: u64 = 16;

/// The extra work that's charged each time a program takes a step.
pub(crate) const WORK_PER_PROGRAM_STEP: u64 = 10;

/// A sort key that orders requests by when they started, with the most recent one first.
pub(crate) fn newest_first(request: &RequestTrace) -> Reverse<(Time, RequestId)> {
    let start_time = request.hops.first().map_or(Time::ZERO, |(at, _)| *at);
    Reverse((start_time, request.id))
}

/// Returns a predicate that selects which requests to keep. Call it on each request, newest first.
///
/// Besides the most recent requests, it keeps the older ones that the cluster view still shows: the
/// user's last request, the last one from any other client, and the user's pending requests and
/// pending membership changes.
pub(crate) fn request_filter() -> impl FnMut(&RequestTrace) -> bool {
    let mut count = 0;
    let mut has_seen_own = false;
    let mut has_seen_other = false;

    move |request| {
        count += 1;

        let is_latest_of_kind = match request.client {
            // Its card remembers its last response.
            client if client.is_actor() => false,
            client if client.is_own() => !std::mem::replace(&mut has_seen_own, true),
            _ => !std::mem::replace(&mut has_seen_other, true),
        };

        let is_membership_change = request.operation.key().is_none();
        let is_awaited =
            request.answer.is_none() && (request.client.is_own() || is_membership_change);

        count <= MAX_REQUEST_TRACES || is_latest_of_kind || is_awaited
    }
}

fn may_drop_messages(action: &Action) -> bool {
    matches!(action, Action::Message { handling: MessageAction::Drop, .. })
}

/// The cluster and its checkers at one instant, along with the recent history that the views show.
#[derive(Clone, Debug)]
pub struct Playback {
    pub run: Run,
    pub event_log: EventLog,
    pub(crate) message_traces: MessageTraces,
    pub(crate) operation_history: OperationHistory,
    pub(crate) recent_keys: RecentKeys,
    pub(crate) entry_outcomes: EntryOutcomes,
    pub(crate) first_arrivals: FirstArrivals,
    pub(crate) failed_checks: FailedChecks,
    /// The latest manual requests that have finished, sorted by [`newest_first`].
    pub(crate) finished_requests: VecDeque<RequestTrace>,
    /// How many of the branch's actions have been performed.
    pub done: usize,
    /// The estimated cost of replaying up to this instant, in units of one event.
    pub(crate) work: u64,
    /// The node whose program produced effects most recently, and the source lines responsible.
    pub(crate) last_program_lines: Option<(NodeId, Vec<u32>)>,
    /// Whether the run has switched to the paper's Raft, and hasn't yet switched all four additions
    /// back on. Until it does, any combination of the additions counts as unmodified Raft.
    pub(crate) builds_on_paper: bool,
    /// See [`Playground::run_headless`](crate::Playground::run_headless).
    pub(crate) is_headless: bool,
}

impl Playback {
    /// Creates the state at the start of a run.
    pub(crate) fn new(cluster_config: ClusterConfig, beginning: &Beginning) -> Self {
        let run = beginning.to_run(cluster_config);
        Self {
            event_log: EventLog::new(run.cluster()),
            message_traces: MessageTraces::new(run.cluster()),
            operation_history: OperationHistory::new(run.linearizability()),
            recent_keys: RecentKeys::default(),
            entry_outcomes: EntryOutcomes::default(),
            first_arrivals: FirstArrivals::NONE,
            failed_checks: FailedChecks::default(),
            finished_requests: VecDeque::new(),
            builds_on_paper: run.cluster().is_paper(),
            run,
            done: 0,
            work: 0,
            last_program_lines: None,
            is_headless: false,
        }
    }

    /// Whether the event log and message traces no longer hold anything from an earlier playback.
    pub(crate) fn is_entirely_after(&self, earlier: &Self) -> bool {
        self.event_log.is_entirely_after(&earlier.event_log)
            && self.message_traces.is_entirely_after(&earlier.message_traces)
    }

    pub(crate) fn instant(&self) -> Instant {
        Instant { events: self.run.cluster().events(), at: self.run.cluster().now() }
    }

    /// The current instant, together with the number of actions performed so far.
    pub fn position(&self) -> RunPosition {
        RunPosition { instant: self.instant(), done: self.done }
    }

    /// Performs an action and updates the recent history. If the action is a client request,
    /// returns its ID. If the cluster rejects the action, the cluster is left unchanged.
    pub(crate) fn act(&mut self, action: &Action) -> Result<Option<RequestId>, ActionError> {
        let cluster = self.run.cluster();
        let were_elections_held = cluster.hold() == Hold::Elections;
        let in_flight =
            if may_drop_messages(action) { MessageTraces::in_flight(cluster) } else { Vec::new() };
        self.work += 1
            + cluster.machines().len() as u64 / NODES_PER_WORK_UNIT
            + in_flight.len() as u64 / MESSAGES_PER_WORK_UNIT;

        let request_id = self.run.apply(action)?;

        // Elections are held back while a script builds the logs that the user typed in. The
        // script's writes shouldn't be displayed as the user's own requests afterward.
        if were_elections_held && self.run.cluster().hold() != Hold::Elections {
            self.finished_requests.clear();
            self.recent_keys = RecentKeys::default();
        }

        match action {
            Action::Request { operation, .. } => {
                if let Some(key) = operation.key() {
                    self.recent_keys.record(key);
                }
            }
            Action::Actor { action, .. } => clients::record_keys(action, &mut self.recent_keys),
            Action::Rule { .. } => self.update_builds_on_paper(),
            Action::Program { .. } => self.event_log.has_programs = true,
            _ => {}
        }

        if !self.is_headless {
            self.message_traces.record_action(self.run.cluster(), in_flight);
            self.operation_history.update(&self.run);
        }
        Ok(request_id)
    }

    /// Sets `builds_on_paper` when the rules match the paper's Raft, and clears it once all of the
    /// rules that go beyond the paper are back on. In between, it keeps its value.
    fn update_builds_on_paper(&mut self) {
        let rules = self.run.cluster().settings().rules;
        if rules.is_paper() {
            self.builds_on_paper = true;
        } else if Rules::BEYOND_PAPER.iter().all(|rule| rules.on(*rule)) {
            self.builds_on_paper = false;
        }
    }

    /// Runs the cluster's next event and updates the recent history.
    pub(crate) fn step(&mut self) {
        // A message is gone once it's been delivered, so it has to be inspected beforehand.
        let footprint =
            (!self.is_headless).then(|| EventFootprint::predict(self.run.cluster_mut()));
        if let Some(EventFootprint::Message(trace)) = &footprint
            && let Some((at, NextEvent::Message(flight))) = self.run.cluster_mut().upcoming()
        {
            self.first_arrivals.record(at, trace.shape, &flight.body);
        }

        self.run.step();
        self.work += 1 + WORK_PER_PROGRAM_STEP * self.run.cluster().program_steps().len() as u64;

        if let Some(footprint) = footprint {
            self.message_traces.record_event(self.run.cluster(), footprint);
            self.operation_history.update(&self.run);
        }
    }

    /// Adds the time that programs just spent running to `work`, and remembers which source lines
    /// produced the latest effects.
    #[inline(never)]
    fn note_program_steps(&mut self) {
        // A step can take a million times as long as an event, so charge one unit of work for each
        // microsecond of real time.
        let elapsed = take_time();
        self.work += elapsed.as_micros() as u64;

        // Line 0 marks effects that come from a module's harness, such as its timer.
        let mut steps = self.run.cluster().program_steps().iter();
        let Some(step) = steps.rfind(|step| step.effects.iter().any(|effect| effect.line > 0))
        else {
            return;
        };

        let mut lines: Vec<u32> = step.effects.iter().map(|effect| effect.line).collect();
        lines.retain(|line| *line > 0);
        lines.dedup();
        self.last_program_lines = Some((step.node(), lines));
    }

    /// Adds the facts and violations from the last event or action to the event log, and to the
    /// branch's index if one is given. Returns the manual requests that finished.
    pub(crate) fn collect_facts(
        &mut self,
        mut event_index: Option<&mut EventIndex>,
    ) -> Vec<RequestTrace> {
        // This check keeps the app from waiting for the code for programs, which loads later.
        if !self.run.cluster().program_steps().is_empty() {
            self.note_program_steps();
        }

        // Only the log's list needs the outcomes, and it's shown only with clients.
        let cluster = self.run.cluster();
        if !cluster.actors().is_empty() || cluster.named_clients().len() > 0 {
            self.entry_outcomes.record(cluster.machine_events());
        }

        if let Some(event_index) = &mut event_index {
            self.index_program_starts(event_index);
        }
        self.log_new_facts(event_index.as_deref_mut());
        self.log_new_violations(event_index);
        self.take_finished_manual_requests()
    }

    /// Tells the index about any programs that started during the last event or action.
    fn index_program_starts(&self, event_index: &mut EventIndex) {
        for step in self.run.cluster().program_steps() {
            // A program has no memory before its first step.
            if step.memory.is_none() {
                event_index.record_program_start(self.position(), step.node());
            }
        }
    }

    /// Moves the cluster's new facts into the event log and, if one is given, the branch's index.
    fn log_new_facts(&mut self, mut event_index: Option<&mut EventIndex>) {
        let position = self.position();
        let first_new_id = self.event_log.numbers().end;
        for fact in self.run.cluster_mut().take_facts() {
            if let Some(event_index) = &mut event_index {
                event_index.note(position, &fact);
            }
            if self.is_headless {
                self.event_log.skip(&fact);
            } else {
                self.event_log.note(fact);
            }
        }

        // This needs a second pass because it looks at the updated event log.
        for fact in self.event_log.lines(first_new_id, 0).filter_map(LogLine::fact) {
            self.failed_checks.update(fact, self.run.cluster(), &self.event_log);
        }
    }

    /// Adds any new property violations to the event log and, if one is given, the branch's index.
    /// Actions such as restarting a node can cause violations, just as events can.
    fn log_new_violations(&mut self, event_index: Option<&mut EventIndex>) {
        let logged_count = self.event_log.broken();
        let new_violations = self.run.violations().get(logged_count..).unwrap_or_default();
        if new_violations.is_empty() {
            return;
        }

        if let Some(event_index) = event_index {
            event_index.violated(self.position());
        }
        for (at, violation) in new_violations {
            self.event_log.violated(*at, violation);
        }
    }

    /// Drains the cluster's finished requests and returns those that were made manually, rather
    /// than by a background workload. The most recent ones are also kept for display.
    fn take_finished_manual_requests(&mut self) -> Vec<RequestTrace> {
        let finished = self.run.cluster_mut().take_finished();
        let manual_requests: Vec<_> = finished.filter(RequestTrace::is_by_hand).collect();

        for request in &manual_requests {
            self.keep_for_display(request);
        }
        manual_requests
    }

    /// Adds a request to `finished_requests` according to when it started. Otherwise, old requests
    /// that finish late would push out the one that the user sent last.
    fn keep_for_display(&mut self, request: &RequestTrace) {
        let is_newer = |other: &RequestTrace| newest_first(other) < newest_first(request);
        let position = self.finished_requests.partition_point(is_newer);

        self.finished_requests.insert(position, request.clone());
        self.finished_requests.retain(request_filter());
    }
}
