//! Turns the statements of a run, in their order, into the events of a trace.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

use super::TraceMerger;
use super::order::Step;
use super::roster::Roster;
use crate::dialect::Interpreter;
use crate::draining::draining;
use crate::format::message::{Kind, RaftMessage};
use crate::format::symptom::{Symptom, SymptomKind};
use crate::format::{Fate, Mail, Report, Role, System, TraceEvent, TraceEventKind};
use crate::import::statement::{Fact, Name, PeerMessage, SourceLine, SymptomLine};
use crate::import::timestamp::{SECOND, has_fraction};
use crate::import::{LogFile, lines};

/// The time between lines with the same whole second, and of a message whose arrival has no line;
/// in microseconds.
const STEP: u64 = 1_000;

/// Replaces `STEP` if no line has a timestamp: slow enough to watch.
const SLOW_STEP: u64 = 300_000;

/// No trace is longer than this: ten years.
const MAX_TRACE_MICROS: u64 = 315_360_000 * SECOND;

/// A node may log a lost peer many times a second. One line in this time counts as a symptom.
const LOST_PEER_INTERVAL: u64 = 10 * SECOND;

/// The state of a node according to the events emitted so far.
#[derive(Default)]
struct NodeState {
    has_state: bool,
    is_down: bool,
    after_gap: bool,
    role: Option<Role>,
    term: u64,
    report: Report,
    printed: String,
    /// When each symptom was emitted last.
    symptoms: BTreeMap<Symptom, u64>,
}

pub(super) struct EventEmitter<'a> {
    roster: Roster,
    system: System,
    is_exact: bool,
    files: &'a [LogFile<'a>],
    interpreter: Interpreter,
    events: Vec<TraceEvent>,
    now: u64,
    nodes: BTreeMap<Name, NodeState>,
    /// The terms and the leaders that the events have shown.
    leaders: BTreeSet<(u64, Name)>,
    /// The fates of messages whose arrival is not logged, by time and id.
    endings: BTreeMap<(u64, u64), Fate>,
}

impl<'a> EventEmitter<'a> {
    pub(super) fn new(roster: Roster, merger: &TraceMerger<'a>) -> Self {
        Self {
            roster,
            system: merger.format.system(),
            is_exact: merger.format.is_exact(),
            files: merger.files,
            interpreter: Interpreter::new(merger.dialect.clone()),
            events: Vec::new(),
            now: 0,
            nodes: BTreeMap::new(),
            leaders: BTreeSet::new(),
            endings: BTreeMap::new(),
        }
    }

    /// `first` is the number that the first step has in [`Step::flight`], and `began` the trace's
    /// time zero. Each step is dropped once it is emitted, so that the events can reuse its memory.
    pub(super) fn emit_all(
        mut self,
        steps: Vec<Step<'_>>,
        first: usize,
        began: u64,
    ) -> Vec<TraceEvent> {
        let (times, step) = times(&steps, began, self.system);
        // A message arrives before the next line of its receiver, which may be the answer.
        let (mut arrivals, mut next) = (vec![0; steps.len()], BTreeMap::new());
        for (number, current) in steps.iter().enumerate().rev() {
            let to = current.statement.fact.names().first().and_then(|to| next.get(to).copied());
            arrivals[number] = to.unwrap_or(u64::MAX).min(times[number] + step);
            next.insert(current.statement.speaker, times[number]);
        }
        for (number, step) in steps.iter().enumerate() {
            if let Some(sent) = step.flight.and_then(|sent| sent.checked_sub(first)) {
                arrivals[sent] = times[number];
            }
        }
        for (number, step) in draining(steps).enumerate() {
            self.pass(times[number]);
            let sent = step.flight.and_then(|sent| sent.checked_sub(first));
            self.take(&step, sent.unwrap_or(number) as u64 + 1, arrivals[number], sent.is_some());
        }
        self.endings.retain(|_, fate| *fate != Fate::Unknown);
        self.pass(self.endings.last_key_value().map_or(self.now, |((at, _), _)| *at));
        self.events
    }

    /// Advances the clock, and ends the messages that are due.
    fn pass(&mut self, time: u64) {
        while let Some(ending) = self.endings.first_entry().filter(|ending| ending.key().0 <= time)
        {
            let ((at, id), fate) = ending.remove_entry();
            self.now = at.max(self.now);
            self.emit(TraceEventKind::Over { id, fate });
        }
        self.now = time;
    }

    fn emit(&mut self, what: TraceEventKind) {
        self.events.push(TraceEvent { at: Time::from_micros(self.now), what });
    }

    fn known(&mut self, name: Name) -> &mut NodeState {
        self.nodes.entry(name).or_default()
    }

    /// `id` is that of the step's message; `is_paired` says whether both of its ends have a line.
    fn take(&mut self, step: &Step<'_>, id: u64, arrival: u64, is_paired: bool) {
        let speaker = step.statement.speaker;
        let (node, arrives_at) = (self.roster.number(speaker), Time::from_micros(arrival));
        match &step.statement.fact {
            Fact::Starts { is_empty } => self.starts(speaker, *is_empty),
            Fact::Ends => self.ends(speaker, ""),
            Fact::Gap => self.known(speaker).after_gap = true,
            Fact::State(report) => {
                self.reports(speaker, report);
                self.infer_leaders(speaker, report);
            }
            Fact::Sends(packet, _) if !self.admit_message(speaker, packet, is_paired) => {}
            Fact::Sends(packet, fate) => {
                let (to, message) = (self.roster.number(packet.peer), packet.message.clone());
                let mail = Mail { id, from: node, to, arrives_at, message };
                self.sends(mail, Some(*fate).filter(|_| !is_paired));
            }
            Fact::Writes { to, body, fate } => {
                self.runs(speaker);
                let (to, body) = (self.roster.number(*to), body.parse().unwrap_or_default());
                let message = self.interpreter.understand(node, to, &body);
                self.sends(Mail { id, from: node, to, arrives_at, message }, Some(*fate));
            }
            Fact::Receives { .. } if is_paired => {
                self.emit(TraceEventKind::Over { id, fate: Fate::Arrived })
            }
            Fact::Receives { packet, is_proof: true } => {
                let (from, message) = (self.roster.number(packet.peer), packet.message.clone());
                let arrives_at = Time::from_micros(self.now);
                self.sends(Mail { id, from, to: node, arrives_at, message }, Some(Fate::Arrived));
                self.pass(self.now);
            }
            fact @ (Fact::Member(..) | Fact::Members(_)) => {
                if let Some(members) = self.roster.take(fact) {
                    self.emit(members);
                }
            }
            Fact::Asked { request, action } => {
                let (request, action) = (*request, action.clone());
                self.emit(TraceEventKind::Asked { request, action, to: node, arrives_at });
            }
            Fact::Answered { request, answer } => {
                self.emit(TraceEventKind::Answered { request: *request, answer: answer.clone() });
            }
            Fact::Prints(words) => self.prints(speaker, words, step.statement.place),
            Fact::Symptom(line) => self.prints_symptom(speaker, line, step.statement.place),
            Fact::Receives { .. } | Fact::Mentions(_) | Fact::Nothing => {}
            Fact::ListsVoters | Fact::Quorum(_) => {}
        }
    }

    fn sends(&mut self, mail: Mail, fate: Option<Fate>) {
        self.endings.extend(fate.map(|fate| ((mail.arrives_at.as_micros(), mail.id), fate)));
        self.emit(TraceEventKind::Sent(mail));
    }

    /// Whether a message belongs in the trace. A logged message must not let the deduction infer
    /// more than its line says.
    fn admit_message(&mut self, speaker: Name, packet: &PeerMessage, is_paired: bool) -> bool {
        let RaftMessage { kind, term, reject, .. } = packet.message;
        // A message would bring a removed node back onto the stage.
        if self.roster.is_removed(speaker) {
            return false;
        }
        self.runs(speaker);
        if self.system != System::Logs {
            return true;
        }
        if kind == Kind::Vote && self.known(speaker).term < term {
            let role = Some(Role::Candidate);
            self.reports(speaker, &Report { role, term: Some(term), ..Report::default() });
        }
        let known = self.known(speaker);
        match kind {
            // Another thread may write the line when the election is over.
            Kind::Vote => known.term > term || known.role == Some(Role::Candidate),
            // The reason of a refusal is deduced from the candidate's state.
            Kind::VoteResp => is_paired || !reject,
            _ => true,
        }
    }

    /// Handles a start. A killed process writes no last line, so its end is reported here.
    fn starts(&mut self, name: Name, is_empty: bool) {
        let node = self.roster.number(name);
        if self.known(name).has_state {
            self.ends(name, "Kvorum can't tell when, but it starts again now");
            if is_empty {
                self.emit(TraceEventKind::Done { action: Action::Wipe(NodeId(node)).to_string() });
            }
        }
        self.known(name).is_down |= is_empty && !self.roster.is_member(name);
        self.runs(name);
    }

    fn ends(&mut self, name: Name, said: &str) {
        let known = self.known(name);
        if !known.is_down {
            *known =
                NodeState { is_down: true, has_state: known.has_state, ..NodeState::default() };
            let node = self.roster.number(name);
            self.emit(TraceEventKind::Ended { node, said: said.to_string() });
        }
    }

    /// Marks a node as running, because it has logged something.
    fn runs(&mut self, name: Name) {
        let known = self.known(name);
        known.has_state = true;
        if std::mem::take(&mut known.is_down) && !self.roster.is_removed(name) {
            self.emit(TraceEventKind::Started { node: self.roster.number(name) });
        }
    }

    fn reports(&mut self, name: Name, report: &Report) {
        self.runs(name);
        if report.role == Some(Role::Leader) {
            self.leaders.extend(report.term.map(|term| (term, name)));
        }
        let number = |name| self.roster.number(name);
        let (node, vote, leader) =
            (number(name), report.vote.map(number), report.leader.map(number));
        let is_rough = !self.is_exact || self.roster.is_silent(name);
        let known = self.known(name);
        let after_gap = std::mem::take(&mut known.after_gap) || is_rough;
        let report = Report { node, vote, leader, after_gap, ..*report };
        let term = report.term.unwrap_or(known.term);
        known.role = report.role.or(known.role.filter(|_| term == known.term));
        known.term = term;
        if std::mem::replace(&mut known.report, report) != report {
            self.emit(TraceEventKind::Reported(report));
        }
    }

    /// Infers leadership from the report of another node, if the leader's own lines don't show it.
    fn infer_leaders(&mut self, speaker: Name, report: &Report) {
        let Some(term) = report.term.filter(|_| self.system == System::Logs) else { return };
        let is_old = |(name, state): &(&Name, &NodeState)| {
            state.role == Some(Role::Leader) && state.term < term && self.roster.is_silent(**name)
        };
        let old: Vec<Name> = self.nodes.iter().filter(is_old).map(|(name, _)| *name).collect();
        for name in old {
            self.reports(name, &Report { term: Some(0), ..Report::default() });
        }
        // A program of the user may print the leader of an earlier term, so the leader's own lines
        // count for more.
        let is_trusted = |leader: &Name| self.is_exact || self.roster.is_silent(*leader);
        if let Some(leader) = report.leader.filter(is_trusted)
            && !self.leaders.contains(&(term, leader))
            && self.known(leader).term <= term
        {
            let witness = NodeId(self.roster.number(speaker));
            let line = format!("{witness} names it as the leader of term {term}");
            self.emit(TraceEventKind::Printed { node: self.roster.number(leader), line });
            // This report is not the leader's own, so it is not compared with those before and
            // after it.
            self.known(leader).after_gap = true;
            let role = Some(Role::Leader);
            self.reports(leader, &Report { role, term: Some(term), ..Report::default() });
            self.known(leader).after_gap = true;
        }
    }

    fn prints(&mut self, name: Name, words: &str, place: SourceLine<'_>) {
        let known = self.known(name);
        if known.printed != words {
            words.clone_into(&mut known.printed);
            self.emit_line(name, words, place);
        }
    }

    fn prints_symptom(&mut self, name: Name, line: &SymptomLine, place: SourceLine<'_>) {
        let peer = line.peer.map(|peer| self.roster.number(peer)).filter(|number| *number > 0);
        let (symptom, now) = (Symptom { kind: line.kind, peer: peer.map(NodeId) }, self.now);
        let known = self.known(name);
        let mut earlier = known.symptoms.iter().map(|(seen, at)| (*seen, now.saturating_sub(*at)));
        let is_news = match symptom.kind {
            SymptomKind::LostPeer => {
                !earlier.any(|(seen, age)| seen == symptom && age < LOST_PEER_INTERVAL)
            }
            // etcd begins the election of a transfer with the same line as that after a timeout.
            SymptomKind::Timeout => {
                !earlier.any(|(seen, age)| seen.kind == SymptomKind::TakeOver && age < SECOND / 10)
            }
            _ => true,
        };
        if !is_news {
            return self.prints(name, &line.words, place);
        }
        known.symptoms.insert(symptom, now);
        if symptom.kind == SymptomKind::LostLeader {
            // A report of the same leader is news again.
            known.report.leader = None;
        }
        known.printed.clone_from(&line.words);
        self.emit_line(name, &format!("{symptom}: {}", line.words), place);
    }

    fn emit_line(&mut self, name: Name, words: &str, place: SourceLine<'_>) {
        let file = self.files[place.file].name;
        let file = lines::printable(file.rsplit(['/', '\\']).next().unwrap_or(file));
        let comma = if file.is_empty() { "" } else { ", " };
        let line = [words, " (", &file, comma, "line ", &place.line.to_string(), ")"].concat();
        self.emit(TraceEventKind::Printed { node: self.roster.number(name), line });
    }
}

/// The time of each step since `began`, and the time between lines that have none of their own.
fn times(steps: &[Step<'_>], began: u64, system: System) -> (Vec<u64>, u64) {
    let step = if steps.iter().any(|step| step.statement.at.is_some()) { STEP } else { SLOW_STEP };
    let (mut now, mut last) = (0, None);
    let time = |current: &Step<'_>| {
        let SourceLine { file, line, text } = current.statement.place;
        let is_next = last.replace((file, line)).is_some_and(|last| last != (file, line));
        let is_rough = current.statement.at.unwrap_or_default().is_multiple_of(SECOND)
            && !(system == System::Logs && has_fraction(text));
        now = (current.at - began)
            .min(MAX_TRACE_MICROS)
            .max(now + if is_next && is_rough { step } else { 0 });
        now
    };
    (steps.iter().map(time).collect(), step)
}
