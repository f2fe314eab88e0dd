//! The state of an observed cluster, as far as its trace reveals it.
//!
//! `events.rs` applies each event, `inference.rs` works out a node's state from its messages, and
//! `projection.rs` builds the app's view.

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
mod visible_writes;

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MessageEnd;
use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::check::MissingEvidence;
use kvorum_sim::cluster::{Action, CallEvent, Fact, MailKind, Status as Process};

use self::event_facts::Journal;
use self::in_flight::Flight;
use self::member::Member;
use self::requests::{Request, Requests};
use super::checks::{EventStamp, Judges};
use super::format::{Fate, Role, Status, System, SystemInfo, TraceEventKind};

/// The delay that releases a message that was held for inspection.
pub const RELEASE_DELAY: Duration = Duration::from_micros(1);

/// The known state of an observed cluster at one instant.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    /// How many events of the trace were applied.
    pub(super) taken: usize,
    pub(super) about: SystemInfo,
    pub(super) members: BTreeMap<NodeId, Member>,
    pub(super) voters: Vec<NodeId>,
    pub(super) learners: Vec<NodeId>,
    pub(super) removed: BTreeSet<NodeId>,
    pub(super) cuts: BTreeSet<(NodeId, NodeId)>,
    pub(super) flights: BTreeMap<u64, Flight>,
    pub(super) requests: Requests,
    pub(super) judges: Judges,
    /// Whether a node was seen in a role of Raft.
    pub(super) has_roles: bool,
    pub(super) journal: Journal,
    /// The message that arrived or was lost with the last event, and its fate.
    pub(super) ended: Option<(Flight, Fate)>,
}

impl Cluster {
    /// The kind of system that is observed.
    pub fn system(&self) -> System {
        self.about.system
    }

    /// Whether the nodes already had data when the trace began.
    pub fn has_old_data(&self) -> bool {
        self.about.has_old_data
    }

    /// Whether it has roles and terms. A program has them once one of its messages was understood.
    pub fn speaks_raft(&self) -> bool {
        self.system() != System::Program || self.has_roles
    }

    /// The first node whose disk was wiped. Raft does not provide for that: a correct program may
    /// break a property afterwards.
    pub fn wiped(&self) -> Option<NodeId> {
        self.judges.wiped
    }

    /// How long messages are held while they are listed: short enough that no leader loses its
    /// followers.
    pub fn glance(&self) -> Duration {
        match self.system() {
            // Later messages overtake them.
            System::Program => Duration::from_secs(59),
            _ => Duration::from_micros(self.about.election_timeout.as_micros() * 2 / 5),
        }
    }

    /// The time of the last event.
    pub fn now(&self) -> Time {
        self.journal.now
    }

    /// The time and number of the last event.
    pub(super) fn when(&self) -> EventStamp {
        EventStamp { at: self.journal.now, taken: self.taken }
    }

    /// The running leader with the highest term.
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.members.iter().filter(|(_, member)| member.status == Process::Running);
        let leading = running.filter(|(_, member)| member.is_leader());
        leading.max_by_key(|(_, member)| member.term).map(|(node, _)| *node)
    }

    /// All nodes with the status of their processes.
    pub fn servers(&self) -> impl Iterator<Item = (NodeId, Process)> + '_ {
        self.members.iter().map(|(node, member)| (*node, member.status))
    }

    /// Whether this node was removed from the membership.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.removed.contains(&node)
    }

    /// The name for the next new node.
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

    /// The oldest message of a kind on a link.
    pub fn oldest_message(&self, kind: MessageKind, from: NodeId, to: NodeId) -> Option<u64> {
        let ends = (MessageEnd::Node(from), MessageEnd::Node(to));
        let mut flights = self.flights.values();
        let is_meant = |flight: &&Flight| {
            (flight.from, flight.to) == ends && flight.kind() == MailKind::Raft(kind)
        };
        flights.find(is_meant).map(|flight| flight.id)
    }

    /// The keys of the member that has applied most.
    pub fn keys(&self) -> Vec<&str> {
        let newest =
            self.members.values().max_by_key(|member| (member.last_applied, member.is_leader()));
        let entries = newest.into_iter().flat_map(|member| &member.store.entries);
        entries.map(|(key, _)| key.as_str()).collect()
    }

    /// Each member with its role or process status in one word, and its term.
    pub fn states(&self) -> impl Iterator<Item = (NodeId, String, u64)> + '_ {
        self.members.iter().map(|(node, member)| {
            let state = match (member.status, self.role_of(*node, member)) {
                (Process::Running, Some(role)) => format!("{role:?}").to_lowercase(),
                _ if member.is_unasked() => "unknown".to_string(),
                _ if member.is_silent() => "unreachable".to_string(),
                (status, _) => format!("{status:?}").to_lowercase(),
            };
            // The followers of a leader that is not asked know its term.
            let followers = self.members.values().filter(|other| other.leader == Some(*node));
            let told =
                followers.map(|follower| follower.term).max().filter(|_| member.is_unasked());
            (*node, state, told.unwrap_or(member.term))
        })
    }

    /// The role that a member has shown. Of one that is not asked, the others can tell that it
    /// leads.
    pub(super) fn role_of(&self, node: NodeId, member: &Member) -> Option<Role> {
        if member.is_unasked() && self::members::leader(self) == Some(node) {
            return Some(Role::Leader);
        }
        member.role
    }

    /// The names of the properties that the observed events violate.
    pub fn broken(&self) -> Vec<&'static str> {
        let broken = self.verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
        broken.map(|verdict| verdict.property).collect()
    }

    /// Why the clients' history is not known to be linearizable, if its judge gave up.
    pub fn undecided(&self) -> Option<MissingEvidence> {
        self.judges.gave_up()
    }

    /// A short description of each member: `n1 leads`.
    pub fn words(&self) -> Vec<String> {
        self.members
            .iter()
            .map(|(node, member)| format!("{node} {}", self.describe(member)))
            .collect()
    }

    /// The status or the role of a member, as the words after its name.
    pub(super) fn describe(&self, member: &Member) -> &'static str {
        match (member.status, member.role) {
            (Process::Down, _) => "is down",
            (Process::Paused, _) => "is paused",
            (_, Some(Role::Leader)) => "leads",
            (_, Some(Role::Follower)) => "follows",
            (_, Some(Role::Candidate | Role::PreCandidate)) => "is a candidate",
            _ if member.is_silent() => "does not answer",
            _ if self.system() != System::Program => "has not reported yet",
            _ if self.has_roles => "has shown no role yet",
            _ => "runs",
        }
    }

    /// The current membership, as a trace event.
    pub fn members(&self) -> TraceEventKind {
        self.members_without(NodeId(0))
    }

    /// The membership after removing this node, as a trace event.
    pub fn members_without(&self, node: NodeId) -> TraceEventKind {
        let others = |list: &[NodeId]| {
            list.iter().filter(|other| **other != node).map(|other| other.0).collect::<Vec<_>>()
        };
        TraceEventKind::Members { voters: others(&self.voters), learners: others(&self.learners) }
    }

    /// The first events of a trace that starts at this instant: they describe the current state of
    /// the cluster.
    pub fn retell(&self) -> Vec<TraceEventKind> {
        let numbers = |list: &[NodeId]| list.iter().map(|node| node.0).collect::<Vec<_>>();
        let members = TraceEventKind::Members {
            voters: numbers(&self.voters),
            learners: numbers(&self.learners),
        };
        let pending = self.requests.pending.values().filter_map(Request::as_write);
        let (writes, has_more) = self.requests.visible_writes.retell(pending, self.journal.now);
        let has_old_data = self.about.has_old_data || has_more || self.judges.has_left_clients;
        let about = SystemInfo { has_old_data, ..self.about.clone() };
        let mut events = vec![TraceEventKind::Begun(about), members];
        for (node, member) in &self.members {
            let store = member.store.as_ref().clone();
            let (entries, len, digest) = (store.entries, store.len, store.digest);
            // The next messages of a program show its state again.
            if self.system() != System::Program {
                events.push(TraceEventKind::Status(Status {
                    node: node.0,
                    term: member.term,
                    leader: member.leader.map(|leader| leader.0),
                    commit_index: member.commit_index,
                    last_applied: member.last_applied,
                }));
                events.push(TraceEventKind::Stored { node: node.0, entries, len, digest });
            }
            events.extend(member.health.as_deref().cloned().map(TraceEventKind::Health));
            let action = match member.status {
                Process::Running => continue,
                Process::Paused => Action::Pause(*node),
                Process::Down => Action::Kill(*node),
            };
            events.push(TraceEventKind::Done { action: action.to_string() });
        }
        let cuts = self.cuts.iter().map(|(from, to)| Action::Cut { from: *from, to: *to });
        events.extend(cuts.map(|action| TraceEventKind::Done { action: action.to_string() }));
        events.extend(writes);
        events
    }

    /// The facts that the last event produced.
    pub fn facts(&self) -> &[Fact] {
        &self.journal.facts
    }

    /// The client operations that began or ended with the last event.
    pub fn calls(&self) -> &[CallEvent] {
        &self.requests.calls
    }

    /// Whether the voters are known, and with them the size of a majority. Logs may name only some
    /// members.
    pub(super) fn knows_voters(&self) -> bool {
        self.system() != System::Logs || !self.voters.is_empty()
    }
}
