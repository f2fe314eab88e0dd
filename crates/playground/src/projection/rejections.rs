//! Explains why a node denied a vote or rejected entries.

use kvorum_raft::{AppendResult, Envelope, Index, Message, Note, RefusedVote};
use kvorum_sim::cluster::{Body, FactKind, Flight};

use crate::history::LogLine;
use crate::history::playback::Playback;
use crate::view::{LogPosition, Rejection};

/// Returns the reason why a response rejects entries or denies a vote, or `None` for any other
/// message.
pub(super) fn reason(playback: &Playback, flight: &Flight) -> Option<Rejection> {
    let Body::Raft(response) = &flight.body else { return None };
    if let Message::AppendEntriesResponse { result, .. } = &response.message {
        return append_rejection(result, response.term.0);
    }

    // A vote response doesn't say why the vote was denied, but the event log does.
    let fact = find_log_line(playback, flight, response)?.fact()?;
    let rejection = match vote_denial(response, fact)? {
        RefusedVote::OldTerm { current_term } => Rejection::LaterTerm(current_term.0),
        RefusedVote::VotedFor(other) => Rejection::VotedFor(other),
        RefusedVote::HasLeader(leader) => Rejection::HasLeader(leader),
        RefusedVote::HeardLately => Rejection::HeardFromLeader,
        RefusedVote::JustStarted => Rejection::JustStarted,
        RefusedVote::LogIsNewer { .. } => Rejection::CandidateIsBehind,
    };
    Some(rejection)
}

/// Returns the reason why a follower rejected an AppendEntries message, or `None` if it didn't.
fn append_rejection(result: &AppendResult, follower_term: u64) -> Option<Rejection> {
    match *result {
        AppendResult::Matched { .. } => None,
        AppendResult::Outdated => Some(Rejection::LaterTerm(follower_term)),
        AppendResult::Conflict { rejected, conflict_term: None, .. } => {
            Some(Rejection::MissingEntry(rejected.get()))
        }
        AppendResult::Conflict { rejected, conflict_term: Some(term), .. } => {
            Some(Rejection::ConflictingEntry(LogPosition { index: rejected.get(), term: term.0 }))
        }
    }
}

/// Explains in a sentence why a response rejects entries or denies a vote. Returns `None` for any
/// other message.
#[inline(never)]
pub(super) fn explain(playback: &Playback, flight: &Flight) -> Option<String> {
    let Body::Raft(response) = &flight.body else { return None };
    let Envelope { from, to, term, message, .. } = response;

    if let Some(index) = overtaken_entry(playback, response) {
        return Some(format!(
            "{from} rejects a message from {to} that arrived before entry {index} did. This is \
             harmless, because the entry was only delayed."
        ));
    }

    if let Message::AppendEntriesResponse { result: AppendResult::Outdated, .. } = message {
        return Some(format!(
            "{from} rejects {to}'s message because {from} is already in term {term}."
        ));
    }

    // The event log already has a sentence for every other kind of rejection.
    Some(find_log_line(playback, flight, response)?.sentence().plain)
}

/// If a follower rejected a message only because it overtook an earlier one on the network, returns
/// the index of the first entry that the follower is missing.
pub(super) fn overtaken_entry(playback: &Playback, response: &Envelope) -> Option<Index> {
    let Message::AppendEntriesResponse { result, .. } = &response.message else { return None };
    // Without a conflicting term, the follower's log is simply too short.
    let AppendResult::Conflict { conflict_term: None, first: missing_index, .. } = *result else {
        return None;
    };

    let Envelope { from: follower, to: leader, .. } = *response;
    playback.event_log.is_only_delayed(missing_index, leader, follower).then_some(missing_index)
}

/// Finds the line in the event log that explains a denied vote or a failed consistency check.
/// Returns `None` if `response` is neither, or if the line is no longer in the log.
fn find_log_line<'a>(
    playback: &'a Playback,
    flight: &Flight,
    response: &Envelope,
) -> Option<LogLine<'a>> {
    let rejected_index = match response.message {
        Message::PreVoteResponse { vote_granted: false }
        | Message::RequestVoteResponse { vote_granted: false } => None,
        Message::AppendEntriesResponse {
            result: AppendResult::Conflict { rejected, .. }, ..
        } => Some(rejected),
        _ => return None,
    };
    let is_denied_vote = rejected_index.is_none();

    let explains_response = |fact: &FactKind| match fact {
        FactKind::Server(follower, Note::Conflicted { leader, prev, .. }) => {
            *follower == response.from
                && *leader == response.to
                && Some(prev.index) == rejected_index
        }
        _ => is_denied_vote && vote_denial(response, fact).is_some(),
    };

    // Lines from after the response was sent must be about a later rejection.
    let mut newest_first = playback.event_log.lines(0, 0).rev();
    newest_first
        .find(|line| line.at() <= flight.sent_at && line.fact().is_some_and(explains_response))
}

/// If `fact` reports that the response's sender denied its receiver a vote or a pre-vote, returns
/// the reason.
fn vote_denial(response: &Envelope, fact: &FactKind) -> Option<RefusedVote> {
    match *fact {
        FactKind::Server(
            voter,
            Note::RefusedVote { candidate, why, .. }
            | Note::AnsweredPreVote { candidate, refused: Some(why), .. },
        ) if voter == response.from && candidate == response.to => Some(why),
        _ => None,
    }
}
