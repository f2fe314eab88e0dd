//! The `kvorum` binary as people use it, and the scripts, documents and homework that it plays.

// `wasm-pack test` builds every test target for WebAssembly.
#![cfg(any(unix, windows))]

mod desk;
mod documents;
mod dump;
mod explain;
mod exports;
mod grading;
mod hostile;
mod import;
mod interface;
mod judgments;
mod lessons;
mod linearizability;
mod platforms;
mod practice;
mod replay;
mod scripts;
mod terminal;
mod test_command;
