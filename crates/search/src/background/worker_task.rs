//! The message that starts a worker. It contains the worker's share of a search and the program
//! that the nodes run.

use std::fmt;

use kvorum_playground::history::Program;
use kvorum_raft::NodeId;
use kvorum_sim::program::Source;
use kvorum_sim::program::module::Part;

use crate::background::shard::{Shard, ShardOptions, WorkerReport};
use crate::faults::{BackgroundFaults, lab};
use crate::shrink::Effort;
use crate::trial::Search;

/// Everything that a worker needs to do its part of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerTask {
    /// If the shard's search comes from [`crate::Search::for_programs`], the program faces
    /// the same trials as it does in `kvorum swarm --program`.
    pub shard: Shard,
    /// The program to test, or `None` for the built-in Raft.
    pub program: Option<Program>,
}

impl WorkerTask {
    /// Searches the task's shard for a counterexample, passing each report to `send`.
    pub fn run(mut self, send: &mut dyn FnMut(&WorkerReport)) {
        let Some(program) = self.program else { return self.shard.run(send) };

        let background = match program.source.module() {
            Some(module) => limit_to_lab(&mut self.shard.search, module.part),
            None => BackgroundFaults::ALL,
        };
        let options = ShardOptions {
            setup: &[program.into_action()],
            background,
            // Programs run slowly, so report after every trial.
            events_per_report: 0,
            shrink_effort: Effort::FOR_PROGRAMS,
        };
        self.shard.run_with(&options, send);
    }

    /// Parses the output of [`Display`](fmt::Display): a line with the shard, optionally followed
    /// by a line such as `program 1 3` that lists the program's nodes, and then its source code.
    pub fn parse(text: &str) -> Option<Self> {
        let mut sections = text.splitn(3, '\n');
        let shard = Shard::parse(sections.next()?)?;
        let Some(program_line) = sections.next() else {
            return Some(Self { shard, program: None });
        };

        let node_ids = program_line.strip_prefix("program")?.split_whitespace();
        let nodes = node_ids.map(|id| id.parse().ok().map(NodeId)).collect::<Option<_>>()?;
        let source = Source::new(sections.next()?);
        Some(Self { shard, program: Some(Program { nodes, source }) })
    }
}

/// Restricts a search to the cluster sizes and faults that `kvorum test` uses for this part of a
/// lab. Returns the background faults that go with them.
fn limit_to_lab(search: &mut Search, part: Part) -> BackgroundFaults {
    search.max_nodes = search.max_nodes.min(lab::MAX_NODES);
    search.faults.retain(|kind| lab::faults_for_part(part).contains(kind));

    // The lab's network never duplicates messages.
    BackgroundFaults::ALL.limit_kills_and_pauses_to(&search.faults).without_duplicates()
}

impl fmt::Display for WorkerTask {
    /// Writes the shard on one line. If there's a program, it's followed by a line such as
    /// `program 1 3` that lists the program's nodes, and then by its source code.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shard.fmt(f)?;
        let Some(Program { nodes, source }) = &self.program else { return Ok(()) };

        f.write_str("\nprogram")?;
        for node in nodes {
            write!(f, " {}", node.0)?;
        }
        write!(f, "\n{}", source.text())
    }
}
