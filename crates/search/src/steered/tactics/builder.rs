//! The vocabulary of tactics: the parts that nodes play, and the moves that they make.

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FaultKind, Operation};

use super::KEY;
use crate::faults::requests::{read, set};
use crate::steered::Subject;
use crate::steered::episode::Episode;
use crate::steered::features::{is_electable, nodes};
use crate::steered::moves::{Hold, Move, Senders, shuffle};

/// The parts of the nodes. Each node has one.
pub(super) struct Cast {
    pub(super) leader: NodeId,
    pub(super) rival: NodeId,
    /// Just enough nodes to give the leader or its rival a majority.
    pub(super) voters: Vec<NodeId>,
    pub(super) bystanders: Vec<NodeId>,
}

impl Cast {
    /// `None` if no node can be elected.
    pub(super) fn draw(episode: &Episode, rng: &mut Rng) -> Option<Self> {
        let all = nodes(episode.run().cluster());
        let electable = all.iter().filter(|(_, node)| is_electable(node, &all));
        let mut electable: Vec<_> = electable.collect();
        shuffle(&mut electable, rng);
        let (leader, _) = **electable.iter().min_by_key(|(_, node)| node.is_leader())?;
        let mut voters: Vec<_> = all.iter().map(|(id, _)| *id).filter(|id| *id != leader).collect();
        shuffle(&mut voters, rng);
        let rival = voters.pop()?;
        let bystanders = voters.split_off(voters.len().min(all.len() / 2));
        Some(Self { leader, rival, voters, bystanders })
    }

    pub(super) fn followers(&self) -> Vec<NodeId> {
        [&[self.rival], &self.voters[..], &self.bystanders[..]].concat()
    }

    /// As many nodes as the voters, of which as few as possible are voters. The rival is the first.
    pub(super) fn outsiders(&self) -> Vec<NodeId> {
        let all = [&[self.rival], &self.bystanders[..], &self.voters[..]].concat();
        all.into_iter().take(self.voters.len()).collect()
    }

    /// The voters, with the leader in the place of the first, and that first voter.
    pub(super) fn with_third_candidate(&self) -> Option<(Vec<NodeId>, NodeId)> {
        let (first, others) = self.voters.split_first()?;
        Some(([&[self.leader], others].concat(), *first))
    }
}

pub(super) struct MoveWriter<'a> {
    pub(super) subject: &'a Subject,
    pub(super) rng: &'a mut Rng,
    /// The number of requests, those of the episode included.
    pub(super) requests: u64,
    pub(super) moves: Vec<Move>,
}

impl MoveWriter<'_> {
    /// Elects the leader, and gives all nodes its term and its log.
    pub(super) fn level(&mut self, cast: &Cast) {
        self.elect(cast.leader, &cast.followers());
        self.write(cast.leader, &cast.followers(), 1, None);
    }

    pub(super) fn elect(&mut self, candidate: NodeId, voters: &[NodeId]) {
        self.moves.push(Move::Elect { candidate, voters: voters.to_vec(), hold: None });
    }

    /// Gives a node writes of one key, with values that no other request has.
    pub(super) fn write(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        count: u64,
        hold: Option<Hold>,
    ) {
        let requests = (1..=count).filter_map(|offset| set(KEY, self.requests + offset)).collect();
        self.serve(node, followers, requests, u64::from(!followers.is_empty()), hold);
    }

    pub(super) fn heartbeats(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        count: u64,
        hold: Option<Hold>,
    ) {
        self.serve(node, followers, Vec::new(), count, hold);
    }

    pub(super) fn connect(&mut self, node: NodeId, followers: &[NodeId]) {
        self.heartbeats(node, followers, 0, None);
    }

    pub(super) fn read(&mut self, node: NodeId, followers: &[NodeId]) {
        self.serve(node, followers, Vec::from_iter(read(KEY)), 1, None);
    }

    pub(super) fn serve(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        requests: Vec<Operation>,
        heartbeats: u64,
        hold: Option<Hold>,
    ) {
        self.requests += requests.len() as u64;
        let (followers, max_events) = (followers.to_vec(), u64::MAX);
        self.moves.push(Move::Serve { node, followers, requests, heartbeats, hold, max_events });
    }

    pub(super) fn release(&mut self, receivers: &[NodeId]) {
        let is_reversed = self.tosses();
        for &to in receivers {
            self.moves.push(Move::Release { to, from: Vec::new(), is_reversed });
        }
    }

    /// Lets something happen in half of the cases.
    pub(super) fn tosses(&mut self) -> bool {
        self.rng.range(0..=1) == 0
    }

    pub(super) fn reboot(&mut self, nodes: &[NodeId]) {
        if self.subject.allows(FaultKind::Kill) {
            self.moves.push(Move::Reboot(nodes.to_vec()));
        }
    }

    /// Holds their messages to other nodes.
    pub(super) fn messages_of(&self, senders: &[NodeId]) -> Option<Hold> {
        self.hold(Senders::Nodes(senders.to_vec()), false)
    }

    /// Holds duplicates of their messages. If the network makes none, it holds the messages
    /// themselves.
    pub(super) fn duplicates_of(&self, senders: &[NodeId]) -> Option<Hold> {
        self.hold(Senders::Nodes(senders.to_vec()), self.subject.background.duplicate)
    }

    /// `None` if the search must not use the faults that it takes.
    pub(super) fn hold(&self, senders: Senders, duplicates: bool) -> Option<Hold> {
        let allowed = self.subject.background;
        (allowed.delay && (allowed.duplicate || !duplicates))
            .then_some(Hold { senders, duplicates })
    }
}
