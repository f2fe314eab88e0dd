//! The core of Kvorum: a deterministic simulation of a Raft cluster. [`raft`] is the protocol of one node, without I/O.
//! [`cluster`] runs the nodes in one thread, with a simulated network, disks, clocks and clients. [`check`] has the
//! judges, which check safety and liveness after every event.
//!
//! A run is a pure function of its configuration and its timed actions. The package `toolkit` builds on this one and
//! re-exports its modules.
//!
//! `#[inline(never)]` marks functions that the page loads in a later WebAssembly module (`xtask/src/split/later.txt`).

pub mod check;
pub mod cluster;
pub mod counts;
pub mod digest;
pub mod program;
pub mod raft;
pub mod rng;
pub mod sorted;
pub mod store;
pub mod time;
