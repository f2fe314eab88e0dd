//! Everything that was observed of the cluster since it started: written as a trace, and sent to
//! all listeners.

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

/// The size limit of the trace that is kept for pages that connect later, in bytes.
const MAX_TRACE_BYTES: usize = 48 * 1024 * 1024;

/// The trace so far. Writing never waits for a reader.
pub struct Journal {
    system: System,
    began: Instant,
    buffer: Mutex<TraceBuffer>,
    /// Signals each new event.
    changes: watch::Sender<()>,
}

#[derive(Default)]
struct TraceBuffer {
    text: String,
    /// The offset of `text` in the whole trace, after old events were discarded.
    forgotten: usize,
    /// The length of the summary at the start of `text`.
    summary_bytes: usize,
    /// The length of the text that is discarded next, and the events that summarize it.
    cut: Option<(usize, String)>,
    /// The cluster's state according to the trace.
    cluster: kvorum_trace::Cluster,
    problems: Problems,
}

impl Journal {
    /// Starts a trace, with now as time zero.
    pub(crate) fn new(info: SystemInfo) -> Self {
        let journal = Self {
            system: info.system,
            began: Instant::now(),
            buffer: Mutex::default(),
            changes: watch::Sender::new(()),
        };
        journal.record(TraceEventKind::Begun(SystemInfo { began_ms: now_ms(), ..info }));
        journal
    }

    /// The kind of system that is observed.
    pub fn system(&self) -> System {
        self.system
    }

    /// The trace of what was seen so far.
    pub fn trace(&self) -> String {
        lock(&self.buffer).text.clone()
    }

    /// The time of the trace at an instant.
    pub fn time_of(&self, instant: Instant) -> Time {
        Time::ZERO + span(instant.saturating_duration_since(self.began))
    }

    /// Records an event at the current time.
    pub fn record(&self, what: TraceEventKind) {
        let mut buffer = lock(&self.buffer);
        // Under the lock, so that times never go back.
        buffer.push(&TraceEvent { at: self.time_of(Instant::now()), what });
        drop(buffer);
        self.changes.send_replace(());
    }

    /// Records that an action was performed.
    pub fn record_action(&self, action: &Action) {
        self.record(TraceEventKind::Done { action: action.to_string() });
    }

    /// Records the members, unless they are unchanged.
    pub(crate) fn record_members(&self, voters: Vec<u32>, learners: Vec<u32>) {
        let members = TraceEventKind::Members { voters, learners };
        if self.look(|cluster| cluster.members()) != members {
            self.record(members);
        }
    }

    /// Counts a problem of a node, whether or not the trace gets an event for it.
    pub(crate) fn count_problem(&self, node: u32, sentence: &str) {
        lock(&self.buffer).problems.add(node, sentence);
    }

    /// Each kind of problem once, with its nodes and its count.
    pub(crate) fn problems(&self) -> Vec<String> {
        lock(&self.buffer).problems.lines()
    }

    /// Calls `look` with the cluster's observed state.
    pub fn look<T>(&self, look: impl FnOnce(&kvorum_trace::Cluster) -> T) -> T {
        look(&lock(&self.buffer).cluster)
    }

    pub fn leader(&self) -> Option<NodeId> {
        self.look(|cluster| cluster.leader())
    }

    /// The trace from `offset` on; moves `offset` to its end. A reader whose offset was discarded
    /// gets all that is kept.
    pub fn read_from(&self, offset: &mut usize) -> String {
        let buffer = lock(&self.buffer);
        let from = offset.saturating_sub(buffer.forgotten);
        let from = if from < buffer.summary_bytes { 0 } else { from };
        *offset = buffer.end();
        buffer.text.get(from..).unwrap_or_default().to_string()
    }

    /// The offset of the trace's end, in bytes.
    pub(crate) fn end(&self) -> usize {
        lock(&self.buffer).end()
    }

    /// Subscribes to notifications of new events.
    pub fn listen(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}

/// Converts a real duration to the trace's type.
pub fn span(real: std::time::Duration) -> Duration {
    Duration::from_micros(u64::try_from(real.as_micros()).unwrap_or(u64::MAX))
}

/// The time of this machine's clock, in milliseconds since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "when a recording began is for people, and decides nothing"
)]
fn now_ms() -> u64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    now.ok().and_then(|now| u64::try_from(now.as_millis()).ok()).unwrap_or_default()
}

impl TraceBuffer {
    fn push(&mut self, event: &TraceEvent) {
        self.cluster.apply(event);
        self.text.push_str(&format::write(event));
        if self.text.len() > MAX_TRACE_BYTES {
            self.forget_half();
        }
        if self.cut.is_none() && self.text.len() > MAX_TRACE_BYTES / 2 {
            self.mark_cut();
        }
    }

    fn end(&self) -> usize {
        self.forgotten + self.text.len()
    }

    /// Prepares a cut at the present end. To work out its state later would stall the members'
    /// messages.
    fn mark_cut(&mut self) {
        let at = self.cluster.now();
        let lines =
            self.cluster.retell().into_iter().map(|what| format::write(&TraceEvent { at, what }));
        self.cut = Some((self.text.len(), lines.collect()));
    }

    /// Replaces the trace before the cut with its summary.
    fn forget_half(&mut self) {
        let Some((length, summary)) = self.cut.take() else { return };
        self.forgotten = (self.forgotten + length).saturating_sub(summary.len());
        self.summary_bytes = summary.len();
        self.text.replace_range(..length, &summary);
    }
}

#[cfg(test)]
mod tests {
    use kvorum_trace::format::Status;

    use super::*;

    #[test]
    fn what_is_forgotten_is_retold_as_it_was_then() {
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
        for what in
            [TraceEventKind::Begun(SystemInfo::default()), members].into_iter().chain(statuses)
        {
            if matches!(what, TraceEventKind::Status(Status { term: 5, .. })) {
                buffer.mark_cut();
            }
            buffer.push(&TraceEvent { at: Time::ZERO, what });
        }
        buffer.forget_half();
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
