//! The clients of a storm. Requests are sent at a steady rate, so an unresponsive node does not block other clients.

use std::cell::Cell;
use std::collections::BTreeSet;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Status;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::workloads::{WorkloadState, judge, lin_kv};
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

pub(super) struct Clients<'a> {
    pub(super) storm: &'a Storm,
    /// The node that gets half of all requests during the current fault.
    pub(super) focus: Cell<Option<NodeId>>,
    workload: WorkloadState,
    /// When the latest successful request began; reads don't count.
    served: watch::Sender<Instant>,
}

impl<'a> Clients<'a> {
    pub(super) fn new(storm: &'a Storm) -> Self {
        let first_key = if storm.plan.has_old_data { storm.began_ms } else { 0 };
        let workload = WorkloadState::new(storm.plan.workload, first_key);
        Self { storm, focus: Cell::default(), workload, served: watch::Sender::new(Instant::now()) }
    }

    /// The property that the workload's own judge checks, if it has one.
    pub(super) fn property(&self) -> Option<&'static str> {
        match &self.workload {
            WorkloadState::Store(_) => None,
            WorkloadState::Judged(judge) => Some(judge.borrow().property()),
        }
    }

    /// Sends the workload's setup request, if any, to a node that has just started.
    pub(super) async fn greet(&self, node: NodeId) {
        if let WorkloadState::Judged(judge) = &self.workload {
            judge::greet(self.storm, judge, node).await;
        }
    }

    pub(super) async fn greet_all(&self) {
        join_all(self.storm.nodes.iter().map(|node| self.greet(*node))).await;
    }

    /// Sends requests until the storm is over, and waits for the last answers.
    pub(super) async fn run(&self, is_over: &Cell<bool>) -> Result<(), Failure> {
        let mut rng = Rng::new(self.storm.plan.seed, STREAM);
        let mut idle: BTreeSet<u32> = (1..=ClientId::MOST_NAMED).collect();
        let (mut waiting, mut next) = (FuturesUnordered::new(), Instant::now());
        loop {
            tokio::select! {
                Some(client) = waiting.next() => {
                    idle.insert(client?);
                }
                () = sleep_until(next), if !is_over.get() => {
                    let mut own = Rng::new(rng.range(0..=u64::MAX), STREAM);
                    next = Instant::now() + self.storm.beat / RATE * own.range(0..=200) as u32 / 100;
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
        self.storm.journal().look(|cluster| {
            let up = cluster.servers().filter(|(_, status)| *status != Status::Down);
            up.map(|(node, _)| node).collect()
        })
    }

    /// Sends one request. Returns the client, which is idle again.
    async fn ask(&self, asker: ClientRoute, mut rng: Rng) -> Result<u32, Failure> {
        match &self.workload {
            WorkloadState::Store(keys) => lin_kv::ask(self, keys, asker, &mut rng).await,
            WorkloadState::Judged(judge) => {
                let request = judge.borrow_mut().request(&mut rng);
                judge::call(self, judge, asker, request).await?;
            }
        }
        Ok(asker.client)
    }

    pub(super) async fn final_reads(&self) -> Result<(), Failure> {
        match &self.workload {
            WorkloadState::Store(keys) => lin_kv::read_all_keys(self, keys).await,
            WorkloadState::Judged(judge) => judge::read_all_nodes(self, judge).await,
        }
    }

    /// Counts a finished request. `served` is its start time, if it succeeded and was not a read.
    pub(super) fn count(&self, outcome: Outcome, served: Option<Instant>) {
        let mut counts = self.storm.counts.borrow_mut();
        match outcome {
            Outcome::Answered => counts.answered += 1,
            Outcome::Refused => counts.refused += 1,
            Outcome::Unknown => counts.unanswered += 1,
        }
        if let Some(began) = served {
            self.served.send_modify(|latest| *latest = began.max(*latest));
        }
    }

    /// Waits until a request that begins from now on has succeeded.
    pub(super) async fn wait_until_served(&self) {
        let since = Instant::now();
        // Can't fail: `self` holds the sender.
        let _ = self.served.subscribe().wait_for(|began| *began > since).await;
    }

    pub(super) async fn must_be_served(&self, when: &str) -> Result<(), Failure> {
        let what = format!("no {} succeeded {when}", self.storm.plan.workload.main_request());
        self.with_liveness_timeout(&what, self.wait_until_served()).await
    }

    /// Awaits `work` on a cluster without faults. A timeout is a liveness failure, described by `what`.
    pub(super) async fn with_liveness_timeout<T>(
        &self,
        what: &str,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let patience = self.storm.beat * self.storm.plan.patience;
        timeout(patience, work).await.map_err(|_| {
            let sentence = format!("{what}, though clients tried for {} s", patience.as_secs());
            Failure::new(Property::Liveness.name(), self.storm.now(), sentence)
        })
    }

    /// Sleeps between two attempts at a final read.
    pub(super) async fn before_retry(&self) {
        sleep(self.storm.beat / 10).await;
    }
}
