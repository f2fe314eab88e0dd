//! The state of an observed cluster, as far as its trace reveals it.
//!
//! [`Cluster::apply`] takes one event at a time (`events.rs` and `traffic.rs`). We learn a member's
//! state from the messages that it sends (`inference/`) and from what it says about itself
//! (`status.rs`). `projection.rs` turns the result into the app's view, and `expect.rs` checks a
//! script's expectations against it.

mod event_facts;
pub(crate) mod events;
mod expect;
pub(crate) mod in_flight;
pub(crate) mod inference;
pub(crate) mod member;
pub mod members;
pub(crate) mod projection;
pub(crate) mod requests;
mod status;
mod traffic;
mod visible_writes;

use std::collections::BTreeMap;

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MessageEnd;
use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::check::MissingEvidence;
use kvorum_sim::cluster::{Action, CallEvent, Fact, MessageType, Status as Process};

use self::event_facts::EventFacts;
use self::in_flight::Flight;
use self::member::{Member, StoreContents};
use self::requests::{Request, Requests};
use super::checks::{Checkers, EventStamp};
use super::format::{Fate, Role, Status, System, SystemInfo, TraceEventKind};

/// Delaying a held message by this tiny amount releases it.
pub const RELEASE_DELAY: Duration = Duration::from_micros(1);

/// The known state of an observed cluster at one instant.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    /// The number of trace events that have been applied.
    pub(super) events_applied: usize,
    pub(super) system_info: SystemInfo,
    pub(super) members: SortedMap<NodeId, Member>,
    pub(super) voters: Vec<NodeId>,
    pub(super) learners: Vec<NodeId>,
    pub(super) removed: SortedSet<NodeId>,
    pub(super) cuts: SortedSet<(NodeId, NodeId)>,
    pub(super) flights: BTreeMap<u64, Flight>,
    pub(super) requests: Requests,
    pub(super) checkers: Checkers,
    /// Whether any node has ever been seen in a Raft role.
    pub(super) has_roles: bool,
    pub(super) event_facts: EventFacts,
    /// The message that arrived or was lost in the latest event, if any.
    pub(super) ended_flight: Option<(Flight, Fate)>,
}

impl Cluster {
    pub fn system(&self) -> System {
        self.system_info.system
    }

    /// Describes the first violation so far, without a final period.
    pub fn first_violation(&self) -> Option<String> {
        self.checkers.violations.first().map(|violation| violation.sentence())
    }

    /// Whether the nodes already had data when the trace began.
    pub fn has_old_data(&self) -> bool {
        self.system_info.has_old_data
    }

    /// Whether the nodes are known to run Raft. For a custom program, that's only the case once one
    /// of its nodes has revealed a role.
    pub(super) fn speaks_raft(&self) -> bool {
        self.system() != System::Program || self.has_roles
    }

    /// How long the app holds messages while it lists them. The delay is well below the election
    /// timeout, or else harmless, so that it doesn't cost a leader its followers.
    pub fn glance(&self) -> Duration {
        match self.system() {
            // Later messages overtake the held ones, so a long delay is harmless.
            System::Program => Duration::from_secs(59),
            _ => Duration::from_micros(self.system_info.election_timeout.as_micros() * 2 / 5),
        }
    }

    /// The time of the last event.
    pub fn now(&self) -> Time {
        self.event_facts.now
    }

    /// The time and number of the last event.
    pub(super) fn event_stamp(&self) -> EventStamp {
        EventStamp { at: self.event_facts.now, event_count: self.events_applied }
    }

    /// The running leader with the highest term.
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.members.iter().filter(|(_, member)| member.status == Process::Running);
        let leaders = running.filter(|(_, member)| member.is_leader());
        leaders.max_by_key(|(_, member)| member.term).map(|(node, _)| *node)
    }

    /// All nodes with the status of their processes.
    pub fn servers(&self) -> impl Iterator<Item = (NodeId, Process)> + '_ {
        self.members.iter().map(|(node, member)| (*node, member.status))
    }

    pub fn is_removed(&self, node: NodeId) -> bool {
        self.removed.contains(&node)
    }

    /// The ID for the next new node. The IDs of removed nodes aren't reused.
    pub fn next_node(&self) -> NodeId {
        let known = self.servers().map(|(node, _)| node).chain(self.removed.iter().copied());
        NodeId(known.max().map_or(1, |node| node.0 + 1))
    }

    pub fn is_learner(&self, node: NodeId) -> bool {
        self.learners.contains(&node)
    }

    /// The directed links that are cut.
    pub fn cuts(&self) -> impl Iterator<Item = (NodeId, NodeId)> + '_ {
        self.cuts.iter().copied()
    }

    /// The ID of the oldest message of this kind that's in flight from `from` to `to`.
    pub fn oldest_message(&self, kind: MessageKind, from: NodeId, to: NodeId) -> Option<u64> {
        let ends = (MessageEnd::Node(from), MessageEnd::Node(to));
        let mut flights = self.flights.values();
        let is_match = |flight: &&Flight| {
            (flight.from, flight.to) == ends && flight.kind() == MessageType::Raft(kind)
        };
        flights.find(is_match).map(|flight| flight.id)
    }

    /// Lists each member's ID, a one-word state such as `leader` or `down`, and its term.
    pub fn states(&self) -> impl Iterator<Item = (NodeId, String, u64)> + '_ {
        self.members.iter().map(|(node, member)| {
            let state = match (member.status, self.role_of(*node, member)) {
                (Process::Running, Some(role)) => format!("{role:?}").to_lowercase(),
                _ if member.is_unpolled() => "unknown".to_string(),
                _ if member.is_unreachable() => "unreachable".to_string(),
                (status, _) => format!("{status:?}").to_lowercase(),
            };
            (*node, state, self.term_of(*node, member))
        })
    }

    /// A member's term. For a leader that Kvorum doesn't poll, we use the term of its followers.
    fn term_of(&self, node: NodeId, member: &Member) -> u64 {
        if !member.is_unpolled() {
            return member.term;
        }
        let followers = self.members.values().filter(|other| other.leader == Some(node));
        followers.map(|follower| follower.term).max().unwrap_or(member.term)
    }

    /// A member's role, if it's known. Even if Kvorum doesn't poll a member, the others may report
    /// that it's the leader.
    pub(super) fn role_of(&self, node: NodeId, member: &Member) -> Option<Role> {
        if member.is_unpolled() && self::members::leader(self) == Some(node) {
            return Some(Role::Leader);
        }
        member.role
    }

    /// The names of the properties that the observed events violate.
    pub fn broken(&self) -> Vec<&'static str> {
        let checks = self.checkers.checks(self.system());
        checks.into_iter().filter(|check| check.is_violated()).map(|check| check.property).collect()
    }

    /// The reason that the linearizability checker gave up, if it did.
    pub fn undecided(&self) -> Option<MissingEvidence> {
        self.checkers.why_linearizability_gave_up()
    }

    /// Describes a member's status or role in a phrase that follows its name, such as `is paused`.
    pub(super) fn describe(&self, member: &Member) -> &'static str {
        match (member.status, member.role) {
            (Process::Down, _) => "is down",
            (Process::Paused, _) => "is paused",
            (_, Some(Role::Leader)) => "is the leader",
            (_, Some(Role::Follower)) => "is a follower",
            (_, Some(Role::Candidate | Role::PreCandidate)) => "is a candidate",
            _ if member.is_unreachable() => "isn't responding",
            _ if self.system() != System::Program => "hasn't reported its status yet",
            _ if self.has_roles => "hasn't revealed its role yet",
            _ => "is running",
        }
    }

    /// The current membership, as a trace event.
    pub fn members(&self) -> TraceEventKind {
        // Nodes are numbered from 1, so this leaves nobody out.
        self.members_without(NodeId(0))
    }

    /// The membership after removing this node, as a trace event.
    pub fn members_without(&self, node: NodeId) -> TraceEventKind {
        let others = |list: &[NodeId]| {
            list.iter().filter(|other| **other != node).map(|other| other.0).collect::<Vec<_>>()
        };
        TraceEventKind::Members { voters: others(&self.voters), learners: others(&self.learners) }
    }

    /// Summarizes the current state as a list of events. They can replace everything up to this
    /// point, so that a long trace can drop its beginning.
    pub fn retell(&self) -> Vec<TraceEventKind> {
        let pending = self.requests.pending.values().filter_map(Request::as_write);
        let writes = self.requests.visible_writes.summarize(pending, self.event_facts.now);

        // Any write that the summary leaves out will look like data from an earlier run.
        let has_old_data = self.system_info.has_old_data
            || writes.is_incomplete
            || self.checkers.has_stopped_checking_clients;
        let system_info = SystemInfo { has_old_data, ..self.system_info.clone() };

        let mut events = vec![TraceEventKind::Begun(system_info), self.members()];
        for (node, member) in &self.members {
            self.summarize_member(*node, member, &mut events);
        }
        let cuts = self.cuts.iter().map(|(from, to)| Action::Cut { from: *from, to: *to });
        events.extend(cuts.map(|action| TraceEventKind::Done { action: action.to_string() }));
        events.extend(writes.events);
        events
    }

    /// Appends the events that recreate a member's Raft state, store, health, and process status.
    fn summarize_member(&self, node: NodeId, member: &Member, events: &mut Vec<TraceEventKind>) {
        // A program's next messages will reveal its state again.
        if self.system() != System::Program {
            events.push(TraceEventKind::Status(Status {
                node: node.0,
                term: member.term,
                leader: member.leader.map(|leader| leader.0),
                commit_index: member.commit_index,
                last_applied: member.last_applied,
            }));
            let StoreContents { entries, len, digest } = member.store.as_ref().clone();
            events.push(TraceEventKind::Stored { node: node.0, entries, len, digest });
        }

        events.extend(member.health.as_deref().cloned().map(TraceEventKind::Health));

        let fault = match member.status {
            Process::Running => return,
            Process::Paused => Action::Pause(node),
            Process::Down => Action::Kill(node),
        };
        events.push(TraceEventKind::Done { action: fault.to_string() });
    }

    /// The facts that the last event produced.
    pub fn facts(&self) -> &[Fact] {
        &self.event_facts.facts
    }

    /// The client operations that began or ended with the last event.
    pub fn calls(&self) -> &[CallEvent] {
        &self.requests.calls
    }

    /// Whether we know the voters, and therefore the size of a majority. Log files may mention only
    /// some of the members.
    pub(super) fn knows_voters(&self) -> bool {
        self.system() != System::Logs || !self.voters.is_empty()
    }
}
