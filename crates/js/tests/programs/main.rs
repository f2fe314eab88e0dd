//! Tests the JavaScript engine, the programs that implement Raft and other protocols, and how those
//! programs behave in the playground.

mod documents;
mod engine;
#[path = "../../../course/src/tests/lessons/mod.rs"]
mod lessons;
#[path = "../mutation/mod.rs"]
mod mutation;
mod mutator;
mod playground;
mod raft;

/// All lessons, with an engine for those that run a program.
fn playable_lessons() -> Vec<kvorum_course::Entry> {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    kvorum_course::LESSONS.to_vec()
}
