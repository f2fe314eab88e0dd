//! Talks to browser tabs over WebSockets or HTTP polling.
//!
//! `host.rs` serves a tab that can run or follow the cluster, and `participants.rs` serves one that
//! has joined a class.

pub(crate) mod connection;
pub(crate) mod host;
pub(crate) mod participants;
pub(crate) mod polling;
