//! The background workload, in which clients read and write a set of keys at a steady rate.

use std::fmt;

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};

use super::client::{Consistency, Operation};
use crate::cluster::environment::Environment;
use crate::cluster::event::Event;

/// A background workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Workload {
    /// The number of clients.
    pub clients: u32,
    /// The number of distinct keys that the clients use.
    pub keys: u32,
    /// The probability that an operation is a write rather than a read.
    pub writes: Chance,
    /// The interval between each client's operations. A client skips its turn if it's still waiting
    /// for a response.
    pub every: Duration,
    /// The consistency level for reads.
    pub reads: Consistency,
}

const _: () = assert!(
    Workload::MAX_CLIENTS <= ClientId::LAST_OF_WORKLOADS,
    "a workload's clients have no names"
);

impl Workload {
    pub const MAX_CLIENTS: u32 = 100;
    pub const MAX_KEYS: u32 = 1_000;

    /// Draws a read or write of a random key. A write's value includes `event_number`, which makes
    /// it unique.
    fn random_operation(&self, rng: &mut Rng, event_number: u64) -> Result<Operation, LimitError> {
        let key = Key::new(format!("k{}", rng.range(1..=u64::from(self.keys))))?;
        if rng.happens(self.writes) {
            let value = Value::new(format!("v{event_number}"))?;
            return Ok(Operation::Write(Command::Set { key, value }));
        }
        Ok(Operation::Read { key, consistency: self.reads })
    }
}

/// Formats the workload in script syntax, without the leading `clients`.
impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { clients, keys, writes, every, reads } = self;
        write!(f, "{clients} keys {keys} writes {writes} every {every}")?;
        match reads {
            Consistency::Linearizable => Ok(()),
            weaker => write!(f, " reads {}", weaker.name()),
        }
    }
}

/// Decides when each workload client sends a request, and what it asks for.
#[derive(Clone, Debug)]
pub(in crate::cluster) struct LoadGenerator {
    pub(in crate::cluster) workload: Option<Workload>,
    /// Incremented whenever the workload changes, which invalidates any turns that are already
    /// scheduled.
    generation: u64,
    rng: Rng,
}

impl LoadGenerator {
    pub(in crate::cluster) fn new(rng: Rng) -> Self {
        Self { workload: None, generation: 0, rng }
    }

    /// Replaces the workload and schedules each client's first turn. `None` stops the workload.
    pub(in crate::cluster) fn set(&mut self, workload: Option<Workload>, env: &mut Environment) {
        self.workload = workload;
        self.generation += 1;

        let Some(Workload { clients: client_count, every: interval, .. }) = workload else {
            return;
        };
        for client in 1..=client_count {
            // Spread the clients over the first interval, so that they don't all send at once.
            let offset = interval * u64::from(client) / u64::from(client_count);
            env.queue.push(env.now + offset, Event::Turn(ClientId(client), self.generation));
        }
    }

    /// Returns whether a scheduled turn belongs to a workload that has since been stopped or
    /// replaced.
    pub(in crate::cluster) fn is_stale(&self, client: ClientId, generation: u64) -> bool {
        self.workload
            .is_none_or(|workload| client.0 > workload.clients || generation != self.generation)
    }

    /// Schedules a client's next turn and draws the operation for this one. Returns `None` if the
    /// client is still busy with its previous request.
    pub(in crate::cluster) fn take_turn(
        &mut self,
        client: ClientId,
        is_busy: bool,
        event_number: u64,
        env: &mut Environment,
    ) -> Option<Operation> {
        let workload = self.workload?;
        env.queue.push(env.now + workload.every, Event::Turn(client, self.generation));

        if is_busy {
            return None;
        }
        workload.random_operation(&mut self.rng, event_number).ok()
    }
}
