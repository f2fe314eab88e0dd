//! The flags of a storm, which `run`, `nodes` and `etcd` share.

use std::ffi::OsStr;
use std::time::Duration;

use anyhow::{Result, anyhow};
use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Args, Command, ValueEnum};
use kvorum_process::fault_injection::{LATENCY, Plan, Workload, read_duration};
use kvorum_search::FaultChoice;
use kvorum_trace::format::System;

/// The storm that is asked for, if any.
#[derive(Args, Clone, Debug, Default)]
#[group(id = "storm-flags")]
#[command(next_help_heading = "Real-time fault injection")]
pub(crate) struct StormArgs {
    /// Send requests and inject random faults for this long, such as 60s or 2m, and check that the
    /// responses are correct
    #[arg(long, value_name = "DURATION", value_parser = read_duration)]
    storm: Option<Duration>,
    /// The random seed used to generate faults. By default, Kvorum picks a new seed each time
    #[arg(long, requires = "storm")]
    seed: Option<u64>,
    /// The Maelstrom workload to run
    #[arg(long, value_enum, value_parser = WorkloadParser, default_value_t, requires = "storm")]
    workload: Workload,
    /// A comma-separated list of faults to inject. Choose from kill, pause, partition, cut, drop,
    /// delay, duplicate, and wipe. To exclude a fault, prefix it with `no-`, as in `no-kill`. Use
    /// `none` to turn off every fault you haven't listed. By default, all faults except wipe are
    /// enabled, but kill applies only to the lin-kv workload
    #[arg(long, value_name = "LIST", requires = "storm")]
    faults: Vec<FaultChoice>,
}

impl StormArgs {
    pub(crate) fn is_given(&self) -> bool {
        self.storm.is_some()
    }

    /// The latency in milliseconds to use instead of none, if a storm is requested.
    pub(crate) fn latency(&self) -> Option<u64> {
        self.storm.map(|_| LATENCY.as_millis() as u64)
    }

    /// `None` if no storm is requested. Fails if this kind of cluster does not support it.
    pub(crate) fn plan(&self, system: System, has_old_data: bool) -> Result<Option<Plan>> {
        let Some(duration) = self.storm else { return Ok(None) };
        let seed = seed_or_new(self.seed)?;
        let faults = self.faults.iter().cloned().collect();
        let plan = Plan { faults, has_old_data, ..Plan::new(duration, seed, self.workload) };
        plan.check(system).map(|()| Some(plan))
    }
}

/// Parses a workload, and says so if it is one of Maelstrom's that Kvorum lacks.
#[derive(Clone)]
pub(crate) struct WorkloadParser;

impl TypedValueParser for WorkloadParser {
    type Value = Workload;

    fn parse_ref(
        &self,
        command: &Command,
        flag: Option<&Arg>,
        value: &OsStr,
    ) -> Result<Workload, clap::Error> {
        if !Workload::MISSING.iter().any(|name| value == *name) {
            return EnumValueParser::new().parse_ref(command, flag, value);
        }
        let known =
            self.possible_values().into_iter().flatten().map(|value| value.get_name().to_owned());
        let sentence = format!(
            "Kvorum doesn't support the {} workload. Choose one of these: {}. The following \
             Maelstrom workloads aren't supported: {}.\n",
            value.display(),
            known.collect::<Vec<_>>().join(", "),
            Workload::MISSING.join(", ")
        );
        Err(clap::Error::raw(ErrorKind::InvalidValue, sentence).with_cmd(command))
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Workload::value_variants().iter().filter_map(Workload::to_possible_value)))
    }
}

/// The seed of `--seed`, or else a random one.
pub(crate) fn seed_or_new(chosen: Option<u64>) -> Result<u64> {
    let random = || getrandom::u64().map(|seed| seed % 1_000_000);
    chosen.map_or_else(random, Ok).map_err(|why| anyhow!("{why}"))
}
