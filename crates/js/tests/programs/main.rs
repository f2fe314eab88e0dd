//! Tests the JavaScript engine, the programs that implement Raft and other protocols, and how those
//! programs behave in the playground.

mod documents;
mod engine;
mod lessons;
#[path = "../mutation/mod.rs"]
mod mutation;
mod mutator;
mod playground;
mod raft;
