//! Implements [`Engine`] for Go programs, and keeps track of the loaded modules.
//!
//! Each step takes a machine in the node's current state from the cache, gives it one line of
//! input, and turns its outputs into the node's new memory and effects.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kvorum_determinism::digest::Digest;
use kvorum_program::module::{HIDDEN_FIELD, Listing, ModuleRef};
use kvorum_program::{
    Context, Engine, Event, Failure, LineCount, ProgramValue, Source, StepOutput, StepTrace,
};

use crate::cache::{Cache, RunningMachine};
use crate::crash::UNKNOWN_LINE;
use crate::input::InputLine;
use crate::journal::{self, Journal};
use crate::memory::Fields;
use crate::module::{Manifest, Module};
use crate::records::{StepReader, is_early_timer};
use crate::runtime::CompiledModule;
use crate::wasi::{Import, Output};
use crate::{crash, input, json, trace};

/// Each saved edit to a lab produces a new module, but earlier branches still need the old ones.
const MAX_LOADED_MODULES: usize = 16;

const NOT_LOADED: &str = "its Go module isn't loaded";
const OUT_OF_MEMORY: &str = "there isn't enough memory to run it";

/// Runs the programs whose modules were given to [`load`].
pub struct Go;

/// Everything that's needed to run a module.
pub(crate) struct LoadedModule {
    pub(crate) digest: Digest,
    pub(crate) manifest: Manifest,
    pub(crate) imports: Arc<[Import]>,
    pub(crate) globals: Vec<String>,
    pub(crate) compiled: Box<dyn CompiledModule>,
}

/// The loaded modules, oldest first.
static LOADED: Mutex<Vec<Arc<LoadedModule>>> = Mutex::new(Vec::new());

thread_local! {
    static CACHE: RefCell<Cache> = RefCell::default();
    /// How many nodes have reached each line, or `None` if lines aren't being counted.
    static LINE_COUNTS: RefCell<Option<BTreeMap<u32, u64>>> = const { RefCell::new(None) };
}

/// Makes a module available to all threads, and unloads the oldest one if there are too many.
/// `compiled` must be built from the module's [code](Module::code).
pub fn load(module: &Module, compiled: Box<dyn CompiledModule>) {
    let digest = module.module_ref().digest;
    let new_module = Arc::new(LoadedModule {
        digest,
        manifest: module.manifest.clone(),
        imports: Arc::clone(&module.imports),
        globals: module.metered.globals.clone(),
        compiled,
    });

    let mut modules = loaded_modules();
    modules.retain(|loaded| loaded.digest != digest);
    modules.push(new_module);
    if modules.len() > MAX_LOADED_MODULES {
        modules.remove(0);
    }
}

fn loaded_modules() -> MutexGuard<'static, Vec<Arc<LoadedModule>>> {
    LOADED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Looks up the module that `source` refers to.
fn find_loaded(source: &Source) -> Option<(ModuleRef, Arc<LoadedModule>)> {
    let module = source.module()?;
    let loaded = loaded_modules().iter().find(|loaded| loaded.digest == module.digest).cloned()?;
    Some((module, loaded))
}

/// The input for a step, along with a machine that's ready to receive it.
struct PreparedStep {
    module: ModuleRef,
    loaded: Arc<LoadedModule>,
    hidden: Fields,
    input: String,
    running: RunningMachine,
}

impl PreparedStep {
    /// Encodes the event and takes a machine in the node's current state out of the cache.
    fn new(
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
        is_traced: bool,
    ) -> Result<Self, &'static str> {
        let (module, loaded) = find_loaded(source).ok_or(NOT_LOADED)?;
        let hidden = Fields::of(memory.and_then(|memory| memory.get(HIDDEN_FIELD)));

        let is_hurried = is_early_timer(&hidden, context, event);
        let mode = match (is_hurried, is_traced) {
            (false, false) => "-",
            (false, true) => "t",
            (true, false) => "h",
            (true, true) => "ht",
        };
        let input = input::encode(module, context, event, mode);

        let journal = Journal::new(module.digest, &hidden);
        let running = CACHE.with_borrow_mut(|cache| cache.take(&loaded, journal, &input));
        let running = running.ok_or(OUT_OF_MEMORY)?;
        Ok(Self { module, loaded, hidden, input, running })
    }
}

/// Asks the harness for a node's `fields` or `goroutines` (`harness/node/inspect.go`). The question
/// isn't part of the node's journal, so the machine isn't returned to the cache afterward.
fn inspect(source: &Source, memory: &ProgramValue, subject: &str) -> Option<ProgramValue> {
    let (module, loaded) = find_loaded(source)?;
    let hidden = Fields::of(memory.get(HIDDEN_FIELD));
    let journal = Journal::new(module.digest, &hidden);
    let (last_input, _) = journal.inputs().last()?;
    let input = format!("{} - inspect {subject}", InputLine::parse(last_input).now.as_micros());

    let mut machine = CACHE.with_borrow_mut(|cache| cache.take(&loaded, journal, &input))?.machine;
    // A trap doesn't matter, because the harness responds before running anything that could trap.
    let _ = machine.step(&input);

    machine.system.outputs.items.iter().find_map(|output| {
        let Output::Record { bytes, .. } = output else { return None };
        match json::parse(bytes)?.as_list()? {
            [kind, response] if kind.as_str() == Some("inspected") => Some(response.clone()),
            _ => None,
        }
    })
}

/// Describes where a node's goroutines are waiting, such as `raft.go:55 (sleep)`. Returns `None` if
/// none of them is in the student's code.
pub fn describe_waiting_goroutines(source: &Source, memory: &ProgramValue) -> Option<String> {
    let stacks = inspect(source, memory, "goroutines")?;
    let (_, loaded) = find_loaded(source)?;
    let places = crash::waiting_places(&loaded.manifest, stacks.as_str()?);
    if places.is_empty() { None } else { Some(places) }
}

/// Adds one to the count of each line, if lines are being counted.
fn count_lines(lines: &[u32]) {
    LINE_COUNTS.with_borrow_mut(|counts| {
        let Some(counts) = counts else { return };
        for line in lines {
            *counts.entry(*line).or_default() += 1;
        }
    });
}

impl Engine for Go {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        match find_loaded(source) {
            Some(_) => Ok(()),
            None => Err(crash::failure(UNKNOWN_LINE, NOT_LOADED)),
        }
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let PreparedStep { module, loaded, mut hidden, input, mut running } =
            match PreparedStep::new(source, memory, context, event, false) {
                Ok(step) => step,
                Err(why) => return StepOutput::failed(why),
            };

        let result = running.machine.step(&input);
        let digest = Journal::new(module.digest, &hidden).digest().then(input.as_bytes());
        journal::append(&mut hidden, &input, digest);

        let system = &mut running.machine.system;
        let mut reader = StepReader::new(module, &loaded.manifest, context, event, memory, hidden);
        for output in std::mem::take(&mut system.outputs.items) {
            reader.read(output);
        }
        count_lines(&reader.new_lines);
        if let Err(trap) = result {
            reader.fail(|| crash::explain(&loaded.manifest, &system.outputs, trap));
        }
        let output = reader.finish(system.clock.next_wake_up());

        // Keep the machine for the node's next step, unless the node has stopped.
        if output.failed.is_none() {
            CACHE.with_borrow_mut(|cache| cache.put(&loaded, digest, running));
        }
        output
    }

    /// Runs a step with tracing on. That leaves the machine in a different state than the real step
    /// would, so it isn't returned to the cache.
    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        let Ok(mut step) = PreparedStep::new(source, memory, context, event, true) else {
            return StepTrace::default();
        };

        // If the step traps, we still trace everything that it did until then.
        let _ = step.running.machine.step(&step.input);
        let outputs = std::mem::take(&mut step.running.machine.system.outputs.items);

        let manifest = &step.loaded.manifest;
        let reader = StepReader::new(step.module, manifest, context, event, memory, step.hidden);
        trace::from_outputs(manifest, event, reader, outputs)
    }

    fn begin_counting(&self, _: &Source) {
        LINE_COUNTS.set(Some(BTreeMap::new()));
    }

    /// Returns how many nodes reached each statement. A node reports a line only the first time it
    /// gets there, so these aren't execution counts.
    fn end_counting(&self, source: &Source) -> Vec<LineCount> {
        let counts = LINE_COUNTS.take().unwrap_or_default();
        let Some((_, loaded)) = find_loaded(source) else { return Vec::new() };

        let line_count =
            |line: &u32| LineCount { line: *line, count: counts.get(line).copied().unwrap_or(0) };
        loaded.manifest.statements.iter().map(line_count).collect()
    }

    fn own_fields(&self, source: &Source, memory: &ProgramValue) -> Vec<(String, String)> {
        let record = inspect(source, memory, "fields").unwrap_or_default();
        let fields = record.visible_fields().iter();
        fields.filter_map(|(name, text)| Some((name.to_string(), text.as_str()?.into()))).collect()
    }

    fn listing(&self, source: &Source) -> Option<Arc<Listing>> {
        find_loaded(source).map(|(_, loaded)| Arc::clone(&loaded.manifest.listing))
    }
}
