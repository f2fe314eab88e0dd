//! Plain data structures that describe what the app should show.
//!
//! Start with [`View`], which changes when something happens in the cluster, and [`Traffic`], which
//! changes on every frame. Neither holds a reference to the cluster, so the app can compare the old
//! value with the new one and redraw only what has changed.
//!
//! Submodules define the types for nodes, clients, programs, motion, branches and their timelines,
//! and the checkers' results.

mod branch;
mod checks;
mod client;
mod code;
mod facts;
pub mod labels;
mod landmark;
mod log_list;
mod membership;
mod motion;
mod node;
mod process;
mod program;
mod speed;
mod spot;
mod storyboard;
mod subject;

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::text::shortened;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::Revision;
use kvorum_sim::cluster::Operation;

pub use branch::{
    BranchDivergence, BranchView, ComparisonView, DivergentStep, JobProgress, MarkKind, MarkView,
    NodeDifference, PinView, ScriptProgress, TermView, Timeline,
};
pub use checks::{
    CauseKind, CauseView, Check, Contradiction, ContraryFact, Explanation, TurningPoint,
};
pub use client::{ActivityView, BeliefView, ClientButton, ClientView, HeldKey, LifetimeView, Tone};
pub use code::code;
pub(crate) use code::name_in_sentence;
pub use facts::{
    ClusterViewFacts, FailedCheck, LogPosition, MAX_DESCRIBED_ENTRIES, MessageContent,
    MessageFacts, NodeRole, Pulse, Rejection, RequestFacts, Traffic, brief_answer, reply_label,
};
pub use kvorum_sim::cluster::{Blockage, BlockedOn, DiskState, DiskWaiter, Status, Topic};
pub use landmark::Landmark;
pub use log_list::{LogList, LogRow, RowKind, RowOutcome};
pub use membership::Membership;
pub(crate) use motion::term_of;
pub use motion::{MessageDetail, MessageEnd, REASON, Shape, WireText};
pub use node::{EntryText, EntryView, FollowerView, NodeView, ProgressStateView, RoleView, Safety};
pub use process::ProcessView;
pub use program::{Part, Parts, ProgramView, excerpt, fields, label_of_type, type_of};
pub use speed::{Speed, TimeScale};
pub use spot::{RunId, Spot};
pub use storyboard::{Frame, KeyInstant, Storyboard};
pub use subject::{EntryRange, MessageFilter, Subject};

/// The failure shown for a member of a real cluster that Kvorum has no endpoint for. Saved traces
/// identify such members by this exact text, so don't reword it.
pub const NO_ENDPOINT: &str = "no endpoint that you named answers for it";

/// Whether the node belongs to a real cluster but isn't polled, because the user didn't provide an
/// endpoint for it.
pub fn is_unasked(node: &NodeView) -> bool {
    node.failure.as_deref() == Some(NO_ENDPOINT)
}

/// The first few key-value pairs in a store. Long values are shortened, but keys are whole, because
/// they're looked up. Identical stores share one allocation.
pub type StoreHead = Arc<[(String, String)]>;

/// Everything that the app shows, except for messages in flight and timers, which are in
/// [`Traffic`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct View {
    pub clock: ClockView,
    pub summary: Summary,
    /// The nodes, sorted by name.
    pub nodes: Vec<NodeView>,
    /// The clients that have cards, in the order they were added.
    pub clients: Vec<ClientView>,
    /// The log as one list. It's `None` if there are no clients, or if the nodes' logs conflict.
    pub log_list: Option<LogList>,
    /// The links that are cut, as `(from, to)` pairs.
    pub cuts: Vec<(NodeId, NodeId)>,
    /// The links whose settings differ from the network's. Each direction is listed separately.
    pub links: Vec<LinkView>,
    /// The groups of nodes that can reach each other during a partition. It's empty if there's no
    /// partition.
    pub sides: Vec<Vec<NodeId>>,
    /// The committed contents of the store, or `None` if no node is running.
    pub committed: Option<CommittedData>,
    /// The most recent manual requests, newest first.
    pub request_traces: Vec<RequestTraceView>,
    pub network: NetworkView,
    /// All branches, in the order they were created.
    pub branches: Vec<BranchView>,
    pub comparison: Option<ComparisonView>,
    /// The progress of the running job.
    pub progress: Option<JobProgress>,
    /// The progress of the script that's running in the console.
    pub script: Option<ScriptProgress>,
}

/// One direction of a link whose settings differ from the network's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkView {
    pub from: NodeId,
    pub to: NodeId,
    /// The minimum and maximum latency.
    pub latency: (Duration, Duration),
    /// The chance that a message is lost, in parts per million.
    pub loss: u32,
    /// The chance that a message is duplicated, in parts per million.
    pub duplicate: u32,
}

/// The cluster's clock and the state of playback.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockView {
    pub now: Time,
    pub playing: bool,
    pub speed: crate::view::Speed,
    /// The number of events handled so far.
    pub events: u64,
    /// The latest time that this branch has reached.
    pub end: Time,
    /// Whether the user is viewing the past, so the branch continues after `now`.
    pub past: bool,
}

/// Whether a run deviates from Raft.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RaftDeviation {
    #[default]
    No,
    /// Lists the rules that are currently off and the disks that are lying, for example
    /// `step-down off, disk of n2 lies`.
    Rules(String),
    /// The run follows Raft now, but earlier a rule was off, or a disk was wiped or lied.
    Before,
}

impl fmt::Display for RaftDeviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::No => "",
            Self::Rules(rules) => rules,
            Self::Before => {
                "earlier in this run, a rule was changed or a disk was wiped or lied about a write"
            }
        })
    }
}

/// The summary line at the top of the app.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    pub leader: Option<NodeId>,
    /// Any other leaders in the same term. This is empty unless the run breaks one of Raft's rules.
    pub rivals: Vec<NodeId>,
    /// The leader's term. If there's no leader, it's the highest term on any node, including the
    /// terms stored on the disks of nodes that are down.
    pub term: u64,
    /// The size of a majority.
    pub quorum: usize,
    /// The number of members in the cluster.
    pub members: usize,
    /// The number of members that are running.
    pub running: usize,
    pub modified: RaftDeviation,
    /// `None` as long as every property holds.
    pub violation: Option<ViolationSummary>,
    /// The parts of Raft's state that at least one node has.
    pub parts: Parts,
    /// Whether any node runs a program.
    pub has_programs: bool,
    /// For a real cluster, whether too little was observed to check any property. For a simulated
    /// cluster, whether the linearizability checker gave up.
    pub is_unchecked: bool,
    /// Whether a real cluster is observed only by polling its API. In that case, `running` counts
    /// the members that respond.
    pub is_only_asked: bool,
}

/// The violated properties, as they appear in the summary line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationSummary {
    /// The property's name, such as `election-safety`, or a count, such as `2 properties`.
    pub what: String,
    /// A sentence about the latest violation.
    pub sentence: String,
}

/// The committed data, taken from the node that has applied the most entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedData {
    /// The running nodes that have applied fewer entries.
    pub lagging: Vec<NodeId>,
    /// The running nodes that have applied just as many entries but hold different data. This is
    /// empty unless the run breaks one of Raft's rules.
    pub differing: Vec<NodeId>,
    /// The first few key-value pairs, sorted by key.
    pub entries: StoreHead,
    /// The total number of keys in the store.
    pub len: usize,
}

/// The path of a request through the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestTraceView {
    pub id: u64,
    /// The client that sent the request.
    pub client: MessageEnd,
    /// The name on the sender's card, which is a simulated client's or a real program's.
    pub sender_name: Option<String>,
    pub operation: Operation,
    /// How long the request took, or how long it has been pending.
    pub took: Duration,
    /// How the request ended, or `None` if it's still pending.
    pub answer: Option<AnswerView>,
    /// The revision that came with the response: the key's, or for a transaction, the store's.
    pub revision: Option<Revision>,
    /// The hops that the request has passed, followed by those that it will pass if nothing fails.
    pub hops: Vec<HopView>,
    /// For a stale read, the write that it missed, such as `Rome was saved`.
    pub missed_write: Option<String>,
}

impl RequestTraceView {
    /// Whether the request sets, compares and sets, or deletes a key.
    pub fn is_write(&self) -> bool {
        matches!(self.operation, Operation::Write(_))
    }

    /// Returns the request as the screen quotes it, such as `as c2 set color blue`.
    pub fn line(&self) -> String {
        match (self.client, &self.sender_name) {
            (_, Some(name)) => format!("{name}: {:#}", self.operation),
            (MessageEnd::You, None) => format!("{:#}", self.operation),
            (client, None) => format!("as {client} {:#}", self.operation),
        }
    }
}

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnswerView {
    pub kind: AnswerKind,
    pub text: String,
}

/// The kind of outcome that a request had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerKind {
    /// The operation succeeded.
    Success,
    /// The key doesn't exist, or a compare-and-set found a different value.
    Negative,
    /// No response arrived in time.
    Unknown,
}

/// One step on a request's path through the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HopView {
    /// A short name, such as `you`, `n5`, `leader n2`, `2 of 3`, or `answer`.
    pub label: String,
    /// A sentence about the hop, for a tooltip.
    pub title: String,
    /// How long the request took to get here, or `None` if it hasn't yet.
    pub at: Option<Duration>,
    /// Whether the request failed at this hop, for example by timing out.
    pub failed: bool,
}

/// The settings of the network, the timers, and the workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetworkView {
    /// The minimum and maximum latency.
    pub latency: (Duration, Duration),
    /// The chance that a message is lost, in parts per million.
    pub loss: u32,
    /// The chance that a message is duplicated, in parts per million.
    pub duplicate: u32,
    /// The minimum and maximum election timeout.
    pub election_timeout: (Duration, Duration),
    pub heartbeat: Duration,
    /// The number of clients in the background workload, or 0 if it's off.
    pub workload_clients: u32,
    /// The number of named clients that have made requests.
    pub named_clients: usize,
    /// The intensity of random faults in parts per million, or 0 if they're off.
    pub chaos: u32,
}

impl NetworkView {
    /// Whether there are clients other than the user.
    pub fn has_other_clients(&self) -> bool {
        self.workload_clients > 0 || self.named_clients > 0
    }
}

/// A line in the event log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sentence {
    /// The line's number. Consecutive lines have consecutive IDs.
    pub id: u64,
    pub at: Time,
    pub text: String,
    /// A version for newcomers, which uses everyday words and doesn't cite the paper.
    pub plain: String,
    pub topic: Topic,
    /// Whether this is a minor detail that a summary can leave out.
    pub detail: bool,
    /// Whether the user shouldn't miss this event: a new leader, a leader's death, or a violation.
    pub headline: bool,
}

/// A remark about the user's latest action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remark {
    /// A counter that increases with each remark.
    pub number: u64,
    /// One or more sentences.
    pub text: String,
    /// If the user acted in the past, the index of the branch that preserves the original future.
    pub kept_in: Option<usize>,
    /// Whether there has been no other input since the remark.
    pub is_latest: bool,
}

/// A line in the console.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsoleLine {
    pub id: u64,
    pub kind: ConsoleKind,
    pub text: String,
}

/// The kind of a console line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsoleKind {
    Input,
    Output,
    Error,
}

/// The maximum length of a log entry's description, in characters.
pub const MAX_EXCERPT_CHARS: usize = 80;

/// Adds the closing quote to a command that was truncated in the middle of a quoted value.
pub fn close_quote(mut command: String) -> String {
    let mut is_quoted = false;
    let mut is_escaped = false;
    for byte in command.bytes() {
        if byte == b'"' && !is_escaped {
            is_quoted = !is_quoted;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }

    if is_quoted && command.ends_with('…') {
        command.push('"');
    }
    command
}

/// Truncates `text` to [`MAX_EXCERPT_CHARS`] characters.
pub(crate) fn truncate_excerpt(text: String) -> String {
    shortened(text, MAX_EXCERPT_CHARS)
}
