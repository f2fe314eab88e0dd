//! A client of one etcd cluster, started by Kvorum or not. It keeps no data: the journal tells it
//! which member leads, and where each one listens.
//!
//! [`operations`] translates requests to etcd's API, [`failover`] chooses the member, [`listing`]
//! reads many keys, and [`compaction`] drops etcd's history.

mod compaction;
mod error;
mod failover;
mod listing;
mod operations;

use std::sync::Arc;
use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{CurlAnswer, http_answer};
use kvorum_sim::cluster::{Answer, Consistency, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::TraceAnswer;
use tokio::sync::RwLock;

pub(super) use self::error::ClientError;
use self::failover::Access;
use super::api::Api;
use crate::live::{Journal, Requests, unanswered};

pub(super) struct Client {
    pub(super) api: Api,
    journal: Arc<Journal>,
    requests: Requests,
    /// The time for a request, over all its attempts.
    timeout: Duration,
    /// Listings share this lock, so that a compaction can't drop the revision that they read.
    history: RwLock<()>,
}

impl Client {
    pub(super) fn new(
        api: Api,
        journal: Arc<Journal>,
        latency: Duration,
        timeout: Duration,
    ) -> Self {
        let requests = Requests::new(Arc::clone(&journal), latency);
        Self { api, journal, requests, timeout, history: RwLock::default() }
    }

    /// Answers a terminal's request about a key.
    pub(super) async fn answer(&self, mut operation: Operation, via: Option<NodeId>) -> CurlAnswer {
        // Etcd lacks the reads in between, and a stronger one keeps their promises.
        if let Operation::Read { consistency, .. } = &mut operation
            && *consistency != Consistency::Stale
        {
            *consistency = Consistency::Linearizable;
        }
        // A judge needs every request. Without one, the page needs only as many as it can show.
        let is_judged = !self.journal.system().is_endpoints();
        let client = (is_judged || self.requests.take_sample()).then_some(ClientId::YOU);
        match self.request(client, &operation, via).await {
            Ok(answer) => http_answer(&operation, &Answer::from(&answer)),
            Err(error) => error.into(),
        }
    }

    /// Sends a request to `via`, or else to whichever member can serve it. The journal gets each
    /// attempt of a `client`.
    pub(super) async fn request(
        &self,
        client: Option<ClientId>,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<TraceAnswer, ClientError> {
        let attempt = |target| self.attempt(client, operation, via, target);
        match via {
            Some(node) => attempt(self.fixed_target(node)).await,
            None => self.with_failover(Access::of(operation), attempt).await,
        }
    }

    /// Sends a request once.
    pub(super) async fn attempt(
        &self,
        client: Option<ClientId>,
        operation: &Operation,
        via: Option<NodeId>,
        target: failover::Target,
    ) -> Result<TraceAnswer, ClientError> {
        let Some(client) = client else { return self.operate(operation, &target).await };
        let node = target.node.0;
        let request = self.requests.begin(client, operation, via, node);
        self.requests.travel().await;
        let result = self.operate(operation, &target).await;
        if let Err(error @ ClientError::Full(_)) = &result {
            self.journal.record(TraceEventKind::Problem { node, sentence: error.to_string() });
        }
        let answer = self.outcome(operation, result.clone());
        if answer != unanswered(operation) {
            self.requests.reply(request).await;
        }
        self.requests.end(request, &answer);
        result
    }

    /// The result of a request, for a script or the journal.
    pub(super) fn outcome(
        &self,
        operation: &Operation,
        result: Result<TraceAnswer, ClientError>,
    ) -> TraceAnswer {
        let is_judged = !self.journal.system().is_endpoints();
        result.unwrap_or_else(|error| match error {
            ClientError::UnknownFate(_) | ClientError::Unanswered(_) => unanswered(operation),
            // The judge relies on a failure having no effect, and a simulated node that is down is
            // silent.
            ClientError::Full(_) | ClientError::NotSent(_) if is_judged => unanswered(operation),
            error => TraceAnswer::Failed(error.to_string()),
        })
    }
}
