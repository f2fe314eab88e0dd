//! The inputs that a host can pass to a node.
//!
//! Each call to `Node::step` handles one [`Input`], such as an incoming message, an expired timer,
//! a completed disk write, or a client's command.

use super::change::Change;
use super::data::Data;
use super::durable::Ticket;
use super::ids::NodeId;
use super::message::Envelope;

/// The input of one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A message arrived.
    Receive(Envelope),
    /// The time that [`Node::deadline`](super::Node::deadline) named has come.
    Tick,
    /// The disk has all writes up to this one.
    Durable(Ticket),
    /// A client's command.
    Propose(Data),
    /// A batch of commands, which share one disk write and one message to each follower (thesis,
    /// section 10.2.2).
    ProposeAll(Vec<Data>),
    /// A change of the configuration.
    Change(Change),
    /// A read, and how to confirm the leadership for it.
    Read(ReadId, ReadMode),
    /// The state machine's bytes as of the last applied entry: the log may forget what is before,
    /// but for the last `keep` entries.
    Snapshot { data: Data, keep: u64 },
    /// Transfers the leadership to this node.
    Transfer(NodeId),
}

/// The host's id for a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReadId(pub u64);

/// How a leader confirms its leadership before it serves a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// By a round of heartbeats.
    ReadIndex,
    /// By the lease, and by a round of heartbeats where there is none.
    Lease,
    /// Not at all: it is enough that the server believes that it leads.
    Leader,
}
