//! Prevents two kinds of false violations in the logs of a correct cluster.
//!
//! * If a cluster starts over with empty disks and appends to its old log files, it reuses term
//!   numbers, so a term can seem to have two leaders. Such logs are split into separate traces.
//! * A node logs its vote before saving and sending it. If it crashes in between, it's free to vote
//!   for another candidate, so it can seem to vote twice. The first vote is then retracted.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_trace::Kind;

use super::order::Step;
use crate::statement::{Fact, NameId};

/// Returns the indexes of the steps at which a new cluster begins. From such a step on, every node
/// starts with an empty disk before it does anything else, and a leader is elected.
pub(super) fn new_cluster_starts(steps: &[Step<'_>]) -> Vec<usize> {
    let shows_election = find_elections(steps);

    // Walk backward, tracking the nodes that are active later without first starting empty.
    let mut starts = Vec::new();
    let mut continuing_nodes = BTreeSet::new();
    let mut has_later_election = false;
    for (index, Step { statement, .. }) in steps.iter().enumerate().rev() {
        match &statement.fact {
            fact if fact.is_remark() => {}
            Fact::Starts { is_empty: true } => {
                continuing_nodes.remove(&statement.writer);
                if continuing_nodes.is_empty() && has_later_election {
                    starts.push(index);
                    has_later_election = false;
                }
            }
            _ => {
                continuing_nodes.insert(statement.writer);
                if shows_election[index] {
                    has_later_election = true;
                }
            }
        }
    }
    starts.reverse();

    // Lines without any election don't make a run, so they stay with the cluster that follows them.
    let first_election = shows_election.iter().position(|is_election| *is_election);
    starts.retain(|start| first_election.is_some_and(|election| election < *start));
    starts
}

/// For each step, whether it shows an election that could belong to a new cluster.
///
/// A leader's own report always counts. But a node that rejoins with an empty disk also names the
/// old cluster's leader, so a follower's report counts only if it names the first leader in the
/// logs, or one that can't be a successor of the previous leader.
fn find_elections(steps: &[Step<'_>]) -> Vec<bool> {
    let mut last_leadership: Option<(u64, NameId)> = None;
    let mut shows_election = Vec::with_capacity(steps.len());
    for Step { statement, .. } in steps {
        if let Some(term) = statement.fact.leader_term() {
            last_leadership = Some((term, statement.writer));
            shows_election.push(true);
        } else if let Fact::State(report) = &statement.fact
            && let Some((term, leader)) = report.term.zip(report.leader)
        {
            let is_successor = last_leadership.is_some_and(|(last_term, last_leader)| {
                term > last_term || (term == last_term && leader == last_leader)
            });
            shows_election.push(!is_successor);
            last_leadership = Some((term, leader));
        } else {
            shows_election.push(false);
        }
    }
    shows_election
}

#[derive(Default)]
struct Vote {
    candidate: NameId,
    /// How many starts, stops, and gaps the node's log had shown when it last mentioned the vote.
    restart_signs: usize,
    /// Whether the vote had an effect, because it was received or the node became the leader.
    had_effect: bool,
    /// The indexes of the steps that show the vote.
    steps: Vec<usize>,
}

/// Retracts each vote that a node may have lost in a crash before it could save and send it. That's
/// assumed if the vote had no effect, and the node voted differently in that term after a restart.
pub(super) fn retract_unsent_votes(steps: &mut [Step<'_>]) {
    let mut restart_signs_by_node: BTreeMap<NameId, usize> = BTreeMap::new();
    let mut votes_by_node_and_term: BTreeMap<(NameId, u64), Vote> = BTreeMap::new();
    let mut steps_to_retract = Vec::new();

    for (index, Step { statement, send_index, .. }) in steps.iter().enumerate() {
        let node = statement.writer;
        let fact = &statement.fact;
        let restart_signs = restart_signs_by_node.entry(node).or_default();
        if matches!(fact, Fact::Starts { .. } | Fact::Gap | Fact::Stops) {
            *restart_signs += 1;
        }

        let Some((term, candidate)) = vote_in(node, fact) else { continue };
        let new_vote = || Vote { candidate, restart_signs: *restart_signs, ..Vote::default() };
        let vote = votes_by_node_and_term.entry((node, term)).or_insert_with(new_vote);

        let may_have_restarted = vote.restart_signs != *restart_signs;
        if vote.candidate != candidate && may_have_restarted && !vote.had_effect {
            let unsent_vote = std::mem::replace(vote, new_vote());
            steps_to_retract.extend(unsent_vote.steps);
        }

        // If the node really voted twice, the first vote stays on record.
        if vote.candidate == candidate {
            vote.restart_signs = *restart_signs;
            vote.steps.push(index);
            let was_received = send_index.is_some();
            if was_received || fact.leader_term().is_some() {
                vote.had_effect = true;
            }
        }
    }

    for index in steps_to_retract {
        match &mut steps[index].statement.fact {
            Fact::State(report) => report.vote = None,
            fact => *fact = Fact::Retracted,
        }
    }
}

/// Returns the term and the candidate if `fact` shows that `writer` has voted. Requesting a vote
/// implies a vote for itself.
fn vote_in(writer: NameId, fact: &Fact) -> Option<(u64, NameId)> {
    match fact {
        Fact::State(report) => report.term.zip(report.vote),
        Fact::Sends(packet) => match packet.message.kind {
            Kind::Vote => Some((packet.message.term, writer)),
            Kind::VoteResp if !packet.message.reject => Some((packet.message.term, packet.peer)),
            _ => None,
        },
        _ => None,
    }
}
