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
use boa_engine::{Context as Engine, JsError, JsObject, JsResult, JsValue, Source, js_string};
use kvorum_program::{
    Context, Effect, Evaluation, Event, Failure, ProgramValue, Site, StepOutput, StepTrace,
};

use self::failure::Limit;
use self::memory::{CachedMemory, Prototypes, SizeLimit, read_value, write};
use self::node_api::StepState;
use self::sandbox::freeze;
use self::tracing::{evaluations, steps};
use crate::analysis;
use crate::analysis::{AnalyzedProgram, InstrumentedSource, Probe};

/// How many memories a machine caches. This is more than the number of nodes in a cluster.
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
    /// The instruction limit for the machine's whole life.
    pub(crate) machine_instructions: usize,
    /// The instruction limit for one step, including the program's top-level code.
    pub(crate) step_instructions: usize,
    /// The limit on loop iterations in each function call.
    pub(crate) loop_iterations: u64,
}

/// A Boa context with a program loaded into it.
pub(crate) struct Machine {
    engine: Engine,
    text: Rc<str>,
    caches_lists: bool,
    /// The source positions of the probes in an instrumented program.
    probes: Rc<[Probe]>,
    /// Boa's own message for the last error, before we reworded it.
    pub(crate) last_error_message: String,
    /// The `node` object that is passed to the handlers.
    node: JsValue,
    prototypes: Rc<Prototypes>,
    /// A node's memory before its first step.
    pub(crate) initial_memory: ProgramValue,
    /// The memories that recent steps produced, with the newest last.
    cached_memories: Vec<CachedMemory>,
    /// A step's instruction limit, after subtracting what it took to load the program.
    max_step_instructions: usize,
    /// The limit that has interrupted the engine, if any.
    exceeded_limit: Option<Limit>,
}

impl Machine {
    /// Loads a program into a new sandbox. If `instrumented` is given, it runs in place of the
    /// analyzed source.
    pub(crate) fn new(
        analyzed: &AnalyzedProgram,
        instrumented: Option<InstrumentedSource>,
        budget: Budget,
    ) -> Result<Self, Failure> {
        let setup_failed = |error| failure::setup_failed(&error);
        let (mut engine, node) = sandbox::new(budget.machine_instructions, budget.loop_iterations)
            .map_err(setup_failed)?;
        if instrumented.is_some() {
            sandbox::register_probe(&mut engine).map_err(setup_failed)?;
            evaluations::register(&mut engine).map_err(setup_failed)?;
        }

        let code = instrumented.as_ref().map_or(&*analyzed.text, |source| &source.text);
        let (prototypes, instance) = load_program(analyzed, code, &mut engine)?;
        let initial_memory = read_initial_memory(instance, &prototypes, analyzed, &mut engine)?;

        let probes = instrumented.map(|source| source.probes).unwrap_or_default();
        let probes: Rc<[Probe]> = probes.into();
        engine.insert_data(Rc::clone(&probes));

        // Loading counts toward every step, so a step has the same limit on every machine.
        let used_by_loading = budget.machine_instructions - engine.instructions_remaining();
        let Some(max_step_instructions) = budget.step_instructions.checked_sub(used_by_loading)
        else {
            return Err(Limit::Instructions.failure(None));
        };

        Ok(Self {
            engine,
            text: Rc::clone(&analyzed.text),
            caches_lists: analyzed.caches_lists,
            probes,
            last_error_message: String::new(),
            node,
            prototypes,
            initial_memory,
            cached_memories: Vec::new(),
            max_step_instructions,
            exceeded_limit: None,
        })
    }

    /// Returns how many more instructions the machine can run, which is 0 once it has hit a limit.
    pub(crate) fn instructions_left(&self) -> usize {
        if self.exceeded_limit.is_some() { 0 } else { self.engine.instructions_remaining() }
    }

    /// Returns the limit that stopped a runaway step. The call depth doesn't count, because a step
    /// that exceeds it is cheap to repeat.
    pub(crate) fn runaway_limit(&self) -> Option<Limit> {
        self.exceeded_limit.filter(|limit| *limit != Limit::CallDepth)
    }

    /// Takes the effects of the last step, even if it failed.
    pub(crate) fn take_effects(&mut self) -> Vec<Effect> {
        self.engine.remove_data::<StepState>().map(|state| state.effects).unwrap_or_default()
    }

    /// Takes the numbers of the probes that an instrumented program has passed since the last call.
    pub(crate) fn take_passed_probes(&mut self) -> Vec<usize> {
        sandbox::take_passed_probes(&mut self.engine)
    }

    /// Runs the handler for a step's event, and returns the node's new memory and effects.
    pub(crate) fn run(&mut self, step: &Step) -> Result<StepOutput, Failure> {
        self.run_with_hook(step, |_, _| ())
    }

    /// Runs a step, passing the node's memory object to `before_handler` first.
    fn run_with_hook(
        &mut self,
        step: &Step,
        before_handler: fn(&JsObject, &mut Engine),
    ) -> Result<StepOutput, Failure> {
        let old_memory = step.memory.unwrap_or(&self.initial_memory).clone();
        let (name, args) = self.begin_step(step).map_err(|error| self.record_error(&error))?;

        let handler = self.prototypes.program.get(js_string!(name), &mut self.engine);
        let handler = handler.map_err(|error| self.record_error(&error))?;
        let Some(handler) = handler.as_callable() else {
            // Handlers are optional, so ignore the event.
            return Ok(StepOutput { memory: old_memory, effects: Vec::new(), failed: None });
        };

        let mut cached = self.take_memory(old_memory).map_err(|error| self.record_error(&error))?;
        before_handler(&cached.object, &mut self.engine);
        cached.lend_cache(&mut self.engine);
        self.call_handler(&handler, &cached.object, &args)?;

        let is_reusable = cached
            .read(&self.prototypes, self.caches_lists, &mut self.engine)
            .map_err(|error| failure::invalid_memory(&error, &self.text))?;
        let memory = cached.plain.clone();
        if is_reusable {
            if self.cached_memories.len() == MAX_CACHED_MEMORIES {
                self.cached_memories.remove(0);
            }
            self.cached_memories.push(cached);
        }
        Ok(StepOutput { memory, effects: self.take_effects(), failed: None })
    }

    /// Calls a handler with `memory` as `this`, and enforces the step's instruction limit.
    fn call_handler(
        &mut self,
        handler: &JsObject,
        memory: &JsObject,
        args: &[JsValue],
    ) -> Result<(), Failure> {
        let instructions_before = self.engine.instructions_remaining();
        let result = handler.call(&memory.clone().into(), args, &mut self.engine);
        let result = result.map_err(|error| self.record_error(&error));

        // Where a runaway step stops depends on how many instructions the machine had left. For
        // that reason, only a machine with probes, which is always fresh, reports the position.
        let used = instructions_before - self.engine.instructions_remaining();
        if self.probes.is_empty() && used >= self.max_step_instructions {
            self.exceeded_limit = Some(Limit::Instructions);
            return Err(Limit::Instructions.failure(None));
        }
        result.map(drop)
    }

    /// Runs a step of a program that has probes, and returns its trace, or `None` if it fails.
    pub(crate) fn trace_step(&mut self, step: &Step) -> Option<StepTrace> {
        self.run_with_hook(step, steps::begin).ok()?;
        steps::end(&mut self.engine)
    }

    /// Runs a step of a program that was instrumented at `sites`, and returns the expressions that
    /// it evaluated before it finished or failed.
    pub(crate) fn evaluations(&mut self, step: &Step, sites: Vec<Site>) -> Vec<Evaluation> {
        evaluations::begin(sites, &mut self.engine);
        let _ = self.run(step);
        evaluations::end(&mut self.engine)
    }

    /// Sets up the state behind the `node` object, and returns the name and arguments of the
    /// handler for the step's event.
    fn begin_step(&mut self, step: &Step) -> JsResult<(&'static str, Vec<JsValue>)> {
        let engine = &mut self.engine;
        let instruction_floor =
            engine.instructions_remaining().saturating_sub(self.max_step_instructions);
        let mut state = StepState::new(step.context, instruction_floor);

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
                args.push(node_api::js_integer(*id));
                args.push(write(&node_api::request_value(wanted), engine)?);
                "request"
            }
        };

        engine.insert_data(state);
        Ok((name, args))
    }

    /// Takes the JavaScript objects for a memory out of the cache, or builds them if it has none.
    fn take_memory(&mut self, memory: ProgramValue) -> JsResult<CachedMemory> {
        match self.cached_memories.iter().rposition(|cached| cached.represents(&memory)) {
            Some(index) => Ok(self.cached_memories.remove(index)),
            None => CachedMemory::new(memory, &self.prototypes, &mut self.engine),
        }
    }

    /// Remembers an error's message and the limit behind it, and explains it for the user.
    fn record_error(&mut self, error: &JsError) -> Failure {
        self.exceeded_limit = Limit::from_error(error, &self.engine);
        self.last_error_message = match error.as_native() {
            Some(native) => native.message().to_owned(),
            None => error.to_string().lines().next().unwrap_or_default().to_owned(),
        };

        let last_probe = sandbox::last_probe(&self.engine).and_then(|id| self.probes.get(id));
        failure::explain(error, &self.text, last_probe, &mut self.engine)
    }
}

/// Runs a program's top-level `code` and freezes everything that it defines. Returns the prototypes
/// and the object that holds a node's initial fields.
fn load_program(
    analyzed: &AnalyzedProgram,
    code: &str,
    engine: &mut Engine,
) -> Result<(Rc<Prototypes>, JsObject), Failure> {
    let setup_failed = |error| failure::setup_failed(&error);
    let value = engine
        .eval(Source::from_bytes(code))
        .map_err(|error| failure::explain(&error, &analyzed.text, None, engine))?;
    let definition = value.as_object().ok_or_else(analysis::no_object_failure)?;

    let methods = if analyzed.is_class {
        let prototype = definition.get(js_string!("prototype"), engine).map_err(setup_failed)?;
        prototype.as_object().ok_or_else(analysis::no_object_failure)?
    } else {
        extract_methods(&definition, engine).map_err(setup_failed)?
    };
    let prototypes = Rc::new(Prototypes::new(engine, methods.clone()));

    // Nodes share a machine, so a program must not be able to keep state outside its memory.
    let constants = sandbox::constants(engine, analyzed).map_err(setup_failed)?;
    let shared = [methods.into(), constants, engine.global_object().into()];
    freeze(shared, engine).map_err(setup_failed)?;
    engine.insert_data(Rc::clone(&prototypes));

    let instance = if analyzed.is_class {
        definition
            .construct(&[], None, engine)
            .map_err(|error| failure::explain(&error, &analyzed.text, None, engine))?
    } else {
        definition
    };
    Ok((prototypes, instance))
}

/// Reads a node's initial fields, and checks that none of them has the name of a handler.
fn read_initial_memory(
    instance: JsObject,
    prototypes: &Prototypes,
    analyzed: &AnalyzedProgram,
    engine: &mut Engine,
) -> Result<ProgramValue, Failure> {
    let (result, _size) = read_value(&instance.into(), prototypes, SizeLimit::Memory, engine);
    let memory = result.map_err(|error| failure::invalid_memory(&error, &analyzed.text))?;

    if let Some(name) = HANDLERS.iter().find(|name| memory.get(name).is_some()) {
        let message = format!("`{name}` must be a function: {name}(node) {{ … }}");
        return Err(analysis::failure_at(None, message));
    }
    Ok(memory)
}

/// Moves the functions and accessors from `object` to a new object, so that only data remains in
/// `object`.
fn extract_methods(object: &JsObject, engine: &mut Engine) -> JsResult<JsObject> {
    let methods = JsObject::with_object_proto(engine.intrinsics());
    for key in object.own_property_keys(engine)? {
        let Some(property) = object.borrow().properties().get(&key) else { continue };

        let hidden = PropertyDescriptor::builder().enumerable(false).configurable(false);
        let descriptor = match property.value() {
            Some(value) if value.is_callable() => hidden.value(value.clone()).writable(false),
            Some(_) => continue,
            None => hidden.maybe_get(property.get().cloned()).maybe_set(property.set().cloned()),
        };

        methods.define_property_or_throw(key.clone(), descriptor, engine)?;
        object.delete_property_or_throw(key, engine)?;
    }
    Ok(methods)
}
