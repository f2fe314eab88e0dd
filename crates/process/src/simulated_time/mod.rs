//! Processes in simulated time. `docs/test-your-system/nodes.md` has the protocol.
//!
//! The simulated world hosts programs through an [`Engine`]. [`ProcessEngine`] gives each event to
//! a process and waits for its `done`, so the world's network, disks, faults, judges, search and
//! shrinking work as they do for JavaScript.
//!
//! # Design
//!
//! Only the command line can name a program. A run reaches the engine through
//! [`ProcessEngine::source`], whose text is only a comment, so no script, link or recording can
//! start a process.
//!
//! A node's memory is in its process; the world has only what the node reports. So a run can't be
//! rewound to a keyframe, and an engine plays one run at a time. That is enough for scripts, search
//! and shrinking, which play each run from its beginning. An engine reuses its processes for the
//! next run, if the program allows it.
//!
//! A process that exits is a finding of its run. Any other protocol violation
//! ([`ProcessEngine::protocol_error`]) aborts the command.

mod clients;
mod determinism;
mod folder;
mod messages;
mod node;
mod probe;
mod process_io;
mod state;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex};

use kvorum_determinism::time::Time;
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::program::{
    Context, EffectKind, Engine, Event, Failure, ProgramValue, Source, StepOutput,
};
use kvorum_trace::simulated::{self, TracedProgram};
use kvorum_trace::{Dialect, Interpreter};

use self::clients::Clients;
use self::determinism::DeterminismCheck;
use self::node::{Node, SharedState, Step};
use crate::lock;
use crate::maelstrom::NodeCommand;
use crate::maelstrom::protocol::{explains_better, printable};

pub use self::probe::{TickSupport, probe};

/// How many of a process's last lines on stderr a protocol error quotes.
const QUOTED_LINES: usize = 20;

/// Runs a program as one process for each node. Dropping it ends the processes.
pub struct ProcessEngine {
    program: NodeCommand,
    dialect: Dialect,
    cluster: Mutex<Cluster>,
}

/// The processes of an engine.
struct Cluster {
    nodes: BTreeMap<NodeId, Node>,
    shared: SharedState,
    protocol_error: Option<String>,
}

/// Why a step has failed, in a sentence that follows the node's name.
enum StepError {
    Ended(String),
    /// Aborts the command.
    Fatal(String),
}

impl ProcessEngine {
    /// An engine without processes. Each one starts at its node's first step.
    pub fn new(program: NodeCommand, dialect: Dialect) -> Arc<Self> {
        let (clients, determinism) = (Clients::default(), DeterminismCheck::default());
        let shared =
            SharedState { clients, interpreter: Interpreter::new(dialect.clone()), determinism };
        let cluster = Cluster { nodes: BTreeMap::new(), shared, protocol_error: None };
        Arc::new(Self { program, dialect, cluster: Mutex::new(cluster) })
    }

    /// Another engine for the same program, to play a second run at the same time.
    pub fn fork(&self) -> Arc<Self> {
        Self::new(self.program.clone(), self.dialect.clone())
    }

    /// The source that makes a node run on this engine. Its text is part of a run's digest.
    pub fn source(self: &Arc<Self>) -> Source {
        Source::with_engine("// a process", Arc::<Self>::clone(self))
    }

    /// The first protocol error, if there was one. All later steps fail at once.
    pub fn protocol_error(&self) -> Option<String> {
        lock(&self.cluster).protocol_error.clone()
    }

    /// Ends the processes. The next run starts new ones.
    pub fn end_processes(&self) {
        lock(&self.cluster).nodes.clear();
    }
}

/// Plays a run of the engine's program up to `end`, and returns its trace.
pub fn trace(
    engine: &ProcessEngine,
    recording: &Recording,
    behavior: Behavior,
    end: Instant,
) -> String {
    let (title, dialect) = (engine.program.title().to_string(), engine.dialect.clone());
    let program = TracedProgram { title, dialect, body: messages::body, max_bytes: usize::MAX };
    simulated::trace(program, recording, behavior, end)
}

impl Engine for ProcessEngine {
    /// A program's mistakes show only when its process runs.
    fn check(&self, _: &Source) -> Result<(), Failure> {
        Ok(())
    }

    fn step(
        &self,
        _: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let cluster = &mut *lock(&self.cluster);
        if cluster.protocol_error.is_some() {
            return StepOutput::failed("Kvorum is stopping");
        }
        // A new run begins.
        if matches!(event, Event::Start { .. }) && context.now == Time::ZERO {
            cluster.shared.clients = Clients::default();
            cluster.shared.interpreter = Interpreter::new(self.dialect.clone());
        }
        let before = memory.cloned().unwrap_or_default();
        let (shared, effects) = (&mut cluster.shared, Vec::new());
        let mut step =
            Step { context, shared, memory: before.clone(), effects, input: String::new() };
        let node = match cluster.nodes.entry(context.id) {
            Entry::Occupied(node) => Ok(node.into_mut()),
            Entry::Vacant(place) => Node::new().map(|node| place.insert(node)),
        };
        let result = node.and_then(|node| node.handle(&self.program, event, &mut step));
        let Step { memory, mut effects, input, .. } = step;
        let Err(error) = result else { return StepOutput { memory, effects, failed: None } };
        effects.retain(|effect| matches!(effect.does, EffectKind::Log(_)));
        let printed = effects.iter().filter_map(|effect| match &effect.does {
            EffectKind::Log(words) if !words.trim().is_empty() => Some(excerpt(words)),
            _ => None,
        });
        let why = cluster.explain(error, context.id, &input, &printed.collect::<Vec<_>>());
        StepOutput { memory: before, effects, ..StepOutput::failed(&why) }
    }
}

impl Cluster {
    /// Describes why a step failed, with the process's stderr. Records a protocol error, which
    /// aborts the command.
    fn explain(
        &mut self,
        error: StepError,
        node: NodeId,
        input: &str,
        printed: &[String],
    ) -> String {
        let last = printed
            .iter()
            .reduce(|earlier, line| if explains_better(line, earlier) { line } else { earlier });
        match (error, last) {
            (StepError::Ended(why), Some(last)) => format!("{why} after printing `{last}`"),
            (StepError::Ended(why), None) => why,
            (StepError::Fatal(why), _) => {
                let last = &printed[printed.len().saturating_sub(QUOTED_LINES)..];
                let input = (!input.is_empty()).then(|| format!("\n  input:  {}", excerpt(input)));
                let last = last.iter().map(|line| format!("\n  stderr: {line}"));
                let quoted: String = input.into_iter().chain(last).collect();
                self.protocol_error = Some(format!("{node}: {why}{quoted}"));
                why
            }
        }
    }
}

/// Shortens a line for an error message.
fn excerpt(line: &str) -> String {
    printable(line, 200)
}
