//! The inputs that a host can pass to a node.
//!
//! Each call to `Node::step` handles one [`Input`], such as an incoming message, an expired timer,
//! a completed disk write, or a client's command.

use super::change::Change;
use super::data::Data;
use super::durable::Ticket;
use super::ids::NodeId;
use super::message::Envelope;

/// An event for a node to handle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A message has arrived from another node.
    Receive(Envelope),
    /// The node's clock has reached [`Node::deadline`](super::Node::deadline).
    Tick,
    /// All writes up to and including this one are on disk.
    Durable(Ticket),
    /// A client wants to append a command to the log.
    Propose(Data),
    /// Proposes several commands at once, so that they can share a disk write and the messages to
    /// each follower (thesis, section 10.2.2).
    ProposeAll(Vec<Data>),
    /// A client wants to change the cluster's membership.
    Change(Change),
    /// A client wants to read from the state machine, and the host needs to know when that's safe.
    Read(ReadId, ReadMode),
    /// The host has taken a snapshot of the state machine as of the last applied entry. The node
    /// can compact its log, but it keeps the last `keep` applied entries for followers that are
    /// slightly behind.
    Snapshot { data: Data, keep: u64 },
    /// Asks the leader to transfer leadership to this node (thesis, section 3.10).
    Transfer(NodeId),
}

/// An ID that the host chooses so that it can match a read with the node's response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReadId(pub u64);

/// How a leader confirms that it's still the leader before it serves a read. A leader that has been
/// replaced without knowing it would otherwise return stale data (paper, section 8).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// Waits for a majority to respond to a new round of heartbeats (thesis, section 6.4).
    ReadIndex,
    /// Skips the heartbeats while the leader holds a lease, and otherwise falls back to
    /// `ReadIndex`. This is safe only if clock drift is bounded (thesis, section 6.4.1).
    Lease,
    /// Doesn't check. Any node that believes it's the leader serves the read, so it may be stale.
    Leader,
}
