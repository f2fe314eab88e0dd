//! The common parts of real clusters, of [etcd](crate::etcd) and of [any
//! program](crate::maelstrom).
//!
//! Such a cluster implements [`Live`]: it records events in its [`Journal`], and performs actions.
//! Scripts (`script.rs`) need nothing else, and the server only [`LiveStore`] besides. If its
//! messages pass through this process, a `Network` delays and drops them.
//!
//! The journal is a trace, so a live cluster, a recording and a log take one path to the page.

mod journal;
pub(crate) mod network;
mod problems;
mod requests;
mod script;

use std::sync::Arc;

use anyhow::Result;
use futures_util::future::BoxFuture;
use kvorum_raft::NodeId;
use kvorum_script::{CurlAnswer, Listing};
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::format::TraceAnswer;

pub use journal::{Journal, span};
pub(crate) use problems::{Problems, problem_kind};
pub(crate) use requests::{Requests, unanswered};
pub use script::{LiveScriptRunner, read_script, run_script};

/// A cluster that runs in real time.
pub trait Live: Send + Sync + 'static {
    /// The record of everything observed so far.
    fn journal(&self) -> &Arc<Journal>;

    /// Performs an action. For a client's request, waits for the answer and returns it.
    fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<TraceAnswer>>>;

    /// The ids of the running processes that Kvorum started.
    fn process_ids(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Stops the processes that Kvorum started, and stops watching.
    fn end(&self) -> BoxFuture<'_, ()>;
}

/// A cluster that answers the store's HTTP interface.
pub trait LiveStore: Live {
    /// Reads or writes a key, or changes the members.
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, CurlAnswer>;

    fn list(&self, listing: Listing) -> BoxFuture<'_, CurlAnswer>;

    /// Fails if a request would not be served now.
    fn check_health(&self) -> BoxFuture<'_, Result<(), CurlAnswer>>;
}
