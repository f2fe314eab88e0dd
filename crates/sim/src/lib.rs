//! A deterministic simulator for Raft clusters, with checkers that verify each run.
//!
//! The [`cluster`] module simulates everything around the nodes, including the network, disks,
//! clocks, and clients. Each node runs either `kvorum_raft` or a user's [`program`]. Events are
//! handled one at a time on a simulated clock, so a run depends only on its configuration, the
//! actions applied to it, and their timing.
//!
//! The checkers in [`check`] inspect the cluster after every event and report any properties that
//! have been violated. Start reading at [`cluster::Cluster::step`], and then look at
//! [`check::Run`], which pairs a cluster with its checkers.
//!
//! Some functions are marked `#[inline(never)]` so that the browser app can leave them out of its
//! initial download and load them later. See `xtask/release/src/split/later.txt` for details.

pub mod check;
pub mod cluster;

pub use kvorum_program as program;
