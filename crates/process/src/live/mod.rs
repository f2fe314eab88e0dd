//! The code that's shared by real clusters, whether they run [etcd](crate::etcd) or [any other
//! program](crate::maelstrom).
//!
//! A real cluster implements [`LiveCluster`], which means that it performs actions and records
//! events in a [`Journal`]. That's all it takes to run scripts, and the server needs only
//! [`LiveStore`] in addition. If the cluster's messages pass through Kvorum, a `Network` delays and
//! drops them.
//!
//! The journal is written as a trace, so the app displays live clusters, recordings, and logs in
//! the same way.

mod journal;
pub(crate) mod network;
mod problems;
mod requests;
mod response;
mod script;

use std::sync::Arc;

use anyhow::Result;
use futures_util::future::BoxFuture;
use kvorum_api::{ApiResponse, Listing, Watch};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Operation};

pub use journal::{Journal, to_trace_duration};
pub(crate) use problems::{Problems, problem_kind};
pub(crate) use requests::{RequestRecorder, outcome_without_response};
pub use response::Response;
pub use script::{LiveScriptRunner, parse_script, run_script};

/// A cluster that runs in real time.
pub trait LiveCluster: Send + Sync + 'static {
    /// The record of everything observed so far.
    fn journal(&self) -> &Arc<Journal>;

    /// Performs an action. For a client's request, this waits for the response and returns it.
    fn perform_action<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<Response>>>;

    /// The IDs of the running processes that Kvorum started.
    fn process_ids(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Stops observing the cluster, and stops any processes that Kvorum started.
    fn shut_down(&self) -> BoxFuture<'_, ()>;
}

/// A real cluster that can serve the store's HTTP API.
pub trait LiveStore: LiveCluster {
    /// Reads or writes a key, or changes the cluster's membership.
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, ApiResponse>;

    fn list(&self, listing: Listing) -> BoxFuture<'_, ApiResponse>;

    /// Waits for a change. Dropping the future ends the watch. Watchers may share a response.
    fn watch(&self, watch: Watch) -> BoxFuture<'_, Arc<ApiResponse>>;

    /// Checks whether the cluster can serve requests. If it can't, the error is the HTTP response.
    fn check_health(&self) -> BoxFuture<'_, Result<(), ApiResponse>>;
}
