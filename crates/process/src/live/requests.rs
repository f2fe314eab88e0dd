//! Records each client request and its answer in the journal, and delays both by the network's latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::trace::TraceAnswer;
use tokio::time::{Instant, sleep};

use super::Journal;

/// The requests to one cluster.
pub(crate) struct Requests {
    journal: Arc<Journal>,
    /// The delay of a request, and again of its answer.
    latency: Duration,
    count: AtomicU64,
}

impl Requests {
    pub(crate) fn new(journal: Arc<Journal>, latency: Duration) -> Self {
        Self { journal, latency, count: AtomicU64::new(0) }
    }

    /// Records and delays a request to the node `to`, awaits `answer`, which performs it, then records and delays the
    /// reply.
    pub(crate) async fn follow(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
        to: u32,
        answer: impl Future<Output = TraceAnswer>,
    ) -> TraceAnswer {
        let request = self.begin(client, operation, via, to);
        sleep(self.latency).await;
        let answer = answer.await;
        if !matches!(answer, TraceAnswer::Unknown | TraceAnswer::Unread) {
            self.reply(request).await;
        }
        self.end(request, &answer);
        answer
    }

    /// Records a request to the node `to`, and returns its number.
    pub(crate) fn begin(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
        to: u32,
    ) -> u64 {
        let request = self.count.fetch_add(1, Ordering::Relaxed) + 1;
        let action = Action::Request { client, operation: operation.clone(), via }.to_string();
        let arrives_at = self.arrival();
        self.journal.record(TraceEventKind::Asked { request, action, to, arrives_at });
        request
    }

    /// Records and delays the node's reply.
    pub(crate) async fn reply(&self, request: u64) {
        self.journal.record(TraceEventKind::Replied { request, arrives_at: self.arrival() });
        sleep(self.latency).await;
    }

    /// Records the outcome for the client.
    pub(crate) fn end(&self, request: u64, answer: &TraceAnswer) {
        self.journal.record(TraceEventKind::Answered { request, answer: answer.clone() });
    }

    /// When a message arrives that is sent now.
    fn arrival(&self) -> Time {
        self.journal.time_of(Instant::now() + self.latency)
    }
}

/// The outcome of an operation that got no answer.
pub(crate) fn unanswered(operation: &Operation) -> TraceAnswer {
    if matches!(operation, Operation::Read { .. }) {
        TraceAnswer::Unread
    } else {
        TraceAnswer::Unknown
    }
}
