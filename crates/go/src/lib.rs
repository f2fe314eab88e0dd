//! Runs a node's program in Go, such as the Raft of a student's lab, in simulated time.
//!
//! `kvorum-lab` compiles the program and our harness into a WebAssembly [`Module`]. This crate is
//! the module's host, for the terminal and for the page: it is the program's clock and chance
//! (`wasi`), writes each event as a line of input (`input.rs`), and reads what the harness reports
//! (`records.rs`). Only the engine that executes WebAssembly differs ([`Compiled`]).
//!
//! # Design
//!
//! The simulation requires a step to depend only on the node's memory and the event. But a Go
//! node's state is megabytes of goroutines. So the memory that the simulation holds has what judges
//! and views need, and a hidden *journal* of all inputs since the node started (`journal.rs`). The
//! same inputs always give the same state, which makes the running instances a mere cache
//! (`cache.rs`). Rewinding, branches and searches therefore need to know nothing about Go.

mod cache;
mod command;
mod crash;
mod engine;
mod input;
mod journal;
mod json;
mod machine;
mod maelstrom;
mod memory;
mod module;
mod records;
mod runtime;
mod trace;
mod wasi;

pub use crash::{BUSY_LOOP, NOT_UNDERSTOOD};
pub use engine::{Go, load, waiting_places};
pub use json::integer;
pub use memory::{field_names, has_snapshot, own_commit_index, predates_snapshots};
pub use module::{MAX_MODULE_BYTES, Manifest, Module};
pub use runtime::{Compiled, Instance, Memory};
pub use wasi::System;
