//! The reasons why a node can be blocked, and the sentences that explain them to the user. The code
//! that finds the reason is in `diagnosis.rs`.

use std::fmt;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_determinism::text::lists::and_list_without_serial_comma;
use kvorum_raft::{Agreement, Index, NodeId, QuorumCount};

use super::fact::Topic;
use super::sentences::QuorumProgress;

/// A node that can't make progress for now, and the reason why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blockage {
    pub node: NodeId,
    pub on: BlockedOn,
}

/// What a blocked node is waiting for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlockedOn {
    /// A disk write is taking at least as long as the minimum election timeout.
    Disk(DiskWaiter),
    /// The leader believes that the node has the entries up to `last`, but the node's disk has lost
    /// some of them.
    LostEntries { leader: NodeId, last: Index },
    /// The node hears from `leader`, but can't reply because the link back is cut.
    Unheard { leader: NodeId },
    /// The candidate can't win. `in_reach` counts the votes it can still get, and `others` explains
    /// why it can't get the rest.
    Votes { in_reach: Agreement, others: Vec<Obstacle> },
    /// The leader can't commit the entry at index `of`. `in_reach` counts the copies it can still
    /// get, and `others` explains why it can't get the rest. If `others` is empty, see
    /// [`BlockedOn::awaits_write`].
    Copies { of: Index, in_reach: Agreement, others: Vec<Obstacle> },
    /// The leader is waiting for `learner` to catch up (thesis, section 4.2.1).
    Learner { learner: NodeId, obstacle: Option<ObstacleKind> },
    /// The leader can't accept another membership change until the configuration at this index is
    /// committed (thesis, section 4.1).
    Change(Index),
}

/// What a slow disk write is holding up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskWaiter {
    /// A candidate's vote for itself, which must be saved before it requests other votes.
    OwnVote,
    /// The node's vote for this candidate.
    Vote(NodeId),
    /// A leader's own copy of its entries.
    OwnCopy,
    /// The node's response to this leader.
    Answer(NodeId),
}

/// A group of nodes that can't provide a vote or a copy of an entry, all for the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    pub kind: ObstacleKind,
    pub nodes: Vec<NodeId>,
}

/// Why another node can't give the blocked node a vote or store one of its entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObstacleKind {
    Down,
    Paused,
    /// The links are cut in both directions.
    OutOfReach,
    /// The link from the blocked node to this one is cut.
    Deaf,
    /// The link from this node to the blocked one is cut.
    Mute,
    /// The node's disk is too slow.
    Disk,
    /// The node has lost entries that the leader believes it still has.
    Lost,
    /// The node is the leader, so it won't vote for anyone else.
    Leads,
    /// The node still hears from this leader, so it won't vote for anyone else (thesis, sections
    /// 4.2.3 and 9.6).
    Hears(NodeId),
    /// The node's log is more up to date than the candidate's (paper, section 5.4.1).
    NewerLog,
}

impl BlockedOn {
    /// Whether the leader only needs a client to write something. No other node is in the way, but
    /// the uncommitted entries are all from earlier terms, so it can't commit them on their own.
    pub fn awaits_write(&self) -> bool {
        matches!(self, Self::Copies { others, .. } if others.is_empty())
    }

    /// The topic that determines how this reason is filtered and colored in the event log.
    pub const fn topic(&self) -> Topic {
        match self {
            Self::Votes { .. } | Self::Disk(DiskWaiter::OwnVote | DiskWaiter::Vote(_)) => {
                Topic::Election
            }
            Self::Disk(DiskWaiter::OwnCopy | DiskWaiter::Answer(_))
            | Self::LostEntries { .. }
            | Self::Unheard { .. } => Topic::Replication,
            Self::Copies { .. } => Topic::Commit,
            Self::Learner { .. } | Self::Change(_) => Topic::Membership,
        }
    }
}

/// Explains to the user why the node is blocked.
impl fmt::Display for Blockage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node;
        match &self.on {
            BlockedOn::Disk(waiter) => write_disk_wait(f, node, *waiter),
            BlockedOn::LostEntries { leader, last } => write!(
                f,
                "{node} has lost entries up to {last}, but {leader} thinks it still has them and \
                 only sends later ones (§5.3)."
            ),
            BlockedOn::Unheard { leader } => write!(
                f,
                "{node} hears from {leader} but can't reply because the link back is cut, so \
                 {leader} keeps resending the same entries (§5.3)."
            ),
            BlockedOn::Votes { in_reach, others } => {
                let votes =
                    QuorumProgress { agreement: *in_reach, singular: "vote", plural: "votes" };
                write!(f, "{node} can't be elected")?;
                write_obstacles(f, node, others)?;
                write!(f, ". It can get {votes} (§5.2).")
            }
            BlockedOn::Copies { of, .. } if self.on.awaits_write() => write!(
                f,
                "Entry {of} is from an earlier term, so {node} needs a new write to commit it \
                 (§5.4.2). Set any key to continue."
            ),
            BlockedOn::Copies { of, in_reach, others } => {
                write_missing_copies(f, node, *of, *in_reach, others)
            }
            BlockedOn::Learner { learner, obstacle } => {
                let reason = match obstacle {
                    Some(ObstacleKind::Down) => ", but it's down",
                    Some(ObstacleKind::Paused) => ", but it's paused",
                    Some(_) => ", but it's unreachable",
                    None => "",
                };
                write!(
                    f,
                    "{learner} has to catch up with {node}'s log before it can vote{reason} \
                     (thesis §4.2.1)."
                )
            }
            BlockedOn::Change(index) => write!(
                f,
                "{node} can't accept another membership change until the previous one (entry \
                 {index}) is committed (thesis §4.1)."
            ),
        }
    }
}

/// Explains why `leader` can't get enough copies of the entry at `index` to commit it.
fn write_missing_copies(
    f: &mut fmt::Formatter<'_>,
    leader: NodeId,
    index: Index,
    attainable_copies: Agreement,
    obstacles: &[Obstacle],
) -> fmt::Result {
    write!(f, "{leader} can't commit entry {index}")?;
    if slow_disks_would_complete_quorum(attainable_copies, obstacles) {
        f.write_str(" yet")?;
    }
    write_obstacles(f, leader, obstacles)?;

    let copies =
        QuorumProgress { agreement: attainable_copies, singular: "copy", plural: "copies" };
    write!(f, ". It can get {copies} (§5.3).")?;

    if obstacles.iter().any(|obstacle| obstacle.kind == ObstacleKind::Lost) {
        f.write_str(" A new leader would resend the lost entries.")?;
    }
    Ok(())
}

/// Whether an entry will have enough copies to be committed once the slow disks finish writing.
fn slow_disks_would_complete_quorum(copies: Agreement, obstacles: &[Obstacle]) -> bool {
    let slow_disk_count: usize = obstacles
        .iter()
        .filter(|obstacle| obstacle.kind == ObstacleKind::Disk)
        .map(|obstacle| obstacle.nodes.len())
        .sum();

    // A joint configuration needs a quorum of both the new and the old voters.
    let would_reach_quorum = |tally: QuorumCount| tally.agree + slow_disk_count >= tally.needed;
    would_reach_quorum(copies.new) && copies.old.is_none_or(would_reach_quorum)
}

/// Explains what `node` can't do until its slow disk finishes a write.
fn write_disk_wait(f: &mut fmt::Formatter<'_>, node: NodeId, waiter: DiskWaiter) -> fmt::Result {
    write!(f, "{node} is waiting for its disk")?;
    match waiter {
        DiskWaiter::OwnVote => {
            write!(f, " because it must save its own vote before requesting votes (Figure 2).")
        }
        DiskWaiter::Vote(candidate) => {
            write!(f, " because it must save its vote for {candidate} before replying (Figure 2).")
        }
        DiskWaiter::OwnCopy => write!(
            f,
            ". Its own copy of the entries doesn't count until it's saved (thesis §10.2.1)."
        ),
        DiskWaiter::Answer(leader) => {
            write!(f, " because it must save the entries before replying to {leader} (Figure 2).")
        }
    }
}

/// Writes the clause that says why `node` is blocked, such as ` because n2 is down, and n3 and n4
/// are unreachable`.
fn write_obstacles(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    obstacles: &[Obstacle],
) -> fmt::Result {
    for (index, obstacle) in obstacles.iter().enumerate() {
        let conjunction = if index == 0 { " because " } else { ", and " };
        f.write_str(conjunction)?;
        write_obstacle(f, node, obstacle)?;
    }
    Ok(())
}

/// Writes one reason why `node` is blocked, such as `n3 and n4 are unreachable`.
fn write_obstacle(f: &mut fmt::Formatter<'_>, node: NodeId, obstacle: &Obstacle) -> fmt::Result {
    write_nodes(f, &obstacle.nodes)?;

    let verb = |singular, plural| noun(obstacle.nodes.len() as u64, singular, plural);
    match obstacle.kind {
        ObstacleKind::Down => write!(f, " {} down", verb("is", "are")),
        ObstacleKind::Paused => write!(f, " {} paused", verb("is", "are")),
        ObstacleKind::OutOfReach => write!(f, " {} unreachable", verb("is", "are")),
        ObstacleKind::Deaf => write!(f, " can't hear from {node}"),
        ObstacleKind::Mute => write!(f, " can't reply to {node}"),
        ObstacleKind::Disk => write!(f, " {} waiting for a slow disk", verb("is", "are")),
        ObstacleKind::Lost => write!(f, " {} lost earlier entries", verb("has", "have")),
        ObstacleKind::Leads => write!(f, " {}", verb("is the leader", "are leaders")),
        ObstacleKind::Hears(leader) => {
            write!(f, " still {} from the leader, {leader}", verb("hears", "hear"))
        }
        ObstacleKind::NewerLog => {
            write!(f, " {} than {node}", verb("has a newer log", "have newer logs"))
        }
    }
}

/// Lists a few nodes by name, as in `n1, n2 and n3`. A longer list becomes a count, as in `12
/// nodes`.
fn write_nodes(f: &mut fmt::Formatter<'_>, nodes: &[NodeId]) -> fmt::Result {
    const MAX_LISTED_NODES: usize = 5;

    if (1..=MAX_LISTED_NODES).contains(&nodes.len()) {
        f.write_str(&and_list_without_serial_comma(nodes))
    } else {
        f.write_str(&counted(nodes.len() as u64, "node", "nodes"))
    }
}
