//! Sets up the checkers for a run that continues from a checkpoint.

use kvorum_raft::Behavior;

use super::{Invariants, Linearizability, Run};
use crate::cluster::{Checkpoint, ClusterConfig, InheritedData};

impl Checkpoint {
    /// Starts a new run from this checkpoint. Returns `None` if the cluster rejects the
    /// checkpoint's setup.
    pub fn to_run(&self, config: ClusterConfig, behavior: Behavior) -> Option<Run> {
        let mut run = Run::from_cluster(self.restore(config, behavior)?);

        // The checkers didn't see the earlier run, so give them the logs, data, and votes that it
        // left behind.
        run.invariants = Invariants::inheriting(&run.cluster);
        run.linearizability = Linearizability::inheriting(InheritedData::of(&run.cluster));
        for server in run.cluster.servers() {
            let disk = server.disk().durable();
            if let Some(candidate) = disk.voted_for {
                // This can't fail, because the checker has no other vote from this node.
                let _ = run.servers.voted(server.id(), disk.current_term, candidate);
            }
        }

        run.check_all_nodes();
        run.check_server_events();
        Some(run)
    }
}
