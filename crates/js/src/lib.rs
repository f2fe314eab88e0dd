//! The JavaScript engine, which lets simulated nodes run a user's program instead of the built-in
//! Raft. It works the same way in native builds and in WebAssembly.
//!
//! Start with [`JavaScript`], which implements the [`Engine`] trait from `kvorum_program`. The
//! rules that programs must follow are described in `docs/reference/programs.md`.
//!
//! # Design
//!
//! Programs run on the Boa interpreter (`boa_engine`). First, `analysis/` checks and instruments a
//! program's source. A *machine*, defined in `machine/`, is a Boa context with a program loaded
//! into it. To keep runs reproducible, `machine/sandbox/` removes everything from the context that
//! is nondeterministic or could hold hidden state.
//!
//! A node handles one event in each *step*. Afterward, `machine/memory/` copies the node's state
//! (its *memory*) out of the context. Rebuilding the JavaScript objects for that state would take
//! up most of the next step, so the machine caches them. The cache never affects the results.
//!
//! If a step fails, `program.rs` retries it on a fresh machine and uses that result. This ensures
//! that even a failure depends only on the source code, the node's memory, the [`Context`], and the
//! event. Runaway steps, such as infinite loops, aren't retried, since they'd fail on any machine.

mod analysis;
mod machine;
mod program;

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

/// How many programs each thread caches. This is enough for a mixed cluster, or for comparing a few
/// programs.
const MAX_CACHED_PROGRAMS: usize = 4;

thread_local! {
    /// This thread's programs, with the most recently used one last. They're leaked when the thread
    /// ends, because Boa's heap may already be gone by then.
    static PROGRAMS: ManuallyDrop<RefCell<Vec<Program>>> =
        const { ManuallyDrop::new(RefCell::new(Vec::new())) };
}

impl Engine for JavaScript {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        with_program(source, Program::check)
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        with_program(source, |program| program.step(&Step { memory, context, event }))
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        with_program(source, |program| program.trace_step(&Step { memory, context, event }))
    }

    fn evaluations(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Vec<Evaluation> {
        with_program(source, |program| program.evaluations(&Step { memory, context, event }))
    }

    fn begin_counting(&self, source: &Source) {
        with_program(source, Program::begin_counting);
    }

    fn end_counting(&self, source: &Source) -> Vec<LineCount> {
        with_program(source, Program::end_counting)
    }
}

/// Calls `action` with the program for `source`, which is parsed only if it isn't in the cache.
fn with_program<T>(source: &Source, action: impl FnOnce(&mut Program) -> T) -> T {
    PROGRAMS.with(|programs| {
        let mut programs = programs.borrow_mut();
        let mut program = match programs.iter().position(|program| program.source == *source) {
            Some(index) => programs.remove(index),
            None => Program::new(source.clone()),
        };

        let result = action(&mut program);

        // Make room by evicting the least recently used program.
        if programs.len() == MAX_CACHED_PROGRAMS {
            programs.remove(0);
        }
        programs.push(program);
        result
    })
}
