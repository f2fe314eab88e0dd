//! Finds why a property has broken although no step was forbidden. The step that breaks it is
//! seldom the one that is wrong.

use kvorum_raft::{Index, NodeId, count};
use kvorum_sim::check::Evidence;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Event};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{MAIN, Topics, name_of};
use super::{Cause, Explanation, follower_progress};

pub(super) fn explain(history: &History, evidence: Evidence) -> Option<Explanation> {
    let own = match evidence {
        Evidence::Mismatch { .. } => sender(history, StateField::Log),
        Evidence::Missing { leader, index, .. } => {
            leaderless_commit(history, index).or_else(|| misled_voter(history, leader, index))
        }
        Evidence::Different { index, .. } => {
            misled_commit(history, index).or_else(|| leaderless_commit(history, index))
        }
        Evidence::LostWrite { index, .. } => uncommitted_answer(history, index),
        _ => None,
    };
    own.or_else(|| last_save(history))
}

/// The lines that made the message by which a follower has broken a property without a forbidden
/// step.
fn sender(history: &History, field: StateField) -> Option<Explanation> {
    let (past, line) = history.making_of(history.wrong())?;
    let topics = Topics::new(&past.step).field(field, MAIN);
    Some(Explanation::new(None, past.dated_causes(Some(line), &topics).into_iter().take(1)))
}

/// A leader that tells each follower how far to commit may have trusted a false number.
fn misled_commit(history: &History, index: Index) -> Option<Explanation> {
    let (leader, line) = history.making_of(history.wrong())?;
    follower_progress::overcounted(history, leader, Some(line), index)
        .or_else(|| sender(history, StateField::Commit))
}

/// The first step that has taken an entry for committed, unless that is a leader's.
fn leaderless_commit(history: &History, index: Index) -> Option<Explanation> {
    let commits = |past: &&PastStep| past.step.after.commit_index >= Some(index);
    let past =
        history.backwards().filter(commits).last().filter(|past| !past.step.after.is_leader())?;
    let (node, at) = (past.step.node(), past.at);
    let background =
        format!("{node} marked entry {index} as committed at {at}, before any leader did");
    let cause = past.last_change_of(&name_of(&past.step, StateField::Commit)?);
    Some(Explanation::new(Some(background), cause))
}

/// The vote of a node that has an entry which the candidate lacks: the line that has made the
/// request, and the voter's reasons.
fn misled_voter(history: &History, leader: NodeId, index: Index) -> Option<Explanation> {
    let (place, own) = (usize::try_from(index.get() - 1).ok()?, &history.wrong().step.after);
    let is_it = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        (after.current_term, after.voted_for) == (own.current_term, Some(leader))
            && (before.current_term, before.voted_for) != (after.current_term, after.voted_for)
            && after.log.get(place).is_some_and(|entry| own.log.get(place) != Some(entry))
    };
    let past = history.backwards().find(is_it)?;
    let (voter, at) = (past.step.node(), past.at);
    let background = format!(
        "{voter} voted for {leader} at {at}, although {voter} has entry {index} and {leader} \
         doesn't"
    );
    let request = history.origin_of_message(past);
    let reasons = past.dated_causes(None, &Topics::new(&past.step).numbers(MAIN));
    Some(Explanation::new(Some(background), request.into_iter().chain(reasons)))
}

/// The answer to the request in an entry that its node had not committed.
fn uncommitted_answer(history: &History, index: Index) -> Option<Explanation> {
    let place = usize::try_from(index.get() - 1).ok()?;
    let (past, line) = history.backwards().find_map(|past| {
        let (step, items) = (&past.step, past.step.after.log_items());
        if count(step.after.commit_index) >= index.get() {
            return None;
        }
        let request = step.layout().memory.request_of(items.get(place)?)?;
        let answers =
            |does: &EffectKind| matches!(does, EffectKind::Reply { id, .. } if *id == request);
        Some((past, step.effects.iter().find(|effect| answers(&effect.does))?.line))
    })?;
    let (node, at) = (past.step.node(), past.at);
    let background = format!("{node} responded at {at}, when entry {index} was not committed");
    let line = past.origin(line).map_or(line, |origin| origin.line);
    Some(Explanation::new(Some(background), past.decision_for(line).map(|cause| past.dated(cause))))
}

/// The save that a node has restarted with, if the restart itself breaks the property.
fn last_save(history: &History) -> Option<Explanation> {
    let Event::Start { saved: Some(saved) } = &history.wrong().step.event else { return None };
    let save = EffectKind::Save(saved.clone());
    let (past, line) = history.own().skip(1).find_map(|past| {
        Some((past, past.step.effects.iter().find(|effect| effect.does == save)?.line))
    })?;
    let background =
        format!("{} restarts with the data that it saved at {}", past.step.node(), past.at);
    let cause = past.statement_for(line)?;
    let cause = past.dated(Cause { part: "this saved the data".to_owned(), ..cause });
    Some(Explanation::new(Some(background), [cause]))
}
