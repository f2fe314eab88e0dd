//! Builds the app's view of an observed cluster.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::history::message_trace::{self, LineState, MessageTrace};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::projection::cluster::cut_sides;
use kvorum_playground::projection::request_trace;
use kvorum_playground::view::{
    CommittedData, EntryText, EntryView, FollowerView, MessageContent, MessageDetail, NetworkView,
    NodeRole, NodeView, Part, Parts, ProcessView, ProgressStateView, RequestFacts, RoleView,
    Safety, Summary, Traffic, View, ViolationSummary,
};
use kvorum_raft::{Config, NodeId, majority};
use kvorum_sim::cluster::{RequestTrace, Status};

use super::in_flight::Flight;
use super::member::Member;
use super::requests::request_flight_id;
use super::{Cluster, members};
use crate::format::message::{ETCD_NAME_FIELD, Entry};
use crate::format::{Fate, Role, System};

/// A node's card shows at most this many entries from the end of its log.
const MAX_SHOWN_ENTRIES: usize = 64;

/// The app shows the paths of at most this many requests.
const MAX_SHOWN_REQUESTS: usize = 8;

impl Cluster {
    /// Builds the app's view of the cluster, apart from the animation and the playback state.
    pub(crate) fn view(&self, now: Time) -> View {
        let nodes = self.members.iter().map(|(node, member)| self.node_view(*node, member));
        let is_cut = |from, to| self.cuts.contains(&(from, to));

        // We can only follow a request's entry if we see and understand the nodes' messages.
        let sees_entries = self.speaks_raft() && !self.system().is_endpoints();
        let count_replicas = |leader: NodeId, index| self.count_replicas(leader, index);
        let request_traces = self.latest_requests().map(|trace| {
            request_trace::request_trace(trace, now, sees_entries.then_some(&count_replicas))
        });

        let info = &self.system_info;
        let network = NetworkView {
            latency: (info.latency, info.latency),
            election_timeout: (info.election_timeout, info.election_timeout * 2),
            heartbeat: info.heartbeat,
            ..NetworkView::default()
        };

        View {
            summary: self.summary(),
            nodes: nodes.collect(),
            cuts: self.cuts.iter().copied().collect(),
            sides: cut_sides(self.members.keys().copied(), is_cut),
            committed: self.committed_data(),
            request_traces: request_traces.collect(),
            network,
            ..View::default()
        }
    }

    /// The requests to display. Pending ones come before finished ones, and each group is ordered
    /// newest first.
    fn latest_requests(&self) -> impl Iterator<Item = &RequestTrace> {
        let pending = self.requests.pending.values().rev().map(|request| &request.trace);
        pending.chain(&self.requests.finished).take(MAX_SHOWN_REQUESTS)
    }

    pub(crate) fn request_facts(&self, stale_reads: &StaleReads) -> Vec<RequestFacts> {
        self.latest_requests()
            .map(|trace| request_trace::request_facts(trace, stale_reads))
            .collect()
    }

    /// Describes all of the messages that are in flight, at their positions at `now`.
    pub(crate) fn traffic(&self, now: Time) -> Traffic {
        let is_etcd = self.system().is_etcd();
        let mut messages: Vec<_> =
            self.flights.values().map(|flight| flight.facts(now, is_etcd)).collect();

        // Requests that the user made are labeled with their operation. Flights are sorted by ID.
        let pending = self.requests.pending.iter();
        for (number, request) in pending.filter(|(_, request)| request.trace.client.is_by_hand()) {
            let id = request_flight_id(*number);
            if let Ok(index) = messages.binary_search_by_key(&id, |message| message.id) {
                messages[index].content = MessageContent::Request(request.trace.operation.clone());
            }
        }
        Traffic { messages, ..Traffic::default() }
    }

    /// Lists each member's process status, observed role, and term.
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

    /// Builds a message's card. It only includes etcd's name for the message if the nodes run etcd.
    pub(crate) fn message_detail(&self, flight: &Flight) -> MessageDetail {
        let mut detail = flight.detail();
        detail.fields.retain(|(name, _)| *name != ETCD_NAME_FIELD || self.system().is_etcd());
        detail
    }

    /// The parts of a node's state that we can show for this kind of system.
    pub(crate) fn visible_parts(&self) -> Parts {
        Parts::of(|part| match part {
            Part::Store => self.system().is_etcd(),
            _ => self.speaks_raft(),
        })
    }

    /// Summarizes the cluster's leader, term, availability, and latest violation.
    fn summary(&self) -> Summary {
        let is_old_leader =
            |node: &NodeId| self.members.get(node).is_some_and(Member::is_old_leader);
        let leader = members::leader(self).filter(|node| !is_old_leader(node));

        let is_available = |node: &&NodeId| {
            members::member_state(self, **node).is_some_and(|member| member.is_reachable)
        };
        let violation = self.checkers.violations.last().map(|violation| ViolationSummary {
            what: violation.property.to_string(),
            sentence: format!("An observed property was violated. {}.", violation.describe()),
        });

        Summary {
            leader,
            rivals: leader.map(|leader| self.rivals_of(leader)).unwrap_or_default(),
            term: self.displayed_term(leader),
            quorum: majority(&self.voters),
            members: self.voters.len(),
            running: self.voters.iter().filter(is_available).count(),
            violation,
            parts: self.visible_parts(),
            has_programs: self.system() == System::Program,
            is_only_asked: self.system().is_endpoints(),
            is_unchecked: !self.checkers.has_any_verdict(self.system()),
            ..Summary::default()
        }
    }

    /// The leader's term if we see it running as the leader, or else the highest term.
    fn displayed_term(&self, leader: Option<NodeId>) -> u64 {
        if leader == self.leader()
            && let Some(member) = leader.and_then(|leader| self.members.get(&leader))
        {
            return member.term;
        }
        self.members.values().map(|member| member.term).max().unwrap_or_default()
    }

    /// The other members that claim to be the leader in the same term as `leader`.
    fn rivals_of(&self, leader: NodeId) -> Vec<NodeId> {
        // A new leader's endpoint may still report its predecessor's term, so it isn't a rival.
        if self.system().is_endpoints() {
            return Vec::new();
        }
        let Some(term) = self.members.get(&leader).map(|member| member.term) else {
            return Vec::new();
        };
        let claimants =
            self.members.iter().filter(|(_, member)| member.is_leader() && member.term == term);
        claimants.map(|(node, _)| *node).filter(|node| *node != leader).collect()
    }

    /// Builds the data for a member's card, leaving out whatever we haven't observed.
    fn node_view(&self, node: NodeId, member: &Member) -> NodeView {
        let is_learner = self.learners.contains(&node);
        let role = self.role_view(node, member, is_learner);
        let shows_votes = matches!(member.role, Some(Role::Candidate | Role::PreCandidate))
            && self.knows_voters();

        // We only know that an uncommitted entry is on disk if the node runs etcd.
        let uncommitted_safety =
            if self.system().is_etcd() { Safety::OnDisk } else { Safety::Seen };
        let entry_view = |entry: &Arc<Entry>| EntryView {
            index: entry.index,
            term: entry.term,
            safety: if entry.index <= member.commit_index {
                Safety::Committed
            } else {
                uncommitted_safety
            },
            what: EntryText::Text(entry.display_text().into()),
        };

        // We don't see a leader's real progress state, so derive it from the acknowledgments.
        let followers = member.match_indexes.iter().map(|(id, match_index)| FollowerView {
            id: *id,
            match_index: *match_index,
            next_index: match_index + 1,
            pace: ProgressStateView::Streaming,
        });
        let votes = shows_votes.then(|| (member.votes.len(), majority(&self.voters)));
        let shows_config = self.speaks_raft() && self.knows_voters();
        let config = shows_config.then(|| {
            Config::with_all(self.voters.iter().copied(), [], self.learners.iter().copied())
        });

        NodeView {
            role: (member.status != Status::Down).then_some(role),
            is_learner,
            term: member.term,
            voted_for: member.voted_for,
            votes,
            leader: member.leader,
            log: member.log.tail(MAX_SHOWN_ENTRIES).map(entry_view).collect(),
            log_len: member.log.last_index(),
            commit_index: member.commit_index,
            last_applied: member.last_applied,
            snapshot: member.snapshot,
            config,
            followers: followers.collect(),
            digest: Some(member.store.digest.clone()).filter(|digest| !digest.is_empty()),
            store: member.store.entries.as_slice().into(),
            store_len: member.store.len,
            waiting: member.waiting,
            failure: describe_failure(member),
            process: Some(Arc::new(self.process_view(member))),
            ..NodeView::blank(node, member.status)
        }
    }

    /// The role to display for a member. If it hasn't revealed one, it's shown as unknown, or just
    /// as running if its program doesn't seem to use Raft.
    fn role_view(&self, node: NodeId, member: &Member, is_learner: bool) -> RoleView {
        match self.role_of(node, member) {
            Some(Role::Leader) if member.is_old_leader() => RoleView::OldLeader,
            Some(Role::Leader) => RoleView::Leader,
            Some(Role::PreCandidate) => RoleView::PreCandidate,
            Some(Role::Candidate) => RoleView::Candidate,
            _ if is_learner => RoleView::Learner,
            Some(Role::Follower) => RoleView::Follower,
            None if self.speaks_raft() => RoleView::Unknown,
            None => RoleView::Running,
        }
    }

    /// Describes a member's process, including its output, its problems, and which parts of its
    /// Raft state we know well enough to display.
    fn process_view(&self, member: &Member) -> ProcessView {
        let system = self.system();
        let cluster_parts = self.visible_parts();
        let has_term = system.is_etcd() || member.term > 0;
        let health = member.health.as_deref().cloned().unwrap_or_default();
        let errors = health.errors.iter().map(|error| error.as_str().into());

        let is_known = |part| match part {
            Part::Term | Part::Vote => has_term,
            // Many log files never mention an index.
            Part::Log => system != System::Logs || member.log.last_index() > 0,
            Part::Commit => system != System::Logs || member.commit_index > 0,
            _ => true,
        };

        ProcessView {
            parts: Parts::of(|part| cluster_parts.has(part) && is_known(part)),
            has_wire: !system.is_endpoints(),
            reports: system.is_etcd() || system.is_endpoints(),
            printed: Arc::clone(&member.printed),
            problems: member.problems.iter().cloned().chain(errors).collect(),
            name: health.name,
            url: health.url,
        }
    }

    /// Returns the store of the running member that has applied the most entries, preferring the
    /// leader in a tie. Returns `None` if we can't see the stores or no member is running.
    fn committed_data(&self) -> Option<CommittedData> {
        if !self.visible_parts().has(Part::Store) {
            return None;
        }

        let running = || self.members.iter().filter(|(_, member)| member.status == Status::Running);
        let leader = self.leader();
        let (_, most_applied) =
            running().max_by_key(|(node, member)| (member.last_applied, Some(**node) == leader))?;
        let lagging =
            running().filter(|(_, member)| member.last_applied < most_applied.last_applied);
        Some(CommittedData {
            lagging: lagging.map(|(node, _)| *node).collect(),
            // A store is read a moment after its index, so a difference may be due to timing.
            differing: Vec::new(),
            entries: most_applied.store.entries.as_slice().into(),
            len: most_applied.store.len,
        })
    }

    /// Returns how many voters are known to have the entry at `index`, and how many are needed to
    /// commit it. Returns `None` if `leader` is no longer a leader.
    fn count_replicas(&self, leader: NodeId, index: u64) -> Option<(usize, usize)> {
        let member = self.members.get(&leader).filter(|member| member.is_leader())?;
        let has_entry = |voter: &&NodeId| member.match_indexes.get(voter) >= Some(&index);
        let others = self.voters.iter().filter(has_entry).count();
        Some((1 + others, majority(&self.voters)))
    }

    /// The state of a member's line in the space-time diagram.
    pub(crate) fn diagram_line(&self, node: NodeId) -> Option<LineState> {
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

/// Explains why a member's process exited, or why we can't get its status.
fn describe_failure(member: &Member) -> Option<String> {
    match member.exit_message.as_deref() {
        Some("") => Some("its process exited".to_string()),
        Some(said) => Some(format!("exited: {said}")),
        None => member.health.as_ref()?.problem.clone(),
    }
}

/// Builds a message's arrow for the space-time diagram. `ended` says when and how its flight ended,
/// and is `None` while it's still in flight.
pub(crate) fn to_message_trace(flight: &Flight, ended: Option<(Time, Fate)>) -> MessageTrace {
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
