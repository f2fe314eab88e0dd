//! The reason why a node can't continue, as seen from outside.
//!
//! The reason is computed from the current state each time, so a card shows it only while it is
//! true. The cluster remembers which reasons it has reported, so that the event log has each of
//! them once.

use std::fmt;

use kvorum_determinism::lists::and_list_without_serial_comma;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{Agreement, ByNode, Index, Message, Node, NodeId, Role, Rule, Settings};

use super::fact::Topic;
use super::sentences::CountOfNeeded;
use crate::cluster::{Network, Server, Status};
use crate::counts::{counted, noun};

/// A server that can't go on for now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blockage {
    pub node: NodeId,
    pub on: BlockedOn,
}

/// The thing that a blocked node waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlockedOn {
    /// A disk write that takes longer than the minimum election timeout.
    Disk(DiskWaiter),
    /// The leader believes that the node has the entries up to `last`, but the node's disk has lost
    /// them.
    LostEntries { leader: NodeId, last: Index },
    /// The node hears this leader, but the link back is cut.
    Unheard { leader: NodeId },
    /// The candidate can get at most the votes `in_reach`.
    Votes { in_reach: Agreement, others: Vec<Obstacle> },
    /// The leader can get at most the copies `in_reach` of the entry `of`. Without obstacles, see
    /// [`BlockedOn::awaits_write`].
    Copies { of: Index, in_reach: Agreement, others: Vec<Obstacle> },
    /// The leader waits for this learner to catch up (thesis, section 4.2.1).
    Learner { learner: NodeId, obstacle: Option<ObstacleKind> },
    /// The leader accepts no other membership change until this one is committed (thesis, section
    /// 4.1).
    Change(Index),
}

/// The message or request that waits for a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskWaiter {
    /// A candidate's vote for itself, and with it the request for those of others.
    OwnVote,
    /// The vote for this candidate.
    Vote(NodeId),
    /// A leader's own copy of its entries.
    OwnCopy,
    /// The answer to this leader.
    Answer(NodeId),
}

/// A group of nodes that can't vote or replicate, for the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    pub kind: ObstacleKind,
    pub nodes: Vec<NodeId>,
}

/// Why a node can't vote or replicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObstacleKind {
    Down,
    Paused,
    /// The links are cut in both directions.
    OutOfReach,
    /// The link to it is cut.
    Deaf,
    /// The link from it is cut.
    Mute,
    /// Its disk is too slow.
    Disk,
    /// It has lost entries that the leader believes it to have.
    Lost,
    /// It leads.
    Leads,
    /// It hears this leader, and votes for nobody else meanwhile (thesis, sections 4.2.3 and 9.6).
    Hears(NodeId),
    /// Its log is newer than the candidate's (paper, section 5.4.1).
    NewerLog,
}

impl BlockedOn {
    /// Whether no node is in the way, but the entry is of an earlier term, and the leader has
    /// written none of its own.
    pub fn awaits_write(&self) -> bool {
        matches!(self, Self::Copies { others, .. } if others.is_empty())
    }

    /// The topic, for filters and colors.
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

/// Looks for the reason why a node is blocked. It assumes that all nodes run the built-in Raft.
pub(super) struct Diagnosis<'a> {
    pub(super) servers: &'a ByNode<Server>,
    pub(super) network: &'a Network,
    pub(super) settings: &'a Settings,
    pub(super) leader: Option<NodeId>,
    pub(super) now: Time,
}

impl Diagnosis<'_> {
    pub(super) fn of(&self, server: &Server) -> Option<BlockedOn> {
        self.lost_entries(server).or_else(|| {
            let node = server.node().filter(|_| server.status() == Status::Running)?;
            match node.role() {
                Role::Candidate(_) => self.votes(server, node).or_else(|| self.disk(server, node)),
                Role::Follower { .. } => self.unheard(node).or_else(|| self.disk(server, node)),
                Role::Leader(_) => self
                    .copies(server, node)
                    .or_else(|| self.disk(server, node))
                    .or_else(|| self.learner(node))
                    .or_else(|| node.pending_config().map(BlockedOn::Change)),
            }
        })
    }

    /// Detects a follower that hears its leader but can't answer.
    fn unheard(&self, node: &Node) -> Option<BlockedOn> {
        let leader = node.leader()?;
        let is_heard = self.leads_and_reaches(leader, node);
        (is_heard && self.network.is_cut(node.id(), leader))
            .then_some(BlockedOn::Unheard { leader })
    }

    /// Detects a node whose disk has lost entries that it acknowledged.
    fn lost_entries(&self, server: &Server) -> Option<BlockedOn> {
        // Without this rule, the leader lowers its `match_index` instead.
        if !self.obeys(Rule::LogOnDisk) {
            return None;
        }
        let leader = self.leader.filter(|leader| *leader != server.id)?;
        let Role::Leader(state) = self.servers.get(&leader)?.node()?.role() else { return None };
        let last = state.followers().get(&server.id)?.match_index?;
        let log = server.node().map_or(&server.disk.durable().log, Node::log);
        (log.last_index() < Some(last)).then_some(BlockedOn::LostEntries { leader, last })
    }

    /// Detects a message or a copy that waits for a slow disk.
    fn disk(&self, server: &Server, node: &Node) -> Option<BlockedOn> {
        if !server.disk.hangs(self.now, self.settings.election_timeout_min) {
            return None;
        }
        let held = node.held_back().next().map(|(_, envelope)| match envelope.message {
            Message::RequestVote { .. } => DiskWaiter::OwnVote,
            Message::RequestVoteResponse { .. } => DiskWaiter::Vote(envelope.to),
            _ => DiskWaiter::Answer(envelope.to),
        });
        let own =
            || (node.is_leader() && self.obeys(Rule::LogOnDisk)).then_some(DiskWaiter::OwnCopy);
        held.or_else(own).map(BlockedOn::Disk)
    }

    /// Detects a candidate that can't get enough votes.
    fn votes(&self, server: &Server, node: &Node) -> Option<BlockedOn> {
        let obstacles = |with_logs: bool| {
            node.config().all_voters().filter_map(move |voter| {
                let kind = self.vote_obstacle(server, node, voter, with_logs)?;
                Some((voter, kind))
            })
        };
        let in_reach = |with_logs: bool| {
            let missing: Vec<NodeId> = obstacles(with_logs).map(|(voter, _)| voter).collect();
            node.agreement_of(|voter| !missing.contains(&voter))
        };
        if self.takes_too_long(server.disk.fsync()) {
            // It requests no votes before its own vote is on disk.
            let obstacle = Obstacle { kind: ObstacleKind::Disk, nodes: vec![server.id] };
            let in_reach = node.agreement_of(|_| false);
            return Some(BlockedOn::Votes { in_reach, others: vec![obstacle] });
        }
        let agreement = in_reach(true);
        if agreement.decides() || self.obeys(Rule::FirstNodeLeads) {
            return None;
        }
        // A stale log isn't worth reporting if another node can win.
        if in_reach(false).decides() && self.another_can_win(server.id) {
            return None;
        }
        let others = grouped(obstacles(true));
        Some(BlockedOn::Votes { in_reach: agreement, others })
    }

    /// Whether another server than this one could win an election.
    fn another_can_win(&self, than: NodeId) -> bool {
        let mut others = self
            .servers
            .values()
            .filter(|server| server.id != than && server.status() == Status::Running);
        others.any(|server| {
            server.node().is_some_and(|node| {
                let obstacle = |voter| self.vote_obstacle(server, node, voter, true);
                node.config().is_voter(server.id)
                    && node.agreement_of(|voter| obstacle(voter).is_none()).decides()
            })
        })
    }

    /// Why a candidate can't get the vote of a server; `with_logs` if the logs are compared too.
    fn vote_obstacle(
        &self,
        candidate: &Server,
        node: &Node,
        voter: NodeId,
        with_logs: bool,
    ) -> Option<ObstacleKind> {
        if voter == candidate.id {
            return None;
        }
        if let Some(kind) = self.unreachable(candidate.id, voter) {
            return Some(kind);
        }
        let server = self.servers.get(&voter)?;
        let other = server.node()?;
        let stays = self.obeys(Rule::PreVote) || self.obeys(Rule::LeaderStickiness);
        if let Some(leader) = other.leader().filter(|leader| *leader != candidate.id && stays)
            && self.leads_and_reaches(leader, other)
        {
            let is_leader = leader == voter;
            return Some(if is_leader { ObstacleKind::Leads } else { ObstacleKind::Hears(leader) });
        }
        let is_newer = other.log().last() > node.log().last();
        // The candidate's own term and vote are written first, then the voter's.
        if self.takes_too_long(candidate.disk.fsync() + server.disk.fsync()) {
            return Some(ObstacleKind::Disk);
        }
        (with_logs && is_newer && self.obeys(Rule::ElectionRestriction))
            .then_some(ObstacleKind::NewerLog)
    }

    /// Whether writing votes takes longer than any candidate waits for them.
    fn takes_too_long(&self, writes: Duration) -> bool {
        self.obeys(Rule::VoteOnDisk) && writes > self.settings.election_timeout_max
    }

    fn leads_and_reaches(&self, leader: NodeId, follower: &Node) -> bool {
        let server = self.servers.get(&leader);
        let leads = server.is_some_and(|server| {
            server.status() == Status::Running && server.node().is_some_and(Node::is_leader)
        });
        leads && (leader == follower.id() || self.is_heard_often(leader, follower.id()))
    }

    /// Whether a leader's heartbeats reliably reach a follower before its election timeout. Over a
    /// slow or lossy link, the follower may vote for another node.
    fn is_heard_often(&self, leader: NodeId, follower: NodeId) -> bool {
        let link = self.network.link(leader, follower);
        // Converts a span on the node's clock to true time.
        let lasts = |node: NodeId, span: Duration| {
            let rate = self
                .servers
                .get(&node)
                .map_or(1_000_000, |server| server.clock().rate().millionths());
            span.as_micros() * 1_000_000 / u64::from(rate)
        };
        let Settings { heartbeat_interval, election_timeout_min, .. } = *self.settings;
        !self.network.is_cut(leader, follower)
            && link.loss.as_ppm() < 500_000
            && lasts(leader, heartbeat_interval) + link.latency_max.as_micros()
                < lasts(follower, election_timeout_min)
    }

    /// Detects a leader that can't reach enough nodes to commit its entries.
    fn copies(&self, server: &Server, node: &Node) -> Option<BlockedOn> {
        if node.commit_index() >= node.log().last_index() {
            return None;
        }
        let Role::Leader(state) = node.role() else { return None };
        let limit = self.settings.election_timeout_min;
        let hangs = |server: &Server| server.disk.hangs(self.now, limit);
        let of = Index::after(node.commit_index());
        if node.awaits_write() && self.obeys(Rule::CurrentTermCommit) {
            let in_reach = node.agreement_of(|_| true);
            return Some(BlockedOn::Copies { of, in_reach, others: Vec::new() });
        }
        // The next commit must include an entry of the leader's own term.
        let next = node.log().last_index_of_term(node.current_term())?;
        let next = node.log().first_index_of_term_at(next).max(of);
        let has_copy = |voter: NodeId| {
            if voter == server.id {
                server.disk.durable().log.last_index() >= Some(next)
            } else {
                state
                    .followers()
                    .get(&voter)
                    .is_some_and(|follower| follower.match_index >= Some(next))
            }
        };
        let obstacle = |voter: NodeId| {
            if has_copy(voter) {
                return None;
            }
            if voter != server.id
                && let Some(kind) = self.unreachable(server.id, voter)
            {
                return Some(kind);
            }
            let other = self.servers.get(&voter)?;
            if voter != server.id && self.lost_entries(other).is_some() {
                return Some(ObstacleKind::Lost);
            }
            (self.obeys(Rule::LogOnDisk) && hangs(other)).then_some(ObstacleKind::Disk)
        };
        let in_reach = node.agreement_of(|voter| obstacle(voter).is_none());
        if in_reach.decides() {
            return None;
        }
        let voters = node.config().all_voters();
        let others = grouped(voters.filter_map(|voter| Some((voter, obstacle(voter)?))));
        Some(BlockedOn::Copies { of, in_reach, others })
    }

    fn learner(&self, node: &Node) -> Option<BlockedOn> {
        let learner = node.awaits_to_catch_up()?;
        let obstacle = self.unreachable(node.id(), learner);
        Some(BlockedOn::Learner { learner, obstacle })
    }

    /// Why `one` can't complete a round trip to `other`.
    fn unreachable(&self, one: NodeId, other: NodeId) -> Option<ObstacleKind> {
        let to = self.network.is_cut(one, other);
        let from = self.network.is_cut(other, one);
        match self.servers.get(&other).map_or(Status::Down, Server::status) {
            Status::Down => Some(ObstacleKind::Down),
            Status::Paused => Some(ObstacleKind::Paused),
            Status::Running if to && from => Some(ObstacleKind::OutOfReach),
            Status::Running if to => Some(ObstacleKind::Deaf),
            Status::Running => from.then_some(ObstacleKind::Mute),
        }
    }

    fn obeys(&self, rule: Rule) -> bool {
        self.settings.rules.on(rule)
    }
}

/// Groups nodes by obstacle, in order of first appearance.
fn grouped(obstacles: impl Iterator<Item = (NodeId, ObstacleKind)>) -> Vec<Obstacle> {
    let mut groups: Vec<Obstacle> = Vec::new();
    for (node, kind) in obstacles {
        match groups.iter_mut().find(|group| group.kind == kind) {
            Some(group) => group.nodes.push(node),
            None => groups.push(Obstacle { kind, nodes: vec![node] }),
        }
    }
    for group in &mut groups {
        tiny_sort::unstable::sort(&mut group.nodes);
    }
    groups
}

/// A plain sentence.
impl fmt::Display for Blockage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node;
        match &self.on {
            BlockedOn::Disk(waiter) => write_disk(f, node, *waiter),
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
                let votes = CountOfNeeded { agreement: *in_reach, one: "vote", many: "votes" };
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
                let copies = CountOfNeeded { agreement: *in_reach, one: "copy", many: "copies" };
                let yet = if wait_for_disks(in_reach, others) { " yet" } else { "" };
                write!(f, "{node} can't commit entry {of}{yet}")?;
                write_obstacles(f, node, others)?;
                write!(f, ". It can get {copies} (§5.3).")?;
                let is_lost = others.iter().any(|obstacle| obstacle.kind == ObstacleKind::Lost);
                let remedy = " A new leader would resend the lost entries.";
                f.write_str(if is_lost { remedy } else { "" })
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

/// Whether there are enough copies as soon as slow disks have written theirs.
fn wait_for_disks(in_reach: &Agreement, others: &[Obstacle]) -> bool {
    let slow = others.iter().filter(|obstacle| obstacle.kind == ObstacleKind::Disk);
    let slow: usize = slow.map(|obstacle| obstacle.nodes.len()).sum();
    [Some(in_reach.new), in_reach.old]
        .into_iter()
        .flatten()
        .all(|half| half.agree + slow >= half.needed)
}

fn write_disk(f: &mut fmt::Formatter<'_>, node: NodeId, waiter: DiskWaiter) -> fmt::Result {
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

/// ` because n2 is down, and n3 and n4 are unreachable`.
fn write_obstacles(f: &mut fmt::Formatter<'_>, node: NodeId, others: &[Obstacle]) -> fmt::Result {
    others.iter().enumerate().try_for_each(|(index, obstacle)| {
        f.write_str(if index == 0 { " because " } else { ", and " })?;
        write_obstacle(f, node, obstacle)
    })
}

fn write_obstacle(f: &mut fmt::Formatter<'_>, node: NodeId, obstacle: &Obstacle) -> fmt::Result {
    write_nodes(f, &obstacle.nodes)?;
    let verb = |one, many| noun(obstacle.nodes.len() as u64, one, many);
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

/// `n1`, `n1 and n2`, `n1, n2 and n3`, `12 nodes`.
fn write_nodes(f: &mut fmt::Formatter<'_>, nodes: &[NodeId]) -> fmt::Result {
    const NAMED: usize = 5;
    if (1..=NAMED).contains(&nodes.len()) {
        f.write_str(&and_list_without_serial_comma(nodes))
    } else {
        f.write_str(&counted(nodes.len() as u64, "node", "nodes"))
    }
}
