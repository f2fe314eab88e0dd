//! The trace format, which has one observed event per line, written as JSON.
//!
//! Whatever is watching a real cluster writes the trace, and the app reads it as it arrives. A
//! saved trace can be opened later without the cluster. The doc comments on the events' variants
//! and fields are copied into `docs/reference/formats.md`.

pub(crate) mod message;
pub(crate) mod symptom;
pub(crate) mod time_precision;

use kvorum_api::RealClient;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{Outcome, Value};
use kvorum_raft::{NodeId, Refusal};
use kvorum_sim::cluster::Answer;
use serde::{Deserialize, Serialize};

use self::message::RaftMessage;

/// The size limit for reading a trace. It's enough for several hours of a cluster that runs slowly
/// enough to watch.
pub const MAX_TRACE_BYTES: usize = 64 * 1024 * 1024;

/// How many JSON lines [`is_native_trace`] examines in search of the `begun` event.
const MAX_LINES_TO_DETECT_FORMAT: usize = 50;

/// An observed event and the time at which it happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceEvent {
    /// The time in microseconds since the cluster was started or first observed.
    pub at: Time,
    pub what: TraceEventKind,
}

/// What happened in a trace event. Nodes are identified by number, so 3 means `n3`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TraceEventKind {
    /// The first event in a trace, which describes the system being observed.
    Begun(SystemInfo),
    /// The cluster reported its current membership.
    Members { voters: Vec<u32>, learners: Vec<u32> },
    /// A node's process started for the first time. Later kills and restarts are recorded as `done`
    /// events.
    Started { node: u32 },
    /// A node's process exited on its own. `said` is the last line it printed.
    Ended { node: u32, said: String },
    /// A node wrote a line to its log file or to stderr.
    Printed { node: u32, line: String },
    /// A node didn't follow the protocol. `sentence` describes the problem and is displayed after
    /// the node's name and a colon.
    Problem { node: u32, sentence: String },
    /// The tool that wrote the trace found a violation of `property`, which is described in
    /// `sentence`. Some violations, such as a failed `liveness` or workload check, may not be
    /// apparent from the other events.
    Violated { property: String, sentence: String },
    /// An action was performed on the cluster. `action` is written as a script command, such as
    /// `kill n1`.
    Done { action: String },
    /// A node responded to a status request.
    Status(Status),
    /// A node recorded its own state in a log file or trace.
    Reported(Report),
    /// An update on a node's name, its address, and whether it's responding. It replaces any
    /// earlier `health` event for that node.
    Health(Health),
    /// The contents of a node's store. `entries` lists the observed keys and values, `len` is the
    /// total number of keys, and `digest` is a short hash of the store.
    Stored { node: u32, entries: Vec<(String, String)>, len: usize, digest: String },
    /// A node sent a message.
    Sent(SentMessage),
    /// A message is being held until its delay expires or someone releases it.
    Held { id: u64 },
    /// The network duplicated a message in flight. `copy` is the ID of the new message.
    Duplicated { id: u64, copy: u64, arrives_at: Time },
    /// A message arrived or was lost.
    Over { id: u64, fate: Fate },
    /// Kvorum couldn't decode some of the traffic between two nodes but forwarded it anyway.
    Undecoded { from: u32, to: u32 },
    /// A client sent a request. `action` is written as a script command, such as
    /// `as c2 set color blue`.
    Asked { request: u64, action: String, to: u32, arrives_at: Time },
    /// A node sent its response to a client's request.
    Replied { request: u64, arrives_at: Time },
    /// The client received a response or gave up waiting for one.
    Answered { request: u64, answer: TraceAnswer },
}

/// A description of the observed system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SystemInfo {
    /// The system's name and version, such as `etcd 3.5.1`.
    pub engine: String,
    /// The trace's start time in milliseconds since the Unix epoch, or 0 if it's unknown. If a
    /// log's timestamps don't include a year, Kvorum assumes 1972.
    #[serde(default)]
    pub began_ms: u64,
    /// The interval between the leader's heartbeats.
    pub heartbeat: Duration,
    /// The cluster's election timeout.
    pub election_timeout: Duration,
    /// The delay that Kvorum adds to each message to make the traffic easier to follow.
    pub latency: Duration,
    /// The kind of system being observed. The default is `etcd`.
    #[serde(default, skip_serializing_if = "System::is_etcd")]
    pub system: System,
    /// Whether the nodes started with data left over from an earlier run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_old_data: bool,
    /// For imported logs, sentences that explain what was chosen, corrected, or skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// The kind of system. It determines what can be observed and deduced, and which commands work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum System {
    /// The nodes run etcd or its Raft library, and the trace includes their messages.
    #[default]
    Etcd,
    /// The nodes run some other program, and the trace includes their messages.
    Program,
    /// Kvorum observes an existing etcd cluster through its API, without writing to it.
    Endpoints,
    /// The same as `endpoints`, except that Kvorum is allowed to write to the cluster.
    WritableEndpoints,
    /// The trace was built from the nodes' log files. Some messages may be missing, and the nodes'
    /// clocks may disagree.
    Logs,
}

impl System {
    pub(super) fn is_etcd(&self) -> bool {
        *self == Self::Etcd
    }

    /// Whether Kvorum only sees the cluster through its API, and so can't see its messages.
    pub fn is_endpoints(self) -> bool {
        matches!(self, Self::Endpoints | Self::WritableEndpoints)
    }
}

/// The health of a node that Kvorum observes through the cluster's API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    /// The node's number.
    pub node: u32,
    /// The node's name in the cluster.
    pub name: String,
    /// The URL that clients use to reach the node.
    pub url: String,
    /// The reason that the node's state is unknown, or `null` if the node is responding.
    pub problem: Option<String>,
    /// Any errors that the node itself reports, such as alarms.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
}

/// A node's response to a status request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The node's number.
    pub node: u32,
    /// The node's current term.
    pub term: u64,
    /// The current leader according to this node, or `null` if it doesn't know of one.
    pub leader: Option<u32>,
    /// The index of the last entry that the node knows is committed.
    pub commit_index: u64,
    /// The index of the last entry that the node has applied to its store.
    pub last_applied: u64,
}

/// A message on the wire.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentMessage {
    /// The ID that later events use to refer to this message.
    pub id: u64,
    /// The node that sent the message.
    pub from: u32,
    /// The node that the message is addressed to.
    pub to: u32,
    /// The time at which the message is due to arrive.
    pub arrives_at: Time,
    /// The contents of the message.
    pub message: RaftMessage,
}

/// Whether a message arrived, or how it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    /// The message was delivered.
    Arrived,
    /// The message was dropped by a `drop` action or a fault.
    Dropped,
    /// The message was lost because the link was cut or the connection closed.
    Cut,
    /// The receiving node wasn't running.
    Unreachable,
    /// A log file mentions the message but doesn't say whether it arrived.
    Unknown,
}

/// The result of a client's request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TraceAnswer {
    /// The value was written.
    Written,
    /// The key was deleted.
    Deleted,
    /// The key to be deleted didn't exist.
    NotFound,
    /// A compare-and-set didn't find the expected value. The field holds the actual value, or
    /// `null` if the key didn't exist.
    Mismatch(Option<String>),
    /// A read succeeded. The field holds the value, or `null` if the key didn't exist.
    Value(Option<String>),
    /// A write timed out, so it may or may not have taken effect.
    Unknown,
    /// A read timed out.
    Unread,
    /// The node rejected the request because it isn't a voter. The request had no effect.
    NoVote { node: u32 },
    /// A compare-and-set didn't find the expected value, and the node didn't report the actual one.
    Differed,
    /// The request failed with an error that guarantees it had no effect.
    Failed(String),
}

impl From<&TraceAnswer> for Answer {
    fn from(answer: &TraceAnswer) -> Self {
        let to_value = |text: &Option<String>| text.clone().and_then(|text| Value::new(text).ok());
        match answer {
            TraceAnswer::Written => Self::Outcome(Outcome::Written),
            TraceAnswer::Deleted => Self::Outcome(Outcome::Deleted),
            TraceAnswer::NotFound => Self::Outcome(Outcome::NotFound),
            TraceAnswer::Mismatch(found) => Self::Outcome(Outcome::Mismatch(to_value(found))),
            TraceAnswer::Value(found) => Self::Value(to_value(found)),
            TraceAnswer::Unknown => Self::Unknown,
            TraceAnswer::Unread => Self::Unread,
            TraceAnswer::Differed => Self::Differed,
            TraceAnswer::Failed(error) => Self::Failed(error.as_str().into()),
            TraceAnswer::NoVote { node } => Self::Refused(Refusal::NotVoter(NodeId(*node))),
        }
    }
}

/// A message from the Kvorum server to the app while it shows a real cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromObserver {
    /// The next lines of the trace. The first message contains all lines so far.
    Trace(String),
    /// Output for the console.
    Printed { text: String, is_problem: bool },
    /// The reason why a [`FromPage::Do`] command was rejected.
    Refused(String),
    /// The programs that give their names in their HTTP requests. They aren't part of the trace.
    RealClients(Vec<RealClient>),
}

/// A message from the app to the Kvorum server that runs a real cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromPage {
    /// Runs a script command on behalf of one of the app's controls.
    Do(String),
    /// The same as `Do`, except that a failure isn't reported.
    Try(String),
    /// Runs a line or a whole script that was typed into the console.
    Type(String),
}

/// Why a trace can't be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TraceError {
    #[error("the trace is larger than {} MiB", MAX_TRACE_BYTES / (1024 * 1024))]
    TooLong,
    #[error("the trace contains no events")]
    Empty,
    /// The number of the invalid line, counting from 1, and what's wrong with it.
    #[error("line {0} of the trace can't be read: {1}")]
    Line(usize, String),
}

/// Whether `text` is in Kvorum's own trace format, rather than a log that has to be imported. A
/// trace starts with a `begun` event, although other output may come before it.
pub fn is_native_trace(text: &str) -> bool {
    text.lines()
        .map(str::trim)
        .filter(|line| line.starts_with('{'))
        .take(MAX_LINES_TO_DETECT_FORMAT)
        .any(|line| line.contains("\"begun\"") && serde_json::from_str::<TraceEvent>(line).is_ok())
}

/// Parses a trace or a part of one, skipping blank lines and any other output before the first
/// event. Fails at the first invalid line.
pub fn read(text: &str) -> Result<Vec<TraceEvent>, TraceError> {
    if text.len() > MAX_TRACE_BYTES {
        return Err(TraceError::TooLong);
    }

    let parse_line = |(number, line): (usize, &str)| {
        serde_json::from_str(line).map_err(|error| TraceError::Line(number, error.to_string()))
    };
    let numbered_lines = (1..).zip(text.lines());
    numbered_lines
        .skip_while(|(_, line)| !line.trim_start().starts_with('{'))
        .filter(|(_, line)| !line.trim().is_empty())
        .map(parse_line)
        .collect()
}

/// Serializes an event as one line of a trace, including the newline.
pub fn write(event: &TraceEvent) -> String {
    // This can't fail, because events contain only plain data such as strings, numbers, and lists.
    let mut line = serde_json::to_string(event).unwrap_or_default();
    line.push('\n');
    line
}

/// A node's own record of its state. Omitted fields are unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// The node's number.
    pub node: u32,
    /// The node's current role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// The node's current term, or 0 if it's unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The candidate that the node voted for in `term`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vote: Option<u32>,
    /// The current leader according to this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<u32>,
    /// The index of the last entry that the node knows is committed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_index: Option<u64>,
    /// The index of the last entry that the node has applied to its store.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_applied: Option<u64>,
    /// The index of the last entry in the node's log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// Whether Kvorum should skip comparing this report with the node's previous one, for example
    /// because the node may have restarted without logging it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub after_gap: bool,
}

/// A node's observed role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The node accepts entries from a leader and responds to vote requests.
    Follower,
    /// The node is requesting pre-votes before it starts an election.
    PreCandidate,
    /// The node has started an election and is requesting votes.
    Candidate,
    /// The node has won the election for its term.
    Leader,
}
