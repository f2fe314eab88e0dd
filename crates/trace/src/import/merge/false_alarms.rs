//! Filters out apparent violations that the logs don't prove: a correct cluster must never be
//! accused.

use std::collections::{BTreeMap, BTreeSet};

use super::order::Step;
use crate::format::message::Kind;
use crate::import::statement::{Fact, Name};

/// Finds the steps at which a new cluster begins in files that were appended to: every later
/// speaker starts with an empty disk, and one of them leads. The new cluster's terms are unrelated
/// to the earlier ones.
pub(super) fn beginnings(steps: &[Step<'_>]) -> Vec<usize> {
    let (mut goes_on, elections) = (BTreeSet::new(), elections(steps));
    let (mut beginnings, mut has_leader) = (Vec::new(), false);
    for (number, Step { statement, .. }) in steps.iter().enumerate().rev() {
        match &statement.fact {
            fact if fact.is_remark() => {}
            Fact::Starts { is_empty: true } => {
                goes_on.remove(&statement.speaker);
                if goes_on.is_empty() && std::mem::take(&mut has_leader) {
                    beginnings.push(number);
                }
            }
            _ => {
                goes_on.insert(statement.speaker);
                has_leader |= elections[number];
            }
        }
    }
    // Lines without a leader are no run of their own: they belong to the cluster that starts after
    // them.
    beginnings.reverse();
    let first = elections.iter().position(|is_election| *is_election);
    beginnings.retain(|number| first.is_some_and(|first| first < *number));
    beginnings
}

/// For each step, whether it shows a leader that may be of a new cluster: its speaker leads, or it
/// names the first leader or one that can't follow those before it. A node that rejoins with an
/// empty disk names a leader of the old cluster.
fn elections(steps: &[Step<'_>]) -> Vec<bool> {
    let mut latest = None;
    let shows_election = |Step { statement, .. }: &Step<'_>| {
        let Fact::State(report) = &statement.fact else { return false };
        let leads = statement.fact.leads().map(|term| (term, statement.speaker));
        let Some(named) = leads.or(report.term.zip(report.leader)) else { return false };
        let before = latest.replace(named);
        leads.is_some() || before.is_none_or(|before| named.0 <= before.0 && named != before)
    };
    steps.iter().map(shows_election).collect()
}

/// A node's vote in a term.
#[derive(Default)]
struct Vote {
    candidate: Name,
    /// How often the node had restarted.
    life: usize,
    /// Whether the vote had an effect: it was received, or the node became leader.
    is_counted: bool,
    steps: Vec<usize>,
}

/// Nodes log a vote before they save and send it. A node that crashes in between may vote again, so
/// its first vote is retracted, unless another node has received it.
pub(super) fn take_back_unsent_votes(steps: &mut [Step<'_>]) {
    let mut lives: BTreeMap<Name, usize> = BTreeMap::new();
    let mut votes: BTreeMap<(Name, u64), Vote> = BTreeMap::new();
    let mut unsent = Vec::new();
    for (number, Step { statement, flight, .. }) in steps.iter().enumerate() {
        let (node, fact) = (statement.speaker, &statement.fact);
        let life = lives.entry(node).or_default();
        *life += usize::from(matches!(fact, Fact::Starts { .. } | Fact::Gap | Fact::Ends));
        let Some((term, candidate)) = vote(node, fact) else { continue };
        let new = || Vote { candidate, life: *life, ..Vote::default() };
        let known = votes.entry((node, term)).or_insert_with(new);
        if known.candidate != candidate && known.life != *life && !known.is_counted {
            unsent.extend(std::mem::replace(known, new()).steps);
        }
        if known.candidate == candidate {
            known.life = *life;
            known.is_counted |= flight.is_some() || fact.leads().is_some();
            known.steps.push(number);
        }
    }
    for number in unsent {
        match &mut steps[number].statement.fact {
            Fact::State(report) => report.vote = None,
            fact => *fact = Fact::Nothing,
        }
    }
}

/// The term and the candidate, if a fact shows a vote of its speaker.
fn vote(speaker: Name, fact: &Fact) -> Option<(u64, Name)> {
    match fact {
        Fact::State(report) => report.term.zip(report.vote),
        Fact::Sends(packet, _) => match packet.message.kind {
            Kind::Vote => Some((packet.message.term, speaker)),
            Kind::VoteResp if !packet.message.reject => Some((packet.message.term, packet.peer)),
            _ => None,
        },
        _ => None,
    }
}
