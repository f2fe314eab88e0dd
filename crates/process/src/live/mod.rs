//! What all real clusters have in common: those of [etcd](crate::etcd), and those of [any program](crate::nodes).
//!
//! Such a cluster is [`Live`]: it writes what happens into its [`Journal`], and carries out actions. Pages, terminals
//! (`pages.rs`) and scripts (`script.rs`) need nothing else. A cluster whose messages pass through this program keeps them in
//! a [`Network`](network::Network).

mod journal;
pub(crate) mod network;
mod requests;
mod script;

use std::sync::Arc;

use anyhow::Result;
use futures_util::future::BoxFuture;
use kvorum_sim::cluster::Action;
use kvorum_trace::trace::Told;

pub use journal::Journal;
pub use journal::span;
pub(crate) use requests::{Requests, unanswered};
pub use script::{Script, read_script, run_script};

/// A cluster that runs in real time.
pub trait Live: Send + Sync + 'static {
    /// What was seen so far.
    fn journal(&self) -> &Arc<Journal>;

    /// Carries out an action, or says why it can't. For a client's request it waits for the answer, and returns it.
    fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<Told>>>;

    /// Ends the processes that this program has started, and stops watching.
    fn end(&self) -> BoxFuture<'_, ()>;
}
