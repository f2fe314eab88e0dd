//! Tests a cluster of real processes by sending it requests while injecting random faults.
//!
//! The `Clients` keep sending the requests of a [`Workload`]. Once the cluster is serving them, the
//! `Nemesis` runs one of the `scenarios` after another. When the faults end, the cluster must serve
//! requests again, and final reads show whether it lost any data.
//!
//! The [`Journal`] checks Raft's properties and linearizability, and each of the other workloads
//! has a small checker of its own. The first violation ends the run with a [`Report`] and leaves
//! the cluster as it is.
//!
//! Most waits are measured in *beats*. A beat is one second, or longer if the cluster is slow. The
//! clients and the nemesis run in the same task, so they share their state through cells.

mod clients;
mod cpu_starvation;
mod nemesis;
mod performance;
mod plan;
mod report;
mod scenarios;
mod traffic;
mod watch;
mod workloads;

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeSet;
use std::fs;
use std::mem;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::check::Property;
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::SystemInfo;
use tokio::time::{Instant, timeout};

use self::clients::Clients;
use self::cpu_starvation::CpuMonitor;
use self::nemesis::Nemesis;
use self::traffic::Traffic;
use crate::live::{Journal, LiveCluster};
use crate::maelstrom::NodeNames;
use crate::{etcd, maelstrom};

pub use self::performance::{Performance, Quantiles};
pub use self::plan::{Plan, parse_duration};
pub use self::report::{Counts, Failure, Report, format_fault_counts};
pub use self::watch::events_of_kind;
pub use self::workloads::{Topology, Workload};

/// The message latency to use for fault injection. Without some latency, messages would arrive
/// before a fault could affect them.
pub const MESSAGE_LATENCY: Duration = Duration::from_millis(10);

/// How often to check whether the run is over.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The cluster under test.
#[derive(Clone)]
pub struct Target {
    live: Arc<dyn LiveCluster>,
    /// The same cluster, if it runs a Maelstrom program.
    maelstrom_cluster: Option<Arc<maelstrom::Cluster>>,
}

impl From<Arc<etcd::Cluster>> for Target {
    fn from(cluster: Arc<etcd::Cluster>) -> Self {
        Self { live: cluster, maelstrom_cluster: None }
    }
}

impl From<Arc<maelstrom::Cluster>> for Target {
    fn from(cluster: Arc<maelstrom::Cluster>) -> Self {
        Self { maelstrom_cluster: Some(Arc::clone(&cluster)), live: cluster }
    }
}

impl Target {
    pub fn live(&self) -> &dyn LiveCluster {
        self.live.as_ref()
    }

    /// The names by which the nodes know each other.
    pub fn names(&self) -> NodeNames {
        self.maelstrom_cluster.as_ref().map(|cluster| cluster.options().names()).unwrap_or_default()
    }
}

/// Runs `plan` to its end or to the first violation. Fails if this kind of cluster doesn't support
/// the plan, or if the program sends messages to a node `n0` that doesn't exist.
pub async fn run_plan(target: Target, plan: &Plan) -> Result<Report> {
    run_plan_with_progress(target, plan, |_| ControlFlow::Continue(())).await
}

/// Like [`run_plan`], but passes the counts to `observe` several times a second. If `observe` stops
/// the run before a violation is found, the result is inconclusive.
pub async fn run_plan_with_progress(
    target: Target,
    plan: &Plan,
    mut observe: impl FnMut(&Counts) -> ControlFlow<()>,
) -> Result<Report> {
    plan.check(target.live.journal().system())?;
    let run = Run::new(target, plan.clone());
    let clients = Clients::new(&run);
    let nemesis = Nemesis::new(&run, &clients);

    let phases_result = Cell::new(None);
    let phases = async { phases_result.set(Some(run_phases(&clients, &nemesis).await)) };
    let mut phases = std::pin::pin!(phases);

    let mut journal_offset = 0;
    let mut polled_at = Instant::now();
    loop {
        let _ = timeout(POLL_INTERVAL, &mut phases).await;
        let poll_time = mem::replace(&mut polled_at, Instant::now()).elapsed();
        run.cpu.borrow_mut().record_poll(poll_time, || run.target.live.process_ids());

        if let Some(cluster) = run.maelstrom_cluster() {
            cluster.check_node_names()?;
        }
        let is_stopped = observe(&run.counts.borrow()).is_break();

        let result = match run.find_crash(&mut journal_offset) {
            // A crash takes priority because it explains any failures that follow. But Ctrl-C also
            // kills a process that's too new to have left the terminal's process group.
            Some(crash) if !is_stopped => Some(Err(crash)),
            _ => phases_result.take(),
        };
        let is_over =
            result.is_some() || run.journal().with_cluster(|cluster| !cluster.broken().is_empty());
        if is_over || is_stopped {
            nemesis.stop_holding();
            return Ok(Report::new(&clients, result));
        }
    }
}

/// Sets up the nodes, injects faults while the clients send requests, and makes the final checks.
async fn run_phases(clients: &Clients<'_>, nemesis: &Nemesis<'_>) -> Result<(), Failure> {
    clients.set_up_all_nodes().await?;

    let sends_no_requests = clients.run.plan.rate.is_some_and(|rate| rate <= 0.0);
    if sends_no_requests {
        scenarios::inject_faults(nemesis).await;
        return Ok(());
    }

    let is_over = Cell::new(false);
    let faults = async {
        clients.check_liveness("before the first fault").await?;
        scenarios::inject_faults(nemesis).await;
        clients.check_liveness("after all faults were cleared").await?;
        is_over.set(true);
        Ok(())
    };
    tokio::try_join!(clients.send_requests_until(&is_over), faults)?;

    clients.final_reads().await?;
    clients.check_availability()
}

/// The state of a fault-injection run that the clients and the nemesis share.
struct Run {
    target: Target,
    plan: Plan,
    /// Sorted by the numbers in the program's names for them.
    nodes: Vec<NodeId>,
    /// The run's unit of time: the election timeout, ten times the message latency, or one second,
    /// whichever is longest.
    beat: Duration,
    /// When the cluster was started, in milliseconds since 1970.
    began_ms: u64,
    counts: RefCell<Counts>,
    traffic: RefCell<Traffic>,
    cpu: RefCell<CpuMonitor>,
    /// The names of the scenarios that have run to their end at least once.
    completed_scenarios: RefCell<BTreeSet<&'static str>>,
    /// Whether the fault phase ended early because the recording grew too large.
    is_recording_full: Cell<bool>,
}

impl Run {
    fn new(target: Target, plan: Plan) -> Self {
        let journal = target.live.journal();
        let info = events_of_kind(&journal.trace(), "begun").find_map(|event| match event.what {
            TraceEventKind::Begun(info) => Some(info),
            _ => None,
        });
        let SystemInfo { election_timeout, latency, began_ms, .. } = info.unwrap_or_default();
        let beat = Duration::from_micros(election_timeout.max(latency * 10).as_micros());

        let mut nodes: Vec<_> =
            journal.with_cluster(|cluster| cluster.servers().map(|(node, _)| node).collect());
        nodes.sort_by_key(|node| target.names().program_number(node.0));

        Self {
            nodes,
            beat: beat.max(Duration::from_secs(1)),
            began_ms,
            counts: RefCell::default(),
            traffic: RefCell::default(),
            cpu: RefCell::default(),
            completed_scenarios: RefCell::default(),
            is_recording_full: Cell::default(),
            target,
            plan,
        }
    }

    fn journal(&self) -> &Arc<Journal> {
        self.target.live.journal()
    }

    /// The cluster, if it runs a Maelstrom program.
    fn maelstrom_cluster(&self) -> Option<&maelstrom::Cluster> {
        self.target.maelstrom_cluster.as_deref()
    }

    fn now(&self) -> Time {
        self.journal().trace_time_at(Instant::now())
    }

    fn follows_maelstrom(&self) -> bool {
        self.maelstrom_cluster().is_some_and(|cluster| cluster.options().follows_maelstrom())
    }

    /// Returns an up-to-date summary of the messages that the nodes have sent each other.
    fn traffic(&self) -> Ref<'_, Traffic> {
        let learned = self.maelstrom_cluster().and_then(|cluster| cluster.router.learned_names());
        self.traffic.borrow_mut().update(self.journal(), learned);
        self.traffic.borrow()
    }

    /// Whether `fault` may be injected right now.
    fn allows(&self, fault: Fault) -> bool {
        self.plan.allows(fault, self.journal().system())
    }

    /// Whether the cluster runs a Maelstrom program and every node's data folder is empty.
    fn has_saved_nothing(&self) -> bool {
        let Some(cluster) = self.maelstrom_cluster() else { return false };
        let folders = self.nodes.iter().map(|node| cluster.options().node_folder(node.0));
        let mut files = folders.filter_map(|folder| fs::read_dir(folder).ok()).flatten();
        files.next().is_none()
    }

    /// Returns the faults that were requested by name but haven't been injected yet. Until the
    /// first fault is injected, every allowed fault counts as missing.
    fn missing_faults(&self) -> Vec<Fault> {
        let injected = &self.counts.borrow().faults;
        let is_missing = |fault: &Fault| {
            if injected.is_empty() {
                self.allows(*fault)
            } else {
                self.plan.requests_by_name(*fault) && !injected.contains_key(fault)
            }
        };
        Fault::all().filter(is_missing).collect()
    }

    /// Searches the journal from `offset` on for a process that exited on its own, and advances
    /// `offset`.
    fn find_crash(&self, offset: &mut usize) -> Option<Failure> {
        events_of_kind(&self.journal().read_from(offset), "ended").find_map(|event| {
            match event.what {
                TraceEventKind::Ended { node, said } => {
                    let sentence = format!("n{node} exited unexpectedly: {said}");
                    Some(Failure::new(Property::Program.name(), event.at, sentence))
                }
                _ => None,
            }
        })
    }
}
