//! Processes of any program from the command line: for a page, or for scripts.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::{Args, value_parser};
use kvorum_process::live::{Journal, Live};
use kvorum_process::maelstrom::{
    Cluster, Conventions, LatencyDistribution, MAX_PROCESS_NODES, MessageLog, NodeCommand, Options,
};
use kvorum_trace::format::System;
use kvorum_trace::{Dialect, TraceEventKind, format};

use super::{SaveTarget, run_scripts};
use crate::files;
use crate::output::note;

/// The delay of messages on the page: long enough to be seen, and short enough for usual election
/// timeouts.
const PAGE_LATENCY: Duration = Duration::from_millis(50);

/// How a cluster of processes runs.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct ProcessArgs {
    /// The number of nodes in the cluster
    ///
    /// The default is 5, or 3 for etcd.
    #[arg(long, value_parser = read_nodes)]
    pub(crate) nodes: Option<u32>,
    /// Run this many nodes and number them from n0, as Maelstrom does
    ///
    /// With this option, your program runs in real time unless you pass a folder that contains Go
    /// code.
    #[arg(
        long,
        value_name = "NODES",
        conflicts_with = "nodes",
        value_parser = value_parser!(u32).range(1..=i64::from(MAX_PROCESS_NODES))
    )]
    pub(crate) node_count: Option<u32>,
    /// Delay each message by this many milliseconds
    ///
    /// The default is 50 when the cluster is shown in the app. Otherwise, it's 10 for
    /// fault-injection runs and 0 for scripts.
    #[arg(long, value_name = "MS", value_parser = value_parser!(u64).range(..=10_000))]
    pub(crate) latency: Option<u64>,
    /// How long a client waits for your program to respond, in milliseconds
    ///
    /// The default is 5000.
    #[arg(long, value_name = "MS", value_parser = value_parser!(u64).range(1..=600_000))]
    pub(crate) patience: Option<u64>,
    /// Use this file to map your program's message and field names to the ones in Raft
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: Option<PathBuf>,
    #[arg(skip)]
    pub(crate) distribution: LatencyDistribution,
    #[arg(skip)]
    pub(crate) conventions: Conventions,
    #[arg(skip)]
    pub(crate) message_log: MessageLog,
}

/// Parses a number of nodes, or Maelstrom's list of their names.
fn read_nodes(text: &str) -> Result<u32> {
    let name =
        |(number, name): (u32, &str)| (name.trim() == format!("n{number}")).then_some(number);
    let listed = || (1..).zip(text.split(',')).map(name).collect::<Option<Vec<_>>>()?.pop();
    let count = text.parse().ok().or_else(listed);
    count.filter(|count| (1..=MAX_PROCESS_NODES).contains(count)).with_context(|| {
        format!(
            "expected a number from 1 to {MAX_PROCESS_NODES}, or a list of consecutive node names \
             starting at n1, such as n1,n2,n3"
        )
    })
}

impl ProcessArgs {
    /// Whether any of these flags was given.
    pub(crate) fn is_given(&self) -> bool {
        self.count().is_some() || self.latency.or(self.patience).is_some() || self.mapping.is_some()
    }

    /// The number of nodes, from either flag.
    pub(crate) fn count(&self) -> Option<u32> {
        self.nodes.or(self.node_count)
    }

    pub(crate) fn options(&self, program: &NodeCommand, data: &Path) -> Result<Options> {
        let usual = Options::new(program.clone(), std::path::absolute(data)?);
        Ok(Options {
            nodes: self.count().unwrap_or(usual.nodes),
            has_n0: self.node_count.is_some(),
            distribution: self.distribution,
            conventions: self.conventions,
            message_log: self.message_log,
            latency: self.latency.map_or(usual.latency, Duration::from_millis),
            patience: self.patience.map_or(usual.patience, Duration::from_millis),
            dialect: dialect(self.mapping.as_deref())?,
            ..usual
        })
    }
}

/// The dialect from the `--mapping` file, or the default one.
pub(crate) fn dialect(mapping: Option<&Path>) -> Result<Dialect> {
    let Some(file) = mapping else { return Ok(Dialect::default()) };
    files::parse(file, Dialect::read)
}

/// Starts the cluster for a page.
pub(crate) async fn started(
    program: &NodeCommand,
    setup: &ProcessArgs,
    data: &Path,
) -> Result<Arc<Cluster>> {
    let mut options = setup.options(program, data)?;
    options.latency = setup.latency.map_or(PAGE_LATENCY, Duration::from_millis);
    let cluster = Cluster::start(options).await?;
    if let Some(note) = cluster.options().names().note() {
        note!("{note}");
    }
    tokio::spawn(print_problems(Arc::clone(cluster.journal())));
    Ok(cluster)
}

/// Prints the processes' protocol violations and exits to stderr, forever.
async fn print_problems(journal: Arc<Journal>) {
    let mut offset = 0;
    loop {
        let text = journal.read_from(&mut offset);
        let lines =
            text.lines().filter(|line| line.contains("\"problem\"") || line.contains("\"ended\""));
        for event in lines.filter_map(|line| format::read(line).ok()).flatten() {
            match event.what {
                TraceEventKind::Problem { node, sentence } => {
                    note!("n{node}: {sentence}")
                }
                TraceEventKind::Ended { node, said } => {
                    note!("n{node} exited: {said}.")
                }
                _ => {}
            }
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// `run --on PROGRAM`.
pub(crate) async fn run(
    command: &str,
    setup: &ProcessArgs,
    files: &[PathBuf],
    save: SaveTarget<'_>,
) -> Result<ExitCode> {
    let program = NodeCommand::parse(command)?;
    let start = async |data: PathBuf, nodes: Option<u32>| {
        let setup = ProcessArgs { nodes: nodes.or(setup.nodes), ..setup.clone() };
        Cluster::start(setup.options(&program, &data)?).await
    };
    run_scripts(files, save, System::Program, &std::env::temp_dir(), start).await
}
