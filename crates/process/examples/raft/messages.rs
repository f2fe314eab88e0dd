//! The bodies of messages.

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

/// An entry of the log. A no-op entry has no command.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) command: Option<Command>,
}

/// The client that waits for an answer, the `msg_id` of its request, and the node that it has
/// asked.
#[derive(Deserialize, Serialize)]
pub(crate) struct Requester {
    pub(crate) client: String,
    pub(crate) id: u64,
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
    AppendEntries(Append),
    AppendEntriesRes(Appended),
    /// A follower passes a request on to the leader.
    Forward {
        asker: Requester,
        command: Command,
    },
    /// The leader's answer to a forwarded request.
    Relay {
        asker: Requester,
        result: Value,
    },
}

#[derive(Deserialize, Serialize)]
pub(crate) struct Append {
    pub(crate) term: u64,
    pub(crate) prev_log_index: usize,
    pub(crate) prev_log_term: u64,
    pub(crate) entries: Vec<Entry>,
    pub(crate) leader_commit: usize,
}

#[derive(Default, Deserialize, Serialize)]
pub(crate) struct Appended {
    pub(crate) term: u64,
    pub(crate) success: bool,
    /// After a success, the last entry that both nodes have.
    pub(crate) match_index: usize,
    /// After a conflict, the entry from which the leader should try again.
    pub(crate) conflict_index: Option<usize>,
}

impl Body {
    /// The sender's term.
    pub(crate) fn term(&self) -> Option<u64> {
        match self {
            Self::RequestVote { term, .. }
            | Self::RequestVoteRes { term, .. }
            | Self::AppendEntries(Append { term, .. })
            | Self::AppendEntriesRes(Appended { term, .. }) => Some(*term),
            Self::Forward { .. } | Self::Relay { .. } => None,
        }
    }
}
