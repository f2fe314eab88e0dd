//! Plain data structures that describe what the app should show.
//!
//! Start with [`View`], which changes when something happens in the cluster, and [`Motion`], which
//! changes on every frame. Neither holds a reference to the cluster, so the app can compare the old
//! value with the new one and redraw only what has changed.
//!
//! Submodules define the types for nodes, programs, motion, branches and their timelines, and the
//! checkers' results.

mod branch;
mod facts;
mod landmark;
mod membership;
mod motion;
mod node;
mod process;
mod program;
mod speed;
mod spot;
mod storyboard;
mod subject;
mod verdict;

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::counts::shortened;

pub use branch::{
    BranchDivergence, BranchView, ComparisonView, DivergentStep, JobProgress, MarkKind, MarkView,
    NodeDifference, PinView, ScriptProgress, TermView, Timeline,
};
pub use facts::{
    FailedCheck, LogPosition, MAX_DESCRIBED_ENTRIES, MessageContent, MessageFacts, PRE_VOTE,
    Rejection, RequestFacts, StageFacts, Traffic, brief_answer, reply_label,
};
pub use kvorum_sim::cluster::{Blockage, BlockedOn, DiskState, DiskWaiter, Status, Topic};
pub use landmark::Landmark;
pub use membership::Membership;
pub(crate) use motion::term_of;
pub use motion::{
    MessageDetail, MessageEnd, MessageView, Motion, REASON, ROUTINE, Shape, WireText,
};
pub use node::{EntryText, EntryView, FollowerView, NodeView, ProgressStateView, RoleView, Safety};
pub use process::ProcessView;
pub use program::{Part, Parts, ProgramView, excerpt, fields, label_of_type, type_of};
pub use speed::{Speed, TimeScale};
pub use spot::{RunId, Spot};
pub use storyboard::{Frame, KeyInstant, Storyboard};
pub use subject::{EntryRange, MessageFilter, Subject};
pub use verdict::{
    CauseKind, CauseView, Contradiction, ContraryFact, Explanation, TurningPoint, Verdict,
};

/// The problem of a member that Kvorum does not ask. Saved traces mark such a member with these
/// words.
pub const NO_ENDPOINT: &str = "no endpoint that you named answers for it";

/// Whether a node is a member of a real cluster that Kvorum does not ask.
pub fn is_unasked(node: &NodeView) -> bool {
    node.failure.as_deref() == Some(NO_ENDPOINT)
}

/// The first key-value pairs of a store. Equal stores share the allocation.
pub type StoreHead = Arc<[(String, String)]>;

/// Everything that a page shows, except messages in flight and timers ([`Motion`]).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct View {
    pub clock: ClockView,
    pub summary: Summary,
    /// In the order of their names.
    pub nodes: Vec<NodeView>,
    /// Links that are cut, as (from, to).
    pub cuts: Vec<(NodeId, NodeId)>,
    /// Links whose settings differ from the network's, one per direction.
    pub links: Vec<LinkView>,
    /// The sides of a partition: groups of nodes that can reach each other. Empty without a
    /// partition.
    pub sides: Vec<Vec<NodeId>>,
    /// `None` while no node runs.
    pub committed: Option<CommittedData>,
    /// The latest manual requests, the newest first.
    pub request_traces: Vec<RequestTraceView>,
    pub network: NetworkView,
    /// All branches, in the order of creation.
    pub branches: Vec<BranchView>,
    pub comparison: Option<ComparisonView>,
    /// The progress of the running job.
    pub progress: Option<JobProgress>,
    /// The script that is run in the console.
    pub script: Option<ScriptProgress>,
}

/// A link in one direction whose settings differ from the network's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkView {
    pub from: NodeId,
    pub to: NodeId,
    /// Minimum and maximum.
    pub latency: (Duration, Duration),
    /// Parts per million.
    pub loss: u32,
    pub duplicate: u32,
}

/// The clock of the cluster and of the playback.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockView {
    pub now: Time,
    pub playing: bool,
    pub speed: crate::view::Speed,
    /// Events handled so far.
    pub events: u64,
    /// How far this branch was played.
    pub end: Time,
    /// Whether the branch goes on after `now`.
    pub past: bool,
}

/// Whether a run deviates from Raft.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RaftDeviation {
    #[default]
    No,
    /// The rules that are off and the disks that lie now: `step-down off, disk of n2 lies`.
    Rules(String),
    /// Nothing deviates now, but earlier in the run rules were off, or a disk was wiped or lied.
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

/// The summary line at the top of the page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    pub leader: Option<NodeId>,
    /// Other leaders of the same term; there are some only where a rule is broken.
    pub rivals: Vec<NodeId>,
    /// The leader's term. Without a leader, the highest term of any node, read from disk if the
    /// node is down.
    pub term: u64,
    /// The size of a majority, and the number of members.
    pub quorum: usize,
    pub members: usize,
    /// Members that run.
    pub running: usize,
    pub modified: RaftDeviation,
    /// `None` while all properties hold.
    pub violation: Option<ViolationSummary>,
    /// The parts that any node has.
    pub parts: Parts,
    /// Whether any node runs a program.
    pub has_programs: bool,
    /// Whether too little of a real cluster was observed to judge any property. For a simulated
    /// one, whether the judge of linearizability gave up.
    pub is_unjudged: bool,
    /// Whether a real cluster is observed only by polling its API. Then `running` counts the
    /// members that answer.
    pub is_only_asked: bool,
}

/// The broken properties, for the summary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationSummary {
    /// `election-safety`, `2 properties`.
    pub what: String,
    /// A sentence about the latest violation.
    pub sentence: String,
}

/// The committed data, taken from the node that has applied the most entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedData {
    /// The running nodes that have applied fewer entries.
    pub lagging: Vec<NodeId>,
    /// The running nodes that have applied as many entries but hold different data. Empty unless a
    /// rule is broken.
    pub differing: Vec<NodeId>,
    /// The first entries in the order of keys; `len` counts all.
    pub entries: StoreHead,
    pub len: usize,
}

/// The path of a request through the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestTraceView {
    pub id: u64,
    /// The client that sent it.
    pub client: MessageEnd,
    /// `set color blue`.
    pub operation: String,
    /// From its beginning to its end, or to now.
    pub took: Duration,
    /// How it ended; `None` while it is pending.
    pub answer: Option<AnswerView>,
    /// The hops it has passed, and those it will pass if nothing fails.
    pub hops: Vec<HopView>,
}

impl RequestTraceView {
    /// Whether it changes a key.
    pub fn is_write(&self) -> bool {
        ["set ", "cas ", "delete "].iter().any(|verb| self.operation.starts_with(verb))
    }

    /// The script line that makes the same request: `as c2 set color blue`, without `via`.
    pub fn line(&self) -> String {
        match self.client {
            MessageEnd::You => self.operation.clone(),
            client => format!("as {client} {}", self.operation),
        }
    }
}

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnswerView {
    pub kind: AnswerKind,
    pub text: String,
}

/// The kind of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerKind {
    /// The operation was done.
    Success,
    /// There is no such key, or compare and set found another value.
    Negative,
    /// No answer arrived in time.
    Unknown,
}

/// A hop of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HopView {
    /// `you`, `n5`, `leader n2`, `2 of 3`, `answer`.
    pub label: String,
    /// A sentence about the hop, for a tooltip.
    pub title: String,
    /// The time since the request began; `None` while the hop is still ahead.
    pub at: Option<Duration>,
    /// Whether it failed there, as by a timeout.
    pub failed: bool,
}

/// The settings of the network, the timers and the workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetworkView {
    /// Minimum and maximum.
    pub latency: (Duration, Duration),
    /// Parts per million.
    pub loss: u32,
    pub duplicate: u32,
    /// Minimum and maximum.
    pub election_timeout: (Duration, Duration),
    pub heartbeat: Duration,
    /// The number of clients of the background workload, 0 while it is off.
    pub workload_clients: u32,
    /// The number of named clients that have made requests.
    pub named_clients: usize,
    /// The intensity of random faults, in parts per million, 0 for none.
    pub chaos: u32,
}

impl NetworkView {
    /// Whether there are clients other than the user.
    pub fn has_other_clients(&self) -> bool {
        self.workload_clients > 0 || self.named_clients > 0
    }
}

/// A line of the event log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sentence {
    /// Consecutive.
    pub id: u64,
    pub at: Time,
    pub text: String,
    /// The sentence for newcomers: in everyday words, and without sections of the paper.
    pub plain: String,
    pub topic: Topic,
    /// Whether a summary may leave it out.
    pub detail: bool,
    /// Whether it must not be missed: a new leader, a leader's death, or a broken property.
    pub headline: bool,
}

/// A remark about the user's latest action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remark {
    /// Grows with each remark.
    pub number: u64,
    /// One sentence or a few.
    pub text: String,
    /// The branch that keeps the future that an action in the past replaced.
    pub kept_in: Option<usize>,
    /// Whether no other input has followed.
    pub is_latest: bool,
}

/// A line of the console.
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

/// The longest text of an entry, in characters.
pub const MAX_EXCERPT_CHARS: usize = 80;

/// Cuts a text to [`MAX_EXCERPT_CHARS`] characters.
pub(crate) fn cut(text: String) -> String {
    shortened(text, MAX_EXCERPT_CHARS)
}
