//! The commands of the language, and the code that parses them.
//!
//! Start with `grammar.rs`, which lists every command along with its help text and parser. This
//! file defines the types that the parser produces.

pub(crate) mod aliases;
pub(crate) mod complete;
pub(crate) mod error;
pub(crate) mod grammar;
pub(crate) mod parse;
pub(crate) mod question;

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Key, Value};
use kvorum_raft::{Index, NodeId, SimulationVersion, Term};
use kvorum_sim::check::{Metric, Property};
use kvorum_sim::cluster::{Action, ActorAction, ActorName, ClusterConfig, Operation};

use self::aliases::UnresolvedCommand;
use self::parse::parse_script;
use self::question::Question;
use crate::curl::Curl;

/// A command of the language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Starts a new cluster with the given simulation version, or with the newest one.
    Cluster(ClusterConfig, Option<SimulationVersion>),
    /// A `logs` line, expanded into commands that start a new cluster and produce those logs.
    Logs(Vec<Command>),
    /// An action on the cluster. A script waits for a request unless the line ends with `&`.
    Act { action: Action, background: bool },
    /// Several actions that are checked in order. If any is rejected, none of them is performed.
    Together(Vec<Action>),
    /// A line from a recording, which performs an action at a given time and event count. The
    /// script doesn't wait for a request's response.
    At { at: Time, events: Option<u64>, action: Action },
    /// A request to the store's HTTP interface.
    Curl(Curl),
    /// Lets time pass.
    Wait(Wait),
    /// Checks the current state.
    Expect(Expect),
    /// Runs a sequence of commands several times.
    Repeat(Repeat),
    /// A command with `leader` or `all`, which is resolved to nodes when it runs.
    Unresolved(UnresolvedCommand),
    /// Asks how a node reached its current state.
    Why(Question),
    /// Lists the commands.
    Help,
}

impl Command {
    /// Returns the commands that a `logs` line stands for, or else just this command.
    pub fn expand_logs(self) -> Vec<Self> {
        match self {
            Self::Logs(commands) => commands,
            command => vec![command],
        }
    }
}

/// The client that sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sender {
    /// One of the user's own clients, or a numbered one such as `c2`.
    Client(ClientId),
    /// A client with a card.
    Actor(ActorName),
}

impl Sender {
    /// The action that sends `operation` to `via`, or to a node of the client's choice.
    pub fn request(self, operation: Operation, via: Option<NodeId>) -> Action {
        match self {
            Self::Client(client) => Action::Request { client, operation, via },
            Self::Actor(name) => {
                Action::Actor { name, action: ActorAction::Send { operation, via } }
            }
        }
    }
}

/// A sequence of commands that is executed `times` times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repeat {
    pub times: usize,
    pub commands: Vec<Command>,
}

impl Repeat {
    /// Iterates over the commands of every repetition, in the order that they run.
    pub fn all(&self) -> impl Iterator<Item = &Command> {
        std::iter::repeat_n(&self.commands, self.times).flatten()
    }
}

/// A condition or an answer that a script waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// The given amount of cluster time has passed.
    For(Duration),
    /// Waits until a condition is met, for at most [`Wait::LIMIT`] of cluster time unless
    /// `for at most` is given.
    Until { condition: Condition, at_most: Option<Duration> },
}

impl Wait {
    /// How long a script waits for something before it fails, in cluster time.
    pub const LIMIT: Duration = Duration::from_secs(60);

    /// Waits for a condition, with the default limit.
    pub fn until(condition: Condition) -> Self {
        Self::Until { condition, at_most: None }
    }
}

/// Something that a script waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// One of the running nodes is a leader.
    Leader,
    /// No requests are waiting for a response, apart from those of routines.
    Idle,
    /// At least one running member knows that the entry is committed. With `on all`, every running
    /// member must know.
    Commit { index: Index, on_all: bool },
    /// All running members have applied every entry in their logs and have the same data.
    Agree,
    /// The expectation is met.
    Met(Expect),
}

/// Completes "wait for": `a leader`, `entry 3 to be committed on all nodes`.
impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => write!(f, "a leader"),
            Self::Idle => write!(f, "all requests to finish"),
            Self::Agree => write!(f, "all stores to agree"),
            Self::Commit { index, on_all: false } => write!(f, "entry {index} to be committed"),
            Self::Commit { index, on_all: true } => {
                write!(f, "entry {index} to be committed on all nodes")
            }
            Self::Met(_) => write!(f, "the expected state"),
        }
    }
}

/// An assertion about the cluster's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expect {
    /// The node is the leader. If several nodes claim to be, the one with the highest term counts.
    Leader(NodeId),
    /// Either the node isn't a leader, or another leader has a higher term.
    NotLeader(NodeId),
    /// None of the running nodes is a leader.
    NoLeader,
    /// The node believes it has the given role, or its process is in the given state.
    Standing { node: NodeId, standing: NodeCondition },
    /// The node is in the given term. Use `on all` to check every running node, or omit `on` to
    /// check the highest term among them.
    Term { term: Term, on: Option<Scope> },
    /// The node named after `on` (or every running node) voted for the given candidate in its
    /// current term.
    Vote { candidate: NodeId, on: Scope },
    /// The node hasn't voted in its current term.
    NoVote { on: Scope },
    /// The key has the given value on the node (or on every running node). With `no value`, the key
    /// must not exist.
    Value { key: Key, value: Option<Value>, on: Scope },
    /// The node (or every running node) has a commit index that matches the given number or bound.
    Commit { index: u64, bound: Bound, on: Scope },
    /// The entries in the node's log have the given terms, not counting entries replaced by a
    /// snapshot. If the node is down, the log on its disk is checked.
    Log { terms: Vec<Term>, on: NodeId },
    /// The listed nodes are the voters, and the configuration isn't in joint consensus. By default,
    /// this checks the last committed configuration. Use `on` to check the configuration seen by
    /// one node or by all running nodes.
    Members { voters: Vec<NodeId>, on: Option<Scope> },
    /// The listed nodes are the learners. You can use `on` in the same way as with `members`.
    Learners { learners: Vec<NodeId>, on: Option<Scope> },
    /// The node currently holds a lease. With `no lease`, it must not hold one.
    Lease { on: NodeId, held: bool },
    /// The latest snapshot on the node (or on every running node) ends at the given index.
    Snapshot { index: u64, on: Scope },
    /// The field has the given value in the program's memory on the node (or on every running
    /// node). A missing field counts as `null`.
    Memory { field: String, value: String, on: Scope },
    /// The listed nodes have the same data. If you don't list any, all running nodes are compared.
    Agree(Vec<NodeId>),
    /// The client that sent the latest request received this as its most recent response.
    Answer(ExpectedAnswer),
    /// No property has been violated.
    Holds,
    /// All the responses could have come from a single copy of the store.
    Linearizable,
    /// The given property has been violated.
    Violates(Property),
    /// The counter matches the given number or bound.
    Count { counted: Metric, bound: Bound, number: u64 },
    /// The client with this name is in the given state, as described under "Clients and their
    /// routines".
    Actor { name: ActorName, condition: ActorCondition },
}

/// The state of a client that runs routines. From `Read` on, these are what the client believes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActorCondition {
    /// It isn't running a routine.
    Idle,
    Paused,
    Down,
    /// What it believes is no longer true.
    Outdated,
    /// It has read a counter or both accounts, and its write hasn't ended.
    Read,
    /// Its increment or its transfer has succeeded.
    Saved,
    /// Its condition has failed, so it will read again.
    Conflict,
    /// It holds its lock, or a key that it has written with a `ttl`.
    Holding,
    /// Its lock is taken.
    Waiting,
    /// It has lost its lock.
    Lost,
    Released,
    /// It knows the values of the keys that it watches.
    Watching,
    /// It has made the first of a transfer's two writes.
    Debited,
    /// Its write got no response.
    Unsure,
}

impl ActorCondition {
    /// Each state with its word in a script.
    pub const TABLE: [(&str, Self); 14] = [
        ("idle", Self::Idle),
        ("paused", Self::Paused),
        ("down", Self::Down),
        ("outdated", Self::Outdated),
        ("read", Self::Read),
        ("saved", Self::Saved),
        ("conflict", Self::Conflict),
        ("holding", Self::Holding),
        ("waiting", Self::Waiting),
        ("lost", Self::Lost),
        ("released", Self::Released),
        ("watching", Self::Watching),
        ("debited", Self::Debited),
        ("unsure", Self::Unsure),
    ];
}

/// The role of a node, or the state of its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeCondition {
    /// The node believes that it's the leader, even if there's another leader with a higher term.
    Leads,
    /// The node is a follower or a learner.
    Follows,
    /// The node has started an election. Asking for pre-votes doesn't count.
    Candidate,
    /// Its process has ended.
    Down,
    /// Its process is paused.
    Paused,
    /// Its removal from the cluster is committed.
    Removed,
}

/// How a number is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    Exactly,
    AtLeast,
    AtMost,
}

/// The nodes that an expectation applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Node(NodeId),
    All,
}

/// The response that `expect answer` checks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedAnswer {
    /// The write or change succeeded.
    Ok,
    /// There is no such key.
    NotFound,
    /// A compare-and-set found a different value.
    Mismatch,
    /// No response arrived in time.
    None,
    /// A read returned this value.
    Value(Value),
}

impl Command {
    /// Whether this is a `program` command, or a `repeat` that contains one.
    pub fn is_program(&self) -> bool {
        match self {
            Self::Act { action, .. } | Self::At { action, .. } => {
                matches!(action, Action::Program { .. })
            }
            Self::Repeat(repeat) => repeat.commands.iter().any(Self::is_program),
            Self::Unresolved(unresolved) => unresolved.is_program(),
            _ => false,
        }
    }
}

/// Whether a script contains a `program` command. Returns `false` if it doesn't parse.
pub fn has_program(script: &str) -> bool {
    parse_script(script).unwrap_or_default().iter().any(|(_, command)| command.is_program())
}
