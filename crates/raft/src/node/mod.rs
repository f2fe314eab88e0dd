//! A Raft node's state and the rules that apply in every role.
//!
//! The fields of [`Node`] use the names from Figure 2 of the paper. Start reading at
//! [`Node::step`], which dispatches each input to its handler. The handlers for elections,
//! replication, and the rest of the protocol are in the other files in this folder.

mod compaction;
mod disk_promises;
mod election;
mod leader;
mod membership;
mod reads;
mod replication;
mod transfer;
mod volatile;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};

use super::invariants::Invariant;
use super::{
    Config, DurableState, Effects, Entry, Envelope, Index, Input, Log, Message, NodeId, Note,
    Payload, ReadAnswer, Refusal, Rule, Settings, SharedEntries, Snapshot, StepDown, Term,
};
use compaction::{IncomingSnapshot, InstallSnapshotArgs};
use disk_promises::DiskPromises;
use election::{Candidate, ElectionRequest};
use membership::Configs;
use replication::AppendEntriesArgs;

pub use leader::{Leader, Progress, ProgressState};
pub use transfer::Transfer;
pub use volatile::VolatileState;

/// A node's role, with the state that only this role has.
#[derive(Clone, Debug)]
pub enum Role {
    /// Answers to leaders and candidates; knows its leader once it has heard from it.
    Follower {
        leader: Option<NodeId>,
    },
    Candidate(Candidate),
    Leader(Leader),
}

/// The Raft state machine of one node.
#[derive(Clone, Debug)]
pub struct Node {
    id: NodeId,
    settings: Settings,
    rng: Rng,
    // Persistent state on all servers.
    current_term: Term,
    voted_for: Option<NodeId>,
    log: Log,
    snapshot: Option<Snapshot>,
    // Volatile state on all servers.
    commit_index: Option<Index>,
    last_applied: Option<Index>,
    role: Role,
    configs: Configs,
    election: ElectionTimer,
    /// Caches [`Node::deadline`]: the host reads it for every node after every event, and it rarely
    /// changes.
    deadline: Option<Time>,
    /// The node grants no vote before this time, because it has heard from a leader, or may have.
    sticky_until: Time,
    /// A snapshot that is coming in.
    incoming: Option<IncomingSnapshot>,
    disk: DiskPromises,
}

/// The election timer: when it was set and when it runs out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ElectionTimer {
    set_at: Time,
    deadline: Time,
}

impl ElectionTimer {
    /// Restarts the timer with its previous timeout, which went unused while the node was leader.
    fn restart(&mut self, now: Time) {
        let timeout = self.deadline.since(self.set_at);
        *self = Self { set_at: now, deadline: now + timeout };
    }
}

impl Node {
    /// Starts a node from the state on its disk. `initial` applies until the log has a
    /// configuration: the founding members, or an empty configuration for a node that will be
    /// added.
    pub fn start(
        id: NodeId,
        settings: Settings,
        initial: Config,
        durable: DurableState,
        rng: Rng,
        now: Time,
    ) -> Self {
        let DurableState { current_term, voted_for, snapshot, log } = durable;
        assert!(
            !settings.lapses.preserves(Invariant::SortedTerms)
                || log.entries().is_sorted_by_key(|entry: &Entry| entry.term),
            "{id}: terms never decrease along a log"
        );
        let last_included = snapshot.as_ref().map(|snapshot| snapshot.about.last.index);
        let known = snapshot.as_ref().map(|snapshot| snapshot.about.config.clone());
        let configs = Configs::new((last_included, known.unwrap_or(initial)), &log);
        // A restarted node may have heard from a leader just before it stopped.
        let is_new = current_term == Term::default();
        let silence = if is_new { Duration::ZERO } else { settings.election_timeout_min };
        let mut node = Self {
            id,
            settings,
            rng,
            current_term,
            voted_for,
            commit_index: last_included,
            last_applied: last_included,
            role: Role::Follower { leader: None },
            configs,
            election: ElectionTimer { set_at: now, deadline: now },
            deadline: None,
            sticky_until: now + silence,
            incoming: None,
            disk: DiskPromises::new(log.last_index()),
            log,
            snapshot,
        };
        node.reset_election_timer(now);
        node.deadline = node.find_deadline();
        node
    }

    /// Handles one input at time `now` by this node's clock, and fills `effects`, which must be
    /// empty.
    pub fn step(&mut self, now: Time, input: Input, effects: &mut Effects) {
        match input {
            Input::Receive(envelope) => self.receive(now, envelope, effects),
            Input::Tick => self.tick(now, effects),
            Input::Durable(ticket) => {
                self.on_durable(ticket, effects);
                self.after_own_write(now, effects);
            }
            Input::Propose(data) => {
                effects.proposed = Some(self.propose(now, Payload::Command(data), effects));
            }
            Input::ProposeAll(batch) => effects.proposed = self.propose_all(now, batch, effects),
            Input::Change(change) => effects.change = Some(self.change(now, &change, effects)),
            Input::Read(id, mode) => self.read(now, id, mode, effects),
            Input::Snapshot { data, keep } => self.compact(now, data, keep, effects),
            Input::Transfer(to) => effects.transfer = Some(self.begin_transfer(now, to, effects)),
        }
        self.flush_to_disk(effects);
        self.refresh_quorum_ack();
        self.deadline = self.find_deadline();
    }

    /// When the node wants `Input::Tick`; `None` while it waits for nothing.
    pub fn deadline(&self) -> Option<Time> {
        debug_assert_eq!(
            self.deadline,
            self.find_deadline(),
            "{}: must be updated after each change",
            self.id
        );
        self.deadline
    }

    fn find_deadline(&self) -> Option<Time> {
        match &self.role {
            Role::Leader(leader) => {
                let transfer = leader.transfer.map(|transfer| transfer.deadline);
                Some(transfer.map_or(leader.heartbeat_due, |at| at.min(leader.heartbeat_due)))
            }
            _ if self.may_start_election() => Some(self.election.deadline),
            _ => None,
        }
    }

    /// Sets the election timer to run out at `now`; the next `Input::Tick` acts on it. Returns
    /// `false` for a leader and for a server outside its configuration, which have no election
    /// timer.
    pub fn expire_election_timer(&mut self, now: Time) -> bool {
        if matches!(self.role, Role::Leader(_)) || !self.may_start_election() {
            return false;
        }
        self.election.deadline = now;
        self.deadline = self.find_deadline();
        true
    }

    /// Sets the node's timer to run out at `now`: a leader's heartbeat, or the election timer of
    /// any other node.
    pub fn expire_timer(&mut self, now: Time) {
        match &mut self.role {
            Role::Leader(leader) => leader.heartbeat_due = now,
            _ => self.election.deadline = now,
        }
        self.deadline = self.find_deadline();
    }

    /// Starts the election timer again if its host has kept it from running out.
    pub fn restart_overdue_timer(&mut self, now: Time) {
        if self.election.deadline <= now {
            self.reset_election_timer(now);
            self.deadline = self.find_deadline();
        }
    }

    /// The next committed entry that the state machine has not seen. The entry counts as applied
    /// from now on (Figure 2, all servers: commitIndex > lastApplied).
    pub fn apply_next(&mut self) -> Option<(Index, &Entry)> {
        if self.last_applied >= self.commit_index {
            return None;
        }
        let index = Index::after(self.last_applied);
        let entry = self.log.get(index);
        assert!(
            entry.is_some() || !self.can_assert(Invariant::CommittedStays),
            "{}: entry {index} is committed and must be in the log",
            self.id
        );
        if entry.is_some() {
            self.last_applied = Some(index);
        }
        entry.map(|entry| (index, entry))
    }

    fn tick(&mut self, now: Time, effects: &mut Effects) {
        if self.deadline().is_none_or(|deadline| now < deadline) {
            return;
        }
        match &self.role {
            Role::Leader(leader) => {
                let due = leader.heartbeat_due <= now;
                self.abort_late_transfer(now, effects);
                if due {
                    self.heartbeat(now, effects);
                }
            }
            _ => self.on_election_timeout(now, effects),
        }
    }

    fn receive(&mut self, now: Time, envelope: Envelope, effects: &mut Effects) {
        let Envelope { from, term, message, .. } = envelope;
        if term > self.current_term
            && let Some(why) = self.stickiness_refusal(now, ElectionRequest::HigherTerm)
        {
            // The server does not even take over the term (thesis, section 4.2.3).
            match message {
                Message::PreVote { last } => {
                    return self.on_pre_vote(now, from, term, last, effects);
                }
                Message::RequestVote { transfer: false, .. } => {
                    effects.notes.push(Note::RefusedVote { candidate: from, term, why });
                    return;
                }
                _ => {}
            }
        }
        // Figure 2, all servers: a higher term converts to follower (section 5.1).
        if term > self.current_term {
            self.enter_term(term);
            if self.obeys(Rule::StepDown) || !self.is_leader() {
                if self.is_leader() {
                    self.election.restart(now);
                }
                self.become_follower(None, StepDown::HigherTerm { from }, effects);
            }
        }
        match message {
            Message::PreVote { last } => self.on_pre_vote(now, from, term, last, effects),
            Message::PreVoteResponse { vote_granted } => {
                if term == self.current_term {
                    self.on_pre_vote_response(now, from, vote_granted, effects);
                }
            }
            Message::RequestVote { last, transfer } => {
                self.on_request_vote(now, from, term, (last, transfer), effects);
            }
            Message::RequestVoteResponse { vote_granted } => {
                if term == self.current_term {
                    self.on_vote(now, from, vote_granted, effects);
                }
            }
            Message::AppendEntries { prev, entries, leader_commit, round } => {
                let append = AppendEntriesArgs { prev, entries, leader_commit, round };
                self.on_append_entries(now, from, term, append, effects);
            }
            Message::AppendEntriesResponse { result, round } => {
                if term == self.current_term {
                    self.on_append_response(now, from, result, round, effects);
                }
            }
            Message::InstallSnapshot { about, offset, part, done, round } => {
                if term < self.current_term {
                    self.answer_old_leader(from, round, effects);
                    return;
                }
                let install = InstallSnapshotArgs { about, offset, part, done, round };
                self.on_install_snapshot(now, from, install, effects);
            }
            Message::InstallSnapshotResponse { last, received, installed, round } => {
                if term == self.current_term {
                    let answer = (last, received, installed, round);
                    self.on_snapshot_response(now, from, answer, effects);
                }
            }
            Message::TimeoutNow => {
                if term == self.current_term {
                    self.on_timeout_now(now, effects);
                }
            }
        }
    }

    /// Whether the rule is in force.
    fn obeys(&self, rule: Rule) -> bool {
        self.settings.rules.on(rule)
    }

    /// Whether the invariant can be asserted: none of its assumptions was ever broken.
    fn can_assert(&self, invariant: Invariant) -> bool {
        self.settings.lapses.preserves(invariant)
    }

    /// Moves on to a later term, in which no vote is cast yet.
    fn enter_term(&mut self, term: Term) {
        assert!(term > self.current_term, "{}: terms only grow", self.id);
        self.current_term = term;
        self.voted_for = None;
        self.incoming = None;
        self.disk.hard_state_changed();
        self.disk.forget_promises();
    }

    /// Becomes a follower of `leader`. A former leader fails its pending reads.
    fn become_follower(&mut self, leader: Option<NodeId>, why: StepDown, effects: &mut Effects) {
        let before = std::mem::replace(&mut self.role, Role::Follower { leader });
        let led = match before {
            Role::Follower { .. } => return,
            Role::Candidate(_) => false,
            Role::Leader(old) => {
                let fail = |id| ReadAnswer::NotLeader { id, leader };
                effects.reads.extend(old.into_reads().map(fail));
                true
            }
        };
        effects.notes.push(Note::SteppedDown { led, term: self.current_term, why });
    }

    fn reset_election_timer(&mut self, now: Time) {
        let Settings { election_timeout_min: min, election_timeout_max: max, .. } = self.settings;
        let max = if self.obeys(Rule::RandomTimeouts) { max.max(min) } else { min };
        let timeout = self.rng.range(min.as_micros()..=max.as_micros());
        let deadline = now + Duration::from_micros(timeout);
        self.election = ElectionTimer { set_at: now, deadline };
    }

    fn envelope(&self, to: NodeId, message: Message) -> Envelope {
        Envelope { from: self.id, to, term: self.current_term, message }
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: self.leader() }
    }
}

/// Accessors.
impl Node {
    pub fn id(&self) -> NodeId {
        self.id
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Changes its timing and limits. A running timer runs on as it was set.
    pub fn set_settings(&mut self, settings: Settings) {
        self.settings = settings;
        if let Role::Leader(leader) = &mut self.role {
            leader.answered = None;
        }
        self.refresh_quorum_ack();
        self.deadline = self.find_deadline();
    }

    /// Shares the log's memory with equal logs; see [`Log::share`].
    pub fn share_log(&mut self, known: &mut SharedEntries) {
        self.log.share(known);
    }

    pub fn role(&self) -> &Role {
        &self.role
    }

    /// The leader it knows of; itself, if it leads.
    pub fn leader(&self) -> Option<NodeId> {
        match self.role {
            Role::Follower { leader } => leader,
            Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.id),
        }
    }

    /// Whether it leads its term.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Whether the node may be waiting for others: a candidate for votes, or a leader for the
    /// replication of its last entries or the next step of a membership change.
    pub fn may_wait_for_others(&self) -> bool {
        match &self.role {
            Role::Follower { .. } => false,
            Role::Candidate(_) => true,
            Role::Leader(_) => {
                self.commit_index < self.log.last_index() || !self.goals().is_empty()
            }
        }
    }

    /// The latest term it has seen.
    pub fn current_term(&self) -> Term {
        self.current_term
    }

    pub fn voted_for(&self) -> Option<NodeId> {
        self.voted_for
    }

    pub fn log(&self) -> &Log {
        &self.log
    }

    /// The last entry it knows to be committed.
    pub fn commit_index(&self) -> Option<Index> {
        self.commit_index
    }

    /// The last entry that was given to the state machine.
    pub fn last_applied(&self) -> Option<Index> {
        self.last_applied
    }

    /// The configuration in force: the latest in its log, committed or not.
    pub fn config(&self) -> &Config {
        self.configs.current()
    }

    /// When its election timer was set, and when it runs out; `None` where it has none.
    pub fn election_timer(&self) -> Option<(Time, Time)> {
        let running = !self.is_leader() && self.may_start_election();
        running.then_some((self.election.set_at, self.election.deadline))
    }
}
