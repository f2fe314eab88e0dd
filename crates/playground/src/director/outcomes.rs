//! The beats about the fate of a request: its entry is committed or discarded, and its client gets
//! an answer or gives up.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{ClientId, Command, Outcome, Word};
use kvorum_raft::{Change, Index, Node, NodeId, Position, QuorumCount, majority};
use kvorum_sim::cluster::{Answer, Cluster, Hop, Operation, RequestId};

use super::beat::{Beat, BeatKind};
use super::claim::Claim;
use super::quorum;
use super::requests::{is_failure, is_in_a_log, subject};

/// The number of requests that are remembered.
const MAX_RECORDS: usize = 32;

/// The latest manual requests. The cluster forgets a request with its answer, but its entry may be
/// discarded much later.
#[derive(Debug, Default)]
pub(super) struct Outcomes(VecDeque<Record>);

#[derive(Debug)]
struct Record {
    id: RequestId,
    operation: Operation,
    /// The entry of its latest attempt.
    entry: Option<Position>,
    /// The entry that was applied, which may belong to an earlier attempt.
    applied: Option<Position>,
    is_retried: bool,
}

impl Outcomes {
    #[inline(never)]
    pub(super) fn note(&mut self, id: RequestId, operation: &Operation, hop: Hop) {
        if self.record(id).is_none() {
            let record = Record {
                id,
                operation: operation.clone(),
                entry: None,
                applied: None,
                is_retried: false,
            };
            push_bounded(&mut self.0, record, MAX_RECORDS);
        }
        let Some(record) = self.0.iter_mut().find(|record| record.id == id) else { return };
        record.is_retried |= is_failure(hop);
        if let Hop::Appended { position, .. } = hop {
            record.is_retried |= record.entry.is_some();
            record.entry = Some(position);
        }
        if let Hop::Committed { position, .. } | Hop::Repeated { position, .. } = hop {
            record.applied = Some(position);
        }
    }

    fn record(&self, id: RequestId) -> Option<&Record> {
        self.0.iter().find(|record| record.id == id)
    }

    /// The beat for a node that has removed these entries, if one of them is a manual request.
    #[inline(never)]
    pub(super) fn discarded(
        &self,
        cluster: &Cluster,
        node: NodeId,
        removed: RangeInclusive<Index>,
    ) -> Option<Beat> {
        let log = cluster.server(node)?.node()?.log();
        let is_removed = |entry: Position| {
            removed.contains(&entry.index)
                && log.term_at(*removed.start()).is_some_and(|term| term > entry.term)
        };
        let record = self.0.iter().rfind(|record| record.entry.is_some_and(is_removed))?;
        let winner = || {
            let key = record.operation.key()?;
            let value = cluster.server(cluster.leader()?)?.store()?.get(key)?;
            Some(format!(" `{key} = {}` remains.", Word(value.as_str())))
        };
        let sequel = if cluster.request_traces().any(|request| request.id == record.id) {
            " The client is still retrying.".to_string()
        } else {
            winner().unwrap_or_default()
        };
        let lost = noun_phrase(&record.operation);
        let text = format!("{lost} was never committed, so it's discarded.{sequel}");
        let beat = Beat::new(BeatKind::Discarded, Some(node), text);
        Some(beat.with_entry(record.entry).with_request(record.id))
    }

    /// The beat for the end of a request.
    #[inline(never)]
    pub(super) fn answered(
        &self,
        cluster: &Cluster,
        (id, client): (RequestId, ClientId),
        operation: &Operation,
        answer: &Answer,
    ) -> Beat {
        let record = self.record(id);
        let whose = if client.is_own() { String::new() } else { format!(" from {client}") };
        let request = format!("{}{whose}", noun_phrase(operation));
        let is_retried = record.is_some_and(|record| record.is_retried);
        let beat = match (operation, answer) {
            _ if let Some((kind, rest)) = client_result(operation, answer, is_retried) => {
                let name = if client.is_own() { "You".to_string() } else { client.to_string() };
                let beat = Beat::new(kind, None, format!("{name} {rest}"));
                Beat { of_client: Some((client.into(), rest)), ..beat }
            }
            (Operation::Change(change), Answer::Changed) => changed(cluster, change),
            (_, Answer::Unknown | Answer::Unread) => {
                let kind = if client.is_own() { BeatKind::GaveUp } else { BeatKind::Event };
                Beat::new(kind, None, format!("{request} timed out{}", prospect(cluster, record)))
            }
            _ => {
                let text = format!("{request} got this response: {answer}.");
                let mut beat = Beat::new(BeatKind::Event, None, text);
                if let Operation::Change(change) = operation {
                    beat.subject.add_change(change);
                }
                beat
            }
        };
        let entry = record.and_then(|record| match beat.kind {
            BeatKind::Saved => record.applied.or(record.entry),
            _ => record.applied.or(record.entry).filter(|entry| is_in_a_log(cluster, *entry)),
        });
        beat.with_entry(entry).with_request(id)
    }
}

/// An operation at the start of a sentence: ``The write `city = Oslo` ``.
fn noun_phrase(operation: &Operation) -> String {
    let noun = if matches!(operation, Operation::Write(Command::Set { .. })) {
        "write"
    } else {
        "request"
    };
    format!("The {noun} {}", subject(operation))
}

/// The sentence about a finished read or write, without the client's name at its start.
fn client_result(
    operation: &Operation,
    answer: &Answer,
    is_retried: bool,
) -> Option<(BeatKind, String)> {
    let key = operation.key()?;
    let how = if is_retried { " after a retry" } else { "" };
    Some(match (operation, answer) {
        (
            Operation::Write(Command::Set { value, .. } | Command::Cas { new: value, .. }),
            Answer::Outcome(Outcome::Written),
        ) => {
            let value = Word(value.as_str());
            (
                BeatKind::Saved,
                format!("wrote `{key} = {value}`{how}. It's committed, so it won't be lost."),
            )
        }
        (_, Answer::Outcome(Outcome::Deleted)) => (
            BeatKind::Saved,
            format!("deleted `{key}`{how}. The delete was committed like any other write."),
        ),
        (_, Answer::Outcome(Outcome::NotFound)) => {
            (BeatKind::Read, format!("tried to delete `{key}`, but that key doesn't exist."))
        }
        (_, Answer::Value(Some(value))) => {
            (BeatKind::Read, format!("read `{key} = {}`.", Word(value.as_str())))
        }
        (_, Answer::Value(None)) => {
            (BeatKind::Read, format!("tried to read `{key}`, but that key wasn't found."))
        }
        _ => return None,
    })
}

/// The beat for the commit of a manual write.
#[inline(never)]
pub(super) fn committed(
    leader: NodeId,
    entry: Position,
    operation: &Operation,
    copies: QuorumCount,
) -> Beat {
    let who = if copies.of == 1 { "The only voter" } else { "A majority" };
    let text = format!("{who} has stored {}, so it's committed.", subject(operation));
    Beat::new(BeatKind::Committed, Some(leader), text).with_entry(Some(entry))
}

fn changed(cluster: &Cluster, change: &Change) -> Beat {
    let what = match change {
        Change::Add(node) => format!("{node} has caught up and can now vote."),
        Change::Remove(node) => format!("{node} has been removed."),
        Change::Learn(node) | Change::Demote(node) => {
            format!("{node} now receives the log but doesn't vote.")
        }
        Change::Members(_) => "The new voters have taken over.".to_string(),
    };
    let voters = cluster.members().voters();
    let text = match voters.len() {
        1 => format!("{what} The only voter is a majority by itself."),
        count => format!("{what} A majority is now {} of {count} nodes.", majority(voters)),
    };
    let mut beat = Beat::new(BeatKind::Changed, None, text).claiming(Claim::Voters(voters.len()));
    beat.subject.add_change(change);
    beat
}

/// Finishes the sentence about a request that timed out, saying whether it can still take effect.
fn prospect(cluster: &Cluster, record: Option<&Record>) -> &'static str {
    let is_read = record.is_some_and(|record| matches!(record.operation, Operation::Read { .. }));
    let is_missing_from_leader = |entry: Position| {
        quorum::working_leader(cluster).is_some_and(|leader| !leader.log().contains(Some(entry)))
    };
    match record.and_then(|record| record.entry) {
        _ if is_read && quorum::working_leader(cluster).is_some_and(Node::awaits_write) => {
            " because the leader has yet to commit a write in its term."
        }
        _ if is_read => ", so the client gave up.",
        Some(entry) if is_missing_from_leader(entry) => {
            ". The new leader doesn't have it, but the client can't tell."
        }
        Some(_) => ", but it may still be committed later.",
        None => ". The client can't tell whether it took effect.",
    }
}
