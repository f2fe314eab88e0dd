//! Bursts: short trials for programs that don't implement Raft.
//!
//! The clients of a long trial stay with a node that answers, and its aimed faults wait for
//! elections. A protocol without terms fails in other ways: when different nodes get requests for
//! one key at about the same time. So a burst has a few requests for one key, each to a random
//! node, and a few faults between them.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Cluster, FaultKind, FaultMix, Server, Status};

use crate::faults::{requests, scenarios};
use crate::trial::{Outcome, Search, Trial, node_ids, others};

/// The random stream of bursts.
const STREAM: u64 = 9;

/// All seeds below this are bursts, so that a search finds short counterexamples first. Of the
/// later seeds, one in four is.
const BURST_ONLY_SEEDS: u64 = 100;

/// The most requests and faults in a burst. The first seeds have fewer.
const MAX_STEPS: u64 = 24;

/// The faults of a burst, as far as the search allows them.
const FAULTS: [FaultKind; 4] =
    [FaultKind::Partition, FaultKind::Cut, FaultKind::Kill, FaultKind::Pause];

/// The node that clients ask first.
const FAVORITE: NodeId = NodeId(1);

/// Whether this seed's trial is a burst. That requires all nodes to run a program that has state,
/// but no term.
pub(crate) fn is_due(cluster: &Cluster, seed: u64) -> bool {
    let has_no_terms = |server: &Server| {
        server.memory().is_some_and(|memory| !memory.visible_fields().is_empty())
            && server.shown().is_some_and(|shown| shown.current_term.is_none())
    };
    (seed < BURST_ONLY_SEEDS || seed.is_multiple_of(4)) && cluster.servers().all(has_no_terms)
}

impl Search {
    /// Plays a burst, and then reads its key.
    pub(crate) fn burst(&self, trial: &mut Trial, seed: u64) -> Outcome {
        let mut rng = Rng::new(seed, STREAM);
        if rng.range(0..=3) == 0 && self.faults.contains(&FaultKind::Kill) {
            outage(trial, &mut rng)?;
        } else {
            self.scatter(trial, 4 + seed.min(MAX_STEPS - 4), &mut rng)?;
        }
        trial.read_back(1)
    }

    /// Clients ask any node while faults come and go. Then the faults end.
    fn scatter(&self, trial: &mut Trial, max_steps: u64, rng: &mut Rng) -> Outcome {
        let allowed = FAULTS.into_iter().filter(|kind| self.faults.contains(kind));
        let first = allowed.clone().next();
        let kinds = allowed.filter(|kind| Some(*kind) == first || rng.range(0..=1) == 0).collect();
        let mix = FaultMix { kinds, hunts: false };
        let nodes = node_ids(trial.cluster());
        if self.faults.contains(&FaultKind::Cut) && rng.range(0..=1) == 0 {
            // One node's messages reach only one other node.
            let from = pick(&[FAVORITE, nodes[nodes.len() - 1]], rng);
            let reached = pick(&nodes, rng);
            trial.attempt_all(scenarios::mute(from, &others(&nodes, reached)));
        }
        for number in 1..=rng.range(2..=max_steps) {
            let actions = if !mix.kinds.is_empty() && rng.range(0..=2) == 0 {
                mix.draw(trial.cluster(), rng).unwrap_or_default()
            } else {
                Vec::from_iter(request(number, pick(&nodes, rng), rng.range(0..=2) == 0))
            };
            trial.attempt_all(actions);
            // Within a round trip, after a request, or after a timeout.
            let span = pick(&[20, 150, 150, 600], rng);
            trial.pass(Duration::from_millis(rng.range(1..=span)), false)?;
        }
        if !mix.kinds.is_empty() {
            trial.attempt(Action::Heal);
        }
        trial.revive(Status::Paused);
        trial.revive(Status::Down);
        Ok(())
    }
}

/// A node dies for good while it serves a write. The others are a majority, and must make progress.
fn outage(trial: &mut Trial, rng: &mut Rng) -> Outcome {
    trial.attempt_all(Vec::from_iter(request(1, FAVORITE, true)));
    let outcome = trial.pass(Duration::from_millis(rng.range(10..=100)), false);
    trial.attempt(Action::Kill(FAVORITE));
    outcome
}

/// A random item of a list that is not empty.
fn pick<T: Copy>(items: &[T], rng: &mut Rng) -> T {
    *rng.pick(items).unwrap_or(&items[0])
}

/// A request from a new client. Each write has a unique value.
fn request(number: u64, via: NodeId, writes: bool) -> Option<Action> {
    let operation = if writes { requests::set(1, number) } else { requests::read(1) }?;
    let client = ClientId::named(u32::try_from(number).ok()?)?;
    Some(Action::Request { client, operation, via: Some(via) })
}
