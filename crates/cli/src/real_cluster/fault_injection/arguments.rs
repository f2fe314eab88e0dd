//! The fault-injection flags that `kvorum run`, `kvorum nodes`, and `kvorum etcd` share.

use std::ffi::OsStr;
use std::time::Duration;

use anyhow::{Result, anyhow};
use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Args, Command, ValueEnum};
use kvorum_process::fault_injection::{MESSAGE_LATENCY, Plan, Workload, parse_duration};
use kvorum_search::FaultChoice;
use kvorum_trace::format::System;

const RANDOM_SEED_LIMIT: u64 = 1_000_000;

/// `--storm`, which requests a fault-injection run, and the flags that configure it.
#[derive(Args, Clone, Debug, Default)]
#[group(id = "storm-flags")]
#[command(next_help_heading = "Real-time fault injection")]
pub(crate) struct FaultInjectionArgs {
    /// Send requests and inject random faults for this long, such as 60s or 2m, and check that the
    /// responses are correct
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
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

impl FaultInjectionArgs {
    /// Whether `--storm` was given.
    pub(crate) fn is_given(&self) -> bool {
        self.storm.is_some()
    }

    /// Returns the message latency that fault injection needs, or `None` without `--storm`.
    pub(crate) fn default_latency_ms(&self) -> Option<u64> {
        if self.is_given() { Some(MESSAGE_LATENCY.as_millis() as u64) } else { None }
    }

    /// Builds the plan for the fault-injection run, or returns `None` without `--storm`. It fails
    /// if `system` doesn't support the plan.
    pub(crate) fn plan(&self, system: System, has_old_data: bool) -> Result<Option<Plan>> {
        let Some(duration) = self.storm else { return Ok(None) };

        let seed = seed_or_random(self.seed)?;
        let faults = self.faults.iter().cloned().collect();
        let plan = Plan { faults, has_old_data, ..Plan::new(duration, seed, self.workload) };
        plan.check(system)?;
        Ok(Some(plan))
    }
}

/// Parses `--workload`. It gives a specific error for a Maelstrom workload that Kvorum doesn't
/// support, which clap would otherwise treat like a typo.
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
        let is_unsupported = Workload::UNSUPPORTED.iter().any(|name| value == *name);
        if !is_unsupported {
            return EnumValueParser::new().parse_ref(command, flag, value);
        }

        let workloads = self.possible_values().into_iter().flatten();
        let supported: Vec<_> = workloads.map(|workload| workload.get_name().to_owned()).collect();
        let message = format!(
            "Kvorum doesn't support the {} workload. Choose one of these: {}. The following \
             Maelstrom workloads aren't supported: {}.\n",
            value.display(),
            supported.join(", "),
            Workload::UNSUPPORTED.join(", ")
        );
        Err(clap::Error::raw(ErrorKind::InvalidValue, message).with_cmd(command))
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Workload::value_variants().iter().filter_map(Workload::to_possible_value)))
    }
}

/// Returns the seed that the user chose with `--seed`, or else a random one.
pub(crate) fn seed_or_random(chosen: Option<u64>) -> Result<u64> {
    if let Some(seed) = chosen {
        return Ok(seed);
    }

    let random = getrandom::u64().map_err(|error| anyhow!("{error}"))?;
    Ok(random % RANDOM_SEED_LIMIT)
}
