//! The checkpoint from which a run starts.
//!
//! To keep its history from growing forever, a long-lived cluster is split into a chain of runs.
//! Every run after the first starts from a checkpoint called a *base*. A run is fully determined by
//! its base, its seed, and its actions, so it can be replayed without the runs that came before it.

use std::sync::Arc;

use kvorum_raft::store::Store;
use kvorum_raft::{Behavior, Data, SnapshotData};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Checkpoint, ClusterConfig};

/// Everything that a run inherits from the earlier runs of its cluster.
#[derive(Debug)]
pub struct Base {
    /// The number of earlier runs.
    pub runs: u64,
    /// The writes that they have acknowledged to named clients, such as terminals.
    pub writes: u64,
    /// The properties that broke in them.
    pub broken: Vec<Property>,
    pub(crate) checkpoint: Checkpoint,
    /// The checkpoint as a cluster with its judges, of which each playback takes a copy.
    pub(crate) run: Run,
}

impl PartialEq for Base {
    fn eq(&self, other: &Self) -> bool {
        self.runs == other.runs && self.checkpoint == other.checkpoint
    }
}

impl Eq for Base {}

impl Base {
    /// The size of its snapshots.
    pub fn bytes(&self) -> usize {
        self.checkpoint.snapshots().map(Data::size).sum()
    }

    /// The stores in its distinct snapshots.
    pub fn stores(&self) -> impl Iterator<Item = Store> {
        // Can't fail: a node takes only the snapshot of a store.
        self.checkpoint.snapshots().map(|data| data.to_store().unwrap_or_default())
    }

    /// The place among [`Self::stores`] of the one that has applied the most entries.
    pub fn latest_store(&self) -> Option<usize> {
        self.checkpoint.latest_snapshot()
    }

    #[inline(never)]
    pub(crate) fn first_instant(&self) -> Run {
        self.run.clone()
    }
}

/// The parts of a run's beginning that its recording lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Beginning {
    pub(crate) behavior: Behavior,
    pub(crate) base: Option<Arc<Base>>,
}

impl From<Behavior> for Beginning {
    fn from(behavior: Behavior) -> Self {
        Self { behavior, base: None }
    }
}

impl Beginning {
    pub(crate) fn to_run(&self, cluster_config: ClusterConfig) -> Run {
        match &self.base {
            Some(base) => base.first_instant(),
            None => Run::with_behavior(cluster_config, self.behavior),
        }
    }
}
