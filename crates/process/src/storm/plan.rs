//! The settings of a storm.

use std::time::Duration;

use anyhow::{Result, ensure};
use kvorum_script::{Command, Wait, parse_line};
use kvorum_trace::trace::System;

use super::{Fault, Faults, Workload};

#[derive(Clone, Debug)]
pub struct Plan {
    /// The length of the fault phase.
    pub duration: Duration,
    /// Determines the faults and their order, but not the timing of the processes.
    pub seed: u64,
    pub workload: Workload,
    pub faults: Faults,
    /// Whether the cluster may have data from earlier runs. The storm then takes keys that no earlier storm has used.
    pub has_old_data: bool,
    /// How many beats a cluster without faults may take to serve a request.
    pub patience: u32,
    /// How many beats the nodes may take to converge at the end.
    pub convergence: u32,
}

impl Plan {
    /// A storm on a new cluster, with the default faults.
    pub fn new(duration: Duration, seed: u64, workload: Workload) -> Self {
        let faults = Faults::default();
        Self {
            duration,
            seed,
            workload,
            faults,
            has_old_data: false,
            patience: 30,
            convergence: 15,
        }
    }

    /// Whether the storm may use this fault.
    pub fn allows(&self, fault: Fault, system: System) -> bool {
        let is_usual = match fault {
            Fault::Wipe => false,
            // Maelstrom's other workloads are meant for programs without a disk.
            Fault::Kill => self.workload == Workload::LinKv,
            Fault::Duplicate => system == System::Program,
            Fault::Pause | Fault::Partition | Fault::Cut | Fault::Drop | Fault::Delay => true,
        };
        self.faults.contains(fault, is_usual)
    }

    /// Fails if this kind of cluster does not support the workload or a fault.
    pub fn check(&self, system: System) -> Result<()> {
        if system != System::Program {
            ensure!(self.workload == Workload::LinKv, "etcd has only the workload lin-kv.");
            for fault in [Fault::Duplicate, Fault::Wipe] {
                ensure!(
                    !self.allows(fault, system),
                    "A storm on etcd can't use the fault {fault}."
                );
            }
        }
        Ok(())
    }
}

/// Parses a duration in the syntax of scripts. A bare number means seconds.
pub fn read_duration(text: &str) -> Result<Duration, String> {
    let unit = if text.ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" };
    match parse_line(&format!("wait {text}{unit}")) {
        Ok(Some(Command::Wait(Wait::For(span)))) if span.as_micros() > 0 => {
            Ok(Duration::from_micros(span.as_micros()))
        }
        _ => Err("write a duration such as 60s, 2m or 60".to_string()),
    }
}
