//! The interface between the simulator and custom programs, which replace a node's built-in Raft.
//!
//! A program handles one [`Event`] at a time. It receives the node's current state, called its
//! *memory*, and returns the updated memory along with a list of [`Effect`]s. The simulator then
//! carries out those effects in order (see `sim/src/cluster/machine/hosted.rs`). If you want to
//! write a program, read `docs/reference/programs.md`.
//!
//! Programs are executed by an [`Engine`], and that trait is the best place to start reading. It
//! lives in this separate crate so that engines can be compiled without the simulator.
//!
//! # Design
//!
//! A node's memory is stored as a plain [`ProgramValue`], so Kvorum can copy, compare, display, and
//! check it without involving the engine. An engine may keep a cache, but the result of a step must
//! depend only on the source, memory, context, and event. This lets checkers try out a step without
//! affecting the run.
//!
//! Engines are large and most runs don't need one, so this crate only defines the trait. The
//! application [installs](install) a default engine, which runs JavaScript. A compiled program
//! refers to its [`module`] by name, and a program that runs as a separate process [supplies its
//! own engine](Source::with_engine).
//!
//! The default engine is needed because scripts, links, and saved runs contain only a program's
//! text and can't specify an engine. In addition, [`install`] is part of the library's stable API.

mod evaluation;
pub mod layout;
pub mod module;
mod patch;
pub mod remote;
mod value;

use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::{Arc, OnceLock};

pub use evaluation::{Evaluation, Site, SiteKind};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use layout::Layout;
use module::{Listing, ModuleRef};
use serde::{Deserialize, Serialize};
pub use value::ProgramValue;

/// The source code of a program. Cheap to clone.
#[derive(Clone)]
pub struct Source(Arc<SourceData>);

struct SourceData {
    text: Arc<str>,
    digest: Digest,
    /// The bounds keep a run usable across threads and inside `catch_unwind`.
    engine: Option<Arc<dyn Engine + Send + RefUnwindSafe>>,
    module: Option<ModuleRef>,
    layout: OnceLock<Box<Layout>>,
}

impl Source {
    /// A program for the [installed](install) engine.
    pub fn new(text: impl Into<Arc<str>>) -> Self {
        let text = text.into();
        let (digest, layout) = (Digest::of(text.as_bytes()), OnceLock::new());
        let module = ModuleRef::parse(&text);
        Self(Arc::new(SourceData { text, digest, engine: None, module, layout }))
    }

    /// A program that `engine` runs. Scripts, links and recordings hold only the text, so they
    /// can't name an engine.
    pub fn with_engine(text: &str, engine: Arc<dyn Engine + Send + RefUnwindSafe>) -> Self {
        let (digest, layout) = (Digest::of(text.as_bytes()), OnceLock::new());
        Self(Arc::new(SourceData {
            text: text.into(),
            digest,
            engine: Some(engine),
            module: None,
            layout,
        }))
    }

    pub fn text(&self) -> &str {
        &self.0.text
    }

    /// The key under which an engine caches the parsed program.
    pub fn digest(&self) -> Digest {
        self.0.digest
    }

    /// Where the program keeps Raft's state. The first call runs the program to find out.
    pub fn layout(&self) -> &Layout {
        let find = || self.module().map_or_else(|| layout::discover(self), Layout::of_module);
        self.0.layout.get_or_init(|| Box::new(find()))
    }

    /// Calls `work`, and counts the lines of the program that run meanwhile
    /// ([`Engine::end_counting`]).
    pub fn count_lines<T>(&self, work: impl FnOnce() -> T) -> (T, Vec<LineCount>) {
        // The experiments that find the layout belong to no run.
        self.layout();
        if let Some(engine) = self.engine() {
            engine.begin_counting(self);
        }
        let result = work();
        (result, self.engine().map(|engine| engine.end_counting(self)).unwrap_or_default())
    }

    /// The expressions that a step evaluates ([`Engine::evaluations`]).
    pub fn evaluations(
        &self,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Vec<Evaluation> {
        self.engine()
            .map(|engine| engine.evaluations(self, memory, context, event))
            .unwrap_or_default()
    }

    /// Whether a copy of a run can go on. The processes of a program with its own engine can't be
    /// copied.
    pub fn can_be_copied(&self) -> bool {
        self.0.engine.is_none()
    }

    /// The program's own engine, or else the one that is installed for its kind.
    pub fn engine(&self) -> Option<&dyn Engine> {
        match &self.0.engine {
            Some(own) => Some(&**own),
            None if self.module().is_some() => module::engine(),
            None => engine(),
        }
    }
}

/// Sources are equal if their texts are.
impl PartialEq for Source {
    fn eq(&self, other: &Self) -> bool {
        self.0.text == other.0.text
    }
}

impl Eq for Source {}

/// Prints only the digest, because a program has hundreds of lines.
impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Source({})", self.digest())
    }
}

/// The node's identity, clock and random seed for one step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Context {
    pub id: NodeId,
    /// The other nodes of the cluster.
    pub peers: Vec<NodeId>,
    /// The time by the node's own clock.
    pub now: Time,
    /// The seed for this step's random numbers.
    pub seed: u64,
}

/// The input of a step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// The node has started; `saved` is the data on its disk.
    Start { saved: Option<ProgramValue> },
    /// The timer of this name has run out.
    Timer { name: Arc<str> },
    /// A message of another node has arrived.
    Receive { from: NodeId, message: ProgramValue },
    /// A client's request. The client may retry with the same `id` if it gets no answer.
    Request { id: u64, wanted: ClientOp },
}

/// The operation that a client requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientOp {
    Read(Key),
    Write(Command),
}

/// An effect of a step, with the source line (from 1) that caused it.
#[derive(Clone, Debug, PartialEq)]
pub struct Effect {
    pub line: u32,
    pub does: EffectKind,
}

/// The kinds of effects that a program can request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum EffectKind {
    /// Sends a message to a node, also to itself.
    Send {
        to: NodeId,
        message: ProgramValue,
    },
    /// Replaces the data on disk. Later messages and replies are held back until the write is
    /// durable.
    Save(ProgramValue),
    /// Starts the named timer, or restarts it if it is running.
    SetTimer {
        name: Arc<str>,
        after: Duration,
    },
    StopTimer {
        name: Arc<str>,
    },
    /// Answers a client with the value that the key had before; `None` for no such key.
    Reply {
        id: u64,
        before: Option<Value>,
    },
    /// Redirects a client; `to` is `None` if the program knows no node to name.
    Redirect {
        id: u64,
        to: Option<NodeId>,
    },
    /// Writes a line to the event log.
    Log(Arc<str>),
}

/// The result of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct StepOutput {
    /// The node's memory after the step. A failed step leaves it unchanged.
    pub memory: ProgramValue,
    pub effects: Vec<Effect>,
    /// The error that stopped the program. The step's effects are then discarded, except for log
    /// lines.
    pub failed: Option<Failure>,
}

impl StepOutput {
    /// A step that has failed for this reason.
    pub fn failed(why: &str) -> Self {
        let failed = Some(Failure { place: None, why: why.into() });
        Self { memory: ProgramValue::Null, effects: Vec::new(), failed }
    }
}

/// Why a program was stopped, or can't be started, in a sentence without a full stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The line and the column, counted from 1; `None` if the failure has no single location.
    pub place: Option<(u32, u32)>,
    pub why: Arc<str>,
}

/// `line 7: x is not defined`.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place {
            Some((line, _)) => write!(f, "line {line}: {}", self.why),
            None => f.write_str(&self.why),
        }
    }
}

impl std::error::Error for Failure {}

/// The call stacks of a step's changes and effects. Each stack is a list of line numbers, innermost
/// first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepTrace {
    /// The memory fields that the step changed, each with the stack of its last change. A nested
    /// field has dots in its name. A list that lost or replaced items is also listed with `.length`
    /// after its name.
    pub changes: Vec<(Arc<str>, Vec<u32>)>,
    /// The stack of each effect, in order.
    pub effects: Vec<Vec<u32>>,
}

/// How often a statement, a call or a branch in this line has run. A line can have several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LineCount {
    pub line: u32,
    pub count: u64,
}

/// The stack of a thread that calls an engine. In a debug build, the JavaScript parser needs more
/// than 8 MB for the 100 levels of brackets that a program may have. Unused stack costs only
/// address space.
pub const STACK_BYTES: usize = 32 << 20;

/// Runs programs.
pub trait Engine: Sync {
    /// Parses a program and runs only the code that initializes a node's memory.
    fn check(&self, source: &Source) -> Result<(), Failure>;

    /// Runs one step. `memory` is the result of the previous step, or `None` for a node that has
    /// just started.
    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput;

    /// Reruns a step and records its call stacks, which is much slower than the step. An engine
    /// that can't trace returns an empty result.
    fn follow(
        &self,
        _source: &Source,
        _memory: Option<&ProgramValue>,
        _context: &Context,
        _event: &Event,
    ) -> StepTrace {
        StepTrace::default()
    }

    /// Reruns a step, even one that fails, and lists the expressions that it evaluates. An engine
    /// that can't do that lists none.
    fn evaluations(
        &self,
        _source: &Source,
        _memory: Option<&ProgramValue>,
        _context: &Context,
        _event: &Event,
    ) -> Vec<Evaluation> {
        Vec::new()
    }

    /// Begins to count the lines that this thread's steps of a program run. Counting changes no
    /// step's result.
    fn begin_counting(&self, _source: &Source) {}

    /// Ends the counting, and returns all counts, in the same order each time. An engine that can't
    /// count returns none.
    fn end_counting(&self, _source: &Source) -> Vec<LineCount> {
        Vec::new()
    }

    /// The files of a source's module, if this engine has loaded it.
    fn listing(&self, _source: &Source) -> Option<Arc<Listing>> {
        None
    }

    /// The names and values of a module's own fields, where its memory has only Kvorum's view of
    /// them. May be empty.
    fn own_fields(&self, _source: &Source, _memory: &ProgramValue) -> Vec<(String, String)> {
        Vec::new()
    }

    /// The real time that steps have taken since the last call, if the engine has a clock. It only
    /// decides how a page divides its work into pieces, never how a run plays.
    fn take_time(&self) -> RealTime {
        RealTime::ZERO
    }
}

static ENGINE: OnceLock<&'static dyn Engine> = OnceLock::new();

/// Installs the default engine, which runs every program that has none of its own. Only the first
/// call has an effect.
pub fn install(engine: &'static dyn Engine) {
    // All engines give the same results, so a second one can be ignored.
    let _ = ENGINE.set(engine);
}

/// The installed engine, if any.
pub fn engine() -> Option<&'static dyn Engine> {
    ENGINE.get().copied()
}

/// The real time that the steps of all installed engines have taken since the last call
/// ([`Engine::take_time`]).
pub fn take_time() -> RealTime {
    [engine(), module::engine()].into_iter().flatten().map(Engine::take_time).sum()
}

/// Runs a step that belongs to no run. `None` if it fails, or unless the program is in JavaScript:
/// a process would remember the step, and a module's messages can't be made up.
pub fn try_step(
    source: &Source,
    memory: Option<&ProgramValue>,
    context: &Context,
    event: &Event,
) -> Option<StepOutput> {
    let engine = engine().filter(|_| source.0.engine.is_none() && source.module().is_none())?;
    let output = engine.step(source, memory, context, event);
    output.failed.is_none().then_some(output)
}
