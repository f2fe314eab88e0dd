//! The view of one node: its role, its log, and what it knows of the others.

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{Config, NodeId, Payload};
use kvorum_sim::cluster::{Blockage, DiskState, Status, what};
use kvorum_sim::program::ProgramValue;

use super::program::entry_words;
use super::{Part, Parts, ProcessView, ProgramView, StoreHead, cut};

/// The role of a node, as the page names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleView {
    Follower,
    /// Asks in a pre-vote whether it could win an election, without starting a new term.
    PreCandidate,
    Candidate,
    Leader,
    /// Believes that it is the leader, but can commit nothing: another node leads a later term.
    OldLeader,
    /// Receives the log and has no vote.
    Learner,
    /// Runs, but is not a member of the configuration that it knows.
    Joining,
    /// In an observed cluster: no observation has revealed the role yet.
    Unknown,
    /// Runs a program that has no roles.
    Running,
}

/// `Leader`, `Old leader`, as a card shows it.
impl fmt::Display for RoleView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Leader => "Leader",
            Self::OldLeader => "Old leader",
            Self::PreCandidate => "Pre-vote",
            Self::Candidate => "Candidate",
            Self::Follower => "Follower",
            Self::Learner => "Learner",
            Self::Joining => "Joining",
            Self::Unknown => "Unknown",
            Self::Running => "Running",
        })
    }
}

/// The card of a node. This type is released and can't grow, so new data travels beside it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    pub id: NodeId,
    pub status: Status,
    /// `None` while the node is down: the disk stores no role.
    pub role: Option<RoleView>,
    /// Whether it has no vote in the cluster's configuration, also while it is down.
    pub is_learner: bool,
    pub term: u64,
    pub voted_for: Option<NodeId>,
    /// For a candidate: the votes it has and the votes it needs.
    pub votes: Option<(usize, usize)>,
    /// Whether the current term and vote are on disk.
    pub settled: bool,
    /// The leader that this node knows of.
    pub leader: Option<NodeId>,
    /// The last entries of its log, oldest first.
    pub log: Vec<EntryView>,
    /// The index of its last entry, even if a snapshot has replaced that.
    pub log_len: u64,
    /// 0 while a simulated node is down; [`EntryView::safety`] still tells what is committed.
    pub commit_index: u64,
    pub last_applied: u64,
    /// The last entry in its latest snapshot, 0 for none; the log may keep some of what is in it.
    pub snapshot: u64,
    /// The snapshot that is being received: the index of its last entry, and the bytes received so
    /// far.
    pub incoming: Option<(u64, u64)>,
    /// The configuration in force on this node, if it has one.
    pub config: Option<Config>,
    /// For a leader: its progress for each other member.
    pub followers: Vec<FollowerView>,
    /// For a leader: when its lease ends, in true time.
    pub lease_end: Option<Time>,
    /// For a leader: the node it transfers leadership to.
    pub transfer: Option<NodeId>,
    /// The number of client sessions in its store.
    pub sessions: usize,
    /// The error of its clock in words; empty for an exact clock.
    pub clock: String,
    /// The rate of its clock, in millionths of the true rate.
    pub clock_rate: u32,
    /// The processing time of each input.
    pub cpu: Duration,
    /// The digest of its store, four hexadecimal digits; `None` while it is down.
    pub digest: Option<String>,
    /// The first entries of its store, in the order of keys; `store_len` counts all.
    pub store: StoreHead,
    pub store_len: usize,
    /// The number of messages that wait while it is paused.
    pub waiting: usize,
    /// The latency of an fsync.
    pub fsync: Duration,
    /// The state of its disk.
    pub disk: DiskState,
    /// The reason why the node waits, if it does.
    pub blocked: Option<Blockage>,
    /// The memory of its program, if it runs one.
    pub memory: Option<ProgramValue>,
    /// Why its program has ended by itself, or why a real node does not answer.
    pub failure: Option<String>,
    /// `None` for a node that runs Kvorum's own Raft.
    pub program: Option<ProgramView>,
    /// `None` for a simulated node.
    pub process: Option<Arc<ProcessView>>,
}

impl NodeView {
    /// The parts that the node has. The fields for the other parts mean nothing.
    pub fn parts(&self) -> Parts {
        let of_program = self.program.as_ref().map(|program| program.parts);
        of_program.or(self.process.as_ref().map(|process| process.parts)).unwrap_or(Parts::ALL)
    }

    pub fn has(&self, part: Part) -> bool {
        self.parts().has(part)
    }

    /// A view with only an id and a status.
    pub fn blank(id: NodeId, status: Status) -> Self {
        Self {
            id,
            status,
            role: None,
            is_learner: false,
            term: 0,
            voted_for: None,
            votes: None,
            settled: true,
            leader: None,
            log: Vec::new(),
            log_len: 0,
            commit_index: 0,
            last_applied: 0,
            snapshot: 0,
            incoming: None,
            config: None,
            followers: Vec::new(),
            lease_end: None,
            transfer: None,
            sessions: 0,
            clock: String::new(),
            clock_rate: 1_000_000,
            cpu: Duration::ZERO,
            digest: None,
            store: StoreHead::default(),
            store_len: 0,
            waiting: 0,
            fsync: Duration::ZERO,
            disk: DiskState::Good,
            blocked: None,
            memory: None,
            failure: None,
            program: None,
            process: None,
        }
    }
}

/// A leader's progress for another member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowerView {
    pub id: NodeId,
    /// The index of the last entry it is known to have, 0 for none.
    pub match_index: u64,
    /// The index of the next entry to send.
    pub next_index: u64,
    /// How the leader replicates to it.
    pub pace: ProgressStateView,
}

/// How a leader replicates to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProgressStateView {
    /// The leader searches for the index up to which the logs agree.
    Probing,
    /// The leader sends entries without waiting for responses.
    Streaming,
    /// The leader sends a snapshot, of which `bytes` have arrived.
    Snapshot { bytes: u64 },
}

/// How safe an entry is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safety {
    /// Only in this node's memory.
    InMemory,
    /// On this node's disk.
    OnDisk,
    /// A real process has it; whether it is on disk is unknown.
    Seen,
    /// This node knows it to be committed, or knew it before it went down.
    Committed,
}

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryView {
    pub index: u64,
    pub term: u64,
    pub safety: Safety,
    pub what: EntryText,
}

/// The content of an entry: `set color blue`, `empty`, `members n1 n2 n3`. It is formatted only
/// when it is displayed, since most entries of a log never are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryText {
    Payload(Payload),
    /// The text that was read from the wire of an observed cluster.
    Told(Arc<str>),
    /// An element of a program's `log`.
    Program(ProgramValue),
}

impl fmt::Display for EntryText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Payload(payload) => f.write_str(&cut(what(payload))),
            Self::Program(entry) => f.write_str(&entry_words(entry)),
            Self::Told(text) => f.write_str(&cut(text.to_string())),
        }
    }
}
