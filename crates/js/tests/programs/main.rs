//! Programs in JavaScript: the engine, Raft and the other protocols, and their use in the playground.

mod documents;
mod engine;
mod playground;
mod raft;
