//! Processes in simulated time. `docs/test-your-system/simulated-time.md` has the protocol.
//!
//! The simulated world hosts programs through an [`Engine`]. This one gives each event to a process and waits for its
//! `done`, so the world's network, disks, faults, judges, search and shrinking work as they do for JavaScript.
//!
//! # Design
//!
//! Only the command line can name a program ([`register`]). A run contains only a placeholder [`Source`], so no script,
//! link or recording can start a process.
//!
//! A node's memory is in its process; the world has only what the node reports. So a run can't be rewound to a
//! keyframe, and a thread plays one run at a time. That is enough for scripts, search and shrinking, which play each
//! run from its beginning. Each thread reuses its processes for the next run, if the program allows it.
//!
//! A process that exits is a finding of its run. Any other protocol violation ([`protocol_error`]) aborts the command.

mod clients;
mod determinism;
mod folder;
mod messages;
mod node;
mod process_io;
mod state;
mod trace;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{LazyLock, OnceLock};
use std::thread::{self, ThreadId};

use kvorum_determinism::time::Time;
use kvorum_js::JavaScript;
use kvorum_raft::NodeId;
use kvorum_sim::program::{
    Context, EffectKind, Engine, Event, Failure, ProgramValue, Source, StepOutput, StepTrace,
};
use kvorum_trace::{Dialect, Interpreter};

use self::clients::Clients;
use self::determinism::DeterminismCheck;
use self::node::{Node, SharedState, Step};
use crate::nodes::Program;
use crate::nodes::protocol::{explains_better, shortened};

pub use self::trace::trace;

/// How many of a process's last lines on stderr a protocol error quotes.
const QUOTED_LINES: usize = 20;

/// The placeholder for the registered program in a run.
static SOURCE: LazyLock<Source> = LazyLock::new(|| Source::new("// a process"));

static REGISTERED: OnceLock<RegisteredProgram> = OnceLock::new();
static PROTOCOL_ERROR: OnceLock<(ThreadId, String)> = OnceLock::new();

thread_local! {
    static CLUSTER: RefCell<Option<Cluster>> = const { RefCell::new(None) };
}

struct RegisteredProgram {
    program: Program,
    dialect: Dialect,
}

/// The processes of a thread.
struct Cluster {
    nodes: BTreeMap<NodeId, Node>,
    shared: SharedState,
}

/// Why a step has failed, in a sentence that follows the node's name.
enum StepError {
    Ended(String),
    Trouble(String),
}

/// Registers the program for this invocation of the CLI, and returns its placeholder for runs.
pub fn register(program: &Program, dialect: Dialect) -> Source {
    REGISTERED.get_or_init(|| RegisteredProgram { program: program.clone(), dialect });
    SOURCE.clone()
}

/// The first protocol error, if there was one. All later steps fail at once.
pub fn protocol_error() -> Option<&'static str> {
    PROTOCOL_ERROR.get().map(|(_, text)| text.as_str())
}

/// Whether the protocol error happened in a run of this thread.
pub fn has_caused_protocol_error() -> bool {
    PROTOCOL_ERROR.get().is_some_and(|(thread, _)| *thread == thread::current().id())
}

/// Records a protocol error, unless there already is one.
fn record_protocol_error(text: String) {
    PROTOCOL_ERROR.get_or_init(|| (thread::current().id(), text));
}

/// Ends the processes of this thread. Its next run starts new ones.
pub fn end_processes() {
    CLUSTER.with_borrow_mut(|cluster| cluster.iter_mut().for_each(|it| it.nodes.clear()));
}

/// Runs the program that the command line names, or else JavaScript.
pub struct CliEngine;

impl Engine for CliEngine {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        JavaScript.check(source)
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let Some(named) = REGISTERED.get() else {
            return JavaScript.step(source, memory, context, event);
        };
        if source.digest() != SOURCE.digest() {
            record_protocol_error("The command `program` does not work with `--on`.".into());
        }
        if protocol_error().is_some() {
            return StepOutput::failed("the command ends");
        }
        CLUSTER.with_borrow_mut(|cluster| {
            cluster.get_or_insert_with(|| Cluster::new(named)).step(named, memory, context, event)
        })
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        match REGISTERED.get() {
            Some(_) => StepTrace::default(),
            None => JavaScript.follow(source, memory, context, event),
        }
    }
}

impl Cluster {
    fn new(named: &RegisteredProgram) -> Self {
        let (clients, repeats) = (Clients::default(), DeterminismCheck::default());
        let interpreter = Interpreter::new(named.dialect.clone());
        Self { nodes: BTreeMap::new(), shared: SharedState { clients, interpreter, repeats } }
    }

    fn step(
        &mut self,
        named: &RegisteredProgram,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        // A new run begins.
        if matches!(event, Event::Start { .. }) && context.now == Time::ZERO {
            self.shared.clients = Clients::default();
            self.shared.interpreter = Interpreter::new(named.dialect.clone());
        }
        let before = memory.cloned().unwrap_or_default();
        let (shared, effects) = (&mut self.shared, Vec::new());
        let mut step =
            Step { context, shared, memory: before.clone(), effects, input: String::new() };
        let node = match self.nodes.entry(context.id) {
            Entry::Occupied(node) => Ok(node.into_mut()),
            Entry::Vacant(place) => Node::new().map(|node| place.insert(node)),
        };
        let result = node.and_then(|node| node.handle(&named.program, event, &mut step));
        let Step { memory, mut effects, input, .. } = step;
        let Err(stop) = result else { return StepOutput { memory, effects, failed: None } };
        effects.retain(|effect| matches!(effect.does, EffectKind::Log(_)));
        let printed = effects.iter().filter_map(|effect| match &effect.does {
            EffectKind::Log(words) if !words.trim().is_empty() => Some(excerpt(words)),
            _ => None,
        });
        let why = explain(stop, context.id, &input, &printed.collect::<Vec<_>>());
        StepOutput { memory: before, effects, ..StepOutput::failed(&why) }
    }
}

/// Describes why a step failed, with the process's stderr. Records a protocol error, which aborts the command.
fn explain(stop: StepError, node: NodeId, input: &str, printed: &[String]) -> String {
    let last = printed
        .iter()
        .reduce(|earlier, line| if explains_better(line, earlier) { line } else { earlier });
    match (stop, last) {
        (StepError::Ended(why), Some(last)) => format!("{why} after printing `{last}`"),
        (StepError::Ended(why), None) => why,
        (StepError::Trouble(why), _) => {
            let last = &printed[printed.len().saturating_sub(QUOTED_LINES)..];
            let input = (!input.is_empty()).then(|| format!("\n  input:  {}", excerpt(input)));
            let last = last.iter().map(|line| format!("\n  stderr: {line}"));
            let quoted: String = input.into_iter().chain(last).collect();
            record_protocol_error(format!("{node}: {why}{quoted}"));
            why
        }
    }
}

/// Shortens a line for an error message.
fn excerpt(line: &str) -> String {
    shortened(line, 200)
}
