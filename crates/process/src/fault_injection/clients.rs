//! The clients that send requests during a fault-injection run. Requests follow a schedule instead
//! of waiting for each other, so an unresponsive node doesn't hold up the other nodes' clients.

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

use super::workloads::{WorkloadState, checker, lin_kv};
use super::{Failure, Performance, Quantiles, Run};

/// The mean request rate if the plan doesn't specify one.
const REQUESTS_PER_BEAT: u32 = 16;

/// Timers are too coarse for high request rates, so clients make up for lag, up to this limit.
const MAX_LAG: Duration = Duration::from_millis(100);

/// At low request rates, the liveness timeout is stretched to fit this many requests per beat.
const MIN_ATTEMPTS_PER_BEAT: u32 = 5;

/// The name of the property that `Plan::availability` asks for.
pub(super) const AVAILABILITY: &str = "availability";

const REQUEST_STREAM: u64 = 1;

/// The numbers of the clients that aren't waiting for a response, grouped by their node.
type IdleClients = BTreeMap<NodeId, BTreeSet<u32>>;

/// A client's number and the node that it sends its requests to.
#[derive(Clone, Copy)]
pub(super) struct ClientRoute {
    pub(super) client: u32,
    pub(super) node: NodeId,
}

/// How a request ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Succeeded,
    /// The request failed and definitely had no effect.
    Rejected,
    /// The request may take effect at any time, or never.
    Unknown,
}

pub(super) struct Clients<'a> {
    pub(super) run: &'a Run,
    /// A node that the current scenario wants to test. Half of the requests go straight to it.
    pub(super) focus_node: Cell<Option<NodeId>>,
    workload: WorkloadState,
    /// When the most recent successful request began, not counting reads.
    last_served: watch::Sender<Instant>,
    /// How long each successful request took.
    latencies: RefCell<Vec<Duration>>,
    /// Whether each type of request that was sent has succeeded at least once.
    request_types: RefCell<BTreeMap<String, bool>>,
    /// When the next final read may begin.
    next_turn: Cell<Instant>,
}

impl<'a> Clients<'a> {
    pub(super) fn new(run: &'a Run) -> Self {
        // Numbering keys from the cluster's start time avoids the keys of earlier runs.
        let first_key = if run.plan.has_old_data { run.began_ms } else { 0 };
        Self {
            run,
            focus_node: Cell::default(),
            workload: WorkloadState::new(&run.plan, first_key),
            last_served: watch::Sender::new(Instant::now()),
            latencies: RefCell::default(),
            request_types: RefCell::default(),
            next_turn: Cell::new(Instant::now()),
        }
    }

    /// Returns the client at this zero-based index. Clients are assigned to nodes round-robin.
    pub(super) fn route(&self, index: usize) -> ClientRoute {
        ClientRoute { client: index as u32 + 1, node: self.run.nodes[index % self.run.nodes.len()] }
    }

    /// The mean time between two requests.
    fn mean_interval(&self) -> Duration {
        let from_rate = self.run.plan.rate.map(|rate| Duration::from_secs_f64(rate.recip()));
        from_rate.unwrap_or(self.run.beat / REQUESTS_PER_BEAT)
    }

    /// Sends the workload's setup request, if it has one, to a node that has just started. Returns
    /// an error message if the node doesn't acknowledge it.
    pub(super) async fn set_up_node(&self, node: NodeId) -> Result<(), String> {
        match &self.workload {
            WorkloadState::LinKv(_) => Ok(()),
            WorkloadState::Checked(checker) => checker::set_up_node(self.run, checker, node).await,
        }
    }

    /// Sends the setup request to every node. A missing acknowledgment fails the run only under
    /// Maelstrom's conventions.
    pub(super) async fn set_up_all_nodes(&self) -> Result<(), Failure> {
        let results = join_all(self.run.nodes.iter().map(|node| self.set_up_node(*node))).await;
        match results.into_iter().find_map(Result::err) {
            Some(sentence) if self.run.follows_maelstrom() => {
                Err(Failure::new(Property::Program.name(), self.run.now(), sentence))
            }
            _ => Ok(()),
        }
    }

    /// Sends requests at random intervals until `is_over` is set, and then waits for the remaining
    /// responses.
    pub(super) async fn send_requests_until(&self, is_over: &Cell<bool>) -> Result<(), Failure> {
        let mut rng = Rng::new(self.run.plan.seed, REQUEST_STREAM);
        let concurrency = self.run.plan.concurrency as usize;
        let mut idle = IdleClients::new();
        for ClientRoute { client, node } in (0..concurrency).map(|index| self.route(index)) {
            idle.entry(node).or_default().insert(client);
        }

        let mut pending = FuturesUnordered::new();
        let mut next_due = Instant::now();
        loop {
            tokio::select! {
                Some(route) = pending.next() => {
                    let ClientRoute { client, node } = route?;
                    idle.entry(node).or_default().insert(client);
                }
                () = sleep_until(next_due), if !is_over.get() && pending.len() < concurrency => {
                    let mut request_rng = Rng::new(rng.range(0..=u64::MAX), REQUEST_STREAM);

                    // Skip any excess lag, and then wait for 0% to 200% of the mean interval.
                    next_due += next_due.elapsed().saturating_sub(MAX_LAG);
                    next_due += self.mean_interval() * request_rng.range(0..=200) as u32 / 100;

                    if let Some(route) = self.take_idle_client(&mut idle, &mut request_rng) {
                        pending.push(self.send_request(route, request_rng));
                    }
                }
                else => return Ok(()),
            }
        }
    }

    /// Chooses the client for the next request and removes it from `idle`. Half of the time, the
    /// focus node's clients are preferred.
    fn take_idle_client(&self, idle: &mut IdleClients, rng: &mut Rng) -> Option<ClientRoute> {
        let has_idle = |node: &NodeId| idle.get(node).is_some_and(|clients| !clients.is_empty());
        let candidates: Vec<_> = self.nodes_not_down().into_iter().filter(has_idle).collect();
        let node = match self.focus_node.get() {
            Some(node) if rng.range(0..=1) == 0 && has_idle(&node) => node,
            _ => *rng.pick(&candidates)?,
        };

        let client = idle.get_mut(&node)?.pop_first()?;
        Some(ClientRoute { client, node })
    }

    /// Paused and isolated nodes are included, because they're the ones that may return stale data.
    fn nodes_not_down(&self) -> Vec<NodeId> {
        self.run.journal().with_cluster(|cluster| {
            let up = cluster.servers().filter(|(_, status)| *status != Status::Down);
            up.map(|(node, _)| node).collect()
        })
    }

    /// Sends one random request. When it ends, returns `route` so that the client can be reused.
    async fn send_request(&self, route: ClientRoute, mut rng: Rng) -> Result<ClientRoute, Failure> {
        match &self.workload {
            WorkloadState::LinKv(keys) => {
                lin_kv::send_random_request(self, keys, route, &mut rng).await;
            }
            WorkloadState::Checked(checker) => {
                let request = checker.borrow_mut().next_request(&mut rng);
                checker::call(self, checker, route, request).await?;
            }
        }
        Ok(route)
    }

    /// Reads from the cluster after the faults have ended, to reveal any lost data.
    pub(super) async fn final_reads(&self) -> Result<(), Failure> {
        match &self.workload {
            WorkloadState::LinKv(keys) => lin_kv::read_all_keys(self, keys).await,
            WorkloadState::Checked(checker) => checker::read_all_nodes(self, checker).await,
        }
    }

    /// Counts a finished request. `is_update` means that it succeeded and wasn't a read, which
    /// shows that the cluster is making progress.
    pub(super) fn count(
        &self,
        request_type: &str,
        began: Instant,
        outcome: Outcome,
        is_update: bool,
    ) {
        let mut counts = self.run.counts.borrow_mut();
        match outcome {
            Outcome::Succeeded => counts.answered += 1,
            Outcome::Rejected => counts.rejected += 1,
            Outcome::Unknown => counts.unanswered += 1,
        }

        let mut request_types = self.request_types.borrow_mut();
        let has_succeeded = request_types.entry(request_type.to_owned()).or_default();
        if outcome == Outcome::Succeeded {
            *has_succeeded = true;
            self.latencies.borrow_mut().push(began.elapsed());
        }

        if is_update {
            self.last_served.send_modify(|latest| *latest = began.max(*latest));
        }
    }

    /// Returns a type of request that was sent but never succeeded, if there is one.
    pub(super) fn request_type_without_success(&self) -> Option<String> {
        let types = self.request_types.borrow();
        let (request_type, _) = types.iter().find(|(_, has_succeeded)| !**has_succeeded)?;
        Some(request_type.clone())
    }

    /// Fails if a smaller fraction of the requests succeeded than the plan requires.
    pub(super) fn check_availability(&self) -> Result<(), Failure> {
        let Some(required) = self.run.plan.availability else { return Ok(()) };
        let counts = self.run.counts.borrow();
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
            ..Failure::new(AVAILABILITY, self.run.now(), sentence)
        })
    }

    pub(super) fn performance(&self) -> Performance {
        let cluster = self.run.maelstrom_cluster();
        let stable_latencies = match &self.workload {
            WorkloadState::LinKv(_) => Vec::new(),
            WorkloadState::Checked(checker) => checker.borrow().stable_latencies(),
        };
        Performance {
            server_messages: cluster.map(|cluster| cluster.router.server_message_count()),
            requests: self.run.counts.borrow().requests(),
            latency: Quantiles::of(self.latencies.borrow().clone()),
            stable_latency: Quantiles::of(stable_latencies),
        }
    }

    /// Waits until a request other than a read succeeds. Requests that began earlier don't count.
    pub(super) async fn wait_until_served(&self) {
        let since = Instant::now();
        // This can't fail, because `self` holds the sender.
        let _ = self.last_served.subscribe().wait_for(|began| *began > since).await;
    }

    /// Fails unless a new request other than a read succeeds in time. `when` names the phase of the
    /// run for the failure message.
    pub(super) async fn check_liveness(&self, when: &str) -> Result<(), Failure> {
        let description =
            format!("no {} succeeded {when}", self.run.plan.workload.names().main_request);
        self.with_liveness_timeout(&description, self.wait_until_served()).await
    }

    /// Awaits `work`, which a cluster without faults should be able to finish. If it times out,
    /// returns a liveness failure whose message starts with `description`.
    pub(super) async fn with_liveness_timeout<T>(
        &self,
        description: &str,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let beat = self.run.beat.max(self.mean_interval() * MIN_ATTEMPTS_PER_BEAT);
        let limit = beat * self.run.plan.liveness_timeout_beats;
        timeout(limit, work).await.map_err(|_| {
            let sentence =
                format!("{description}, even though clients kept trying for {} s", limit.as_secs());
            Failure {
                is_timeout: true,
                ..Failure::new(Property::Liveness.name(), self.run.now(), sentence)
            }
        })
    }

    /// Waits until the next final read may begin. The reads are spread out because simultaneous
    /// requests can block each other, as competing proposers do in Paxos.
    pub(super) async fn wait_for_turn(&self) {
        let turn = self.next_turn.get().max(Instant::now());
        self.next_turn.set(turn + self.mean_interval().min(self.run.beat / REQUESTS_PER_BEAT));
        sleep_until(turn).await;
    }

    /// Sleeps between two attempts at a final read.
    pub(super) async fn wait_before_retry(&self) {
        sleep(self.run.beat / 10).await;
    }
}
