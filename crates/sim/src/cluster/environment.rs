//! The environment that nodes and clients share: the clock, the event queue, the network, and the
//! facts reported so far.

use kvorum_determinism::time::Time;

use super::event::{Event, Queue};
use super::facts::fact::{Fact, FactKind};
use super::network::{Arrival, Body, Endpoint, Flight, Loss, Network};

/// Lets the parts of a cluster send messages, set timers, and report what happened.
#[derive(Clone, Debug)]
pub(super) struct Environment {
    pub(super) now: Time,
    pub(super) queue: Queue,
    pub(super) network: Network,
    /// Whether to skip recording facts and request traces.
    pub(super) is_quiet: bool,
    pub(super) facts: Vec<Fact>,
}

impl Environment {
    pub(super) fn new(network: Network) -> Self {
        Self {
            now: Time::ZERO,
            queue: Queue::default(),
            network,
            is_quiet: false,
            facts: Vec::new(),
        }
    }

    /// Sends a message and schedules its arrival, as well as that of any duplicate the network
    /// makes.
    pub(super) fn send(&mut self, from: Endpoint, to: Endpoint, body: Body) {
        let (original, duplicate) = self.network.send(self.now, from, to, body);
        self.schedule(original);
        if let Some(duplicate) = duplicate {
            self.schedule(duplicate);
        }
    }

    /// Queues the event at which a message arrives or is lost.
    pub(super) fn schedule(&mut self, arrival: Arrival) {
        // A held message isn't queued until it's released or delivered manually.
        if arrival.at != Time::END {
            self.queue.push(arrival.at, Event::Message(arrival.slot, arrival.id));
        }
    }

    /// Records a fact at the current time, unless the cluster is in quiet mode.
    pub(super) fn report(&mut self, kind: FactKind) {
        if !self.is_quiet {
            self.facts.push(Fact { at: self.now, what: kind });
        }
    }

    /// Records that a message was lost, and why.
    pub(super) fn report_lost(&mut self, flight: &Flight) {
        let loss = flight.lost.unwrap_or(Loss::Chance);
        let kind = flight.body.kind();
        self.report(FactKind::Lost { kind, from: flight.from, to: flight.to, loss });
    }
}
