//! Captions for how a request ends. Its entry is either committed or overwritten, and its client
//! either gets a response or gives up.

mod overwrites;
mod races;
mod revisions;
mod timeouts;

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{ClientId, Outcome};
use kvorum_raft::{Change, NodeId, Position, QuorumCount, majority};
use kvorum_sim::cluster::{Answer, Cluster, Hop, Operation, RequestId};

pub(crate) use self::revisions::caption_for_expiry;
use super::requests::{is_failure, is_in_any_log, operation_label, pair_label};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::view::code;

/// How many requests to remember.
const MAX_RECORDS: usize = 32;

/// The history of the latest manual requests. The cluster forgets a request once it has responded,
/// but the request's entry may be overwritten much later.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    records: VecDeque<RequestRecord>,
    /// The number of hops that have been recorded, which puts the requests in order.
    hop_count: u64,
}

#[derive(Debug)]
struct RequestRecord {
    id: RequestId,
    client: ClientId,
    operation: Operation,
    /// The value of `hop_count` when a node first responded.
    served_at: Option<u64>,
    /// The entries that were appended for this request, oldest first. Each retry can add one.
    entries: Vec<Position>,
    /// Which nodes have overwritten which of those entries.
    overwrites: Vec<(NodeId, Position)>,
    /// The entry that was applied, which may belong to an earlier attempt.
    applied: Option<Position>,
    is_retried: bool,
    /// The nodes that have yet to append or reject the latest attempt that was sent to them.
    unsettled: Vec<NodeId>,
}

impl RequestRecord {
    fn latest_entry(&self) -> Option<Position> {
        self.entries.last().copied()
    }

    /// The entry to highlight in the caption for this request's response.
    fn entry_to_highlight(&self, cluster: &Cluster, kind: BeatKind) -> Option<Position> {
        let entry = self.applied.or(self.latest_entry())?;

        // Unless the write succeeded, its entry may have been overwritten everywhere.
        (kind == BeatKind::Saved || is_in_any_log(cluster, entry)).then_some(entry)
    }
}

/// A request that has finished.
pub(crate) struct Response<'a> {
    pub(crate) id: RequestId,
    pub(crate) client: ClientId,
    /// What to call the client, unless it's the user's own.
    pub(crate) name: String,
    pub(crate) operation: &'a Operation,
    pub(crate) answer: &'a Answer,
}

impl Outcomes {
    /// Adds a step to a request's history, and starts that history if the request is new.
    #[inline(never)]
    pub(crate) fn record_hop(
        &mut self,
        id: RequestId,
        client: ClientId,
        operation: &Operation,
        hop: Hop,
    ) {
        if self.find(id).is_none() {
            let record = RequestRecord {
                id,
                client,
                operation: operation.clone(),
                served_at: None,
                entries: Vec::new(),
                overwrites: Vec::new(),
                applied: None,
                is_retried: false,
                unsettled: Vec::new(),
            };
            push_bounded(&mut self.records, record, MAX_RECORDS);
        }
        let Some(record) = self.records.iter_mut().find(|record| record.id == id) else { return };

        self.hop_count += 1;
        match hop {
            Hop::Answered { .. } if record.served_at.is_none() => {
                record.served_at = Some(self.hop_count)
            }
            Hop::Sent { to, .. } if !record.unsettled.contains(&to) => record.unsettled.push(to),
            Hop::Appended { by, .. } | Hop::Redirected { by, .. } => {
                record.unsettled.retain(|node| *node != by);
            }
            _ => {}
        }

        match hop {
            Hop::Appended { position, .. } => {
                if !record.entries.is_empty() {
                    record.is_retried = true;
                }
                record.entries.push(position);
            }
            Hop::Committed { position, .. } | Hop::Repeated { position, .. } => {
                record.applied = Some(position);
            }
            _ if is_failure(hop) => record.is_retried = true,
            _ => {}
        }
    }

    fn find(&self, id: RequestId) -> Option<&RequestRecord> {
        self.records.iter().find(|record| record.id == id)
    }

    pub(crate) fn sender_of(&self, id: RequestId) -> Option<ClientId> {
        Some(self.find(id)?.client)
    }

    /// The entry with which a write took effect or was rejected.
    pub(crate) fn applied_entry(&self, id: RequestId) -> Option<Position> {
        self.find(id)?.applied
    }

    /// The caption for a request that has finished, whether it succeeded, failed, or timed out.
    #[inline(never)]
    pub(crate) fn caption_for_response(&self, cluster: &Cluster, response: &Response<'_>) -> Beat {
        let Response { id, operation, answer, .. } = *response;
        let record = self.find(id);
        if matches!(answer, Answer::Unknown | Answer::Unread) {
            return timeouts::caption(cluster, response, record).with_request(id);
        }

        let is_retried = record.is_some_and(|record| record.is_retried);
        let race = record.and_then(|record| self.describe_race(cluster, record));

        let beat = if let Some(beat) = caption_for_result(response, is_retried, race) {
            beat
        } else if let (Operation::Change(change), Answer::Changed) = (operation, answer) {
            caption_for_completed_change(cluster, change)
        } else {
            caption_for_other_response(response)
        };

        let entry = record.and_then(|record| record.entry_to_highlight(cluster, beat.kind));
        beat.with_entry(entry).with_request(id)
    }
}

/// Names a request at the start of a sentence, as in ``The write `city = Oslo` ``. The client is
/// mentioned unless it's the user's own.
fn noun_phrase(Response { client, name, operation, .. }: &Response<'_>) -> String {
    let noun = if operation.assignment().is_some() { "write" } else { "request" };
    let from_client = if client.is_own() { String::new() } else { format!(" from {name}") };
    format!("The {noun} {}{from_client}", operation_label(operation))
}

/// The caption for a read or write with an ordinary result, such as "You read `city = Oslo`."
fn caption_for_result(
    Response { client, name, operation, answer, .. }: &Response<'_>,
    is_retried: bool,
    race: Option<&str>,
) -> Option<Beat> {
    let (kind, text_after_name) = describe_result(operation, answer, is_retried, race)?;
    let name = if client.is_own() { "You" } else { name };

    let mut beat = Beat::new(kind, None, format!("{name} {text_after_name}"));
    beat.of_client = Some(((*client).into(), text_after_name));
    Some(beat)
}

/// The fallback caption, which simply quotes the response.
fn caption_for_other_response(response: &Response<'_>) -> Beat {
    let mut answer = response.answer.to_string();
    if answer.contains('`') {
        answer = code(&answer);
    }

    let text = format!("{} got this response: {answer}.", noun_phrase(response));
    let mut beat = Beat::new(BeatKind::Event, None, text);
    if let Operation::Change(change) = response.operation {
        beat.subject.add_change(change);
    }
    beat
}

/// Describes the result of a read or write. Returns the kind of caption and the text that follows
/// the client's name, or `None` if the response isn't an ordinary result.
fn describe_result(
    operation: &Operation,
    answer: &Answer,
    is_retried: bool,
    race: Option<&str>,
) -> Option<(BeatKind, String)> {
    if let Some(result) = revisions::describe_result(operation, answer) {
        return Some(result);
    }

    let key = operation.key()?;
    let key_label = code(&key.shown());
    let after_retry = if is_retried { " after a retry" } else { "" };

    match answer {
        Answer::Outcome(Outcome::Written) => {
            let write = pair_label(key, operation.command()?.basic()?.new_value?);
            let fate = race.unwrap_or("It's committed, so it won't be lost.");
            Some((BeatKind::Saved, format!("wrote {write}{after_retry}. {fate}")))
        }
        Answer::Outcome(Outcome::Deleted) => {
            let text = format!(
                "deleted {key_label}{after_retry}. The delete was committed like any other write."
            );
            Some((BeatKind::Saved, text))
        }
        Answer::Outcome(Outcome::NotFound) => Some((
            BeatKind::Read,
            format!("tried to delete {key_label}, but that key doesn't exist."),
        )),
        Answer::Value(Some(value)) => {
            Some((BeatKind::Read, format!("read {}.", pair_label(key, value))))
        }
        Answer::Value(None) => {
            Some((BeatKind::Read, format!("tried to read {key_label}, but that key wasn't found.")))
        }
        Answer::Outcome(
            Outcome::Mismatch(_) | Outcome::Unmet(_) | Outcome::Forgotten | Outcome::Expired(_),
        )
        | Answer::Differed
        | Answer::Failed(_)
        | Answer::Changed
        | Answer::Ended { .. }
        | Answer::Refused(_)
        | Answer::Unknown
        | Answer::Unread => None,
    }
}

/// The caption for a manual write that the leader has just committed.
#[inline(never)]
pub(crate) fn caption_for_commit(
    leader: NodeId,
    entry: Position,
    operation: &Operation,
    copies: QuorumCount,
) -> Beat {
    let who = if copies.of == 1 { "The only voter" } else { "A majority" };
    let text = format!("{who} has stored {}, so it's committed.", operation_label(operation));
    Beat::new(BeatKind::Committed, Some(leader), text).with_entry(Some(entry))
}

/// The caption for a completed membership change, which also gives the size of the new majority.
fn caption_for_completed_change(cluster: &Cluster, change: &Change) -> Beat {
    let summary = match change {
        Change::Add(node) => format!("{node} has caught up and can now vote."),
        Change::Remove(node) => format!("{node} has been removed."),
        Change::Learn(node) | Change::Demote(node) => {
            format!("{node} now receives the log but doesn't vote.")
        }
        Change::Members(_) => "The new voters have taken over.".to_string(),
    };

    let voters = cluster.members().voters();
    let text = match voters.len() {
        1 => format!("{summary} The only voter is a majority by itself."),
        count => format!("{summary} A majority is now {} of {count} nodes.", majority(voters)),
    };

    let mut beat = Beat::new(BeatKind::Changed, None, text).claiming(Claim::Voters(voters.len()));
    beat.subject.add_change(change);
    beat
}
