//! A client for an etcd cluster, whether or not Kvorum started it. It relies on the journal to know
//! which member is the leader and where each member listens.
//!
//! [`operations`] translates requests to etcd's API, with the help of [`txn`], [`leases`], and
//! [`watches`]. [`failover`] chooses the member, [`listing`] reads many keys, [`expiry`] deletes
//! the keys whose time is up, and [`compaction`] drops etcd's history.

mod compaction;
mod error;
mod expiry;
mod failover;
mod feeds;
mod leases;
mod listing;
mod operations;
mod own_lease;
mod pair;
mod schedule;
mod sharing;
mod txn;
mod watches;

use std::sync::Arc;
use std::time::Duration;

use kvorum_api::ApiResponse;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::TraceAnswer;
use tokio::sync::RwLock;

pub(super) use self::error::ClientError;
use self::failover::Access;
use self::feeds::Feeds;
use self::schedule::Schedule;
use self::watches::Watchers;
use super::api::Api;
use crate::live::{Journal, RequestRecorder, Response, outcome_without_response};

pub(super) struct Client {
    pub(super) api: Api,
    journal: Arc<Journal>,
    requests: RequestRecorder,
    /// The time limit for a request, including all of its attempts.
    timeout: Duration,
    /// Listings share this lock, so that a compaction can't drop the revision that they read.
    compaction_lock: RwLock<()>,
    schedule: Schedule,
    feeds: Feeds,
    watchers: Watchers,
}

impl Client {
    pub(super) fn new(
        api: Api,
        journal: Arc<Journal>,
        latency: Duration,
        timeout: Duration,
    ) -> Self {
        let requests = RequestRecorder::new(Arc::clone(&journal), latency);
        Self {
            api,
            journal,
            requests,
            timeout,
            compaction_lock: RwLock::default(),
            schedule: Schedule::default(),
            feeds: Feeds::default(),
            watchers: Watchers::default(),
        }
    }

    /// Responds to an HTTP client's request to read or write a key.
    pub(super) async fn handle_key_request(
        &self,
        mut operation: Operation,
        via: Option<NodeId>,
    ) -> ApiResponse {
        // etcd has only stale and linearizable reads. A linearizable read provides the guarantees
        // of all the levels in between.
        if let Operation::Read { consistency, .. } = &mut operation
            && *consistency != Consistency::Stale
        {
            *consistency = Consistency::Linearizable;
        }

        // The checker needs every request. If nothing is checked, the app only needs a sample.
        let should_record = self.is_checked() || self.requests.take_sample();
        let client = should_record.then_some(ClientId::YOU);
        match self.request(client, &operation, via).await {
            Ok(response) => response.to_http(&operation),
            Err(error) => error.into(),
        }
    }

    /// Whether the request history is checked, which it is only if Kvorum started the cluster.
    fn is_checked(&self) -> bool {
        !self.journal.system().is_endpoints()
    }

    /// Sends a request to `via`, or else to whichever member can serve it. If `client` is given,
    /// each attempt is recorded in the journal.
    pub(super) async fn request(
        &self,
        client: Option<ClientId>,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<Response, ClientError> {
        let attempt = |target| self.attempt(client, operation, via, target);
        match via {
            Some(node) => attempt(self.fixed_target(node)).await,
            None => self.with_failover(Access::of(operation), attempt).await,
        }
    }

    /// Sends a request once. If `client` is given, the request and its response are also recorded
    /// in the journal and delayed by the network's latency.
    pub(super) async fn attempt(
        &self,
        client: Option<ClientId>,
        operation: &Operation,
        via: Option<NodeId>,
        target: failover::Target,
    ) -> Result<Response, ClientError> {
        let Some(client) = client else {
            return self.send_operation(operation, via, &target).await;
        };

        let node = target.node.0;
        let request = self.requests.record_request(client, operation, via, node);
        self.requests.wait_for_latency().await;
        let result = self.send_operation(operation, via, &target).await;
        if let Err(error @ (ClientError::Full(_) | ClientError::FullButMayBeStored(_))) = &result {
            self.journal.record(TraceEventKind::Problem { node, sentence: error.to_string() });
        }

        let answer = self.to_response(operation, result.clone()).recorded;
        if answer != outcome_without_response(operation) {
            self.requests.record_and_delay_reply(request).await;
        }
        self.requests.record_outcome(request, &answer);
        result
    }

    /// Converts the result of a request to the form used by scripts and the journal.
    pub(super) fn to_response(
        &self,
        operation: &Operation,
        result: Result<Response, ClientError>,
    ) -> Response {
        let is_checked = self.is_checked();
        let to_answer = |error| match error {
            ClientError::UnknownOutcome(_)
            | ClientError::FullButMayBeStored(_)
            | ClientError::NoResponse(_) => outcome_without_response(operation),
            // An unreachable member is silent, like a crashed simulated node.
            ClientError::NotSent(_) if is_checked => outcome_without_response(operation),
            error => TraceAnswer::Failed(error.to_string()),
        };
        result.unwrap_or_else(|error| to_answer(error).into())
    }
}
