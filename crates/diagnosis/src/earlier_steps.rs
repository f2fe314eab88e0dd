//! Finds the causes that searching only the wrong step would miss.
//!
//! A slice only contains code that ran in that step. But if a node votes twice because a restart
//! erased its first vote, the mistake lies in an earlier step, and may be a line that was never
//! written. Each heuristic here looks for one such pattern. When a line is missing, it blames the
//! closest line that did run, to show where the missing one belongs.

use kvorum_raft::{Index, NodeId};
use kvorum_sim::check::{Evidence, Misstep, Violation};
use kvorum_sim::cluster::{ProgramStep, RaftFields};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, Event, ProgramValue, SiteKind};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{self, PRIMARY, Topics};
use super::{Cause, Explanation, answers, errors, follower_progress, reads, snapshots, violations};

pub(super) fn explain(history: &History, misstep: &Misstep) -> Option<Explanation> {
    let last = history.last_step();
    match misstep {
        Misstep::UnsafeCommit { index, .. } => {
            unsaved_leader_entry(history, *index).or_else(|| {
                follower_progress::explain_overcount(history, last, history.wrong_line, *index)
            })
        }
        Misstep::NoMajority { .. } => unreset_tally(history, misstep),
        Misstep::SecondVote { .. }
        | Misstep::Broke(Violation { evidence: Evidence::TwoVotes { .. }, .. }) => {
            unrecorded_own_vote(history).or_else(|| lost_vote(history))
        }
        Misstep::Broke(Violation { evidence: Evidence::NoOrder { request }, .. }) => {
            answers::explain_overwritten_request(history)
                .or_else(|| answers::explain_misapplied_entry(history, request.0))
                .or_else(|| reads::explain_stale_read(history, request.0))
        }
        Misstep::StayedInCharge(_) => role_check_after(last, history.wrong_line),
        Misstep::CommitWentBack => first_change_of_log(last),
        Misstep::Failed(_) => errors::explain(history),
        Misstep::SnapshotTerm { .. } => snapshots::explain_index_without_term(last),
        Misstep::UnsavedEntry(_) => missing_save(last, StateField::Log),
        Misstep::UnsavedVote { .. } => missing_save(last, StateField::Vote),
        Misstep::NoTimer => stopped_timer(last).or_else(|| role_without_timer(history)),
        Misstep::Forgot(_) => Some(Explanation::from_causes(restore_lines(last))),
        Misstep::UnrestoredVote { .. } => simulated_restart(last),
        Misstep::Broke(violation) => violations::explain(history, violation.evidence),
        _ => None,
    }
}

/// Blames the step in which the leader appended entry `index`, if it hasn't saved anything since.
fn unsaved_leader_entry(history: &History, index: Index) -> Option<Explanation> {
    let has_entry = |fields: &RaftFields| fields.log.len() as u64 >= index.get();
    let appends_entry =
        |past: &&PastStep| !has_entry(&past.step.before) && has_entry(&past.step.after);
    let appending =
        history.last_node_steps().take_while(|past| !past.saves()).find(appends_entry)?;

    // Programs for the first exercises never save, so this isn't their mistake.
    if !history.last_node_steps().any(PastStep::saves) {
        return None;
    }

    let PastStep { node, at, .. } = appending;
    let background = format!("{node} appended entry {index} at {at} but hasn't saved it");
    let cause = appending.last_change_of(&appending.name_of(StateField::Log)?);
    Some(Explanation::new(background, cause))
}

/// Checks whether a candidate won with votes left over from an earlier election, and blames the
/// step that should have reset its tally.
fn unreset_tally(history: &History, misstep: &Misstep) -> Option<Explanation> {
    let winning = history.last_step();
    let tally = guess_tally_name(history, misstep)?;

    // The tally can only have leftovers if the node has run for election before.
    let mut elections = history.last_node_steps().skip(1).filter(|past| past.starts_election());
    let election = elections.next()?;
    let previous_election = elections.next()?;
    let start = format!("{} started this election at {}", election.node, election.at);

    let resets_tally =
        |reset: &Evaluation| reset.sets(&tally) || reset.site.assigns.contains(&tally);
    let Some(reset) = election.find_first(resets_tally) else {
        // The missing reset belongs at the end of the function that increments the term.
        let cause = election.last_change_in_function_of(&winning.name_of(StateField::Term)?)?;
        return Some(Explanation::new(format!("{start} without resetting `{tally}`"), [cause]));
    };

    // A proper reset would leave the same tally in every election.
    let votes = election.memory.get(&tally)?;
    let is_reset = previous_election.memory.get(&tally) == Some(votes);
    if is_reset || !has_vote_from(votes, &winning.step.context.peers) {
        return None;
    }
    let background = format!("{start} with earlier votes still in `{tally}`");
    Some(Explanation::new(background, [election.dated_cause(reset)]))
}

/// Guesses where a program counts its votes. That's the first field, other than Raft's own, that
/// the winning vote changes and that the decision to become the leader reads.
fn guess_tally_name(history: &History, misstep: &Misstep) -> Option<String> {
    let winning = history.last_step();
    let topics = relevance::topics_for(&winning.step, misstep);
    let names_read = winning.slice(history.wrong_line).fields_read(&topics);
    let raft_fields: Vec<_> =
        StateField::ALL.into_iter().filter_map(|field| winning.name_of(field)).collect();

    let sites = winning.evaluations().iter().map(|evaluation| &evaluation.site);
    let mut changed_names = sites.flat_map(|site| site.mutates.iter().chain(&site.controls));
    changed_names
        .find(|name| names_read.contains(name.as_str()) && !raft_fields.contains(name))
        .cloned()
}

/// Whether a program's tally of votes names any of these peers, however deeply it's nested.
fn has_vote_from(tally: &ProgramValue, peers: &[NodeId]) -> bool {
    // Compare whole words, or the candidate n10's own vote would look like a vote from n1.
    let names_peer = |text: &str| {
        text.split(|character: char| !character.is_alphanumeric())
            .any(|word| peers.iter().any(|peer| peer.to_string() == word))
    };
    let has_vote = |value: &ProgramValue| has_vote_from(value, peers);

    match tally {
        ProgramValue::Null | ProgramValue::Bool(_) | ProgramValue::Number(_) => false,
        ProgramValue::Text(text) => names_peer(text),
        ProgramValue::List(items) | ProgramValue::Set(items) => items.iter().any(has_vote),
        ProgramValue::Record(_) => {
            tally.visible_fields().iter().any(|(name, value)| names_peer(name) || has_vote(value))
        }
        ProgramValue::Map(entries) => {
            entries.iter().any(|(key, value)| has_vote(key) || has_vote(value))
        }
    }
}

/// Checks whether the node's previous vote in this term was for itself but went unrecorded, and
/// blames the line that started that election.
fn unrecorded_own_vote(history: &History) -> Option<Explanation> {
    let last = history.last_step();
    let campaign = previous_vote(history)?;
    let (_, term, candidate) = campaign.step.votes().next()?;
    if candidate != last.node || Some(term) != last.step.after.current_term {
        return None;
    }
    let is_recorded = campaign.step.after.voted_for == Some(candidate);
    if is_recorded {
        return None;
    }

    // If a program never records its own vote, we may not know that field's name.
    let omission = match last.name_of(StateField::Vote) {
        Some(vote) => format!("but didn't record its own vote in `{vote}`"),
        None => "which counts as a vote for itself".to_owned(),
    };
    let background = format!("{candidate} asked for votes at {}, {omission}", campaign.at);
    let cause = campaign.last_change_of(&last.name_of(StateField::Term)?);
    Some(Explanation::new(background, cause))
}

/// The latest step, before the wrong one, in which its node voted.
fn previous_vote(history: &History) -> Option<&PastStep> {
    history.last_node_steps().skip(1).find(|past| past.step.votes().next().is_some())
}

/// Blames the step in which the node forgot its vote while staying in the same term.
fn lost_vote(history: &History) -> Option<Explanation> {
    let second_vote = history.last_step();
    let first_vote = previous_vote(history)?;
    if first_vote.step.after.current_term != second_vote.step.after.current_term {
        return None;
    }

    // Between the two votes, find the earliest step in which the stored vote differs.
    let stored_vote = |memory| second_vote.step.layout().memory.get(StateField::Vote, memory);
    let between =
        history.last_node_steps().skip(1).take_while(|past| past.index > first_vote.index);
    let loss = between
        .filter(|past| stored_vote(&past.memory) != stored_vote(&first_vote.memory))
        .last()?;

    let topics = Topics::new(&loss.step);
    let (how, topics) = match loss.step.event {
        Event::Start { .. } => ("restarted without", topics.with_name("saved", PRIMARY)),
        _ => ("dropped", topics),
    };
    let background = format!("{} {how} its first vote at {}", loss.node, loss.at);

    let causes = vote_loss_causes(loss, &second_vote.name_of(StateField::Vote)?, &topics);
    Some(Explanation::new(background, causes))
}

/// Blames the line of `loss` that overwrote the field `vote`, the call that led there, and then
/// whatever that line depends on.
fn vote_loss_causes(loss: &PastStep, vote: &str, topics: &Topics) -> Vec<Cause> {
    let change = loss.find_last(|evaluation| evaluation.sets(vote) && !evaluation.saves());
    // Clearing the vote is correct in a new term, so the mistake may lie in the call.
    let call = change.and_then(|change| loss.evaluations().get(change.parent?));

    let suspects = change.into_iter().chain(call);
    let mut causes: Vec<Cause> = suspects.map(|suspect| loss.dated_cause(suspect)).collect();
    causes.extend(loss.dated_causes(change.map(Evaluation::line), topics));
    causes
}

/// Whether an evaluation reads `saved`, the data that a node restarts with.
fn reads_disk(evaluation: &Evaluation) -> bool {
    evaluation.reads_field("saved")
}

/// Blames the first check of the node's role from `line` onward. The usual search stops at `line`,
/// but the missing change of role would have come later.
fn role_check_after(past: &PastStep, line: Option<u32>) -> Option<Explanation> {
    let role = past.name_of(StateField::Role)?;
    let mut onward = past.evaluations().iter().skip_while(|earlier| Some(earlier.line()) != line);
    let check = onward.find(|check| check.is_condition() && check.reads_field(&role))?;
    Some(Explanation::from_causes([past.cause(check)]))
}

/// Shows where `field` should have been saved. If a save follows the change, it may have come too
/// late. Otherwise, this blames the last statement in the block that made the change.
fn missing_save(past: &PastStep, field: StateField) -> Option<Explanation> {
    let name = past.name_of(field)?;
    let evaluations = past.evaluations();
    let change_index = evaluations.iter().rposition(|evaluation| evaluation.changes(&name))?;
    let change = &evaluations[change_index];
    let onward = &evaluations[change_index..];
    if let Some(save) = onward.iter().find(|evaluation| evaluation.saves()) {
        return late_save(past, save.line());
    }

    // Statements in one block have the same guards. An object literal isn't a statement.
    let in_same_call = || onward.iter().filter(|evaluation| evaluation.parent == change.parent);
    let last_statement = in_same_call().rfind(|Evaluation { site, .. }| {
        site.guards == change.site.guards && site.kind == SiteKind::Action && site.keys.is_empty()
    });
    let block_end = past.cause(last_statement.unwrap_or(change));
    let mut causes = vec![block_end.described_as("nothing is saved after this")];

    // A false condition whose branches change no field may have skipped a branch that only saves.
    let skipping_condition = in_same_call().find(|evaluation| {
        evaluation.is_condition() && evaluation.is_false() && evaluation.site.controls.is_empty()
    });
    causes.extend(skipping_condition.map(|condition| past.cause(condition)));
    Some(Explanation::from_causes(causes))
}

/// Blames the save on `line` if the step sent a message before its last save.
fn late_save(past: &PastStep, line: u32) -> Option<Explanation> {
    let effects = &past.step.effects;
    let save = effects.iter().rposition(|effect| matches!(effect.kind, EffectKind::Save(_)))?;
    if !effects[..save].iter().any(|effect| matches!(effect.kind, EffectKind::Send { .. })) {
        return None;
    }
    let cause = past.statement_for(line)?.described_as("this saves only after the message is sent");
    Some(Explanation::from_causes([cause]))
}

/// Blames the first change to the log, or the call to its helper. The missing check for an outdated
/// snapshot belongs before it.
fn first_change_of_log(past: &PastStep) -> Option<Explanation> {
    let log = past.name_of(StateField::Log)?;
    let change = past.find_first(|evaluation| evaluation.changes(&log))?;
    let call = past.slice(change.line()).helper_call();
    Some(Explanation::from_causes([past.cause(call.unwrap_or(change))]))
}

/// Blames the last call to `stopTimer` in a step that left the node without a timer.
fn stopped_timer(past: &PastStep) -> Option<Explanation> {
    let stop = past.find_last(|evaluation| evaluation.reads_field("stopTimer"))?;
    Some(Explanation::from_causes([past.cause(stop)]))
}

/// Blames the node's last change of role, unless that step set a timer. A leader doesn't need an
/// election timer, but it must start one when it becomes a follower.
fn role_without_timer(history: &History) -> Option<Explanation> {
    let past =
        history.last_node_steps().find(|past| past.step.before.role != past.step.after.role)?;
    if past.find_first(|evaluation| evaluation.reads_field("setTimer")).is_some() {
        return None;
    }

    let PastStep { node, at, .. } = past;
    let role = past.step.after.role?;
    if matches!(past.step.event, Event::Start { .. }) {
        let background = format!("{node} started at {at} without setting a timer");
        return Some(Explanation::new(background, restore_lines(past)));
    }
    let background = format!("{node} became a {role} at {at} without setting a timer");
    let cause = past.last_change_of(&past.name_of(StateField::Role)?);
    Some(Explanation::new(background, cause))
}

/// Blames the lines of a restart that restored the term, vote, or log, followed by those that read
/// the disk, each last first. The line that restores the forgotten field belongs next to them.
fn restore_lines(past: &PastStep) -> Vec<Cause> {
    let persistent_fields = [StateField::Term, StateField::Vote, StateField::Log];
    let names: Vec<_> =
        persistent_fields.into_iter().filter_map(|field| past.name_of(field)).collect();

    let evaluations = past.evaluations();
    let first_read = evaluations.iter().position(reads_disk).unwrap_or(evaluations.len());
    let last_first = || evaluations[first_read..].iter().rev();
    let restores_field =
        |evaluation: &&Evaluation| names.iter().any(|name| evaluation.changes(name));

    let restores = last_first().filter(restores_field);
    let disk_reads = last_first().filter(|evaluation| reads_disk(evaluation));
    restores.chain(disk_reads).map(|evaluation| past.cause(evaluation)).collect()
}

/// Simulates a restart from the data that `past` saved, and blames its top-level lines and those
/// that read the disk.
fn simulated_restart(past: &PastStep) -> Option<Explanation> {
    let ProgramStep { source, context, effects, .. } = &past.step;
    let saved = effects.iter().rev().find_map(|effect| match &effect.kind {
        EffectKind::Save(data) => Some(data.clone()),
        _ => None,
    })?;

    let evaluations = source.evaluations(None, context, &Event::Start { saved: Some(saved) });
    let relevant = evaluations
        .iter()
        .filter(|evaluation| evaluation.parent.is_none() || reads_disk(evaluation));
    let at_restart = |evaluation| {
        let cause = past.cause(evaluation);
        Cause { part: format!("on restart, {}", cause.part), ..cause }
    };
    Some(Explanation::from_causes(relevant.map(at_restart)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ways in which a program might record a vote from `voter`.
    fn tallies(voter: &str) -> [ProgramValue; 5] {
        let name = || ProgramValue::text(voter);
        [
            ProgramValue::List([name()].into()),
            ProgramValue::Set([name()].into()),
            ProgramValue::Map([(name(), ProgramValue::Bool(true))].into()),
            ProgramValue::record([(voter, ProgramValue::Bool(true))]),
            ProgramValue::record([("voters", ProgramValue::text(&format!("{voter},")))]),
        ]
    }

    #[test]
    fn a_vote_from_n10_is_not_mistaken_for_a_vote_from_n1() {
        let peers: Vec<NodeId> = (1..=9).map(NodeId).collect();

        for tally in tallies("n10") {
            assert!(!has_vote_from(&tally, &peers), "{tally}");
        }
        for tally in tallies("n1") {
            assert!(has_vote_from(&tally, &peers), "{tally}");
        }
    }
}
