//! The beats about the fate of a request: its entry is committed or discarded, and its client gets
//! an answer or gives up.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{ClientId, Command, Outcome, Word};
use kvorum_raft::{Change, Index, Node, NodeId, Position, QuorumCount, majority};
use kvorum_sim::cluster::{Answer, Cluster, Hop, Operation, RequestId};

use super::beat::{Beat, BeatKind, names};
use super::claim::Claim;
use super::quorum;
use super::requests::{has_entry, is_failure, is_in_a_log, subject};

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
    /// The entries that its attempts have created, the oldest first.
    entries: Vec<Position>,
    /// The nodes that have overwritten one of those entries, in ascending order.
    overwritten_by: Vec<NodeId>,
    /// The entry that was applied, which may belong to an earlier attempt.
    applied: Option<Position>,
    is_retried: bool,
}

impl Record {
    fn latest_entry(&self) -> Option<Position> {
        self.entries.last().copied()
    }

    /// The entry in which this request lives on after `lost` was overwritten.
    fn surviving_entry(&self, cluster: &Cluster, lost: Position) -> Option<Position> {
        let mut retries = self.entries.iter().copied().filter(|entry| entry.term > lost.term);
        self.applied.or_else(|| retries.find(|entry| is_in_a_log(cluster, *entry)))
    }

    /// The caption for `nodes`, which have replaced this request's `entry` with those of `leader`.
    fn describe_overwrite(
        &self,
        cluster: &Cluster,
        entry: Position,
        nodes: &[NodeId],
        leader: NodeId,
    ) -> Beat {
        let main_node = nodes.first().copied();
        let write = subject(&self.operation);
        let nodes_replace = match nodes {
            [node] => format!("{node} replaces"),
            [_, _] => format!("{} replace", names(nodes)),
            _ => format!("{} nodes replace", nodes.len()),
        };

        if let Some(survivor) = self.surviving_entry(cluster, entry) {
            let text = format!(
                "{nodes_replace} entry {}, an uncommitted attempt at {write}. The client's retry \
                 is entry {}.",
                entry.index, survivor.index
            );
            return Beat::new(BeatKind::Superseded, main_node, text).with_entry(Some(survivor));
        }

        let mut pending = cluster.request_traces();
        let is_retrying =
            pending.any(|request| request.id == self.id && request.client != ClientId::ONCE);
        let outcome = if is_retrying {
            "The client is still retrying."
        } else {
            "It was never committed, so no acknowledged write is lost."
        };
        let text = format!("{nodes_replace} {write} with {leader}'s entries. {outcome}");
        Beat::new(BeatKind::Discarded, main_node, text).with_nodes([leader]).with_entry(Some(entry))
    }
}

impl Outcomes {
    #[inline(never)]
    pub(super) fn note(&mut self, id: RequestId, operation: &Operation, hop: Hop) {
        if self.record(id).is_none() {
            let record = Record {
                id,
                operation: operation.clone(),
                entries: Vec::new(),
                overwritten_by: Vec::new(),
                applied: None,
                is_retried: false,
            };
            push_bounded(&mut self.0, record, MAX_RECORDS);
        }
        let Some(record) = self.0.iter_mut().find(|record| record.id == id) else { return };
        record.is_retried |= is_failure(hop);
        if let Hop::Appended { position, .. } = hop {
            record.is_retried |= !record.entries.is_empty();
            record.entries.push(position);
        }
        if let Hop::Committed { position, .. } | Hop::Repeated { position, .. } = hop {
            record.applied = Some(position);
        }
    }

    fn record(&self, id: RequestId) -> Option<&Record> {
        self.0.iter().find(|record| record.id == id)
    }

    /// Among the entries that a node has just removed, finds one from the latest manual request.
    #[inline(never)]
    pub(super) fn find_overwritten(
        &self,
        cluster: &Cluster,
        node: NodeId,
        removed: RangeInclusive<Index>,
    ) -> Option<Position> {
        let log = cluster.server(node)?.node()?.log();
        let is_removed = |entry: Position| {
            removed.contains(&entry.index)
                && log.term_at(*removed.start()).is_some_and(|term| term > entry.term)
        };
        let mut entries = self.0.iter().rev().flat_map(|record| record.entries.iter().copied());
        entries.find(|entry| is_removed(*entry))
    }

    /// The beat for a node that has overwritten `entry`. Returns `None` if other nodes are about to
    /// do the same, so that a single caption can name them all.
    #[inline(never)]
    pub(super) fn overwritten(
        &mut self,
        cluster: &Cluster,
        node: NodeId,
        entry: Position,
    ) -> Option<Beat> {
        let record = self.0.iter_mut().find(|record| record.entries.contains(&entry))?;
        if let Err(index) = record.overwritten_by.binary_search(&node) {
            record.overwritten_by.insert(index, node);
        }

        let leader = cluster.server(node)?.node()?.leader()?;
        let mut holders = cluster.servers().filter(|server| has_entry(server, entry));
        if holders.any(|holder| quorum::reaches(cluster, leader, holder.id())) {
            return None;
        }

        // In a fast run, several nodes overwrite the entry within one frame. The names are kept, so
        // that the last of those captions is complete.
        let nodes = record.overwritten_by.clone();
        let beat = record.describe_overwrite(cluster, entry, &nodes, leader);
        Some(beat.with_nodes(nodes).with_request(record.id))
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
            BeatKind::Saved => record.applied.or(record.latest_entry()),
            _ => record
                .applied
                .or(record.latest_entry())
                .filter(|entry| is_in_a_log(cluster, *entry)),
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
    let is_write = record.is_none_or(|record| matches!(record.operation, Operation::Write(_)));
    match record.and_then(Record::latest_entry) {
        None if !is_write && quorum::working_leader(cluster).is_some_and(Node::awaits_write) => {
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
