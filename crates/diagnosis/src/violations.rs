//! Explains a safety property that was violated even though no single step was forbidden.
//!
//! The step that exposes a violation is rarely the one at fault. For example, a new leader may lack
//! a committed entry because of a vote that was cast earlier. The checker's evidence names the
//! entry, so we search the history for the step that first mishandled it.

use kvorum_raft::{Index, NodeId, count};
use kvorum_sim::check::Evidence;
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Event};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{PRIMARY, Topics};
use super::{Explanation, follower_progress};

pub(super) fn explain(history: &History, evidence: Evidence) -> Option<Explanation> {
    let specific = match evidence {
        Evidence::Mismatch { .. } => blame_sender(history, StateField::Log),
        Evidence::Missing { leader, index, .. } => {
            leaderless_commit(history, index).or_else(|| misled_voter(history, leader, index))
        }
        Evidence::Different { index, .. } => {
            misled_commit(history, index).or_else(|| leaderless_commit(history, index))
        }
        Evidence::LostWrite { index, .. } => premature_response(history, index),
        _ => None,
    };
    specific.or_else(|| last_save(history))
}

/// In the step that built the message that exposed the violation, blames the likeliest line,
/// favoring those that mention `field`.
fn blame_sender(history: &History, field: StateField) -> Option<Explanation> {
    let (past, line) = history.message_builder_line(history.last_step())?;
    let topics = Topics::new(&past.step).with_field(field, PRIMARY);
    Some(Explanation::from_causes(past.dated_causes(Some(line), &topics).into_iter().take(1)))
}

/// Explains a follower's wrong commit by looking at the leader that told it how far to commit. That
/// leader may have trusted a false number about the follower's progress.
fn misled_commit(history: &History, index: Index) -> Option<Explanation> {
    let (leader, line) = history.message_builder_line(history.last_step())?;
    follower_progress::explain_overcount(history, leader, Some(line), index)
        .or_else(|| blame_sender(history, StateField::Commit))
}

/// Blames the first step that marked entry `index` as committed, unless its node was the leader.
fn leaderless_commit(history: &History, index: Index) -> Option<Explanation> {
    let past =
        history.newest_first().filter(|past| past.step.after.commit_index >= Some(index)).last()?;
    if past.step.after.is_leader() {
        return None;
    }

    let PastStep { node, at, .. } = past;
    let background =
        format!("{node} marked entry {index} as committed at {at}, before any leader did");
    let cause = past.last_change_of(&past.name_of(StateField::Commit)?);
    Some(Explanation::new(background, cause))
}

/// Looks for a node that voted for `leader` even though it had entry `index` and `leader` didn't.
/// Blames the line that built the request, followed by the voter's checks.
fn misled_voter(history: &History, leader: NodeId, index: Index) -> Option<Explanation> {
    let offset = usize::try_from(index.get() - 1).ok()?;
    let leader_state = &history.last_step().step.after;
    let vote_for_leader = (leader_state.current_term, Some(leader));
    let casts_vote = |past: &PastStep| {
        let ProgramStep { before, after, .. } = &past.step;
        (after.current_term, after.voted_for) == vote_for_leader
            && (before.current_term, before.voted_for) != vote_for_leader
    };

    let has_missing_entry = |past: &PastStep| {
        let entry = past.step.after.log.get(offset);
        entry.is_some() && entry != leader_state.log.get(offset)
    };
    let past = history.newest_first().find(|past| casts_vote(past) && has_missing_entry(past))?;

    let PastStep { node: voter, at, .. } = past;
    let background = format!(
        "{voter} voted for {leader} at {at}, although {voter} has entry {index} and {leader} \
         doesn't"
    );
    let request = history.message_builder_cause(past);
    let reasons = past.dated_causes(None, &Topics::new(&past.step).with_numbers(PRIMARY));
    Some(Explanation::new(background, request.into_iter().chain(reasons)))
}

/// Blames the decision to respond to the request in entry `index` before the node had committed it.
fn premature_response(history: &History, index: Index) -> Option<Explanation> {
    let offset = usize::try_from(index.get() - 1).ok()?;
    let mut uncommitted =
        history.newest_first().filter(|past| count(past.step.after.commit_index) < index.get());
    let (past, line) =
        uncommitted.find_map(|past| Some((past, line_responding_to_entry(past, offset)?)))?;

    let background =
        format!("{} responded at {}, when entry {index} was not committed", past.node, past.at);
    let line = past.output_origin(line).map_or(line, |origin| origin.line);
    Some(Explanation::new(background, past.dated_decision_for(line)))
}

/// The line on which `past` responded to the request in the log entry at `offset`, if it did.
fn line_responding_to_entry(past: &PastStep, offset: usize) -> Option<u32> {
    let entry = past.step.after.log_items().get(offset)?;
    let request = past.step.layout().memory.request_of(entry)?;
    let mut effects = past.step.effects.iter();
    let response = effects
        .find(|effect| matches!(effect.kind, EffectKind::Reply { id, .. } if id == request))?;
    Some(response.line)
}

/// If a restart exposed the violation, blames the line that saved the data that the node restarted
/// with.
fn last_save(history: &History) -> Option<Explanation> {
    let Event::Start { saved: Some(saved) } = &history.last_step().step.event else { return None };
    let save = EffectKind::Save(saved.clone());
    let (past, line) = history.last_node_steps().skip(1).find_map(|past| {
        Some((past, past.step.effects.iter().find(|effect| effect.kind == save)?.line))
    })?;
    let background = format!("{} restarts with the data that it saved at {}", past.node, past.at);
    let cause = past.statement_for(line)?.described_as("this saved the data");
    Some(Explanation::new(background, [past.with_node_and_time(cause)]))
}
