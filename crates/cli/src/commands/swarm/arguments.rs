//! The flags of `kvorum swarm`, and how they become a [`Plan`].

use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, anyhow, bail};
use clap::Args;
use kvorum_process::simulated_time::ProcessEngine;
use kvorum_raft::Rule;
use kvorum_search::{BackgroundFaults, FaultChoice, MAX_SWARM_NODES, Search};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::FaultKind;

use crate::bug_search::Plan;
use crate::commands::run;
use crate::files;
use crate::output::quoted;

/// The flags that control how findings are reported.
#[derive(Args, Clone, Copy)]
pub(crate) struct FindingArgs {
    /// Stop at the first failing run
    #[arg(long)]
    first: bool,
    /// Shrink the first failing run to a smaller example. Implies `--first`
    #[arg(long)]
    pub(super) shrink: bool,
    /// Print a link that opens the run at the moment the property is violated. Implies `--first`
    #[arg(long, conflicts_with = "on")]
    pub(super) link: bool,
    /// Print the result as a JSON object instead of text
    #[arg(long)]
    pub(super) json: bool,
}

impl FindingArgs {
    pub(super) const fn stops_at_first_finding(self) -> bool {
        self.first || self.shrink || self.link
    }
}

/// The search as given on the command line.
#[derive(Args)]
pub(crate) struct SearchArgs {
    /// The range of seeds to try. The upper bound is exclusive
    #[arg(long, default_value = "0..1000")]
    seeds: String,
    /// Run this JavaScript program on the nodes instead of the built-in Raft
    #[arg(long, value_name = "FILE", conflicts_with = "rules")]
    pub(crate) program: Option<PathBuf>,
    /// Run this command for each node, in simulated time. The program must speak Maelstrom's
    /// protocol and ask for ticks
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["rules", "program"])]
    pub(crate) on: Option<String>,
    /// A file that maps your program's message and field names to the ones Raft uses
    #[arg(long, value_name = "FILE", requires = "on")]
    pub(super) mapping: Option<PathBuf>,
    /// Save the first failing run to a file that you can open in the app. If nothing fails, the run
    /// for the first seed is saved instead
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    /// Turn off a Raft rule, or turn it on if it's off by default
    ///
    /// You can use this option more than once. The names of the rules and properties are listed in
    /// docs/reference/judges.md.
    #[arg(long = "rule-off", value_name = "NAME")]
    rules: Vec<String>,
    /// In about half of the runs, choose faults that are likely to exercise this rule, as the app's
    /// search does. You can use this option more than once
    #[arg(long = "aim-at", value_name = "NAME")]
    aims: Vec<String>,
    /// Search only for violations of this property. The default is `any`, which checks them all
    #[arg(long, value_name = "NAME")]
    property: Option<String>,
    /// The maximum number of nodes that a cluster can start with, from 3 to 7
    #[arg(
        long = "most-nodes",
        value_name = "COUNT",
        default_value_t = MAX_SWARM_NODES,
        value_parser = clap::value_parser!(u32).range(3..=7)
    )]
    max_nodes: u32,
    /// A comma-separated list of faults to inject. Use `no-kill` to exclude every fault that ends a
    /// process, or `none` to turn off every fault you haven't listed. The drop, delay, and
    /// duplicate faults stay enabled unless you list one of them or `none`. By default, all faults
    /// are enabled, except that `--on` leaves out ask
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    faults: Vec<String>,
    /// The clients' workload. With `store`, they use revisions, transactions, expiry, and watches
    /// in every run instead of in one of four
    #[arg(long, value_name = "NAME", value_parser = ["store"], conflicts_with_all = ["program", "on"])]
    workload: Option<String>,
}

impl SearchArgs {
    /// Validates the flags and loads the program. Returns the search and the seeds to try.
    pub(super) fn plan_and_seeds(&self) -> Result<(Plan, Range<u64>)> {
        let seeds = parse_seeds(&self.seeds).with_context(|| {
            format!("`--seeds` takes a range such as 0..1000, not `{}`", self.seeds)
        })?;

        let switched = parse_rules(&self.rules)?;
        let mut aimed_at = parse_rules(&self.aims)?;
        if aimed_at.is_empty() && self.program_flags().is_some() {
            aimed_at = Search::for_programs().aimed_at;
        }
        let wanted = match self.property.as_deref() {
            None | Some("any") => None,
            Some(name) => Some(parse_property(name).map_err(|why| anyhow!("{why:#}, or any"))?),
        };

        let choice = if self.faults.is_empty() {
            FaultChoice::default()
        } else {
            self.faults.join(",").parse().map_err(Error::msg)?
        };
        let (faults, background) =
            choose_faults(&choice, FaultKind::ALL.to_vec(), self.on.is_some())?;

        let program = self.program.as_deref().map(files::read_program).transpose()?;
        let engine = match &self.on {
            Some(command) => Some(run::process_engine(command, self.mapping.as_deref())?),
            None => None,
        };
        let program = program.or(engine.as_ref().map(ProcessEngine::source));

        let search = Search {
            switched,
            wanted,
            max_nodes: self.max_nodes,
            faults,
            aimed_at,
            has_store_workload: self.workload.is_some(),
        };
        Ok((Plan { search, background, program, engine }, seeds))
    }

    /// Formats the flags that select the nodes' program, or returns `None` for the built-in Raft.
    pub(super) fn program_flags(&self) -> Option<String> {
        let quoted_path = |file: &Path| quoted(&file.to_string_lossy()).to_string();
        let Some(command) = &self.on else {
            return Some(format!("--program {}", quoted_path(self.program.as_ref()?)));
        };

        let mut flags = format!("--on {}", quoted(command));
        if let Some(file) = &self.mapping {
            flags += &format!(" --mapping {}", quoted_path(file));
        }
        Some(flags)
    }

    /// Builds the command that repeats the run for `seed`.
    pub(super) fn replay_command(&self, seed: u64) -> String {
        let mut line = format!("kvorum swarm --seeds {seed}..{}", seed + 1);
        if let Some(program_flags) = self.program_flags() {
            line += &format!(" {program_flags}");
        }
        for rule in &self.rules {
            line += &format!(" --rule-off {rule}");
        }
        for rule in &self.aims {
            line += &format!(" --aim-at {rule}");
        }
        if let Some(property) = &self.property {
            line += &format!(" --property {property}");
        }
        if self.max_nodes != MAX_SWARM_NODES {
            line += &format!(" --most-nodes {}", self.max_nodes);
        }
        if let Some(workload) = &self.workload {
            line += &format!(" --workload {workload}");
        }
        if !self.faults.is_empty() {
            line += &format!(" --faults {}", quoted(&self.faults.join(",")));
        }
        line
    }
}

/// Applies the user's `--faults` to the defaults of a search in simulated time. Processes can't
/// handle the `ask` fault, so it's left out by default and is an error if the user lists it.
pub(crate) fn choose_faults(
    choice: &FaultChoice,
    mut defaults: Vec<FaultKind>,
    has_processes: bool,
) -> Result<(Vec<FaultKind>, BackgroundFaults)> {
    if has_processes {
        defaults.retain(|kind| *kind != FaultKind::Ask);
    }

    let (faults, background) = choice.for_trials(&defaults).map_err(Error::msg)?;
    if has_processes && faults.contains(&FaultKind::Ask) {
        bail!(
            "The `ask` fault deletes keys, which Maelstrom's protocol doesn't support. \
             Remove it from --faults."
        );
    }
    Ok((faults, background))
}

pub(crate) fn parse_property(name: &str) -> Result<Property> {
    let names = Property::ALL.iter().chain(&Property::OF_STORE).map(|property| property.name());
    Property::named(name).with_context(|| unknown_name_message("property", name, names))
}

fn unknown_name_message<'a>(
    what: &str,
    name: &str,
    known: impl Iterator<Item = &'a str>,
) -> String {
    let known: Vec<&str> = known.collect();
    format!("there is no {what} `{name}`; use one of {}", known.join(", "))
}

fn parse_rules(names: &[String]) -> Result<Vec<Rule>> {
    let parse_rule = |name: &String| {
        let known = Rule::TABLE.iter().map(|about| about.name);
        Rule::named(name).with_context(|| unknown_name_message("rule", name, known))
    };
    names.iter().map(parse_rule).collect()
}

/// Parses a nonempty range such as `0..1000`.
fn parse_seeds(seeds: &str) -> Option<Range<u64>> {
    let (first, end) = seeds.split_once("..")?;
    let (first, end) = (first.parse().ok()?, end.parse().ok()?);
    (first < end).then_some(first..end)
}
