//! A storm: clients under random faults on a real cluster, to find its bugs.
//!
//! Clients (`clients.rs`) continuously send the requests of a [`Workload`]. As soon as the cluster serves them, the
//! nemesis injects and restores one fault after another (`scenarios/`). At the end the cluster must serve again, and final
//! reads show whether it has lost data. The judges of the [`Journal`] check Raft's properties and linearizability, and
//! each other workload has a small judge of its own. The first violation ends the storm, and leaves the cluster as it
//! is.
//!
//! All times are multiples of a *beat*: a second, or longer for a slow cluster. A storm is one task, so its state is in cells.

mod clients;
mod nemesis;
mod plan;
mod report;
mod scenarios;
mod watch;
mod workloads;

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::check::Property;
use kvorum_trace::TraceEventKind;
use kvorum_trace::trace::SystemInfo;
use tokio::time::{Instant, sleep, timeout};

use self::watch::events;
use self::workloads::WorkloadState;
use crate::live::{Journal, Live};
use crate::{etcd, nodes};

pub use self::plan::{Plan, read_duration};
pub use self::report::{Counts, Failure, Report};
pub use self::workloads::Workload;

/// The delay of messages that a storm needs: it can only hold a message that is still in flight.
pub const LATENCY: Duration = Duration::from_millis(10);

/// The cluster that a storm hits.
#[derive(Clone)]
pub struct Target {
    live: Arc<dyn Live>,
    /// The same cluster, if it runs a Maelstrom program.
    programs: Option<Arc<nodes::Cluster>>,
}

impl From<Arc<etcd::Cluster>> for Target {
    fn from(cluster: Arc<etcd::Cluster>) -> Self {
        Self { live: cluster, programs: None }
    }
}

impl From<Arc<nodes::Cluster>> for Target {
    fn from(cluster: Arc<nodes::Cluster>) -> Self {
        Self { programs: Some(Arc::clone(&cluster)), live: cluster }
    }
}

impl Target {
    pub fn live(&self) -> &dyn Live {
        self.live.as_ref()
    }
}

/// Plays a storm to its end, or to the first violation. Fails if this kind of cluster does not support the plan.
pub async fn play(target: Target, plan: &Plan) -> Result<Report> {
    plan.check(target.live.journal().system())?;
    let storm = Storm::new(target, plan.clone());
    let (end, mut read) = (Cell::new(None), 0);
    let course = async { end.set(Some(storm.course().await)) };
    let mut course = std::pin::pin!(course);
    loop {
        let _ = timeout(Duration::from_millis(50), &mut course).await;
        // Report a crash first: it explains the failures that follow from it.
        let end = storm.crash(&mut read).map(Err).or(end.take());
        if end.is_some() || storm.journal().look(|cluster| !cluster.broken().is_empty()) {
            storm.stop_holding();
            return Ok(storm.report(end));
        }
    }
}

struct Storm {
    target: Target,
    plan: Plan,
    nodes: Vec<NodeId>,
    beat: Duration,
    /// When the faults end.
    until: Cell<Instant>,
    /// Makes the random choices of the current scenario.
    rng: RefCell<Rng>,
    /// The node that gets half of all requests during the current fault.
    focus: Cell<Option<NodeId>>,
    requests: WorkloadState,
    /// When the latest successful request began; reads don't count.
    served: tokio::sync::watch::Sender<Instant>,
    counts: RefCell<Counts>,
}

impl Storm {
    fn new(target: Target, plan: Plan) -> Self {
        let journal = target.live.journal();
        let about = events(&journal.trace(), "begun").find_map(|event| match event.what {
            TraceEventKind::Begun(about) => Some(about),
            _ => None,
        });
        let SystemInfo { election_timeout, latency, began_ms, .. } = about.unwrap_or_default();
        let beat = Duration::from_micros(election_timeout.max(latency * 10).as_micros());
        let first_key = if plan.has_old_data { began_ms } else { 0 };
        Self {
            nodes: journal.look(|cluster| cluster.servers().map(|(node, _)| node).collect()),
            beat: beat.max(Duration::from_secs(1)),
            until: Cell::new(Instant::now()),
            rng: RefCell::new(Rng::new(plan.seed, 0)),
            focus: Cell::default(),
            requests: WorkloadState::new(plan.workload, first_key),
            served: tokio::sync::watch::Sender::new(Instant::now()),
            counts: RefCell::default(),
            target,
            plan,
        }
    }

    fn journal(&self) -> &Arc<Journal> {
        self.target.live.journal()
    }

    fn now(&self) -> Time {
        self.journal().time_of(Instant::now())
    }

    async fn course(&self) -> Result<(), Failure> {
        futures_util::future::join_all(self.nodes.iter().map(|node| self.greet(*node))).await;
        let is_over = Cell::new(false);
        let faults = async {
            self.must_serve("before the first fault").await?;
            self.until.set(Instant::now() + self.plan.duration);
            self.cause_faults().await;
            self.must_serve("after all faults were restored").await?;
            is_over.set(true);
            Ok(())
        };
        tokio::try_join!(self.run_clients(&is_over), faults)?;
        self.final_reads().await
    }

    /// Waits until a request that begins from now on has succeeded.
    async fn wait_until_serving(&self) {
        let since = Instant::now();
        // Can't fail: `self` holds the sender.
        let _ = self.served.subscribe().wait_for(|began| *began > since).await;
    }

    async fn must_serve(&self, when: &str) -> Result<(), Failure> {
        let what = format!("no {} succeeded {when}", self.plan.workload.main_request());
        self.with_liveness_timeout(&what, self.wait_until_serving()).await
    }

    /// Awaits `work` on a cluster without faults. A timeout is a liveness failure, described by `what`.
    async fn with_liveness_timeout<T>(
        &self,
        what: &str,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let patience = self.beat * self.plan.patience;
        timeout(patience, work).await.map_err(|_| {
            let sentence = format!("{what}, though clients tried for {} s", patience.as_secs());
            Failure::new(Property::Liveness.name(), self.now(), sentence)
        })
    }

    /// Sleeps between two attempts at a final read.
    async fn before_retry(&self) {
        sleep(self.beat / 10).await;
    }

    /// Looks for a process that exited on its own, in the journal from offset `read` on. Advances `read`.
    fn crash(&self, read: &mut usize) -> Option<Failure> {
        let text;
        (text, *read) = self.journal().after(*read);
        events(&text, "ended").find_map(|event| match event.what {
            TraceEventKind::Ended { node, said } => {
                let sentence = format!("n{node} ended by itself: {said}");
                Some(Failure::new(Property::Program.name(), event.at, sentence))
            }
            _ => None,
        })
    }
}
