//! Builds the page's view of an observed cluster.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::history::message_trace;
use kvorum_playground::history::message_trace::{LineState, MessageTrace};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::projection::cluster::cut_sides;
use kvorum_playground::projection::request_trace;
use kvorum_playground::view::{
    CommittedData, EntryText, EntryView, FollowerView, MessageContent, MessageDetail, NetworkView,
    NodeRole, NodeView, Part, Parts, ProcessView, ProgressStateView, RequestFacts, RoleView,
    Safety, Summary, Traffic, Verdict, View, ViolationSummary,
};
use kvorum_raft::{Config, NodeId, majority};
use kvorum_sim::cluster::{RequestTrace, Status};

use super::in_flight::Flight;
use super::member::Member;
use super::requests::request_flight;
use super::{Cluster, members};
use crate::format::message::{Entry, IN_ETCD};
use crate::format::{Fate, Role, System};

/// How many of a log's last entries a card gets.
const LOG_TAIL: usize = 64;

impl Cluster {
    /// The whole view, except for animation and the playback state.
    pub(crate) fn view(&self, now: Time) -> View {
        let copies = |leader: NodeId, index| self.copies(leader, index);
        // Otherwise a request's entry and its copies can't be observed.
        let sees_entries = self.speaks_raft() && !self.system().is_endpoints();
        View {
            summary: self.summary(),
            nodes: self.members.iter().map(|(node, member)| self.node(*node, member)).collect(),
            cuts: self.cuts.iter().copied().collect(),
            sides: cut_sides(self.members.keys().copied(), |from, to| {
                self.cuts.contains(&(from, to))
            }),
            committed: self.committed(),
            request_traces: self
                .latest_requests()
                .map(|trace| {
                    request_trace::request_trace(trace, now, sees_entries.then_some(&copies))
                })
                .collect(),
            network: NetworkView {
                latency: (self.about.latency, self.about.latency),
                election_timeout: (self.about.election_timeout, self.about.election_timeout * 2),
                heartbeat: self.about.heartbeat,
                ..NetworkView::default()
            },
            ..View::default()
        }
    }

    /// The latest requests, the newest first.
    fn latest_requests(&self) -> impl Iterator<Item = &RequestTrace> {
        let pending = self.requests.pending.values().rev().map(|request| &request.trace);
        pending.chain(&self.requests.ended).take(8)
    }

    pub(crate) fn request_facts(&self, stale_reads: &StaleReads) -> Vec<RequestFacts> {
        self.latest_requests()
            .map(|trace| request_trace::request_facts(trace, stale_reads))
            .collect()
    }

    pub(crate) fn traffic(&self, now: Time) -> Traffic {
        let is_etcd = self.system().is_etcd();
        let mut messages: Vec<_> =
            self.flights.values().map(|flight| flight.facts(now, is_etcd)).collect();
        let pending = self.requests.pending.iter();
        for (number, request) in pending.filter(|(_, request)| request.trace.client.is_by_hand()) {
            let id = request_flight(*number);
            if let Some(message) = messages.iter_mut().find(|message| message.view.id == id) {
                message.content = MessageContent::Request(request.trace.operation.clone());
            }
        }
        Traffic { messages, ..Traffic::default() }
    }

    pub(crate) fn node_roles(&self) -> Vec<NodeRole> {
        let role_view = |role| match role {
            Role::Leader => RoleView::Leader,
            Role::PreCandidate => RoleView::PreCandidate,
            Role::Candidate => RoleView::Candidate,
            Role::Follower => RoleView::Follower,
        };
        let node_role = |(node, member): (&NodeId, &Member)| NodeRole {
            node: *node,
            status: member.status,
            role: member.role.map(role_view),
            term: member.term,
        };
        self.members.iter().map(node_role).collect()
    }

    pub(crate) fn messages(&self) -> impl Iterator<Item = MessageDetail> + '_ {
        self.flights.values().map(|flight| self.detail(flight))
    }

    /// The card of a message.
    pub(crate) fn detail(&self, flight: &Flight) -> MessageDetail {
        let mut detail = flight.detail();
        detail.fields.retain(|(name, _)| *name != IN_ETCD || self.system().is_etcd());
        detail
    }

    pub(crate) fn verdicts(&self) -> Vec<Verdict> {
        self.judges.verdicts(self.system())
    }

    /// The parts of Raft's state that are shown.
    pub(crate) fn parts(&self) -> Parts {
        Parts::of(|part| match part {
            Part::Store => self.system().is_etcd(),
            _ => self.speaks_raft(),
        })
    }

    fn summary(&self) -> Summary {
        let is_old = |node: &NodeId| self.members.get(node).is_some_and(Member::is_old_leader);
        let leader = members::leader(self).filter(|node| !is_old(node));
        let term_of = |node: &NodeId| self.members.get(node).map(|member| member.term);
        let highest = || self.members.values().map(|member| member.term).max().unwrap_or_default();
        let is_rival = |(node, member): &(&NodeId, &Member)| {
            member.is_leader()
                && !self.system().is_endpoints()
                && Some(**node) != leader
                && Some(member.term) == leader.and_then(|leader| term_of(&leader))
        };
        let runs = |node: &&NodeId| {
            self.members
                .get(node)
                .is_some_and(|member| member.status == Status::Running && !member.is_silent())
        };
        let broken = self.judges.violations.last().map(|violation| ViolationSummary {
            what: violation.property.to_string(),
            sentence: format!("An observed property was violated. {}.", violation.words()),
        });
        Summary {
            leader,
            rivals: self.members.iter().filter(is_rival).map(|(node, _)| *node).collect(),
            term: self
                .leader()
                .filter(|node| Some(*node) == leader)
                .and_then(|leader| term_of(&leader))
                .unwrap_or_else(highest),
            quorum: majority(&self.voters),
            members: self.voters.len(),
            running: self.voters.iter().filter(runs).count(),
            violation: broken,
            parts: self.parts(),
            has_programs: self.system() == System::Program,
            is_only_asked: self.system().is_endpoints(),
            is_unjudged: !self.judges.judges_any(self.system()),
            ..Summary::default()
        }
    }

    fn node(&self, node: NodeId, member: &Member) -> NodeView {
        let is_learner = self.learners.contains(&node);
        let role = match self.role_of(node, member) {
            Some(Role::Leader) if member.is_old_leader() => RoleView::OldLeader,
            Some(Role::Leader) => RoleView::Leader,
            Some(Role::PreCandidate) => RoleView::PreCandidate,
            Some(Role::Candidate) => RoleView::Candidate,
            _ if is_learner => RoleView::Learner,
            Some(Role::Follower) => RoleView::Follower,
            None if self.speaks_raft() => RoleView::Unknown,
            None => RoleView::Running,
        };
        let stands = matches!(member.role, Some(Role::Candidate | Role::PreCandidate))
            && self.knows_voters();
        let committed = member.commit_index;
        let open = if self.system().is_etcd() { Safety::OnDisk } else { Safety::Seen };
        let entry = |entry: &Arc<Entry>| EntryView {
            index: entry.index,
            term: entry.term,
            safety: if entry.index <= committed { Safety::Committed } else { open },
            what: EntryText::Told(entry.words().into()),
        };
        let followers = member.matched.iter().map(|(id, matched)| FollowerView {
            id: *id,
            match_index: *matched,
            next_index: matched + 1,
            pace: ProgressStateView::Streaming,
        });
        let voters = self.voters.iter().copied();
        NodeView {
            role: (member.status != Status::Down).then_some(role),
            is_learner,
            term: member.term,
            voted_for: member.voted_for,
            votes: stands.then(|| (member.votes.len(), majority(&self.voters))),
            leader: member.leader,
            log: member.log.tail(LOG_TAIL).map(entry).collect(),
            log_len: member.log.last(),
            commit_index: committed,
            last_applied: member.last_applied,
            snapshot: member.snapshot,
            config: (self.speaks_raft() && self.knows_voters())
                .then(|| Config::with_all(voters, [], self.learners.iter().copied())),
            followers: followers.collect(),
            digest: Some(member.store.digest.clone()).filter(|digest| !digest.is_empty()),
            store: member.store.entries.as_slice().into(),
            store_len: member.store.len,
            waiting: member.waiting,
            failure: failure(member),
            process: Some(Arc::new(self.process(member))),
            ..NodeView::blank(node, member.status)
        }
    }

    fn process(&self, member: &Member) -> ProcessView {
        let (system, all) = (self.system(), self.parts());
        let has_term = system.is_etcd() || member.term > 0;
        let health = member.health.as_deref().cloned().unwrap_or_default();
        let errors = health.errors.iter().map(|error| error.as_str().into());
        ProcessView {
            parts: Parts::of(|part| {
                let is_known = match part {
                    Part::Term | Part::Vote => has_term,
                    // Many logs name no index.
                    Part::Log => system != System::Logs || member.log.last() > 0,
                    Part::Commit => system != System::Logs || member.commit_index > 0,
                    _ => true,
                };
                all.has(part) && is_known
            }),
            has_wire: !system.is_endpoints(),
            reports: system.is_etcd() || system.is_endpoints(),
            printed: Arc::clone(&member.printed),
            problems: member.problems.iter().cloned().chain(errors).collect(),
            name: health.name,
            url: health.url,
        }
    }

    /// The store of the running member that has applied most entries.
    fn committed(&self) -> Option<CommittedData> {
        if !self.parts().has(Part::Store) {
            return None;
        }
        let running = || self.members.iter().filter(|(_, member)| member.status == Status::Running);
        let leader = self.leader();
        let (_, newest) =
            running().max_by_key(|(node, member)| (member.last_applied, Some(**node) == leader))?;
        let lagging = running().filter(|(_, member)| member.last_applied < newest.last_applied);
        Some(CommittedData {
            lagging: lagging.map(|(node, _)| *node).collect(),
            // A store is read a moment after its index, so a difference may be due to timing.
            differing: Vec::new(),
            entries: newest.store.entries.as_slice().into(),
            len: newest.store.len,
        })
    }

    /// How many members are known to have an entry, and how many are needed.
    fn copies(&self, leader: NodeId, index: u64) -> Option<(usize, usize)> {
        let member = self.members.get(&leader).filter(|member| member.is_leader())?;
        let others = member.matched.values().filter(|matched| **matched >= index).count();
        Some((1 + others, majority(&self.voters)))
    }

    /// The state of a member's line in the space-time diagram.
    pub(crate) fn line(&self, node: NodeId) -> Option<LineState> {
        let member = self.members.get(&node)?;
        Some(LineState {
            status: member.status,
            term: member.term,
            leads: member.is_leader(),
            stands: member.role == Some(Role::Candidate),
            commit_index: member.commit_index,
        })
    }
}

/// Why a process has ended by itself, or why nothing is known of it.
fn failure(member: &Member) -> Option<String> {
    match member.last_words.as_deref() {
        Some("") => Some("its process has ended".to_string()),
        Some(said) => Some(format!("ended: {said}")),
        None => member.health.as_ref()?.problem.clone(),
    }
}

/// The path of a message, with how it ended if it has.
pub(crate) fn trace(flight: &Flight, ended: Option<(Time, Fate)>) -> MessageTrace {
    MessageTrace {
        id: flight.id,
        shape: flight.shape(),
        from: flight.from,
        to: flight.to,
        sent_at: flight.sent_at,
        ends_at: ended.map_or(flight.arrives_at, |(at, _)| at),
        fate: match ended {
            None => message_trace::Fate::InFlight { lost: false, cut: false },
            Some((_, Fate::Arrived | Fate::Unknown)) => message_trace::Fate::Arrived,
            Some((_, Fate::Dropped)) => message_trace::Fate::Dropped,
            Some((_, Fate::Cut)) => message_trace::Fate::Cut,
            Some((_, Fate::Unreachable)) => message_trace::Fate::Unreachable,
        },
        term: flight.term(),
    }
}
