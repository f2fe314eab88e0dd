//! The clients of a storm. Requests are sent at a steady rate, so an unresponsive node does not
//! block other clients.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::text::counts::grouped;
use kvorum_raft::NodeId;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Status;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::workloads::{WorkloadState, judge, lin_kv};
use super::{Failure, Performance, Quantiles, Storm};

/// The average number of requests in a beat, unless the plan has a rate.
const RATE: u32 = 16;

/// How far clients catch up with their schedule after a delay. Timers alone are too coarse for a
/// high rate.
const MAX_LAG: Duration = Duration::from_millis(100);

/// At a low rate of requests, the timeout of liveness grows to allow this many for each beat.
const MIN_ATTEMPTS_PER_BEAT: u32 = 5;

/// The name of the property that `Plan::availability` asks for.
pub(super) const AVAILABILITY: &str = "availability";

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
    /// How long each answered request took.
    latencies: RefCell<Vec<Duration>>,
    /// For each type of request that was sent, whether one was answered.
    request_types: RefCell<BTreeMap<String, bool>>,
    /// When the next final read may begin.
    next_turn: Cell<Instant>,
}

impl<'a> Clients<'a> {
    pub(super) fn new(storm: &'a Storm) -> Self {
        let first_key = if storm.plan.has_old_data { storm.began_ms } else { 0 };
        Self {
            storm,
            focus: Cell::default(),
            workload: WorkloadState::new(&storm.plan, first_key),
            served: watch::Sender::new(Instant::now()),
            latencies: RefCell::default(),
            request_types: RefCell::default(),
            next_turn: Cell::new(Instant::now()),
        }
    }

    /// The client with this index, counted from 0. Clients are dealt to the nodes in turn, and
    /// never change theirs.
    pub(super) fn route(&self, index: usize) -> ClientRoute {
        ClientRoute {
            client: index as u32 + 1,
            node: self.storm.nodes[index % self.storm.nodes.len()],
        }
    }

    /// The mean time between two requests.
    fn interval(&self) -> Duration {
        let of_rate = self.storm.plan.rate.map(|rate| Duration::from_secs_f64(rate.recip()));
        of_rate.unwrap_or(self.storm.beat / RATE)
    }

    /// Sends the workload's setup request, if any, to a node that has just started. The error is a
    /// sentence about the node.
    pub(super) async fn greet(&self, node: NodeId) -> Result<(), String> {
        match &self.workload {
            WorkloadState::Store(_) => Ok(()),
            WorkloadState::Judged(judge) => judge::greet(self.storm, judge, node).await,
        }
    }

    /// Under Maelstrom's conventions, a test can't begin without every acknowledgment.
    pub(super) async fn greet_all(&self) -> Result<(), Failure> {
        let greetings = join_all(self.storm.nodes.iter().map(|node| self.greet(*node))).await;
        match greetings.into_iter().find_map(Result::err) {
            Some(sentence) if self.storm.follows_maelstrom() => {
                Err(Failure::new(Property::Program.name(), self.storm.now(), sentence))
            }
            _ => Ok(()),
        }
    }

    /// Sends requests until the storm is over, and waits for the last answers.
    pub(super) async fn run(&self, is_over: &Cell<bool>) -> Result<(), Failure> {
        let mut rng = Rng::new(self.storm.plan.seed, STREAM);
        let concurrency = self.storm.plan.concurrency as usize;
        let mut idle: BTreeMap<NodeId, BTreeSet<u32>> = BTreeMap::new();
        for ClientRoute { client, node } in (0..concurrency).map(|index| self.route(index)) {
            idle.entry(node).or_default().insert(client);
        }
        let (mut waiting, mut next) = (FuturesUnordered::new(), Instant::now());
        loop {
            tokio::select! {
                Some(route) = waiting.next() => {
                    let ClientRoute { client, node } = route?;
                    idle.entry(node).or_default().insert(client);
                }
                () = sleep_until(next), if !is_over.get() && waiting.len() < concurrency => {
                    let mut own = Rng::new(rng.range(0..=u64::MAX), STREAM);
                    next += next.elapsed().saturating_sub(MAX_LAG);
                    next += self.interval() * own.range(0..=200) as u32 / 100;
                    let has_idle =
                        |node: &NodeId| idle.get(node).is_some_and(|clients| !clients.is_empty());
                    let focus = self.focus.get().filter(|_| own.range(0..=1) == 0).filter(has_idle);
                    let nodes: Vec<_> = self.live_nodes().into_iter().filter(has_idle).collect();
                    if let Some(node) = focus.or_else(|| own.pick(&nodes).copied())
                        && let Some(client) = idle.get_mut(&node).and_then(BTreeSet::pop_first)
                    {
                        waiting.push(self.ask(ClientRoute { client, node }, own));
                    }
                }
                else => return Ok(()),
            }
        }
    }

    /// Clients also ask paused and isolated nodes: those are the ones with stale data.
    fn live_nodes(&self) -> Vec<NodeId> {
        self.storm.journal().look(|cluster| {
            let up = cluster.servers().filter(|(_, status)| *status != Status::Down);
            up.map(|(node, _)| node).collect()
        })
    }

    /// Sends one request. Returns the client, which is idle again.
    async fn ask(&self, route: ClientRoute, mut rng: Rng) -> Result<ClientRoute, Failure> {
        match &self.workload {
            WorkloadState::Store(keys) => lin_kv::ask(self, keys, route, &mut rng).await,
            WorkloadState::Judged(judge) => {
                let request = judge.borrow_mut().request(&mut rng);
                judge::call(self, judge, route, request).await?;
            }
        }
        Ok(route)
    }

    pub(super) async fn final_reads(&self) -> Result<(), Failure> {
        match &self.workload {
            WorkloadState::Store(keys) => lin_kv::read_all_keys(self, keys).await,
            WorkloadState::Judged(judge) => judge::read_all_nodes(self, judge).await,
        }
    }

    /// Counts a finished request of the type `kind`. `has_served` says that it succeeded and was
    /// not a read.
    pub(super) fn count(&self, kind: &str, began: Instant, outcome: Outcome, has_served: bool) {
        let mut counts = self.storm.counts.borrow_mut();
        match outcome {
            Outcome::Answered => counts.answered += 1,
            Outcome::Refused => counts.refused += 1,
            Outcome::Unknown => counts.unanswered += 1,
        }
        let is_answered = outcome == Outcome::Answered;
        if is_answered {
            self.latencies.borrow_mut().push(began.elapsed());
        }
        *self.request_types.borrow_mut().entry(kind.to_owned()).or_default() |= is_answered;
        if has_served {
            self.served.send_modify(|latest| *latest = began.max(*latest));
        }
    }

    /// A type of request that was sent, but never answered.
    pub(super) fn unanswered_type(&self) -> Option<String> {
        let types = self.request_types.borrow();
        types.iter().find(|(_, is_answered)| !**is_answered).map(|(kind, _)| kind.clone())
    }

    pub(super) fn check_availability(&self) -> Result<(), Failure> {
        let Some(required) = self.storm.plan.availability else { return Ok(()) };
        let counts = self.storm.counts.borrow();
        if counts.answered as f64 / counts.requests() as f64 >= required {
            return Ok(());
        }
        let [answered, requests] = [counts.answered, counts.requests()].map(grouped);
        let sentence = format!(
            "{answered} of {requests} requests were answered, but --availability requires a \
             ratio of at least {required}"
        );
        Err(Failure {
            is_timeout: counts.unanswered > 0,
            ..Failure::new(AVAILABILITY, self.storm.now(), sentence)
        })
    }

    pub(super) fn performance(&self) -> Performance {
        Performance {
            server_messages: self
                .storm
                .programs()
                .map(|programs| programs.router.server_messages()),
            requests: self.storm.counts.borrow().requests(),
            latency: Quantiles::of(self.latencies.borrow().clone()),
            stable_latency: match &self.workload {
                WorkloadState::Store(_) => None,
                WorkloadState::Judged(judge) => Quantiles::of(judge.borrow().stable_latencies()),
            },
        }
    }

    /// Waits until a request that begins from now on has succeeded.
    pub(super) async fn wait_until_served(&self) {
        let since = Instant::now();
        // Can't fail: `self` holds the sender.
        let _ = self.served.subscribe().wait_for(|began| *began > since).await;
    }

    pub(super) async fn must_be_served(&self, when: &str) -> Result<(), Failure> {
        let what = format!("no {} succeeded {when}", self.storm.plan.workload.names().main_request);
        self.with_liveness_timeout(&what, self.wait_until_served()).await
    }

    /// Awaits `work` on a cluster without faults. A timeout is a liveness failure, described by
    /// `what`.
    pub(super) async fn with_liveness_timeout<T>(
        &self,
        what: &str,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let beat = self.storm.beat.max(self.interval() * MIN_ATTEMPTS_PER_BEAT);
        let limit = beat * self.storm.plan.patience;
        timeout(limit, work).await.map_err(|_| {
            let sentence =
                format!("{what}, even though clients kept trying for {} s", limit.as_secs());
            Failure {
                is_timeout: true,
                ..Failure::new(Property::Liveness.name(), self.storm.now(), sentence)
            }
        })
    }

    /// Spreads out the final reads: requests that arrive together may block each other, as Paxos's
    /// proposers do.
    pub(super) async fn wait_for_turn(&self) {
        let turn = self.next_turn.get().max(Instant::now());
        self.next_turn.set(turn + self.interval().min(self.storm.beat / RATE));
        sleep_until(turn).await;
    }

    /// Sleeps between two attempts at a final read.
    pub(super) async fn before_retry(&self) {
        sleep(self.storm.beat / 10).await;
    }
}
