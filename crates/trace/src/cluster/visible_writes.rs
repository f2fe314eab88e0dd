//! The writes whose values a later read may still find.
//!
//! A long live trace drops its first half. Its summary repeats these writes, so that the judge of
//! linearizability can explain the answers in the second half.

use std::collections::BTreeMap;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Outcome};
use kvorum_sim::cluster::{Action, Answer, Operation};

use crate::format::{TraceAnswer, TraceEventKind};

/// How many writes a summary repeats. It must be much shorter than the events that it replaces.
const MAX_RETOLD: usize = 10_000;

/// The size at which the clients of an etcd are no longer judged, so that it can serve for months.
const MAX_BYTES: usize = 4_000_000;

/// The size of a key or a write, without its text.
const ITEM_BYTES: usize = 100;

#[derive(Clone, Debug, Default)]
pub(crate) struct VisibleWrites {
    /// For each key that was used, the writes that have ended and were not certainly overwritten.
    by_key: BTreeMap<Key, Vec<Write>>,
    bytes: usize,
}

/// A client's write. `began` and `succeeded` count the events of the trace.
#[derive(Clone, Debug)]
pub(crate) struct Write {
    pub(crate) request: u64,
    pub(crate) client: ClientId,
    pub(crate) to: NodeId,
    pub(crate) command: Command,
    pub(crate) began: usize,
    /// `None` if the write may take effect at any time after it began, or never.
    pub(crate) succeeded: Option<usize>,
}

impl VisibleWrites {
    /// Counts a key even if it is only read, since the judge remembers it too.
    pub(crate) fn record_key(&mut self, key: &Key) {
        if !self.by_key.contains_key(key) {
            self.by_key.insert(key.clone(), Vec::new());
            self.bytes += ITEM_BYTES + key.as_str().len();
        }
    }

    pub(crate) fn is_too_large(&self) -> bool {
        self.bytes > MAX_BYTES
    }

    /// Takes note of a write that has ended with the event `now`.
    pub(crate) fn record_answer(&mut self, write: Write, answer: &Answer, now: usize) {
        let succeeded = match answer {
            Answer::Outcome(Outcome::Written | Outcome::Deleted | Outcome::NotFound) => Some(now),
            Answer::Outcome(Outcome::Mismatch(_)) | Answer::Differed | Answer::Failed(_) => return,
            _ => None,
        };
        let others = self.by_key.entry(write.command.key().clone()).or_default();
        if succeeded.is_some() {
            let overwritten = others
                .extract_if(.., |other| other.succeeded.is_some_and(|end| end <= write.began));
            self.bytes -= overwritten.map(|other| other.bytes()).sum::<usize>();
        }
        self.bytes += write.bytes();
        others.push(Write { succeeded, ..write });
    }

    /// The events that repeat these writes and the pending ones, and whether some were left out.
    /// All begin before the first ends, so they may take effect in any order.
    pub(crate) fn retell(
        &self,
        pending: impl Iterator<Item = Write>,
        now: Time,
    ) -> (Vec<TraceEventKind>, bool) {
        let all = self.by_key.values().flatten().cloned().chain(pending);
        let all: BTreeMap<usize, Write> = all.map(|write| (write.began, write)).collect();
        let left_out = all.len().saturating_sub(MAX_RETOLD);
        let (mut asked, answered): (Vec<_>, Vec<_>) =
            all.into_values().skip(left_out).map(|write| write.retell(now)).unzip();
        asked.extend(answered);
        (asked, left_out > 0)
    }
}

impl Write {
    fn bytes(&self) -> usize {
        ITEM_BYTES
            + match &self.command {
                Command::Set { value, .. } => value.as_str().len(),
                Command::Cas { old, new, .. } => old.as_str().len() + new.as_str().len(),
                Command::Delete { .. } => 0,
            }
    }

    /// The request and its answer, in a form that needs no earlier value of the key. A pending
    /// write is given up, because it may have taken effect already.
    fn retell(self, now: Time) -> (TraceEventKind, TraceEventKind) {
        let (command, answer) = match (self.command, self.succeeded) {
            (Command::Set { key, value } | Command::Cas { key, new: value, .. }, Some(_)) => {
                (Command::Set { key, value }, TraceAnswer::Written)
            }
            (command, _) => (command, TraceAnswer::Unknown),
        };
        let (request, operation) = (self.request, Operation::Write(command));
        let action = Action::Request { client: self.client, operation, via: None }.to_string();
        (
            TraceEventKind::Asked { request, action, to: self.to.0, arrives_at: now },
            TraceEventKind::Answered { request, answer },
        )
    }
}
