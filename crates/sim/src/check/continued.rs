//! Starts the judges of a run that continues from a checkpoint.

use kvorum_raft::Behavior;

use super::{Invariants, Linearizability, Run};
use crate::cluster::{Checkpoint, ClusterConfig, InheritedData};

impl Checkpoint {
    /// The beginning of the next run; `None` if the cluster refuses the checkpoint's setup.
    pub fn to_run(&self, config: ClusterConfig, behavior: Behavior) -> Option<Run> {
        let mut run = Run::judging(self.restore(config, behavior)?);
        run.invariants = Invariants::inheriting(&run.cluster);
        run.linearizability = Linearizability::inheriting(InheritedData::of(&run.cluster));
        for server in run.cluster.servers() {
            let disk = server.disk().durable();
            if let Some(candidate) = disk.voted_for {
                // A node's first vote contradicts none.
                let _ = run.servers.voted(server.id(), disk.current_term, candidate);
            }
        }
        run.judge_all();
        run.judge_server_events();
        Some(run)
    }
}
