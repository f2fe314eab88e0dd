//! The store's HTTP API, as documented in `docs/reference/http.md`. Its routes and responses follow
//! those of the small Go store that Kvorum grew out of.
//!
//! This module decides what a request means and what its response says, for the built-in store,
//! a class, a real cluster, and the `curl` command in scripts. It does no I/O. A request goes
//! through three steps:
//!
//! 1. [`Route::parse`] turns its path and parameters into a [`Route`], or rejects it. This happens
//!    once, so no later step sees a path or a parameter.
//! 2. The cluster executes the route. That's done by `crates/playground/src/gateway` for a
//!    simulated cluster, and by `crates/server/src/real_cluster/store.rs` for a real one.
//! 3. `response.rs` turns the result into a [`CurlAnswer`], or `listing.rs` does for a list of keys.
//!
//! To add a route, add it to `ENDPOINTS` in `route.rs` and its response to `response.rs`. A route
//! that's an ordinary [`Route::Request`] needs nothing in step 2. If it's a new variant instead,
//! the compiler points out both places that execute it.

mod curl;
mod listing;
mod parameters;
mod real_client;
mod response;
mod route;
mod txn;
mod watch;

pub use curl::Curl;
pub(crate) use curl::parse_url;
pub use listing::{ListedEntry, Listing, ListingCursor, ListingPart, served_store};
pub use parameters::{parameter_text, parse_form, to_ttl};
pub use real_client::{KeyHold, RealClient, RequestState};
pub use response::{ClusterStatus, CurlAnswer, NodeStatus, http_answer};
pub use route::{Route, action_of};
pub use watch::{Watch, WatchTarget, WatchedPrefix};
