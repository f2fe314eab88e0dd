//! Maelstrom's workloads, which define the requests that clients send and the correct responses.
//!
//! # Adding a workload
//!
//! Implement the `Checker` trait from `checker.rs`. Add a `Workload` variant, and handle it in
//! `Workload::names` and `WorkloadState::new`. Then add the workload's name to `OTHER_PROPERTIES`
//! in `crates/trace/src/checks/external.rs`. Don't put it last, because the last entry is the
//! fallback for unknown names.

mod broadcast;
pub(super) mod checker;
mod echo;
mod g_counter;
pub(super) mod lin_kv;
mod topology;
mod unique_ids;

use std::cell::RefCell;

use clap::ValueEnum;

use self::checker::Checker;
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
    /// The Maelstrom workloads that Kvorum doesn't support.
    pub const UNSUPPORTED: [&str; 5] =
        ["g-set", "pn-counter", "kafka", "txn-list-append", "txn-rw-register"];

    /// Whether the nodes may disagree for a while, and must agree in the final reads.
    fn is_eventually_consistent(self) -> bool {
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
    /// The field of a response that contains its result.
    result_field: &'static str,
}

pub(super) enum WorkloadState {
    /// The requests of lin-kv are recorded in the journal, whose checkers verify them.
    LinKv(RefCell<lin_kv::Keys>),
    /// Every other workload has its own checker.
    Checked(Box<RefCell<dyn Checker>>),
}

impl WorkloadState {
    pub(super) fn new(plan: &Plan, first_key: u64) -> Self {
        let checker: Box<RefCell<dyn Checker>> = match plan.workload {
            Workload::LinKv => return Self::LinKv(RefCell::new(lin_kv::Keys::new(first_key))),
            Workload::Echo => Box::new(RefCell::new(echo::Echo)),
            Workload::UniqueIds => Box::<RefCell<unique_ids::UniqueIds>>::default(),
            Workload::Broadcast => Box::new(RefCell::new(broadcast::Broadcast::new(plan.topology))),
            Workload::GCounter => Box::<RefCell<g_counter::Counter>>::default(),
        };
        Self::Checked(checker)
    }
}
