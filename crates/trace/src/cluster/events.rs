//! Applies the events of a trace to an observed cluster: its processes, faults, messages and
//! requests.

use std::collections::BTreeSet;
use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{Command, parse_command};
use kvorum_sim::cluster::{
    Action, Answer, CallEvent, DiskRecovery, Endpoint, FactKind, Fault, Hold, Hop, Loss,
    MessageAction, MessageRef, RequestId, RequestTrace, Status as Process,
};

use super::event_facts::shorten;
use super::in_flight::{Body, Flight, HELD, MAX_FLIGHTS};
use super::inference::Deduction;
use super::member::{Member, StoreContents};
use super::requests::{Request, answer_flight, request_flight};
use super::visible_writes::VisibleWrites;
use super::{Cluster, RELEASE_DELAY};
use crate::format::symptom::{Symptom, SymptomKind};
use crate::format::{Fate, Mail, Status, System, TraceEvent, TraceEventKind};

impl Cluster {
    /// Applies the next event of the trace.
    pub fn apply(&mut self, event: &TraceEvent) {
        self.journal.facts.clear();
        self.requests.calls.clear();
        self.ended = None;
        self.journal.now = self.journal.now.max(event.at);
        self.taken += 1;
        match &event.what {
            TraceEventKind::Begun(about) => {
                self.judges.reads_log_files = about.system == System::Logs;
                self.judges.knows_all_lines =
                    ["etcd", "hashicorp"].iter().any(|name| about.engine.starts_with(name));
                self.about = about.clone();
            }
            TraceEventKind::Members { voters, learners } => self.set_members(voters, learners),
            TraceEventKind::Started { node } => self.start_process(NodeId(*node)),
            TraceEventKind::Ended { node, said } => self.end_process(NodeId(*node), said),
            TraceEventKind::Printed { node, line } => self.print_line(NodeId(*node), line, false),
            TraceEventKind::Problem { node, sentence } => {
                self.print_line(NodeId(*node), sentence, true)
            }
            TraceEventKind::Violated { property, sentence } => {
                self.judges.record_external_violation(self.when(), property, sentence)
            }
            TraceEventKind::Done { action } => {
                if let Some(action) = action_of(action) {
                    self.apply_action(&action);
                }
            }
            TraceEventKind::Status(status) => self.apply_status(status),
            TraceEventKind::Reported(report) => {
                self.judges.record_report(self.when(), report);
                if let Some(member) = self.members.get_mut(&NodeId(report.node)) {
                    member.apply_report(report, &mut self.journal);
                }
            }
            TraceEventKind::Health(health) => {
                let (node, now) = (NodeId(health.node), self.journal.now);
                let member = self.members.entry(node).or_insert_with(|| Member::new(now));
                member.apply_health(health, &mut self.journal);
            }
            TraceEventKind::Stored { node, entries, len, digest } => {
                let stored =
                    StoreContents { entries: entries.clone(), len: *len, digest: digest.clone() };
                if let Some(member) = self.members.get_mut(&NodeId(*node)) {
                    member.store = stored.into();
                }
            }
            TraceEventKind::Sent(mail) => self.send_message(mail),
            TraceEventKind::Held { id } => {
                if let Some(flight) = self.flights.get_mut(id) {
                    flight.is_held = true;
                }
            }
            TraceEventKind::Duplicated { id, copy, arrives_at } => {
                self.duplicate_message(*id, *copy, *arrives_at)
            }
            TraceEventKind::Over { id, fate } => self.end_message(*id, *fate),
            TraceEventKind::Undecoded { .. } => {}
            TraceEventKind::Asked { request, action, to, arrives_at } => {
                self.begin_request(*request, action, NodeId(*to), *arrives_at);
            }
            TraceEventKind::Replied { request, arrives_at } => {
                self.send_answer(*request, *arrives_at)
            }
            TraceEventKind::Answered { request, answer } => {
                self.finish_request(*request, &answer.into())
            }
        }
        self.has_roles |= self.members.values().any(|member| member.role.is_some());
        self.judge_leaders();
        self.mark_old_leaders();
    }

    /// Marks the leaders that have been replaced, so that they stay old if the new leader stops.
    fn mark_old_leaders(&mut self) {
        let leaders = self.members.values().filter(|member| member.is_leader());
        let latest_term = leaders.map(|member| member.term).max();

        for member in self.members.values_mut() {
            if member.is_leader() && Some(member.term) < latest_term {
                member.replaced_in_term = Some(member.term);
            }
        }
    }

    /// Checks election safety by the members' roles, so that self-reported leaders count like those
    /// seen sending.
    fn judge_leaders(&mut self) {
        // A new leader of etcd may report the term before its own, and only its messages correct
        // that.
        if self.system().is_endpoints() {
            return;
        }
        let when = self.when();
        for (node, member) in &self.members {
            if member.is_leader() && member.term > 0 {
                self.judges.leads(when, *node, member.term);
            }
        }
    }

    fn set_members(&mut self, voters: &[u32], learners: &[u32]) {
        let nodes = |list: &[u32]| list.iter().copied().map(NodeId).collect::<Vec<_>>();
        let (voters, learners) = (nodes(voters), nodes(learners));
        let belonged = self.voters.iter().chain(&self.learners).copied();
        let left: Vec<_> =
            belonged.filter(|node| !voters.contains(node) && !learners.contains(node)).collect();
        for node in left {
            self.removed.insert(node);
            self.members.remove(&node);
            if self.system().is_endpoints() {
                self.journal.remark(node, "it is no longer a member.")
            } else {
                self.journal.add(FactKind::SwitchedOff(node))
            }
        }
        for node in voters.iter().chain(&learners) {
            self.removed.remove(node);
            self.members.entry(*node).or_insert_with(|| Member::new(self.journal.now));
        }
        (self.voters, self.learners) = (voters, learners);
    }

    fn apply_status(&mut self, status: &Status) {
        let (node, is_endpoints) = (NodeId(status.node), self.system().is_endpoints());
        if !is_endpoints {
            self.judges.status(self.when(), node, status.term, status.commit_index);
        }
        // An endpoint reports the term of its last applied entry. So a new leader reports its
        // predecessor's term at first.
        let names_other = |member: &Member| member.leader.is_some_and(|leader| leader != node);
        let is_term_of_other =
            self.members.values().any(|member| member.term == status.term && names_other(member));
        let Some(member) = self.members.get_mut(&node) else { return };
        if is_endpoints {
            member.apply_api_status(status, is_term_of_other, &mut self.journal)
        } else {
            member.apply_status(status, &mut self.journal)
        }
    }

    fn start_process(&mut self, node: NodeId) {
        let is_new = !self.members.contains_key(&node);
        let now = self.journal.now;
        self.members.entry(node).or_insert_with(|| Member::new(now)).begins(now);
        if is_new && !self.voters.is_empty() {
            self.journal.add(FactKind::Started(node));
        }
    }

    fn end_process(&mut self, node: NodeId, said: &str) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let said = shorten(said.trim_end_matches('.'));
        member.ends();
        member.last_words = Some(Arc::clone(&said));
        self.judges.restarts(node);
        self.journal.add(FactKind::Fault(Fault::Ended { node, said }));
    }

    /// Records a line that a process printed, or its violation of the protocol.
    fn print_line(&mut self, node: NodeId, line: &str, is_problem: bool) {
        let words = shorten(line);
        if let Some(member) = self.members.get_mut(&node) {
            member.prints(self.journal.now, Arc::clone(&words), is_problem);
        }
        let symptom = (self.system() == System::Logs).then(|| Symptom::parse(line)).flatten();
        self.judges.has_unclear_writer |=
            symptom.is_some_and(|symptom| symptom.kind == SymptomKind::UnclearWriter);
        let is_problem = is_problem || symptom.is_some_and(|symptom| symptom.kind.is_problem());
        self.journal.add(FactKind::Printed { node, words, is_problem });
    }

    /// Applies an action that was performed on the real cluster.
    fn apply_action(&mut self, action: &Action) {
        let fault = match action {
            Action::Kill(node)
            | Action::Wipe(node)
            | Action::Restart(node)
            | Action::Pause(node)
            | Action::Resume(node) => {
                let Some(fault) = self.apply_to_process(*node, action) else { return };
                fault
            }
            Action::Partition(groups) => {
                self.cuts = cuts_between(groups, self.members.keys().copied());
                Fault::Partitioned(groups.clone())
            }
            Action::Heal => {
                self.cuts.clear();
                Fault::Healed
            }
            Action::Cut { from, to } => {
                self.cuts.insert((*from, *to));
                Fault::Cut(*from, *to)
            }
            Action::Mend { from, to } => {
                self.cuts.remove(&(*from, *to));
                Fault::Mended(*from, *to)
            }
            Action::Mail { which: MessageRef::Numbered(id), handling }
                if Hold::of(action).is_none() =>
            {
                return self.handle_message(id.0, *handling);
            }
            _ => return,
        };
        self.journal.add(FactKind::Fault(fault));
    }

    fn apply_to_process(&mut self, node: NodeId, action: &Action) -> Option<Fault> {
        let (now, is_etcd) = (self.journal.now, self.system().is_etcd());
        let member = self.members.get_mut(&node)?;
        self.judges.restarts(node);
        Some(match action {
            Action::Pause(_) => {
                member.status = Process::Paused;
                Fault::Paused(node)
            }
            Action::Resume(_) => {
                (member.status, member.waiting) = (Process::Running, 0);
                Fault::Resumed(node)
            }
            Action::Restart(_) if is_etcd => {
                member.begins(now);
                let (entries, recovered) = (member.log.last(), DiskRecovery::default());
                Fault::Restarted { node, entries, snapshot: 0, recovered }
            }
            Action::Restart(_) => {
                member.begins(now);
                // These are volatile state in Raft.
                (member.commit_index, member.last_applied) = (0, 0);
                Fault::Relaunched { node, has_saved: !std::mem::take(&mut member.is_wiped) }
            }
            Action::Wipe(_) => {
                member.ends();
                member.forgets();
                member.is_wiped = true;
                self.judges.forgets(node);
                Fault::Wiped(node)
            }
            _ => {
                member.ends();
                Fault::Killed { node, torn: false }
            }
        })
    }

    /// Records that the user delayed, delivered or otherwise handled a message. A drop is reported
    /// later, when the flight ends.
    fn handle_message(&mut self, id: u64, handling: MessageAction) {
        let Some(flight) = self.flights.get_mut(&id) else { return };
        if handling == MessageAction::Deliver {
            (flight.is_held, flight.arrives_at) = (false, self.journal.now);
        }
        let (kind, from, to) = (flight.kind(), end(flight.from), end(flight.to));
        // Opening the card of a message does not count as a change to it.
        let is_looked_at = match handling {
            MessageAction::Delay(span) => [HELD, RELEASE_DELAY, self.glance()].contains(&span),
            _ => false,
        };
        if handling != MessageAction::Drop && !is_looked_at {
            self.journal.add(FactKind::Handled { kind, from, to, handling });
        }
    }

    fn send_message(&mut self, mail: &Mail) {
        let Mail { from, to, message, .. } = mail;
        let (from, to) = (NodeId(*from), NodeId(*to));
        self.judges.record_message(self.when(), from, to, message);
        self.deduction().on_send(from, to, message);
        self.take_off(Flight::of(mail, self.journal.now));
    }

    fn duplicate_message(&mut self, id: u64, copy: u64, arrives_at: Time) {
        let Some(flight) = self.flights.get(&id).cloned() else { return };
        let sent_at = self.journal.now;
        self.take_off(Flight { id: copy, sent_at, arrives_at, is_held: false, ..flight });
    }

    fn take_off(&mut self, flight: Flight) {
        if self.flights.len() >= MAX_FLIGHTS {
            self.flights.pop_first();
        }
        self.flights.insert(flight.id, flight);
    }

    fn end_message(&mut self, id: u64, fate: Fate) {
        let Some(flight) = self.flights.remove(&id) else { return };
        if let Some((from, to, message)) = flight.between_nodes() {
            let lost = |loss| {
                let (from, to) = (Endpoint::Node(from), Endpoint::Node(to));
                FactKind::Lost { kind: flight.kind(), from, to, loss }
            };
            match fate {
                Fate::Arrived => self.deduction().on_arrival(from, to, message),
                Fate::Dropped => self.journal.add(lost(Loss::Dropped)),
                Fate::Cut => self.journal.add(lost(Loss::Cut)),
                Fate::Unreachable => self.journal.add(lost(Loss::Unreachable)),
                Fate::Unknown => {}
            }
        }
        self.ended = Some((flight, fate));
    }

    /// Ends the flight of a request or an answer.
    fn take_flight(&mut self, id: u64) {
        if let Some(flight) = self.flights.remove(&id) {
            self.ended = Some((flight, Fate::Arrived));
        }
    }

    fn begin_request(&mut self, number: u64, line: &str, to: NodeId, arrives_at: Time) {
        let Some(Action::Request { client, operation, .. }) = action_of(line) else { return };
        let id = RequestId(number);
        let ends = (client.into(), MessageEnd::Node(to));
        let body = Body::Request(operation.to_string());
        let flight =
            Flight::new(request_flight(number), ends, (self.journal.now, arrives_at), body);
        self.flights.insert(flight.id, flight);
        if self.system().is_etcd() && self.requests.visible_writes.is_too_large() {
            self.judges.leave_clients();
            self.requests.visible_writes = VisibleWrites::default();
        }
        if self.sees_all_clients() {
            if let Some(key) = operation.key() {
                self.requests.visible_writes.record_key(key);
            }
            self.requests.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
            self.judges.linearizability.began(id, &operation);
            if self.about.has_old_data {
                self.judges.may_find_old_data(id, operation.key());
            }
        }
        let trace = RequestTrace { id, client, operation, hops: Vec::new(), answer: None };
        self.requests.pending.insert(number, Request::new(trace, to, self.taken));
        self.requests.hop(number, Hop::Sent { to, attempt: 1 }, &mut self.journal);
    }

    /// Records a node's reply, which implies that the request has arrived.
    fn send_answer(&mut self, number: u64, arrives_at: Time) {
        self.take_flight(request_flight(number));
        let Some(request) = self.requests.pending.get(&number) else { return };
        let (by, client) = (request.to, request.trace.client);
        let ends = (MessageEnd::Node(by), client.into());
        let body = Body::Answer(request.trace.operation.to_string());
        let flight = Flight::new(answer_flight(number), ends, (self.journal.now, arrives_at), body);
        self.flights.insert(flight.id, flight);
        self.requests.hop(number, Hop::Answered { by }, &mut self.journal);
    }

    fn finish_request(&mut self, number: u64, answer: &Answer) {
        self.take_flight(request_flight(number));
        self.take_flight(answer_flight(number));
        if !answer.has_come() {
            self.requests.hop(number, Hop::GaveUp, &mut self.journal);
        }
        let Some(request) = self.requests.pending.remove(&number) else { return };
        let id = request.trace.id;
        if self.sees_all_clients() {
            let judged = self.judges.linearizability.ended(id, answer);
            let operation = request.trace.operation.to_string();
            let (when, about) = (self.when(), (request.trace.operation.key(), operation.as_str()));
            self.judges.record_answer(when, id, about, answer, judged.is_ok());
            self.requests.calls.push(CallEvent::Ended { id, answer: answer.clone(), wrote: None });
            if let Some(write) = request.as_write() {
                self.requests.visible_writes.record_answer(write, answer, self.taken);
            }
        }
        self.requests.finish(request.trace, answer.clone(), &mut self.journal);
    }

    /// Whether linearizability can be checked. A cluster that Kvorum did not start has older data
    /// and other clients.
    fn sees_all_clients(&self) -> bool {
        !self.system().is_endpoints() && !self.judges.has_left_clients
    }

    fn deduction(&mut self) -> Deduction<'_> {
        let knows_voters = self.knows_voters();
        let Self { about, voters, members, requests, journal, .. } = self;
        Deduction { about, voters, knows_voters, members, requests, journal }
    }
}

/// Parses a script line as an action.
pub(crate) fn action_of(line: &str) -> Option<Action> {
    match parse_command(line) {
        Ok(Some(Command::Act { action, .. })) => Some(action),
        _ => None,
    }
}

fn end(end: MessageEnd) -> Endpoint {
    match end {
        MessageEnd::Node(node) => Endpoint::Node(node),
        MessageEnd::You => Endpoint::Client(ClientId::YOU),
        MessageEnd::Named(client) | MessageEnd::Client(client) => {
            Endpoint::Client(ClientId(client))
        }
    }
}

/// The links that a partition cuts: those between members of different groups. Members that are not
/// named are a group.
fn cuts_between(
    groups: &[Vec<NodeId>],
    nodes: impl Iterator<Item = NodeId>,
) -> BTreeSet<(NodeId, NodeId)> {
    let nodes: Vec<_> = nodes.collect();
    let side = |node: &NodeId| groups.iter().position(|group| group.contains(node));
    let pairs = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (from, to)));
    pairs.filter(|(from, to)| side(from) != side(to)).map(|(from, to)| (*from, *to)).collect()
}
