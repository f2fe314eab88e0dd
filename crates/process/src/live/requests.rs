//! Records each client request and its answer in the journal, and delays both by the network's
//! latency.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::TraceAnswer;
use tokio::time::{Instant, sleep};

use super::Journal;
use crate::lock;

const SAMPLES_PER_SECOND: u64 = 20;

/// The requests to one cluster.
pub(crate) struct Requests {
    journal: Arc<Journal>,
    /// The delay of a request, and again of its answer.
    latency: Duration,
    count: AtomicU64,
    /// The start of the current second, and its requests so far.
    samples: Mutex<(Instant, u64)>,
}

impl Requests {
    pub(crate) fn new(journal: Arc<Journal>, latency: Duration) -> Self {
        Self {
            journal,
            latency,
            count: AtomicU64::new(0),
            samples: Mutex::new((Instant::now(), 0)),
        }
    }

    /// Records and delays a request to the node `to`, awaits `answer`, which performs it, then
    /// records and delays the reply.
    pub(crate) async fn follow(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
        to: u32,
        answer: impl Future<Output = TraceAnswer>,
    ) -> TraceAnswer {
        let request = self.begin(client, operation, via, to);
        self.travel().await;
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
        self.travel().await;
    }

    /// Records the outcome for the client.
    pub(crate) fn end(&self, request: u64, answer: &TraceAnswer) {
        self.journal.record(TraceEventKind::Answered { request, answer: answer.clone() });
    }

    /// Waits for the latency. Even a sleep of zero would last until the timer's next millisecond.
    pub(crate) async fn travel(&self) {
        if !self.latency.is_zero() {
            sleep(self.latency).await;
        }
    }

    /// Counts a request that need not be recorded. Returns whether it is among the first of its
    /// second.
    pub(crate) fn take_sample(&self) -> bool {
        let (since, count) = &mut *lock(&self.samples);
        if since.elapsed() >= Duration::from_secs(1) {
            (*since, *count) = (Instant::now(), 0);
        }
        *count += 1;
        *count <= SAMPLES_PER_SECOND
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
