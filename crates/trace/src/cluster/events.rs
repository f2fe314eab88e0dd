//! Applies the events of a trace to an observed cluster.
//!
//! `Cluster::apply` is the entry point. This file handles the events about members, processes, and
//! faults, and `traffic.rs` handles those about messages and requests.

use std::sync::Arc;

use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::NodeId;
use kvorum_script::{Command, parse_command};
use kvorum_sim::cluster::{Action, DiskRecovery, FactKind, Fault, MessageRef, Status as Process};

use super::Cluster;
use super::event_facts::shorten;
use super::member::{Member, Output, StoreContents};
use crate::format::symptom::{Symptom, SymptomKind};
use crate::format::{Status, System, TraceEvent, TraceEventKind};

impl Cluster {
    /// Applies the next event of the trace. Afterward, [`Self::facts`] and [`Self::calls`] return
    /// what this event produced.
    pub fn apply(&mut self, event: &TraceEvent) {
        // Discard what the previous event produced.
        self.event_facts.facts.clear();
        self.requests.calls.clear();
        self.ended_flight = None;

        self.event_facts.now = self.event_facts.now.max(event.at);
        self.events_applied += 1;

        self.dispatch_event(&event.what);

        if self.members.values().any(|member| member.role.is_some()) {
            self.has_roles = true;
        }
        self.check_election_safety();
        self.mark_old_leaders();
    }

    /// Applies an event to the part of the cluster that it's about.
    fn dispatch_event(&mut self, event: &TraceEventKind) {
        match event {
            TraceEventKind::Begun(system_info) => {
                self.checkers.reads_log_files = system_info.system == System::Logs;
                self.checkers.is_known_log_format =
                    ["etcd", "hashicorp"].iter().any(|name| system_info.engine.starts_with(name));
                self.system_info = system_info.clone();
            }
            TraceEventKind::Members { voters, learners } => self.set_members(voters, learners),
            TraceEventKind::Started { node } => self.start_process(NodeId(*node)),
            TraceEventKind::Ended { node, said } => self.end_process(NodeId(*node), said),
            TraceEventKind::Printed { node, line } => {
                self.record_output(NodeId(*node), line, Output::Printed);
            }
            TraceEventKind::Problem { node, sentence } => {
                self.record_output(NodeId(*node), sentence, Output::Problem);
            }
            TraceEventKind::Violated { property, sentence } => {
                self.checkers.record_external_violation(self.event_stamp(), property, sentence)
            }
            TraceEventKind::Done { action } => {
                if let Some(action) = parse_action(action) {
                    self.apply_action(&action);
                }
            }
            TraceEventKind::Status(status) => self.apply_status(status),
            TraceEventKind::Reported(report) => {
                self.checkers.record_report(self.event_stamp(), report);
                if let Some(member) = self.members.get_mut(&NodeId(report.node)) {
                    member.apply_report(report, &mut self.event_facts);
                }
            }
            TraceEventKind::Health(health) => {
                let node = NodeId(health.node);
                let now = self.event_facts.now;
                let member = self.members.or_insert_with(node, || Member::new(now));
                member.apply_health(health, &mut self.event_facts);
            }
            TraceEventKind::Stored { node, entries, len, digest } => {
                let stored =
                    StoreContents { entries: entries.clone(), len: *len, digest: digest.clone() };
                if let Some(member) = self.members.get_mut(&NodeId(*node)) {
                    member.store = stored.into();
                }
            }
            TraceEventKind::Sent(message) => self.send_message(message),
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
                self.send_response(*request, *arrives_at)
            }
            TraceEventKind::Answered { request, answer } => {
                self.finish_request(*request, &answer.into())
            }
        }
    }

    /// Marks every leader that has been replaced by one in a later term. The mark is stored so that
    /// it still counts as an old leader if the new one stops.
    fn mark_old_leaders(&mut self) {
        let leaders = self.members.values().filter(|member| member.is_leader());
        let latest_term = leaders.map(|member| member.term).max();

        for member in self.members.values_mut() {
            if member.is_leader() && Some(member.term) < latest_term {
                member.stale_leader_term = Some(member.term);
            }
        }
    }

    /// Shows the current leaders to the checker, which verifies that no term has two. This goes by
    /// roles rather than messages, so that it includes leaders that only reported their role.
    fn check_election_safety(&mut self) {
        // A new etcd leader may report its predecessor's term. Without its messages to correct
        // that, the term would appear to have two leaders.
        if self.system().is_endpoints() {
            return;
        }

        let when = self.event_stamp();
        for (node, member) in &self.members {
            if member.is_leader() && member.term > 0 {
                self.checkers.record_leader(when, *node, member.term);
            }
        }
    }

    /// Replaces the membership, adding the members that are new and removing those that have left.
    fn set_members(&mut self, voters: &[u32], learners: &[u32]) {
        let to_ids = |list: &[u32]| list.iter().copied().map(NodeId).collect::<Vec<_>>();
        let voters = to_ids(voters);
        let learners = to_ids(learners);

        let old_members = self.voters.iter().chain(&self.learners).copied();
        let departed: Vec<_> =
            old_members.filter(|node| !voters.contains(node) && !learners.contains(node)).collect();
        for node in departed {
            self.removed.insert(node);
            self.members.remove(&node);
            if self.system().is_endpoints() {
                self.event_facts.remark(node, "it is no longer a member.");
            } else {
                self.event_facts.add(FactKind::SwitchedOff(node));
            }
        }

        for node in voters.iter().chain(&learners) {
            self.removed.remove(node);
            self.members.or_insert_with(*node, || Member::new(self.event_facts.now));
        }
        self.voters = voters;
        self.learners = learners;
    }

    /// Applies a member's response to a status request. If we also see the member's messages, the
    /// status is checked and merged with what they've shown. Otherwise, it replaces what we knew.
    fn apply_status(&mut self, status: &Status) {
        let node = NodeId(status.node);
        if !self.system().is_endpoints() {
            self.checkers.record_status(self.event_stamp(), node, status.term, status.commit_index);
            if let Some(member) = self.members.get_mut(&node) {
                member.apply_status(status, &mut self.event_facts);
            }
            return;
        }

        // An endpoint reports the term of its last applied entry, so a new leader reports its
        // predecessor's term at first.
        let term_has_other_leader = self.members.values().any(|member| {
            member.term == status.term && member.leader.is_some_and(|leader| leader != node)
        });
        if let Some(member) = self.members.get_mut(&node) {
            member.apply_api_status(status, term_has_other_leader, &mut self.event_facts);
        }
    }

    /// Marks a node's process as running. The event log mentions this only for a node that joins an
    /// existing cluster.
    fn start_process(&mut self, node: NodeId) {
        let is_new = !self.members.contains_key(&node);
        let now = self.event_facts.now;
        self.members.or_insert_with(node, || Member::new(now)).mark_started(now);

        if is_new && !self.voters.is_empty() {
            self.event_facts.add(FactKind::Started(node));
        }
    }

    /// Records that a node's process exited on its own. `said` is the last line that it printed.
    fn end_process(&mut self, node: NodeId, said: &str) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let said = shorten(said.trim_end_matches('.'));
        member.mark_down();
        member.exit_message = Some(Arc::clone(&said));

        self.checkers.forget_last_report(node);
        self.event_facts.add(FactKind::Fault(Fault::Ended { node, said }));
    }

    /// Adds a line to a member's output and to the event log.
    fn record_output(&mut self, node: NodeId, line: &str, kind: Output) {
        let words = shorten(line);
        if let Some(member) = self.members.get_mut(&node) {
            member.record_output(self.event_facts.now, Arc::clone(&words), kind);
        }

        // In an imported trace, the line may describe a symptom that was found in the log files.
        let symptom = if self.system() == System::Logs { Symptom::parse(line) } else { None };
        if symptom.is_some_and(|symptom| symptom.kind == SymptomKind::UnclearWriter) {
            self.checkers.has_unclear_writer = true;
        }

        let is_problem =
            kind == Output::Problem || symptom.is_some_and(|symptom| symptom.kind.is_problem());
        self.event_facts.add(FactKind::Printed { node, words, is_problem });
    }

    /// Mirrors an action that was performed on the real cluster, and reports the fault that it
    /// caused or repaired. Actions that don't affect processes, links, or messages are ignored.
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
            Action::Message { which: MessageRef::Numbered(id), handling } => {
                return self.apply_message_action(id.0, *handling);
            }
            _ => return,
        };
        self.event_facts.add(FactKind::Fault(fault));
    }

    /// Pauses, resumes, restarts, wipes, or kills a member, as `action` says. Returns the fault to
    /// report, or `None` if the node isn't a member.
    fn apply_to_process(&mut self, node: NodeId, action: &Action) -> Option<Fault> {
        let now = self.event_facts.now;
        let is_etcd = self.system().is_etcd();
        let member = self.members.get_mut(&node)?;

        // A paused process keeps its memory, so its reports can still be compared.
        if !matches!(action, Action::Pause(_) | Action::Resume(_)) {
            self.checkers.forget_last_report(node);
        }

        let fault = match action {
            Action::Pause(_) => {
                member.status = Process::Paused;
                Fault::Paused(node)
            }
            Action::Resume(_) => {
                member.status = Process::Running;
                member.waiting = 0;
                Fault::Resumed(node)
            }
            Action::Restart(_) if is_etcd => {
                member.mark_started(now);
                let entries = member.log.last_index();
                let recovered = DiskRecovery::default();
                Fault::Restarted { node, entries, snapshot: 0, recovered }
            }
            Action::Restart(_) => {
                member.mark_started(now);
                // Raft doesn't require a program to save these indexes.
                member.commit_index = 0;
                member.last_applied = 0;
                let was_wiped = std::mem::take(&mut member.is_wiped);
                Fault::Relaunched { node, has_saved: !was_wiped }
            }
            Action::Wipe(_) => {
                member.mark_down();
                member.clear_persistent_state();
                member.is_wiped = true;
                self.checkers.record_wipe(node);
                Fault::Wiped(node)
            }
            // The only remaining action is `Kill`.
            _ => {
                member.mark_down();
                Fault::Killed { node, torn: false }
            }
        };
        Some(fault)
    }
}

/// Parses a line of a script, or returns `None` if it isn't an action.
pub(crate) fn parse_action(line: &str) -> Option<Action> {
    match parse_command(line) {
        Ok(Some(Command::Act { action, .. })) => Some(action),
        _ => None,
    }
}

/// Returns the directed links that a partition cuts, which are those between different groups. The
/// nodes that aren't in any of `groups` form one more group.
fn cuts_between(
    groups: &[Vec<NodeId>],
    nodes: impl Iterator<Item = NodeId>,
) -> SortedSet<(NodeId, NodeId)> {
    let nodes: Vec<_> = nodes.collect();
    let group_of = |node: NodeId| groups.iter().position(|group| group.contains(&node));

    let mut cuts = SortedSet::new();
    for &from in &nodes {
        for &to in &nodes {
            if group_of(from) != group_of(to) {
                cuts.insert((from, to));
            }
        }
    }
    cuts
}
