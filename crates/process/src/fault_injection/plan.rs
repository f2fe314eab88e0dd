//! The settings of a fault-injection run, and the faults that each kind of cluster supports.

use std::time::Duration;

use anyhow::{Error, Result, bail, ensure};
use kvorum_raft::store::ClientId;
use kvorum_script::{Command, Wait, parse_command};
use kvorum_search::{Fault, FaultChoice};
use kvorum_trace::format::System;

use super::{Topology, Workload};

#[derive(Clone, Debug)]
pub struct Plan {
    /// The length of the fault phase.
    pub duration: Duration,
    /// Determines the faults and their order, but not the timing of the processes.
    pub seed: u64,
    pub workload: Workload,
    pub faults: FaultChoice,
    /// Whether the cluster may hold data from earlier runs. If so, the clients use fresh keys.
    pub has_old_data: bool,
    /// How many beats a cluster without faults may take to serve a request.
    pub liveness_timeout_beats: u32,
    /// How many beats the nodes may take to converge at the end.
    pub convergence_timeout_beats: u32,
    /// How long the clients wait before the final reads of an eventually consistent workload.
    pub recovery_time: Duration,
    /// The mean number of requests per second. The default depends on the length of a beat.
    pub rate: Option<f64>,
    /// The number of clients. Each sends one request at a time, always to the same node.
    pub concurrency: u32,
    pub topology: Topology,
    /// If set, Maelstrom's periodic partitions replace the scenarios, at this mean interval.
    pub nemesis_interval: Option<Duration>,
    /// The fraction of requests that must succeed.
    pub availability: Option<f64>,
}

impl Plan {
    /// Creates a plan for a new cluster, with the default faults.
    pub fn new(duration: Duration, seed: u64, workload: Workload) -> Self {
        let faults = FaultChoice::default();
        Self {
            duration,
            seed,
            workload,
            faults,
            has_old_data: false,
            liveness_timeout_beats: 30,
            convergence_timeout_beats: 15,
            recovery_time: Duration::ZERO,
            rate: None,
            concurrency: ClientId::MOST_NAMED,
            topology: Topology::default(),
            nemesis_interval: None,
            availability: None,
        }
    }

    /// Whether `fault` is enabled, either explicitly or by default for this workload and `system`.
    pub fn allows(&self, fault: Fault, system: System) -> bool {
        let is_default = match fault {
            Fault::Wipe => false,
            // Maelstrom's other workloads are meant for programs without a disk.
            Fault::KILL => self.workload == Workload::LinKv,
            _ => supports(system, fault),
        };
        self.faults.allows(fault, is_default)
    }

    /// Whether the user asked for `fault`, so that it's enabled even if it isn't a default.
    pub(super) fn requests_by_name(&self, fault: Fault) -> bool {
        let is_default = false;
        self.faults.allows(fault, is_default)
    }

    /// Fails if `system` doesn't support the workload, the number of clients, or one of the faults.
    pub fn check(&self, system: System) -> Result<()> {
        let is_program = system == System::Program;
        ensure!(
            is_program || self.workload == Workload::LinKv,
            "Only the lin-kv workload can run on etcd."
        );
        ensure!(
            self.workload != Workload::LinKv || self.concurrency <= ClientId::MOST_NAMED,
            "The lin-kv workload supports at most {} clients, but you asked for {}. Lower \
             --concurrency.",
            ClientId::MOST_NAMED,
            self.concurrency
        );

        let engine = if is_program {
            "A fault-injection run in real time"
        } else {
            "A fault-injection run on etcd"
        };
        self.faults.check(engine, |fault| supports(system, fault)).map_err(Error::msg)
    }
}

/// Whether `fault` can be injected into this kind of cluster.
fn supports(system: System, fault: Fault) -> bool {
    match fault {
        Fault::KILL | Fault::PAUSE | Fault::PARTITION | Fault::CUT => true,
        Fault::Drop | Fault::Delay => true,
        Fault::Duplicate | Fault::Wipe => system == System::Program,
        Fault::Kind(_) => false,
    }
}

/// Parses a positive duration as a script's `wait` command would. A bare number means seconds.
pub fn parse_duration(text: &str) -> Result<Duration> {
    let unit = if text.ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" };
    match parse_command(&format!("wait {text}{unit}")) {
        Ok(Some(Command::Wait(Wait::For(span)))) if span.as_micros() > 0 => {
            Ok(Duration::from_micros(span.as_micros()))
        }
        _ => bail!("expected a duration such as 60s, 2m, or 60"),
    }
}
