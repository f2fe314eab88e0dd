//! Runs the programs of nodes, written in JavaScript, natively and in WebAssembly alike.
//!
//! [`JavaScript`] implements the [`Engine`] of `kvorum_program`. `docs/reference/programs.md`
//! has the rules for authors of programs.
//!
//! # Design
//!
//! `boa_engine` runs the source. A *machine* (`machine.rs`) is a Boa context with the program
//! loaded, stripped of everything that is nondeterministic or could hold state (`sandbox`). After
//! each step, the node's state, its *memory*, is read out of the context (`memory`). A machine
//! caches the objects of that memory, because recreating them would take most of a step's time. The
//! results are the same with and without the cache.
//!
//! A failed step is repeated on a fresh machine, whose result counts (`program.rs`). So a failure,
//! too, depends only on the source, the memory, the context and the event.

mod analysis;
mod evaluations;
mod failure;
mod line_counts;
mod machine;
mod memory;
mod node;
mod program;
mod sandbox;
mod step_trace;

use std::cell::RefCell;
use std::mem::ManuallyDrop;

use kvorum_program::{
    Context, Engine, Evaluation, Event, Failure, LineCount, ProgramValue, Source, StepOutput,
    StepTrace,
};

use crate::machine::Step;
use crate::program::Program;

/// The engine for programs in JavaScript.
#[derive(Clone, Copy, Debug)]
pub struct JavaScript;

/// How many programs a thread caches: those of a mixed cluster, and a few that are being compared.
const MAX_CACHED_PROGRAMS: usize = 4;

thread_local! {
    /// This thread's programs, the most recently used last. They are leaked when the thread ends,
    /// because the engine's heap may already be gone by then.
    static PROGRAMS: ManuallyDrop<RefCell<Vec<Program>>> =
        const { ManuallyDrop::new(RefCell::new(Vec::new())) };
}

impl Engine for JavaScript {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        with(source, Program::check)
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        with(source, |program| program.step(&Step { memory, context, event }))
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        with(source, |program| program.follow(&Step { memory, context, event }))
    }

    fn evaluations(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Vec<Evaluation> {
        with(source, |program| program.evaluations(&Step { memory, context, event }))
    }

    fn begin_counting(&self, source: &Source) {
        with(source, Program::begin_counting);
    }

    fn end_counting(&self, source: &Source) -> Vec<LineCount> {
        with(source, Program::end_counting)
    }
}

/// Calls `work` with the cached program of a source, parsing it first if it is new.
fn with<T>(source: &Source, work: impl FnOnce(&mut Program) -> T) -> T {
    PROGRAMS.with(|programs| {
        let mut programs = programs.borrow_mut();
        let mut program = match programs.iter().position(|program| program.source == *source) {
            Some(place) => programs.remove(place),
            None => Program::new(source.clone()),
        };
        let result = work(&mut program);
        if programs.len() == MAX_CACHED_PROGRAMS {
            programs.remove(0);
        }
        programs.push(program);
        result
    })
}
