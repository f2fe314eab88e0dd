//! The messages that nodes exchange, including the RPCs in Figures 2 and 13 of the paper.
//!
//! Each RPC is split into a request and a response, because the network can lose either one. The
//! arguments that all RPCs share are in the [`Envelope`]. This table maps the paper's names to
//! ours:
//!
//! | In the paper | Here |
//! |---|---|
//! | `term` | [`Envelope::term`] |
//! | `candidateId`, `leaderId` | [`Envelope::from`] |
//! | `lastLogIndex`, `lastLogTerm` | `last` in [`Message::RequestVote`] |
//! | `prevLogIndex`, `prevLogTerm` | `prev` in [`Message::AppendEntries`] |
//! | `success` | [`AppendResult`] |
//! | `lastIncludedIndex`, `lastIncludedTerm` | [`SnapshotInfo::last`] |

use std::fmt;

use kvorum_determinism::digest::{Digest, Digester};

use super::config::Config;
use super::data::Data;
use super::ids::{Index, NodeId, Position, Term};

/// Returns the number of entries up to and including `index`, which is 0 for `None`. Use this for
/// arithmetic, but keep storing indexes as `Option<Index>`.
pub fn count(index: Option<Index>) -> u64 {
    index.map_or(0, Index::get)
}

/// The content of a log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Payload {
    /// The empty entry that a leader appends at the start of its term. Committing it also commits
    /// any entries left over from earlier terms (paper, section 8).
    Noop,
    /// A command for the state machine.
    Command(Data),
    /// A new configuration, which takes effect as soon as it's appended (paper, section 6).
    Config(Config),
}

/// A log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The term of the leader that created the entry.
    pub term: Term,
    pub payload: Payload,
}

impl Entry {
    /// Adds the entry's term and payload to a digest.
    pub fn digest_into(&self, digester: &mut Digester) {
        // The tags distinguish a no-op from a command. Changing them would break old recordings.
        const NOOP_TAG: u64 = 0;
        const COMMAND_TAG: u64 = 1;

        digester.number(self.term.0);
        match &self.payload {
            Payload::Noop => {
                digester.number(NOOP_TAG);
            }
            Payload::Command(data) => {
                digester.number(COMMAND_TAG).bytes(data.as_bytes());
            }
            Payload::Config(config) => config.digest_into(digester),
        }
    }
}

/// A message together with its sender, its recipient, and the sender's term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    pub from: NodeId,
    pub to: NodeId,
    /// The sender's `current_term`. Comparing terms is how nodes detect stale leaders and
    /// candidates (paper, section 5.1).
    pub term: Term,
    pub message: Message,
}

/// A request or response from the paper, or from one of the extensions in the thesis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Asks whether the recipient would vote for the sender in the next term (thesis, section 9.6).
    PreVote {
        /// The sender's last log entry.
        last: Option<Position>,
    },
    /// Responds to a PreVote. Unlike a vote, this isn't binding, so it doesn't wait for the disk.
    PreVoteResponse {
        vote_granted: bool,
    },
    /// Asks for the recipient's vote in the sender's term (paper, section 5.2).
    RequestVote {
        /// The candidate's last log entry. A voter whose own log is more up-to-date denies the
        /// vote, because the candidate could be missing committed entries (paper, section 5.4.1).
        last: Option<Position>,
        /// Whether the leader requested this election. If so, nodes may vote even though they've
        /// recently heard from that leader (thesis, sections 3.10 and 4.2.3).
        transfer: bool,
    },
    RequestVoteResponse {
        vote_granted: bool,
    },
    /// Replicates log entries (paper, section 5.3). With no entries, it serves as a heartbeat.
    AppendEntries {
        /// The entry just before `entries`. The follower rejects the request unless it has this
        /// entry too.
        prev: Option<Position>,
        entries: Vec<Entry>,
        /// The leader's `commit_index`.
        leader_commit: Option<Index>,
        /// The leader's current heartbeat round. The response echoes it so that the leader can tell
        /// which reads the response helps to confirm (thesis, section 6.4).
        round: u64,
    },
    AppendEntriesResponse {
        result: AppendResult,
        round: u64,
    },
    /// Sends one chunk of a snapshot to a follower that needs entries that the leader has compacted
    /// (paper, section 7 and Figure 13).
    InstallSnapshot {
        /// The snapshot's last entry, configuration, and checksum.
        about: SnapshotInfo,
        /// The byte offset of this chunk within the snapshot.
        offset: u64,
        part: Data,
        /// Whether this is the last chunk.
        done: bool,
        round: u64,
    },
    /// Reports the follower's progress on the snapshot that ends at `last`.
    InstallSnapshotResponse {
        last: Position,
        /// The number of bytes that the follower has buffered, and so the offset that it needs
        /// next.
        received: u64,
        /// Whether the follower has everything that the snapshot covers on disk.
        installed: bool,
        round: u64,
    },
    /// Asks the recipient to start an election immediately (thesis, section 3.10).
    TimeoutNow,
}

/// A snapshot's metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotInfo {
    /// The last entry that the snapshot covers.
    pub last: Position,
    /// The configuration as of `last`. It's needed because compaction drops configuration entries.
    pub config: Config,
    /// The checksum of the snapshot's bytes. A snapshot that's carried over from an earlier run
    /// isn't encoded until it's sent, and it has only a placeholder here until then.
    pub checksum: Digest,
}

/// A copy of the state machine that replaces the log up to some entry (paper, section 7).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    pub about: SnapshotInfo,
    /// The state machine's contents, which Raft never interprets.
    pub data: Data,
}

impl Snapshot {
    /// Creates a snapshot that covers the log up to and including `last`.
    pub fn new(last: Position, config: Config, data: Data) -> Self {
        // Computing a checksum would force deferred data to be encoded, so wait until it's sent.
        let checksum =
            if data.is_deferred() { Digest::default() } else { Digest::of(data.as_bytes()) };
        Self { about: SnapshotInfo { last, config, checksum }, data }
    }

    /// Whether the snapshot's bytes match its checksum. A snapshot whose encoding was deferred
    /// always passes, because it has never left memory.
    pub fn is_whole(&self) -> bool {
        self.data.is_deferred() || Digest::of(self.data.as_bytes()) == self.about.checksum
    }

    /// Returns a copy to send to a follower. A deferred snapshot has no checksum yet, so this
    /// computes one. Otherwise, the follower would reject the snapshot as corrupt.
    pub(crate) fn with_checksum(&self) -> Self {
        let mut copy = self.clone();
        if self.data.is_deferred() {
            copy.about.checksum = Digest::of(self.data.as_bytes());
        }
        copy
    }
}

/// A follower's response to AppendEntries. Apart from the term, the paper returns only `success`,
/// but a leader with several requests in flight also needs to know which entries the response
/// refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppendResult {
    /// The follower's log matches the leader's up to `match_index`, and those entries are on disk.
    Matched { match_index: Option<Index> },
    /// The consistency check failed. The hints let the leader back up by a whole term instead of
    /// one entry at a time (paper, section 5.3).
    Conflict {
        /// The index of the request's `prev` entry.
        rejected: Index,
        /// The term of the follower's entry at that index, or `None` if its log is too short.
        conflict_term: Option<Term>,
        /// The first index of `conflict_term`. If the log is too short, it's the index just past
        /// the end.
        first: Index,
    },
    /// The request came from an earlier term (Figure 2, AppendEntries, step 1). The newer term in
    /// the response makes the old leader step down. If that node has since become the leader of the
    /// newer term, it ignores the response.
    Outdated,
}

/// A message's type without its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageKind {
    PreVote,
    PreVoteResponse,
    RequestVote,
    RequestVoteResponse,
    AppendEntries,
    AppendEntriesResponse,
    InstallSnapshot,
    InstallSnapshotResponse,
    TimeoutNow,
}

impl MessageKind {
    pub const ALL: [Self; 9] = [
        Self::PreVote,
        Self::PreVoteResponse,
        Self::RequestVote,
        Self::RequestVoteResponse,
        Self::AppendEntries,
        Self::AppendEntriesResponse,
        Self::InstallSnapshot,
        Self::InstallSnapshotResponse,
        Self::TimeoutNow,
    ];

    /// Returns the message's name as it's written in scripts, which follows the paper.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PreVote => "PreVote",
            Self::PreVoteResponse => "PreVoteResponse",
            Self::RequestVote => "RequestVote",
            Self::RequestVoteResponse => "RequestVoteResponse",
            Self::AppendEntries => "AppendEntries",
            Self::AppendEntriesResponse => "AppendEntriesResponse",
            Self::InstallSnapshot => "InstallSnapshot",
            Self::InstallSnapshotResponse => "InstallSnapshotResponse",
            Self::TimeoutNow => "TimeoutNow",
        }
    }
}

impl Message {
    pub const fn kind(&self) -> MessageKind {
        match self {
            Self::PreVote { .. } => MessageKind::PreVote,
            Self::PreVoteResponse { .. } => MessageKind::PreVoteResponse,
            Self::RequestVote { .. } => MessageKind::RequestVote,
            Self::RequestVoteResponse { .. } => MessageKind::RequestVoteResponse,
            Self::AppendEntries { .. } => MessageKind::AppendEntries,
            Self::AppendEntriesResponse { .. } => MessageKind::AppendEntriesResponse,
            Self::InstallSnapshot { .. } => MessageKind::InstallSnapshot,
            Self::InstallSnapshotResponse { .. } => MessageKind::InstallSnapshotResponse,
            Self::TimeoutNow => MessageKind::TimeoutNow,
        }
    }
}

impl fmt::Display for MessageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
