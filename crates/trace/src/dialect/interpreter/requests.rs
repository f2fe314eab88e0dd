//! Reads requests, and remembers them so that their responses can be interpreted.

use serde_json::Value;

use super::{History, RawMessage, Request};
use crate::dialect::fields::scalar_text;
use crate::dialect::names::{Field, Rpc};
use crate::dialect::numbering::AppendIndexes;
use crate::dialect::text;
use crate::format::message::{Kind, RaftMessage};

/// How many requests, and how many elections, are remembered.
const MAX_REMEMBERED: usize = 10_000;

/// If a request has more entries than this, only the last ones are read.
const MAX_ENTRIES: usize = 64;

impl History {
    /// Reads and remembers a request. Returns `None` if it might not be what its type suggests.
    pub(super) fn read_request(&mut self, message: RawMessage, rpc: Rpc) -> Option<RaftMessage> {
        let RawMessage { from, fields, .. } = message;
        let term = fields.term()?;

        // A node that forwards another node's request isn't a candidate or a leader itself.
        let author_field = if rpc.is_election() { Field::Candidate } else { Field::Leader };
        if fields.names_other_node(author_field, from) {
            return None;
        }

        let rpc = if rpc == Rpc::Vote && fields.is_pre_vote() { Rpc::PreVote } else { rpc };
        let mut request = match rpc {
            // The unknown flag might mark a pre-vote, which must not count as a vote.
            Rpc::Vote if fields.has_unknown_flag(true) => return None,
            Rpc::Vote | Rpc::PreVote => self.read_vote_request(message, rpc),
            // In other protocols, every node sends heartbeats, so this may not be from a leader.
            Rpc::Heartbeat
                if !message.has_request_fields(rpc) && !self.was_candidate(from, Some(term)) =>
            {
                return None;
            }
            Rpc::Append | Rpc::Heartbeat => self.read_append_entries(message, term),
            Rpc::Snapshot => self.read_install_snapshot(message),
            Rpc::TimeoutNow => RaftMessage { kind: Kind::TimeoutNow, ..RaftMessage::default() },
        };
        request.term = term;

        let prev_index = request.index;
        let last_index = prev_index + request.entries.len() as u64;
        let summary = Request { rpc, term, prev_index, last_index, is_id_reused: false };
        if rpc.is_election() {
            self.remember_vote_request(message, summary);
        }
        self.remember_by_id(message, summary);
        Some(request)
    }

    /// Records a request for a vote or a pre-vote, for responses that have no `in_reply_to`.
    fn remember_vote_request(&mut self, message: RawMessage, request: Request) {
        self.latest_vote_requests.insert((message.from, message.to), request);
        if request.rpc == Rpc::PreVote {
            self.uses_pre_vote = true;
            return;
        }

        self.elections.insert((request.term, message.from));
        if self.elections.len() > MAX_REMEMBERED {
            self.elections.pop_first();
        }
    }

    /// Records a request under its `msg_id`, if it has one. When full, forgets the oldest request.
    fn remember_by_id(&mut self, message: RawMessage, mut request: Request) {
        let Some(id) = message.fields.find(Field::Id, scalar_text) else { return };
        let key = ((message.from, message.to), id);

        if let Some(earlier) = self.requests.get(&key) {
            // If votes and pre-votes look alike, a response could belong to either request. Keep
            // the pre-vote request, because a pre-vote must never count as a vote.
            let follows_pre_vote = earlier.rpc == Rpc::PreVote && earlier.term == request.term;
            if follows_pre_vote && !self.marks_pre_vote_responses {
                return;
            }
            request.is_id_reused = true;
        } else {
            self.request_order.push_back(key.clone());
        }
        self.requests.insert(key, request);

        if self.request_order.len() > MAX_REMEMBERED
            && let Some(oldest) = self.request_order.pop_front()
        {
            self.requests.remove(&oldest);
        }
    }

    /// Reads a RequestVote or PreVote request, leaving its term for the caller to fill in.
    fn read_vote_request(&mut self, message: RawMessage, rpc: Rpc) -> RaftMessage {
        let last_index = message.fields.index(Field::LastIndex);
        RaftMessage {
            kind: if rpc == Rpc::Vote { Kind::Vote } else { Kind::PreVote },
            index: last_index.map_or(0, |index| self.numbering.observe_last_index(index)),
            log_term: message.fields.unsigned(Field::LastTerm).unwrap_or(0),
            transfer: message.fields.flag(Field::Transfer) == Some(true),
            ..RaftMessage::default()
        }
    }

    /// Reads an AppendEntries request from the leader of `term`. If we can't be sure where its
    /// entries belong in the log, it counts as a heartbeat.
    fn read_append_entries(&mut self, message: RawMessage, term: u64) -> RaftMessage {
        let RawMessage { fields, dialect, .. } = message;
        let entries = fields.find(Field::Entries, Value::as_array).map_or(&[][..], Vec::as_slice);
        let commit = fields.index(Field::Commit);
        // A leader has no entries from later terms, so a higher number must mean something else.
        let term_or_zero = |entry_term: u64| if entry_term > term { 0 } else { entry_term };
        let prev_term = fields.unsigned(Field::PrevTerm).map_or(0, term_or_zero);

        // Some serializers, such as Go's with `omitempty`, leave out an index of 0.
        let mut prev_index = fields.index(Field::PrevIndex);
        let is_omitted = self.track_omission(Field::PrevIndex, prev_index.is_some());
        if is_omitted && !entries.is_empty() {
            prev_index = Some(0);
        }

        // Convert the indexes to the paper's numbering.
        let prev_index = self.numbering.observe_append(AppendIndexes {
            prev_index,
            has_prev_term: prev_term > 0,
            has_entries: !entries.is_empty(),
            stored_index: entries.first().and_then(|entry| text::stored_index(entry, dialect)),
            commit,
        });
        let commit = commit.map_or(0, |commit| self.numbering.convert_commit(commit));
        let Some(prev_index) = prev_index else {
            return RaftMessage { kind: Kind::Heartbeat, commit, ..RaftMessage::default() };
        };

        let read_entry = |offset: usize| {
            let index = prev_index + 1 + offset as u64;
            let mut entry = text::read_entry(&entries[offset], index, dialect);
            entry.term = term_or_zero(entry.term);
            entry
        };

        // Treat an oversized request as if it started after the entries that we skip.
        let skipped_count = entries.len().saturating_sub(MAX_ENTRIES);
        let log_term = match skipped_count.checked_sub(1) {
            Some(last_skipped) => read_entry(last_skipped).term,
            None if prev_index == 0 => 0,
            None => prev_term,
        };
        RaftMessage {
            kind: Kind::App,
            index: prev_index + skipped_count as u64,
            log_term,
            entries: (skipped_count..entries.len()).map(read_entry).collect(),
            commit,
            ..RaftMessage::default()
        }
    }

    /// Reads an InstallSnapshot request. Its position is left at 0 unless we know how the program
    /// numbers its log.
    fn read_install_snapshot(&self, message: RawMessage) -> RaftMessage {
        let mut request = RaftMessage { kind: Kind::Snap, ..RaftMessage::default() };
        if self.numbering.is_certain()
            && let Some(index) = message.fields.index(Field::SnapshotIndex)
        {
            request.index = self.numbering.convert_index(index);
            request.log_term = message.fields.unsigned(Field::SnapshotTerm).unwrap_or(0);
        }
        request
    }
}
