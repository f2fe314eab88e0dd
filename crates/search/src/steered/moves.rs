//! The moves of an episode, and how the next one is drawn.
//!
//! A move says what should happen, not when. So it still makes sense after an earlier move is left
//! out.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FaultKind, Flight, Operation, RaftFields};

use super::Subject;
use super::episode::Episode;
use super::features::{held_for, is_electable, nodes, tempting, usurpers, would_vote};
use crate::faults::{Background, requests};
use crate::trial::node_ids;

/// The number of keys. Few keys make answers depend on each other.
pub(super) const KEYS: u32 = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// The candidate times out among its voters. The move ends in the instant in which a node
    /// becomes the leader.
    Elect {
        candidate: NodeId,
        voters: Vec<NodeId>,
        hold: Option<Hold>,
    },
    /// A node gets requests and sends heartbeats, while it reaches only its followers.
    Serve {
        node: NodeId,
        followers: Vec<NodeId>,
        requests: Vec<Operation>,
        heartbeats: u64,
        hold: Option<Hold>,
        /// The move ends after this many events, even in the middle of an exchange.
        max_events: u64,
    },
    /// The messages that were held back for a node arrive, the newest first or last.
    Release {
        to: NodeId,
        /// Their senders; an empty list means all.
        from: Vec<NodeId>,
        is_reversed: bool,
    },
    Reboot(Vec<NodeId>),
    /// Time passes, in which timers run out and clients ask again.
    Wait(Duration),
    /// All links are restored, and a client reads every key. This ends the episode.
    ReadBack,
    /// The same among a node and its peers alone, who need each other for a majority. A write
    /// follows.
    ReadAmong {
        node: NodeId,
        peers: Vec<NodeId>,
    },
}

/// Holds back some of the messages that are sent during a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    pub(super) senders: Senders,
    /// Whether each message arrives as usual, and only a duplicate is held.
    pub(super) duplicates: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Senders {
    Nodes(Vec<NodeId>),
    Clients,
    /// Any node, when it answers a client.
    Answering,
}

impl Senders {
    pub(super) fn have_sent(&self, flight: &Flight) -> bool {
        match (self, flight.from.node(), flight.to.node()) {
            (Self::Nodes(nodes), Some(from), Some(_)) => nodes.contains(&from),
            (Self::Clients, None, _) | (Self::Answering, _, None) => true,
            _ => false,
        }
    }
}

impl Move {
    pub(super) fn draw(subject: &Subject, episode: &Episode, rng: &mut Rng) -> Self {
        let all = nodes(episode.run().cluster());
        let mut drawer = MoveDrawer { subject, episode, all, rng };
        drawer.draw().unwrap_or(Self::ReadBack)
    }

    /// The same move with less in it.
    pub(super) fn simpler(&self) -> Vec<Self> {
        let [mut without_hold, mut fewer_requests, mut fewer_heartbeats] =
            std::array::from_fn(|_| self.clone());
        if let Self::Elect { hold, .. } | Self::Serve { hold, .. } = &mut without_hold {
            *hold = None;
        }
        if let Self::Serve { requests, .. } = &mut fewer_requests {
            requests.truncate(requests.len() / 2);
        }
        if let Self::Serve { heartbeats, .. } = &mut fewer_heartbeats {
            *heartbeats = heartbeats.saturating_sub(1);
        }
        [without_hold, fewer_requests, fewer_heartbeats]
            .into_iter()
            .filter(|simpler| simpler != self)
            .collect()
    }
}

pub(super) fn shuffle<T>(items: &mut [T], rng: &mut Rng) {
    for last in 1..items.len() {
        items.swap(last, usize::try_from(rng.range(0..=last as u64)).unwrap_or(last));
    }
}

struct MoveDrawer<'a> {
    subject: &'a Subject,
    episode: &'a Episode,
    all: Vec<(NodeId, &'a RaftFields)>,
    rng: &'a mut Rng,
}

impl MoveDrawer<'_> {
    fn draw(&mut self) -> Option<Move> {
        let usurpers = usurpers(&self.all);
        if !usurpers.is_empty() && self.happens(90) {
            let candidate = *self.rng.pick(&usurpers)?;
            return self.elect(candidate);
        }
        let leader = self.episode.run().cluster().leader();
        let mut moves = self.episode.moves().iter().rev();
        let last = moves.find(|earlier| !matches!(earlier, Move::Release { .. }));
        let is_new = matches!(last, Some(Move::Elect { .. }));
        if let Some(to) = self.receiver() {
            return Some(Move::Release { to, from: Vec::new(), is_reversed: self.happens(50) });
        }
        let serves = match leader {
            None => 10,
            Some(_) if is_new => 85,
            Some(_) => 40,
        };
        if self.happens(serves) {
            return self.serve(leader);
        }
        match self.rng.range(0..=99) {
            0..12 if self.subject.allows(FaultKind::Kill) => self.reboot(),
            12..14 => Some(Move::Wait(Duration::from_millis(self.rng.range(20..=600)))),
            14..16 => Some(Move::ReadBack),
            _ => {
                let candidate = self.candidate(leader)?;
                self.elect(candidate)
            }
        }
    }

    /// A node whose held messages should arrive now, if any. Old responses can mislead only a node
    /// that waits for new ones.
    fn receiver(&mut self) -> Option<NodeId> {
        let (cluster, held) = (self.episode.run().cluster(), self.episode.held());
        let is_tempted = self.happens(30);
        let is_meant = |id, node: &RaftFields| {
            let waiting = held_for(cluster, (id, node), &held);
            if is_tempted { waiting & tempting(node) != 0 } else { waiting != 0 }
        };
        let receivers = self.nodes_that(is_meant);
        let receiver = *self.rng.pick(&receivers)?;
        if is_tempted || self.happens(8) { Some(receiver) } else { None }
    }

    /// A node that should run for election: mostly one that can win, and often one that has led
    /// before.
    fn candidate(&mut self, leader: Option<NodeId>) -> Option<NodeId> {
        let losers = self.nodes_that(|id, node| {
            Some(id) != leader
                && self.episode.history(id).has_lost(node)
                && is_electable(node, &self.all)
        });
        if !losers.is_empty() && self.happens(50) {
            return self.rng.pick(&losers).copied();
        }
        let (must_win, must_have_led) = (self.happens(85), self.happens(30));
        let fitting = self.nodes_that(|id, node| {
            Some(id) != leader
                && (!must_win || is_electable(node, &self.all))
                && (!must_have_led || self.episode.history(id).has_led())
        });
        let others = self.nodes_that(|id, _| Some(id) != leader);
        self.rng.pick(if fitting.is_empty() { &others } else { &fitting }).copied()
    }

    fn elect(&mut self, candidate: NodeId) -> Option<Move> {
        let (_, own) = *self.all.iter().find(|(id, _)| *id == candidate)?;
        let mut voters = self.others(candidate);
        let mut count = self.all.len() / 2;
        if self.happens(85) {
            let willing = self.nodes_that(|_, voter| would_vote(voter, own));
            voters.sort_by_key(|voter| !willing.contains(voter));
        } else {
            count = self.rng.range(0..=voters.len() as u64) as usize;
        }
        voters.truncate(count);
        let hold = self.hold(candidate, &voters);
        Some(Move::Elect { candidate, voters, hold })
    }

    fn serve(&mut self, leader: Option<NodeId>) -> Option<Move> {
        // A deposed leader that does not know it yet is asked too.
        let leaders = self.nodes_that(|_, node| node.is_leader());
        let any = self.nodes_that(|_, _| true);
        let node = match (leader, self.rng.range(0..=19)) {
            (Some(leader), 0..16) => leader,
            (Some(_), 16..19) => *self.rng.pick(&leaders)?,
            _ => *self.rng.pick(&any)?,
        };
        let mut followers = self.others(node);
        if self.happens(40) {
            // A former leader is the most likely to have entries that get cut.
            followers.sort_by_key(|follower| !self.episode.history(*follower).has_led());
        }
        let (majority, all) = (self.all.len() / 2, followers.len());
        followers.truncate(*self.rng.pick(&[0, 1, 1, 1, majority, all])?);
        // A long backlog makes a leader send its entries in several messages.
        let count = if self.happens(2) {
            self.rng.range(8..=24)
        } else {
            *self.rng.pick(&[0, 1, 1, 1, 2, 3])?
        };
        let first = self.episode.requests() + 1;
        let requests = (first..first + count).map(|number| self.request(number));
        let requests = requests.collect::<Option<_>>()?;
        let heartbeats = self.rng.range(u64::from(count == 0)..=2);
        let hold = self.hold(node, &followers);
        let max_events = if self.happens(25) { self.rng.range(1..=16) } else { u64::MAX };
        Some(Move::Serve { node, followers, requests, heartbeats, hold, max_events })
    }

    /// A request whose value, if it writes one, no other request has.
    fn request(&mut self, number: u64) -> Option<Operation> {
        let key = self.rng.range(1..=KEYS.into());
        match self.rng.range(0..=9) {
            0..3 => requests::read(key),
            3 if self.subject.allows(FaultKind::Ask) => requests::delete(key),
            4 if self.subject.allows(FaultKind::Ask) => {
                requests::cas(key, number.saturating_sub(self.rng.range(1..=3)), number)
            }
            _ => requests::set(key, number),
        }
    }

    fn reboot(&mut self) -> Option<Move> {
        let all = node_ids(self.episode.run().cluster());
        Some(Move::Reboot(if self.happens(30) { all } else { vec![*self.rng.pick(&all)?] }))
    }

    /// The messages to hold back. A duplicate does not disturb the move, so most moves keep those
    /// of the peers' responses.
    fn hold(&mut self, node: NodeId, peers: &[NodeId]) -> Option<Hold> {
        let Background { delay, duplicate, .. } = self.subject.background;
        let peer = *self.rng.pick(peers)?;
        if !delay {
            return None;
        }
        let (senders, duplicates) = match self.rng.range(0..=99) {
            0..60 if duplicate => (peers.to_vec(), true),
            60..75 if duplicate => (vec![node], true),
            75..85 => (vec![peer], false),
            85..90 => (vec![node], false),
            _ => return None,
        };
        Some(Hold { senders: Senders::Nodes(senders), duplicates })
    }

    /// All other nodes, in random order.
    fn others(&mut self, node: NodeId) -> Vec<NodeId> {
        let mut others = self.nodes_that(|id, _| id != node);
        shuffle(&mut others, self.rng);
        others
    }

    fn nodes_that(&self, fits: impl Fn(NodeId, &RaftFields) -> bool) -> Vec<NodeId> {
        self.all.iter().filter(|(id, node)| fits(*id, node)).map(|(id, _)| *id).collect()
    }

    fn happens(&mut self, percent: u64) -> bool {
        self.rng.range(0..=99) < percent
    }
}
