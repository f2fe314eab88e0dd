//! Loads and runs the programs that nodes can run instead of the built-in Raft.

pub(crate) mod drafts;
pub(crate) mod lab_follower;
mod lab_server;
pub(crate) mod module_runs;
pub(crate) mod program_loader;
pub(crate) mod trials;
