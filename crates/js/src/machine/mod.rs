//! Runs a program's steps on a *machine*, which is a Boa context with the program loaded.
//!
//! `sandbox/` keeps the context deterministic, `node_api.rs` implements the `node` object, and
//! `memory/` copies a node's state in and out. `failure.rs` explains errors, and `tracing/` records
//! what a step did.

pub(crate) mod failure;
mod memory;
mod node_api;
pub(crate) mod sandbox;
pub(crate) mod tracing;

use std::rc::Rc;

use boa_engine::property::PropertyDescriptor;
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue, Source, js_string};
use kvorum_program::{
    Context, Effect, Evaluation, Event, Failure, ProgramValue, Site, StepOutput, StepTrace,
};

use self::failure::Limit;
use self::memory::{CachedMemory, Prototypes, SizeLimit, read_value, write};
use self::node_api::StepState;
use self::sandbox::freeze;
use self::tracing::{evaluations, steps};
use crate::analysis;
use crate::analysis::{InstrumentedSource, Outline, Probe};

/// How many memories a machine caches: more than a cluster has nodes.
const MAX_CACHED_MEMORIES: usize = 32;

/// The names of a program's event handlers.
const HANDLERS: [&str; 4] = ["start", "timer", "receive", "request"];

/// The input of one step.
pub(crate) struct Step<'a> {
    pub(crate) memory: Option<&'a ProgramValue>,
    pub(crate) context: &'a Context,
    pub(crate) event: &'a Event,
}

/// The execution limits of a machine.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    /// The instructions for the machine's whole life, and for one step plus the program's top-level
    /// code.
    pub(crate) machine: usize,
    pub(crate) step: usize,
    /// The loop iterations per function call.
    pub(crate) rounds: u64,
}

pub(crate) struct Machine {
    engine: Engine,
    text: Rc<str>,
    caches_lists: bool,
    /// The source positions of the probes in an instrumented program.
    probes: Rc<[Probe]>,
    /// The engine's own message for the last error.
    pub(crate) problem: String,
    /// The `node` object that is passed to the handlers.
    node: JsValue,
    prototypes: Rc<Prototypes>,
    /// A node's memory before its first step.
    pub(crate) first_memory: ProgramValue,
    /// The memories that recent steps have left, the newest last.
    memories: Vec<CachedMemory>,
    /// The maximum number of instructions per step.
    max_instructions: usize,
    /// The limit that has interrupted the engine, if any.
    stopped: Option<Limit>,
}

impl Machine {
    /// Evaluates the source, which creates the program's object.
    pub(crate) fn new(
        outline: &Outline,
        traced: Option<InstrumentedSource>,
        budget: Budget,
    ) -> Result<Self, Failure> {
        let text = &*outline.text;
        let unready = |error| failure::unready(&error);
        let (mut engine, node) = sandbox::new(budget.machine, budget.rounds).map_err(unready)?;
        if traced.is_some() {
            sandbox::register_probe(&mut engine).map_err(unready)?;
            evaluations::register(&mut engine).map_err(unready)?;
        }
        let source = Source::from_bytes(traced.as_ref().map_or(text, |traced| &traced.text));
        let object = engine
            .eval(source)
            .map_err(|error| failure::explain(&error, text, None, &mut engine))?;
        let object = object.as_object().ok_or_else(analysis::no_object)?;
        let program = if outline.is_class {
            object.get(js_string!("prototype"), &mut engine).map_err(unready)?.as_object()
        } else {
            Some(separate(&object, &mut engine).map_err(unready)?)
        };
        let program = program.ok_or_else(analysis::no_object)?;
        let prototypes = Rc::new(Prototypes::new(&engine, program.clone()));
        let constants = sandbox::constants(&mut engine, outline).map_err(unready)?;
        let outside = [program.into(), constants, engine.global_object().into()];
        freeze(outside, &mut engine).map_err(unready)?;
        engine.insert_data(Rc::clone(&prototypes));
        let object = if outline.is_class {
            object
                .construct(&[], None, &mut engine)
                .map_err(|error| failure::explain(&error, text, None, &mut engine))?
        } else {
            object
        };
        let (read, _) = read_value(&object.into(), &prototypes, SizeLimit::Memory, &mut engine);
        let first_memory = read.map_err(|error| failure::memory(&error, text))?;
        if let Some(name) = HANDLERS.iter().find(|name| first_memory.get(name).is_some()) {
            let why = format!("`{name}` must be a function: {name}(node) {{ … }}");
            return Err(analysis::at(None, why));
        }

        let probes: Rc<[Probe]> = traced.map(|traced| traced.probes).unwrap_or_default().into();
        engine.insert_data(Rc::clone(&probes));

        let used = budget.machine - engine.instructions_remaining();
        let max_instructions =
            budget.step.checked_sub(used).ok_or_else(|| Limit::Long.failure(None))?;
        Ok(Self {
            engine,
            text: Rc::clone(&outline.text),
            caches_lists: outline.caches_lists,
            probes,
            problem: String::new(),
            node,
            prototypes,
            first_memory,
            memories: Vec::new(),
            max_instructions,
            stopped: None,
        })
    }

    /// The instructions that are left; 0 if the machine can't go on.
    pub(crate) fn left(&self) -> usize {
        if self.stopped.is_some() { 0 } else { self.engine.instructions_remaining() }
    }

    /// The limit that stopped the machine, unless it was the recursion limit, which is cheap to
    /// reach.
    pub(crate) fn endless(&self) -> Option<Limit> {
        self.stopped.filter(|limit| *limit != Limit::Depth)
    }

    /// Takes the effects of the last step, even if it failed.
    pub(crate) fn take_effects(&mut self) -> Vec<Effect> {
        self.engine.remove_data::<StepState>().map(|state| state.effects).unwrap_or_default()
    }

    /// Takes the numbers of the probes that an instrumented program has passed since the last call.
    pub(crate) fn take_passed_probes(&mut self) -> Vec<usize> {
        sandbox::take_passed_probes(&mut self.engine)
    }

    pub(crate) fn run(&mut self, step: &Step) -> Result<StepOutput, Failure> {
        self.run_and(step, |_, _| ())
    }

    /// Runs a step, and first passes its memory object to `begin`.
    fn run_and(
        &mut self,
        step: &Step,
        begin: fn(&JsObject, &mut Engine),
    ) -> Result<StepOutput, Failure> {
        let before = step.memory.unwrap_or(&self.first_memory).clone();
        let (name, args) = self.call(step).map_err(|error| self.explain(&error))?;
        let handler = self.prototypes.program.get(js_string!(name), &mut self.engine);
        let Some(handler) = handler.map_err(|error| self.explain(&error))?.as_callable() else {
            return Ok(StepOutput { memory: before, effects: Vec::new(), failed: None });
        };
        let mut cached = self.memory(before).map_err(|error| self.explain(&error))?;
        begin(&cached.object, &mut self.engine);

        cached.lend_lists(&mut self.engine);
        let left = self.engine.instructions_remaining();
        let result = handler.call(&cached.object.clone().into(), &args, &mut self.engine);
        let result = result.map_err(|error| self.explain(&error));
        // Where an overlong step stops depends on the machine's remaining budget. So only an
        // instrumented machine, which is always fresh, reports the position.
        let used = left - self.engine.instructions_remaining();
        if self.probes.is_empty() && used >= self.max_instructions {
            self.stopped = Some(Limit::Long);
            return Err(Limit::Long.failure(None));
        }
        result?;

        let is_reusable = cached
            .read(&self.prototypes, self.caches_lists, &mut self.engine)
            .map_err(|error| failure::memory(&error, &self.text))?;
        let memory = cached.plain.clone();
        if is_reusable {
            if self.memories.len() == MAX_CACHED_MEMORIES {
                self.memories.remove(0);
            }
            self.memories.push(cached);
        }
        Ok(StepOutput { memory, effects: self.take_effects(), failed: None })
    }

    /// Runs a step of an instrumented program, and returns only its trace.
    pub(crate) fn follow(&mut self, step: &Step) -> Option<StepTrace> {
        self.run_and(step, steps::begin).ok()?;
        steps::end(&mut self.engine)
    }

    /// Runs a step of a program with these instrumented sites, and returns its evaluations up to
    /// its end or its error.
    pub(crate) fn evaluations(&mut self, step: &Step, sites: Vec<Site>) -> Vec<Evaluation> {
        evaluations::begin(sites, &mut self.engine);
        let _ = self.run(step);
        evaluations::end(&mut self.engine)
    }

    /// The name and the arguments of the handler for an event.
    fn call(&mut self, step: &Step) -> JsResult<(&'static str, Vec<JsValue>)> {
        let engine = &mut self.engine;
        let end = engine.instructions_remaining().saturating_sub(self.max_instructions);
        let mut state = StepState::new(step.context, end);
        let mut args = vec![self.node.clone()];
        let name = match step.event {
            Event::Start { saved } => {
                state.saved = Some(write(saved.as_ref().unwrap_or(&ProgramValue::Null), engine)?);
                "start"
            }
            Event::Timer { name } => {
                args.push(js_string!(&**name).into());
                "timer"
            }
            Event::Receive { from, message } => {
                args.push(js_string!(from.to_string()).into());
                args.push(write(message, engine)?);
                "receive"
            }
            Event::Request { id, wanted } => {
                args.push(node_api::number(*id));
                args.push(write(&node_api::operation(wanted), engine)?);
                "request"
            }
        };
        engine.insert_data(state);
        Ok((name, args))
    }

    /// The memory as an object: the cached one from the previous step, or a new one.
    fn memory(&mut self, plain: ProgramValue) -> JsResult<CachedMemory> {
        match self.memories.iter().rposition(|cached| cached.is_of(&plain)) {
            Some(place) => Ok(self.memories.remove(place)),
            None => CachedMemory::new(plain, &self.prototypes, &mut self.engine),
        }
    }

    fn explain(&mut self, error: &boa_engine::JsError) -> Failure {
        self.stopped = Limit::of(error, &self.engine);
        self.problem = match error.as_native() {
            Some(native) => native.message().to_owned(),
            None => error.to_string().lines().next().unwrap_or_default().to_owned(),
        };
        let probe = sandbox::last_probe(&self.engine).and_then(|note| self.probes.get(note));
        failure::explain(error, &self.text, probe, &mut self.engine)
    }
}

/// Moves the functions and accessors from `object` to a new object, so that only data remains in
/// `object`.
fn separate(object: &JsObject, engine: &mut Engine) -> JsResult<JsObject> {
    let program = JsObject::with_object_proto(engine.intrinsics());
    for key in object.own_property_keys(engine)? {
        let is_function =
            |property: &PropertyDescriptor| property.value().is_none_or(JsValue::is_callable);
        let property = object.borrow().properties().get(&key);
        let Some(property) = property.filter(is_function) else { continue };
        let hidden = PropertyDescriptor::builder().enumerable(false).configurable(false);
        let own = match (property.value(), property.get()) {
            (Some(function), _) => hidden.value(function.clone()).writable(false),
            (None, get) => hidden.maybe_get(get.cloned()).maybe_set(property.set().cloned()),
        };
        program.define_property_or_throw(key.clone(), own, engine)?;
        object.delete_property_or_throw(key, engine)?;
    }
    Ok(program)
}
