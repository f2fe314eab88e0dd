//! Runs the programs of nodes, written in JavaScript, natively and in WebAssembly alike.
//!
//! [`JavaScript`] is the [`Engine`] that `simulation::program` asks for. `docs/reference/programs.md` has the rules as
//! people who write programs see them.
//!
//! # Design
//!
//! `boa_engine` runs the text. A *machine* (`machine.rs`) is one of its contexts, with the program in it and all else taken
//! away that could differ from machine to machine or remember something (`realm`). What a node remembers is read out of the
//! context after each step (`memory`). A machine keeps the objects of that memory, because making them anew for each step
//! takes most of the time; both ways give the same results.
//!
//! An error is decided by a new machine that has seen nothing before (`program.rs`). So a failure, too, depends on
//! nothing but the source, the memory, the context and the event.

mod failure;
mod machine;
mod memory;
mod node;
mod program;
mod reading;
mod realm;
mod walk;

use std::cell::RefCell;
use std::mem::ManuallyDrop;

use simulation::program::{Context, Engine, Event, Failure, Plain, Source, Stepped, Way};

use crate::program::Program;

/// The engine for programs in JavaScript.
#[derive(Clone, Copy, Debug)]
pub struct JavaScript;

/// How many programs a thread keeps ready: those of a mixed cluster, and some that are compared.
const READY: usize = 4;

thread_local! {
    /// The programs of this thread, the last one used at the end. They stay when the thread ends: the engine's own memory may
    /// be gone by then.
    static PROGRAMS: ManuallyDrop<RefCell<Vec<Program>>> =
        const { ManuallyDrop::new(RefCell::new(Vec::new())) };
}

impl Engine for JavaScript {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        with(source, |program| program.check())
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&Plain>,
        context: &Context,
        event: &Event,
    ) -> Stepped {
        with(source, |program| program.step(memory, context, event))
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&Plain>,
        context: &Context,
        event: &Event,
    ) -> Way {
        with(source, |program| program.follow(memory, context, event))
    }
}

/// Does something with the program of a source, which is read if it is new.
fn with<T>(source: &Source, work: impl FnOnce(&mut Program) -> T) -> T {
    PROGRAMS.with(|programs| {
        let mut programs = programs.borrow_mut();
        let mut program = match programs.iter().position(|program| program.is_of(source)) {
            Some(place) => programs.remove(place),
            None => Program::new(source.clone()),
        };
        let result = work(&mut program);
        if programs.len() == READY {
            programs.remove(0);
        }
        programs.push(program);
        result
    })
}
