//! The causes of the messages of Kvorum's own Raft, so that their effects can be traced back to
//! their senders.

use std::rc::Rc;

use kvorum_raft::{AppendResult, Entry, Envelope, Index, Message, NodeId, Position};

use super::event::Event;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{EntryCause, NodeCauses, SentMessageCauses};

/// The causes of a message that the node with these notes has just sent.
pub(super) fn causes_of_envelope(
    event: &Event,
    notes: &NodeCauses,
    envelope: &Envelope,
) -> SentMessageCauses {
    let Envelope { from, to, ref message, .. } = *envelope;
    let mut sent_message = SentMessageCauses {
        term: Some(Rc::clone(&notes.term.1)),
        leads: notes.leads.then(|| Rc::clone(&notes.role)),
        ..SentMessageCauses::default()
    };
    sent_message.main = match *message {
        Message::PreVote { .. } => Some(Rc::clone(&notes.role)),
        Message::RequestVote { .. } => Some(Rc::clone(notes.durable_cause(&notes.role))),
        Message::RequestVoteResponse { vote_granted: true } => {
            notes.vote.as_ref().map(|(_, why)| Rc::clone(notes.durable_cause(why)))
        }
        Message::AppendEntries { prev, ref entries, leader_commit, .. } => {
            sent_message.commit = leader_commit.and_then(|index| notes.commit_of(index).cloned());
            sent_message.entries = entry_notes(notes, prev, entries);
            let main = Some(Rc::clone(&notes.role));
            if entries.is_empty() {
                main
            } else {
                record_sending(event, from, to, prev, &sent_message)
            }
        }
        Message::AppendEntriesResponse {
            result: AppendResult::Matched { match_index: Some(last) },
            ..
        } => {
            let entry = notes.entry(last).or_else(|| notes.commit_of(last));
            let synced = event.persisted.clone().or_else(|| notes.synced_of(last, entry));
            synced.or_else(|| entry.cloned())
        }
        Message::InstallSnapshot { .. } => {
            sent_message.keys = notes.snapshot.as_ref().map(|(_, keys)| Rc::clone(keys));
            notes.sends_snapshot.clone()
        }
        Message::InstallSnapshotResponse { last, .. } => notes.commit_of(last.index).cloned(),
        Message::TimeoutNow => notes.asked_to_stand.clone(),
        Message::AppendEntriesResponse { .. }
        | Message::PreVoteResponse { .. }
        | Message::RequestVoteResponse { .. } => event.last.clone(),
    };
    sent_message
}

/// The cause of sending entries to a follower: a new event, caused by the leadership. `None` if the
/// leader appended them in this same event.
fn record_sending(
    event: &Event,
    by: NodeId,
    to: NodeId,
    prev: Option<Position>,
    sent_message: &SentMessageCauses,
) -> Option<CauseRef> {
    let first = Index::after(prev.map(|prev| prev.index));
    let last = Index::new(first.get() + (sent_message.entries.len() as u64).saturating_sub(1))?;
    if sent_message.entries.last().is_some_and(|entry| entry.why.position == event.position) {
        return None;
    }
    let causes = sent_message.leads.iter().cloned().collect();
    Some(event.record(CausalDetail::Sent { by, to, first, last }, causes))
}

/// The notes of a message's entries; empty if they are not all known.
fn entry_notes(notes: &NodeCauses, prev: Option<Position>, entries: &[Entry]) -> Vec<EntryCause> {
    let first = Index::after(prev.map(|prev| prev.index)).get();
    let note = |(place, entry): (usize, &Entry)| {
        let known = notes.entries.get(&Index::new(first + place as u64)?)?;
        (known.term == entry.term).then(|| known.clone())
    };
    entries.iter().enumerate().map(note).collect::<Option<_>>().unwrap_or_default()
}
