//! The store's HTTP API, as documented in `docs/reference/http.md`. Its routes and responses follow
//! those of the small Go store that Kvorum grew out of.
//!
//! This crate decides what a request means and what its response says, for the built-in store, a
//! class, a real cluster, and the `curl` command in scripts. It does no I/O. A request goes through
//! three steps:
//!
//! 1. [`Route::parse`] turns its path and parameters into a [`Route`], or rejects it. This happens
//!    once, so no later step sees a path or a parameter.
//! 2. The cluster executes the route, which results in an [`ApiResponse`]. That's done by
//!    `crates/playground/src/gateway.rs` for a simulated cluster, and by
//!    `crates/server/src/real_cluster/store.rs` for a real one.
//! 3. [`ApiResponse::into_text`] writes the JSON, just before it's sent or printed.
//!
//! A program that passes its name as `client` gets a card in the app. `real_clients/` works out what
//! that card shows.
//!
//! To add a route, add it to `ENDPOINTS` in `route.rs` and its response to `response.rs`. A route
//! that's an ordinary [`Route::Request`] needs nothing in step 2. If it's a new variant instead,
//! the compiler points out both places that execute it.

// Only the server reads bodies, so the app doesn't compile this.
#[cfg(any(unix, windows))]
pub mod body;
mod listing;
pub mod numbers;
mod parameters;
mod real_clients;
mod response;
mod route;
mod txn;
mod watch;

pub use listing::{
    ListedEntry, Listing, ListingCursor, ListingPart, copy_served_store, served_store,
};
pub use parameters::{parameter_text, parse_form, parse_node_name, to_ttl};
#[cfg(any(unix, windows))]
pub use real_clients::roster;
pub use real_clients::{KeyHold, RealClient, RequestState};
pub use response::{ApiResponse, ClusterStatus, NodeStatus, ResponseBody};
pub use route::{LiveRequest, Route, action_of};
pub use watch::{Watch, WatchTarget, WatchedPrefix};
