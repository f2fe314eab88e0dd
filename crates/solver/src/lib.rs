//! Finds a run of Raft that produces the logs that someone typed.
