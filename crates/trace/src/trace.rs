//! The trace format: one observed event per line, as JSON. An observer writes it, a page reads it
//! as it arrives, and a saved trace can be opened without the cluster.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{Outcome, Value};
use kvorum_raft::{NodeId, Refusal};
use kvorum_sim::cluster::Answer;
use serde::{Deserialize, Serialize};

use super::message::RaftMessage;

/// The longest trace that is read, in bytes: hours of a cluster at a speed that people can follow.
pub const MAX_TRACE_BYTES: usize = 64 * 1024 * 1024;

/// An observed event with its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceEvent {
    /// Microseconds since the cluster was started, or since it was seen first.
    pub at: Time,
    pub what: TraceEventKind,
}

/// The content of a trace event. Nodes are named by their numbers, 3 for `n3`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TraceEventKind {
    /// The first event of a trace.
    Begun(SystemInfo),
    /// The members, as the cluster reports them.
    Members { voters: Vec<u32>, learners: Vec<u32> },
    /// A process started for the first time. Later kills and restarts are "done" events.
    Started { node: u32 },
    /// A process ended by itself, with the last line that it printed.
    Ended { node: u32, said: String },
    /// A line that a process wrote to its log or to stderr.
    Printed { node: u32, line: String },
    /// A process does not follow the protocol. The sentence comes after the node's name and a
    /// colon.
    Problem { node: u32, sentence: String },
    /// The writer of the trace has found a violation, perhaps one that the other events don't show:
    /// `liveness`, or a workload.
    Violated { property: String, sentence: String },
    /// Something was done to the cluster. `action` is the command in the script language:
    /// `kill n1`.
    Done { action: String },
    /// A member's answer to a status request.
    Status(Status),
    /// A node has written down its state, in its log or in a trace.
    Reported(Report),
    /// A member's name and address, and whether it answers. The latest event of a member counts.
    Health(Health),
    /// The data in a member's store.
    Stored { node: u32, entries: Vec<(String, String)>, len: usize, digest: String },
    /// A message has left its sender.
    Sent(Mail),
    /// A message is delayed: it is held until the delay is over, or until somebody releases it.
    Held { id: u64 },
    /// The network has made a copy of a message in flight. `copy` is the number of the copy.
    Duplicated { id: u64, copy: u64, arrives_at: Time },
    /// A message arrived or was lost.
    Over { id: u64, fate: Fate },
    /// Something on the wire could not be decoded. It was passed on.
    Undecoded { from: u32, to: u32 },
    /// A client has sent a request. `action` is the request in the script language:
    /// `as c2 set color blue`.
    Asked { request: u64, action: String, to: u32, arrives_at: Time },
    /// The node that was asked has answered.
    Replied { request: u64, arrives_at: Time },
    /// The client has the answer, or has given up.
    Answered { request: u64, answer: TraceAnswer },
}

/// A description of the observed system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SystemInfo {
    /// Its name and version: `etcd 3.5.1`.
    pub engine: String,
    /// When the trace began, in milliseconds since 1970; 0 if that is unknown. Logs without a year
    /// get 1972.
    #[serde(default)]
    pub began_ms: u64,
    pub heartbeat: Duration,
    pub election_timeout: Duration,
    /// The delay that Kvorum adds to each message, so that you can follow it.
    pub latency: Duration,
    #[serde(default, skip_serializing_if = "System::is_etcd")]
    pub system: System,
    /// Whether the nodes start with the data of an earlier run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_old_data: bool,
}

/// The kind of system. It determines what can be observed and deduced, and which commands work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum System {
    /// Processes of etcd or of its Raft library, with their messages.
    #[default]
    Etcd,
    /// Any other program, with its messages.
    Program,
    /// An etcd cluster that Kvorum did not start, seen through its API and only read.
    Endpoints,
    /// The same, with the permission to write.
    WritableEndpoints,
    /// The logs of nodes. They mention only some messages, and their clocks may differ.
    Logs,
}

impl System {
    pub(super) fn is_etcd(&self) -> bool {
        *self == Self::Etcd
    }

    /// Whether it is seen only through its API.
    pub fn is_endpoints(self) -> bool {
        matches!(self, Self::Endpoints | Self::WritableEndpoints)
    }
}

/// A member of a cluster that is seen through its API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    pub node: u32,
    /// Its name in the cluster.
    pub name: String,
    /// Its address for clients.
    pub url: String,
    /// Why its state is unknown, as in `it does not answer`; `null` while it answers.
    pub problem: Option<String>,
    /// The errors that it reports itself, such as alarms.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
}

/// A member's answer to a status request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub node: u32,
    pub term: u64,
    pub leader: Option<u32>,
    pub commit_index: u64,
    pub last_applied: u64,
}

/// A message on the wire.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mail {
    pub id: u64,
    pub from: u32,
    pub to: u32,
    pub arrives_at: Time,
    pub message: RaftMessage,
}

/// Whether a message arrived, or how it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    Arrived,
    /// A `drop` action or a fault dropped it.
    Dropped,
    /// The link is cut, or its connection has ended.
    Cut,
    /// The receiver was not running.
    Unreachable,
    /// A log mentions the message, but not whether it arrived.
    Unknown,
}

/// An answer to a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TraceAnswer {
    Written,
    Deleted,
    NotFound,
    /// Compare and set found this value, or none.
    Mismatch(Option<String>),
    Value(Option<String>),
    /// No answer to a write came in time.
    Unknown,
    /// No answer to a read came in time.
    Unread,
    /// The member that was asked has no vote, and has refused: nothing has happened.
    NoVote {
        node: u32,
    },
    /// Compare and set found another value, and the node did not say which.
    Differed,
    /// An error which promises that nothing has happened.
    Failed(String),
}

impl From<&TraceAnswer> for Answer {
    fn from(answer: &TraceAnswer) -> Self {
        let value = |text: &Option<String>| text.clone().and_then(|text| Value::new(text).ok());
        match answer {
            TraceAnswer::Written => Self::Outcome(Outcome::Written),
            TraceAnswer::Deleted => Self::Outcome(Outcome::Deleted),
            TraceAnswer::NotFound => Self::Outcome(Outcome::NotFound),
            TraceAnswer::Mismatch(found) => Self::Outcome(Outcome::Mismatch(value(found))),
            TraceAnswer::Value(found) => Self::Value(value(found)),
            TraceAnswer::Unknown => Self::Unknown,
            TraceAnswer::Unread => Self::Unread,
            TraceAnswer::Differed => Self::Differed,
            TraceAnswer::Failed(error) => Self::Failed(error.as_str().into()),
            TraceAnswer::NoVote { node } => Self::Refused(Refusal::NotVoter(NodeId(*node))),
        }
    }
}

/// A message from the hub to a page that shows a real cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromObserver {
    /// The next lines of the trace. The first message contains all lines so far.
    Trace(String),
    /// Output for the console.
    Printed { text: String, is_problem: bool },
    /// Why the command of a control can't be carried out.
    Refused(String),
}

/// A message to the hub from a page that shows a real cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromPage {
    /// The user used a control. The text is the command in the script language.
    Do(String),
    /// The same, but a failure is not reported.
    Try(String),
    /// A line, or a script, was typed into the console.
    Type(String),
}

/// Why a trace can't be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TraceError {
    TooLong,
    Empty,
    /// A line number, from 1, and the error in that line.
    Line(usize, String),
}

impl fmt::Display for TraceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLong => {
                write!(f, "the trace is larger than {} MB", MAX_TRACE_BYTES / 1_048_576)
            }
            Self::Empty => write!(f, "the trace contains no events"),
            Self::Line(line, why) => write!(f, "line {line} of the trace can't be read: {why}"),
        }
    }
}

impl std::error::Error for TraceError {}

/// Whether the text is in Kvorum's own trace format.
pub fn is_own(text: &str) -> bool {
    beginning(text)
        .any(|line| line.contains("\"begun\"") && serde_json::from_str::<TraceEvent>(line).is_ok())
}

/// The first lines that look like JSON objects. Other output may precede them.
fn beginning(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| line.starts_with('{')).take(50)
}

/// Reads a trace, or a part of one. Fails at the first unreadable line.
pub fn read(text: &str) -> Result<Vec<TraceEvent>, TraceError> {
    if text.len() > MAX_TRACE_BYTES {
        return Err(TraceError::TooLong);
    }
    // Skip other output before the trace.
    let lines = (1..).zip(text.lines()).skip_while(|(_, line)| !line.trim_start().starts_with('{'));
    let lines = lines.filter(|(_, line)| !line.trim().is_empty());
    let read = |(number, line): (usize, &str)| {
        serde_json::from_str(line).map_err(|error| TraceError::Line(number, error.to_string()))
    };
    lines.map(read).collect()
}

/// Serializes an event as a line, including the newline.
pub fn write(event: &TraceEvent) -> String {
    // Can't fail: events contain only strings, numbers and lists.
    let mut line = serde_json::to_string(event).unwrap_or_default();
    line.push('\n');
    line
}

/// A node's own record of its state. Omitted fields are unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    pub node: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// 0 if the term is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The candidate that it has voted for in `term`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vote: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_applied: Option<u64>,
    /// The index of the last entry of its log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// Whether it may have restarted without a line since its last report. The two are then not
    /// compared.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub after_gap: bool,
}

/// The role of a member, as far as it was observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Follower,
    /// It asks for pre-votes.
    PreCandidate,
    Candidate,
    Leader,
}
