//! Draws an episode's next move at random.
//!
//! The odds depend on the state, so that most moves accomplish something. For example, a new leader
//! usually gets requests, and a candidate usually asks nodes that can vote for it. Less likely
//! choices keep a small chance, since a faulty program may not follow Raft's rules. The exact
//! percentages are heuristic. Changing one, or the order of the draws, changes every search's runs.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FaultKind, Operation, RaftFields};

use super::Subject;
use super::episode::Episode;
use super::features::{
    held_message_bits, is_electable, misleading_response_bit, running_nodes, usurpers, would_vote,
};
use super::moves::{Hold, KEY_COUNT, Move, Senders};
use crate::faults::{BackgroundFaults, requests};
use crate::trial::node_ids;

/// Draws the next move. If no node fits the move that was drawn, the episode ends with its reads.
pub(super) fn draw(subject: &Subject, episode: &Episode, rng: &mut Rng) -> Move {
    let nodes = running_nodes(episode.cluster());
    let mut drawer = MoveDrawer { subject, episode, nodes, rng };
    drawer.draw_move().unwrap_or(Move::ReadBack)
}

/// Puts `items` in random order with a Fisher-Yates shuffle.
pub(super) fn shuffle<T>(items: &mut [T], rng: &mut Rng) {
    for last in 1..items.len() {
        items.swap(last, usize::try_from(rng.range(0..=last as u64)).unwrap_or(last));
    }
}

struct MoveDrawer<'a> {
    subject: &'a Subject,
    episode: &'a Episode,
    nodes: Vec<(NodeId, &'a RaftFields)>,
    rng: &'a mut Rng,
}

impl MoveDrawer<'_> {
    /// Gives each kind of move its chance in turn, and falls back on an election.
    fn draw_move(&mut self) -> Option<Move> {
        // Electing a node that lacks a committed entry would violate a property right away.
        let usurpers = usurpers(&self.nodes);
        if !usurpers.is_empty() && self.percent_chance(90) {
            let candidate = *self.rng.pick(&usurpers)?;
            return self.draw_election(candidate);
        }

        if let Some(to) = self.draw_release_target() {
            let is_reversed = self.percent_chance(50);
            return Some(Move::Release { to, from: Vec::new(), is_reversed });
        }

        // A leader that was just elected hasn't had a chance to replicate anything yet.
        let leader = self.episode.cluster().leader();
        let mut moves = self.episode.moves().iter();
        let last_move = moves.rfind(|earlier| !matches!(earlier, Move::Release { .. }));
        let serve_percent = match (leader, last_move) {
            (None, _) => 10,
            (Some(_), Some(Move::Elect { .. })) => 85,
            (Some(_), _) => 40,
        };
        if self.percent_chance(serve_percent) {
            return self.draw_serve(leader);
        }

        match self.rng.range(0..=99) {
            0..12 if self.subject.allows(FaultKind::Kill) => self.draw_reboot(),
            12..14 => Some(Move::Wait(Duration::from_millis(self.rng.range(20..=600)))),
            14..16 => Some(Move::ReadBack),
            _ => {
                let candidate = self.draw_candidate(leader)?;
                self.draw_election(candidate)
            }
        }
    }

    /// Decides whether to release a node's held messages now, and returns that node. An old
    /// response can only mislead a node that's waiting for a new one, so such nodes are preferred.
    fn draw_release_target(&mut self) -> Option<NodeId> {
        let cluster = self.episode.cluster();
        let held = self.episode.held_messages();
        let must_mislead = self.percent_chance(30);
        let targets = self.nodes_where(|id, node| {
            let wanted_bits = if must_mislead { misleading_response_bit(node) } else { u64::MAX };
            held_message_bits(cluster, id, node, &held) & wanted_bits != 0
        });

        let target = *self.rng.pick(&targets)?;
        if must_mislead || self.percent_chance(8) { Some(target) } else { None }
    }

    /// Picks a node other than `leader` to start an election. It's usually one that can win, and
    /// often a former leader.
    fn draw_candidate(&mut self, leader: Option<NodeId>) -> Option<NodeId> {
        // If one of these is reelected, it could count acknowledgments of entries that it has lost.
        let truncated_leaders = self.nodes_where(|id, node| {
            Some(id) != leader
                && self.episode.history(id).has_lost_acked_entries(node)
                && is_electable(node, &self.nodes)
        });
        if !truncated_leaders.is_empty() && self.percent_chance(50) {
            return self.rng.pick(&truncated_leaders).copied();
        }

        let must_be_electable = self.percent_chance(85);
        let must_be_former_leader = self.percent_chance(30);
        let preferred = self.nodes_where(|id, node| {
            Some(id) != leader
                && (!must_be_electable || is_electable(node, &self.nodes))
                && (!must_be_former_leader || self.episode.history(id).has_been_leader())
        });
        let others = self.nodes_where(|id, _| Some(id) != leader);
        self.rng.pick(if preferred.is_empty() { &others } else { &preferred }).copied()
    }

    /// Draws the voters for an election. Usually, they're just enough for a majority, and nodes
    /// that would vote for `candidate` come first. Otherwise, they're any subset of the nodes.
    fn draw_election(&mut self, candidate: NodeId) -> Option<Move> {
        let (_, candidate_fields) = *self.nodes.iter().find(|(id, _)| *id == candidate)?;
        let mut voters = self.shuffled_peers(candidate);
        let voter_count = if self.percent_chance(85) {
            let supporters = self.nodes_where(|_, voter| would_vote(voter, candidate_fields));
            voters.sort_by_key(|voter| !supporters.contains(voter));
            self.nodes.len() / 2
        } else {
            self.rng.range(0..=voters.len() as u64) as usize
        };
        voters.truncate(voter_count);

        let hold = self.draw_hold(candidate, &voters);
        Some(Move::Elect { candidate, voters, hold })
    }

    /// Draws a move in which a node, usually the leader, gets requests while it can reach only some
    /// of its peers. This is how the logs come to differ.
    fn draw_serve(&mut self, leader: Option<NodeId>) -> Option<Move> {
        // These include deposed leaders that haven't found out yet.
        let apparent_leaders = self.nodes_where(|_, node| node.is_leader());
        let all_nodes = self.nodes_where(|_, _| true);
        let node = match (leader, self.rng.range(0..=19)) {
            (Some(leader), 0..16) => leader,
            (Some(_), 16..19) => *self.rng.pick(&apparent_leaders)?,
            _ => *self.rng.pick(&all_nodes)?,
        };

        let mut followers = self.shuffled_peers(node);
        if self.percent_chance(40) {
            // Put former leaders first, because they're the most likely to have entries truncated.
            followers.sort_by_key(|follower| !self.episode.history(*follower).has_been_leader());
        }
        let follower_counts = [0, 1, 1, 1, self.nodes.len() / 2, followers.len()];
        followers.truncate(*self.rng.pick(&follower_counts)?);

        // A move without requests needs a heartbeat, or nothing would happen.
        let requests = self.draw_requests()?;
        let min_heartbeats = if requests.is_empty() { 1 } else { 0 };
        let heartbeats = self.rng.range(min_heartbeats..=2);
        let hold = self.draw_hold(node, &followers);
        let max_events = if self.percent_chance(25) { self.rng.range(1..=16) } else { u64::MAX };
        Some(Move::Serve { node, followers, requests, heartbeats, hold, max_events })
    }

    /// Draws a few client requests, or occasionally so many that a leader has to split its entries
    /// across several messages.
    fn draw_requests(&mut self) -> Option<Vec<Operation>> {
        let count = if self.percent_chance(2) {
            self.rng.range(8..=24)
        } else {
            *self.rng.pick(&[0, 1, 1, 1, 2, 3])?
        };
        let first_number = self.episode.request_count() + 1;
        (first_number..first_number + count).map(|number| self.draw_request(number)).collect()
    }

    /// Draws one request. A write uses the request's `number` as its value, which makes it unique.
    fn draw_request(&mut self, number: u64) -> Option<Operation> {
        let key = self.rng.range(1..=KEY_COUNT.into());
        match self.rng.range(0..=9) {
            0..3 => requests::read(key),
            3 if self.subject.allows(FaultKind::Ask) => requests::delete(key),
            4 if self.subject.allows(FaultKind::Ask) => {
                let recent_value = number.saturating_sub(self.rng.range(1..=3));
                requests::cas(key, recent_value, number)
            }
            _ => requests::set(key, number),
        }
    }

    /// Draws a restart of one node or, less often, of the whole cluster.
    fn draw_reboot(&mut self) -> Option<Move> {
        let all = node_ids(self.episode.cluster());
        let nodes = if self.percent_chance(30) { all } else { vec![*self.rng.pick(&all)?] };
        Some(Move::Reboot(nodes))
    }

    /// Decides which messages to hold back while `node` talks to its `peers`, if any. Most moves
    /// hold duplicates of the peers' responses, because that doesn't disturb the move itself.
    fn draw_hold(&mut self, node: NodeId, peers: &[NodeId]) -> Option<Hold> {
        let BackgroundFaults { delay: may_delay, duplicate: may_duplicate, .. } =
            self.subject.background;
        let one_peer = *self.rng.pick(peers)?;
        if !may_delay {
            return None;
        }

        let (senders, duplicates) = match self.rng.range(0..=99) {
            0..60 if may_duplicate => (peers.to_vec(), true),
            60..75 if may_duplicate => (vec![node], true),
            75..85 => (vec![one_peer], false),
            85..90 => (vec![node], false),
            _ => return None,
        };
        Some(Hold { senders: Senders::Nodes(senders), duplicates })
    }

    fn shuffled_peers(&mut self, node: NodeId) -> Vec<NodeId> {
        let mut peers = self.nodes_where(|id, _| id != node);
        shuffle(&mut peers, self.rng);
        peers
    }

    fn nodes_where(&self, predicate: impl Fn(NodeId, &RaftFields) -> bool) -> Vec<NodeId> {
        self.nodes.iter().filter(|(id, node)| predicate(*id, node)).map(|(id, _)| *id).collect()
    }

    fn percent_chance(&mut self, percent: u64) -> bool {
        self.rng.range(0..=99) < percent
    }
}
