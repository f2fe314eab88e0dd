//! The state of an observed cluster, deduced from its trace event by event.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MessageEnd;
use kvorum_raft::{Agreement, MessageKind, NodeId, Note, QuorumCount, majority};
use kvorum_script::{Command, parse_line};
use kvorum_sim::check::MissingEvidence;
use kvorum_sim::cluster::{
    Action, CallEvent, Endpoint, Fact, FactKind, Loss, MailKind, MessageAction, RaftChange,
    Status as Process,
};

use super::flight::{Body, Flight, HELD, MAX_FLIGHTS};
use super::judges::{EventStamp, Judges};
use super::member::{Member, StoreContents};
use super::requests::{Request, Requests};
use super::trace::{Fate, Mail, Role, Status, System, SystemInfo, TraceEvent, TraceEventKind};

/// The delay that releases a message that was held for inspection.
pub const RELEASE_DELAY: Duration = Duration::from_micros(1);

/// The known state of an observed cluster at one instant.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    pub(super) now: Time,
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
    /// The facts that the last event produced.
    facts: Vec<Fact>,
    /// The message that arrived or was lost with the last event, and its fate.
    ended: Option<(Flight, Fate)>,
}

impl Cluster {
    /// Applies the next event of the trace.
    pub fn apply(&mut self, event: &TraceEvent) {
        self.facts.clear();
        self.requests.calls.clear();
        self.ended = None;
        self.now = self.now.max(event.at);
        self.taken += 1;
        match &event.what {
            TraceEventKind::Begun(about) => {
                self.judges.reads_log_files = about.system == System::Logs;
                self.about = about.clone();
            }
            TraceEventKind::Members { voters, learners } => self.set_members(voters, learners),
            TraceEventKind::Started { node } => self.started(NodeId(*node)),
            TraceEventKind::Ended { node, said } => self.ended_by_itself(NodeId(*node), said),
            TraceEventKind::Printed { node, line } => self.printed(NodeId(*node), line, false),
            TraceEventKind::Problem { node, sentence } => {
                self.printed(NodeId(*node), sentence, true)
            }
            TraceEventKind::Violated { property, sentence } => {
                self.judges.record_external_violation(self.when(), property, sentence)
            }
            TraceEventKind::Done { action } => {
                if let Some(action) = action_of(action) {
                    self.done(&action);
                }
            }
            TraceEventKind::Status(status) => self.apply_status(status),
            TraceEventKind::Reported(report) => self.reported(report),
            TraceEventKind::Health(health) => self.apply_health(health),
            TraceEventKind::Stored { node, entries, len, digest } => {
                let stored =
                    StoreContents { entries: entries.clone(), len: *len, digest: digest.clone() };
                if let Some(member) = self.members.get_mut(&NodeId(*node)) {
                    member.store = stored.into();
                }
            }
            TraceEventKind::Sent(mail) => self.sent(mail),
            TraceEventKind::Held { id } => {
                self.flights.get_mut(id).into_iter().for_each(|flight| flight.is_held = true);
            }
            TraceEventKind::Duplicated { id, copy, arrives_at } => {
                self.duplicated(*id, *copy, *arrives_at)
            }
            TraceEventKind::Over { id, fate } => self.over(*id, *fate),
            TraceEventKind::Undecoded { .. } => {}
            TraceEventKind::Asked { request, action, to, arrives_at } => {
                self.asked(*request, action, NodeId(*to), *arrives_at);
            }
            TraceEventKind::Replied { request, arrives_at } => self.replied(*request, *arrives_at),
            TraceEventKind::Answered { request, answer } => self.answered(*request, &answer.into()),
        }
        self.has_roles |= self.members.values().any(|member| member.role.is_some());
        self.judge();
    }

    /// The kind of system that is observed.
    pub fn system(&self) -> System {
        self.about.system
    }

    /// Whether it has roles and terms. A program has them once one of its messages was understood.
    pub fn speaks_raft(&self) -> bool {
        self.system() != System::Program || self.has_roles
    }

    /// The first node whose disk was wiped. Raft does not provide for that: a correct program may break a property afterwards.
    pub fn wiped(&self) -> Option<NodeId> {
        self.judges.wiped
    }

    /// How long messages are held while they are listed: short enough that no leader loses its followers.
    pub fn glance(&self) -> Duration {
        match self.system() {
            // Later messages overtake them.
            System::Program => Duration::from_secs(59),
            _ => Duration::from_micros(self.about.election_timeout.as_micros() * 2 / 5),
        }
    }

    /// The time of the last event.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The time and number of the last event.
    pub(super) fn when(&self) -> EventStamp {
        EventStamp { at: self.now, taken: self.taken }
    }

    /// The running leader with the highest term.
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.members.iter().filter(|(_, it)| it.status == Process::Running);
        let leading = running.filter(|(_, it)| it.is_leader());
        leading.max_by_key(|(_, it)| it.term).map(|(node, _)| *node)
    }

    /// All nodes with the status of their processes.
    pub fn servers(&self) -> impl Iterator<Item = (NodeId, Process)> + '_ {
        self.members.iter().map(|(node, member)| (*node, member.status))
    }

    /// Whether this node was removed from the membership.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.removed.contains(&node)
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
        let is_meant =
            |it: &&Flight| (it.from, it.to) == ends && mail_kind(it) == MailKind::Raft(kind);
        flights.find(is_meant).map(|flight| flight.id)
    }

    /// The keys of the member that has applied most.
    pub fn keys(&self) -> Vec<&str> {
        let newest = self.members.values().max_by_key(|it| (it.last_applied, it.is_leader()));
        let entries = newest.into_iter().flat_map(|it| &it.store.entries);
        entries.map(|(key, _)| key.as_str()).collect()
    }

    /// Each member with its role or process status in one word, and its term.
    pub fn states(&self) -> impl Iterator<Item = (NodeId, String, u64)> + '_ {
        self.members.iter().map(|(node, it)| {
            let state = match (it.status, it.role) {
                (Process::Running, Some(role)) => format!("{role:?}").to_lowercase(),
                (status, _) => format!("{status:?}").to_lowercase(),
            };
            (*node, state, it.term)
        })
    }

    /// The names of the properties that the observed events violate.
    pub fn broken(&self) -> Vec<&'static str> {
        let broken = self.verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
        broken.map(|verdict| verdict.property).collect()
    }

    /// Why the clients' history is not known to be linearizable, if its judge gave up.
    pub fn undecided(&self) -> Option<MissingEvidence> {
        self.judges.linearizability.gave_up()
    }

    /// A short description of each member: `n1 leads`.
    pub fn words(&self) -> Vec<String> {
        self.members.iter().map(|(node, it)| format!("{node} {}", self.describe(it))).collect()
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
            list.iter().filter(|it| **it != node).map(|it| it.0).collect::<Vec<_>>()
        };
        TraceEventKind::Members { voters: others(&self.voters), learners: others(&self.learners) }
    }

    /// The first events of a trace that starts at this instant: they describe the current state of the cluster.
    pub fn retell(&self) -> Vec<TraceEventKind> {
        let numbers = |list: &[NodeId]| list.iter().map(|node| node.0).collect::<Vec<_>>();
        let members = TraceEventKind::Members {
            voters: numbers(&self.voters),
            learners: numbers(&self.learners),
        };
        let pending = self.requests.pending.values().filter_map(Request::as_write);
        let (writes, has_more) = self.requests.visible_writes.retell(pending, self.now);
        let has_old_data = self.about.has_old_data || has_more;
        let about = SystemInfo { has_old_data, ..self.about.clone() };
        let mut events = vec![TraceEventKind::Begun(about), members];
        for (node, it) in &self.members {
            let store = it.store.as_ref().clone();
            let (entries, len, digest) = (store.entries, store.len, store.digest);
            // The next messages of a program show its state again.
            if self.system() != System::Program {
                events.push(TraceEventKind::Status(Status {
                    node: node.0,
                    term: it.term,
                    leader: it.leader.map(|leader| leader.0),
                    commit_index: it.commit_index,
                    last_applied: it.last_applied,
                }));
                events.push(TraceEventKind::Stored { node: node.0, entries, len, digest });
            }
            events.extend(it.health.as_deref().cloned().map(TraceEventKind::Health));
            let action = match it.status {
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
        &self.facts
    }

    /// The client operations that began or ended with the last event.
    pub fn calls(&self) -> &[CallEvent] {
        &self.requests.calls
    }

    pub(super) fn ended(&self) -> Option<&(Flight, Fate)> {
        self.ended.as_ref()
    }

    pub(super) fn add_fact(&mut self, what: FactKind) {
        self.facts.push(Fact { at: self.now, what });
    }

    pub(super) fn note(&mut self, node: NodeId, note: Note) {
        self.add_fact(FactKind::Server(node, note));
    }

    /// Reports a change in a node whose reason was not observed.
    pub(super) fn shift(&mut self, node: NodeId, shift: RaftChange) {
        self.add_fact(FactKind::Shifted(node, shift));
    }

    /// Whether the voters are known, and with them the size of a majority. Logs may name only some members.
    pub(super) fn knows_voters(&self) -> bool {
        self.system() != System::Logs || !self.voters.is_empty()
    }

    /// Compares `agree` voters with the majority that is needed.
    pub(super) fn agreement(&self, agree: usize) -> Agreement {
        let (needed, of) = (majority(&self.voters), self.voters.len());
        Agreement { new: QuorumCount { agree, needed, of }, old: None }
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
            match self.system().is_endpoints() {
                true => self.remark(node, "it is no longer a member."),
                false => self.add_fact(FactKind::SwitchedOff(node)),
            }
        }
        for node in voters.iter().chain(&learners) {
            self.removed.remove(node);
            self.members.entry(*node).or_insert_with(|| Member::new(self.now));
        }
        (self.voters, self.learners) = (voters, learners);
    }

    /// Records that the user delayed, delivered or otherwise handled a message. A drop is reported later, when the
    /// flight ends.
    pub(super) fn handled(&mut self, id: u64, handling: MessageAction) {
        let Some(flight) = self.flights.get_mut(&id) else { return };
        if handling == MessageAction::Deliver {
            (flight.is_held, flight.arrives_at) = (false, self.now);
        }
        let (kind, from, to) = (mail_kind(flight), end(flight.from), end(flight.to));
        // Opening the card of a message does not count as a change to it.
        let is_looked_at = match handling {
            MessageAction::Delay(span) => [HELD, RELEASE_DELAY, self.glance()].contains(&span),
            _ => false,
        };
        if handling != MessageAction::Drop && !is_looked_at {
            self.add_fact(FactKind::Handled { kind, from, to, handling });
        }
    }

    fn sent(&mut self, mail: &Mail) {
        let Mail { from, to, message, .. } = mail;
        let (from, to) = (NodeId(*from), NodeId(*to));
        self.judges.sent(self.when(), from, to, message);
        self.deduce_from_sent(from, to, message);
        self.take_off(Flight::of(mail, self.now));
    }

    fn duplicated(&mut self, id: u64, copy: u64, arrives_at: Time) {
        let Some(flight) = self.flights.get(&id).cloned() else { return };
        self.take_off(Flight { id: copy, sent_at: self.now, arrives_at, is_held: false, ..flight });
    }

    fn take_off(&mut self, flight: Flight) {
        if self.flights.len() >= MAX_FLIGHTS {
            self.flights.pop_first();
        }
        self.flights.insert(flight.id, flight);
    }

    fn over(&mut self, id: u64, fate: Fate) {
        let Some(flight) = self.flights.remove(&id) else { return };
        if let Some((from, to, message)) = flight.between_nodes() {
            let lost = |loss| {
                let (from, to) = (Endpoint::Node(from), Endpoint::Node(to));
                FactKind::Lost { kind: mail_kind(&flight), from, to, loss }
            };
            match fate {
                Fate::Arrived => self.deduce_from_arrived(from, to, message),
                Fate::Dropped => self.add_fact(lost(Loss::Dropped)),
                Fate::Cut => self.add_fact(lost(Loss::Cut)),
                Fate::Unreachable => self.add_fact(lost(Loss::Unreachable)),
                Fate::Unknown => {}
            }
        }
        self.ended = Some((flight, fate));
    }

    /// Ends the flight of a request or an answer.
    pub(super) fn take_flight(&mut self, id: u64) {
        if let Some(flight) = self.flights.remove(&id) {
            self.ended = Some((flight, Fate::Arrived));
        }
    }
}

/// Parses a script line as an action.
pub(super) fn action_of(line: &str) -> Option<Action> {
    match parse_line(line) {
        Ok(Some(Command::Act { action, .. })) => Some(action),
        _ => None,
    }
}

fn end(end: MessageEnd) -> Endpoint {
    use kvorum_raft::store::ClientId;
    match end {
        MessageEnd::Node(node) => Endpoint::Node(node),
        MessageEnd::You => Endpoint::Client(ClientId::YOU),
        MessageEnd::Named(client) | MessageEnd::Client(client) => {
            Endpoint::Client(ClientId(client))
        }
    }
}

fn mail_kind(flight: &Flight) -> MailKind {
    use super::message::Kind;
    let Body::Raft(message) = &flight.body else { return MailKind::Request };
    match message.kind {
        Kind::App | Kind::Heartbeat => MailKind::Raft(MessageKind::AppendEntries),
        Kind::AppResp | Kind::HeartbeatResp => MailKind::Raft(MessageKind::AppendEntriesResponse),
        Kind::Vote => MailKind::Raft(MessageKind::RequestVote),
        Kind::VoteResp => MailKind::Raft(MessageKind::RequestVoteResponse),
        Kind::PreVote => MailKind::Raft(MessageKind::PreVote),
        Kind::PreVoteResp => MailKind::Raft(MessageKind::PreVoteResponse),
        Kind::Snap => MailKind::Raft(MessageKind::InstallSnapshot),
        Kind::TimeoutNow | Kind::TransferLeader => MailKind::Raft(MessageKind::TimeoutNow),
        Kind::Prop | Kind::ReadIndex => MailKind::Request,
        Kind::ReadIndexResp => MailKind::Answer,
        Kind::Other => MailKind::Other,
    }
}
