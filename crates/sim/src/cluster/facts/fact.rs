//! The reports that a cluster produces as it runs, which the code calls *facts*.
//!
//! A [`Fact`] records what happened and when. The `Display` implementation for [`FactKind`]
//! describes it in a sentence, and the app, the console, scripts, and golden files all use that
//! same wording. The sentences that explain a node's decisions are in `sentences.rs`.

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_program::Failure;
use kvorum_raft::store::ClientId;
use kvorum_raft::{MessageKind, NodeId, Note, RefusedVote, Rule};

use super::blocked::Blockage;
use super::programs::RaftChange;
use super::requests::{write_answer, write_hop};
use super::sentences;
use crate::cluster::actions::action::sides;
use crate::cluster::{
    Answer, Body, ClockChange, DiskRecovery, DiskState, Endpoint, Hop, Loss, MessageAction,
    Operation, RequestId, RoleKind,
};
use crate::counts::{counted, noun};

/// Something that happened at an instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    pub at: Time,
    pub what: FactKind,
}

/// The content of a [`Fact`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactKind {
    /// A server did or decided something.
    Server(NodeId, Note),
    /// The memory of a program has changed.
    Shifted(NodeId, RaftChange),
    /// A program logged this text from this source line.
    Said { node: NodeId, line: u32, words: Arc<str> },
    /// A process has printed this line, or Kvorum says this about it.
    Printed { node: NodeId, words: Arc<str>, is_problem: bool },
    /// A program failed.
    Failed(NodeId, Failure),
    /// A node became blocked.
    Blocked(Box<Blockage>),
    /// A fault, or the end of one.
    Fault(Fault),
    /// A rule was switched on or off.
    Switched(Rule, bool),
    /// A new node was started.
    Started(NodeId),
    /// The configuration without the server is committed; it is switched off.
    SwitchedOff(NodeId),
    /// A message was lost.
    Lost { kind: MailKind, from: Endpoint, to: Endpoint, loss: Loss },
    /// A message was delayed, duplicated or delivered by hand.
    Handled { kind: MailKind, from: Endpoint, to: Endpoint, handling: MessageAction },
    /// A client's request went a step further.
    Request { id: RequestId, client: ClientId, operation: Operation, hop: Hop },
    /// A client's request ended.
    Answered { id: RequestId, client: ClientId, operation: Operation, answer: Answer },
}

/// The kinds of all messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MailKind {
    Raft(MessageKind),
    /// A program's message whose type is not one of Raft's.
    Other,
    Request,
    Answer,
}

/// A fault of the world, or its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The last write to its disk may be torn.
    Killed {
        node: NodeId,
        torn: bool,
    },
    /// Its disk is empty.
    Wiped(NodeId),
    /// Restarted with `entries` entries on disk, the first `snapshot` of them compacted.
    /// `recovered` describes the bytes found after the last durable write.
    Restarted {
        node: NodeId,
        entries: u64,
        snapshot: u64,
        recovered: DiskRecovery,
    },
    /// The restart of a node that runs a program; `has_saved` if its disk has saved data.
    Relaunched {
        node: NodeId,
        has_saved: bool,
    },
    ClockSet(NodeId, ClockChange),
    /// The disk's state was changed.
    DiskSet(NodeId, DiskState),
    /// The node stopped, because its disk refused a write.
    Stopped {
        node: NodeId,
        state: DiskState,
    },
    /// A crash lost writes that the disk had reported as durable.
    Lied {
        node: NodeId,
        lost: usize,
    },
    /// A real process exited by itself; `said` is its last output.
    Ended {
        node: NodeId,
        said: Arc<str>,
    },
    Paused(NodeId),
    Resumed(NodeId),
    Partitioned(Vec<Vec<NodeId>>),
    Healed,
    Cut(NodeId, NodeId),
    Mended(NodeId, NodeId),
}

/// The category of a fact, for filters and colors.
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
    /// Its name in files and in the page's markup.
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
    pub fn kind(&self) -> MailKind {
        match self {
            Self::Raft(_) | Self::Program(_) => {
                self.raft_kind().map_or(MailKind::Other, MailKind::Raft)
            }
            Self::Request(_) => MailKind::Request,
            Self::Answer(_) => MailKind::Answer,
        }
    }
}

impl MailKind {
    /// The paper's name of the message; `request` or `answer` for client traffic.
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
    /// The topic of the fact, for filters and colors.
    pub fn topic(&self) -> Topic {
        match self {
            Self::Server(_, note) => match note {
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
            },
            Self::Fault(_) | Self::Lost { .. } | Self::Handled { .. } | Self::Switched(..) => {
                Topic::Fault
            }
            Self::Shifted(_, change) => change.topic(),
            Self::Said { .. } | Self::Printed { is_problem: false, .. } => Topic::Program,
            Self::Failed(..) | Self::Printed { .. } => Topic::Fault,
            Self::Blocked(blocked) => blocked.on.topic(),
            Self::Started(_) | Self::SwitchedOff(_) => Topic::Membership,
            Self::Request { .. } | Self::Answered { .. } => Topic::Client,
        }
    }

    /// Whether it is a detail that a summary may leave out.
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
            Self::Lost { loss, .. } => *loss != Loss::Dropped,
            _ => false,
        }
    }

    /// Whether the fact deserves emphasis: there is a new leader.
    pub fn is_headline(&self) -> bool {
        matches!(
            self,
            Self::Server(_, Note::BecameLeader { .. })
                | Self::Shifted(_, RaftChange::Became { stance: RoleKind::Leader, .. })
        )
    }

    /// The node that the fact is mainly about.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Server(node, _)
            | Self::Started(node)
            | Self::SwitchedOff(node)
            | Self::Shifted(node, _)
            | Self::Said { node, .. }
            | Self::Printed { node, .. }
            | Self::Failed(node, _) => Some(*node),
            Self::Blocked(blocked) => Some(blocked.node),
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

/// The sentence, without the time.
impl fmt::Display for FactKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(node, note) => sentences::write_note(f, *node, note),
            Self::Shifted(node, change) => change.write(f, *node),
            Self::Said { node, line, words } => write!(f, "{node}, line {line}: {words}"),
            Self::Printed { node, words, .. } => write!(f, "{node}: {words}"),
            Self::Failed(node, failure) => write!(f, "{node}'s program has failed: {failure}."),
            Self::Blocked(blocked) => blocked.fmt(f),
            Self::Fault(fault) => fault.fmt(f),
            Self::Switched(rule, on) => {
                let state = match on {
                    true => "on, so",
                    false if rule.on_by_default() => "off. Normally,",
                    false => "off. When it's on,",
                };
                write!(f, "The {rule} rule is {state} {}.", rule.about().guards)
            }
            Self::Started(node) => {
                write!(f, "{node} starts with an empty disk and waits to join the cluster.")
            }
            Self::SwitchedOff(node) => {
                write!(f, "{node} is no longer a member of the cluster, so it's shut down.")
            }
            Self::Lost { kind, from, to, loss } => {
                write!(f, "The {kind} from {from} to {to} is lost because {loss}.")
            }
            Self::Handled { kind, from, to, handling } => {
                write!(f, "The {kind} from {from} to {to} ")?;
                match handling {
                    MessageAction::Drop => write!(f, "is dropped manually."),
                    MessageAction::Delay(by) => write!(f, "is delayed by {by}."),
                    MessageAction::Duplicate => {
                        write!(f, "is duplicated, so two copies are now in flight.")
                    }
                    MessageAction::Deliver => write!(f, "is delivered manually."),
                }
            }
            Self::Request { client, operation, hop, .. } => write_hop(f, *client, operation, hop),
            Self::Answered { client, operation, answer, .. } => {
                write_answer(f, *client, operation, answer)
            }
        }
    }
}

impl fmt::Display for MailKind {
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
            Self::ClockSet(node, change) => write_clock(f, *node, *change),
            Self::DiskSet(node, state) => write_disk(f, *node, *state),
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
            Self::Partitioned(groups) => write!(f, "The network is split: {}.", sides(groups)),
            Self::Healed => write!(f, "All links are restored."),
            Self::Cut(from, to) => write!(f, "The link from {from} to {to} is cut."),
            Self::Mended(from, to) => write!(f, "The link from {from} to {to} is restored."),
        }
    }
}

fn write_clock(f: &mut fmt::Formatter<'_>, node: NodeId, change: ClockChange) -> fmt::Result {
    let ClockChange { rate, offset } = change;
    write!(f, "{node}'s clock")?;
    rate.iter().try_for_each(|rate| write!(f, " now runs at {rate} times normal speed"))?;
    let and = if rate.is_some() && offset.is_some() { " and" } else { "" };
    offset.iter().try_for_each(|by| write!(f, "{and} is off by {by}"))?;
    write!(f, ".")
}

fn write_disk(f: &mut fmt::Formatter<'_>, node: NodeId, state: DiskState) -> fmt::Result {
    let predicate = match state {
        DiskState::Good => "is accepting writes again",
        DiskState::Full => "is full and can't accept any more writes",
        DiskState::Failing => "is failing, so every fsync returns an error",
        DiskState::Lying => {
            "now confirms writes that a crash would erase, so Raft's guarantees no longer hold"
        }
    };
    write!(f, "{node}'s disk {predicate}.")
}

/// Writes what a process found on its disk when it started again.
fn write_recovery(
    f: &mut fmt::Formatter<'_>,
    entries: u64,
    snapshot: u64,
    recovered: DiskRecovery,
) -> fmt::Result {
    match entries {
        0 => write!(f, "with an empty log")?,
        _ => write!(f, "and loads {} from disk", counted(entries, "entry", "entries"))?,
    }
    if snapshot > 0 {
        write!(f, " ({snapshot} in a snapshot)")?;
    }
    match recovered.whole {
        0 => {}
        1 => write!(f, ". Its last write turns out to be intact")?,
        writes => write!(
            f,
            ". Its last {} turn out to be intact",
            counted(writes as u64, "write", "writes")
        )?,
    }
    match recovered.torn_bytes {
        0 => write!(f, "."),
        bytes => {
            let bytes = counted(bytes as u64, "byte", "bytes");
            write!(f, ". It discards an incomplete record ({bytes}) at the end.")
        }
    }
}
