//! Finds why a node has answered a read, which has no entry, from a state that was too old (paper, section 8).

use kvorum_raft::count;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::slice::Slice;
use super::stored::changed_collections;
use super::topics::{MAIN, PEERS, SIDE, Topics};
use super::{Cause, Explanation};

/// `None` if the request has an entry, or the node's state was new enough.
pub(super) fn stale_read(
    history: &History,
    request: u64,
    harm: Option<u32>,
) -> Option<Explanation> {
    let is_it =
        |it: &&PastStep| matches!(it.step.event, Event::Request { id, .. } if id == request);
    let arrival = history.own().find(is_it)?;
    (arrival.step.before.log.len() == arrival.step.after.log.len()).then_some(())?;
    let answering = history.wrong();
    let (node, own) = (answering.step.node(), &answering.step.after);
    let newest = history.from(arrival).max_by_key(|it| it.step.after.commit_index)?;
    let (committed, known) = (count(newest.step.after.commit_index), count(own.commit_index));
    let term = own.current_term.filter(|_| committed > known)?;
    let rival = history.from(arrival).filter(|it| it.step.after.is_leader());
    let rival = rival.filter(|it| it.step.after.current_term > Some(term)).last();

    let topics = Topics::new(&answering.step);
    let (reason, topics) = if !own.is_leader() {
        ("is not the leader".to_owned(), topics.field(StateField::Role, MAIN))
    } else if let Some(PastStep { step, at, .. }) = rival {
        let reason =
            format!("answers as the leader of term {term}, which {} ended at {at}", step.node());
        (reason, topics.with(PEERS, SIDE).numbers(MAIN).tally())
    } else {
        let reason = format!("has not yet committed an entry of its term {term}");
        (reason, topics.field(StateField::Commit, MAIN).field(StateField::Term, SIDE))
    };
    let background = format!(
        "entry {committed} was committed before the read arrived, but {node} knows only of {known}: it {reason}"
    );
    // Only a new leader's mistake can lie in the index that the read waits for.
    let is_new_leader = rival.is_none() && own.is_leader();
    let causes = waiting(history, arrival).into_iter().take(1 + usize::from(is_new_leader));
    let evaluations = answering.evaluations();
    let slice = Slice::new(&evaluations, harm);
    // A check that is missing belongs before the others.
    let first_guard = slice.guards().into_iter().next().filter(|_| is_new_leader);
    let first_guard = first_guard.map(|it| Cause::of(&answering.step.source, it));
    let own = answering.causes(harm, &topics);
    Some(Explanation::new(Some(background), causes.chain(first_guard).chain(own)))
}

/// The lines that have put a read aside.
fn waiting(history: &History, arrival: &PastStep) -> Vec<Cause> {
    if std::ptr::eq(arrival, history.wrong()) {
        return Vec::new();
    }
    let evaluations = arrival.evaluations();
    let is_record = |it: &&Evaluation| it.site.kind == SiteKind::Action;
    let change = changed_collections(history.wrong(), arrival, &evaluations).find(is_record);
    let topics = Topics::new(&arrival.step).field(StateField::Commit, MAIN);
    change.map_or_else(Vec::new, |it| arrival.with_source(it, &topics))
}
