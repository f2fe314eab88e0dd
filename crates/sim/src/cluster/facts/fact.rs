//! The reports that a cluster produces as it runs, which the code calls *facts*.
//!
//! A [`Fact`] records what happened and when. The `Display` implementation for [`FactKind`]
//! describes it in a sentence, and the app, the console, scripts, and golden files all use that
//! same wording. The sentences that explain a node's decisions are in `sentences.rs`.

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_determinism::time::Time;
use kvorum_program::Failure;
use kvorum_raft::store::ClientId;
use kvorum_raft::{MessageKind, NodeId, Note, RefusedVote, Rule};

use super::blocked::Blockage;
use super::programs::RaftChange;
use super::requests::{write_hop, write_response};
use super::sentences;
use crate::cluster::actions::action::format_partition;
use crate::cluster::clients::client::client_name;
use crate::cluster::{
    ActorFact, ActorName, Answer, Body, ClockChange, DiskRecovery, DiskState, Endpoint, Hop, Loss,
    MessageAction, Operation, RequestId, RoleKind,
};

/// Something that happened in the cluster, and when it happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    pub at: Time,
    pub what: FactKind,
}

/// What happened in a [`Fact`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactKind {
    /// A node running the built-in Raft did or decided something.
    Server(NodeId, Note),
    /// The Raft state in a program's memory changed.
    Shifted(NodeId, RaftChange),
    /// A program logged `words` from this line of its source code.
    Said { node: NodeId, line: u32, words: Arc<str> },
    /// A node's process printed a line, or Kvorum has something to report about that process.
    Printed { node: NodeId, words: Arc<str>, is_problem: bool },
    /// A program failed.
    Failed(NodeId, Failure),
    /// A node became blocked.
    Blocked(Box<Blockage>),
    /// A fault occurred or was repaired.
    Fault(Fault),
    /// A rule was turned on (`true`) or off (`false`).
    Switched(Rule, bool),
    /// A new node was started.
    Started(NodeId),
    /// A node was shut down because its removal from the cluster was committed.
    SwitchedOff(NodeId),
    /// A message was lost.
    Lost { kind: MessageType, from: Endpoint, to: Endpoint, loss: Loss },
    /// The user dropped, delayed, duplicated, or delivered a message manually.
    Handled { kind: MessageType, from: Endpoint, to: Endpoint, handling: MessageAction },
    /// A client's request took another step, such as being sent, redirected, or appended.
    /// `actor_name` is that of its [trace](crate::cluster::RequestTrace::actor_name).
    Request {
        id: RequestId,
        client: ClientId,
        actor_name: Option<ActorName>,
        operation: Operation,
        hop: Hop,
    },
    /// A client's request finished.
    Answered {
        id: RequestId,
        client: ClientId,
        actor_name: Option<ActorName>,
        operation: Operation,
        answer: Answer,
    },
    /// A client that runs routines took a step, or something happened to it.
    Actor(Arc<ActorFact>),
}

/// The type of a message on the network, including messages to and from clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageType {
    Raft(MessageKind),
    /// A program's message that isn't one of Raft's message types.
    Other,
    Request,
    Answer,
}

/// A fault in a node, disk, clock, or network link, or the repair of one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A node was killed. If `torn` is true, the last write to its disk may be incomplete.
    Killed {
        node: NodeId,
        torn: bool,
    },
    /// A node's disk was erased.
    Wiped(NodeId),
    /// A node restarted with `entries` entries on its disk, the first `snapshot` of which are in a
    /// snapshot. `recovered` describes what it found after the last durable write.
    Restarted {
        node: NodeId,
        entries: u64,
        snapshot: u64,
        recovered: DiskRecovery,
    },
    /// A node that runs a program restarted. `has_saved` says whether it found saved data on its
    /// disk.
    Relaunched {
        node: NodeId,
        has_saved: bool,
    },
    ClockSet(NodeId, ClockChange),
    /// A node's disk became faulty or was repaired.
    DiskSet(NodeId, DiskState),
    /// A node stopped because a write to its disk failed.
    Stopped {
        node: NodeId,
        state: DiskState,
    },
    /// A crash lost writes that the disk had already reported as durable.
    Lied {
        node: NodeId,
        lost: usize,
    },
    /// A real process exited on its own. `said` is the last thing it printed.
    Ended {
        node: NodeId,
        said: Arc<str>,
    },
    Paused(NodeId),
    Resumed(NodeId),
    Partitioned(Vec<Vec<NodeId>>),
    Healed,
    /// The link from the first node to the second was cut.
    Cut(NodeId, NodeId),
    /// The link from the first node to the second was restored.
    Mended(NodeId, NodeId),
}

/// The category of a fact, which determines how it's filtered and colored in the event log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Election,
    Replication,
    Commit,
    Membership,
    Fault,
    Client,
    /// A program's output.
    Program,
}

impl Topic {
    /// The name that identifies this topic in files and in the app's HTML.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Election => "election",
            Self::Replication => "replication",
            Self::Commit => "commit",
            Self::Membership => "membership",
            Self::Fault => "fault",
            Self::Client => "client",
            Self::Program => "program",
        }
    }
}

impl Body {
    /// The type of this message. A program's message counts as a Raft message if it has one of
    /// Raft's message types.
    pub fn kind(&self) -> MessageType {
        match self {
            Self::Raft(_) | Self::Program(_) => {
                self.raft_kind().map_or(MessageType::Other, MessageType::Raft)
            }
            Self::Request(_) => MessageType::Request,
            Self::Answer(_) => MessageType::Answer,
        }
    }
}

impl MessageType {
    /// The name to show for this message type. Raft's messages use the names from the paper.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Raft(kind) => kind.name(),
            Self::Other => "message",
            Self::Request => "request",
            Self::Answer => "answer",
        }
    }
}

impl FactKind {
    /// The topic that determines how this fact is filtered and colored in the event log.
    pub fn topic(&self) -> Topic {
        match self {
            Self::Server(_, note) => note_topic(note),
            Self::Fault(_) | Self::Lost { .. } | Self::Handled { .. } | Self::Switched(..) => {
                Topic::Fault
            }
            Self::Shifted(_, change) => change.topic(),
            Self::Said { .. } | Self::Printed { is_problem: false, .. } => Topic::Program,
            Self::Failed(..) | Self::Printed { .. } => Topic::Fault,
            Self::Blocked(blockage) => blockage.on.topic(),
            Self::Started(_) | Self::SwitchedOff(_) => Topic::Membership,
            Self::Request { .. } | Self::Answered { .. } => Topic::Client,
            Self::Actor(fact) => fact.topic(),
        }
    }

    /// Whether this fact is routine enough for a summary to leave out.
    pub fn is_detail(&self) -> bool {
        match self {
            Self::Server(_, note) => matches!(
                note,
                Note::CountedVote { .. }
                    | Note::AnsweredPreVote {
                        refused: None | Some(RefusedVote::OldTerm { .. }),
                        ..
                    }
                    | Note::Proposed { noop: false, .. }
                    | Note::Persisted { .. }
                    | Note::SteppedBack { .. }
                    | Note::ConfirmedRead { .. }
                    | Note::LearnedCommit { .. }
            ),
            Self::Shifted(node, change) => change.is_detail(*node),
            // A lost message stands out only if the user dropped it.
            Self::Lost { loss, .. } => *loss != Loss::Dropped,
            Self::Actor(fact) => fact.is_detail(),
            // A routine's own fact says what the response means to it.
            Self::Answered { client, actor_name, .. } => client.is_actor() && actor_name.is_none(),
            _ => false,
        }
    }

    /// Whether this fact is about a request that someone asked for, rather than one from a routine
    /// or a workload.
    pub fn is_by_hand(&self) -> bool {
        match self {
            Self::Request { client, actor_name, .. }
            | Self::Answered { client, actor_name, .. } => {
                client.is_by_hand() || actor_name.is_some()
            }
            _ => false,
        }
    }

    /// Whether this fact deserves emphasis, which is the case when a node becomes leader.
    pub fn is_headline(&self) -> bool {
        matches!(
            self,
            Self::Server(_, Note::BecameLeader { .. })
                | Self::Shifted(_, RaftChange::Became { role: RoleKind::Leader, .. })
        )
    }

    /// The node that this fact is mainly about, if there is one.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Server(node, _)
            | Self::Started(node)
            | Self::SwitchedOff(node)
            | Self::Shifted(node, _)
            | Self::Said { node, .. }
            | Self::Printed { node, .. }
            | Self::Failed(node, _) => Some(*node),
            Self::Blocked(blockage) => Some(blockage.node),
            Self::Fault(
                Fault::Killed { node, .. }
                | Fault::Wiped(node)
                | Fault::ClockSet(node, _)
                | Fault::DiskSet(node, _)
                | Fault::Stopped { node, .. }
                | Fault::Ended { node, .. }
                | Fault::Lied { node, .. }
                | Fault::Restarted { node, .. }
                | Fault::Relaunched { node, .. }
                | Fault::Paused(node)
                | Fault::Resumed(node),
            ) => Some(*node),
            _ => None,
        }
    }
}

/// Returns the event log topic for something that a Raft node did or decided.
fn note_topic(note: &Note) -> Topic {
    match note {
        Note::StoodForElection { .. }
        | Note::AskedForPreVotes { .. }
        | Note::AnsweredPreVote { .. }
        | Note::Voted { .. }
        | Note::GaveVote { .. }
        | Note::RefusedVote { .. }
        | Note::CountedVote { .. }
        | Note::BecameLeader { .. }
        | Note::SteppedDown { .. }
        | Note::TransferBegan { .. }
        | Note::AskedToStand { .. }
        | Note::TransferEnded { .. } => Topic::Election,
        Note::Committed { .. } | Note::LearnedCommit { .. } => Topic::Commit,
        Note::ProposedConfig { .. } | Note::ChangeEnded { .. } => Topic::Membership,
        Note::ConfirmedRead { .. } => Topic::Client,
        Note::TookSnapshot { .. }
        | Note::SendsSnapshot { .. }
        | Note::GaveUpSnapshot { .. }
        | Note::InstalledSnapshot { .. }
        | Note::RefusedSnapshot { .. }
        | Note::Proposed { .. }
        | Note::Appended { .. }
        | Note::Truncated { .. }
        | Note::Conflicted { .. }
        | Note::SteppedBack { .. }
        | Note::IgnoredAnswer { .. }
        | Note::Persisted { .. } => Topic::Replication,
    }
}

/// Describes what happened in a sentence.
impl fmt::Display for FactKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(node, note) => sentences::write_note(f, *node, note),
            Self::Shifted(node, change) => change.write(f, *node),
            Self::Said { node, line, words } => write!(f, "{node}, line {line}: {words}"),
            Self::Printed { node, words, .. } => write!(f, "{node}: {words}"),
            Self::Failed(node, failure) => write!(f, "{node}'s program has failed: {failure}."),
            Self::Blocked(blockage) => blockage.fmt(f),
            Self::Fault(fault) => fault.fmt(f),
            Self::Switched(rule, is_on) => write_rule_change(f, *rule, *is_on),
            Self::Started(node) => {
                write!(f, "{node} starts with an empty disk and waits to join the cluster.")
            }
            Self::SwitchedOff(node) => {
                write!(f, "{node} is no longer a member of the cluster, so it's shut down.")
            }
            Self::Lost { kind, from, to, loss } => write_loss(f, *kind, from, to, *loss),
            Self::Handled { kind, from, to, handling } => {
                write_handling(f, *kind, from, to, *handling)
            }
            Self::Request { client, actor_name, operation, hop, .. } => {
                write_hop(f, *client, client_name(client, actor_name.as_ref()), operation, hop)
            }
            Self::Answered { client, actor_name, operation, answer, .. } => {
                let name = client_name(client, actor_name.as_ref());
                write_response(f, *client, name, operation, answer)
            }
            Self::Actor(fact) => fact.fmt(f),
        }
    }
}

pub(super) fn write_loss(
    f: &mut fmt::Formatter<'_>,
    kind: MessageType,
    from: &dyn fmt::Display,
    to: &dyn fmt::Display,
    loss: Loss,
) -> fmt::Result {
    write!(f, "The {kind} from {from} to {to} is lost because {loss}.")
}

pub(super) fn write_handling(
    f: &mut fmt::Formatter<'_>,
    kind: MessageType,
    from: &dyn fmt::Display,
    to: &dyn fmt::Display,
    handling: MessageAction,
) -> fmt::Result {
    write!(f, "The {kind} from {from} to {to} ")?;
    match handling {
        MessageAction::Drop => write!(f, "is dropped manually."),
        MessageAction::Delay(delay) => write!(f, "is delayed by {delay}."),
        MessageAction::Duplicate => write!(f, "is duplicated, so two copies are now in flight."),
        MessageAction::Deliver => write!(f, "is delivered manually."),
    }
}

impl fmt::Display for MessageType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Killed { node, torn: false } => {
                write!(f, "{node} is killed and loses everything that wasn't saved to disk.")
            }
            Self::Killed { node, torn: true } => write!(
                f,
                "{node} is killed in the middle of a write, so the last record on its disk may be \
                 incomplete."
            ),
            Self::Wiped(node) => {
                write!(f, "{node}'s disk is wiped, erasing its term, vote, and log.")
            }
            Self::ClockSet(node, change) => write_clock_change(f, *node, *change),
            Self::DiskSet(node, state) => write_disk_state(f, *node, *state),
            Self::Stopped { node, state: DiskState::Full } => write!(
                f,
                "{node} stops because its disk is full and it must not acknowledge data that it \
                 can't save."
            ),
            Self::Stopped { node, .. } => {
                write!(
                    f,
                    "{node} stops because an fsync failed and it can no longer tell what's on its \
                     disk."
                )
            }
            Self::Lied { node, lost } => write!(
                f,
                "{node}'s disk lied: {} that it reported as saved {} lost.",
                counted(*lost as u64, "write", "writes"),
                noun(*lost as u64, "was", "were")
            ),
            Self::Restarted { node, entries, snapshot, recovered } => {
                write!(f, "{node} restarts ")?;
                write_recovery(f, *entries, *snapshot, *recovered)
            }
            Self::Relaunched { node, has_saved: true } => {
                write!(f, "{node} restarts with the data that its program saved.")
            }
            Self::Relaunched { node, has_saved: false } => {
                write!(f, "{node} restarts from scratch because its program hasn't saved anything.")
            }
            Self::Ended { node, said } if said.is_empty() => {
                write!(f, "{node}'s process has exited.")
            }
            Self::Ended { node, said } => {
                write!(f, "{node}'s process has exited: {said}.")
            }
            Self::Paused(node) => {
                write!(f, "{node} is paused, so its messages are queued until it resumes.")
            }
            Self::Resumed(node) => write!(f, "{node} resumes."),
            Self::Partitioned(groups) => {
                write!(f, "The network is split: {}.", format_partition(groups))
            }
            Self::Healed => write!(f, "All links are restored."),
            Self::Cut(from, to) => write!(f, "The link from {from} to {to} is cut."),
            Self::Mended(from, to) => write!(f, "The link from {from} to {to} is restored."),
        }
    }
}

/// Writes the sentence for turning a rule on or off, including a reminder of what the rule does.
fn write_rule_change(f: &mut fmt::Formatter<'_>, rule: Rule, is_on: bool) -> fmt::Result {
    let state = if is_on {
        "on, so"
    } else if rule.on_by_default() {
        "off. Normally,"
    } else {
        "off. When it's on,"
    };
    let effect = rule.about().guards;
    write!(f, "The {rule} rule is {state} {effect}.")
}

/// Writes the sentence for a change to the rate of `node`'s clock, its offset, or both.
fn write_clock_change(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    change: ClockChange,
) -> fmt::Result {
    write!(f, "{node}'s clock")?;
    if let Some(rate) = change.rate {
        write!(f, " now runs at {rate} times normal speed")?;
    }
    if let Some(offset) = change.offset {
        let conjunction = if change.rate.is_some() { " and" } else { "" };
        write!(f, "{conjunction} is off by {offset}")?;
    }
    write!(f, ".")
}

/// Writes the sentence that announces the new state of `node`'s disk.
fn write_disk_state(f: &mut fmt::Formatter<'_>, node: NodeId, state: DiskState) -> fmt::Result {
    let description = match state {
        DiskState::Good => "is accepting writes again",
        DiskState::Full => "is full and can't accept any more writes",
        DiskState::Failing => "is failing, so every fsync returns an error",
        DiskState::Lying => {
            "now confirms writes that a crash would erase, so Raft's guarantees no longer hold"
        }
    };
    write!(f, "{node}'s disk {description}.")
}

/// Completes a sentence that begins with `n1 restarts ` by describing what the node found on its
/// disk.
fn write_recovery(
    f: &mut fmt::Formatter<'_>,
    entry_count: u64,
    entries_in_snapshot: u64,
    recovered: DiskRecovery,
) -> fmt::Result {
    match entry_count {
        0 => write!(f, "with an empty log")?,
        _ => write!(f, "and loads {} from disk", counted(entry_count, "entry", "entries"))?,
    }
    if entries_in_snapshot > 0 {
        write!(f, " ({entries_in_snapshot} in a snapshot)")?;
    }

    // Writes that were in progress during the crash may have survived, in whole or in part.
    let intact_writes = recovered.whole;
    match intact_writes {
        0 => {}
        1 => write!(f, ". Its last write turns out to be intact")?,
        _ => write!(
            f,
            ". Its last {} turn out to be intact",
            counted(intact_writes as u64, "write", "writes")
        )?,
    }

    match recovered.torn_bytes {
        0 => write!(f, "."),
        torn_bytes => {
            let size = counted(torn_bytes as u64, "byte", "bytes");
            write!(f, ". It discards an incomplete record ({size}) at the end.")
        }
    }
}
