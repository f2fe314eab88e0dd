//! One small language for the console, scenarios, lessons, tests and recordings.
//!
//! A line is a command; `#` starts a comment. `grammar.rs` is the table of all commands: each row is what `help` tells,
//! and the function that reads the command. `parse.rs` cuts a line into words and finds its row. `complete.rs` offers
//! the words that can follow. `names.rs` has the names that stand for servers until a line is run. `mistake.rs` tells
//! what is wrong with a line. `runner.rs` executes whole scripts. `wait.rs` and `expect.rs` judge what a script waits
//! for and expects; `claim.rs` has the expectations of lessons. `answers.rs` keeps what is expected of an
//! answer. `trace.rs` writes every event down. `question.rs` lists what one can ask the reason of. `curl.rs` reads the
//! HTTP interface of the original store.
//!
//! `kill n1 n2` becomes several actions. The `Display` of an action writes the line that does the same, so recordings
//! are scripts.

mod answers;
mod claim;
mod complete;
mod curl;
pub mod examples;
mod expect;
mod grammar;
mod mistake;
mod names;
mod parse;
mod question;
pub mod recording;
mod runner;
pub mod text;
mod trace;
mod wait;

use kvorum_determinism::time::Time;
use kvorum_raft::store::{Key, Value};
use kvorum_raft::{Behavior, Index, NodeId, Term};
use kvorum_sim::check::{Counted, Property};
use kvorum_sim::cluster::{Action, ClusterConfig};

pub use answers::Answers;
pub use claim::Claim;
pub use complete::complete;
pub use curl::{Curl, CurlAnswer};
pub use expect::Unmet;
pub use expect::{check_answer, join, same};
pub use grammar::{Form, GRAMMAR};
pub use mistake::Mistake;
pub use mistake::nearest;
pub use names::{Nobody, Unresolved};
pub use parse::{KNOWN_BEHAVIOR, parse_recorded};
pub use parse::{parse_line, parse_script};
pub use question::Question;
pub use runner::{Done, Failure, Runner, Telling, spin};
pub use wait::{Condition, InVain, Wait};

/// A line of the language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// A new cluster, with the behavior that it is to have; the newest if none is named.
    Cluster(ClusterConfig, Option<Behavior>),
    /// Something done to the cluster. A request is waited for unless `&` is at the end.
    Act { action: Action, background: bool },
    /// Several things done as one: all of them or, where one is refused, none.
    Together(Vec<Action>),
    /// Something done at a given time, over so many events since the beginning: a line of a recording. A
    /// request is not waited for.
    At { at: Time, events: Option<u64>, action: Action },
    /// A request in the words of the original store's HTTP interface.
    Curl(Curl),
    /// Lets time pass.
    Wait(Wait),
    /// Says how things must be now.
    Expect(Expect),
    /// Commands that are done several times.
    Repeat(Repeat),
    /// A command with a name that stands for nodes: which they are is seen when it is run.
    Unresolved(Unresolved),
    /// Asks what made something so.
    Why(Question),
    /// Lists the commands.
    Help,
}

/// Commands that are done one after the other, so many times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repeat {
    pub times: usize,
    pub commands: Vec<Command>,
}

impl Repeat {
    /// The commands in the order in which they are done.
    pub fn all(&self) -> impl Iterator<Item = &Command> {
        std::iter::repeat_n(&self.commands, self.times).flatten()
    }
}

/// How things must be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expect {
    /// This node leads, in the highest term of all leaders.
    Leader(NodeId),
    /// This node is not the leader of the highest term.
    NotLeader(NodeId),
    /// No running node leads.
    NoLeader,
    /// The role that a node believes it has, or the state of its process.
    Standing { node: NodeId, standing: Standing },
    /// The term of a node, or of all running nodes. Without "on", the highest term of any running node.
    Term { term: Term, on: Option<Scope> },
    /// The candidate that a node, or every running one, voted for in its term.
    Vote { candidate: NodeId, on: Scope },
    /// The node has not voted in its term.
    NoVote { on: Scope },
    /// The value in the store of a node, or of all running nodes; or that the key has none.
    Value { key: Key, value: Option<Value>, on: Scope },
    /// The commit index of a node, or of all running ones.
    Commit { index: Index, bound: Bound, on: Scope },
    /// The terms of the entries in a node's log, without those that a snapshot replaced.
    Log { terms: Vec<Term>, on: NodeId },
    /// The voters in the configuration of a node, or of all running nodes, while no change is under way. Without
    /// "on", those of the last committed configuration.
    Members { voters: Vec<NodeId>, on: Option<Scope> },
    /// The learners in the same configurations.
    Learners { learners: Vec<NodeId>, on: Option<Scope> },
    /// Whether the node holds a lease now.
    Lease { on: NodeId, held: bool },
    /// The last entry in a node's latest snapshot, or in those of all running ones.
    Snapshot { index: Index, on: Scope },
    /// A field in the memory of a node's program, or of all running ones. A field that is missing is `null`.
    Memory { field: String, value: String, on: Scope },
    /// These nodes have the same data. Without names, all running nodes.
    Agree(Vec<NodeId>),
    /// The last answer to the client that sent the latest request.
    Answer(ExpectedAnswer),
    /// No property is broken.
    Holds,
    /// A single store could have given all answers.
    Linearizable,
    /// This property is broken.
    Violates(Property),
    /// The count of something, from the table below.
    Count { counted: Counted, bound: Bound, number: u64 },
}

/// The role of a node, or the state of its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It believes that it leads, whoever leads a higher term.
    Leads,
    /// It follows, or learns.
    Follows,
    /// It stands for election; one that asks for pre-votes does not yet.
    Candidate,
    /// Its process has ended.
    Down,
    /// Its process stands still.
    Paused,
    /// The cluster has agreed to go on without it.
    Removed,
}

/// How a number is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    Exactly,
    AtLeast,
    AtMost,
}

/// Where something must be so.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Node(NodeId),
    All,
}

/// The answer that a script expects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedAnswer {
    /// It was done.
    Ok,
    /// There is no such key.
    NotFound,
    /// Compare and set found another value.
    Mismatch,
    /// Nobody answered in time.
    None,
    /// This was read.
    Value(Value),
}

impl Command {
    /// Whether it gives nodes a program.
    pub fn is_program(&self) -> bool {
        match self {
            Self::Act { action, .. } | Self::At { action, .. } => {
                matches!(action, Action::Program { .. })
            }
            Self::Repeat(repeat) => repeat.commands.iter().any(Self::is_program),
            _ => false,
        }
    }
}

/// Whether a script gives nodes a program.
pub fn has_program(script: &str) -> bool {
    parse_script(script).unwrap_or_default().iter().any(|(_, command)| command.is_program())
}
