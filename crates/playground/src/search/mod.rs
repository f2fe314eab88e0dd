//! "Find a counterexample": a worker's share of the seeds ([`shard`]), and the distribution of
//! shares ([`coordinator`]). A worker gets its share together with the program that the nodes run,
//! if any ([`worker_task`]).

pub mod coordinator;
pub mod shard;
pub mod worker_task;
