//! The message that starts a worker: its share of a search, and the program that the nodes run.

use std::fmt;

use kvorum_raft::NodeId;
use kvorum_search::{Background, Effort, Search, lab};
use kvorum_sim::program::Source;
use kvorum_sim::program::module::Part;

use crate::history::Program;
use crate::search::shard::{Shard, WorkerReport};

/// A worker's task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerTask {
    /// With [`Search::for_programs`](crate::swarm::Search::for_programs), a program faces the same
    /// trials as in `kvorum swarm --program`.
    pub shard: Shard,
    /// `None` for Kvorum's own Raft.
    pub program: Option<Program>,
}

impl WorkerTask {
    /// Tries the seeds of its shard, and reports through `send`. Trials of programs are slow, so
    /// each one is reported.
    pub fn run(mut self, send: &mut dyn FnMut(&WorkerReport)) {
        let Some(program) = self.program else { return self.shard.run(send) };
        let background = match program.source.module() {
            Some(module) => limit_to_lab(&mut self.shard.search, module.part),
            None => Background::ALL,
        };
        self.shard.run_with(
            (&[program.into_action()], background),
            (0, Effort::FOR_PROGRAMS),
            send,
        );
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(text: &str) -> Option<Self> {
        let mut lines = text.splitn(3, '\n');
        let shard = Shard::parse(lines.next()?)?;
        let Some(nodes) = lines.next() else { return Some(Self { shard, program: None }) };
        let nodes = nodes.strip_prefix("program")?.split_whitespace();
        let nodes = nodes.map(|number| number.parse().ok().map(NodeId)).collect::<Option<_>>()?;
        Some(Self { shard, program: Some(Program { nodes, source: Source::new(lines.next()?) }) })
    }
}

/// Leaves a search only the faults that `kvorum test` causes for this part of a lab, and returns
/// their background.
fn limit_to_lab(search: &mut Search, part: Part) -> Background {
    search.most_nodes = search.most_nodes.min(lab::MAX_NODES);
    search.faults.retain(|kind| lab::faults(part).contains(kind));
    Background::ALL.only_with(&search.faults).without_duplicates()
}

/// The line of the shard. A line such as `program 1 3` and the text of the program may follow.
impl fmt::Display for WorkerTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shard.fmt(f)?;
        let Some(Program { nodes, source }) = &self.program else { return Ok(()) };
        f.write_str("\nprogram")?;
        nodes.iter().try_for_each(|node| write!(f, " {}", node.0))?;
        write!(f, "\n{}", source.text())
    }
}
