//! The clients of a storm. Requests are sent at a steady rate, so an unresponsive node does not block other clients.

use std::cell::Cell;
use std::collections::BTreeSet;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::Status;
use tokio::time::{Instant, sleep_until};

use super::workloads::WorkloadState;
use super::{Failure, Storm};

/// The average number of requests in a beat.
const RATE: u32 = 16;

/// The random stream for requests.
const STREAM: u64 = 1;

/// A client's number, and the node that it asks.
#[derive(Clone, Copy)]
pub(super) struct ClientRoute {
    pub(super) client: u32,
    pub(super) node: NodeId,
}

/// How a request has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Answered,
    /// A definite error: the request had no effect.
    Refused,
    /// It may take effect at any time, or never.
    Unknown,
}

impl Storm {
    /// Sends requests until the storm is over, and waits for the last answers.
    pub(super) async fn run_clients(&self, is_over: &Cell<bool>) -> Result<(), Failure> {
        let mut rng = Rng::new(self.plan.seed, STREAM);
        let mut idle: BTreeSet<u32> = (1..=ClientId::MOST_NAMED).collect();
        let (mut waiting, mut next) = (FuturesUnordered::new(), Instant::now());
        loop {
            tokio::select! {
                Some(client) = waiting.next() => {
                    idle.insert(client?);
                }
                () = sleep_until(next), if !is_over.get() => {
                    let mut own = Rng::new(rng.range(0..=u64::MAX), STREAM);
                    next = Instant::now() + self.beat / RATE * own.range(0..=200) as u32 / 100;
                    let focus = self.focus.get().filter(|_| own.range(0..=1) == 0);
                    if let Some(node) = focus.or_else(|| own.pick(&self.reachable()).copied())
                        && let Some(client) = idle.pop_first()
                    {
                        waiting.push(self.ask(ClientRoute { client, node }, own));
                    }
                }
                else => return Ok(()),
            }
        }
    }

    /// Clients also ask paused and isolated nodes: those are the ones with stale data.
    fn reachable(&self) -> Vec<NodeId> {
        self.journal().look(|cluster| {
            let up = cluster.servers().filter(|(_, status)| *status != Status::Down);
            up.map(|(node, _)| node).collect()
        })
    }

    /// Sends one request. Returns the client, which is idle again.
    async fn ask(&self, asker: ClientRoute, mut rng: Rng) -> Result<u32, Failure> {
        match &self.requests {
            WorkloadState::Store(keys) => self.ask_store(keys, asker, &mut rng).await,
            WorkloadState::Judged(judge) => {
                let request = judge.borrow_mut().request(&mut rng);
                self.call(judge, asker, request).await?;
            }
        }
        Ok(asker.client)
    }

    pub(super) async fn final_reads(&self) -> Result<(), Failure> {
        match &self.requests {
            WorkloadState::Store(keys) => self.read_all_keys(keys).await,
            WorkloadState::Judged(judge) => self.read_all_nodes(judge).await,
        }
    }

    /// Counts a finished request. `served` is its start time, if it succeeded and was not a read.
    pub(super) fn count(&self, outcome: Outcome, served: Option<Instant>) {
        let mut counts = self.counts.borrow_mut();
        match outcome {
            Outcome::Answered => counts.answered += 1,
            Outcome::Refused => counts.refused += 1,
            Outcome::Unknown => counts.unanswered += 1,
        }
        if let Some(began) = served {
            self.served.send_modify(|latest| *latest = began.max(*latest));
        }
    }
}
