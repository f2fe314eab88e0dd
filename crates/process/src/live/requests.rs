//! Records each client request and its answer in the journal, and delays both by the network's latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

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
        let request = self.count.fetch_add(1, Ordering::Relaxed) + 1;
        let action = Action::Request { client, operation: operation.clone(), via }.to_string();
        let arrival = || self.journal.time_of(Instant::now() + self.latency);
        self.journal.record(TraceEventKind::Asked { request, action, to, arrives_at: arrival() });
        sleep(self.latency).await;
        let answer = answer.await;
        if !matches!(answer, TraceAnswer::Unknown | TraceAnswer::Unread) {
            self.journal.record(TraceEventKind::Replied { request, arrives_at: arrival() });
            sleep(self.latency).await;
        }
        self.journal.record(TraceEventKind::Answered { request, answer: answer.clone() });
        answer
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
