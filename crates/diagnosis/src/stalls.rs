//! Finds the lines that keep a cluster from answering, although no step is forbidden: those of the
//! exchange that leads nowhere.

use std::cmp::Reverse;

use kvorum_determinism::time::Duration;
use kvorum_raft::{MessageKind, NodeId, count};
use kvorum_sim::cluster::{Cluster, ProgramStep, Server, Status};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, Event, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{MAIN, PEERS, SIDE, Topics, name_of};
use super::slice::Slice;
use super::{Cause, Explanation, follower_progress};

/// How many of the last steps are looked at. They contain several heartbeats or elections.
const LAST_STEPS: usize = 200;

/// In a flood, those steps take less time than this.
const FLOOD: Duration = Duration::from_millis(20);

/// Looks only at the nodes that reach a majority at the end. The others are right to make no
/// progress.
pub(super) fn of_majority(mut history: History, cluster: &Cluster) -> Option<Explanation> {
    let running =
        || cluster.servers().filter(|server| server.status() == Status::Running).map(Server::id);
    let reaches = |from: &NodeId| {
        let reached = running().filter(|to| !cluster.network().is_cut(*from, *to));
        reached.count() * 2 > cluster.servers().len()
    };
    history.retain(&running().filter(reaches).collect::<Vec<_>>());
    explain(&history)
}

fn explain(history: &History) -> Option<Explanation> {
    let term = recent(history).map(|past| past.step.after.current_term).max()?;
    let leads =
        |past: &&PastStep| past.step.after.is_leader() && past.step.after.current_term == term;
    let Some(leader) = recent(history).find(leads) else {
        let causes = refused_vote(history).or_else(|| counted_vote(history));
        let causes = causes.or_else(|| idle_timer(history))?;
        return Some(Explanation::new(Some("no node wins an election".to_owned()), causes));
    };
    lagging_follower(history, leader)
        .or_else(|| uncommitted_entry(history, leader))
        .or_else(|| waiting_request(history, leader))
}

/// The exchange of a program that fails in a flood of messages.
pub(super) fn flood(history: &History) -> Option<Explanation> {
    let earlier = history.backwards().nth(LAST_STEPS)?;
    // Such a program fails in a line that has sent messages.
    let (line, _) = history.wrong().step.failed.as_ref()?.place?;
    let mut effects = recent(history).flat_map(|past| &past.step.effects);
    effects.find(|effect| effect.line == line && matches!(effect.does, EffectKind::Send { .. }))?;
    if history.wrong().at.since(earlier.at) < FLOOD { explain(history) } else { None }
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
    let oldest = recent(history).filter(|past| past.step.node() == id).last()?.step.after.log.len();
    let is_snapshot = |past: &PastStep| past.receives(MessageKind::InstallSnapshot);
    let lagging = recent(history)
        .filter(|past| is_from(past, id) && (matching(past) < oldest || is_snapshot(past)));
    // Entries and snapshots have more fields than a heartbeat of its own kind.
    let size = |past: &&PastStep| match &past.step.event {
        Event::Receive { message, .. } => message.to_string().len(),
        _ => 0,
    };
    let follower = lagging.min_by_key(|past| Reverse(size(past)))?;
    let (peer, has) = (follower.step.node(), matching(follower));
    let background = if has < oldest {
        format!(
            "{peer} hears from leader {id} but is stuck at {has} of the leader's {} entries",
            log.len()
        )
    } else {
        format!(
            "leader {id} sends {peer} a snapshot, although {peer} already has the entries that it \
             covers"
        )
    };
    if let Some(belief) = follower_progress::overestimated(history, leader, peer, has) {
        return belief.prefaced(&background);
    }
    let is_response = |past: &&PastStep| {
        is_from(past, peer)
            && history.sender_of(past).is_some_and(|sender| size(&sender) == size(&follower))
    };
    let receipt = recent(history).filter(|past| past.step.node() == id).find(is_response);
    let made = |receiver| {
        let (sender, line) = history.making_of(receiver)?;
        Some(sender.dated(sender.decision_for(line)?))
    };
    let answer = receipt.and_then(made).or_else(|| last_word(follower));
    let causes = [made(follower), answer, receipt.and_then(last_word)];
    Some(Explanation::new(Some(background), causes.into_iter().flatten()))
}

/// The last change that a step's handler makes with its message, or else the first condition on it.
fn last_word(past: &PastStep) -> Option<Cause> {
    let (evaluations, topics) =
        (past.evaluations(), Topics::new(&past.step).numbers(MAIN).flags(MAIN));
    let on_message = || {
        let is_own = |evaluation: &&Evaluation| {
            !evaluation.site.is_in_helper && !topics.is_dispatch(&evaluation.site)
        };
        evaluations.iter().filter(is_own).filter(|evaluation| topics.worth(&evaluation.site) > 0)
    };
    let changes = || on_message().filter(|evaluation| !evaluation.site.mutates.is_empty());
    let handler = changes().next().map(|change| &change.site.functions);
    let change = changes().rfind(|change| Some(&change.site.functions) == handler);
    let word = change
        .or_else(|| on_message().find(|evaluation| evaluation.site.kind == SiteKind::Condition));
    Some(past.cause(word?))
}

/// A leader whose followers confirm its log, and which still does not commit it.
fn uncommitted_entry(history: &History, leader: &PastStep) -> Option<Explanation> {
    let (id, committed) = (leader.step.node(), count(leader.step.after.commit_index));
    let own = || recent(history).filter(|past| past.step.node() == id);
    if committed >= own().last()?.step.after.log.len() as u64 {
        return None;
    }
    let is_response = |past: &&PastStep| past.receives(MessageKind::AppendEntriesResponse);
    // A response that confirms nothing new may be ignored.
    let news = history.backwards().filter(|past| past.step.node() == id).filter(is_response);
    let past = news.take(LAST_STEPS).max_by_key(|past| {
        (past.changes_memory(), past.step.after.log.len(), Reverse(past.place))
    })?;
    let (evaluations, commit) = (past.evaluations(), name_of(&past.step, StateField::Commit)?);
    let inputs = |evaluation: &Evaluation| {
        Slice::new(&evaluations, Some(evaluation.site.first_line)).calculation()
    };
    let refusals = evaluations.iter().filter(|evaluation| {
        evaluation.site.compares && evaluation.value.as_deref() == Some("false")
    });
    // The condition that guards the commit, or else the one with the longest calculation.
    let refusal = refusals
        .max_by_key(|refusal| (refusal.site.controls.contains(&commit), inputs(refusal).len()))?;
    let causes =
        [refusal].into_iter().chain(inputs(refusal)).map(|evaluation| past.cause(evaluation));
    let background =
        format!("leader {id} receives responses but does not commit entry {}", committed + 1);
    Some(Explanation::new(Some(background), causes))
}

/// A leader whose followers have its log, and which still leaves a request open.
fn waiting_request(history: &History, leader: &PastStep) -> Option<Explanation> {
    let id = leader.step.node();
    let own = || history.backwards().filter(|past| past.step.node() == id);
    let arrival = own().find(|past| matches!(past.step.event, Event::Request { .. }))?;
    let background =
        format!("leader {id} received a request at {} but hasn't responded to it", arrival.at);
    // The first response after it shows what the answer waits for.
    let responses = own().take_while(|past| !std::ptr::eq(*past, arrival));
    let response = responses.filter(|past| matches!(past.step.event, Event::Receive { .. })).last();
    let waits = response.map_or_else(Vec::new, |past| {
        let topics = Topics::new(&past.step).field(StateField::Commit, MAIN).with(PEERS, SIDE);
        past.dated_causes(None, &topics)
    });
    let evaluations = arrival.evaluations();
    let is_choice = |evaluation: &&Evaluation| {
        evaluation.site.kind == SiteKind::Condition && evaluation.parent.is_none()
    };
    let choice = evaluations.iter().rfind(is_choice).map(|choice| arrival.cause(choice));
    Some(Explanation::new(Some(background), choice.into_iter().chain(waits)))
}

/// The last refusal of a candidate whose log is good enough.
fn refused_vote(history: &History) -> Option<Vec<Cause>> {
    let last_entry = |past: &PastStep| {
        let log = &past.step.after.log;
        (log.last().map(|entry| entry.term), log.len())
    };
    let is_unfair = |past: &&PastStep| {
        past.receives(MessageKind::RequestVote)
            && past.step.after.voted_for.is_none()
            && history.sender_of(past).is_some_and(|sender| last_entry(sender) >= last_entry(past))
    };
    let past = recent(history).find(is_unfair)?;
    let topics = Topics::new(&past.step).field(StateField::Vote, MAIN).numbers(MAIN);
    Some(past.dated_causes(None, &topics))
}

/// The last condition after a granted vote, the beginning of that tally, and the majority that it
/// has missed.
fn counted_vote(history: &History) -> Option<Vec<Cause>> {
    let is_granted = |past: &&PastStep| {
        past.step.received().is_some_and(|(kind, _, message)| {
            let messages = &past.step.layout().messages;
            kind == MessageKind::RequestVoteResponse && messages.consents(message) == Some(true)
        })
    };
    let past = recent(history).find(is_granted)?;
    let evaluations = past.evaluations();
    let own = || evaluations.iter().filter(|evaluation| !evaluation.site.is_in_helper);
    let decision = own().rfind(|evaluation| evaluation.site.kind == SiteKind::Condition)?;
    let is_campaign =
        |earlier: &&PastStep| earlier.step.votes().any(|(.., to)| to == past.step.node());
    let mut earlier = history.of_node(past.step.node(), past);
    let tally = own().find_map(|evaluation| evaluation.site.mutates.first());
    let beginning = earlier
        .find(is_campaign)
        .zip(tally)
        .and_then(|(campaign, name)| campaign.last_change_of(name));
    let topics = Topics::new(&past.step).with(PEERS, MAIN);
    let others = past.dated_causes(Some(decision.site.first_line), &topics);
    Some([past.cause(decision)].into_iter().chain(beginning).chain(others).collect())
}

/// The conditions of the last timer that has started no election, the last first.
fn idle_timer(history: &History) -> Option<Vec<Cause>> {
    let is_idle = |past: &&PastStep| {
        let ProgramStep { event, after, .. } = &past.step;
        matches!(event, Event::Timer { .. })
            && after.stance.is_some()
            && past.step.sent().next().is_none()
    };
    let past = recent(history).find(is_idle)?;
    let evaluations = past.evaluations();
    let own = evaluations.iter().rev().filter(|evaluation| evaluation.parent.is_none());
    Some(
        own.filter(|evaluation| evaluation.site.kind == SiteKind::Condition)
            .map(|condition| past.cause(condition))
            .collect(),
    )
}
