//! The library without a JavaScript engine: Raft, the judges, the readers of logs, and the
//! structure of the code.
//!
//! No test here may install an engine, because it would stay for the whole process
//! (`without_engine.rs`).

mod behaviors;
mod boards;
mod counterexamples;
mod digests;
mod example;
mod layers;
#[rustfmt::skip]
#[allow(clippy::all, reason = "a generated list of paths")]
#[path = "../recorded/library-b7155900.rs"]
mod offered;
#[rustfmt::skip]
#[allow(clippy::all, reason = "a generated list of paths")]
#[path = "../recorded/library-ea33b4f0.rs"]
mod offered_later;
mod messages;
mod page_inside;
mod properties;
mod raft_paper;
mod raft_scripts;
mod readers;
mod released;
mod swarm;
mod texts_and_places;
mod traces;
mod without_engine;

/// The root of the repository.
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
