//! Works out the causes of the built-in Raft's messages, so that their effects can be traced back
//! to the sender.

use std::rc::Rc;

use kvorum_raft::{AppendResult, Entry, Envelope, Index, Message, NodeId};

use super::event::ReplayEvent;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{EntryCause, MessageCauses, NodeCauses};

/// Works out the causes of a Raft message that was just sent, given the causes of the sender's
/// state.
pub(super) fn raft_message_causes(
    event: &ReplayEvent,
    sender: &NodeCauses,
    envelope: &Envelope,
) -> MessageCauses {
    let Envelope { from, to, ref message, .. } = *envelope;
    let mut causes = MessageCauses {
        term: Some(Rc::clone(&sender.term.cause)),
        leadership: sender.is_leader.then(|| Rc::clone(&sender.role)),
        ..MessageCauses::default()
    };

    // Some messages carry more of the sender's state, which has causes of its own.
    match *message {
        Message::AppendEntries { prev, ref entries, leader_commit, .. } => {
            let first_index = Index::after(prev.map(|prev| prev.index));
            causes.entries = entry_causes(sender, first_index, entries).unwrap_or_default();
            causes.commit = leader_commit.and_then(|index| sender.commit_cause(index).cloned());
            causes.sending = if entries.is_empty() {
                Some(Rc::clone(&sender.role))
            } else {
                record_sent_entries(event, from, to, first_index, &causes)
            };
        }
        Message::InstallSnapshot { .. } => {
            causes.snapshot_keys =
                sender.snapshot.as_ref().map(|snapshot| Rc::clone(&snapshot.keys));
            causes.sending = sender.snapshot_sent.clone();
        }
        _ => causes.sending = sending_cause(event, sender, message).cloned(),
    }
    causes
}

/// The event that made a node send a message other than AppendEntries or InstallSnapshot.
fn sending_cause<'a>(
    event: &'a ReplayEvent,
    sender: &'a NodeCauses,
    message: &Message,
) -> Option<&'a CauseRef> {
    match *message {
        Message::PreVote { .. } => Some(&sender.role),

        // A node requests or grants a vote only after saving its own vote to disk.
        Message::RequestVote { .. } => Some(sender.durable_cause(&sender.role)),
        Message::RequestVoteResponse { vote_granted: true } => {
            Some(sender.durable_cause(sender.vote_cause()?))
        }

        // Likewise, a follower normally acknowledges entries only after saving them.
        Message::AppendEntriesResponse {
            result: AppendResult::Matched { match_index: Some(index) },
            ..
        } => {
            let appended = sender.entry_cause(index).or_else(|| sender.commit_cause(index));
            let fsync =
                event.log_fsync.as_ref().or_else(|| sender.log_fsync_cause(index, appended));
            fsync.or(appended)
        }

        Message::InstallSnapshotResponse { last, .. } => sender.commit_cause(last.index),
        Message::TimeoutNow => sender.last_transfer_step.as_ref(),

        // Any other response follows from the decision that the node just reported.
        Message::AppendEntriesResponse { .. }
        | Message::PreVoteResponse { .. }
        | Message::RequestVoteResponse { .. } => event.last_fact.as_ref(),

        // `raft_message_causes` handles these itself.
        Message::AppendEntries { .. } | Message::InstallSnapshot { .. } => None,
    }
}

/// Records that a leader is sending entries to a follower, with its leadership as the cause.
/// Returns `None` if the leader has only just appended them, because the append is then enough
/// to explain the follower's copies.
fn record_sent_entries(
    event: &ReplayEvent,
    leader: NodeId,
    follower: NodeId,
    first: Index,
    message: &MessageCauses,
) -> Option<CauseRef> {
    let was_just_appended =
        message.entries.last().is_some_and(|entry| entry.cause.position == event.position);
    if was_just_appended {
        return None;
    }

    let last = Index::new(first.get() + (message.entries.len() as u64).saturating_sub(1))?;
    let detail = CausalDetail::Sent { by: leader, to: follower, first, last };
    Some(event.record(detail, Vec::from_iter(message.leadership.clone())))
}

/// Looks up the causes of a message's entries, which start at `first_index` in the sender's log.
/// Returns `None` unless all of them are known.
fn entry_causes(
    sender: &NodeCauses,
    first_index: Index,
    entries: &[Entry],
) -> Option<Vec<EntryCause>> {
    let mut causes = Vec::new();
    for (index, entry) in (first_index.get()..).zip(entries) {
        let known = sender.entries.get(&Index::new(index)?)?;
        if known.term != entry.term {
            return None;
        }
        causes.push(known.clone());
    }
    Some(causes)
}
