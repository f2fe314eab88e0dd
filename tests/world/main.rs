//! Tests the simulator through its public API.
//!
//! `exploration` checks every possible order of events in a small cluster, within fixed bounds.
//! `programs` covers nodes that run a program instead of the built-in Raft.

mod exploration;
mod programs;
