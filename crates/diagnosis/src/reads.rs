//! Explains a stale read that was served without going through the log (paper, section 8).
//!
//! A read is stale if another node had committed more when it arrived than the responding node
//! knows about. There are three reasons for that: the node isn't the leader, it has been replaced
//! without noticing, or it's a new leader that hasn't committed an entry from its own term. Each
//! points to a different missing check.

use kvorum_raft::{Term, count};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, SiteKind};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{Focus, PEERS, PRIMARY, SECONDARY, Topics};
use super::snapshots::changed_collections;
use super::{Cause, Explanation, follower_progress};

/// Explains why the node responded to a read from outdated state. Returns `None` if the request was
/// appended to the log, or if the node's commit index was recent enough.
pub(super) fn explain_stale_read(history: &History, request: u64) -> Option<Explanation> {
    let arrival = history.request_arrival(history.last_step(), request)?;
    let was_appended = arrival.step.before.log.len() != arrival.step.after.log.len();
    if was_appended {
        return None;
    }

    let responding = history.last_step();
    let node = responding.node;
    let state = &responding.step.after;
    let known_commit = count(state.commit_index);
    let cluster_commit =
        history.back_from(arrival).map(|past| count(past.step.after.commit_index)).max()?;
    if cluster_commit <= known_commit {
        return None;
    }

    let term = state.current_term?;
    let is_later_leader =
        |past: &&PastStep| past.step.after.is_leader() && past.step.after.current_term > Some(term);
    let successor = history.back_from(arrival).filter(is_later_leader).last();
    let (reason, topics) = reason_and_topics(responding, term, successor);
    let background = format!(
        "entry {cluster_commit} was committed before the read arrived, but {node}'s commit index \
        is only {known_commit}. {node} {reason}"
    );

    // A replaced leader may have counted confirmations from an earlier term.
    if successor.is_some()
        && let Some(leftover) = follower_progress::explain_leftover_number(history)
    {
        return leftover.with_preface(&background);
    }

    let is_new_leader = state.is_leader() && successor.is_none();
    let mut causes = missing_check_causes(history, arrival, is_new_leader);
    causes.extend(responding.causes(history.wrong_line, &topics));
    Some(Explanation::new(background, causes))
}

/// Blames the lines that queued the read, if any did, and then the place where the node should have
/// checked that it may serve reads.
fn missing_check_causes(history: &History, arrival: &PastStep, is_new_leader: bool) -> Vec<Cause> {
    let responding = history.last_step();
    let slice = responding.slice(history.wrong_line);
    let mut causes = deferral_causes(history, arrival);

    if is_new_leader {
        // The check for an entry from its own term belongs at the start of the function.
        causes.extend(slice.function_start().map(|start| responding.cause(start)));
        return causes;
    }

    // `deferral_causes` gives the line that queued the read and then the index that it waits for.
    // That index only matters for a new leader, so drop it.
    causes.truncate(1);
    let condition_input = || slice.condition_input().map(|input| responding.cause(input));
    causes.extend(accepted_late_response(history).or_else(condition_input));
    causes
}

/// Says why the node's state is stale, and returns the names that the missing check would use.
fn reason_and_topics<'s>(
    responding: &'s PastStep,
    term: Term,
    successor: Option<&PastStep>,
) -> (String, Topics<'s>) {
    let topics = Topics::new(&responding.step);
    if !responding.step.after.is_leader() {
        return ("is not the leader".to_owned(), topics.with_field(StateField::Role, PRIMARY));
    }

    let Some(PastStep { node, at, .. }) = successor else {
        let reason = format!("hasn't yet committed an entry from its own term ({term})");
        let topics = topics.with_field(StateField::Commit, PRIMARY);
        return (reason, topics.with_field(StateField::Term, SECONDARY));
    };
    let reason =
        format!("is responding as the leader of term {term}, but {node} took over at {at}");
    (reason, topics.with_name(PEERS, SECONDARY).with_numbers(PRIMARY).with_focus(Focus::Tally))
}

/// A replaced leader may believe that it's still in charge because it counted a response from an
/// earlier term. This finds the latest such response, and blames the first condition that let it
/// change the leader's memory.
fn accepted_late_response(history: &History) -> Option<Cause> {
    let term = history.last_step().step.after.current_term?;
    let mut steps_as_leader =
        history.last_node_steps().take_while(|past| past.step.before.is_leader());
    let accepting =
        steps_as_leader.find(|past| past.changes_memory() && receives_term_before(past, term))?;

    let first_change = accepting.find_first(Evaluation::changes_anything)?;
    Some(accepting.dated_cause(accepting.slice(first_change.line()).guards().first()?))
}

/// Whether `past` received a message that mentions a term before `term`. Programs name their own
/// fields, so any name that ends in "term" counts.
fn receives_term_before(past: &PastStep, term: Term) -> bool {
    let Some(message) = past.received_message() else { return false };
    let earlier_terms = 1..term.0;
    message.nested_fields().any(|(name, value)| {
        name.to_lowercase().ends_with("term")
            && value.as_whole().is_some_and(|number| earlier_terms.contains(&number))
    })
}

/// Blames the line that queued a read for later, followed by its most relevant input. The result is
/// empty if the read was served as soon as it arrived.
fn deferral_causes(history: &History, arrival: &PastStep) -> Vec<Cause> {
    if arrival.index == history.last_step().index {
        return Vec::new();
    }

    let is_statement = |evaluation: &&Evaluation| evaluation.site.kind == SiteKind::Action;
    let change = changed_collections(history.last_step(), arrival).find(is_statement);
    let topics = Topics::new(&arrival.step).with_field(StateField::Commit, PRIMARY);
    change.map_or_else(Vec::new, |change| arrival.causes_with_best_input(change, &topics))
}
