//! Requests from HTTP clients and from the participants in a class, and the responses to them.
//!
//! The server and the host's tab share this code, since either one may be running the cluster.

pub(crate) mod capacity;
pub(crate) mod client;
pub(crate) mod gateway;
pub(crate) mod live;
pub(crate) mod repair;
pub(crate) mod status;
pub(crate) mod store;
