//! Moves, the large steps that an episode consists of.
//!
//! A move says what should happen, but not when or to which numbered message. That way, it still
//! makes sense after an earlier move has been removed.

use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Flight, Operation};

/// Requests use only a few keys, so that their results depend on each other.
pub(super) const KEY_COUNT: u32 = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// The candidate times out while it can reach only `voters`. The move ends as soon as any node
    /// becomes the leader.
    Elect {
        candidate: NodeId,
        voters: Vec<NodeId>,
        hold: Option<Hold>,
    },
    /// A node receives client requests and sends heartbeats while it can reach only `followers`.
    Serve {
        node: NodeId,
        followers: Vec<NodeId>,
        requests: Vec<Operation>,
        heartbeats: u64,
        hold: Option<Hold>,
        /// The move ends after this many events, even in the middle of an exchange.
        max_events: u64,
    },
    /// Delivers the messages that were held back for a node, newest first if `is_reversed`.
    Release {
        to: NodeId,
        /// The senders whose messages are released. An empty list means all senders.
        from: Vec<NodeId>,
        is_reversed: bool,
    },
    Reboot(Vec<NodeId>),
    /// Time passes, so timers expire and clients retry.
    Wait(Duration),
    /// All links are restored, and a client reads every key. This ends the episode.
    ReadBack,
    /// Like `ReadBack`, but with a node and its peers cut off from the rest, so that they need each
    /// other for a majority. A write follows the reads.
    ReadAmong {
        node: NodeId,
        peers: Vec<NodeId>,
    },
}

/// Holds back some of the messages that are sent during a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    pub(super) senders: Senders,
    /// Whether each message is delivered as usual, and only a duplicate is held back.
    pub(super) duplicates: bool,
}

/// Selects the messages to hold back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Senders {
    /// These nodes, when they send to another node.
    Nodes(Vec<NodeId>),
    Clients,
    /// Any node, when it responds to a client.
    RespondingToClients,
}

impl Senders {
    /// Whether a message comes from these senders. An endpoint without a node ID is a client.
    pub(super) fn have_sent(&self, flight: &Flight) -> bool {
        match (self, flight.from.node(), flight.to.node()) {
            (Self::Nodes(nodes), Some(from), Some(_)) => nodes.contains(&from),
            (Self::Clients, None, _) | (Self::RespondingToClients, _, None) => true,
            _ => false,
        }
    }
}

impl Move {
    /// Returns the variations of this move that do less, for shortening a failing episode.
    pub(super) fn simplifications(&self) -> Vec<Self> {
        let mut without_hold = self.clone();
        if let Self::Elect { hold, .. } | Self::Serve { hold, .. } = &mut without_hold {
            *hold = None;
        }

        let mut fewer_requests = self.clone();
        if let Self::Serve { requests, .. } = &mut fewer_requests {
            requests.truncate(requests.len() / 2);
        }

        let mut fewer_heartbeats = self.clone();
        if let Self::Serve { heartbeats, .. } = &mut fewer_heartbeats {
            *heartbeats = heartbeats.saturating_sub(1);
        }

        let variations = [without_hold, fewer_requests, fewer_heartbeats];
        variations.into_iter().filter(|variation| variation != self).collect()
    }
}
