//! Executes scripts.
//!
//! `interpreter.rs` turns a script into steps, and `runner.rs` performs those steps on a simulated
//! cluster at full speed.

pub(crate) mod answers;
mod event_json;
pub(crate) mod interpreter;
pub(crate) mod runner;
