//! Explains a stale read that was served without going through the log (paper, section 8).
//!
//! A read is stale if another node had committed more when it arrived than the responding node
//! knows about. There are three reasons for that: the node isn't the leader, it has been replaced
//! without noticing, or it's a new leader that hasn't committed an entry from its own term. Each
//! points to a different missing check.

use kvorum_raft::count;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{Focus, PEERS, PRIMARY, SECONDARY, Topics};
use super::slice::Slice;
use super::snapshots::changed_collections;
use super::{Cause, Explanation, follower_progress};

/// Explains why the node responded to a read from outdated state. Returns `None` if the request was
/// appended to the log, or if the node's commit index was recent enough.
pub(super) fn explain_stale_read(
    history: &History,
    request: u64,
    wrong_line: Option<u32>,
) -> Option<Explanation> {
    let arrival = history.request_arrival(history.last_step(), request)?;
    if arrival.step.before.log.len() != arrival.step.after.log.len() {
        return None;
    }

    let responding = history.last_step();
    let node = responding.step.node();
    let state = &responding.step.after;
    let newest = history.back_from(arrival).max_by_key(|past| past.step.after.commit_index)?;
    let committed = count(newest.step.after.commit_index);
    let known = count(state.commit_index);
    if committed <= known {
        return None;
    }

    let term = state.current_term?;
    let successor = history.back_from(arrival).filter(|past| past.step.after.is_leader());
    let successor = successor.filter(|past| past.step.after.current_term > Some(term)).last();

    let topics = Topics::new(&responding.step);
    let (reason, topics) = if !state.is_leader() {
        ("is not the leader".to_owned(), topics.with_field(StateField::Role, PRIMARY))
    } else if let Some(PastStep { step, at, .. }) = successor {
        let reason = format!(
            "is responding as the leader of term {term}, but {} took over at {at}",
            step.node()
        );
        (reason, topics.with_name(PEERS, SECONDARY).with_numbers(PRIMARY).with_focus(Focus::Tally))
    } else {
        let reason = format!("hasn't yet committed an entry from its own term ({term})");
        (
            reason,
            topics.with_field(StateField::Commit, PRIMARY).with_field(StateField::Term, SECONDARY),
        )
    };

    let background = format!(
        "entry {committed} was committed before the read arrived, but {node}'s commit index is \
         only {known}. {node} {reason}"
    );

    if successor.is_some()
        && let Some(leftover) = follower_progress::explain_leftover_number(history, wrong_line)
    {
        return leftover.with_preface(&background);
    }

    // The second cause is the index that the read waits for, which only matters for a new leader.
    let is_new_leader = successor.is_none() && state.is_leader();
    let deferral_count = if is_new_leader { 2 } else { 1 };
    let causes = deferral_causes(history, arrival).into_iter().take(deferral_count);
    let evaluations = responding.evaluations();
    let slice = Slice::new(&evaluations, wrong_line);
    let to_cause = |evaluation| Cause::new(&responding.step.source, evaluation);
    // A new leader is missing a check, which belongs at the start of the function.
    let check = if is_new_leader {
        slice.function_start().map(to_cause)
    } else {
        late_response(history).or_else(|| slice.guard_input().map(to_cause))
    };
    let ranked = responding.causes(wrong_line, &topics);
    Some(Explanation::new(Some(background), causes.chain(check).chain(ranked)))
}

/// Finds the latest message from an earlier term that changed the leader's memory, and blames the
/// first condition that let it through.
fn late_response(history: &History) -> Option<Cause> {
    let term = history.last_step().step.after.current_term?;
    let is_late = |past: &&PastStep| {
        let Event::Receive { message, .. } = &past.step.event else { return false };
        let is_earlier = |(name, value): (&str, &ProgramValue)| {
            name.to_lowercase().ends_with("term")
                && value.as_whole().is_some_and(|number| (1..term.0).contains(&number))
        };
        past.changes_memory() && message.nested_fields().any(is_earlier)
    };
    let past =
        history.last_node_steps().take_while(|past| past.step.before.is_leader()).find(is_late)?;

    let evaluations = past.evaluations();
    let change = evaluations.iter().find(|evaluation| !evaluation.site.mutates.is_empty())?;
    let guards = Slice::new(&evaluations, Some(change.site.first_line)).guards();
    Some(past.dated_cause(guards.first()?))
}

/// Blames the line that queued a read for later, followed by its most relevant input. The result is
/// empty if the read was served as soon as it arrived.
fn deferral_causes(history: &History, arrival: &PastStep) -> Vec<Cause> {
    if std::ptr::eq(arrival, history.last_step()) {
        return Vec::new();
    }
    let evaluations = arrival.evaluations();
    let is_statement = |evaluation: &&Evaluation| evaluation.site.kind == SiteKind::Action;
    let change = changed_collections(history.last_step(), arrival, &evaluations).find(is_statement);
    let topics = Topics::new(&arrival.step).with_field(StateField::Commit, PRIMARY);
    change.map_or_else(Vec::new, |change| arrival.causes_with_best_input(change, &topics))
}
