//! A Raft message between the nodes of a real cluster, and how the app displays it. Messages from
//! every system are stored with the Raft-related fields of etcd's `raftpb.Message`.

use kvorum_playground::view::Shape;
use serde::{Deserialize, Serialize};

/// The contents of a message. Unused fields keep their default values and aren't serialized.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RaftMessage {
    /// The type of message.
    pub kind: Kind,
    /// Usually the sender's current term. Pre-vote requests and granted pre-votes carry the term of
    /// the proposed election instead.
    #[serde(skip_serializing_if = "is_zero")]
    pub term: u64,
    /// The term of the entry at `index`.
    #[serde(skip_serializing_if = "is_zero")]
    pub log_term: u64,
    /// A log index whose meaning depends on `kind`. In `App`, it identifies the entry just before
    /// the new ones, and in a successful `AppResp`, the last entry that the two nodes share. In a
    /// vote request, it identifies the candidate's last entry, and in `Snap`, the last entry that
    /// the snapshot covers.
    #[serde(skip_serializing_if = "is_zero")]
    pub index: u64,
    /// The log entries that the message carries.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<Entry>,
    /// The commit index that the leader is announcing to the follower.
    #[serde(skip_serializing_if = "is_zero")]
    pub commit: u64,
    /// Whether the sender rejected the request or denied the vote.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reject: bool,
    /// When a follower rejects an append, this is the index of its last entry that might match the
    /// leader's log.
    #[serde(skip_serializing_if = "is_zero")]
    pub reject_hint: u64,
    /// Whether the leader asked the candidate to start this election.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub transfer: bool,
    /// The name that the sending program uses for this type of message.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The JSON that the program sent, truncated if it's long.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub json: String,
}

/// A log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The term in which the entry was created.
    pub term: u64,
    /// The entry's position in the log.
    pub index: u64,
    /// A short description of the entry, such as `set color blue` or `add a voter`. A no-op entry
    /// is described as `empty`.
    pub what: String,
}

impl Entry {
    /// Creates an entry, truncating its description if it's long.
    pub fn new(term: u64, index: u64, what: String) -> Self {
        Self { term, index, what: truncate_entry_text(what) }
    }

    /// Whether this is a leader's no-op entry. The trace format records that only in `what`.
    pub(crate) fn is_noop(&self) -> bool {
        self.what == NOOP_TEXT
    }

    /// Describes the entry for display in the app.
    pub(crate) fn display_text(&self) -> &str {
        if self.is_noop() { "no-op" } else { &self.what }
    }
}

/// The length limit for an entry's description.
const MAX_ENTRY_CHARS: usize = 120;

/// Truncates `text` to the length limit for an entry's description.
pub(crate) fn truncate_entry_text(mut text: String) -> String {
    if let Some((byte_offset, _)) = text.char_indices().nth(MAX_ENTRY_CHARS) {
        text.truncate(byte_offset);
    }
    text
}

/// How a trace describes the no-op entry that a leader appends at the start of its term.
pub(crate) const NOOP_TEXT: &str = "empty";

/// The label of the displayed field that gives etcd's name for a message.
pub(crate) const ETCD_NAME_FIELD: &str = "in etcd";

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The type of a message. The variants use etcd's names without the `Msg` prefix.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// A follower forwards a client's proposal to the leader.
    Prop,
    /// The leader asks a follower to append entries to its log (`AppendEntries`).
    App,
    /// A follower accepts or rejects an `App` message.
    AppResp,
    /// A candidate requests a vote (`RequestVote`).
    Vote,
    /// A node grants or denies a vote.
    VoteResp,
    /// The leader sends a snapshot to a follower (`InstallSnapshot`).
    Snap,
    /// The leader tells a follower that it's still running.
    Heartbeat,
    /// A follower acknowledges a heartbeat.
    HeartbeatResp,
    /// A node asks the leader to transfer leadership.
    TransferLeader,
    /// The leader tells its chosen successor to start an election immediately.
    TimeoutNow,
    /// A follower asks the leader how much of the log it needs to apply before it can serve a read.
    ReadIndex,
    /// The leader responds to `ReadIndex` with the index that the follower must wait for.
    ReadIndexResp,
    /// Before starting an election, a node asks whether the recipient would vote for it.
    PreVote,
    /// A node grants or denies a pre-vote.
    PreVoteResp,
    /// Any other message.
    #[default]
    Other,
}

impl Kind {
    /// The name that the Raft paper uses for this type of message, or else the customary one.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Prop => "proposal",
            Self::App | Self::Heartbeat => "AppendEntries",
            Self::AppResp | Self::HeartbeatResp => "AppendEntriesResponse",
            Self::Vote => "RequestVote",
            Self::VoteResp => "RequestVoteResponse",
            Self::PreVote => "PreVote",
            Self::PreVoteResp => "PreVoteResponse",
            Self::Snap => "InstallSnapshot",
            Self::TransferLeader => "TransferLeader",
            Self::TimeoutNow => "TimeoutNow",
            Self::ReadIndex => "ReadIndex",
            Self::ReadIndexResp => "ReadIndexResponse",
            Self::Other => "message",
        }
    }

    /// The name that etcd's source code uses for this type of message, such as `MsgAppResp`.
    fn name_in_etcd(self) -> String {
        if self == Self::Other { "another".to_string() } else { format!("Msg{self:?}") }
    }

    /// Whether only a leader sends this type of message.
    pub(crate) const fn is_leader_only(self) -> bool {
        matches!(self, Self::App | Self::Heartbeat | Self::Snap | Self::TimeoutNow)
    }
}

impl RaftMessage {
    /// Returns the sender's current term, if the message reveals it.
    pub(crate) fn term_of_sender(&self) -> Option<u64> {
        let term = match self.kind {
            // The request carries the term of the proposed election, which is the next one.
            Kind::PreVote => self.term.saturating_sub(1),
            // A granted pre-vote repeats the proposed term, whatever the voter's own term is.
            Kind::PreVoteResp if !self.reject => return None,
            // These belong to requests that are forwarded to the leader, which carry no term.
            Kind::Prop | Kind::ReadIndex | Kind::ReadIndexResp | Kind::TransferLeader => {
                return None;
            }
            _ => self.term,
        };
        if term > 0 { Some(term) } else { None }
    }

    /// The shape that represents this message in the cluster view.
    pub fn shape(&self) -> Shape {
        match self.kind {
            Kind::App if !self.entries.is_empty() => Shape::Append,
            Kind::App | Kind::Heartbeat => Shape::Heartbeat,
            Kind::AppResp if self.reject => Shape::AppendRefused,
            Kind::AppResp | Kind::HeartbeatResp => Shape::AppendOk,
            Kind::Vote | Kind::PreVote => Shape::VoteRequest,
            Kind::VoteResp | Kind::PreVoteResp if self.reject => Shape::VoteRefused,
            Kind::VoteResp | Kind::PreVoteResp => Shape::VoteGranted,
            Kind::Snap => Shape::Snapshot,
            Kind::TimeoutNow | Kind::TransferLeader => Shape::Handover,
            Kind::Prop | Kind::ReadIndex => Shape::Request,
            Kind::Other if !self.json.is_empty() || !self.name.is_empty() => Shape::Message,
            Kind::ReadIndexResp | Kind::Other => Shape::Answer,
        }
    }

    /// Lists the message's fields for display, using the Raft paper's names where it has them.
    pub fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = vec![(ETCD_NAME_FIELD, self.kind.name_in_etcd())];

        // etcd reuses `index` and `log_term` for different purposes.
        let (index_name, log_term_name) = match self.kind {
            Kind::App | Kind::Snap => ("prev_log_index", "prev_log_term"),
            Kind::Vote | Kind::PreVote => ("last_log_index", "last_log_term"),
            Kind::AppResp if self.reject => ("prev_log_index", "log_term"),
            Kind::AppResp => ("match_index", "log_term"),
            _ => ("index", "log_term"),
        };
        let mut push_if_nonzero = |name, number: u64| {
            if number > 0 {
                fields.push((name, number.to_string()));
            }
        };
        push_if_nonzero("term", self.term);
        push_if_nonzero(index_name, self.index);
        push_if_nonzero(log_term_name, self.log_term);
        push_if_nonzero("leader_commit", self.commit);
        push_if_nonzero("last_entry", self.reject_hint);

        match self.kind {
            Kind::AppResp => fields.push(("success", (!self.reject).to_string())),
            Kind::VoteResp | Kind::PreVoteResp => {
                fields.push(("vote_granted", (!self.reject).to_string()));
            }
            _ => {}
        }

        if !self.entries.is_empty() {
            let describe = |entry: &Entry| format!("{}: {}", entry.index, entry.display_text());
            let entries: Vec<String> = self.entries.iter().map(describe).collect();
            fields.push(("entries", entries.join(", ")));
        }
        fields
    }
}
