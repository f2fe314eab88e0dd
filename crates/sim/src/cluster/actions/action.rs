//! The actions that a user or script can apply to a cluster, such as killing a node.
//!
//! Each action corresponds to a command in the script language. Because [`Action`] is part of the
//! library's stable API, it can't gain new variants, and newer commands have to reuse the existing
//! ones. For example, `hold` is encoded as an action on a reserved message ID (see `hold.rs`), a
//! write without retries uses a dedicated client, and `raft paper` turns off four rules.

use std::fmt;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_program::Source;
use kvorum_raft::store::{ClientId, Word};
use kvorum_raft::{NodeId, Refusal, Rule, Rules};

use crate::cluster::{
    Consistency, DiskState, Hold, LinkChange, MAX_NODES, MessageRef, Offset, Operation, Rate,
    Workload,
};

/// Something done to a cluster from outside. Its `Display` is the line of the script language that
/// does the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Starts a blank node and asks the cluster to add it as a voter.
    Add(NodeId),
    /// Starts a blank node and asks the cluster to add it as a learner.
    Learn(NodeId),
    /// Asks the cluster to change to these voters, and starts blank nodes for the new ones.
    Members(Vec<NodeId>),
    /// Asks the cluster to remove the node, which is switched off after the removal is committed.
    Remove(NodeId),
    /// Asks the cluster to turn the voter into a learner.
    Demote(NodeId),
    /// The process ends at once; what was not on disk is lost.
    Kill(NodeId),
    /// Kills the process, and may leave the last write to its disk torn.
    KillTorn(NodeId),
    /// Kills the process and erases its disk, which violates Raft's assumptions.
    Wipe(NodeId),
    /// The process starts again with what is on its disk.
    Restart(NodeId),
    /// Freezes the process. It keeps its memory, and its messages queue up.
    Pause(NodeId),
    /// The paused process goes on.
    Resume(NodeId),
    /// Cuts every link between servers of different groups; those not named form a group together.
    Partition(Vec<Vec<NodeId>>),
    /// Restores all cut links.
    Heal,
    /// Cuts a link in one direction.
    Cut { from: NodeId, to: NodeId },
    /// Restores a link in one direction.
    Mend { from: NodeId, to: NodeId },
    /// Changes all links.
    Network(LinkChange),
    /// Changes one link, one way.
    Link { from: NodeId, to: NodeId, change: LinkChange },
    /// Changes how long a server's disk takes to make writes durable.
    Disk { node: NodeId, fsync: Duration },
    /// Changes how a server's disk treats writes.
    SetDisk { node: NodeId, state: DiskState },
    /// Changes a machine's clock from now on.
    Clock { node: NodeId, change: ClockChange },
    /// Changes how long a node's processor takes for each input.
    Cpu { node: NodeId, takes: Duration },
    /// Hands the leadership over.
    Transfer(NodeId),
    /// Lets a server take a snapshot and forget its log up to there.
    Snapshot(NodeId),
    /// Changes how often nodes take snapshots automatically, and the chunk size of InstallSnapshot.
    Snapshots { every: Option<u64>, chunk: Option<u32> },
    /// Changes the servers' timing.
    Timing(Timing),
    /// Switches a rule of the protocol, for all servers.
    Rule { rule: Rule, on: bool },
    /// Lets a server's election timer run out now.
    Timeout(NodeId),
    /// Does something to a message in flight.
    Mail { which: MessageRef, handling: MessageAction },
    /// Sends a client's request to `via`, or to the node that the client picks.
    Request { client: ClientId, operation: Operation, via: Option<NodeId> },
    /// Starts, changes or ends the background workload.
    Clients(Option<Workload>),
    /// Runs this program on `nodes` instead of the built-in Raft; an empty list means all nodes.
    Program { nodes: Vec<NodeId>, source: Source },
    /// Injects random faults, more often at a higher chance. `None` stops injecting, but repairs
    /// nothing.
    Chaos(Option<Chance>),
}

/// A manual operation on a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageAction {
    /// It is lost, here and now.
    Drop,
    /// It arrives this much later.
    Delay(Duration),
    /// Sends a copy of it now.
    Duplicate,
    /// It arrives now.
    Deliver,
}

/// A change of the nodes' timing; fields that are `None` stay unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timing {
    /// The shortest and the longest election timeout.
    pub election: Option<(Duration, Duration)>,
    /// The heartbeat interval.
    pub heartbeat: Option<Duration>,
    /// The most entries in one AppendEntries.
    pub batch: Option<u32>,
    /// How long a client session lasts that is not used.
    pub session: Option<Duration>,
    /// By how many percent clocks may be fast or slow, as leases assume.
    pub drift: Option<u8>,
}

/// A change of a clock; fields that are `None` stay unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockChange {
    pub rate: Option<Rate>,
    pub offset: Option<Offset>,
}

/// Why an action was refused. A refused action changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionError {
    /// There is no such server.
    Unknown(NodeId),
    /// A node with this id exists already.
    Exists(NodeId),
    /// The id is not higher than all ids used so far.
    UsedName(NodeId),
    /// The id exceeds the maximum.
    HighName(NodeId),
    /// The cluster is as large as it may be.
    Full,
    /// It is the last server.
    Last(NodeId),
    /// It is down already.
    Down(NodeId),
    /// The node is running.
    Running(NodeId),
    /// It is paused already.
    Paused(NodeId),
    /// Both ends of the link are the same node.
    SameNode(NodeId),
    /// The server is in two groups.
    TwoGroups(NodeId),
    /// A partition needs two groups.
    OneGroup,
    /// There is no leader that could do it.
    NoLeader,
    /// The leader refused it.
    Refused(Refusal),
    /// It has applied nothing since its last snapshot.
    NothingNew(NodeId),
    /// It has no election timer: it leads, is paused, or is not a member.
    NoTimer(NodeId),
    /// There is no such message in flight.
    NoMessage(MessageRef),
    /// A range whose end lies before its beginning, or a span that is too short.
    BadTiming,
    /// A workload without clients, keys or a pace.
    EmptyWorkload,
    /// More clients or keys than there may be.
    LargeWorkload,
    /// The client belongs to the workload, so the user can't send its requests.
    NoName(ClientId),
    /// The action needs the built-in Raft, but nodes run a program.
    NeedsRaft,
    /// Programs can join the built-in Raft only before its first election.
    MixedTooLate,
    /// There is no engine that could run a program.
    NoEngine,
}

impl Action {
    /// Whether the action needs the built-in Raft: programs support no membership changes,
    /// transfers, snapshots or holds.
    pub(super) fn needs_raft(&self) -> bool {
        self.asker().is_some() && !matches!(self, Self::Request { .. })
            || Hold::of(self).is_some()
            || matches!(self, Self::Transfer(_) | Self::Snapshot(_))
            || matches!(self, Self::Request { operation: Operation::Change(_), .. })
    }

    /// The actions that switch to Raft as in the paper, or back to the default.
    pub fn choose_raft(is_paper: bool) -> Vec<Self> {
        Rules::BEYOND_PAPER.map(|rule| Self::Rule { rule, on: !is_paper }).into()
    }

    /// The client whose request this action sends, if any. Membership changes come from the user's
    /// client.
    pub fn asker(&self) -> Option<ClientId> {
        match self {
            Self::Request { client, .. } => Some(*client),
            Self::Add(_)
            | Self::Learn(_)
            | Self::Members(_)
            | Self::Remove(_)
            | Self::Demote(_) => Some(ClientId::YOU),
            _ => None,
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Add(node) => write!(f, "add {node}"),
            Self::Remove(node) => write!(f, "remove {node}"),
            Self::Demote(node) => write!(f, "demote {node}"),
            Self::Learn(node) => write!(f, "add {node} learner"),
            Self::Members(nodes) => write!(f, "members {}", join(nodes)),
            Self::Kill(node) => write!(f, "kill {node}"),
            Self::KillTorn(node) => write!(f, "kill {node} torn"),
            Self::Wipe(node) => write!(f, "wipe {node}"),
            Self::Restart(node) => write!(f, "restart {node}"),
            Self::Pause(node) => write!(f, "pause {node}"),
            Self::Resume(node) => write!(f, "resume {node}"),
            Self::Partition(groups) => write!(f, "partition {}", sides(groups)),
            Self::Heal => write!(f, "heal"),
            Self::Cut { from, to } => write!(f, "cut {from} -> {to}"),
            Self::Mend { from, to } => write!(f, "mend {from} -> {to}"),
            Self::Network(change) => write!(f, "network{change}"),
            Self::Link { from, to, change } => write!(f, "link {from} -> {to}{change}"),
            Self::Disk { node, fsync } => write!(f, "disk {node} fsync {fsync}"),
            Self::SetDisk { node, state } => write!(f, "disk {node} {state}"),
            Self::Clock { node, change } => write!(f, "clock {node}{change}"),
            Self::Cpu { node, takes } => write!(f, "cpu {node} {takes}"),
            Self::Transfer(node) => write!(f, "transfer {node}"),
            Self::Snapshot(node) => write!(f, "snapshot {node}"),
            Self::Snapshots { every, chunk } => {
                match every {
                    Some(entries) => write!(f, "snapshot every {entries}")?,
                    None => write!(f, "snapshot off")?,
                }
                chunk.iter().try_for_each(|chunk| write!(f, " chunk {chunk}"))
            }
            Self::Timing(timing) => write!(f, "timing{timing}"),
            Self::Rule { rule, on } => write!(f, "rule {rule} {}", if *on { "on" } else { "off" }),
            Self::Timeout(node) => write!(f, "timeout {node}"),
            Self::Mail { .. } if let Some(hold) = Hold::of(self) => hold.fmt(f),
            Self::Mail { which, handling } => match handling {
                MessageAction::Drop => write!(f, "drop {which}"),
                MessageAction::Delay(span) => write!(f, "delay {which} {span}"),
                MessageAction::Duplicate => write!(f, "duplicate {which}"),
                MessageAction::Deliver => write!(f, "deliver {which}"),
            },
            Self::Request { client, operation, via } => {
                if !client.is_own() {
                    write!(f, "as {client} ")?;
                }
                write_request(f, operation, *via)?;
                f.write_str(if *client == ClientId::ONCE { " once" } else { "" })
            }
            Self::Clients(None) => write!(f, "clients off"),
            Self::Clients(Some(workload)) => write!(f, "clients {workload}"),
            Self::Program { nodes, source } => {
                write!(f, "program")?;
                nodes.iter().try_for_each(|node| write!(f, " {node}"))?;
                write!(f, " {}", Word(source.text()))
            }
            Self::Chaos(None) => write!(f, "chaos off"),
            Self::Chaos(Some(chance)) => write!(f, "chaos {chance}"),
        }
    }
}

fn join(nodes: &[NodeId]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// `n1 n2 | n3`.
pub(in crate::cluster) fn sides(groups: &[Vec<NodeId>]) -> String {
    groups.iter().map(|group| join(group)).collect::<Vec<_>>().join(" | ")
}

fn write_request(
    f: &mut fmt::Formatter<'_>,
    operation: &Operation,
    via: Option<NodeId>,
) -> fmt::Result {
    match (operation, via) {
        (Operation::Read { consistency, .. }, from) => {
            write!(f, "{operation}")?;
            from.iter().try_for_each(|node| write!(f, " from {node}"))?;
            match consistency {
                Consistency::Linearizable => Ok(()),
                weaker => write!(f, " {}", weaker.name()),
            }
        }
        (_, Some(node)) => write!(f, "{operation} via {node}"),
        (_, None) => write!(f, "{operation}"),
    }
}

impl fmt::Display for Timing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((min, max)) = self.election {
            write!(f, " election {min}..{max}")?;
        }
        self.heartbeat.iter().try_for_each(|heartbeat| write!(f, " heartbeat {heartbeat}"))?;
        self.batch.iter().try_for_each(|batch| write!(f, " batch {batch}"))?;
        self.session.iter().try_for_each(|session| write!(f, " session {session}"))?;
        self.drift.iter().try_for_each(|drift| write!(f, " drift {drift}%"))
    }
}

impl fmt::Display for ClockChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rate.iter().try_for_each(|rate| write!(f, " rate {rate}"))?;
        self.offset.iter().try_for_each(|offset| write!(f, " offset {offset}"))
    }
}

impl fmt::Display for ActionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown(node) => write!(f, "there is no node {node}"),
            Self::Exists(node) => write!(f, "{node} already exists"),
            Self::UsedName(node) => write!(
                f,
                "the name {node} isn't available because a new node's number must be higher \
                 than any used before"
            ),
            Self::Full => {
                write!(f, "the cluster has {MAX_NODES} nodes, which is the maximum")
            }
            Self::Last(node) => write!(f, "{node} is the last node and can't be removed"),
            Self::Down(node) => write!(f, "{node} is down"),
            Self::Running(node) => write!(f, "{node} is already running"),
            Self::Paused(node) => write!(f, "{node} is already paused"),
            Self::SameNode(node) => write!(f, "{node} doesn't have a link to itself"),
            Self::TwoGroups(node) => write!(f, "{node} can't be in more than one group"),
            Self::OneGroup => write!(f, "a partition needs at least one node on each side"),
            Self::NoLeader => write!(f, "there is no leader at the moment"),
            Self::Refused(Refusal::NotVoter(node)) => {
                write!(f, "{node} isn't a voter, so it can't become leader")
            }
            Self::Refused(Refusal::NoChange) => write!(f, "this node is already the leader"),
            Self::Refused(_) => write!(f, "the leader can't do that right now"),
            Self::NothingNew(node) => {
                write!(f, "{node} hasn't applied any entries since its last snapshot")
            }
            Self::NoTimer(node) => write!(f, "{node}'s election timer isn't running"),
            Self::NoMessage(MessageRef::Oldest { kind, from, to }) => {
                write!(f, "no {kind} from {from} to {to} is in flight")
            }
            Self::NoMessage(which) => write!(f, "message {which} is no longer in flight"),
            Self::HighName(node) => {
                write!(f, "{node} is too high: the highest name is n9999")
            }
            Self::BadTiming => write!(
                f,
                "timers must be at least 1ms, batches and snapshot intervals at least 1 entry, and \
                 chunks at least 1 byte; drift must be below 100%, and a range can't end before it \
                 starts"
            ),
            Self::EmptyWorkload => {
                write!(f, "a workload needs at least 1 client, 1 key, and 1ms between requests")
            }
            Self::NoName(client) => write!(
                f,
                "{client} is reserved for the background workload, so choose a client from c1 \
                 to c100"
            ),
            Self::MixedTooLate => write!(
                f,
                "you can only mix programs with the built-in Raft before the first election"
            ),
            Self::NeedsRaft => {
                write!(f, "nodes run a program, and only Kvorum's own Raft can do this")
            }
            Self::NoEngine => write!(
                f,
                "custom programs can't run here yet, but you can run yours in a terminal with \
                 `kvorum run --program PROGRAM SCRIPT`"
            ),
            Self::LargeWorkload => write!(
                f,
                "a workload can have at most {} clients and {} keys",
                Workload::MAX_CLIENTS,
                Workload::MAX_KEYS
            ),
        }
    }
}

impl std::error::Error for ActionError {}
