//! Clients: `client.rs` has their state and messages, `serve.rs` the protocol between clients and nodes, and
//! `workload.rs` the background workload.

pub(super) mod client;
pub(super) mod serve;
pub(super) mod workload;
