//! The inputs of a node, which come from its host.

use super::change::Change;
use super::durable::Ticket;
use super::message::{Data, Envelope, NodeId};

/// What happens to a server.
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
    /// Commands that came together, in this order: one write and one message to each follower bring
    /// them on their way (thesis, section 10.2.2).
    ProposeAll(Vec<Data>),
    /// A change of the configuration.
    Change(Change),
    /// A read, to be made sure of in this way.
    Read(ReadId, ReadMode),
    /// The state machine's bytes as of the last applied entry: the log may forget what is before, but
    /// for the last `keep` entries.
    Snapshot { data: Data, keep: u64 },
    /// The leadership is to go over to this server.
    Transfer(NodeId),
}

/// A name that the host gives to a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReadId(pub u64);

/// How a read is made sure of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// By a round of heartbeats.
    ReadIndex,
    /// By the lease, and by a round of heartbeats where there is none.
    Lease,
    /// Not at all: it is enough that the server believes that it leads.
    Leader,
}
