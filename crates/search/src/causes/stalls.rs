//! Finds the lines that keep a cluster from answering, although no step is forbidden: those of the exchange that leads nowhere.

use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, SiteKind};

use super::history::{History, PastStep};
use super::topics::{MAIN, PEERS, SIDE, Topics};
use super::{Cause, Explanation, counts};

/// How many of the last steps are looked at. They contain several heartbeats or elections.
const LAST_STEPS: usize = 200;

pub(super) fn explain(history: &History) -> Option<Explanation> {
    let leaders = recent(history).filter(|it| it.step.after.is_leader());
    let Some(leader) = leaders.min_by_key(|it| std::cmp::Reverse(it.step.after.current_term))
    else {
        return refused_vote(history);
    };
    lagging_follower(history, leader).or_else(|| waiting_request(history, leader))
}

fn recent(history: &History) -> impl Iterator<Item = &PastStep> {
    history.backwards().take(LAST_STEPS)
}

fn is_from(past: &PastStep, sender: NodeId) -> bool {
    matches!(past.step.event, Event::Receive { from, .. } if from == sender)
}

/// A follower that hears from the leader, and does not get its entries.
fn lagging_follower(history: &History, leader: &PastStep) -> Option<Explanation> {
    let (id, log) = (leader.step.node(), &leader.step.after.log);
    let matching = |past: &PastStep| {
        past.step.after.log.iter().zip(log.iter()).take_while(|(own, other)| own == other).count()
    };
    let oldest = recent(history).filter(|it| it.step.node() == id).last()?.step.after.log.len();
    let lagging = recent(history).filter(|it| is_from(it, id) && matching(it) < oldest);
    // Entries and snapshots have more fields than a heartbeat of its own kind.
    let size = |past: &&PastStep| match &past.step.event {
        Event::Receive { message, .. } => message.to_string().len(),
        _ => 0,
    };
    let follower = lagging.min_by_key(|it| std::cmp::Reverse(size(it)))?;
    let (peer, has) = (follower.step.node(), matching(follower));
    let background = format!(
        "{peer} hears from the leader {id}, but stays at {has} of its {} entries",
        log.len()
    );
    if let Some(belief) = counts::overestimated(history, leader, peer, has) {
        return Some(Explanation::new(
            Some(format!("{background}; {}", belief.background?)),
            belief.causes,
        ));
    }
    let is_response = |it: &&PastStep| {
        is_from(it, peer) && history.sender_of(it).is_some_and(|it| size(&it) == size(&follower))
    };
    let receipt = recent(history).filter(|it| it.step.node() == id).find(is_response);
    let made = |receiver| {
        let (sender, line) = history.making_of(receiver)?;
        Some(sender.dated(sender.decision_for(line)?))
    };
    let causes = [made(follower), receipt.and_then(made), receipt.and_then(last_word)];
    Some(Explanation::new(Some(background), causes.into_iter().flatten()))
}

/// The last change that a step makes with its message, or else the last condition on it.
fn last_word(past: &PastStep) -> Option<Cause> {
    let (evaluations, topics) =
        (past.evaluations(), Topics::new(&past.step).numbers(MAIN).flags(MAIN));
    let on_message = || {
        let is_own = |it: &&Evaluation| !it.site.is_in_helper && !topics.is_dispatch(&it.site);
        evaluations.iter().filter(is_own).filter(|it| topics.worth(&it.site) > 0)
    };
    let change = on_message().rfind(|it| !it.site.mutates.is_empty());
    let word = change.or_else(|| on_message().rfind(|it| it.site.kind == SiteKind::Condition));
    Some(past.cause(word?))
}

/// A leader whose followers have its log, and which still leaves a request open.
fn waiting_request(history: &History, leader: &PastStep) -> Option<Explanation> {
    let id = leader.step.node();
    let own = || history.backwards().filter(|it| it.step.node() == id);
    let arrival = own().find(|it| matches!(it.step.event, Event::Request { .. }))?;
    let background =
        format!("the leader {id} got a request at {}, and has not answered it", arrival.at);
    // The first response after it shows what the answer waits for.
    let responses = own().take_while(|it| !std::ptr::eq(*it, arrival));
    let response = responses.filter(|it| matches!(it.step.event, Event::Receive { .. })).last();
    let waits = response.map_or_else(Vec::new, |past| {
        let topics = Topics::new(&past.step).field(StateField::Commit, MAIN).with(PEERS, SIDE);
        past.causes(None, &topics).into_iter().map(|it| past.dated(it)).collect()
    });
    let evaluations = arrival.evaluations();
    let is_choice = |it: &&Evaluation| it.site.kind == SiteKind::Condition && it.parent.is_none();
    let choice = evaluations.iter().rfind(is_choice).map(|it| arrival.cause(it));
    Some(Explanation::new(Some(background), choice.into_iter().chain(waits)))
}

/// The last refusal of a candidate whose log is good enough, or else the last count of a vote.
fn refused_vote(history: &History) -> Option<Explanation> {
    let receives = |past: &PastStep, kind| past.step.received().is_some_and(|it| it.0 == kind);
    let last_entry = |past: &PastStep| {
        let log = &past.step.after.log;
        (log.last().map(|it| it.term), log.len())
    };
    let is_unfair = |past: &&PastStep| {
        receives(past, MessageKind::RequestVote)
            && past.step.votes().next().is_none()
            && history.sender_of(past).is_some_and(|it| last_entry(it) >= last_entry(past))
    };
    let refusal = recent(history).find(is_unfair);
    let past = refusal
        .or_else(|| recent(history).find(|it| receives(it, MessageKind::RequestVoteResponse)))?;
    let topics = Topics::new(&past.step);
    let topics = match refusal {
        Some(_) => topics.field(StateField::Vote, MAIN).numbers(MAIN),
        None => topics.with(PEERS, MAIN).flags(MAIN).field(StateField::Role, SIDE),
    };
    let causes = past.causes(None, &topics).into_iter().map(|it| past.dated(it));
    Some(Explanation::new(Some("no node wins an election".to_owned()), causes))
}
