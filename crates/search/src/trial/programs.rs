//! How a trial differs if nodes run a program. A program's step takes a hundred times as long as
//! one of our Raft, and its store can't be inspected. So the trial has fewer requests, and ends as
//! soon as a client has read every key.

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_script::recording::replay::{has_event_by, step_to_time};
use kvorum_sim::check::{Property, has_connected_leader, has_lagging_program};
use kvorum_sim::cluster::{
    Action, CLIENT_TIMEOUT, Cluster, Consistency, FaultKind, LinkChange, Operation, ServerEvent,
    YOU,
};

use crate::faults::{requests, scenarios};
use crate::trial::{Outcome, QUIET, Search, Trial};

/// The random stream of the opening.
const STREAM: u64 = 8;

/// The shortest average time between two requests of all clients.
const PACE: Duration = Duration::from_millis(40);

/// How long the opening lasts: enough for one election.
const OPENING: Duration = Duration::from_millis(60);

/// The most attempts of a last request. Together they take longer than the liveness judge waits.
const MAX_ATTEMPTS: u32 = 4;

/// How long a repaired cluster is watched while a node is behind.
pub(crate) const MAX_CATCH_UP: Duration = Duration::from_secs(40);

/// Adapts a trial's action to a cluster with programs; `None` if it would have no effect.
pub(crate) fn fitted(mut action: Action, cluster: &Cluster) -> Option<Action> {
    match &mut action {
        // The trial's cluster may be smaller than the one that the nodes were chosen from.
        Action::Program { nodes, .. } => {
            let last = NodeId(cluster.cluster_config().nodes);
            for node in nodes.iter_mut() {
                *node = last.min(*node);
            }
            nodes.sort_unstable();
            nodes.dedup();
        }
        _ if !cluster.has_programs() => {}
        Action::Clients(_) | Action::Request { .. } if only_elects(cluster) => return None,
        Action::Clients(Some(workload)) => {
            workload.every = workload.every.max(PACE * u64::from(workload.clients));
            // A module's service has one kind of read.
            if cluster.module().is_some() {
                workload.reads = Consistency::Linearizable;
            }
        }
        Action::Timing(_) if cluster.is_mixed() => {}
        Action::Timing(_) | Action::Snapshots { .. } => return None,
        _ => {}
    }
    Some(action)
}

/// Whether the nodes run a lab that is tested for its elections alone.
pub(crate) fn only_elects(cluster: &Cluster) -> bool {
    cluster.module().is_some_and(|module| !module.part.serves_clients())
}

impl Search {
    /// Opens half of the trials with a contested election: two nodes time out together. Either each
    /// voter crashes right after its vote, or most messages arrive twice. Voting bugs then show
    /// within a few events.
    pub(crate) fn contest(&self, trial: &mut Trial, seed: u64) -> Outcome {
        let mut rng = Rng::new(seed, STREAM);
        if rng.range(0..=1) == 0 || !self.faults.contains(&FaultKind::Timeout) {
            return Ok(());
        }
        let crashes = rng.range(0..=1) == 0 && self.faults.contains(&FaultKind::Kill);
        if !crashes && trial.background.duplicate {
            let duplicate = Chance::from_ppm(800_000);
            trial.attempt(Action::Network(LinkChange { duplicate, ..LinkChange::default() }));
        }
        trial.attempt(Action::Timeout(NodeId(1)));
        trial.attempt(Action::Timeout(NodeId(2)));
        let end = trial.cluster().now() + OPENING;
        while has_event_by(&mut trial.run, end) {
            trial.run.step();
            trial.check()?;
            let voter = trial.cluster().server_events().iter().find_map(|event| match event {
                ServerEvent::Voted { by, candidate, .. } if by != candidate => Some(*by),
                _ => None,
            });
            if crashes && let Some(voter) = voter {
                trial.attempt_all(scenarios::reboot(&[voter]));
            }
        }
        Ok(())
    }

    /// Ends half of the trials with a power failure of all nodes, so that acknowledged writes
    /// survive only on disk.
    pub(crate) fn cut_power(&self, trial: &mut Trial, rng: &mut Rng) {
        if rng.range(0..=1) == 0 && self.faults.contains(&FaultKind::Kill) {
            let nodes: Vec<_> = (1..=trial.cluster().cluster_config().nodes).map(NodeId).collect();
            trial.attempt_all(scenarios::power_failure(&nodes));
        }
    }
}

impl Trial {
    /// Waits until the repaired cluster has a leader, or the judge of liveness has missed one.
    fn await_leader(&mut self) -> Outcome {
        let end = self.cluster().now() + QUIET;
        while !has_connected_leader(self.cluster()) && step_to_time(&mut self.run, end) {
            self.check()?;
        }
        Ok(())
    }

    /// Reads the workload's keys from the repaired cluster. The judges then see a lost write, or
    /// that no answer comes.
    pub(crate) fn read_back(&mut self, keys: u32) -> Outcome {
        if only_elects(self.cluster()) {
            return self.await_leader();
        }
        for read in (1..=u64::from(keys)).filter_map(requests::read) {
            self.insist(read)?;
        }
        // The lab's own tests ask for this too.
        if self.cluster().module().is_some() {
            self.await_followers()?;
        }
        Ok(())
    }

    /// Waits until the connected nodes have applied all committed entries, or the judge objects.
    pub(crate) fn await_followers(&mut self) -> Outcome {
        let last_action = self.recording.actions.last().map(|timed| timed.when.at);
        let end = last_action.unwrap_or_default() + MAX_CATCH_UP;
        let is_wanted = self.wanted.is_none_or(|wanted| wanted == Property::CatchUp);
        while is_wanted && has_lagging_program(&self.run) && has_event_by(&mut self.run, end) {
            self.run.step();
            self.check()?;
        }
        Ok(())
    }

    /// Repeats a request until it has an answer, or the judge of liveness misses one.
    pub(crate) fn insist(&mut self, operation: Operation) -> Outcome {
        let request = Action::Request { client: YOU, operation, via: None };
        for _ in 0..MAX_ATTEMPTS {
            let gives_up = self.cluster().now() + CLIENT_TIMEOUT;
            self.attempt(request.clone());
            while self.cluster().request_traces().any(|request| request.client == YOU) {
                if self.run.step().is_none() {
                    return Ok(());
                }
                self.check()?;
            }
            if self.cluster().now() < gives_up {
                break;
            }
        }
        Ok(())
    }
}
