//! The flags of `kvorum test`. Those that Maelstrom also has, such as `--time-limit`, mean the same
//! here; most are in `maelstrom.rs`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Error, anyhow};
use clap::error::ContextKind;
use clap::{Args, Command};
use kvorum_lab::Lab;
use kvorum_process::fault_injection::{Workload, parse_duration};
use kvorum_search::{Fault, FaultChoice, MAX_SWARM_NODES};
use kvorum_sim::check::Property;
use kvorum_sim::program::module::Part;

use super::maelstrom::{MaelstromArgs, parse_count};
use crate::commands::swarm::parse_property;
use crate::files::lab::{self, parse_part};
use crate::files::output::inputs_of_command;
use crate::real_cluster::fault_injection::WorkloadParser;
use crate::real_cluster::nodes::ProcessArgs;

const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(60);

#[derive(Args)]
#[command(
    // As in Maelstrom, the last value of a repeated flag counts.
    args_override_self = true,
    mut_arg("nodes", |flag| flag.long_help(None).help("The number of nodes. In real time, the \
        default is 5, or 3 for etcd. In simulated time, this sets the maximum cluster size, from \
        3 to 7")),
    mut_arg("latency", |flag| flag.long_help(None).help("Delay each message by this many \
        milliseconds. The default is 10. Implies --real-time")),
    mut_arg("client_timeout", |flag| flag.long_help(None).help("How long a client waits for a \
        response, in milliseconds. The default is 5000. Implies --real-time"))
)]
pub(crate) struct TestArgs {
    /// What to test: a folder containing a Raft implementation in Go, a JavaScript file, a command
    /// that starts a program that speaks Maelstrom's protocol, or `etcd`
    #[arg(required_unless_present = "bin", value_name = "TARGET")]
    target: Vec<String>,
    /// How long to search for a failure, such as 20s or 5m. The default is 60s, unless you use
    /// --runs
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    time_limit: Option<Duration>,
    /// Stop after this many runs in simulated time. The search uses a single core so that it gives
    /// the same result on every machine
    #[arg(long, value_name = "COUNT", value_parser = parse_count)]
    pub(super) runs: Option<u32>,
    /// The random seed used to generate faults. The default is 0 in simulated time. In real time,
    /// Kvorum picks a new seed for each test
    #[arg(long)]
    pub(super) seed: Option<u64>,
    /// A comma-separated list of faults to inject, such as kill,partition. To exclude a fault,
    /// prefix it with `no-`, as in `no-pause`. Use `none` to turn off every fault you haven't
    /// listed. Use `no-kill` if your program isn't meant to survive a restart
    #[arg(long, value_name = "LIST")]
    faults: Vec<FaultChoice>,
    /// Test a Go lab up to and including this part (A, B, C, or D) in a single search. By default,
    /// Kvorum runs a separate search for each part you've started
    #[arg(long, value_name = "LETTER", value_parser = parse_part)]
    pub(super) part: Option<Part>,
    /// Search only for violations of this property. Requires simulated time
    #[arg(long, value_name = "NAME", value_parser = parse_property)]
    pub(super) property: Option<Property>,
    /// Fail the test at any step that Raft forbids, even if Kvorum had to guess the program's
    /// fields. Requires simulated time
    #[arg(long)]
    pub(super) strict: bool,
    /// The Maelstrom workload to run. Any workload other than lin-kv implies --real-time
    #[arg(long, short, value_enum, value_parser = WorkloadParser, default_value_t)]
    pub(super) workload: Workload,
    /// Run the program in real time, even if it supports simulated time
    #[arg(long)]
    real_time: bool,
    #[command(flatten)]
    pub(super) setup: ProcessArgs,
    /// Save the run to this file, even if the test passes. By default, a failing run is saved to a
    /// new file in the current folder, or in Kvorum's cache if you're testing a Go lab
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    /// Print the result as a JSON object instead of text
    #[arg(long)]
    pub(super) json: bool,
    /// Also write the result to this file as JUnit XML, with one test case per property. An
    /// existing file is replaced only if it's empty or holds an earlier JUnit report
    #[arg(long, value_name = "FILE")]
    pub(super) junit: Option<PathBuf>,
    #[command(flatten)]
    pub(super) maelstrom: MaelstromArgs,
}

impl TestArgs {
    /// The program and its arguments.
    pub(super) fn words(&self) -> Vec<String> {
        // Maelstrom treats a bare name as a file in the current folder.
        let is_bare = |file: &Path| file.is_file() && file.parent() == Some(Path::new(""));
        let to_command =
            |bin: &String| if is_bare(Path::new(bin)) { format!("./{bin}") } else { bin.clone() };
        let bin = self.maelstrom.bin.iter().map(to_command);
        bin.chain(self.target.iter().cloned()).collect()
    }

    /// The files that the test may read, which its output must not overwrite.
    pub(super) fn inputs(&self) -> Vec<PathBuf> {
        let words = self.words().into_iter().flat_map(|word| inputs_of_command(&word));
        let lab = self.lab().and_then(|folder| Lab::find(folder).ok());
        let lab_files = lab.iter().flat_map(Lab::source_paths);
        words.chain(lab_files).chain(self.setup.mapping.clone()).collect()
    }

    pub(super) fn target_name(&self) -> String {
        self.words().join(" ")
    }

    /// Returns the target if it's a folder of Go code or a compiled module.
    pub(super) fn lab(&self) -> Option<&Path> {
        if self.maelstrom.bin.is_some() {
            return None;
        }
        lab::lab_path(&self.target)
    }

    /// Returns the target if it's a JavaScript file for Kvorum's own engine. A file that starts
    /// with `#!` runs as a process instead.
    pub(super) fn javascript_file(&self) -> Option<&Path> {
        if self.maelstrom.bin.is_some() {
            return None;
        }

        let word = self.target.first()?;
        let file = Path::new(word);
        // `"node raft.js"` ends in `.js` too, but it's a command.
        let is_js_name =
            file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("js"))
                && (file.is_file() || !word.contains(' '));
        let has_shebang = || std::fs::read(file).is_ok_and(|bytes| bytes.starts_with(b"#!"));
        (is_js_name && !has_shebang()).then_some(file)
    }

    /// Returns an error if a lab or JavaScript file is followed by something that looks like a
    /// flag. Unknown flags are passed to the target, but these targets take no arguments.
    pub(super) fn misspelled_flag(&self) -> Option<Error> {
        let [first, word, ..] = &self.target[..] else { return None };
        let is_go = |path: &Path| path.is_file() || Lab::find(path).is_ok();
        let is_lab =
            self.maelstrom.bin.is_none() && lab::lab_path(&self.target[..1]).is_some_and(is_go);
        if !word.starts_with('-') {
            return None;
        }
        if !is_lab && self.javascript_file().is_none() {
            return None;
        }

        // Ask clap for a suggestion. The trailing dash makes the flag unknown, so that we get one
        // even if the name is spelled correctly, as in `-runs`.
        let name = word.trim_start_matches('-').split('=').next().unwrap_or_default();
        let parser = Self::augment_args(Command::new("test"));
        let error = parser.try_get_matches_from(["test", &format!("--{name}-")]).err();
        Some(match error.as_ref().and_then(|error| error.get(ContextKind::SuggestedArg)) {
            Some(suggestion) if suggestion.to_string() == *word => {
                anyhow!("Put `{word}` before {first}.")
            }
            Some(suggestion) => anyhow!("Unknown flag `{word}`. Did you mean `{suggestion}`?"),
            None if is_lab => anyhow!(
                "Unknown flag `{word}`. Run `kvorum test --help` to see the available flags."
            ),
            None => return None,
        })
    }

    /// The faults from `--faults`, or else the ones that Maelstrom's flags imply.
    pub(super) fn faults(&self) -> FaultChoice {
        let implied = if self.faults.is_empty() { self.maelstrom.faults() } else { None };
        let implied = implied.and_then(|list| list.parse().ok());
        self.faults.iter().cloned().chain(implied).collect()
    }

    /// The seed of a search's first thread.
    pub(super) fn first_seed(&self) -> u64 {
        self.seed.unwrap_or(0)
    }

    /// The value of `--time-limit`, or its default.
    pub(super) fn duration(&self) -> Duration {
        self.time_limit.unwrap_or(DEFAULT_TIME_LIMIT)
    }

    /// The time limit for a search. With `--runs`, there's no limit by default.
    pub(super) fn time_limit(&self) -> Option<Duration> {
        if self.runs.is_some() { self.time_limit } else { Some(self.duration()) }
    }

    /// The first flag that only works in real time, if any.
    pub(super) fn real_time_flag(&self) -> Option<&'static str> {
        let is_simulated_size = |nodes| (3..=MAX_SWARM_NODES).contains(&nodes);
        let maelstrom_flag =
            first_given(self.maelstrom.flags()).or(first_given(self.maelstrom.ignored_flags()));
        maelstrom_flag.or(first_given([
            (self.real_time, "--real-time"),
            (self.workload != Workload::LinKv, "--workload"),
            (self.setup.node_count.is_some() && self.lab().is_none(), "--node-count"),
            (
                !self.setup.node_count.is_none_or(is_simulated_size),
                "--node-count below 3 or above 7",
            ),
            (self.setup.latency.is_some(), "--latency"),
            (self.setup.client_timeout.is_some(), "--patience"),
            (!self.setup.nodes.is_none_or(is_simulated_size), "--nodes below 3 or above 7"),
            (self.faults().allows(Fault::Wipe, false), "--faults wipe"),
        ]))
    }

    /// The first flag that only works with processes, if any.
    pub(super) fn process_flag(&self) -> Option<&'static str> {
        self.real_time_flag().or(self.setup.mapping.as_ref().map(|_| "--mapping"))
    }

    /// The first flag that only works in simulated time, if any.
    pub(super) fn simulated_time_flag(&self) -> Option<&'static str> {
        first_given([
            (self.runs.is_some(), "--runs"),
            (self.property.is_some(), "--property"),
            (self.strict, "--strict"),
        ])
    }
}

/// Takes pairs of whether a flag was given and its name, and returns the first name that was given.
fn first_given<const N: usize>(flags: [(bool, &'static str); N]) -> Option<&'static str> {
    flags.into_iter().find(|(is_given, _)| *is_given).map(|(_, flag)| flag)
}
