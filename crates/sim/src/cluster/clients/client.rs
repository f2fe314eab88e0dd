//! Client requests, their responses, and the traces that record each step in between.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{
    ClientId, Command, Key, Outcome, Request, Revision, Seq, SessionId, Value, Word,
};
use kvorum_raft::{Change, Index, NodeId, Position, Refusal};
use serde::{Deserialize, Serialize};

use crate::cluster::ActorName;

/// The consistency level of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Consistency {
    /// The read appears to take effect at one instant between its request and its response, and it
    /// returns the latest value at that instant. It uses the ReadIndex protocol (thesis, section
    /// 6.4).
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

/// An operation that a client can request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Write(Command),
    Read {
        key: Key,
        consistency: Consistency,
    },
    Change(Change),
    /// A linearizable read that waits until the key's revision isn't `seen`, or until `wait` is
    /// over. If `seen` is `None`, it waits for the next change.
    Watch {
        key: Key,
        seen: Option<Revision>,
        wait: Duration,
    },
}

impl Operation {
    /// How long a watch waits unless it says otherwise.
    pub const DEFAULT_WAIT: Duration = Duration::from_secs(10);
    pub const MAX_WAIT: Duration = Duration::from_secs(600);
    /// The limits of a wait in the words of an error message.
    pub const WAIT_RANGE: &str = "a time of at most 10m, such as 10s";

    /// Whether this is more than a plain `set`, `get`, `delete`, `cas`, or membership change. Only
    /// the built-in Raft's store has the other operations.
    pub fn needs_revisions(&self) -> bool {
        match self {
            Self::Write(command) => command.basic().is_none(),
            Self::Watch { .. } => true,
            Self::Read { .. } | Self::Change(_) => false,
        }
    }

    /// Whether this operation leaves the cluster as it is.
    pub fn is_read(&self) -> bool {
        match self {
            Self::Read { .. } | Self::Watch { .. } => true,
            Self::Write(_) | Self::Change(_) => false,
        }
    }

    /// Returns the result to report if this operation times out.
    pub(in crate::cluster) const fn timeout_answer(&self) -> Answer {
        match self {
            Self::Write(_) | Self::Change(_) => Answer::Unknown,
            Self::Read { .. } | Self::Watch { .. } => Answer::Unread,
        }
    }

    /// Returns the key that this operation reads or writes, or `None` for a membership change. If
    /// there are several, this is [the first](Command::key).
    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Write(command) => Some(command.key()),
            Self::Read { key, .. } | Self::Watch { key, .. } => Some(key),
            Self::Change(_) => None,
        }
    }

    /// Returns the store's command if this operation is a write.
    pub fn command(&self) -> Option<&Command> {
        match self {
            Self::Write(command) => Some(command),
            Self::Read { .. } | Self::Change(_) | Self::Watch { .. } => None,
        }
    }

    /// Returns the key and its new value if this operation is a plain `set`.
    pub fn assignment(&self) -> Option<(&Key, &Value)> {
        self.command()?.assignment()
    }

    /// Returns the keys whose histories must be linearizable with this operation in them, each one
    /// once. There are none for weak reads and membership changes.
    pub fn ordered_keys(&self) -> Vec<Key> {
        match self {
            Self::Read { consistency, .. } if !consistency.is_strong() => Vec::new(),
            Self::Read { key, .. } | Self::Watch { key, .. } => vec![key.clone()],
            Self::Write(command) => {
                let mut keys: Vec<Key> = command.keys().cloned().collect();
                tiny_sort::unstable::sort(&mut keys);
                keys.dedup();
                keys
            }
            Self::Change(_) => Vec::new(),
        }
    }
}

/// Uniquely identifies a request across all clients in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// One attempt at a request, as sent from a client to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientRequest {
    pub id: RequestId,
    pub client: ClientId,
    /// The attempt number, starting at 1.
    pub attempt: u32,
    pub call: Call,
}

/// An operation in the form that's sent to a node. Writes include their session and sequence
/// number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    Write(Request),
    Read { key: Key, consistency: Consistency },
    Change(Change),
    Watch { key: Key, seen: Option<Revision> },
}

/// A node's response to one attempt, as sent back to the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientAnswer {
    pub id: RequestId,
    pub attempt: u32,
    pub reply: Reply,
}

impl ClientAnswer {
    /// Returns whether the client has to retry, either on another node or later.
    pub fn is_redirect(&self) -> bool {
        matches!(self.reply, Reply::Redirect(_) | Reply::Busy)
    }
}

/// A node's reply to one attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The request is complete. The built-in Raft includes the revision that goes with the answer.
    Done(Answer, Option<Revision>),
    /// The watched key still has this revision, and the node will reply again when it changes.
    Unchanged(Revision),
    /// The client should ask the leader instead. Includes the leader's ID if the node knows it.
    Redirect(Option<NodeId>),
    /// The client should try again later.
    Busy,
}

impl Reply {
    /// Completes a request without a revision.
    pub fn done(answer: Answer) -> Self {
        Self::Done(answer, None)
    }
}

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The write was executed.
    Outcome(Outcome),
    /// The value that was read, or `None` if the key doesn't exist.
    Value(Option<Value>),
    /// The membership change is complete.
    Changed,
    /// The membership change was accepted but then superseded by a later, conflicting one.
    Ended { by: Change },
    /// The request was rejected, and retrying wouldn't help.
    Refused(Refusal),
    /// A write or membership change timed out, so it may or may not have taken effect.
    Unknown,
    /// A read timed out.
    Unread,
    /// A compare-and-set found a different value, but the node didn't say what it was.
    Differed,
    /// The node returned this error, which guarantees that the operation had no effect.
    Failed(std::sync::Arc<str>),
}

impl Answer {
    /// Returns whether a node responded before the request timed out.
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
        revision: Option<Revision>,
        wrote: Option<(SessionId, Seq)>,
    },
}

/// One step in the life of a request.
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
    /// The leader is checking with a majority that it's still the leader.
    Confirming {
        by: NodeId,
    },
    Committed {
        by: NodeId,
        position: Position,
    },
    /// The entry was committed, but it duplicates a request that had already been applied.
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
    /// The leader will continue the membership change once this learner has caught up.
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
    /// It's transferring leadership to this node (thesis, section 3.10).
    HandsOver(NodeId),
    /// The previous membership change, at this index, isn't committed yet (thesis, section 4.1).
    ChangePending(Index),
    /// It hasn't committed an entry in its own term yet (the 2015 correction to section 4.1 of the
    /// thesis).
    NewTerm,
    /// The same change is already in progress and is waiting for this learner to catch up (thesis,
    /// section 4.2.1).
    CatchesUp(NodeId),
    /// The same change is already in progress.
    UnderWay,
}

/// A record of everything that has happened to a request so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestTrace {
    pub id: RequestId,
    pub client: ClientId,
    /// The client's name, if it's an actor that was told to send this request. The requests of a
    /// routine have none.
    pub actor_name: Option<ActorName>,
    pub operation: Operation,
    pub hops: Vec<(Time, Hop)>,
    /// When the request ended and with what result, or `None` if it's still pending.
    pub answer: Option<(Time, Answer)>,
    /// The revision that came with the answer. That's the key's new revision after a write, and its
    /// current one otherwise. For a `txn`, it's the store's.
    pub revision: Option<Revision>,
}

impl RequestTrace {
    /// Whether someone asked for this request, rather than a routine or a workload sending it.
    pub fn is_by_hand(&self) -> bool {
        self.client.is_by_hand() || self.actor_name.is_some()
    }

    /// The client's name in a script, such as `Ada` or `c2`.
    pub fn client_name(&self) -> String {
        client_name(&self.client, self.actor_name.as_ref()).to_string()
    }
}

pub(in crate::cluster) fn client_name<'a>(
    client: &'a ClientId,
    actor_name: Option<&'a ActorName>,
) -> &'a dyn fmt::Display {
    match actor_name {
        Some(name) => name,
        None => client,
    }
}

/// Formats the operation in script syntax, without any `via` or `from` clause.
impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(command) => command.fmt(f),
            Self::Read { key, .. } => write!(f, "get {}", Word(key.as_str())),
            Self::Change(change) => change.fmt(f),
            Self::Watch { key, seen, wait } => {
                write!(f, "watch {}", Word(key.as_str()))?;
                if let Some(seen) = seen {
                    write!(f, " revision {seen}")?;
                }
                if *wait != Self::DEFAULT_WAIT {
                    write!(f, " wait {wait}")?;
                }
                Ok(())
            }
        }
    }
}

impl Consistency {
    /// All consistency levels, from strongest to weakest.
    pub const ALL: [Self; 4] = [Self::Linearizable, Self::Lease, Self::Leader, Self::Stale];

    /// Returns the keyword for this level in the script language.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::Lease => "lease",
            Self::Leader => "leader",
            Self::Stale => "stale",
        }
    }

    /// Returns whether a read at this level is guaranteed to see every acknowledged write.
    pub const fn is_strong(self) -> bool {
        matches!(self, Self::Linearizable | Self::Lease)
    }
}

/// Formats the result as a short phrase with no final period.
impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Outcome(Outcome::Written) => write!(f, "success"),
            Self::Outcome(Outcome::Deleted) => write!(f, "deleted"),
            Self::Outcome(Outcome::NotFound) | Self::Value(None) => write!(f, "Key not found"),
            Self::Outcome(Outcome::Mismatch(Some(value))) => {
                // Without quotes, a trailing space or line break would be invisible.
                write!(f, "not changed: the value is {}", Word(value.as_str()))
            }
            Self::Outcome(Outcome::Mismatch(None)) => write!(f, "not changed: Key not found"),
            Self::Outcome(Outcome::Unmet(unmet)) => write!(f, "not changed: {unmet}"),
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

/// How long a client keeps trying a request, across all attempts, before it gives up.
pub const CLIENT_TIMEOUT: Duration = Duration::from_secs(3);
