//! Counts the results of the clients' reads and writes.

use std::collections::BTreeMap;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_raft::Index;
use kvorum_raft::store::{Command, Outcome, Seq, SessionId, Value};

use super::SLOW_WRITE_THRESHOLD;
use crate::check::clients::Clients;
use crate::cluster::{Answer, Operation, RequestId};

/// How many writes with an unknown outcome to remember per key. Any of them may still be executed.
const MAX_UNKNOWN_WRITES: usize = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// Unordered; usually at most one per client.
    under_way: Vec<PendingOperation>,
    keys: BTreeMap<Digest, KeyWrites>,
    pub(super) acknowledged: u64,
    pub(super) failed: u64,
    pub(super) stale: u64,
    /// The slow writes that have ended.
    slow: u64,
}

/// A read or a write without an answer. Keys and values are known by their digests.
#[derive(Clone, Copy, Debug)]
struct PendingOperation {
    id: RequestId,
    began: Time,
    key: Digest,
    asked: OperationKind,
}

#[derive(Clone, Copy, Debug)]
enum OperationKind {
    /// The digest of the value to write. A delete has a digest too.
    Write(Digest),
    /// The index of the key's last acknowledged write when the read began.
    Read(Option<Index>),
}

/// The writes to a key whose values a current read may return without being stale.
#[derive(Clone, Debug, Default)]
struct KeyWrites {
    acknowledged: Option<Index>,
    /// Acknowledged values and their indexes in the log.
    values: Vec<(Index, Digest)>,
    /// The values of writes with an unknown outcome.
    doubtful: Vec<(SessionId, Seq, Digest)>,
}

fn digest(value: Option<&Value>) -> Digest {
    value.map_or(Digest::default(), |value| Digest(1).then(value.as_str().as_bytes()))
}

impl Requests {
    pub(super) fn began(&mut self, now: Time, id: RequestId, operation: &Operation) {
        let Some(key) = operation.key() else { return };
        let key = Digest::of(key.as_str().as_bytes());
        let asked = match operation {
            Operation::Write(Command::Set { value, .. } | Command::Cas { new: value, .. }) => {
                OperationKind::Write(digest(Some(value)))
            }
            Operation::Write(Command::Delete { .. }) => OperationKind::Write(digest(None)),
            Operation::Read { .. } | Operation::Change(_) => {
                OperationKind::Read(self.keys.get(&key).and_then(|written| written.acknowledged))
            }
        };
        self.under_way.push(PendingOperation { id, began: now, key, asked });
    }

    pub(super) fn ended(
        &mut self,
        now: Time,
        id: RequestId,
        (answer, wrote): (&Answer, Option<(SessionId, Seq)>),
        clients: &Clients,
    ) {
        let Some(at) = self.under_way.iter().position(|other| other.id == id) else { return };
        let PendingOperation { began, key, asked, .. } = self.under_way.swap_remove(at);
        match (asked, answer) {
            (OperationKind::Read(Some(since)), Answer::Value(value)) => {
                let is_fresh = self.is_fresh(key, digest(value.as_ref()), since, clients);
                self.stale += u64::from(!is_fresh);
            }
            (OperationKind::Read(_), _) => {}
            (OperationKind::Write(value), _) => {
                let is_known = matches!(answer, Answer::Outcome(outcome) if outcome.tells());
                self.acknowledged += u64::from(is_known);
                self.failed += u64::from(!is_known);
                self.slow += u64::from(now.since(began) >= SLOW_WRITE_THRESHOLD);
                if let Some(wrote) = wrote {
                    self.wrote((key, value), answer, wrote, clients);
                }
            }
        }
    }

    /// Records a write's effect on its key.
    fn wrote(
        &mut self,
        (key, value): (Digest, Digest),
        answer: &Answer,
        (session, seq): (SessionId, Seq),
        clients: &Clients,
    ) {
        let written = self.keys.entry(key).or_default();
        match answer {
            Answer::Outcome(Outcome::Mismatch(_)) => {}
            Answer::Outcome(Outcome::Written | Outcome::Deleted | Outcome::NotFound) => {
                let Some(index) = clients.place(session, seq) else { return };
                written.acknowledged = written.acknowledged.max(Some(index));
                written.values.push((index, value));
                // A pending read may still return the value from when it began.
                let reads = self.under_way.iter().filter(|other| other.key == key);
                let since = reads.filter_map(|read| match read.asked {
                    OperationKind::Read(since) => since,
                    OperationKind::Write(_) => None,
                });
                let oldest = since.min().min(written.acknowledged).or(written.acknowledged);
                written.values.retain(|(index, _)| Some(*index) >= oldest);
            }
            _ => {
                written.doubtful.push((session, seq, value));
                if written.doubtful.len() > MAX_UNKNOWN_WRITES {
                    written.doubtful.remove(0);
                }
            }
        }
    }

    /// Whether the key may have had this value at or after the index `since`.
    fn is_fresh(&self, key: Digest, value: Digest, since: Index, clients: &Clients) -> bool {
        let Some(written) = self.keys.get(&key) else { return true };
        written.values.iter().any(|(index, other)| *other == value && *index >= since)
            || self.under_way.iter().any(|other| {
                other.key == key
                    && matches!(other.asked, OperationKind::Write(other) if other == value)
            })
            || written.doubtful.iter().any(|(session, seq, other)| {
                *other == value && clients.place(*session, *seq) >= Some(since)
            })
    }

    /// The slow writes, with those that are still under way.
    pub(super) fn slow(&self, now: Time) -> u64 {
        let is_slow = |other: &&PendingOperation| {
            matches!(other.asked, OperationKind::Write(_))
                && now.since(other.began) >= SLOW_WRITE_THRESHOLD
        };
        self.slow + self.under_way.iter().filter(is_slow).count() as u64
    }
}
