//! The core of Kvorum: a Raft cluster, the world around it, and the judges of what happens there.
//!
//! A run is a pure function of its configuration and its timed actions. The package `toolkit` builds on this one, names its
//! modules as its own, and says in which order to read them.
//!
//! `#[inline(never)]` keeps functions apart that a page loads later than the rest (`xtask/src/split/later.txt`).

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
