//! Programs: what a node runs instead of our Raft.
//!
//! A program handles one [`Event`] at a time, with its node's memory. It leaves a new memory behind, and [`Effect`]s: what
//! it asks of the world, in its order. The world does that (`cluster/machine/hosted.rs`), as it does for our own nodes.
//! `docs/reference/programs.md` has the rules as people who write programs see them.
//!
//! # Design
//!
//! A node's memory is [`Plain`] data, so that it can be copied, compared, shown and judged without the engine. What runs a
//! program is an [`Engine`]: a large part, which nobody needs who runs no program. So this package only says what an engine
//! must do, and whoever has one [installs](install) it. An engine may keep what makes it fast, but a step depends on nothing
//! but the source, the memory, the context and the event.

mod patch;
mod plain;
pub mod remote;

use std::fmt;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

pub use plain::Plain;

use crate::digest::Digest;
use crate::raft::NodeId;
use crate::store::{Command, Key, Value};
use crate::time::{Duration, RealTime, Time};

/// The text of a program. Its copies share it.
#[derive(Clone, PartialEq, Eq)]
pub struct Source {
    text: Arc<str>,
    digest: Digest,
}

impl Source {
    pub fn new(text: impl Into<Arc<str>>) -> Self {
        let text = text.into();
        let digest = Digest::of(text.as_bytes());
        Self { text, digest }
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    /// By which an engine knows a program that it has read before.
    pub fn digest(&self) -> Digest {
        self.digest
    }
}

/// Only its digest: a program has hundreds of lines.
impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Source({})", self.digest)
    }
}

/// What a program is told of its node in a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Context {
    pub id: NodeId,
    /// The other nodes of the cluster.
    pub peers: Vec<NodeId>,
    /// What the node's own clock shows.
    pub now: Time,
    /// The seed of what is random in this step.
    pub seed: u64,
}

/// What a program handles.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// The node has started, with what its disk has.
    Start { saved: Option<Plain> },
    /// The timer of this name has run out.
    Timer { name: Arc<str> },
    /// A message of another node has arrived.
    Receive { from: NodeId, message: Plain },
    /// A client asks for something. It may ask again under the same number if no answer comes.
    Request { id: u64, wanted: Wanted },
}

/// What a client asks for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wanted {
    Read(Key),
    Write(Command),
}

/// What a program asks of the world, and the line that did it, counted from 1.
#[derive(Clone, Debug, PartialEq)]
pub struct Effect {
    pub line: u32,
    pub does: Does,
}

/// What a program can ask for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Does {
    /// Sends a message to a node, also to itself.
    Send {
        to: NodeId,
        message: Plain,
    },
    /// Brings this to disk, in the place of what was saved before. What the node sends and answers after it leaves when the
    /// disk has it.
    Save(Plain),
    /// Sets the timer of this name, again if it runs.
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
    /// Sends a client on to a node; `None` if it knows none.
    Redirect {
        id: u64,
        to: Option<NodeId>,
    },
    /// Says something to whoever watches.
    Log(Arc<str>),
}

/// The result of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct Stepped {
    /// What the node remembers. A program that has failed leaves what it had before.
    pub memory: Plain,
    pub effects: Vec<Effect>,
    /// Why the program can't go on. What it asked for in this step is not done: `effects` has only what it
    /// has logged.
    pub failed: Option<Failure>,
}

impl Stepped {
    /// A step that has failed for this reason.
    pub fn failed(why: &str) -> Self {
        let failed = Some(Failure { place: None, why: why.into() });
        Self { memory: Plain::Null, effects: Vec::new(), failed }
    }
}

/// Why a program was stopped, or can't be started, in a sentence without a full stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The line and the column, counted from 1; `None` if it is about no single place.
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

/// Where a step did what: each time the line that did it, and then the lines that called it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Way {
    /// The fields of the memory that the step gave another value, with the last change of each.
    pub changes: Vec<(Arc<str>, Vec<u32>)>,
    /// The effects, in their order.
    pub effects: Vec<Vec<u32>>,
}

/// Runs programs.
pub trait Engine: Sync {
    /// Reads a program, and runs nothing of it but what makes a node's first memory.
    ///
    /// # Errors
    /// What is wrong with it.
    fn check(&self, source: &Source) -> Result<(), Failure>;

    /// One step of a node. `memory` is what the last step has left; `None` for a node that has just started.
    fn step(
        &self,
        source: &Source,
        memory: Option<&Plain>,
        context: &Context,
        event: &Event,
    ) -> Stepped;

    /// Runs a step once more, and notes its way. That takes much longer than the step; an engine that can't do it says
    /// nothing.
    fn follow(
        &self,
        _source: &Source,
        _memory: Option<&Plain>,
        _context: &Context,
        _event: &Event,
    ) -> Way {
        Way::default()
    }

    /// The real time that steps have taken since the last call, if the engine has a clock. It only decides how a page
    /// divides its work into pieces, never how a run plays.
    fn take_time(&self) -> RealTime {
        RealTime::ZERO
    }
}

static ENGINE: OnceLock<&'static dyn Engine> = OnceLock::new();

/// Gives programs an engine. The first one stays.
pub fn install(engine: &'static dyn Engine) {
    // Another one gives the same results.
    let _ = ENGINE.set(engine);
}

/// The engine, if there is one by now.
pub fn engine() -> Option<&'static dyn Engine> {
    ENGINE.get().copied()
}
