//! Finds why a node has answered a read, which has no entry, from a state that was too old (paper,
//! section 8).

use kvorum_raft::count;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{Focus, MAIN, PEERS, SIDE, Topics};
use super::slice::Slice;
use super::snapshots::changed_collections;
use super::{Cause, Explanation, follower_progress};

/// `None` if the request has an entry, or the node's state was new enough.
pub(super) fn stale_read(
    history: &History,
    request: u64,
    harm: Option<u32>,
) -> Option<Explanation> {
    let arrival = history.arrival(history.wrong(), request)?;
    if arrival.step.before.log.len() != arrival.step.after.log.len() {
        return None;
    }
    let answering = history.wrong();
    let (node, own) = (answering.step.node(), &answering.step.after);
    let newest = history.from(arrival).max_by_key(|past| past.step.after.commit_index)?;
    let (committed, known) = (count(newest.step.after.commit_index), count(own.commit_index));
    if committed <= known {
        return None;
    }
    let term = own.current_term?;
    let rival = history.from(arrival).filter(|past| past.step.after.is_leader());
    let rival = rival.filter(|past| past.step.after.current_term > Some(term)).last();

    let topics = Topics::new(&answering.step);
    let (reason, topics) = if !own.is_leader() {
        ("is not the leader".to_owned(), topics.field(StateField::Role, MAIN))
    } else if let Some(PastStep { step, at, .. }) = rival {
        let reason = format!(
            "is responding as the leader of term {term}, but {} took over at {at}",
            step.node()
        );
        (reason, topics.with(PEERS, SIDE).numbers(MAIN).focus(Focus::Tally))
    } else {
        let reason = format!("hasn't yet committed an entry from its own term ({term})");
        (reason, topics.field(StateField::Commit, MAIN).field(StateField::Term, SIDE))
    };
    let background = format!(
        "entry {committed} was committed before the read arrived, but {node}'s commit index is \
         only {known}. {node} {reason}"
    );
    if rival.is_some()
        && let Some(count) = follower_progress::inherited(history, harm)
    {
        return count.prefaced(&background);
    }
    // Only a new leader's mistake can lie in the index that the read waits for.
    let is_new_leader = rival.is_none() && own.is_leader();
    let causes = waiting(history, arrival).into_iter().take(1 + usize::from(is_new_leader));
    let evaluations = answering.evaluations();
    let slice = Slice::new(&evaluations, harm);
    let own_cause = |evaluation| Cause::of(&answering.step.source, evaluation);
    // A check that is missing belongs before the others.
    let check = if is_new_leader {
        slice.beginning().map(own_cause)
    } else {
        late_response(history).or_else(|| slice.comparison().map(own_cause))
    };
    let own = answering.causes(harm, &topics);
    Some(Explanation::new(Some(background), causes.chain(check).chain(own)))
}

/// The first condition that has let a response pass which names an earlier term, and has changed
/// the leader's memory.
fn late_response(history: &History) -> Option<Cause> {
    let term = history.wrong().step.after.current_term?;
    let is_late = |past: &&PastStep| {
        let Event::Receive { message, .. } = &past.step.event else { return false };
        let is_earlier = |(name, value): (&str, &ProgramValue)| {
            name.to_lowercase().ends_with("term")
                && value.as_whole().is_some_and(|number| (1..term.0).contains(&number))
        };
        past.changes_memory() && message.nested_fields().any(is_earlier)
    };
    let past = history.own().take_while(|past| past.step.before.is_leader()).find(is_late)?;
    let evaluations = past.evaluations();
    let change = evaluations.iter().find(|evaluation| !evaluation.site.mutates.is_empty())?;
    let guards = Slice::new(&evaluations, Some(change.site.first_line)).guards();
    Some(past.cause(guards.first()?))
}

/// The lines that have put a read aside.
fn waiting(history: &History, arrival: &PastStep) -> Vec<Cause> {
    if std::ptr::eq(arrival, history.wrong()) {
        return Vec::new();
    }
    let evaluations = arrival.evaluations();
    let is_record = |evaluation: &&Evaluation| evaluation.site.kind == SiteKind::Action;
    let change = changed_collections(history.wrong(), arrival, &evaluations).find(is_record);
    let topics = Topics::new(&arrival.step).field(StateField::Commit, MAIN);
    change.map_or_else(Vec::new, |change| arrival.with_source(change, &topics))
}
