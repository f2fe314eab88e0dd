//! Infers logs and commit indexes from the messages between a leader and its followers.
//!
//! We learn the leader's log from the entries that it sends. A follower might reject them, so its
//! log changes only when it responds. If it acknowledges index 8, its log must match the leader's
//! up to there, so we copy whatever we know about entries 1 to 8 from the leader's log.

use std::sync::Arc;

use kvorum_raft::{Index, NodeId, Note, Term};
use kvorum_sim::cluster::RaftChange;

use super::{Inference, agreement};
use crate::cluster::member::{EntryId, Member};
use crate::format::message::{Entry, Kind, RaftMessage};

/// The leader's side of replication.
impl Inference<'_> {
    /// Handles a message that only a leader sends. Besides the sender's role, it can reveal the
    /// sender's entries, the length of its log, and its commit index.
    pub(super) fn on_leader_message_sent(
        &mut self,
        leader: NodeId,
        to: NodeId,
        message: &RaftMessage,
    ) {
        self.mark_as_leader(leader);
        for entry in &message.entries {
            self.record_leader_entry(leader, &Arc::new(entry.clone()));
        }

        let Some(member) = self.members.get_mut(&leader) else { return };
        member.timer_reset_at = self.event_facts.now;
        if matches!(message.kind, Kind::App | Kind::Snap) {
            member.log.extend_to(message.index);
        }

        match message.kind {
            Kind::Snap => {
                if let Some(last) = EntryId::named_in(message).position() {
                    self.event_facts.note(leader, Note::SendsSnapshot { follower: to, last });
                }
            }
            Kind::TimeoutNow => self.event_facts.note(leader, Note::AskedToStand { to }),
            _ => self.advance_leader_commit(leader, message.commit),
        }
    }

    /// Adds an entry that `leader` has sent to its log. If the entry extends the log and is from
    /// the leader's own term, this also reports it as a new proposal.
    fn record_leader_entry(&mut self, leader: NodeId, entry: &Arc<Entry>) {
        let Some(member) = self.members.get_mut(&leader) else { return };
        let is_new_proposal = entry.index > member.log.last_index() && entry.term == member.term;
        member.log.insert(entry);

        if is_new_proposal && let Some(position) = EntryId::of(entry).position() {
            self.event_facts.note(leader, Note::Proposed { position, noop: entry.is_noop() });
            self.requests.mark_appended(leader, position, &entry.what, self.event_facts);
        }
    }

    /// Raises the leader's commit index to the one that it has announced. The event log explains
    /// the commit if the acknowledgments that we've seen justify it.
    fn advance_leader_commit(&mut self, leader: NodeId, commit_index: u64) {
        let Some(member) = self.members.get_mut(&leader) else { return };
        if commit_index <= member.commit_index {
            return;
        }
        member.commit_and_apply(commit_index);

        let has_entry = |voter: &&NodeId| {
            **voter == leader || member.match_indexes.get(voter) >= Some(&commit_index)
        };
        let copies = agreement(self.voters, self.voters.iter().filter(has_entry).count());

        // If we haven't seen the entry, we only trust etcd to commit one from its own term.
        let is_etcd = self.system_info.system.is_etcd();
        let own_term = match member.log.get(commit_index) {
            Some(entry) => entry.term == member.term,
            None => is_etcd,
        };

        // An observer that joined late may have missed the acknowledgments.
        let acks_justify_commit = copies.decides() && (is_etcd || own_term);
        if acks_justify_commit && let Some(last) = Index::new(commit_index) {
            let note = Note::Committed { last, copies, own_term, on_disk: is_etcd };
            self.event_facts.note(leader, note);
        } else if !is_etcd {
            let change = RaftChange::Committed { last: commit_index, leads: true };
            self.event_facts.change(leader, change);
        }

        self.requests.mark_committed(leader, commit_index, self.event_facts);
    }

    /// Handles a follower's response that has reached `leader` in its current term. A success
    /// raises the follower's match index, and a rejection makes etcd retry from an earlier entry.
    pub(super) fn on_append_response_received(
        &mut self,
        leader: NodeId,
        follower: NodeId,
        response: &RaftMessage,
    ) {
        let Some(member) = self.members.get_mut(&leader) else { return };
        if !member.is_leader() {
            return;
        }

        if !response.reject && follower != leader {
            let match_index = member.match_indexes.or_default(follower);
            *match_index = response.index.max(*match_index);
        } else if self.system_info.system.is_etcd() {
            // etcd goes back to the follower's hint, and at least to before the rejected index.
            let last_possible_match = response.reject_hint.min(response.index.saturating_sub(1));
            if let Some(next_index) = Index::new(last_possible_match + 1) {
                self.event_facts.note(leader, Note::SteppedBack { follower, next_index });
            }
        }
    }
}

/// The follower's side of replication.
impl Inference<'_> {
    /// Handles the arrival of a leader's message, which resets the follower's election timer and
    /// may raise its commit index. Its log stays the same until it responds.
    pub(super) fn on_leader_message_received(&mut self, follower: NodeId, message: &RaftMessage) {
        let Some(member) = self.members.get_mut(&follower) else { return };
        member.timer_reset_at = self.event_facts.now;
        if message.kind == Kind::Snap {
            member.snapshot = message.index;
        }

        // The leader's commit index only applies to entries that the follower is known to have.
        let last_known_index = if message.kind == Kind::App {
            message.index + message.entries.len() as u64
        } else {
            member.log.last_index()
        };
        let commit_index = message.commit.min(last_known_index);
        if commit_index <= member.commit_index {
            return;
        }
        if !self.system_info.system.is_etcd() && !log_appears_to_match(member, message) {
            return;
        }

        member.commit_and_apply(commit_index);
        if let Some(last) = Index::new(commit_index) {
            self.event_facts.note(follower, Note::LearnedCommit { last });
        }
    }

    /// Handles a response to a leader's entries or heartbeat. It shows which leader the sender
    /// follows, and whether the sender accepted the entries.
    pub(super) fn on_follower_message_sent(
        &mut self,
        follower: NodeId,
        leader: NodeId,
        response: &RaftMessage,
    ) {
        // A node in a later term also responds to a stale leader, but it doesn't follow that one.
        if let Some(recipient) = self.members.get(&leader)
            && !self.could_lead_term_of(recipient, response)
        {
            return;
        }
        self.mark_as_follower(follower, leader);

        if response.kind != Kind::AppResp {
            return;
        }
        if response.reject {
            self.on_append_rejected(follower, leader, response.index);
        } else {
            self.on_append_accepted(follower, leader, response);
        }
    }

    /// Whether the recipient of `response` could be the leader of the response's term.
    fn could_lead_term_of(&self, recipient: &Member, response: &RaftMessage) -> bool {
        if self.system_info.system.is_etcd() {
            return recipient.term >= response.term;
        }

        // The recipient may have caught up with the term since it sent a stale request, so a
        // rejection only counts if we already know that the recipient is the leader.
        recipient.term == response.term && (recipient.is_leader() || !response.reject)
    }

    /// Handles a follower's rejection of the entries after `prev_index`, which means that it
    /// doesn't have the leader's entry at that index.
    fn on_append_rejected(&mut self, follower: NodeId, leader: NodeId, prev_index: u64) {
        let leader_entry = self.members.get(&leader).and_then(|member| member.log.get(prev_index));
        let Some(prev) = leader_entry.and_then(|entry| EntryId::of(entry).position()) else {
            return;
        };
        let Some(member) = self.members.get_mut(&follower) else { return };

        // Either the follower has another entry there or none, which explains the rejection.
        let found = member.log.get(prev_index).map(|entry| Term(entry.term));
        if found != Some(prev.term) {
            self.event_facts.note(follower, Note::Conflicted { leader, prev, found });
            return;
        }

        // We had seen it store that entry, so assume that its program lost the log.
        if !self.system_info.system.is_etcd() {
            member.log.truncate_from(prev_index);
            member.commit_index = member.commit_index.min(prev_index - 1);
        }
    }

    /// Makes the follower's log match the leader's up to the index that it has acknowledged, and
    /// reports what it must have deleted, appended, or installed to get there.
    fn on_append_accepted(&mut self, follower: NodeId, leader: NodeId, response: &RaftMessage) {
        let match_index = response.index;
        let new_entries = self.entries_missing_from(follower, leader, match_index);
        let Some(member) = self.members.get_mut(&follower) else { return };

        let old_last_index = member.log.last_index();
        let mut first_truncation = None;
        for entry in &new_entries {
            let truncation = member.log.insert(entry);
            first_truncation = first_truncation.or(truncation);
        }
        member.log.extend_to(match_index);

        if let Some(truncation) = first_truncation
            && let Some(first) = Index::new(truncation.first)
            && let Some(last) = Index::new(truncation.last)
        {
            self.event_facts.note(follower, Note::Truncated { first, last });
        }

        // A snapshot is acknowledged just like entries are, so check whether one filled the gap.
        let snapshot_end = EntryId { term: response.term, index: member.snapshot };
        let used_snapshot = old_last_index < member.snapshot && member.snapshot <= match_index;
        if used_snapshot && let Some(last) = snapshot_end.position() {
            self.event_facts
                .note(follower, Note::InstalledSnapshot { from: leader, last, kept: 0 });
            return;
        }

        let first_new = first_truncation.map_or(old_last_index + 1, |truncation| truncation.first);
        if let Some(first) = Index::new(first_new)
            && let Some(last) = Index::new(match_index)
            && first <= last
        {
            self.event_facts.note(follower, Note::Appended { from: leader, first, last });
        }
    }

    /// The leader's observed entries up to `last_index` that the follower isn't known to have.
    fn entries_missing_from(
        &self,
        follower: NodeId,
        leader: NodeId,
        last_index: u64,
    ) -> Vec<Arc<Entry>> {
        let Some(leader) = self.members.get(&leader) else { return Vec::new() };
        let Some(follower) = self.members.get(&follower) else { return Vec::new() };

        let is_missing = |entry: &&Arc<Entry>| {
            entry.index <= last_index
                && follower.log.get(entry.index).is_none_or(|own| own.term != entry.term)
        };
        leader.log.entries().filter(is_missing).cloned().collect()
    }
}

/// Predicts whether a follower's log will pass the consistency check for a leader's message, based
/// on the part of the log that we've observed.
fn log_appears_to_match(follower: &Member, message: &RaftMessage) -> bool {
    // There's no previous entry to compare, so require the log to end in the leader's term.
    if message.kind != Kind::App {
        return follower.log.last_term() == Some(message.term);
    }

    match follower.log.get(message.index) {
        Some(prev_entry) => prev_entry.term == message.log_term,
        // We can't compare terms, so assume a match unless the message names a previous entry
        // beyond the end of the follower's log.
        None => message.log_term == 0 || follower.log.last_index() >= message.index,
    }
}
