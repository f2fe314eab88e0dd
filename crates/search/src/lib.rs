//! Searches for bugs by injecting random faults into simulated clusters until a checker reports a
//! violation.
//!
//! Each run, called a trial, is generated from a seed. The seed determines the cluster size, the
//! workload, the network conditions, and the schedule of faults. A trial uses only some kinds of
//! faults, because one fault can hide a bug that another would expose (Groce et al., "Swarm
//! Testing", 2012). Some trials attack every new leader, and a search can also target the situation
//! that a particular Raft rule guards against (`trial/targeted_faults.rs`). A trial ends with a
//! quiet period in which nearly all faults are repaired. The cluster then has a limited time to
//! elect a leader and bring all of its stores into agreement.
//!
//! `kvorum swarm` and the app run one independent trial per seed, so that a seed is enough to
//! repeat a trial. `kvorum test` uses [`SteeredSearch`], which also builds on earlier
//! runs to reach bugs that take a long sequence of events to trigger. Even a correct Raft
//! implementation can stall by chance, so all of them ignore a stall in a user's program unless it
//! persists or recurs (`trial/stalls.rs`).
//!
//! Start with [`Search`], and then read `trial/setup.rs` to see how a trial is generated. The
//! folders are:
//!
//! - [`faults`] defines the faults and scenarios, which are also used to test real processes.
//! - `trial/` generates and runs one trial.
//! - `confirmation.rs` double-checks a violation that rests on a guess about a lab's fields.
//! - `shrink/` reduces a failing run to a small counterexample.
//! - `statistics/` adds up what the runs of a search tested and found.
//! - `steered/` contains the steered search.
//! - [`background`] divides a search among the app's workers.
//!
//! The `kvorum_diagnosis` crate finds the lines in a user's program that led to a failure.

pub mod background;
mod confirmation;
pub mod faults;
mod replay;
mod shrink;
mod statistics;
mod steered;
mod trial;

pub use confirmation::{confirmation, is_log_misread};
pub use faults::{BackgroundFaults, Fault, FaultChoice};
pub use replay::Replay;
pub use shrink::{Effort, ShrunkRun, Size, shrink, shrink_until};
pub use statistics::activity::Activity;
pub use statistics::check_results::SearchChecks;
pub use steered::{SteeredProgress, SteeredRun, SteeredSearch};
pub use trial::stalls::{count_split_votes, is_chance_stall};
pub use trial::{Finding, MAX_SWARM_NODES, Report, Search, record_trial, run_trial};
