//! Tracks the writes whose values a later read could still return.
//!
//! A long live trace replaces its first half with a summary. If `set x 1` was in that half, a later
//! read that returns 1 would seem to violate linearizability, so the summary has to repeat the
//! write. We can forget it once another write to `x` succeeds, but only if that write began after
//! this one had succeeded. Overlapping writes may take effect in either order, so we keep both.

use std::collections::{BTreeMap, VecDeque};

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Outcome};
use kvorum_sim::cluster::{Action, Answer, Operation};

use crate::format::{TraceAnswer, TraceEventKind};

/// A summary repeats at most this many writes, because it must be much shorter than the events that
/// it replaces.
const MAX_SUMMARY_WRITES: usize = 10_000;

/// Beyond this size, we stop checking etcd's clients, so that the cluster can run for months.
const MAX_BYTES: usize = 4_000_000;

/// The estimated size of a key or a write, not counting its text.
const ITEM_OVERHEAD_BYTES: usize = 100;

#[derive(Clone, Debug, Default)]
pub(crate) struct VisibleWrites {
    /// For each key that has been used, the successful writes that may not have been overwritten,
    /// in the order in which they succeeded.
    by_key: BTreeMap<Key, VecDeque<Write>>,
    /// The finished writes whose outcome is unknown. Nothing overwrites these.
    unknown: Vec<Write>,
    bytes: usize,
}

/// A client's write, with the numbers of the trace events in which it began and succeeded.
#[derive(Clone, Debug)]
pub(crate) struct Write {
    pub(crate) request: u64,
    pub(crate) client: ClientId,
    pub(crate) to: NodeId,
    pub(crate) command: Command,
    pub(crate) start_event: usize,
    /// `None` if the write may take effect at any time after it began, or never.
    pub(crate) success_event: Option<usize>,
}

/// The part of a trace's summary that repeats the visible writes.
pub(crate) struct WriteSummary {
    pub(crate) events: Vec<TraceEventKind>,
    /// Whether the oldest writes were left out because there were too many.
    pub(crate) is_incomplete: bool,
}

impl VisibleWrites {
    /// Counts a key toward the size limit. Even a key that's only read takes up memory in the
    /// linearizability checker.
    pub(crate) fn record_key(&mut self, key: &Key) {
        if !self.by_key.contains_key(key) {
            self.by_key.insert(key.clone(), VecDeque::new());
            self.bytes += ITEM_OVERHEAD_BYTES + key.as_str().len();
        }
    }

    pub(crate) fn is_too_large(&self) -> bool {
        self.bytes > MAX_BYTES
    }

    /// Records a finished write. One that failed is ignored, one with an unknown outcome is kept
    /// for good, and one that succeeded replaces the writes that it has overwritten.
    pub(crate) fn record_answer(&mut self, write: Write, answer: &Answer, event_number: usize) {
        let success_event = match answer {
            Answer::Outcome(outcome) => match outcome {
                Outcome::Written | Outcome::Deleted | Outcome::NotFound => Some(event_number),
                Outcome::Forgotten | Outcome::Expired(_) => None,
                Outcome::Mismatch(_) | Outcome::Unmet(_) => return,
            },
            // Like a failed condition, these guarantee that the write had no effect.
            Answer::Differed | Answer::Failed(_) => return,
            _ => None,
        };

        self.bytes += write.memory_size();
        if success_event.is_none() {
            return self.unknown.push(write);
        }

        // This write has overwritten those that had already succeeded when it began.
        let others = self.by_key.entry(write.command.key().clone()).or_default();
        let overwritten =
            others.partition_point(|other| other.success_event <= Some(write.start_event));
        self.bytes -= others.drain(..overwritten).map(|other| other.memory_size()).sum::<usize>();
        others.push_back(Write { success_event, ..write });
    }

    /// Returns the events that repeat the visible writes and the `pending` ones. If there are too
    /// many, only the newest are included.
    pub(crate) fn summarize(
        &self,
        pending: impl Iterator<Item = Write>,
        now: Time,
    ) -> WriteSummary {
        let writes = self.by_key.values().flatten().chain(&self.unknown).cloned().chain(pending);
        let by_start: BTreeMap<usize, Write> =
            writes.map(|write| (write.start_event, write)).collect();
        let omitted = by_start.len().saturating_sub(MAX_SUMMARY_WRITES);

        // All of the requests come before the first response, so the checker allows the writes to
        // take effect in any order.
        let (mut events, responses): (Vec<_>, Vec<_>) =
            by_start.into_values().skip(omitted).map(|write| write.into_events(now)).unzip();
        events.extend(responses);
        WriteSummary { events, is_incomplete: omitted > 0 }
    }
}

impl Write {
    fn memory_size(&self) -> usize {
        let expected = self.command.basic().and_then(|command| command.expected_value);
        let values = self.command.changes().filter_map(|(_, value)| value).chain(expected);
        let value_bytes: usize = values.map(|value| value.as_str().len()).sum();
        ITEM_OVERHEAD_BYTES + value_bytes
    }

    /// Converts this write to a request event and a response event, in a form that doesn't depend
    /// on the key's earlier value.
    fn into_events(self, now: Time) -> (TraceEventKind, TraceEventKind) {
        let sets_value = self.command.changes().any(|(_, value)| value.is_some());
        let (command, answer) = if self.success_event.is_some()
            && sets_value
            && let Some(unconditional) = self.command.clone().without_condition()
        {
            // The summary omits the old value, so a condition could no longer be checked.
            (unconditional, TraceAnswer::Written)
        } else {
            // With an unknown result, the checker accepts a write whether or not it took effect.
            (self.command, TraceAnswer::Unknown)
        };

        let request = self.request;
        let operation = Operation::Write(command);
        let action = Action::Request { client: self.client, operation, via: None }.to_string();
        (
            TraceEventKind::Asked { request, action, to: self.to.0, arrives_at: now },
            TraceEventKind::Answered { request, answer },
        )
    }
}
