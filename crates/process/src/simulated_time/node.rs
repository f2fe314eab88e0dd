//! One node: an event of the world becomes a line for its process, and the process's lines become
//! effects.

use anyhow::{Error, Result, anyhow, bail};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::program::{Context, Effect, EffectKind, Event, ProgramValue};
use kvorum_trace::Interpreter;
use serde::Deserialize;
use serde_json::Value;

use super::clients::Clients;
use super::determinism::DeterminismCheck;
use super::folder::Folder;
use super::messages::{pack, pack_answer, unpack, unpack_answer};
use super::process_io::ProcessIo;
use super::state::DoneMessage;
use super::{StepError, excerpt};
use crate::maelstrom::protocol::{self, Address, Message};
use crate::maelstrom::{NodeCommand, NodeNames};
use crate::system::interrupt;

/// The name of a node's one timer.
const TICK: &str = "tick";

/// The sender of `init` and `tick`, and the receiver of `done`.
pub(super) const KVORUM: &str = "c0";

/// A step keeps only this many of its last lines on stderr. The next limit applies to each line.
const MAX_STDERR_LINES: usize = 100;
const MAX_STDERR_CHARS: usize = 1_000;

/// The state that all nodes of a run share.
pub(super) struct SharedState {
    pub(super) clients: Clients,
    pub(super) interpreter: Interpreter,
    pub(super) determinism: DeterminismCheck,
}

pub(super) struct Node {
    /// Declared first, so that the process is killed before its folder is removed.
    process: Option<ProcessIo>,
    folder: Folder,
    /// Whether the process accepts another `init`.
    is_reusable: bool,
    life: Incarnation,
}

/// A node's state since its last `init`.
#[derive(Default)]
struct Incarnation {
    /// The digest of the folder at the start and of all input.
    input: Digest,
    /// The numbers of lines on stdin, stdout and stderr.
    read: u64,
    written: u32,
    printed: u32,
    /// The time of the next tick, and how far `timeout` actions have advanced the node's clock, in
    /// milliseconds.
    due: Option<u64>,
    ahead: u64,
    has_asked_for_ticks: bool,
}

/// A step in progress.
pub(super) struct Step<'a> {
    pub(super) context: &'a Context,
    pub(super) shared: &'a mut SharedState,
    pub(super) memory: ProgramValue,
    pub(super) effects: Vec<Effect>,
    /// The line that the process got.
    pub(super) input: String,
}

impl Step<'_> {
    fn names(&self) -> NodeNames {
        NodeNames::from_one(u32::try_from(self.context.peers.len() + 1).unwrap_or(u32::MAX))
    }
}

impl Node {
    pub(super) fn new() -> Result<Self, StepError> {
        let folder = Folder::new().map_err(fatal)?;
        Ok(Self { process: None, folder, is_reusable: false, life: Incarnation::default() })
    }

    /// Handles an event. On an error, the last effects hold the process's stderr.
    pub(super) fn handle(
        &mut self,
        program: &NodeCommand,
        event: &Event,
        step: &mut Step<'_>,
    ) -> Result<(), StepError> {
        let id = step.context.id;
        match event {
            Event::Start { saved } => match self.start(program, saved.as_ref(), step) {
                // Ctrl-C also ends a process that is so new that it has not left the terminal's
                // group.
                Err(_) if interrupt::is_requested() => self.start(program, saved.as_ref(), step),
                started => started,
            },
            Event::Timer { .. } => self.tick(step),
            Event::Request { id: request, wanted } => {
                match step.shared.clients.ask(id, *request, wanted).map_err(fatal)? {
                    Some((client, body)) => self.exchange(&client, &body.to_string(), step),
                    None => Ok(()),
                }
            }
            Event::Receive { from, message } => {
                if let Some((client, body)) = unpack_answer(message) {
                    let relay = |to| EffectKind::Send { to, message: message.clone() };
                    let does = step.shared.clients.answer(id, (client, &body), relay);
                    step.effects.extend(does.map_err(fatal)?.map(|kind| self.effect(kind)));
                    return Ok(());
                }
                let (src, body) = unpack(*from, message);
                self.exchange(&src, body, step)
            }
        }
    }

    fn start(
        &mut self,
        program: &NodeCommand,
        saved: Option<&ProgramValue>,
        step: &mut Step<'_>,
    ) -> Result<(), StepError> {
        self.process.take_if(|_| !self.is_reusable);
        self.folder.restore(saved).map_err(io_error("can't write to its data folder"))?;
        if self.process.is_none() {
            let process = ProcessIo::start(program, self.folder.path());
            self.process = Some(process.map_err(fatal)?);
        }
        self.life = Incarnation {
            input: saved.map(ProgramValue::digest).unwrap_or_default(),
            ..Incarnation::default()
        };
        let mut init = protocol::init(step.context.id.0, step.names());
        init["msg_id"] = 1.into();
        // 31 bits fit an integer in every language.
        init["seed"] = (step.context.seed >> 33).into();
        self.exchange(KVORUM, &init.to_string(), step).map_err(|error| match error {
            // An exit at a start without saved data is not caused by a fault, so it is no finding.
            StepError::Ended(why) if saved.is_none() => StepError::Fatal(why),
            error => error,
        })
    }

    fn tick(&mut self, step: &mut Step<'_>) -> Result<(), StepError> {
        let early = self.life.due.unwrap_or_default().saturating_sub(self.now(step.context));
        if early > 0 {
            // The action `timeout` fired the timer early. Advance the node's clock and set the
            // timer again, or the judges would blame the program for timing out too soon.
            self.life.ahead += early;
            step.effects.push(self.timer(step.context));
            return Ok(());
        }
        self.life.due = None;
        self.exchange(KVORUM, r#"{"type":"tick"}"#, step)
    }

    fn now(&self, context: &Context) -> u64 {
        context.now.as_millis().saturating_add(self.life.ahead)
    }

    fn timer(&self, context: &Context) -> Effect {
        let name = TICK.into();
        self.effect(match self.life.due {
            Some(due) => {
                let at = due.saturating_sub(self.life.ahead).saturating_mul(1_000);
                let after = Duration::from_micros(at.saturating_sub(context.now.as_micros()));
                EffectKind::SetTimer { name, after }
            }
            None => EffectKind::StopTimer { name },
        })
    }

    /// An effect, attributed to the last line of output.
    fn effect(&self, does: EffectKind) -> Effect {
        Effect { line: self.life.written, does }
    }

    /// Gives the process a message, and reads up to its `done`.
    fn exchange(&mut self, src: &str, body: &str, step: &mut Step<'_>) -> Result<(), StepError> {
        let (src, id, now) = (Value::from(src), step.context.id, self.now(step.context));
        self.life.read += 1;
        let number = self.life.read;
        step.input =
            format!(r#"{{"id":{number},"src":{src},"dest":"{id}","now":{now},"body":{body}}}"#);
        self.life.input = self.life.input.then(step.input.as_bytes());
        let mut process =
            self.process.take().ok_or(StepError::Fatal("its process isn't running.".into()))?;
        process.send_line(&step.input);
        let result = self.read_step(&mut process, step);
        let printed = process.take_printed();
        let skipped = printed.len().saturating_sub(MAX_STDERR_LINES);
        for (place, words) in printed.into_iter().enumerate() {
            self.life.printed += 1;
            let log = Effect {
                line: self.life.printed,
                does: EffectKind::Log(protocol::printable(&words, MAX_STDERR_CHARS).into()),
            };
            if place >= skipped {
                step.effects.push(log);
            }
        }
        result?;
        self.process = Some(process);
        // It is unknown whether the step saved or sent first. The program gets the benefit of the
        // doubt.
        let saved = self.folder.change().map_err(io_error("can't copy its data folder"))?;
        step.effects.splice(..0, saved.map(|files| self.effect(EffectKind::Save(files))));
        Ok(())
    }

    fn read_step(&mut self, process: &mut ProcessIo, step: &mut Step<'_>) -> Result<(), StepError> {
        let mut lines = Vec::new();
        loop {
            let number = self.life.written + 1;
            let before = |why| format!("before line {number} of its output, {why}");
            let line = process.line().map_err(|error| match error {
                StepError::Ended(why) => StepError::Ended(before(why)),
                StepError::Fatal(why) => StepError::Fatal(before(why)),
            })?;
            self.life.written = number;
            if line.trim().is_empty() {
                continue;
            }
            let wrong = |why| StepError::Fatal(format!("line {number} of its output {why:#}"));
            let message = Message::read(&line, step.context.id.0, step.names()).map_err(wrong)?;
            let quoted = |why| wrong(anyhow!("{why:#}.\n  output: {}", excerpt(&line)));
            let is_done = self.handle_output(&message, step).map_err(quoted)?;
            lines.push((number, line));
            if is_done {
                let determinism = &mut step.shared.determinism;
                return determinism.check(self.life.input, lines).map_err(fatal);
            }
        }
    }

    /// Handles an output message, and returns whether it ends the step. The error completes a
    /// sentence that begins with "line 3 of its output".
    fn handle_output(&mut self, message: &Message, step: &mut Step<'_>) -> Result<bool> {
        let id = step.context.id;
        let does = match message.to {
            Address::Node(to) => {
                let raft = step.shared.interpreter.understand(id.0, to, &message.body);
                let shows_log = step.memory.get("log").is_some();
                Some(EffectKind::Send {
                    to: NodeId(to),
                    message: pack(id, message, &raft, shows_log),
                })
            }
            Address::Client if message.dest == KVORUM => {
                return self.handle_own_output(&message.body, step);
            }
            Address::Client => {
                let relay = |to| EffectKind::Send { to, message: pack_answer(message) };
                step.shared.clients.answer(id, (&message.dest, &message.body), relay)?
            }
            Address::Service(_) => {
                bail!("is addressed to a service, but services aren't available in simulated time");
            }
        };
        step.effects.extend(does.map(|does| self.effect(does)));
        Ok(false)
    }

    /// Handles a message to Kvorum, and returns whether it ends the step.
    fn handle_own_output(&mut self, body: &Value, step: &mut Step<'_>) -> Result<bool> {
        match body["type"].as_str() {
            Some("init_ok") if body["ticks"] == true => {
                self.life.has_asked_for_ticks = true;
                self.is_reusable = body["reuse"] == true;
                Ok(false)
            }
            Some("init_ok") => {
                bail!(
                    "doesn't include `\"ticks\": true`, so the program runs only in real time \
                     (see docs/test-your-system/nodes.md#simulated-time for what to add)"
                )
            }
            Some("done") if self.life.has_asked_for_ticks => {
                let done = DoneMessage::deserialize(body)
                    .map_err(|why| anyhow!("can't be parsed ({why})"))?;
                if self.life.due != done.next_tick {
                    self.life.due = done.next_tick;
                    step.effects.push(self.timer(step.context));
                }
                step.memory = done.memory(&step.memory)?;
                Ok(true)
            }
            Some("done") => bail!("ends the first step without an `init_ok`"),
            _ => bail!("is addressed to {KVORUM} but is neither `init_ok` nor `done`"),
        }
    }
}

fn fatal(error: Error) -> StepError {
    StepError::Fatal(format!("{error:#}"))
}

fn io_error(what: &str) -> impl FnOnce(std::io::Error) -> StepError {
    move |error| StepError::Fatal(format!("{what}: {error}."))
}
