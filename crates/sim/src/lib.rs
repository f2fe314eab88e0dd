//! A simulated cluster: the world around the Raft nodes, and the judges of what happens there.
//!
//! [`cluster`] has the network, disks, clocks and clients. It keeps one queue of events, and each
//! `step` handles the next one, so a run is a pure function of its configuration and its timed
//! actions. A node runs `kvorum_raft`, or a user's [`program`]. The judges in [`check`] look at the
//! cluster after every event, and report the properties that broke.
//!
//! `#[inline(never)]` marks functions that the page loads later than the rest
//! (`xtask/release/src/split/later.txt`).

pub mod check;
pub mod cluster;
pub mod counts;

pub use kvorum_program as program;
