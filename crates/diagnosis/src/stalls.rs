//! Explains why a cluster makes no progress even though no step was forbidden.
//!
//! A stalled cluster repeats the same exchange, such as a leader that keeps sending entries that a
//! follower keeps rejecting. So we look at the most recent steps, and find the first stage at which
//! a write gets stuck: electing a leader, replicating, committing, or responding. Then we blame the
//! lines that made the decisions in that exchange.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kvorum_determinism::time::Duration;
use kvorum_raft::{MessageKind, NodeId, count};
use kvorum_sim::cluster::{Cluster, Machine, Status};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, Event};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{PEERS, PRIMARY, SECONDARY, Topics};
use super::{Cause, Explanation, follower_progress};

/// How many of the latest steps to examine, which is enough for several heartbeats or elections.
const RECENT_STEPS: usize = 200;

/// If the recent steps all happened within this time, the nodes are flooding each other.
const MAX_FLOOD_DURATION: Duration = Duration::from_millis(20);

/// Explains a stall using only the running nodes that can reach a majority. The other nodes aren't
/// expected to make progress.
pub(super) fn explain_majority(mut history: History, cluster: &Cluster) -> Option<Explanation> {
    let running = || {
        cluster.machines().filter(|machine| machine.status() == Status::Running).map(Machine::id)
    };
    let reaches_majority = |from: &NodeId| {
        let reached = running().filter(|to| !cluster.network().is_cut(*from, *to));
        reached.count() * 2 > cluster.machines().len()
    };
    history.retain(&running().filter(reaches_majority).collect::<Vec<_>>());
    explain(&history)
}

/// Finds the first stage at which the cluster is stuck, from the election to the response.
fn explain(history: &History) -> Option<Explanation> {
    let term = recent(history).map(|past| past.step.after.current_term).max()?;
    let is_current_leader =
        |past: &&PastStep| past.step.after.is_leader() && past.step.after.current_term == term;
    let Some(leader) = recent(history).find(is_current_leader) else {
        let causes = denied_vote(history).or_else(|| insufficient_vote(history));
        let causes = causes.or_else(|| idle_timer(history))?;
        return Some(Explanation::new("no node wins an election".to_owned(), causes));
    };

    lagging_follower(history, leader)
        .or_else(|| uncommitted_entry(history, leader))
        .or_else(|| waiting_request(history, leader.node))
}

/// If a program failed during a flood of messages, explains the exchange that keeps repeating.
pub(super) fn explain_flood(history: &History) -> Option<Explanation> {
    let failing = history.last_step();
    let earlier = history.newest_first().nth(RECENT_STEPS)?;
    if failing.at.since(earlier.at) >= MAX_FLOOD_DURATION {
        return None;
    }

    // A flood makes the program fail on a line that has been sending messages.
    let (line, _) = failing.step.failed.as_ref()?.place?;
    let mut effects = recent(history).flat_map(|past| &past.step.effects);
    if !effects.any(|effect| effect.line == line && matches!(effect.kind, EffectKind::Send { .. }))
    {
        return None;
    }
    explain(history)
}

fn recent(history: &History) -> impl Iterator<Item = &PastStep> {
    history.newest_first().take(RECENT_STEPS)
}

fn is_from(past: &PastStep, sender: NodeId) -> bool {
    matches!(past.step.event, Event::Receive { from, .. } if from == sender)
}

fn recent_steps_of(history: &History, node: NodeId) -> impl Iterator<Item = &PastStep> {
    recent(history).filter(move |past| past.node == node)
}

fn message_size(past: &PastStep) -> usize {
    past.received_message().map_or(0, |message| message.to_string().len())
}

/// Explains a follower that hears from the leader but doesn't catch up, or that's sent a snapshot
/// that it doesn't need.
fn lagging_follower(history: &History, leader: &PastStep) -> Option<Explanation> {
    let leader_id = leader.node;
    let log = &leader.step.after.log;
    let matching_entries = |past: &PastStep| {
        past.step.after.log.iter().zip(log.iter()).take_while(|(own, other)| own == other).count()
    };

    // A follower is lagging if it lacks entries that the leader had when the recent steps began.
    let earlier_log_length = recent_steps_of(history, leader_id).last()?.step.after.log.len();
    let is_lagging = |past: &PastStep| matching_entries(past) < earlier_log_length;

    // Pick the longest message, since entries and snapshots say more than a heartbeat does.
    let follower = recent(history)
        .filter(|past| is_from(past, leader_id))
        .filter(|past| is_lagging(past) || past.receives(MessageKind::InstallSnapshot))
        .min_by_key(|past| Reverse(message_size(past)))?;
    let peer = follower.node;
    let matched = matching_entries(follower);

    let background = if is_lagging(follower) {
        format!(
            "{peer} hears from leader {leader_id} but is stuck at {matched} of the leader's {} entries",
            log.len()
        )
    } else {
        format!(
            "leader {leader_id} sends {peer} a snapshot, although {peer} already has the entries \
             that it covers"
        )
    };
    match follower_progress::explain_overestimate(history, leader, peer, matched) {
        Some(false_belief) => false_belief.with_preface(&background),
        None => Some(Explanation::new(background, exchange_causes(history, leader_id, follower))),
    }
}

/// Blames the three parts of an exchange that keeps repeating: the leader's request in
/// the step `at_follower`, the response, and the leader's reaction to that.
fn exchange_causes(history: &History, leader: NodeId, at_follower: &PastStep) -> Vec<Cause> {
    // Messages have no IDs, so look for a response to a request of the same size.
    let responds_to_same_request = |past: &PastStep| {
        let responder = history.sender_of(past);
        responder.is_some_and(|responder| message_size(responder) == message_size(at_follower))
    };
    let at_leader = recent_steps_of(history, leader)
        .find(|past| is_from(past, at_follower.node) && responds_to_same_request(past));

    // Blames the condition that made the sender build the message that `receiving` got.
    let decision_to_send = |receiving| {
        let (sender, line) = history.message_builder_line(receiving)?;
        sender.dated_decision_for(line)
    };

    let request = decision_to_send(at_follower);
    let response =
        at_leader.and_then(decision_to_send).or_else(|| reaction_to_message(at_follower));
    let reaction = at_leader.and_then(reaction_to_message);
    [request, response, reaction].into_iter().flatten().collect()
}

/// Blames the last change that a handler made using the message's numbers or flags. If it made
/// none, this blames the first condition that tested them.
fn reaction_to_message(past: &PastStep) -> Option<Cause> {
    let topics = Topics::new(&past.step).with_numbers(PRIMARY).with_flags(PRIMARY);
    let uses_message = |evaluation: &&Evaluation| {
        let site = &evaluation.site;
        !site.is_in_helper && !topics.only_selects_handler(site) && topics.weight(site) > 0
    };
    let uses: Vec<&Evaluation> = past.evaluations().iter().filter(uses_message).collect();

    // Assume that the handler is the function that makes the first change.
    let reaction = match uses.iter().find(|evaluation| evaluation.changes_anything()) {
        Some(first_change) => uses.iter().rfind(|evaluation| {
            evaluation.changes_anything()
                && evaluation.site.functions == first_change.site.functions
        }),
        None => uses.iter().find(|evaluation| evaluation.is_condition()),
    };
    Some(past.dated_cause(reaction?))
}

/// Explains a leader that receives responses but doesn't commit its entries, by blaming a
/// comparison that was false and the values that went into it.
fn uncommitted_entry(history: &History, leader: &PastStep) -> Option<Explanation> {
    let id = leader.node;
    let committed = count(leader.step.after.commit_index);

    // Only the entries that the leader had when the recent steps began have had time to commit.
    let earlier_log_length = recent_steps_of(history, id).last()?.step.after.log.len();
    if committed >= earlier_log_length as u64 {
        return None;
    }

    // Prefer a response that changed the leader's memory, since others may rightly be ignored.
    let responses =
        history.steps_of(id).filter(|past| past.receives(MessageKind::AppendEntriesResponse));
    let response = responses.take(RECENT_STEPS).max_by_key(|past| {
        (past.changes_memory(), past.step.after.log.len(), Reverse(past.index))
    })?;

    let background =
        format!("leader {id} receives responses but does not commit entry {}", committed + 1);
    Some(Explanation::new(background, commit_blocker_causes(response)?))
}

/// Blames the false comparison that most likely kept `past` from committing, and then its inputs.
fn commit_blocker_causes(past: &PastStep) -> Option<Vec<Cause>> {
    let commit = past.name_of(StateField::Commit)?;
    let inputs = |evaluation: &Evaluation| past.slice(evaluation.line()).calculation();

    // Prefer a comparison that guards the commit, and then the one with the most inputs.
    let comparisons = past.evaluations().iter().filter(|evaluation| evaluation.site.compares);
    let blocker = comparisons
        .filter(|comparison| comparison.is_false())
        .max_by_key(|blocker| (blocker.site.controls.contains(&commit), inputs(blocker).len()))?;

    let suspects = [blocker].into_iter().chain(inputs(blocker));
    Some(suspects.map(|suspect| past.dated_cause(suspect)).collect())
}

/// Explains a stall that replication and committing don't account for, by blaming the latest
/// request that the leader hasn't completed.
fn waiting_request(history: &History, leader: NodeId) -> Option<Explanation> {
    let arrival = latest_open_request(history.steps_of(leader))?;
    let background =
        format!("leader {leader} received a request at {} but hasn't completed it", arrival.at);

    // The first message after the request shows what the response is waiting for.
    let later_steps = history.steps_of(leader).take_while(|past| past.index > arrival.index);
    let first_message = later_steps.filter(|past| past.received_message().is_some()).last();
    let wait_causes = first_message.map_or_else(Vec::new, |past| {
        let topics = Topics::new(&past.step)
            .with_field(StateField::Commit, PRIMARY)
            .with_name(PEERS, SECONDARY);
        past.dated_causes(None, &topics)
    });

    // The last top-level condition decided how the request would be handled.
    let decision = arrival.find_last(is_top_level_condition).map(|last| arrival.dated_cause(last));
    Some(Explanation::new(background, decision.into_iter().chain(wait_causes)))
}

/// Finds the latest arrival of a request that's still open, given one node's steps, newest first.
fn latest_open_request<'h>(steps: impl Iterator<Item = &'h PastStep>) -> Option<&'h PastStep> {
    let mut completed = BTreeSet::new();
    for past in steps {
        completed.extend(past.step.effects.iter().filter_map(|effect| match effect.kind {
            EffectKind::Reply { id, .. } => Some(id),
            // A leader that redirects its clients may be the reason for the stall.
            EffectKind::Redirect { id, .. } if !past.step.after.is_leader() => Some(id),
            _ => None,
        }));

        if matches!(past.step.event, Event::Request { id, .. } if !completed.contains(&id)) {
            return Some(past);
        }
    }
    None
}

/// Blames the latest denial of a vote by a node that hadn't voted, to a candidate whose log was up
/// to date.
fn denied_vote(history: &History) -> Option<Vec<Cause>> {
    let last_entry = |past: &PastStep| {
        let log = &past.step.after.log;
        (log.last().map(|entry| entry.term), log.len())
    };
    let is_wrongly_denied = |past: &&PastStep| {
        past.receives(MessageKind::RequestVote)
            && past.step.after.voted_for.is_none()
            && history.sender_of(past).is_some_and(|sender| last_entry(sender) >= last_entry(past))
    };

    let past = recent(history).find(is_wrongly_denied)?;
    let topics =
        Topics::new(&past.step).with_field(StateField::Vote, PRIMARY).with_numbers(PRIMARY);
    Some(past.dated_causes(None, &topics))
}

/// Explains why the latest granted vote didn't win the election. Blames the last condition that the
/// candidate checked, the line that started its tally, and the lines that computed the majority.
fn insufficient_vote(history: &History) -> Option<Vec<Cause>> {
    let is_granted = |past: &&PastStep| {
        let Some((MessageKind::RequestVoteResponse, _, message)) = past.step.received() else {
            return false;
        };
        past.step.layout().messages.consents(message) == Some(true)
    };
    let past = recent(history).find(is_granted)?;

    let evaluations = past.evaluations();
    let outside_helpers = || evaluations.iter().filter(|evaluation| !evaluation.site.is_in_helper);
    let decision = outside_helpers().rfind(|evaluation| evaluation.is_condition())?;
    let mut causes = vec![past.dated_cause(decision)];

    // Assume that the tally is the first thing that a vote changes.
    let mut earlier = history.node_steps_back_from(past.node, past);
    if let Some(tally) = outside_helpers().find_map(|evaluation| evaluation.site.mutates.first())
        && let Some(election) = earlier.find(|earlier| earlier.starts_election())
    {
        causes.extend(election.last_change_of(tally));
    }

    let topics = Topics::new(&past.step).with_name(PEERS, PRIMARY);
    causes.extend(past.dated_causes(Some(decision.line()), &topics));
    Some(causes)
}

/// Blames the top-level conditions, last first, of the latest timer that sent no Raft message and
/// so started no election.
fn idle_timer(history: &History) -> Option<Vec<Cause>> {
    let is_idle = |PastStep { step, .. }: &&PastStep| {
        let is_timer = matches!(step.event, Event::Timer { .. });
        is_timer && step.after.role.is_some() && step.sent().next().is_none()
    };
    let past = recent(history).find(is_idle)?;

    let conditions = past.evaluations().iter().rev().filter(|found| is_top_level_condition(found));
    Some(conditions.map(|condition| past.dated_cause(condition)).collect())
}

fn is_top_level_condition(evaluation: &Evaluation) -> bool {
    evaluation.is_condition() && evaluation.parent.is_none()
}
