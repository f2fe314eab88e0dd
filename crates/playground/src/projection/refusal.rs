//! Why a node has refused a vote or entries: the check that failed, with its numbers.

use kvorum_raft::{AppendResult, Envelope, Index, Message, Note, RefusedVote};
use kvorum_sim::cluster::{Body, FactKind, Flight};

use crate::history::LogLine;
use crate::history::playback::Playback;
use crate::view::{LogPosition, Rejection};

/// Why a reply rejects entries or denies a vote. Returns `None` for any other message.
pub(super) fn rejection(playback: &Playback, flight: &Flight) -> Option<Rejection> {
    let Body::Raft(envelope) = &flight.body else { return None };
    if let Message::AppendEntriesResponse { result, .. } = &envelope.message {
        return match *result {
            AppendResult::Matched { .. } => None,
            AppendResult::Outdated => Some(Rejection::LaterTerm(envelope.term.0)),
            AppendResult::Conflict { rejected, conflict_term: None, .. } => {
                Some(Rejection::MissingEntry(rejected.get()))
            }
            AppendResult::Conflict { rejected, conflict_term: Some(term), .. } => {
                Some(Rejection::ConflictingEntry(LogPosition {
                    index: rejected.get(),
                    term: term.0,
                }))
            }
        };
    }
    Some(match refused_vote(envelope, line(playback, flight, envelope)?.fact()?)? {
        RefusedVote::OldTerm { current_term } => Rejection::LaterTerm(current_term.0),
        RefusedVote::VotedFor(other) => Rejection::VotedFor(other),
        RefusedVote::HasLeader(leader) => Rejection::HasLeader(leader),
        RefusedVote::HeardLately => Rejection::HeardFromLeader,
        RefusedVote::JustStarted => Rejection::JustStarted,
        RefusedVote::LogIsNewer { .. } => Rejection::CandidateIsBehind,
    })
}

/// The reason for a rejection, as a sentence.
#[inline(never)]
pub(super) fn sentence(playback: &Playback, flight: &Flight) -> Option<String> {
    let Body::Raft(envelope) = &flight.body else { return None };
    let Envelope { from, to, term, message, .. } = envelope;
    if let Some(index) = overtaken_entry(playback, envelope) {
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
    Some(line(playback, flight, envelope)?.sentence().plain)
}

/// The entry that a follower has missed only because a later message was faster.
pub(super) fn overtaken_entry(playback: &Playback, refusal: &Envelope) -> Option<Index> {
    let Message::AppendEntriesResponse {
        result: AppendResult::Conflict { conflict_term: None, first, .. },
        ..
    } = refusal.message
    else {
        return None;
    };
    playback.event_log.is_only_delayed(first, refusal.to, refusal.from).then_some(first)
}

/// The line of the event log that reports a refusal. The message itself does not say why.
fn line<'a>(playback: &'a Playback, flight: &Flight, refusal: &Envelope) -> Option<LogLine<'a>> {
    let rejected = match refusal.message {
        Message::PreVoteResponse { vote_granted: false }
        | Message::RequestVoteResponse { vote_granted: false } => None,
        Message::AppendEntriesResponse {
            result: AppendResult::Conflict { rejected, .. }, ..
        } => Some(rejected),
        _ => return None,
    };
    let reports_it = |fact: &FactKind| match fact {
        FactKind::Server(node, Note::Conflicted { leader, prev, .. }) => {
            (*node, *leader, Some(prev.index)) == (refusal.from, refusal.to, rejected)
        }
        _ => rejected.is_none() && refused_vote(refusal, fact).is_some(),
    };
    let mut lines = playback.event_log.lines(0, 0).rev();
    lines.find(|line| line.at() <= flight.sent_at && line.fact().is_some_and(reports_it))
}

fn refused_vote(refusal: &Envelope, fact: &FactKind) -> Option<RefusedVote> {
    match *fact {
        FactKind::Server(
            node,
            Note::RefusedVote { candidate, why, .. }
            | Note::AnsweredPreVote { candidate, refused: Some(why), .. },
        ) if (node, candidate) == (refusal.from, refusal.to) => Some(why),
        _ => None,
    }
}
