//! Records everything that Kvorum observes about a real cluster, in the trace format.
//!
//! The trace is kept in memory so that the app can connect at any time. When it grows too large,
//! its older half is replaced with a summary: a few events that recreate the cluster's state.

use std::sync::Mutex;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use kvorum_trace::format::{System, SystemInfo};
use kvorum_trace::{TraceEvent, TraceEventKind, format};
use tokio::sync::watch;
use tokio::time::Instant;

use super::problems::Problems;
use crate::lock;

/// The trace is compacted when it grows beyond this size.
const MAX_TRACE_BYTES: usize = 48 * 1024 * 1024;

/// A real cluster's trace so far. Readers fetch new events at their own pace, so a slow reader
/// never holds up the cluster.
pub struct Journal {
    system: System,
    started_at: Instant,
    buffer: Mutex<TraceBuffer>,
    /// Signals each new event.
    changes: watch::Sender<()>,
}

#[derive(Default)]
struct TraceBuffer {
    text: String,
    /// How much compaction has shortened `text`. Readers' offsets still count these bytes.
    discarded_bytes: usize,
    /// The length of the summary at the start of `text`.
    summary_bytes: usize,
    checkpoint: Option<Checkpoint>,
    /// The cluster's state according to the trace.
    cluster: kvorum_trace::Cluster,
    problems: Problems,
}

/// The point up to which the next compaction will discard the trace.
struct Checkpoint {
    /// How many bytes of text come before the checkpoint.
    length: usize,
    /// The events that will replace that text.
    summary: String,
}

impl Journal {
    /// Starts a trace whose clock counts from now.
    pub(crate) fn new(info: SystemInfo) -> Self {
        let journal = Self {
            system: info.system,
            started_at: Instant::now(),
            buffer: Mutex::default(),
            changes: watch::Sender::new(()),
        };
        journal.record(TraceEventKind::Begun(SystemInfo { began_ms: unix_time_ms(), ..info }));
        journal
    }

    pub fn system(&self) -> System {
        self.system
    }

    /// Returns a copy of the trace so far.
    pub fn trace(&self) -> String {
        lock(&self.buffer).text.clone()
    }

    /// Converts an instant to a time on the trace's clock.
    pub fn trace_time_at(&self, instant: Instant) -> Time {
        Time::ZERO + to_trace_duration(instant.saturating_duration_since(self.started_at))
    }

    /// Records an event at the current time.
    pub fn record(&self, what: TraceEventKind) {
        let mut buffer = lock(&self.buffer);
        // Read the clock while holding the lock, so that events are always in time order.
        buffer.push(&TraceEvent { at: self.trace_time_at(Instant::now()), what });
        drop(buffer);
        self.changes.send_replace(());
    }

    /// Records that an action was performed.
    pub fn record_action(&self, action: &Action) {
        self.record(TraceEventKind::Done { action: action.to_string() });
    }

    /// Records the cluster's membership if it has changed.
    pub(crate) fn record_members(&self, voters: Vec<u32>, learners: Vec<u32>) {
        let members = TraceEventKind::Members { voters, learners };
        if self.with_cluster(|cluster| cluster.members()) != members {
            self.record(members);
        }
    }

    /// Counts a node's protocol violation for the report, without adding an event to the trace.
    pub(crate) fn count_problem(&self, node: u32, sentence: &str) {
        lock(&self.buffer).problems.add(node, sentence);
    }

    /// Describes each kind of problem, including which nodes had it and how often.
    pub(crate) fn problem_summaries(&self) -> Vec<String> {
        lock(&self.buffer).problems.summaries()
    }

    /// Calls `query` with the cluster's observed state. The journal is locked during the call.
    pub fn with_cluster<T>(&self, query: impl FnOnce(&kvorum_trace::Cluster) -> T) -> T {
        query(&lock(&self.buffer).cluster)
    }

    pub fn leader(&self) -> Option<NodeId> {
        self.with_cluster(|cluster| cluster.leader())
    }

    /// Returns the trace from `offset` onward, and advances `offset` to the end. If that part has
    /// been compacted away, the reader gets everything that's left, starting with the summary.
    pub fn read_from(&self, offset: &mut usize) -> String {
        let buffer = lock(&self.buffer);
        let position = offset.saturating_sub(buffer.discarded_bytes);
        let start = if position < buffer.summary_bytes { 0 } else { position };

        *offset = buffer.end_offset();
        buffer.text.get(start..).unwrap_or_default().to_string()
    }

    /// The offset from which [`Self::read_from`] will return only future events.
    pub(crate) fn end_offset(&self) -> usize {
        lock(&self.buffer).end_offset()
    }

    /// Subscribes to notifications of new events.
    pub fn subscribe(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}

/// Converts a real duration to the trace's type.
pub fn to_trace_duration(real: std::time::Duration) -> Duration {
    Duration::from_micros(u64::try_from(real.as_micros()).unwrap_or(u64::MAX))
}

/// The wall-clock time, in milliseconds since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "only real clusters use this, to date a recording and to choose fresh keys"
)]
fn unix_time_ms() -> u64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    now.ok().and_then(|now| u64::try_from(now.as_millis()).ok()).unwrap_or_default()
}

impl TraceBuffer {
    /// Appends an event, and compacts the trace if it has grown too large.
    fn push(&mut self, event: &TraceEvent) {
        self.cluster.apply(event);
        self.text.push_str(&format::write(event));

        if self.text.len() > MAX_TRACE_BYTES {
            self.compact();
        }
        if self.checkpoint.is_none() && self.text.len() > MAX_TRACE_BYTES / 2 {
            self.take_checkpoint();
        }
    }

    fn end_offset(&self) -> usize {
        self.discarded_bytes + self.text.len()
    }

    /// Summarizes the trace so far for the next compaction. Doing that later would mean replaying
    /// the trace, which would hold up the nodes' messages.
    fn take_checkpoint(&mut self) {
        let at = self.cluster.now();
        let events = self.cluster.retell().into_iter().map(|what| TraceEvent { at, what });
        let summary = events.map(|event| format::write(&event)).collect();
        self.checkpoint = Some(Checkpoint { length: self.text.len(), summary });
    }

    /// Replaces the trace before the checkpoint with its summary.
    fn compact(&mut self) {
        let Some(Checkpoint { length, summary }) = self.checkpoint.take() else { return };
        self.discarded_bytes = (self.discarded_bytes + length).saturating_sub(summary.len());
        self.summary_bytes = summary.len();
        self.text.replace_range(..length, &summary);
    }
}

#[cfg(test)]
mod tests {
    use kvorum_trace::format::Status;

    use super::*;

    #[test]
    fn compaction_drops_old_events_and_leaves_no_gap_after_the_checkpoint() {
        let mut buffer = TraceBuffer::default();
        let statuses = (1..=8).map(|term| {
            TraceEventKind::Status(Status {
                node: 1,
                term,
                leader: None,
                commit_index: term,
                last_applied: term,
            })
        });
        let members = TraceEventKind::Members { voters: vec![1], learners: Vec::new() };

        // Record terms 1 to 8, with a checkpoint just before term 5.
        for what in
            [TraceEventKind::Begun(SystemInfo::default()), members].into_iter().chain(statuses)
        {
            if matches!(what, TraceEventKind::Status(Status { term: 5, .. })) {
                buffer.take_checkpoint();
            }
            buffer.push(&TraceEvent { at: Time::ZERO, what });
        }

        buffer.compact();

        // The earliest terms are gone, and the remaining ones are consecutive.
        let events = format::read(&buffer.text).expect("the trace can be read");
        let terms: Vec<u64> = events
            .iter()
            .filter_map(|event| match &event.what {
                TraceEventKind::Status(status) => Some(status.term),
                _ => None,
            })
            .collect();
        assert!(terms[0] > 1, "nothing was forgotten: {terms:?}");
        assert!(terms.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{terms:?}");
    }
}
