//! The [`Engine`] for modules, and the list of those that are loaded.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kvorum_determinism::digest::Digest;
use kvorum_program::module::{HIDDEN, Listing, ModuleRef};
use kvorum_program::{
    Context, Engine, Event, Failure, LineCount, ProgramValue, Source, StepOutput, StepTrace,
};

use crate::cache::{Cache, RunningMachine};
use crate::input::InputLine;
use crate::journal::{self, Journal};
use crate::memory::Fields;
use crate::module::{Manifest, Module};
use crate::records::StepReader;
use crate::runtime::Compiled;
use crate::wasi::{Import, Output};
use crate::{crash, input, json, trace};

/// Each saved change of a lab makes a new module, and earlier branches need the old ones.
const MAX_LOADED: usize = 16;

const NOT_LOADED: &str = "its Go module isn't loaded";
const NO_INSTANCE: &str = "there is not enough memory to run it";

/// Runs the programs whose modules were given to [`load`].
pub struct Go;

pub(crate) struct LoadedModule {
    pub(crate) digest: Digest,
    pub(crate) manifest: Manifest,
    pub(crate) imports: Arc<[Import]>,
    pub(crate) globals: Vec<String>,
    pub(crate) compiled: Box<dyn Compiled>,
}

static LOADED: Mutex<Vec<Arc<LoadedModule>>> = Mutex::new(Vec::new());

thread_local! {
    static CACHE: RefCell<Cache> = RefCell::default();
    /// While lines are counted: how many nodes have reached each.
    static COUNTS: RefCell<Option<BTreeMap<u32, u64>>> = const { RefCell::new(None) };
}

/// Makes a module available to all threads. `compiled` is its [code](Module::code).
pub fn load(module: &Module, compiled: Box<dyn Compiled>) {
    let (digest, manifest) = (module.program().digest, module.manifest.clone());
    let (imports, globals) = (Arc::clone(&module.imports), module.metered.globals.clone());
    let mut all = all_loaded();
    all.retain(|loaded| loaded.digest != digest);
    all.push(Arc::new(LoadedModule { digest, manifest, imports, globals, compiled }));
    if all.len() > MAX_LOADED {
        all.remove(0);
    }
}

fn all_loaded() -> MutexGuard<'static, Vec<Arc<LoadedModule>>> {
    LOADED.lock().unwrap_or_else(PoisonError::into_inner)
}

fn loaded(source: &Source) -> Option<(ModuleRef, Arc<LoadedModule>)> {
    let module = source.module()?;
    Some((module, all_loaded().iter().find(|loaded| loaded.digest == module.digest).cloned()?))
}

/// A step that is ready to run.
struct PreparedStep {
    module: ModuleRef,
    loaded: Arc<LoadedModule>,
    hidden: Fields,
    line: String,
    running: RunningMachine,
}

impl PreparedStep {
    fn new(
        source: &Source,
        memory: Option<&ProgramValue>,
        (context, event): (&Context, &Event),
        is_traced: bool,
    ) -> Result<Self, &'static str> {
        let (module, loaded) = loaded(source).ok_or(NOT_LOADED)?;
        let hidden = Fields::of(memory.and_then(|memory| memory.get(HIDDEN)));
        let mode = match (StepReader::is_hurried(&hidden, context, event), is_traced) {
            (false, false) => "-",
            (false, true) => "t",
            (true, false) => "h",
            (true, true) => "ht",
        };
        let line = input::line(module, context, event, mode);
        let journal = Journal::new(module.digest, &hidden);
        let running = CACHE.with_borrow_mut(|cache| cache.take(&loaded, journal, &line));
        Ok(Self { module, running: running.ok_or(NO_INSTANCE)?, loaded, hidden, line })
    }
}

/// Asks the harness about a node (`harness/node/inspect.go`). That is no step of its run, so the
/// machine is dropped.
fn inspect(source: &Source, memory: &ProgramValue, subject: &str) -> Option<ProgramValue> {
    let (module, loaded) = loaded(source)?;
    let hidden = Fields::of(memory.get(HIDDEN));
    let journal = Journal::new(module.digest, &hidden);
    let now = InputLine::read(journal.inputs().last()?.0).now;
    let line = format!("{} - inspect {subject}", now.as_micros());
    let mut machine = CACHE.with_borrow_mut(|cache| cache.take(&loaded, journal, &line))?.machine;
    // The answer comes before anything that could trap.
    let _ = machine.step(&line, true);
    machine.system.outputs.all.iter().find_map(|output| {
        let Output::Record(_, text) = output else { return None };
        match json::parse(text)?.as_list()? {
            [kind, answer] if kind.as_str() == Some("inspected") => Some(answer.clone()),
            _ => None,
        }
    })
}

/// The lines in which the goroutines of a lab's node wait, in words.
pub fn waiting_places(source: &Source, memory: &ProgramValue) -> Option<String> {
    let stacks = inspect(source, memory, "goroutines")?;
    let places = crash::waiting_places(&loaded(source)?.1.manifest, stacks.as_str()?);
    Some(places).filter(|places| !places.is_empty())
}

impl Engine for Go {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        loaded(source).map(drop).ok_or_else(|| crash::failure(0, NOT_LOADED))
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let PreparedStep { module, loaded, mut hidden, line, mut running } =
            match PreparedStep::new(source, memory, (context, event), false) {
                Ok(step) => step,
                Err(why) => return StepOutput::failed(why),
            };
        let ended = running.machine.step(&line, true);
        let digest = Journal::new(module.digest, &hidden).digest().then(line.as_bytes());
        journal::append(&mut hidden, &line, digest);
        let system = &mut running.machine.system;
        let mut reader =
            StepReader::new(module, &loaded.manifest, (context, event), memory, hidden);
        for output in std::mem::take(&mut system.outputs.all) {
            reader.read(output);
        }
        COUNTS.with_borrow_mut(|counts| {
            let Some(counts) = counts else { return };
            for line in &reader.reached {
                *counts.entry(*line).or_default() += 1;
            }
        });
        if let Err(trap) = ended {
            reader.fail(|| crash::explain(&loaded.manifest, &system.outputs, trap));
        }
        let output = reader.finish(system.clock.wake());
        if output.failed.is_none() {
            CACHE.with_borrow_mut(|cache| cache.put(&loaded, digest, running));
        }
        output
    }

    /// A traced step leaves another state than the real one, so its machine is dropped.
    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        let Ok(mut step) = PreparedStep::new(source, memory, (context, event), true) else {
            return StepTrace::default();
        };
        // The outputs up to a trap are traced too.
        let _ = step.running.machine.step(&step.line, true);
        let outputs = std::mem::take(&mut step.running.machine.system.outputs.all);
        let manifest = &step.loaded.manifest;
        let reader = StepReader::new(step.module, manifest, (context, event), memory, step.hidden);
        trace::read(manifest, event, reader, outputs)
    }

    fn begin_counting(&self, _: &Source) {
        COUNTS.set(Some(BTreeMap::new()));
    }

    /// A node reports a line only when it first reaches it.
    fn end_counting(&self, source: &Source) -> Vec<LineCount> {
        let counts = COUNTS.take().unwrap_or_default();
        let count =
            |line: &u32| LineCount { line: *line, count: counts.get(line).copied().unwrap_or(0) };
        let all = loaded(source)
            .map(|(_, loaded)| loaded.manifest.statements.iter().map(count).collect());
        all.unwrap_or_default()
    }

    fn own_fields(&self, source: &Source, memory: &ProgramValue) -> Vec<(String, String)> {
        let fields = inspect(source, memory, "fields").unwrap_or_default();
        let fields = fields.visible_fields().iter();
        fields.filter_map(|(name, text)| Some((name.to_string(), text.as_str()?.into()))).collect()
    }

    fn listing(&self, source: &Source) -> Option<Arc<Listing>> {
        loaded(source).map(|(_, loaded)| Arc::clone(&loaded.manifest.listing))
    }
}
