//! The requests of clients, their answers, and the hops in between.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Command, Key, Outcome, Request, Seq, SessionId, Value, Word};
use kvorum_raft::{Change, Index, NodeId, Position, Refusal};

/// The consistency level of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// The read appears to take effect at one instant between its request and its response. It uses
    /// the ReadIndex protocol (thesis, section 6.4).
    #[default]
    Linearizable,
    /// This works like a linearizable read, but the leader relies on its lease instead of checking
    /// with a majority (thesis, section 6.4.1). It's safe as long as clock drift stays within the
    /// configured limit.
    Lease,
    /// The read sees whatever the leader has applied. It may be served by an old leader that
    /// doesn't yet know it has been replaced.
    Leader,
    /// The read sees whatever the node you ask has applied so far, no matter how far behind that
    /// node is.
    Stale,
}

/// An operation that a client asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    Write(Command),
    Read { key: Key, consistency: Consistency },
    Change(Change),
}

impl Operation {
    /// The result of this operation if it times out.
    pub(in crate::cluster) const fn without_answer(&self) -> Answer {
        match self {
            Self::Write(_) | Self::Change(_) => Answer::Unknown,
            Self::Read { .. } => Answer::Unread,
        }
    }

    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Write(command) => Some(command.key()),
            Self::Read { key, .. } => Some(key),
            Self::Change(_) => None,
        }
    }

    /// The key whose history must linearize this operation; `None` for weak reads and membership
    /// changes.
    pub fn ordered_key(&self) -> Option<&Key> {
        let is_weak = matches!(self, Self::Read { consistency, .. } if !consistency.is_strong());
        self.key().filter(|_| !is_weak)
    }
}

/// Identifies a request among all clients of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// A request on its way to a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientRequest {
    pub id: RequestId,
    pub client: ClientId,
    /// 1 for the first attempt.
    pub attempt: u32,
    pub call: Call,
}

/// A request to a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    Write(Request),
    Read { key: Key, consistency: Consistency },
    Change(Change),
}

/// An answer on its way to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientAnswer {
    pub id: RequestId,
    pub attempt: u32,
    pub reply: Reply,
}

impl ClientAnswer {
    /// Whether the client must retry, at another node or later.
    pub fn is_redirect(&self) -> bool {
        !matches!(self.reply, Reply::Done(_))
    }
}

/// A node's reply to one attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The end of the request.
    Done(Answer),
    /// Ask the leader, if the server knows it.
    Redirect(Option<NodeId>),
    /// Ask again later.
    Busy,
}

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The write was executed.
    Outcome(Outcome),
    /// The value that was read; `None` if there is no such key.
    Value(Option<Value>),
    /// The membership change is complete.
    Changed,
    /// The membership change was accepted, then ended by a later one that contradicts it.
    Ended { by: Change },
    /// The request was refused, and retrying would not help.
    Refused(Refusal),
    /// No answer to a write or a change came in time: it may have been executed, or not.
    Unknown,
    /// No answer to a read came in time.
    Unread,
    /// Compare and set found another value, and the node did not say which.
    Differed,
    /// The node answered with this error, which promises that nothing has happened.
    Failed(std::sync::Arc<str>),
}

impl Answer {
    /// Whether a node answered, that is, the request did not time out.
    pub const fn has_come(&self) -> bool {
        !matches!(self, Self::Unknown | Self::Unread)
    }
}

/// The invocation or completion of an operation, as in a Jepsen history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallEvent {
    Began {
        id: RequestId,
        client: ClientId,
        operation: Operation,
    },
    /// `wrote` is the session and sequence number, if the operation was a write.
    Ended {
        id: RequestId,
        answer: Answer,
        wrote: Option<(SessionId, Seq)>,
    },
}

/// A hop on the way of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hop {
    Sent {
        to: NodeId,
        attempt: u32,
    },
    Received {
        by: NodeId,
    },
    Redirected {
        by: NodeId,
        leader: Option<NodeId>,
    },
    Appended {
        by: NodeId,
        position: Position,
    },
    /// The leader asks a majority whether it still leads.
    Confirming {
        by: NodeId,
    },
    Committed {
        by: NodeId,
        position: Position,
    },
    /// The entry is committed, and repeats a request that was applied before.
    Repeated {
        by: NodeId,
        position: Position,
    },
    Answered {
        by: NodeId,
    },
    /// The leader can't accept the request yet.
    Postponed {
        by: NodeId,
        why: Postponement,
    },
    /// The leader continues the change once this learner has caught up.
    AwaitsLearner {
        by: NodeId,
        learner: NodeId,
    },
    TimedOut {
        attempt: u32,
    },
    GaveUp,
}

/// Why a leader can't accept a request yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Postponement {
    /// It is transferring the leadership to this node (thesis, section 3.10).
    HandsOver(NodeId),
    /// The earlier membership change at this index is not committed (thesis, section 4.1).
    ChangePending(Index),
    /// It has committed no entry of its own term (the correction of 2015 to thesis, section 4.1).
    NewTerm,
    /// The same change is under way, and waits for this learner to catch up (thesis, section
    /// 4.2.1).
    CatchesUp(NodeId),
    /// The same change is under way.
    UnderWay,
}

/// A request from its beginning to its end, or as far as it has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestTrace {
    pub id: RequestId,
    pub client: ClientId,
    pub operation: Operation,
    pub hops: Vec<(Time, Hop)>,
    /// How it ended, and when.
    pub answer: Option<(Time, Answer)>,
}

/// As the script language writes it, without `via` and `from`.
impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(command) => command.fmt(f),
            Self::Read { key, .. } => write!(f, "get {}", Word(key.as_str())),
            Self::Change(change) => change.fmt(f),
        }
    }
}

impl Consistency {
    /// All of them, the strongest first.
    pub const ALL: [Self; 4] = [Self::Linearizable, Self::Lease, Self::Leader, Self::Stale];

    /// The name in the script language.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::Lease => "lease",
            Self::Leader => "leader",
            Self::Stale => "stale",
        }
    }

    /// Whether it promises that no answered write is missed.
    pub const fn is_strong(self) -> bool {
        matches!(self, Self::Linearizable | Self::Lease)
    }
}

/// In one short sentence without a full stop.
impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Outcome(Outcome::Written) => write!(f, "success"),
            Self::Outcome(Outcome::Deleted) => write!(f, "deleted"),
            Self::Outcome(Outcome::NotFound) | Self::Value(None) => write!(f, "Key not found"),
            Self::Outcome(Outcome::Mismatch(Some(value))) => {
                write!(f, "not changed: the value is {value}")
            }
            Self::Outcome(Outcome::Mismatch(None)) => write!(f, "not changed: Key not found"),
            Self::Outcome(Outcome::Forgotten) => {
                write!(f, "executed earlier, result no longer known")
            }
            Self::Outcome(Outcome::Expired(_)) => {
                write!(f, "the session has expired: the write may or may not have happened")
            }
            Self::Value(Some(value)) if value.as_str().is_empty() => write!(f, "an empty value"),
            Self::Value(Some(value)) => value.fmt(f),
            Self::Changed => write!(f, "done"),
            Self::Ended { by } => write!(f, "ended: replaced by `{by}`"),
            Self::Refused(Refusal::LastServer) => {
                write!(f, "the last voter can't be removed or lose its vote")
            }
            Self::Refused(Refusal::NotVoter(node)) => write!(f, "{node} has no vote"),
            Self::Refused(_) => write!(f, "refused"),
            Self::Unknown => write!(f, "no answer: it may or may not have happened"),
            Self::Unread => write!(f, "no answer"),
            Self::Differed => write!(f, "not changed: the key has another value"),
            Self::Failed(error) => write!(f, "failed: {error}"),
        }
    }
}

/// How long a client waits for the answer to a request, over all its attempts.
pub const CLIENT_TIMEOUT: Duration = Duration::from_secs(3);
