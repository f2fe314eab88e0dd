//! The background search behind *Find a counterexample*.
//!
//! The [`coordinator`] divides the seeds among the workers. Each worker receives a [`worker_task`],
//! which contains its [`shard`] of the seeds and the program that the nodes run, if any.

pub mod coordinator;
pub mod shard;
pub mod worker_task;
