//! The script language that Kvorum uses for its console, scenarios, lessons, tests, and recordings.
//!
//! A script has one command per line, and `#` starts a comment. A single command, such as
//! `kill n1 n2`, can expand to several simulator actions. Formatting an action with `Display` turns
//! it back into a command, which is why every [`recording`] is also a valid script. For a
//! description of the language itself, see `docs/reference/language.md`.
//!
//! # Parsing
//!
//! Start with `grammar.rs`, which lists every command along with its help text and parser.
//!
//! * `parse.rs` splits a line into words and looks up the command in the grammar.
//! * `mistake.rs` explains syntax errors, and `complete.rs` suggests completions.
//! * `aliases.rs` handles `leader` and `all`, which aren't resolved to nodes until the line runs.
//! * `question.rs` defines the questions that you can ask with `why`.
//! * `curl/` parses requests to the store's HTTP API.
//!
//! # Running a script
//!
//! The [`Interpreter`] has no cluster or clock of its own. It turns a script into steps, and its
//! caller decides when to execute them. Use a [`Runner`] to execute them at full speed.
//!
//! * `wait.rs` and `expect.rs` check the conditions in `wait` and `expect` commands.
//! * `claim.rs` handles the expectations used in lessons.
//! * `answers.rs` keeps track of responses so that `expect answer` can check them.
//! * `trace.rs` writes every event as JSON.

mod aliases;
mod answers;
mod claim;
mod complete;
mod curl;
pub mod examples;
mod expect;
mod expected_index;
mod grammar;
mod interpreter;
mod mistake;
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
use kvorum_sim::check::{Metric, Property};
use kvorum_sim::cluster::{Action, ClusterConfig};

pub use aliases::{AliasError, UnresolvedCommand};
pub use answers::Answers;
pub use claim::Claim;
pub use complete::complete;
pub use curl::{
    Curl, CurlAnswer, Listing, Route, action_of, http_answer, parameter_text, parse_form,
    served_store,
};
pub use expect::{UnmetExpectation, check_answer, check_decided, join, same, unmet};
pub use grammar::{Form, GRAMMAR, help_lines};
pub use interpreter::{Interpreter, Step};
pub use mistake::{Mistake, explain_mistake, nearest};
pub use parse::{KNOWN_BEHAVIOR, parse_command, parse_recorded, parse_script, parse_statement};
pub use question::Question;
pub use runner::{Failure, PerformedAction, Runner, Verbosity, spin};
pub use wait::{Condition, PendingWait, Wait, WaitTarget, WaitTimeout};

/// A line of the language. The library has released [`Command`], which therefore can't grow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statement {
    Command(Command),
    /// `logs`: a new cluster, and the history that leads to these logs.
    Logs(Vec<Command>),
}

impl Statement {
    pub fn into_commands(self) -> Vec<Command> {
        match self {
            Self::Command(command) => vec![command],
            Self::Logs(commands) => commands,
        }
    }
}

/// A command of the language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Starts a new cluster with this behavior, or with the newest.
    Cluster(ClusterConfig, Option<Behavior>),
    /// An action on the cluster. A script waits for a request unless the line ends with `&`.
    Act { action: Action, background: bool },
    /// Several actions, each checked after the one before. If one is refused, none is performed.
    Together(Vec<Action>),
    /// A line of a recording: an action at a given time and event count. Requests are not waited
    /// for.
    At { at: Time, events: Option<u64>, action: Action },
    /// A request to the store's HTTP interface.
    Curl(Curl),
    /// Lets time pass.
    Wait(Wait),
    /// Checks the current state.
    Expect(Expect),
    /// Commands that are done several times.
    Repeat(Repeat),
    /// A command with `leader` or `all`, which is resolved to nodes when it runs.
    Unresolved(UnresolvedCommand),
    /// Asks for the causes of a node's state.
    Why(Question),
    /// Lists the commands.
    Help,
}

/// A sequence of commands that is executed `times` times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repeat {
    pub times: usize,
    pub commands: Vec<Command>,
}

impl Repeat {
    /// Whether the library's `parse_line` made it from a line `logs`. No other repetition starts a
    /// cluster.
    pub fn is_logs(&self) -> bool {
        self.times == 1 && matches!(self.commands[..], [Command::Cluster(..), _, ..])
    }

    /// The commands in the order in which they are done.
    pub fn all(&self) -> impl Iterator<Item = &Command> {
        std::iter::repeat_n(&self.commands, self.times).flatten()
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
    Commit { index: Index, bound: Bound, on: Scope },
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
    Snapshot { index: Index, on: Scope },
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
}

/// The role of a node, or the state of its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeCondition {
    /// The node believes that it leads, even if another leads a higher term.
    Leads,
    /// The node is a follower or a learner.
    Follows,
    /// The node has started an election; asking for pre-votes does not count.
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

/// The answer that a script expects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedAnswer {
    /// The write or change succeeded.
    Ok,
    /// There is no such key.
    NotFound,
    /// Compare and set found another value.
    Mismatch,
    /// No answer came in time.
    None,
    /// A read returned this value.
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
            Self::Unresolved(unresolved) => unresolved.is_program(),
            _ => false,
        }
    }
}

/// Whether a script gives nodes a program.
pub fn has_program(script: &str) -> bool {
    parse_script(script).unwrap_or_default().iter().any(|(_, command)| command.is_program())
}
