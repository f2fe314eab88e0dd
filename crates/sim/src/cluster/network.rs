//! The simulated network, which tracks messages in flight and can delay or lose them.
//!
//! Each message gets its own random latency, so messages can arrive out of order. A message that's
//! lost, either at random or because its link is cut, disappears halfway to its destination. Links
//! between clients and nodes are also subject to latency and random loss, but they're never cut.

use std::fmt;

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::ProgramValue;
use kvorum_raft::store::ClientId;
use kvorum_raft::{Envelope, MessageKind, NodeId};
use slab::Slab;

use super::clients::client::{ClientAnswer, ClientRequest};
use super::machine::raft_fields::kind_of;

/// Where a message comes from or goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Endpoint {
    Node(NodeId),
    Client(ClientId),
}

impl Endpoint {
    pub fn node(self) -> Option<NodeId> {
        match self {
            Self::Node(node) => Some(node),
            Self::Client(_) => None,
        }
    }
}

/// The payload of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// Between servers.
    Raft(Envelope),
    /// Between servers that run a program.
    Program(ProgramValue),
    /// From a client to a server.
    Request(ClientRequest),
    /// From a server to a client.
    Answer(ClientAnswer),
}

/// The number of a message; no two messages of a run have the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageId(pub u64);

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flight {
    pub id: MessageId,
    pub from: Endpoint,
    pub to: Endpoint,
    pub body: Body,
    pub sent_at: Time,
    /// When it arrives, or would arrive if it weren't lost.
    pub arrives_at: Time,
    /// Why it will vanish half way, if it will.
    pub lost: Option<Loss>,
    /// When the message vanishes or arrives.
    pub due: Time,
}

impl Flight {
    /// Whether it waits until the user delivers or drops it.
    pub fn is_held(&self) -> bool {
        self.due == Time::END
    }

    /// A message that is lost anyway needs no decision.
    fn hold(&mut self) {
        if self.lost.is_none() && self.from.node().and(self.to.node()).is_some() {
            self.due = Time::END;
        }
    }
}

/// Why a message is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// The network lost it.
    Chance,
    /// The link is cut.
    Cut,
    /// It was dropped by hand.
    Dropped,
    /// The receiver was down or switched off.
    Unreachable,
}

/// The properties of a link, one way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    pub latency_min: Duration,
    pub latency_max: Duration,
    pub loss: Chance,
    pub duplicate: Chance,
}

impl Default for Link {
    fn default() -> Self {
        Self {
            latency_min: Duration::from_millis(10),
            latency_max: Duration::from_millis(20),
            loss: Chance::NEVER,
            duplicate: Chance::NEVER,
        }
    }
}

/// A change of a link's properties; fields that are `None` stay unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkChange {
    pub latency: Option<(Duration, Duration)>,
    pub loss: Option<Chance>,
    pub duplicate: Option<Chance>,
}

/// All the properties of a link.
impl From<Link> for LinkChange {
    fn from(link: Link) -> Self {
        Self {
            latency: Some((link.latency_min, link.latency_max)),
            loss: Some(link.loss),
            duplicate: Some(link.duplicate),
        }
    }
}

impl LinkChange {
    fn apply_to(self, link: &mut Link) {
        if let Some((min, max)) = self.latency {
            (link.latency_min, link.latency_max) = (min, max);
        }
        link.loss = self.loss.unwrap_or(link.loss);
        link.duplicate = self.duplicate.unwrap_or(link.duplicate);
    }
}

/// As the script language writes it, with a space before each part.
impl fmt::Display for LinkChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.latency {
            Some((min, max)) if min == max => write!(f, " latency {min}")?,
            Some((min, max)) => write!(f, " latency {min}..{max}")?,
            None => {}
        }
        self.loss.iter().try_for_each(|loss| write!(f, " loss {loss}"))?;
        self.duplicate.iter().try_for_each(|duplicate| write!(f, " duplicate {duplicate}"))
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Chance => "the network dropped it at random",
            Self::Cut => "the link is cut",
            Self::Dropped => "it was dropped manually",
            Self::Unreachable => "the recipient was down",
        })
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(f),
            Self::Client(client) => client.fmt(f),
        }
    }
}

impl Body {
    /// The kind of a message between nodes. A program's message has one if its `type` is a name
    /// from the paper.
    pub fn raft_kind(&self) -> Option<MessageKind> {
        match self {
            Self::Raft(envelope) => Some(envelope.message.kind()),
            Self::Program(message) => kind_of(message),
            Self::Request(_) | Self::Answer(_) => None,
        }
    }
}

/// An index into the slab of messages. Slots are reused, so only slot and id together identify a
/// message. 32 bits keep the queue's events small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Slot(u32);

impl Slot {
    fn new(place: usize) -> Self {
        Self(u32::try_from(place).expect("there are too many messages in flight"))
    }

    fn place(self) -> usize {
        self.0 as usize
    }
}

/// A message, and the time at which it arrives or is lost.
pub(super) struct Departure {
    pub(super) at: Time,
    pub(super) slot: Slot,
    pub(super) id: MessageId,
}

/// The network of a cluster.
#[derive(Clone, Debug)]
pub struct Network {
    default: Link,
    links: SortedMap<(NodeId, NodeId), Link>,
    cuts: SortedSet<(NodeId, NodeId)>,
    /// The groups of the current partition.
    sides: Vec<Vec<NodeId>>,
    flights: Slab<Flight>,
    /// Whether messages between nodes wait for the user.
    holds: bool,
    /// The message that the user has delivered last.
    hurried: Option<(Slot, MessageId)>,
    sent: u64,
    rng: Rng,
}

impl Network {
    pub(super) fn new(rng: Rng) -> Self {
        Self {
            default: Link::default(),
            links: SortedMap::new(),
            cuts: SortedSet::new(),
            sides: Vec::new(),
            flights: Slab::new(),
            holds: false,
            hurried: None,
            sent: 0,
            rng,
        }
    }

    /// The properties of links that have none of their own.
    pub fn default_link(&self) -> &Link {
        &self.default
    }

    /// The properties of the link from one node to another.
    pub fn link(&self, from: NodeId, to: NodeId) -> &Link {
        self.links.get(&(from, to)).unwrap_or(&self.default)
    }

    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        !self.cuts.is_empty() && self.cuts.contains(&(from, to))
    }

    /// All cut links, as `(from, to)`.
    pub fn cuts(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.cuts.iter().copied()
    }

    /// The links whose properties differ from the default.
    pub fn own_links(&self) -> impl Iterator<Item = ((NodeId, NodeId), &Link)> {
        let own = self.links.iter().filter(|(_, link)| **link != self.default);
        own.map(|(ends, link)| (*ends, link))
    }

    /// All messages in flight, in no particular order.
    pub fn flights(&self) -> impl Iterator<Item = &Flight> {
        self.flights.iter().map(|(_, flight)| flight)
    }

    /// How many messages were sent so far; the last one has this number.
    pub fn sent(&self) -> u64 {
        self.sent
    }

    /// The message in this slot, unless the slot was freed or reused.
    pub(super) fn flight(&self, slot: Slot, id: MessageId) -> Option<&Flight> {
        self.flights.get(slot.place()).filter(|flight| flight.id == id)
    }

    /// The groups of the last partition; single links may have been cut or mended since.
    pub(super) fn sides(&self) -> &[Vec<NodeId>] {
        &self.sides
    }

    pub(super) fn rng(&self) -> &Rng {
        &self.rng
    }

    pub(super) fn change_all(&mut self, change: LinkChange) {
        change.apply_to(&mut self.default);
        for link in self.links.values_mut() {
            change.apply_to(link);
        }
    }

    pub(super) fn change_link(&mut self, from: NodeId, to: NodeId, change: LinkChange) {
        change.apply_to(self.links.or_insert_with((from, to), || self.default));
    }

    pub(super) fn cut(&mut self, from: NodeId, to: NodeId) {
        self.cuts.insert((from, to));
    }

    pub(super) fn mend(&mut self, from: NodeId, to: NodeId) {
        self.cuts.remove(&(from, to));
    }

    pub(super) fn heal(&mut self) {
        self.cuts.clear();
        self.sides.clear();
    }

    /// Cuts all links between different groups, and mends the others.
    pub(super) fn partition(&mut self, sides: &[Vec<NodeId>]) {
        self.heal();
        for side in sides {
            self.sides.push(Vec::new());
            for node in side {
                self.connect(*node);
            }
        }
    }

    /// Connects a new node. During a partition, the node joins the last group.
    pub(super) fn connect(&mut self, node: NodeId) {
        let Some((own, others)) = self.sides.split_last_mut() else { return };
        for other in others.iter().flatten() {
            self.cuts.insert((*other, node));
            self.cuts.insert((node, *other));
        }
        own.push(node);
    }

    /// Sends a message. Returns when it is due, and when its duplicate is, if the network makes
    /// one.
    pub(super) fn send(
        &mut self,
        now: Time,
        from: Endpoint,
        to: Endpoint,
        body: Body,
    ) -> (Departure, Option<Departure>) {
        let (link, cut) = self.route(from, to);
        let twice = self.rng.happens(link.duplicate).then(|| body.clone());
        let mut launch = |body| self.launch(now, (from, to), body, (link, cut));
        let first = launch(body);
        (first, twice.map(launch))
    }

    /// The properties of the link between two endpoints, and whether it is cut.
    fn route(&self, from: Endpoint, to: Endpoint) -> (Link, bool) {
        match (from, to) {
            (Endpoint::Node(from), Endpoint::Node(to)) => {
                (*self.link(from, to), self.is_cut(from, to))
            }
            _ => (self.default, false),
        }
    }

    fn launch(
        &mut self,
        now: Time,
        (from, to): (Endpoint, Endpoint),
        body: Body,
        (link, cut): (Link, bool),
    ) -> Departure {
        // Draw even on a cut link: recorded runs depend on the order of the draws.
        let is_lost_by_chance = self.rng.happens(link.loss);
        let lost = if cut {
            Some(Loss::Cut)
        } else if is_lost_by_chance {
            Some(Loss::Chance)
        } else {
            None
        };
        let (min, max) = (link.latency_min.as_micros(), link.latency_max.as_micros());
        let latency = Duration::from_micros(self.rng.range(min..=max));
        let due = now + if lost.is_some() { latency / 2 } else { latency };
        self.sent += 1;
        let id = MessageId(self.sent);
        let arrives_at = now + latency;
        let mut flight = Flight { id, from, to, body, sent_at: now, arrives_at, lost, due };
        if self.holds {
            flight.hold();
        }
        Departure { at: flight.due, slot: Slot::new(self.flights.insert(flight)), id }
    }

    /// Whether the message is still in flight and due at `at`.
    pub(super) fn is_due(&self, at: Time, slot: Slot, id: MessageId) -> bool {
        self.flight(slot, id).is_some_and(|flight| flight.due == at)
    }

    /// Removes a message that is due. If its link was cut meanwhile, it is marked as lost.
    pub(super) fn take(&mut self, slot: Slot, id: MessageId) -> Option<Flight> {
        self.flight(slot, id)?;
        let mut flight = self.flights.remove(slot.place());
        if let (Endpoint::Node(from), Endpoint::Node(to)) = (flight.from, flight.to)
            && self.is_cut(from, to)
        {
            flight.lost = flight.lost.or(Some(Loss::Cut));
        }
        Some(flight)
    }

    pub(super) fn find(&self, which: MessageRef) -> Option<Slot> {
        let is_selected = |flight: &Flight| match which {
            MessageRef::Numbered(id) => flight.id == id,
            MessageRef::Oldest { kind, from, to } => {
                flight.body.raft_kind() == Some(kind)
                    && flight.from == Endpoint::Node(from)
                    && flight.to == Endpoint::Node(to)
            }
        };
        let selected = self.flights.iter().filter(|(_, flight)| is_selected(flight));
        selected.min_by_key(|(_, flight)| flight.id).map(|(place, _)| Slot::new(place))
    }

    /// Takes a message out by hand.
    pub(super) fn drop_by_hand(&mut self, slot: Slot) -> Flight {
        Flight { lost: Some(Loss::Dropped), ..self.flights.remove(slot.place()) }
    }

    /// Postpones a message's arrival or loss.
    pub(super) fn delay(&mut self, slot: Slot, by: Duration) -> Departure {
        let flight = &mut self.flights[slot.place()];
        (flight.due, flight.arrives_at) = (flight.due + by, flight.arrives_at + by);
        Departure { at: flight.due, slot, id: flight.id }
    }

    /// Lets a message arrive now, whatever else would have happened to it.
    pub(super) fn hurry(&mut self, now: Time, slot: Slot) -> Departure {
        let flight = &mut self.flights[slot.place()];
        (flight.due, flight.arrives_at, flight.lost) = (now, now, None);
        self.hurried = Some((slot, flight.id));
        Departure { at: now, slot, id: flight.id }
    }

    /// Whether the message that the user has delivered last is still to arrive.
    pub(super) fn has_hurried_flight(&self) -> bool {
        self.hurried.is_some_and(|(slot, id)| self.flight(slot, id).is_some())
    }

    /// Stops the messages between nodes, also those that are sent from now on.
    pub(super) fn hold(&mut self) {
        if !std::mem::replace(&mut self.holds, true) {
            for (_, flight) in &mut self.flights {
                flight.hold();
            }
        }
    }

    /// Lets the held messages travel the second half of their way, the oldest first.
    pub(super) fn release(&mut self, now: Time) -> Vec<Departure> {
        if !std::mem::take(&mut self.holds) {
            return Vec::new();
        }
        let at = now + self.default.latency_min / 2;
        let mut departures = Vec::new();
        for (place, flight) in self.flights.iter_mut().filter(|(_, flight)| flight.is_held()) {
            flight.due = at;
            flight.arrives_at = at;
            departures.push(Departure { at, slot: Slot::new(place), id: flight.id });
        }
        tiny_sort::unstable::sort_by_key(&mut departures, |departure| departure.id);
        departures
    }

    /// Sends a copy of a message on its way.
    pub(super) fn copy(&mut self, now: Time, slot: Slot) -> Departure {
        let Flight { from, to, body, .. } = self.flights[slot.place()].clone();
        self.launch(now, (from, to), body, self.route(from, to))
    }
}

/// Selects a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageRef {
    /// The oldest of a kind on a link.
    Oldest { kind: MessageKind, from: NodeId, to: NodeId },
    /// The one with this number.
    Numbered(MessageId),
}

/// `RequestVote n1 -> n3`, `m17`.
impl fmt::Display for MessageRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Oldest { kind, from, to } => write!(f, "{kind} {from} -> {to}"),
            Self::Numbered(id) => write!(f, "m{}", id.0),
        }
    }
}
