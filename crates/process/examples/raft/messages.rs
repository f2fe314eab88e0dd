//! Defines the messages that nodes receive from clients and send to each other.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A client's request.
#[derive(Clone, Deserialize, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum Command {
    Read { key: Value },
    Write { key: Value, value: Value },
    Cas { key: Value, from: Value, to: Value },
}

/// A log entry. A no-op entry has no command.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) command: Option<Command>,
}

/// Identifies the client request that a response belongs to.
#[derive(Deserialize, Serialize)]
pub(crate) struct Requester {
    pub(crate) client: String,
    /// The request's `msg_id`.
    pub(crate) id: u64,
    /// The node that the client sent the request to.
    pub(crate) via: String,
}

/// A message between nodes.
#[derive(Deserialize, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum Body {
    RequestVote {
        term: u64,
        last_log_index: usize,
        last_log_term: u64,
    },
    RequestVoteRes {
        term: u64,
        vote_granted: bool,
    },
    AppendEntries(AppendRequest),
    AppendEntriesRes(AppendResponse),
    /// A client's request that a follower is forwarding to the leader.
    Forward {
        asker: Requester,
        command: Command,
    },
    /// The leader's response to a forwarded request.
    Relay {
        asker: Requester,
        result: Value,
    },
}

#[derive(Deserialize, Serialize)]
pub(crate) struct AppendRequest {
    pub(crate) term: u64,
    pub(crate) prev_log_index: usize,
    pub(crate) prev_log_term: u64,
    pub(crate) entries: Vec<Entry>,
    pub(crate) leader_commit: usize,
}

#[derive(Default, Deserialize, Serialize)]
pub(crate) struct AppendResponse {
    pub(crate) term: u64,
    pub(crate) success: bool,
    /// After a success, the index of the last entry that both nodes are known to have.
    pub(crate) match_index: usize,
    /// After a conflict, the index from which the leader should try again.
    pub(crate) conflict_index: Option<usize>,
}

impl Body {
    /// Returns the sender's term, which only Raft's own RPCs include.
    pub(crate) fn term(&self) -> Option<u64> {
        match self {
            Self::RequestVote { term, .. }
            | Self::RequestVoteRes { term, .. }
            | Self::AppendEntries(AppendRequest { term, .. })
            | Self::AppendEntriesRes(AppendResponse { term, .. }) => Some(*term),
            Self::Forward { .. } | Self::Relay { .. } => None,
        }
    }
}
