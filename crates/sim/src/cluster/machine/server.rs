//! A machine of the cluster: a disk, and on it a process that runs a [`Node`] and a [`Store`], or a
//! program.

use std::collections::VecDeque;
use std::fmt;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::layout::StateLayout;
use kvorum_program::{Failure, ProgramValue, Source};
use kvorum_raft::store::{ClientId, Key, Store};
use kvorum_raft::{Change, Config, Index, Node, NodeId, SharedEntries, Term, Ticket};

use super::clock::Clock;
use super::disk::Disk;
use super::hosted::ProgramProcess;
use super::raft_fields::RaftFields;
use crate::cluster::environment::Environment;
use crate::cluster::event::Event;
use crate::cluster::{BlockedOn, Flight, Hold, Postponement, RequestId};

/// A machine.
#[derive(Clone, Debug)]
pub struct Server {
    pub(in crate::cluster) id: NodeId,
    /// The founding configuration; empty for a node that was added later.
    pub(in crate::cluster) initial: Config,
    pub(in crate::cluster) disk: Disk,
    pub(in crate::cluster) clock: Clock,
    /// The processing time for each input.
    pub(in crate::cluster) cpu: Duration,
    /// When the processor will have handled all queued inputs.
    pub(in crate::cluster) busy_until: Time,
    pub(in crate::cluster) process: Option<Process>,
    /// The program that it runs instead of the built-in Raft.
    pub(in crate::cluster) program: Option<Source>,
    /// The running program. At most one of `process` and `hosted` is set.
    pub(in crate::cluster) hosted: Option<Box<ProgramProcess>>,
    /// Why its program failed.
    pub(in crate::cluster) failure: Option<Failure>,
    pub(in crate::cluster) paused: bool,
    pub(in crate::cluster) hold: Hold,
    /// The deadline of the held timer that the user has released.
    pub(in crate::cluster) released_timer: Option<Time>,
    /// The inputs that a paused or slow process has not handled yet.
    pub(in crate::cluster) inbox: VecDeque<InboxItem>,
    /// The commit index of the last process, capped by the log on disk. Only used to display a node
    /// that is down.
    pub(in crate::cluster) known_committed: Option<Index>,
    /// The reasons for waiting that the event log has reported since the node last waited for
    /// nothing.
    pub(in crate::cluster) reported_blockages: Vec<BlockedOn>,
    /// Counts the starts, so that nothing from before a crash reaches the process after it.
    pub(in crate::cluster) incarnation: u32,
}

/// A message or disk answer that a paused or slow process has not handled yet.
#[derive(Clone, Debug)]
pub(in crate::cluster) enum InboxItem {
    Mail(Flight),
    Durable(Ticket),
    /// A write was refused.
    Refused,
}

/// The volatile state of a node that runs the built-in Raft, which a crash destroys.
#[derive(Clone, Debug)]
pub(in crate::cluster) struct Process {
    pub(in crate::cluster) node: Node,
    pub(in crate::cluster) store: Store,
    /// Clients that wait for the entry at this index.
    pub(in crate::cluster) proposals: SortedMap<Index, Proposal>,
    /// Clients that wait for a change of which the first step is done.
    pub(in crate::cluster) changing: Vec<Proposal>,
    /// Clients that wait until this server is sure that it still leads.
    pub(in crate::cluster) reads: SortedMap<RequestId, PendingRead>,
}

impl Process {
    /// Why the leader can't accept a membership change yet.
    pub(in crate::cluster) fn change_waits_for(&self) -> Postponement {
        match self.node.pending_config() {
            Some(index) => Postponement::ChangePending(index),
            None if !self.node.has_committed_own_term() => Postponement::NewTerm,
            None => self
                .node
                .awaits_to_catch_up()
                .map_or(Postponement::UnderWay, Postponement::CatchesUp),
        }
    }
}

#[derive(Clone, Debug)]
pub(in crate::cluster) struct Proposal {
    pub(in crate::cluster) term: Term,
    pub(in crate::cluster) asker: Requester,
    /// The change that it is a step of, if it is one.
    pub(in crate::cluster) change: Option<Change>,
}

#[derive(Clone, Debug)]
pub(in crate::cluster) struct PendingRead {
    pub(in crate::cluster) target: ReadTarget,
    pub(in crate::cluster) asker: Requester,
}

/// The answer to give once the server is sure that it leads.
#[derive(Clone, Debug)]
pub(in crate::cluster) enum ReadTarget {
    /// The value of the key.
    Value(Key),
    /// Confirms that a membership change is in effect already.
    NoChange,
}

/// The client and the request to answer.
#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct Requester {
    pub(in crate::cluster) client: ClientId,
    pub(in crate::cluster) id: RequestId,
    pub(in crate::cluster) attempt: u32,
}

/// The state of a machine's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Running,
    Paused,
    Down,
}

/// `running`, `paused`, `down`.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Running => "running",
            Self::Paused => "paused",
            Self::Down => "down",
        })
    }
}

impl Server {
    /// A machine that is switched off, with an empty disk.
    pub(in crate::cluster) fn new(id: NodeId, initial: Config, now: Time) -> Self {
        Self {
            id,
            initial,
            disk: Disk::new(Disk::FSYNC),
            clock: Clock::default(),
            cpu: Duration::ZERO,
            busy_until: now,
            process: None,
            program: None,
            hosted: None,
            failure: None,
            paused: false,
            hold: Hold::Off,
            released_timer: None,
            inbox: VecDeque::new(),
            known_committed: None,
            reported_blockages: Vec::new(),
            incarnation: 0,
        }
    }

    pub fn id(&self) -> NodeId {
        self.id
    }

    pub fn status(&self) -> Status {
        match (self.process.is_some() || self.hosted.is_some(), self.paused) {
            (false, _) => Status::Down,
            (true, true) => Status::Paused,
            (true, false) => Status::Running,
        }
    }

    /// The program that it runs instead of the built-in Raft.
    pub fn program(&self) -> Option<&Source> {
        self.program.as_ref()
    }

    /// Its program's memory; `None` while it is down, or if it runs the built-in Raft.
    pub fn memory(&self) -> Option<&ProgramValue> {
        self.hosted.as_ref()?.memory()
    }

    /// The Raft fields of its program's memory; `None` while it is down, or if it runs the built-in
    /// Raft.
    pub fn shown(&self) -> Option<&RaftFields> {
        self.hosted.as_ref().map(|hosted| &hosted.shown)
    }

    /// Whether its program has its role and its term under other names than the paper's.
    #[inline(never)]
    pub(in crate::cluster) fn has_own_names(&self) -> bool {
        let paper = StateLayout::default();
        self.memory()
            .is_some_and(|memory| paper.role(memory, self.id).zip(paper.term(memory)).is_none())
    }

    /// Why its program failed; cleared at the next start.
    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// Its consensus state; `None` while it is down, or runs a program.
    pub fn node(&self) -> Option<&Node> {
        self.process.as_ref().map(|process| &process.node)
    }

    /// The term in which it leads, if it does.
    pub fn leads(&self) -> Option<Term> {
        match self.shown() {
            Some(shown) => shown.current_term.filter(|_| shown.is_leader()),
            None => self.node().filter(|node| node.is_leader()).map(Node::current_term),
        }
    }

    /// Whether this node's configuration contains `member`; `false` while this node is down.
    pub(in crate::cluster) fn counts_on(&self, member: NodeId) -> bool {
        self.node().is_some_and(|node| node.config().contains(member))
    }

    /// Shares the memory of its logs, volatile and durable, with equal logs.
    pub(in crate::cluster) fn share_logs(&mut self, known: &mut SharedEntries) {
        if let Some(process) = &mut self.process {
            process.node.share_log(known);
        }
        self.disk.share_log(known);
    }

    /// Its state machine; `None` while it is down.
    pub fn store(&self) -> Option<&Store> {
        self.process.as_ref().map(|process| &process.store)
    }

    pub fn disk(&self) -> &Disk {
        &self.disk
    }

    /// The last entry that it knows to be committed; of a machine that is down, the last that it
    /// knew.
    pub fn known_committed(&self) -> Option<Index> {
        match self.shown() {
            Some(shown) => shown.commit_index,
            None => self.node().map_or(self.known_committed, Node::commit_index),
        }
    }

    /// A cheap test for whether to look for a blockage: the disk hangs, or the node was blocked
    /// before.
    pub(in crate::cluster) fn may_be_blocked(&self, now: Time, limit: Duration) -> bool {
        !self.reported_blockages.is_empty() || self.disk.hangs(now, limit)
    }

    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// The processing time for each input.
    pub fn cpu(&self) -> Duration {
        self.cpu
    }

    /// The true time of its next timer, and the node's id; `None` if no timer runs.
    pub(in crate::cluster) fn next_timer(&self) -> Option<(Time, NodeId)> {
        if self.paused {
            return None;
        }
        let deadline = match &self.hosted {
            Some(hosted) => hosted.first_timer()?.0,
            None if self.is_timer_held() => self.clock.steady(self.released_timer?),
            None => self.node()?.deadline()?,
        };
        Some((self.clock.true_time(deadline).max(self.busy_until), self.id))
    }

    /// Whether its timer runs out only by the user's `timeout`.
    pub fn is_timer_held(&self) -> bool {
        match self.hold {
            Hold::Off => false,
            Hold::Elections => self.node().is_some_and(|node| !node.is_leader()),
            Hold::All => self.process.is_some(),
        }
    }

    pub(in crate::cluster) fn set_hold(&mut self, hold: Hold, now: Time) {
        let (was_held, steady) = (self.is_timer_held(), self.clock.steady(now));
        self.hold = hold;
        if was_held && !self.is_timer_held() {
            if let Some(process) = &mut self.process {
                process.node.restart_overdue_timer(steady);
            }
            self.expire_released_timer(now);
        }
    }

    /// Lets the held timer run out: a leader's at once, and an election timer after `delay`.
    /// Returns whether there is one.
    pub(in crate::cluster) fn release_timer(&mut self, now: Time, delay: Duration) -> bool {
        let has_timer = !self.paused && self.node().is_some_and(|node| node.deadline().is_some());
        if has_timer {
            self.released_timer = Some(if self.leads().is_some() { now } else { now + delay });
        }
        has_timer
    }

    /// Passes the user's choice on to the node, whose own deadline may be any time.
    pub(in crate::cluster) fn expire_released_timer(&mut self, now: Time) {
        if let (Some(_), Some(process)) = (self.released_timer.take(), &mut self.process) {
            process.node.expire_timer(self.clock.steady(now));
        }
    }

    /// Whether it is about to send messages, without a further input.
    pub(in crate::cluster) fn is_at_work(&self) -> bool {
        self.released_timer.is_some() || self.disk.is_writing()
    }

    /// When its election timer was set and when it runs out, in true time; `None` where it has
    /// none.
    pub fn election_timer(&self) -> Option<(Time, Time)> {
        let (set_at, deadline) = match &self.hosted {
            Some(hosted) => hosted.election_timer()?,
            None => self.node()?.election_timer()?,
        };
        Some((self.clock.true_time(set_at), self.clock.true_time(deadline)))
    }

    /// Until when it holds a lease, in true time; `None` where it holds none.
    pub fn lease_end(&self) -> Option<Time> {
        self.node()?.lease_end().map(|end| self.clock.true_time(end))
    }

    /// Its own clock's time, if it is free to act at once: it runs, its processor has nothing to
    /// do, and its timer is not held.
    pub fn free_at(&self, now: Time) -> Option<Time> {
        let free =
            self.status() == Status::Running && self.busy_until <= now && self.hold != Hold::All;
        free.then(|| self.clock.steady(now))
    }

    /// The number of the machine's current life. Every start and every crash begins a new one.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// Schedules the end of an fsync that begins now.
    pub(in crate::cluster) fn schedule_fsync(&self, env: &mut Environment) {
        env.queue
            .push(env.now + self.disk.answers_after(), Event::Fsync(self.id, self.incarnation));
    }

    /// Whether inputs go through the inbox, because the process is paused or slow.
    pub(in crate::cluster) fn queues_inputs(&self) -> bool {
        self.paused || self.cpu > Duration::ZERO
    }

    /// Queues an input for a paused or slow process. A slow one handles it after all earlier
    /// inputs.
    pub(in crate::cluster) fn enqueue(&mut self, item: InboxItem, env: &mut Environment) {
        self.inbox.push_back(item);
        if !self.paused {
            self.busy_until = self.busy_until.max(env.now) + self.cpu;
            env.queue.push(self.busy_until, Event::Inbox(self.id, self.incarnation));
        }
    }

    /// Ends a pause, and schedules the inputs that came meanwhile.
    pub(in crate::cluster) fn resume(&mut self, env: &mut Environment) {
        self.paused = false;
        self.busy_until = self.busy_until.max(env.now);
        for _ in 0..self.inbox.len() {
            self.busy_until += self.cpu;
            env.queue.push(self.busy_until, Event::Inbox(self.id, self.incarnation));
        }
    }

    /// Makes the election timer, or a program's earliest timer, expire now. Returns whether there
    /// is one.
    pub(in crate::cluster) fn expire_timer(&mut self, now: Time) -> bool {
        let steady = self.clock.steady(now);
        match (&mut self.process, &mut self.hosted) {
            _ if self.paused => false,
            (Some(process), _) => process.node.expire_election_timer(steady),
            (None, Some(hosted)) => hosted.hurry_timer(steady),
            (None, None) => false,
        }
    }

    /// The first item of the inbox, if it is a message.
    pub(in crate::cluster) fn waiting_mail(&self) -> Option<&Flight> {
        match self.inbox.front()? {
            InboxItem::Mail(flight) => Some(flight),
            InboxItem::Durable(_) | InboxItem::Refused => None,
        }
    }

    /// How many messages wait while it is paused.
    pub fn waiting(&self) -> usize {
        self.inbox.len()
    }
}
