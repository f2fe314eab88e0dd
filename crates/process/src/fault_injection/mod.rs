//! A storm: clients under random faults on a real cluster, to find its bugs.
//!
//! The `Clients` continuously send the requests of a [`Workload`]. As soon as the cluster serves
//! them, the `Nemesis` plays one of the `scenarios` after another. At the end the cluster must
//! serve again, and final reads show whether it has lost data. The judges of the [`Journal`] check
//! Raft's properties and linearizability, and each other workload has a small judge of its own. The
//! first violation ends the storm with a [`Report`], and leaves the cluster as it is.
//!
//! All times are multiples of a *beat*: a second, or longer for a slow cluster. A storm is one
//! task, so its state is in cells.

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
use self::cpu_starvation::Load;
use self::nemesis::Nemesis;
use self::traffic::Traffic;
use crate::live::{Journal, Live};
use crate::maelstrom::NodeNames;
use crate::{etcd, maelstrom};

pub use self::performance::{Performance, Quantiles};
pub use self::plan::{Plan, read_duration};
pub use self::report::{Counts, Failure, Report, faults_in_words};
pub use self::watch::events;
pub use self::workloads::{Topology, Workload};

/// The delay of messages that a storm needs: it can only hold a message that is still in flight.
pub const LATENCY: Duration = Duration::from_millis(10);

/// How often a storm looks for its end.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The cluster that a storm hits.
#[derive(Clone)]
pub struct Target {
    live: Arc<dyn Live>,
    /// The same cluster, if it runs a Maelstrom program.
    programs: Option<Arc<maelstrom::Cluster>>,
}

impl From<Arc<etcd::Cluster>> for Target {
    fn from(cluster: Arc<etcd::Cluster>) -> Self {
        Self { live: cluster, programs: None }
    }
}

impl From<Arc<maelstrom::Cluster>> for Target {
    fn from(cluster: Arc<maelstrom::Cluster>) -> Self {
        Self { programs: Some(Arc::clone(&cluster)), live: cluster }
    }
}

impl Target {
    pub fn live(&self) -> &dyn Live {
        self.live.as_ref()
    }

    /// The names by which the nodes know each other.
    pub fn names(&self) -> NodeNames {
        self.programs.as_ref().map(|cluster| cluster.options().names()).unwrap_or_default()
    }
}

/// Plays a storm to its end, or to the first violation. Fails if this kind of cluster does not
/// support the plan, or the program needs a node `n0`.
pub async fn play(target: Target, plan: &Plan) -> Result<Report> {
    play_observed(target, plan, |_| ControlFlow::Continue(())).await
}

/// Like [`play`], and shows the counts to `observe` several times a second. A storm that `observe`
/// stops is inconclusive.
pub async fn play_observed(
    target: Target,
    plan: &Plan,
    mut observe: impl FnMut(&Counts) -> ControlFlow<()>,
) -> Result<Report> {
    plan.check(target.live.journal().system())?;
    let storm = Storm::new(target, plan.clone());
    let clients = Clients::new(&storm);
    let nemesis = Nemesis::new(&storm, &clients);
    let (end, mut offset, mut polled) = (Cell::new(None), 0, Instant::now());
    let phases = async { end.set(Some(run_phases(&clients, &nemesis).await)) };
    let mut phases = std::pin::pin!(phases);
    loop {
        let _ = timeout(POLL_INTERVAL, &mut phases).await;
        let waited = mem::replace(&mut polled, Instant::now()).elapsed();
        storm.load.borrow_mut().record_poll(waited, || storm.target.live.process_ids());
        storm.target.programs.iter().try_for_each(|cluster| cluster.check_names())?;
        let is_stopped = observe(&storm.counts.borrow()).is_break();
        // Ctrl-C also ends a process that is so new that it has not left the terminal's group.
        let crash = storm.crash(&mut offset).filter(|_| !is_stopped);
        // Report a crash first: it explains the failures that follow from it.
        let end = crash.map(Err).or(end.take());
        let is_over = end.is_some() || storm.journal().look(|cluster| !cluster.broken().is_empty());
        if is_over || is_stopped {
            nemesis.stop_holding();
            return Ok(Report::new(&clients, end));
        }
    }
}

async fn run_phases(clients: &Clients<'_>, nemesis: &Nemesis<'_>) -> Result<(), Failure> {
    clients.greet_all().await?;
    if clients.storm.plan.rate.is_some_and(|rate| rate <= 0.0) {
        scenarios::play_rounds(nemesis).await;
        return Ok(());
    }
    let is_over = Cell::new(false);
    let faults = async {
        clients.must_be_served("before the first fault").await?;
        scenarios::play_rounds(nemesis).await;
        clients.must_be_served("after all faults were cleared").await?;
        is_over.set(true);
        Ok(())
    };
    tokio::try_join!(clients.run(&is_over), faults)?;
    clients.final_reads().await?;
    clients.check_availability()
}

/// The cluster, settings and counts that the clients and the nemesis share.
struct Storm {
    target: Target,
    plan: Plan,
    /// In the order of the program's names.
    nodes: Vec<NodeId>,
    beat: Duration,
    /// When the cluster was started, in milliseconds since 1970.
    began_ms: u64,
    counts: RefCell<Counts>,
    traffic: RefCell<Traffic>,
    load: RefCell<Load>,
    /// Whether the size of the recording has ended the fault phase.
    is_recording_full: Cell<bool>,
}

impl Storm {
    fn new(target: Target, plan: Plan) -> Self {
        let journal = target.live.journal();
        let info = events(&journal.trace(), "begun").find_map(|event| match event.what {
            TraceEventKind::Begun(info) => Some(info),
            _ => None,
        });
        let SystemInfo { election_timeout, latency, began_ms, .. } = info.unwrap_or_default();
        let beat = Duration::from_micros(election_timeout.max(latency * 10).as_micros());
        let mut nodes: Vec<_> =
            journal.look(|cluster| cluster.servers().map(|(node, _)| node).collect());
        nodes.sort_by_key(|node| target.names().number(node.0));
        Self {
            nodes,
            beat: beat.max(Duration::from_secs(1)),
            began_ms,
            counts: RefCell::default(),
            traffic: RefCell::default(),
            load: RefCell::default(),
            is_recording_full: Cell::default(),
            target,
            plan,
        }
    }

    fn journal(&self) -> &Arc<Journal> {
        self.target.live.journal()
    }

    /// The cluster, if it runs a Maelstrom program.
    fn programs(&self) -> Option<&maelstrom::Cluster> {
        self.target.programs.as_deref()
    }

    fn now(&self) -> Time {
        self.journal().time_of(Instant::now())
    }

    fn follows_maelstrom(&self) -> bool {
        self.programs().is_some_and(|cluster| cluster.options().follows_maelstrom())
    }

    /// The messages between the nodes so far.
    fn traffic(&self) -> Ref<'_, Traffic> {
        let learned = self.programs().and_then(|programs| programs.router.learned_names());
        self.traffic.borrow_mut().update(self.journal(), learned);
        self.traffic.borrow()
    }

    /// Whether the storm may use this fault now.
    fn allows(&self, fault: Fault) -> bool {
        self.plan.allows(fault, self.journal().system())
            && !(fault == Fault::KILL && self.spares_nodes())
    }

    /// Whether the storm leaves out the kills of its plan, because a restart would lose all data.
    fn spares_nodes(&self) -> bool {
        !self.plan.kills_without_data
            && self.plan.allows(Fault::KILL, self.journal().system())
            && !self.plan.faults.allows(Fault::KILL, false)
            && self.has_saved_nothing()
    }

    fn has_saved_nothing(&self) -> bool {
        self.programs().is_some_and(|cluster| {
            let folders = self.nodes.iter().map(|node| cluster.options().folder(node.0));
            folders.filter_map(|folder| fs::read_dir(folder).ok()).flatten().next().is_none()
        })
    }

    /// The faults that the storm still owes: those that were asked for by name, or all that it may
    /// use while none has happened.
    fn missing_faults(&self) -> Vec<Fault> {
        let happened = &self.counts.borrow().faults;
        let is_owed = |fault: &Fault| {
            if happened.is_empty() {
                self.allows(*fault)
            } else {
                self.plan.faults.allows(*fault, false) && !happened.contains_key(fault)
            }
        };
        Fault::all().filter(is_owed).collect()
    }

    /// Looks for a process that exited on its own, in the journal from `offset` on. Advances
    /// `offset`.
    fn crash(&self, offset: &mut usize) -> Option<Failure> {
        events(&self.journal().read_from(offset), "ended").find_map(|event| match event.what {
            TraceEventKind::Ended { node, said } => {
                let sentence = format!("n{node} exited unexpectedly: {said}");
                Some(Failure::new(Property::Program.name(), event.at, sentence))
            }
            _ => None,
        })
    }
}
