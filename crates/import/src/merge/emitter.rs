//! Turns the interleaved steps of a cluster into trace events.
//!
//! A trace needs details that logs leave out, so the emitter fills them in. It estimates when
//! messages arrive, notices that a node must have stopped if it starts again, and infers who the
//! leader is when the leader's own log is missing. It also drops repeated states and lines.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::time::Time;
use kvorum_raft::{NodeId, Term};
use kvorum_sim::check::{Evidence, Property};
use kvorum_sim::cluster::Action;
use kvorum_trace::format::{Fate, Report, Role, SentMessage, System, TraceEvent, TraceEventKind};
use kvorum_trace::{Interpreter, Kind, RaftMessage, Symptom, SymptomKind, draining};

use super::TraceMerger;
use super::order::Step;
use super::roster::Roster;
use crate::statement::{Fact, IfSendUnlogged, NameId, PeerMessage, SourceLine, SymptomLine};
use crate::timestamp::{SECOND, has_fraction};
use crate::{LogFile, lines};

/// The microseconds between lines whose timestamps don't tell them apart. It's also the assumed
/// latency of a message whose arrival isn't logged.
const LINE_SPACING: u64 = 1_000;

/// Replaces `LINE_SPACING` if no line has a timestamp, so that the trace is slow enough to watch.
const UNTIMED_LINE_SPACING: u64 = 300_000;

/// Times in a trace are capped at ten years.
const MAX_TRACE_MICROS: u64 = 315_360_000 * SECOND;

/// A node may log a lost peer many times a second, so only one line per interval is a symptom.
const LOST_PEER_INTERVAL: u64 = 10 * SECOND;

/// A timeout that's logged within this time of a takeover is part of the leadership transfer.
const TAKEOVER_WINDOW: u64 = SECOND / 10;

/// The state of a node according to the events emitted so far.
#[derive(Default)]
struct NodeState {
    /// Whether the node has ever been seen running.
    has_run: bool,
    is_down: bool,
    /// Whether the node's next report shouldn't be compared with its previous one.
    after_gap: bool,
    role: Option<Role>,
    term: u64,
    /// The last term that the node itself has logged since its last gap.
    logged_term: u64,
    last_report: Report,
    last_printed: String,
    /// When each symptom was last emitted.
    symptom_times: BTreeMap<Symptom, u64>,
}

/// What's known about the message or request in a step, if the step has one.
#[derive(Clone, Copy)]
struct Delivery {
    message_id: u64,
    arrives_at: Time,
    in_both_logs: bool,
}

pub(super) struct EventEmitter<'a> {
    roster: Roster,
    system: System,
    has_exact_states: bool,
    files: &'a [LogFile<'a>],
    interpreter: Interpreter,
    events: Vec<TraceEvent>,
    /// The microseconds since the trace began.
    now: u64,
    nodes: BTreeMap<NameId, NodeState>,
    /// The term and leader of each leadership that has been reported.
    leaders: BTreeSet<(u64, NameId)>,
    /// The outcomes of the messages whose arrival isn't logged, by due time and message ID.
    pending_outcomes: BTreeMap<(u64, u64), Fate>,
}

impl<'a> EventEmitter<'a> {
    pub(super) fn new(roster: Roster, merger: &TraceMerger<'a>) -> Self {
        Self {
            roster,
            system: merger.format.system(),
            has_exact_states: merger.format.has_exact_states(),
            files: merger.files,
            interpreter: Interpreter::new(merger.dialect.clone()),
            events: Vec::new(),
            now: 0,
            nodes: BTreeMap::new(),
            leaders: BTreeSet::new(),
            pending_outcomes: BTreeMap::new(),
        }
    }

    /// Converts the steps to events, whose times count from `time_zero`. `first_index` is the
    /// position of the first step in the numbering that [`Step::send_index`] uses.
    pub(super) fn emit_all(
        mut self,
        steps: Vec<Step<'_>>,
        first_index: usize,
        time_zero: u64,
    ) -> Vec<TraceEvent> {
        let has_timestamps = steps.iter().any(|step| step.statement.at.is_some());
        let spacing = if has_timestamps { LINE_SPACING } else { UNTIMED_LINE_SPACING };
        let times = trace_times(&steps, time_zero, spacing, self.system);
        let arrivals = arrival_times(&steps, first_index, &times, spacing);

        // Draining frees the steps as we go, so that the events can reuse their memory.
        for (index, step) in draining(steps).enumerate() {
            // Both ends of a message use the ID that comes from the sender's step.
            let send_index = local_send_index(&step, first_index);
            let delivery = Delivery {
                message_id: send_index.unwrap_or(index) as u64 + 1,
                arrives_at: Time::from_micros(arrivals[index]),
                in_both_logs: send_index.is_some(),
            };
            self.advance_to(times[index]);
            self.emit_step(&step, delivery);
        }

        // After the last line, finish only the messages whose outcome is known.
        self.pending_outcomes.retain(|_, fate| *fate != Fate::Unknown);
        let end = self.pending_outcomes.last_key_value().map_or(self.now, |((at, _), _)| *at);
        self.advance_to(end);
        self.events
    }

    /// Advances the clock, and emits the outcome of each message that's due by then.
    fn advance_to(&mut self, time: u64) {
        while let Some(next) = self.pending_outcomes.first_entry() {
            let (due_at, id) = *next.key();
            if due_at > time {
                break;
            }
            let fate = next.remove();
            self.now = due_at.max(self.now);
            self.emit(TraceEventKind::Over { id, fate });
        }
        self.now = time;
    }

    fn emit(&mut self, what: TraceEventKind) {
        self.events.push(TraceEvent { at: Time::from_micros(self.now), what });
    }

    fn state_of(&mut self, name: NameId) -> &mut NodeState {
        self.nodes.entry(name).or_default()
    }

    fn emit_step(&mut self, step: &Step<'_>, delivery: Delivery) {
        let Delivery { message_id: id, arrives_at, in_both_logs } = delivery;
        let writer = step.statement.writer;
        let node = self.roster.number(writer);

        match &step.statement.fact {
            Fact::Starts { is_empty } => self.start_node(writer, *is_empty),
            Fact::Stops => self.stop_node(writer, ""),
            Fact::Gap => {
                let state = self.state_of(writer);
                state.after_gap = true;
                state.logged_term = 0;
            }
            Fact::State(report) => {
                self.report_state(writer, report);
                self.check_logged_term(writer, report);
                self.infer_leadership(writer, report);
            }

            Fact::Sends(packet) => self.on_send(writer, packet, delivery),
            Fact::SendsJson { to, body, fate } => {
                self.mark_running(writer);
                let to = self.roster.number(*to);
                let body = body.parse().unwrap_or_default();
                let message = self.interpreter.understand(node, to, &body);
                self.emit_sent(
                    SentMessage { id, from: node, to, arrives_at, message },
                    Some(*fate),
                );
            }
            Fact::Receives { .. } if in_both_logs => {
                self.emit(TraceEventKind::Over { id, fate: Fate::Arrived });
            }
            Fact::Receives { packet, if_unlogged: IfSendUnlogged::AddMessage } => {
                self.emit_unlogged_message(id, packet, node)
            }

            fact @ (Fact::Member(..) | Fact::Members(_)) => {
                if let Some(members) = self.roster.apply(fact) {
                    self.emit(members);
                }
            }

            Fact::Asked { request, action } => {
                let request = *request;
                let action = action.clone();
                self.emit(TraceEventKind::Asked { request, action, to: node, arrives_at });
            }
            Fact::Answered { request, answer } => {
                self.emit(TraceEventKind::Answered { request: *request, answer: answer.clone() });
            }

            Fact::Prints(text) => {
                self.print_unless_repeated(writer, text, step.statement.source_line)
            }
            Fact::Symptom(line) => self.print_symptom(writer, line, step.statement.source_line),

            Fact::Receives { .. } | Fact::Mentions(_) | Fact::Retracted => {}
            Fact::ListsVoters | Fact::Quorum(_) => {}
        }
    }

    /// Emits a message that only its receiver logged, as if it were sent and received at once.
    fn emit_unlogged_message(&mut self, id: u64, packet: &PeerMessage, to: u32) {
        let from = self.roster.number(packet.peer);
        let arrives_at = Time::from_micros(self.now);
        let message = packet.message.clone();
        self.emit_sent(SentMessage { id, from, to, arrives_at, message }, Some(Fate::Arrived));
        self.advance_to(self.now);
    }

    /// Emits a message that its sender logged, unless it would make the trace misleading.
    fn on_send(&mut self, sender: NameId, packet: &PeerMessage, delivery: Delivery) {
        // A message would bring a removed node back into the cluster view.
        if self.roster.is_removed(sender) {
            return;
        }
        self.mark_running(sender);

        if self.system == System::Logs {
            let RaftMessage { kind, term, .. } = packet.message;
            // A vote request for a new term shows that the sender has become a candidate.
            if kind == Kind::Vote && self.state_of(sender).term < term {
                let role = Some(Role::Candidate);
                self.report_state(sender, &Report { role, term: Some(term), ..Report::default() });
            }
            if self.is_misleading(sender, &packet.message, delivery.in_both_logs) {
                return;
            }
        }

        let message = SentMessage {
            id: delivery.message_id,
            from: self.roster.number(sender),
            to: self.roster.number(packet.peer),
            arrives_at: delivery.arrives_at,
            message: packet.message.clone(),
        };
        // If the receiver logged the message too, its arrival is emitted with that line.
        self.emit_sent(message, if delivery.in_both_logs { None } else { Some(Fate::Unknown) });
    }

    /// Whether replaying a logged message would make Kvorum infer more than the line really says.
    fn is_misleading(&mut self, from: NameId, message: &RaftMessage, in_both_logs: bool) -> bool {
        let state = self.state_of(from);
        match message.kind {
            // Another thread may log a vote request when its sender is no longer a candidate.
            // Unless the sender has moved on to a later term, it would look like a candidate again.
            Kind::Vote => state.term <= message.term && state.role != Some(Role::Candidate),
            // The reason for a denial is inferred from the candidate's state, so the candidate's
            // log has to show the response too.
            Kind::VoteResp => message.reject && !in_both_logs,
            _ => false,
        }
    }

    /// Emits a sent message. If `fate` is given, it's emitted when the message is due to arrive.
    fn emit_sent(&mut self, message: SentMessage, fate: Option<Fate>) {
        if let Some(fate) = fate {
            self.pending_outcomes.insert((message.arrives_at.as_micros(), message.id), fate);
        }
        self.emit(TraceEventKind::Sent(message));
    }

    /// Handles the start of a node's process. `is_empty` says whether its disk is empty.
    fn start_node(&mut self, name: NameId, is_empty: bool) {
        if self.state_of(name).has_run {
            // A killed process logs nothing, so this may be the first sign that it had stopped.
            self.stop_node(name, "Kvorum can't tell when it stopped, but it's restarting now");
            if is_empty {
                let node = NodeId(self.roster.number(name));
                self.emit(TraceEventKind::Done { action: Action::Wipe(node).to_string() });
            }
        }

        // Members are assumed to run from the beginning, but a node that joins needs a start event.
        if is_empty && !self.roster.is_member(name) {
            self.state_of(name).is_down = true;
        }
        self.mark_running(name);
    }

    /// Reports that a node has stopped and forgets its state, unless it's already down.
    fn stop_node(&mut self, name: NameId, explanation: &str) {
        let state = self.state_of(name);
        if state.is_down {
            return;
        }
        *state = NodeState { is_down: true, has_run: state.has_run, ..NodeState::default() };

        let node = self.roster.number(name);
        self.emit(TraceEventKind::Ended { node, said: explanation.to_string() });
    }

    /// Records that a node is running. If it was down, this emits its start, unless it has been
    /// removed from the cluster.
    fn mark_running(&mut self, name: NameId) {
        let state = self.state_of(name);
        let was_down = state.is_down;
        state.is_down = false;
        state.has_run = true;

        if was_down && !self.roster.is_removed(name) {
            self.emit(TraceEventKind::Started { node: self.roster.number(name) });
        }
    }

    /// Updates a node's state, and emits the report unless it repeats the previous one.
    fn report_state(&mut self, name: NameId, report: &Report) {
        self.mark_running(name);
        if let (Some(Role::Leader), Some(term)) = (report.role, report.term) {
            self.leaders.insert((term, name));
        }

        // The checkers treat a lower term than in the last report as a violation, unless
        // `after_gap` is set: lines may be missing, the format is inexact, or we inferred the
        // report.
        let follows_gap = std::mem::take(&mut self.state_of(name).after_gap);
        let report = Report {
            node: self.roster.number(name),
            vote: report.vote.map(|candidate| self.roster.number(candidate)),
            leader: report.leader.map(|leader| self.roster.number(leader)),
            after_gap: follows_gap || !self.has_exact_states || self.roster.is_silent(name),
            ..*report
        };

        // A role doesn't carry over into another term.
        let state = self.state_of(name);
        let term = report.term.unwrap_or(state.term);
        if report.role.is_some() || term != state.term {
            state.role = report.role;
        }
        state.term = term;

        if state.last_report != report {
            state.last_report = report;
            self.emit(TraceEventKind::Reported(report));
        }
    }

    /// Reports a violation if a node's term decreased. The checkers do this only for exact formats.
    fn check_logged_term(&mut self, name: NameId, report: &Report) {
        let Some(term) = report.term else { return };
        let previous = std::mem::replace(&mut self.state_of(name).logged_term, term);
        if self.has_exact_states || term >= previous {
            return;
        }

        let node = NodeId(self.roster.number(name));
        let evidence = Evidence::TermWentBack { node, from: Term(previous), to: Term(term) };
        let property = Property::Monotonic.name().to_string();
        self.emit(TraceEventKind::Violated { property, sentence: evidence.to_string() });
    }

    /// Infers leader changes from a node's report, if the leaders' own logs don't show them.
    fn infer_leadership(&mut self, reporter: NameId, report: &Report) {
        if self.system != System::Logs {
            return;
        }
        let Some(term) = report.term else { return };
        self.reset_old_leaders_without_logs(term);

        // A user's program may print the leader of an earlier term, so unless the format is
        // reliable, we believe the report only if the leader has no lines of its own.
        let Some(leader) = report.leader else { return };
        if !self.has_exact_states && !self.roster.is_silent(leader) {
            return;
        }
        let is_already_known = self.leaders.contains(&(term, leader));
        if is_already_known || self.state_of(leader).term > term {
            return;
        }

        let reporter = NodeId(self.roster.number(reporter));
        let line = format!("{reporter} names it as the leader of term {term}");
        self.emit(TraceEventKind::Printed { node: self.roster.number(leader), line });

        // This report isn't the leader's own, so don't compare it with those before and after it.
        self.state_of(leader).after_gap = true;
        let role = Some(Role::Leader);
        self.report_state(leader, &Report { role, term: Some(term), ..Report::default() });
        self.state_of(leader).after_gap = true;
    }

    /// Resets the state of each leader from before `current_term` that has no log of its own. No
    /// line will ever show it stepping down, so it would otherwise stay the leader forever.
    fn reset_old_leaders_without_logs(&mut self, current_term: u64) {
        let is_outdated = |(name, state): &(&NameId, &NodeState)| {
            state.role == Some(Role::Leader)
                && state.term < current_term
                && self.roster.is_silent(**name)
        };
        let outdated: Vec<NameId> =
            self.nodes.iter().filter(is_outdated).map(|(name, _)| *name).collect();

        let unknown_state = Report { term: Some(0), ..Report::default() };
        for name in outdated {
            self.report_state(name, &unknown_state);
        }
    }

    /// Adds a line to the event log, unless it's the same as the node's previous line there.
    fn print_unless_repeated(&mut self, name: NameId, text: &str, source_line: SourceLine<'_>) {
        let state = self.state_of(name);
        if state.last_printed != text {
            text.clone_into(&mut state.last_printed);
            self.print(name, text, source_line);
        }
    }

    /// Adds a line to the event log, labeled with its symptom. If a recent symptom already accounts
    /// for the line, it's printed without a label.
    fn print_symptom(&mut self, name: NameId, line: &SymptomLine, source_line: SourceLine<'_>) {
        let peer = line.peer.and_then(|peer| self.roster.try_number(peer));
        let symptom = Symptom { kind: line.kind, peer: peer.map(NodeId) };
        let now = self.now;

        let state = self.state_of(name);
        if state.is_redundant(symptom, now) {
            self.print_unless_repeated(name, &line.text, source_line);
            return;
        }

        state.symptom_times.insert(symptom, now);
        if symptom.kind == SymptomKind::LostLeader {
            // If the node finds the same leader again, that report must not count as a repeat.
            state.last_report.leader = None;
        }
        state.last_printed.clone_from(&line.text);
        self.print(name, &format!("{symptom}: {}", line.text), source_line);
    }

    /// Adds a line to the event log with its location, as in `some text (etcd.log, line 3)`.
    fn print(&mut self, name: NameId, text: &str, source_line: SourceLine<'_>) {
        let file = lines::printable(lines::file_name(self.files[source_line.file].name));
        let comma = if file.is_empty() { "" } else { ", " };
        let line = [text, " (", &file, comma, "line ", &source_line.line.to_string(), ")"].concat();
        self.emit(TraceEventKind::Printed { node: self.roster.number(name), line });
    }
}

impl NodeState {
    /// Whether one of the node's recent symptoms already accounts for this one.
    fn is_redundant(&self, symptom: Symptom, now: u64) -> bool {
        let mut ages = self.symptom_times.iter().map(|(seen, at)| (*seen, now.saturating_sub(*at)));
        match symptom.kind {
            SymptomKind::LostPeer => {
                ages.any(|(seen, age)| seen == symptom && age < LOST_PEER_INTERVAL)
            }
            // etcd logs the same line for an election after a transfer as for one after a timeout.
            SymptomKind::Timeout => {
                ages.any(|(seen, age)| seen.kind == SymptomKind::TakeOver && age < TAKEOVER_WINDOW)
            }
            _ => false,
        }
    }
}

/// Returns each step's time in the trace, in microseconds since `time_zero`. A line whose timestamp
/// is missing or has only whole seconds is placed at least `spacing` after the previous line.
fn trace_times(steps: &[Step<'_>], time_zero: u64, spacing: u64, system: System) -> Vec<u64> {
    let mut times = Vec::with_capacity(steps.len());
    let mut now = 0;
    let mut previous_line = None;
    for step in steps {
        let SourceLine { file, line, text } = step.statement.source_line;
        let is_new_line = previous_line.is_some_and(|previous| previous != (file, line));
        previous_line = Some((file, line));

        // Only the text tells `10:00:00` from `10:00:00.000`.
        let is_whole_second = step.statement.at.is_none_or(|at| at.is_multiple_of(SECOND));
        let is_precise = !is_whole_second || (system == System::Logs && has_fraction(text));
        let earliest = if is_new_line && !is_precise { now + spacing } else { now };

        now = (step.at - time_zero).min(MAX_TRACE_MICROS).max(earliest);
        times.push(now);
    }
    times
}

/// Returns the time at which each step's message arrives, given the `times` of the steps. If the
/// receiver didn't log the arrival, the message is assumed to take at most `latency`.
fn arrival_times(steps: &[Step<'_>], first_index: usize, times: &[u64], latency: u64) -> Vec<u64> {
    // A message must arrive by its receiver's next line, because that line may be the response.
    let mut arrivals = vec![0; steps.len()];
    let mut next_line_at: BTreeMap<NameId, u64> = BTreeMap::new();
    for (index, step) in steps.iter().enumerate().rev() {
        arrivals[index] = times[index] + latency;
        if let Some(receiver) = step.statement.fact.mentioned_nodes().first()
            && let Some(deadline) = next_line_at.get(receiver)
        {
            arrivals[index] = arrivals[index].min(*deadline);
        }
        next_line_at.insert(step.statement.writer, times[index]);
    }

    // If both nodes logged a message, both steps point to the sender's. The receiver's comes last.
    for (index, step) in steps.iter().enumerate() {
        if let Some(send_index) = local_send_index(step, first_index) {
            arrivals[send_index] = times[index];
        }
    }
    arrivals
}

/// Returns [`Step::send_index`] relative to a trace that begins at `first_index`, or `None` if the
/// message is in only one log or was sent before that trace began.
fn local_send_index(step: &Step<'_>, first_index: usize) -> Option<usize> {
    step.send_index?.checked_sub(first_index)
}
