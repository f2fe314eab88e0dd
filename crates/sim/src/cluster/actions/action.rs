//! The actions that a user or script can apply to a cluster, such as killing a node.
//!
//! Each action corresponds to a command in the script language. Recordings store actions in
//! that form, so a variant's position doesn't matter.

use std::fmt;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_program::Source;
use kvorum_raft::store::{ClientId, Word};
use kvorum_raft::{NodeId, Refusal, Rule, Rules};

use crate::cluster::{
    ActorAction, ActorError, ActorName, Consistency, DiskState, Hold, LinkChange, MAX_NODES,
    MAX_REVISION_OFFSET, MessageRef, Offset, Operation, Rate, Workload,
};

/// Something that a user or script does to a cluster. Its `Display` output is the equivalent script
/// command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Starts a node with an empty disk and asks the cluster to add it as a voter.
    Add(NodeId),
    /// Starts a node with an empty disk and asks the cluster to add it as a learner.
    Learn(NodeId),
    /// Asks the cluster to make these nodes its voters, and starts any that don't exist yet.
    Members(Vec<NodeId>),
    /// Asks the cluster to remove a node, which is shut down after the removal is committed.
    Remove(NodeId),
    /// Asks the cluster to turn a voter into a learner.
    Demote(NodeId),
    /// Kills a node's process. Anything that isn't on disk is lost.
    Kill(NodeId),
    /// Kills a node's process, possibly leaving a torn write on its disk.
    KillTorn(NodeId),
    /// Kills a node's process and erases its disk, which violates Raft's assumptions.
    Wipe(NodeId),
    /// Restarts a node from the data on its disk.
    Restart(NodeId),
    /// Freezes a node's process. It keeps its memory, and incoming messages queue up.
    Pause(NodeId),
    /// Resumes a paused process.
    Resume(NodeId),
    /// Cuts every link between nodes in different groups. Any unlisted nodes form one more group.
    Partition(Vec<Vec<NodeId>>),
    /// Restores all cut links.
    Heal,
    /// Cuts a link in one direction.
    Cut { from: NodeId, to: NodeId },
    /// Restores a link in one direction.
    Mend { from: NodeId, to: NodeId },
    /// Changes the properties of every link.
    Network(LinkChange),
    /// Changes the properties of one link, in one direction.
    Link { from: NodeId, to: NodeId, change: LinkChange },
    /// Changes how long a node's disk takes to make writes durable.
    Disk { node: NodeId, fsync: Duration },
    /// Changes how a node's disk handles writes, for example by making it full.
    SetDisk { node: NodeId, state: DiskState },
    /// Changes the rate or offset of a node's clock.
    Clock { node: NodeId, change: ClockChange },
    /// Changes how long a node takes to process each input.
    Cpu { node: NodeId, takes: Duration },
    /// Asks the leader to transfer leadership to this node.
    Transfer(NodeId),
    /// Makes a node take a snapshot and discard the log entries that it covers.
    Snapshot(NodeId),
    /// Changes how often nodes take snapshots automatically, and the chunk size of InstallSnapshot.
    Snapshots { every: Option<u64>, chunk: Option<u32> },
    /// Changes the timing settings on every node.
    Timing(Timing),
    /// Makes each new write's revision this much higher than the index of its entry. A store that
    /// was restored from a backup does this, so that it never gives out a revision twice.
    RevisionOffset(u64),
    /// Turns one of Raft's rules on or off on every node.
    Rule { rule: Rule, on: bool },
    /// Makes a node's election timer expire now.
    Timeout(NodeId),
    /// Drops, delays, duplicates, or delivers a message in flight.
    Message { which: MessageRef, handling: MessageAction },
    /// Sends a client's request to `via`, or to a node of the client's choice if that's `None`.
    Request { client: ClientId, operation: Operation, via: Option<NodeId> },
    /// Starts, changes, or stops the background workload.
    Clients(Option<Workload>),
    /// Runs a program on `nodes` instead of the built-in Raft. An empty list means all nodes.
    Program { nodes: Vec<NodeId>, source: Source },
    /// Injects random faults, more often for a higher value. `None` stops new faults but doesn't
    /// repair the existing ones.
    Chaos(Option<Chance>),
    /// Suspends timers and messages until the user triggers them, or resumes them.
    Hold(Hold),
    /// Adds a client that can run routines, or does something to one.
    Actor { name: ActorName, action: ActorAction },
}

/// A manual operation on a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageAction {
    /// Drops the message immediately.
    Drop,
    /// Postpones the message by this long.
    Delay(Duration),
    /// Sends a copy of the message.
    Duplicate,
    /// Delivers the message immediately.
    Deliver,
}

/// A change to the nodes' timing settings. Fields that are `None` are left unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timing {
    /// The minimum and maximum election timeout.
    pub election: Option<(Duration, Duration)>,
    /// The heartbeat interval.
    pub heartbeat: Option<Duration>,
    /// The maximum number of entries in one AppendEntries message.
    pub batch: Option<u32>,
    /// How long a client session can be idle before it expires.
    pub session: Option<Duration>,
    /// The maximum clock drift that leases allow for, in percent.
    pub drift: Option<u8>,
}

/// A change to a node's clock. Fields that are `None` are left unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockChange {
    pub rate: Option<Rate>,
    pub offset: Option<Offset>,
}

/// Why an action was rejected. A rejected action leaves the cluster unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ActionError {
    /// The node doesn't exist.
    Unknown(NodeId),
    /// A node with this ID already exists.
    Exists(NodeId),
    /// The ID isn't higher than every ID used so far.
    UsedName(NodeId),
    /// The ID is above the maximum.
    HighName(NodeId),
    /// The cluster would have more than [`MAX_NODES`] nodes.
    Full,
    /// The last node can't be removed.
    Last(NodeId),
    /// The node is down.
    Down(NodeId),
    /// The node is running.
    Running(NodeId),
    /// The node is already paused.
    Paused(NodeId),
    /// Both ends of the link are the same node.
    SameNode(NodeId),
    /// The node appears more than once in a partition.
    TwoGroups(NodeId),
    /// A partition needs at least two groups.
    OneGroup,
    /// The action needs a leader, and there isn't one.
    NoLeader,
    /// The leader rejected the action.
    Refused(Refusal),
    /// The node hasn't applied any entries since its last snapshot.
    NothingNew(NodeId),
    /// The node's election timer isn't running because it's the leader, paused, or not a member.
    NoTimer(NodeId),
    /// No matching message is in flight.
    NoMessage(MessageRef),
    /// A setting is out of range, or a range ends before it starts.
    BadTiming,
    /// The offset of the revisions is lower than the current one, or above the maximum.
    BadRevisionOffset,
    /// The workload has no clients, has no keys, or its interval is too short.
    EmptyWorkload,
    /// The workload has too many clients or keys.
    LargeWorkload,
    /// The client belongs to the workload, so the user can't send its requests.
    NoName(ClientId),
    /// The action needs the built-in Raft, but some nodes are running a program.
    NeedsRaft,
    /// The request needs the built-in store, but some nodes are running a program.
    NeedsStore,
    /// The command is empty or exceeds a limit, which only one from an untrusted source can.
    InvalidCommand,
    /// Programs can join the built-in Raft only before its first election.
    MixedTooLate,
    /// No engine is available to run the program.
    NoEngine,
    /// A program can't be started while there are actors.
    HasActors,
    /// The actor with this name can't do that.
    Actor(ActorName, ActorError),
}

impl Action {
    /// Returns whether this action works only with the built-in Raft. Programs don't support
    /// membership changes, leadership transfers, snapshots, or holds.
    pub(super) fn needs_builtin_raft(&self) -> bool {
        matches!(
            self,
            Self::Add(_)
                | Self::Learn(_)
                | Self::Members(_)
                | Self::Remove(_)
                | Self::Demote(_)
                | Self::Request { operation: Operation::Change(_), .. }
                | Self::Transfer(_)
                | Self::Snapshot(_)
                | Self::Hold(_)
                | Self::RevisionOffset(_)
        )
    }

    /// Returns the actions that turn off the rules that go beyond the Raft paper if `is_paper` is
    /// true, or turn them back on if it's false.
    pub fn choose_raft(is_paper: bool) -> Vec<Self> {
        Rules::BEYOND_PAPER.map(|rule| Self::Rule { rule, on: !is_paper }).into()
    }

    /// Returns the operation if this action is a request, whether or not its client has a name.
    pub fn operation(&self) -> Option<&Operation> {
        match self {
            Self::Request { operation, .. }
            | Self::Actor { action: ActorAction::Send { operation, .. }, .. } => Some(operation),
            _ => None,
        }
    }

    /// Returns whether this action starts a request, so that a script can wait for the response.
    pub fn sends_request(&self) -> bool {
        self.asker().is_some() || self.operation().is_some()
    }

    /// Returns the client that sends a request as part of this action, unless that's an actor, whose
    /// ID only its cluster knows. Membership changes are sent by the user's own client.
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
            Self::Members(nodes) => write!(f, "members {}", format_nodes(nodes)),
            Self::Kill(node) => write!(f, "kill {node}"),
            Self::KillTorn(node) => write!(f, "kill {node} torn"),
            Self::Wipe(node) => write!(f, "wipe {node}"),
            Self::Restart(node) => write!(f, "restart {node}"),
            Self::Pause(node) => write!(f, "pause {node}"),
            Self::Resume(node) => write!(f, "resume {node}"),
            Self::Partition(groups) => write!(f, "partition {}", format_partition(groups)),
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
                if let Some(chunk) = chunk {
                    write!(f, " chunk {chunk}")?;
                }
                Ok(())
            }
            Self::Timing(timing) => write!(f, "timing{timing}"),
            Self::RevisionOffset(offset) => write!(f, "revision-offset {offset}"),
            Self::Rule { rule, on } => write!(f, "rule {rule} {}", if *on { "on" } else { "off" }),
            Self::Timeout(node) => write!(f, "timeout {node}"),
            Self::Hold(hold) => hold.fmt(f),
            Self::Message { which, handling } => match handling {
                MessageAction::Drop => write!(f, "drop {which}"),
                MessageAction::Delay(delay) => write!(f, "delay {which} {delay}"),
                MessageAction::Duplicate => write!(f, "duplicate {which}"),
                MessageAction::Deliver => write!(f, "deliver {which}"),
            },
            Self::Request { client, operation, via } => {
                if client.name().is_some() {
                    write!(f, "as {client} ")?;
                }
                write_request(f, operation, *via)?;
                if *client == ClientId::ONCE { write!(f, " once") } else { Ok(()) }
            }
            Self::Clients(None) => write!(f, "clients off"),
            Self::Clients(Some(workload)) => write!(f, "clients {workload}"),
            Self::Program { nodes, source } => {
                write!(f, "program")?;
                for node in nodes {
                    write!(f, " {node}")?;
                }
                write!(f, " {}", Word(source.text()))
            }
            Self::Chaos(None) => write!(f, "chaos off"),
            Self::Chaos(Some(chance)) => write!(f, "chaos {chance}"),
            Self::Actor { name, action: request @ ActorAction::Send { .. } } => {
                write!(f, "as {name} {request}")
            }
            Self::Actor { name, action } => write!(f, "client {name} {action}"),
        }
    }
}

/// Formats node IDs as a space-separated list.
fn format_nodes(nodes: &[NodeId]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Formats the groups of a partition, such as `n1 n2 | n3`.
pub(in crate::cluster) fn format_partition(groups: &[Vec<NodeId>]) -> String {
    groups.iter().map(|group| format_nodes(group)).collect::<Vec<_>>().join(" | ")
}

/// Formats a request as a script command without its client, such as `get color from n2 stale`.
pub(in crate::cluster) fn write_request(
    f: &mut fmt::Formatter<'_>,
    operation: &Operation,
    via: Option<NodeId>,
) -> fmt::Result {
    write!(f, "{operation}")?;

    if let Operation::Read { consistency, .. } = operation {
        if let Some(node) = via {
            write!(f, " from {node}")?;
        }
        // Reads are linearizable by default.
        if *consistency != Consistency::Linearizable {
            write!(f, " {}", consistency.name())?;
        }
    } else if let Some(node) = via {
        write!(f, " via {node}")?;
    }
    Ok(())
}

/// Formats the change in script syntax, with a space before each setting.
impl fmt::Display for Timing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((min, max)) = self.election {
            write!(f, " election {min}..{max}")?;
        }
        if let Some(heartbeat) = self.heartbeat {
            write!(f, " heartbeat {heartbeat}")?;
        }
        if let Some(batch) = self.batch {
            write!(f, " batch {batch}")?;
        }
        if let Some(session) = self.session {
            write!(f, " session {session}")?;
        }
        if let Some(drift) = self.drift {
            write!(f, " drift {drift}%")?;
        }
        Ok(())
    }
}

/// Formats the change in script syntax, with a space before each setting.
impl fmt::Display for ClockChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(rate) = self.rate {
            write!(f, " rate {rate}")?;
        }
        if let Some(offset) = self.offset {
            write!(f, " offset {offset}")?;
        }
        Ok(())
    }
}

const NEEDS_STORE: &str = "the nodes run a program, which has only `set`, `get`, `delete`, and \
    `cas`; revisions, transactions, expiry, and watches need Kvorum's own Raft";

const HAS_ACTORS: &str =
    "named clients need Kvorum's own store, so remove the clients before you run a program";

const NO_ENGINE: &str = "custom programs can't run here yet, but you can run yours in a terminal \
    with `kvorum run --program PROGRAM SCRIPT`";

const BAD_TIMING: &str = "timers must be at least 1ms, batches and snapshot intervals at least 1 \
    entry, and chunks at least 1 byte; drift must be below 100%, and a range can't end before it \
    starts";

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
            Self::BadTiming => f.write_str(BAD_TIMING),
            Self::BadRevisionOffset => {
                write!(f, "the offset can't go down, and it can be at most {MAX_REVISION_OFFSET}")
            }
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
            Self::NeedsStore => f.write_str(NEEDS_STORE),
            Self::HasActors => f.write_str(HAS_ACTORS),
            Self::Actor(name, error) => error.write(f, name),
            Self::InvalidCommand => write!(f, "this command is empty or exceeds a limit"),
            Self::NoEngine => f.write_str(NO_ENGINE),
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
