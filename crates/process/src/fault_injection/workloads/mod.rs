//! Maelstrom's workloads: which requests clients send, and which answers are right.

mod broadcast;
mod echo;
mod g_counter;
pub(super) mod judge;
pub(super) mod lin_kv;
mod topology;
mod unique_ids;

use std::cell::RefCell;

use clap::ValueEnum;

use self::judge::Judge;
use super::Plan;

pub use self::topology::Topology;

/// One of Maelstrom's workloads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Workload {
    /// Check that reads, writes, and compare-and-set operations are linearizable
    #[default]
    LinKv,
    /// Check that each response echoes its request
    Echo,
    /// Check that no ID is generated twice
    UniqueIds,
    /// Check that every acknowledged message reaches every node
    Broadcast,
    /// Check that every node's counter converges on the sum of all increments
    GCounter,
}

impl Workload {
    /// Maelstrom's other workloads.
    pub const MISSING: [&str; 5] =
        ["g-set", "pn-counter", "kafka", "txn-list-append", "txn-rw-register"];

    /// Whether the nodes may disagree for a while, and must agree in the final reads.
    fn is_eventual(self) -> bool {
        matches!(self, Self::Broadcast | Self::GCounter)
    }

    pub(super) fn names(self) -> WorkloadNames {
        let (property, main_request, result_field) = match self {
            Self::LinKv => ("linearizability", "write", "value"),
            Self::Echo => ("echo", "echo", "echo"),
            Self::UniqueIds => ("unique-ids", "generate", "id"),
            Self::Broadcast => ("broadcast", "broadcast", "messages"),
            Self::GCounter => ("g-counter", "add", "value"),
        };
        WorkloadNames { property, main_request, result_field }
    }
}

pub(super) struct WorkloadNames {
    /// The property that the workload checks.
    pub(super) property: &'static str,
    /// The request whose success shows that the cluster works.
    pub(super) main_request: &'static str,
    /// The field of an answer that contains its result.
    result_field: &'static str,
}

/// The state of a workload.
pub(super) enum WorkloadState {
    /// For lin-kv, whose requests are recorded in the journal and checked by its judges.
    Store(RefCell<lin_kv::Keys>),
    Judged(Box<RefCell<dyn Judge>>),
}

impl WorkloadState {
    pub(super) fn new(plan: &Plan, first_key: u64) -> Self {
        Self::Judged(match plan.workload {
            Workload::LinKv => return Self::Store(RefCell::new(lin_kv::Keys::new(first_key))),
            Workload::Echo => Box::new(RefCell::new(echo::Echo)),
            Workload::UniqueIds => Box::<RefCell<unique_ids::UniqueIds>>::default(),
            Workload::Broadcast => Box::new(RefCell::new(broadcast::Broadcast::new(plan.topology))),
            Workload::GCounter => Box::<RefCell<g_counter::Counter>>::default(),
        })
    }
}
