//! Reads responses, filling in what they leave out from the requests that they reply to.
//!
//! The main risk is mistaking a pre-vote for a vote. A node may grant many pre-votes for one term,
//! so the checkers would report that it had voted twice.

use super::{History, RawMessage, Request};
use crate::dialect::names::{Field, Rpc};
use crate::format::message::{Kind, RaftMessage};

impl History {
    /// Reads a response to `rpc`. `accepted_by_type` is set if the message's type alone reveals the
    /// outcome, as `VoteGranted` does.
    pub(super) fn read_response(
        &mut self,
        message: RawMessage,
        rpc: Rpc,
        accepted_by_type: Option<bool>,
    ) -> Option<RaftMessage> {
        // A vote can't be the response to an append, or vice versa, whatever `in_reply_to` says.
        let request = self
            .find_request(message)
            .filter(|request| request.rpc.is_election() == rpc.is_election());
        let term = message.fields.term().or(request.map(|request| request.term))?;

        match rpc {
            Rpc::Vote | Rpc::PreVote => {
                let is_granted = accepted_by_type.or_else(|| self.read_vote_outcome(message))?;
                self.read_vote_response(message, rpc, request, term, is_granted)
            }
            Rpc::TimeoutNow => None,
            // Without a flag, the response says nothing about the follower's log.
            Rpc::Heartbeat | Rpc::Snapshot if message.acceptance().is_none() => {
                Some(RaftMessage { kind: Kind::HeartbeatResp, term, ..RaftMessage::default() })
            }
            Rpc::Append | Rpc::Heartbeat | Rpc::Snapshot => {
                let is_accepted = accepted_by_type.or_else(|| self.read_append_outcome(message))?;
                Some(self.read_append_response(message, request, term, is_accepted))
            }
        }
    }

    /// Whether a response grants the vote, or `None` if its flags don't say. Flags that are present
    /// take precedence over an omitted `success`, which may belong only to other types of message.
    fn read_vote_outcome(&mut self, message: RawMessage) -> Option<bool> {
        self.flag_or_omitted(message, Field::Granted)
            .or(message.acceptance())
            .or_else(|| self.flag_or_omitted(message, Field::Success))
    }

    /// Whether a response accepts the leader's entries, or `None` if that's uncertain.
    fn read_append_outcome(&mut self, message: RawMessage) -> Option<bool> {
        if let Some(is_rejected) = message.fields.flag(Field::Reject) {
            return Some(!is_rejected);
        }
        if let Some(is_success) = self.flag_or_omitted(message, Field::Success) {
            return Some(is_success);
        }
        // A plain response is an acknowledgment, unless an unknown flag might mean "rejected."
        if message.fields.has_unknown_flag(false) { None } else { Some(true) }
    }

    /// Reads a flag. If it's missing but earlier messages had it, it counts as false.
    fn flag_or_omitted(&mut self, message: RawMessage, field: Field) -> Option<bool> {
        let flag = message.fields.flag(field);
        let is_omitted = self.track_omission(field, flag.is_some());
        if is_omitted { Some(false) } else { flag }
    }

    /// Works out the term and the log index that a follower's response refers to. An index of 0
    /// means that it's unknown.
    fn read_append_response(
        &self,
        message: RawMessage,
        request: Option<Request>,
        reported_term: u64,
        is_accepted: bool,
    ) -> RaftMessage {
        // Some programs reply with the term that they had before the request arrived.
        let term = request.map_or(reported_term, |request| reported_term.max(request.term));
        // A response from a later term says nothing about the request's entries.
        let request = request.filter(|request| request.term == term);

        let index = match request {
            Some(request) if !is_accepted => request.prev_index,
            // With a reused ID, we may have the wrong request, so prefer the follower's own index.
            Some(request) if request.is_id_reused => {
                self.reported_match_index(message).unwrap_or(request.last_index)
            }
            Some(request) => request.last_index,
            None if is_accepted => self.reported_match_index(message).unwrap_or(0),
            None => 0,
        };
        let reject = !is_accepted;
        RaftMessage { kind: Kind::AppResp, term, index, reject, ..RaftMessage::default() }
    }

    /// The response's `match_index` in the paper's numbering, if it certainly refers to an entry.
    fn reported_match_index(&self, message: RawMessage) -> Option<u64> {
        if !self.numbering.is_certain() {
            return None;
        }
        let index = self.numbering.convert_index(message.fields.index(Field::Match)?);
        if index > 0 { Some(index) } else { None }
    }

    /// Decides whether a response is a vote or a pre-vote, and which term it's for. `request` is
    /// the one that its `in_reply_to` refers to, if that's known.
    fn read_vote_response(
        &mut self,
        message: RawMessage,
        rpc: Rpc,
        request: Option<Request>,
        reported_term: u64,
        is_granted: bool,
    ) -> Option<RaftMessage> {
        let RawMessage { from: voter, to: candidate, fields, .. } = message;
        let is_marked_as_pre_vote = rpc == Rpc::PreVote || fields.is_pre_vote();
        if is_marked_as_pre_vote {
            self.marks_pre_vote_responses = true;
        }

        let likely_request =
            request.or(self.latest_vote_requests.get(&(candidate, voter)).copied())?;
        let is_pre_vote = is_marked_as_pre_vote
            || self.is_unmarked_pre_vote(request, likely_request, reported_term);

        let term = if is_granted && (is_pre_vote || request.is_some()) {
            // A grant belongs to the request's term, whatever term the response reports.
            likely_request.term
        } else if is_pre_vote && reported_term == likely_request.term {
            // A denied pre-vote may echo the proposed term, which no node has reached yet.
            0
        } else {
            reported_term
        };

        // Don't count a vote that replies to an unknown request, or that nobody asked for.
        let is_unmatched_vote = is_granted && !is_pre_vote && request.is_none();
        if is_unmatched_vote
            && (message.has_reply_id() || !self.was_candidate(candidate, Some(term)))
        {
            return None;
        }
        let kind = if is_pre_vote { Kind::PreVoteResp } else { Kind::VoteResp };
        Some(RaftMessage { kind, term, reject: !is_granted, ..RaftMessage::default() })
    }

    /// Whether a response that looks like a vote is really a pre-vote. If `in_reply_to` doesn't
    /// identify the request, this goes by the candidate's latest request to this voter.
    fn is_unmarked_pre_vote(
        &self,
        replied_request: Option<Request>,
        latest_request: Request,
        reported_term: u64,
    ) -> bool {
        if let Some(replied_request) = replied_request {
            return replied_request.rpc == Rpc::PreVote;
        }

        // If the two responses look alike, assume a pre-vote unless the candidate's latest request
        // was for a real vote in this term.
        let responses_look_alike = self.uses_pre_vote && !self.marks_pre_vote_responses;
        let asked_for_vote =
            latest_request.rpc == Rpc::Vote && latest_request.term == reported_term;
        responses_look_alike && !asked_for_vote
    }
}
