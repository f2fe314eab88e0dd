//! The building blocks of tactics: the parts that the nodes play, and shorthand for common moves.

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FaultKind, Operation};

use super::KEY;
use crate::faults::requests::{read, set};
use crate::steered::Subject;
use crate::steered::episode::Episode;
use crate::steered::features::{is_electable, running_nodes};
use crate::steered::moves::{Hold, Move, Senders};
use crate::steered::random_moves::shuffle;
use crate::trial::one_in;

/// The parts that the nodes play in a tactic. Each running node has exactly one.
pub(super) struct Cast {
    pub(super) leader: NodeId,
    /// The node that competes with the leader or replaces it.
    pub(super) rival: NodeId,
    /// Just enough nodes to give the leader or its rival a majority.
    pub(super) voters: Vec<NodeId>,
    /// The remaining nodes. Clusters of three or four have none.
    pub(super) bystanders: Vec<NodeId>,
}

impl Cast {
    /// Assigns the parts at random. Returns `None` if no node can be elected or there's no rival.
    pub(super) fn draw(episode: &Episode, rng: &mut Rng) -> Option<Self> {
        let nodes = running_nodes(episode.cluster());
        let mut electable: Vec<_> =
            nodes.iter().filter(|(_, node)| is_electable(node, &nodes)).collect();
        shuffle(&mut electable, rng);
        // Prefer a node that isn't a leader already, since the tactic starts by electing it.
        let (leader, _) = **electable.iter().min_by_key(|(_, node)| node.is_leader())?;

        let mut others: Vec<_> =
            nodes.iter().map(|(id, _)| *id).filter(|id| *id != leader).collect();
        shuffle(&mut others, rng);
        let rival = others.pop()?;
        let voter_count = others.len().min(nodes.len() / 2);
        let bystanders = others.split_off(voter_count);
        Some(Self { leader, rival, voters: others, bystanders })
    }

    /// All nodes except the leader.
    pub(super) fn followers(&self) -> Vec<NodeId> {
        [&[self.rival], &self.voters[..], &self.bystanders[..]].concat()
    }

    /// Another set of nodes that gives the leader a bare majority. It starts with the rival and
    /// includes as few voters as possible.
    pub(super) fn outsiders(&self) -> Vec<NodeId> {
        let all = [&[self.rival], &self.bystanders[..], &self.voters[..]].concat();
        all.into_iter().take(self.voters.len()).collect()
    }

    /// Returns the first voter as a third candidate, along with the nodes that can elect it: the
    /// leader and the other voters.
    pub(super) fn third_candidate(&self) -> Option<(NodeId, Vec<NodeId>)> {
        let candidate = *self.voters.first()?;
        Some((candidate, replace_first(&self.voters, self.leader)))
    }
}

/// Returns a copy of `nodes` that starts with `replacement` instead of its first node.
pub(super) fn replace_first(nodes: &[NodeId], replacement: NodeId) -> Vec<NodeId> {
    [&[replacement], nodes.get(1..).unwrap_or_default()].concat()
}

/// Collects the moves of a tactic. Its methods only plan moves, which the search makes later.
pub(super) struct MoveWriter<'a> {
    pub(super) subject: &'a Subject,
    pub(super) rng: &'a mut Rng,
    /// The number of requests in the episode and in `moves`. Written values are derived from it.
    pub(super) request_count: u64,
    pub(super) moves: Vec<Move>,
}

impl MoveWriter<'_> {
    /// Elects the cast's leader, and brings all nodes up to date with its term and log.
    pub(super) fn establish_leader(&mut self, cast: &Cast) {
        self.elect(cast.leader, &cast.followers());
        self.write(cast.leader, &cast.followers(), 1, None);
    }

    pub(super) fn elect(&mut self, candidate: NodeId, voters: &[NodeId]) {
        self.moves.push(Move::Elect { candidate, voters: voters.to_vec(), hold: None });
    }

    /// Sends `count` writes with unique values to `node` while it can reach only `followers`. A
    /// heartbeat follows, unless there are no followers to receive it.
    pub(super) fn write(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        count: u64,
        hold: Option<Hold>,
    ) {
        let writes = (1..=count).filter_map(|offset| set(KEY, self.request_count + offset));
        let requests = writes.collect();
        let heartbeats = if followers.is_empty() { 0 } else { 1 };
        self.serve(node, followers, requests, heartbeats, hold);
    }

    pub(super) fn send_heartbeats(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        count: u64,
        hold: Option<Hold>,
    ) {
        self.serve(node, followers, Vec::new(), count, hold);
    }

    /// Lets `node` reach only `followers`, without prompting it to send anything.
    pub(super) fn connect(&mut self, node: NodeId, followers: &[NodeId]) {
        self.send_heartbeats(node, followers, 0, None);
    }

    /// Sends a read to `node` while it can reach only `followers`, and follows up with a heartbeat.
    pub(super) fn read(&mut self, node: NodeId, followers: &[NodeId]) {
        self.serve(node, followers, Vec::from_iter(read(KEY)), 1, None);
    }

    /// Ends the episode by checking that `node` and `peers` can serve clients on their own.
    pub(super) fn read_among(&mut self, node: NodeId, peers: &[NodeId]) {
        self.moves.push(Move::ReadAmong { node, peers: peers.to_vec() });
    }

    /// Adds a [`Move::Serve`] that isn't cut short, and counts its requests.
    pub(super) fn serve(
        &mut self,
        node: NodeId,
        followers: &[NodeId],
        requests: Vec<Operation>,
        heartbeats: u64,
        hold: Option<Hold>,
    ) {
        self.request_count += requests.len() as u64;
        let followers = followers.to_vec();
        let max_events = u64::MAX;
        self.moves.push(Move::Serve { node, followers, requests, heartbeats, hold, max_events });
    }

    /// Delivers all messages that are held for `receivers`, in reverse order half of the time.
    pub(super) fn release(&mut self, receivers: &[NodeId]) {
        let is_reversed = self.flip_coin();
        for &to in receivers {
            self.moves.push(Move::Release { to, from: Vec::new(), is_reversed });
        }
    }

    pub(super) fn flip_coin(&mut self) -> bool {
        one_in(2, self.rng)
    }

    pub(super) fn one_in_three(&mut self) -> bool {
        one_in(3, self.rng)
    }

    /// Restarts `nodes`, if the search is allowed to crash nodes.
    pub(super) fn reboot(&mut self, nodes: &[NodeId]) {
        if self.subject.allows(FaultKind::Kill) {
            self.moves.push(Move::Reboot(nodes.to_vec()));
        }
    }

    /// Returns a hold on the messages that `senders` send to other nodes.
    pub(super) fn hold_messages_from(&self, senders: &[NodeId]) -> Option<Hold> {
        self.hold(Senders::Nodes(senders.to_vec()), false)
    }

    /// Returns a hold on duplicates of the messages from `senders`, or on the messages themselves
    /// if duplication isn't allowed.
    pub(super) fn hold_duplicates_from(&self, senders: &[NodeId]) -> Option<Hold> {
        self.hold(Senders::Nodes(senders.to_vec()), self.subject.background.duplicate)
    }

    /// Returns a hold, or `None` if it needs a network fault that the search isn't allowed to use.
    pub(super) fn hold(&self, senders: Senders, duplicates: bool) -> Option<Hold> {
        let allowed = self.subject.background;
        if !allowed.delay || (duplicates && !allowed.duplicate) {
            return None;
        }
        Some(Hold { senders, duplicates })
    }
}
