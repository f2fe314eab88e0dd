//! Finds the causes that slicing the wrong step would miss.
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

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{self, PRIMARY, Topics, name_of, sets};
use super::slice::Slice;
use super::{Cause, Explanation, answers, errors, follower_progress, reads, snapshots, violations};

/// Tries the heuristics for this kind of mistake in order, and returns the first one that fits.
pub(super) fn explain(
    history: &History,
    misstep: &Misstep,
    wrong_line: Option<u32>,
) -> Option<Explanation> {
    match misstep {
        Misstep::UnsafeCommit { index, .. } => {
            unsaved_leader_entry(history, *index).or_else(|| {
                follower_progress::explain_overcount(
                    history,
                    history.last_step(),
                    wrong_line,
                    *index,
                )
            })
        }
        Misstep::NoMajority { .. } => unreset_tally(history, misstep, wrong_line),
        Misstep::SecondVote { .. }
        | Misstep::Broke(Violation { evidence: Evidence::TwoVotes { .. }, .. }) => {
            unrecorded_own_vote(history).or_else(|| lost_vote(history))
        }
        Misstep::Broke(Violation { evidence: Evidence::NoOrder { request }, .. }) => {
            answers::explain_overwritten_request(history)
                .or_else(|| answers::explain_misapplied_entry(history, request.0))
                .or_else(|| reads::explain_stale_read(history, request.0, wrong_line))
        }
        Misstep::StayedInCharge(_) => role_check_after(history.last_step(), wrong_line),
        Misstep::CommitWentBack => first_change_of_log(history.last_step()),
        Misstep::Failed(_) => errors::explain(history, wrong_line),
        Misstep::SnapshotTerm { .. } => snapshots::explain_index_without_term(history.last_step()),
        Misstep::UnsavedEntry(_) => missing_save(history.last_step(), StateField::Log),
        Misstep::UnsavedVote { .. } => missing_save(history.last_step(), StateField::Vote),
        Misstep::NoTimer => stopped_timer(history).or_else(|| role_without_timer(history)),
        Misstep::Forgot(_) => Some(restore_lines(history.last_step())),
        Misstep::UnrestoredVote { .. } => simulated_restart(history.last_step()),
        Misstep::Broke(violation) => violations::explain(history, violation.evidence),
        _ => None,
    }
}

/// Blames the step in which the leader appended entry `index`, if it hasn't saved anything since.
fn unsaved_leader_entry(history: &History, index: Index) -> Option<Explanation> {
    let has_entry = |fields: &RaftFields| fields.log.len() as u64 >= index.get();
    let saves = |past: &&PastStep| {
        past.step.effects.iter().any(|effect| matches!(effect.does, EffectKind::Save(_)))
    };
    let mut unsaved = history.last_node_steps().take_while(|past| !saves(past));
    let appending =
        unsaved.find(|past| has_entry(&past.step.after) && !has_entry(&past.step.before))?;

    // Programs for the first exercises never save, so this isn't their mistake.
    history.last_node_steps().find(saves)?;
    let (node, at) = (appending.step.node(), appending.at);
    let background = format!("{node} appended entry {index} at {at} but hasn't saved it");
    let cause = appending.last_change_of(&name_of(&appending.step, StateField::Log)?);
    Some(Explanation::new(Some(background), cause))
}

/// Checks whether a candidate won with votes left over from an earlier election, and blames the
/// step that should have reset its tally.
fn unreset_tally(
    history: &History,
    misstep: &Misstep,
    wrong_line: Option<u32>,
) -> Option<Explanation> {
    let step = &history.last_step().step;
    let evaluations = history.last_step().evaluations();
    let counted =
        Slice::new(&evaluations, wrong_line).fields_read(&relevance::topics_for(step, misstep));
    let raft_fields: Vec<_> =
        StateField::ALL.into_iter().filter_map(|field| name_of(step, field)).collect();
    // Assume that the tally is the first thing that the vote changes, apart from Raft's own fields.
    let mut changed = evaluations
        .iter()
        .flat_map(|evaluation| evaluation.site.mutates.iter().chain(&evaluation.site.controls));
    let tally =
        changed.find(|name| counted.contains(name.as_str()) && !raft_fields.contains(name))?;

    let is_campaign = |past: &&PastStep| past.step.votes().any(|(.., to)| to == step.node());
    let mut campaigns = history.last_node_steps().skip(1).filter(is_campaign);
    let (campaign, earlier) = (campaigns.next()?, campaigns.next()?);
    let evaluations = campaign.evaluations();
    let resets = |Evaluation { site, .. }: &Evaluation| {
        [&site.mutates, &site.keys, &site.assigns].iter().any(|names| names.contains(tally))
    };
    let (node, at) = (step.node(), campaign.at);
    if let Some(change) = evaluations.iter().find(|evaluation| resets(evaluation)) {
        // A proper reset would leave the same tally in every election.
        let [now, then] = [campaign, earlier].map(|past| past.memory.get(tally));
        if now == then || !has_vote_from(now?, &step.context.peers) {
            return None;
        }

        let background =
            format!("{node} started this election at {at} with earlier votes still in `{tally}`");
        return Some(Explanation::new(Some(background), [campaign.dated_cause(change)]));
    }

    // The missing reset belongs at the end of the function that increments the term.
    let last = campaign.last_change_in_function_of(&name_of(step, StateField::Term)?)?;
    let background = format!("{node} started this election at {at} without resetting `{tally}`");
    Some(Explanation::new(Some(background), [last]))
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
    let step = &history.last_step().step;
    let (campaign, (_, term, candidate)) = history
        .last_node_steps()
        .skip(1)
        .find_map(|past| Some((past, past.step.votes().next()?)))?;
    let is_self_vote = candidate == step.node() && Some(term) == step.after.current_term;
    if !is_self_vote || campaign.step.after.voted_for == Some(candidate) {
        return None;
    }

    // If a program never records its own vote, the layout may not have found the field.
    let omission = match name_of(step, StateField::Vote) {
        Some(vote) => format!("but didn't record its own vote in `{vote}`"),
        None => "which counts as a vote for itself".to_owned(),
    };
    let background = format!("{candidate} asked for votes at {}, {omission}", campaign.at);
    let cause = campaign.last_change_of(&name_of(step, StateField::Term)?);
    Some(Explanation::new(Some(background), cause))
}

/// Blames the step in which the node forgot its vote while staying in the same term.
fn lost_vote(history: &History) -> Option<Explanation> {
    let step = &history.last_step().step;
    let vote = |memory| step.layout().memory.get(StateField::Vote, memory);

    // Between the first vote and this one, find the earliest step in which the stored vote differs.
    let steps_back =
        history.last_node_steps().skip(1).position(|past| past.step.votes().next().is_some())? + 1;
    let first_vote = history.last_node_steps().nth(steps_back)?;
    let loss = history
        .last_node_steps()
        .take(steps_back)
        .skip(1)
        .filter(|past| vote(&past.memory) != vote(&first_vote.memory));
    let loss = loss.last()?;
    if first_vote.step.after.current_term != step.after.current_term {
        return None;
    }

    let (how, topics) = match loss.step.event {
        Event::Start { .. } => {
            ("restarted without", Topics::new(&loss.step).with_name("saved", PRIMARY))
        }
        _ => ("dropped", Topics::new(&loss.step)),
    };

    let name = name_of(step, StateField::Vote)?;
    let evaluations = loss.evaluations();
    let change = evaluations
        .iter()
        .rfind(|evaluation| sets(&evaluation.site, &name) && !relevance::saves(&evaluation.site));
    let line = change.map(|change| change.site.first_line);
    // Clearing the vote is correct in a new term, so the mistake may lie in the call.
    let call = change.and_then(|change| evaluations.get(change.parent?));
    let causes = change
        .into_iter()
        .chain(call)
        .map(|evaluation| Cause::new(&step.source, evaluation))
        .chain(loss.causes(line, &topics));
    let background = format!("{} {how} its first vote at {}", step.node(), loss.at);
    Some(Explanation::new(Some(background), causes.map(|cause| loss.with_node_and_time(cause))))
}

/// Whether an evaluation reads `saved`, the data that a node restarts with.
fn reads_disk(evaluation: &Evaluation) -> bool {
    evaluation.site.fields.iter().any(|name| name == "saved")
}

/// Blames the first check of the node's role from `line` onward. A slice ends at its line, but the
/// missing change of role would have come later.
fn role_check_after(past: &PastStep, line: Option<u32>) -> Option<Explanation> {
    let (role, evaluations) = (name_of(&past.step, StateField::Role)?, past.evaluations());
    let mut after =
        evaluations.iter().skip_while(|evaluation| Some(evaluation.site.first_line) != line);
    let test = after.find(|evaluation| {
        evaluation.site.kind == SiteKind::Condition && evaluation.site.fields.contains(&role)
    })?;
    Some(Explanation::new(None, [Cause::new(&past.step.source, test)]))
}

/// Shows where `field` should have been saved. If a save follows the change, it may have come too
/// late. Otherwise, this blames the last statement in the block that made the change.
fn missing_save(past: &PastStep, field: StateField) -> Option<Explanation> {
    let name = name_of(&past.step, field)?;
    let evaluations = past.evaluations();
    let change_index =
        evaluations.iter().rposition(|evaluation| evaluation.site.mutates.contains(&name))?;
    let (change, later) = (&evaluations[change_index], &evaluations[change_index..]);
    if let Some(save) = later.iter().find(|evaluation| relevance::saves(&evaluation.site)) {
        return late_save(past, save.site.first_line);
    }

    let is_later_statement = |evaluation: &&Evaluation| {
        let is_in_block =
            (evaluation.parent, &evaluation.site.guards) == (change.parent, &change.site.guards);
        is_in_block && evaluation.site.kind == SiteKind::Action && evaluation.site.keys.is_empty()
    };
    let last =
        Cause::new(&past.step.source, later.iter().rfind(is_later_statement).unwrap_or(change));

    // A false condition that controls no field may have skipped a branch that only saves.
    let may_skip = |evaluation: &&Evaluation| {
        let is_false = evaluation.site.kind == SiteKind::Condition
            && evaluation.value.as_deref() == Some("false");
        is_false && evaluation.parent == change.parent && evaluation.site.controls.is_empty()
    };
    let skip = later.iter().find(may_skip).map(|skip| Cause::new(&past.step.source, skip));
    let last = Cause { part: "nothing is saved after this".to_owned(), ..last };
    Some(Explanation::new(None, [last].into_iter().chain(skip)))
}

/// Blames the save on `line` if the step sent a message before its last save.
fn late_save(past: &PastStep, line: u32) -> Option<Explanation> {
    let effects = &past.step.effects;
    let save = effects.iter().rposition(|effect| matches!(effect.does, EffectKind::Save(_)))?;
    effects[..save].iter().find(|effect| matches!(effect.does, EffectKind::Send { .. }))?;
    let part = "this saves only after the message is sent".to_owned();
    Some(Explanation::new(None, [Cause { part, ..past.statement_for(line)? }]))
}

/// Blames the first change to the log, or the call to its helper. The missing check for an outdated
/// snapshot belongs before it.
fn first_change_of_log(past: &PastStep) -> Option<Explanation> {
    let (log, evaluations) = (name_of(&past.step, StateField::Log)?, past.evaluations());
    let change = evaluations.iter().find(|evaluation| evaluation.site.mutates.contains(&log))?;
    let call = Slice::new(&evaluations, Some(change.site.first_line)).helper_call();
    Some(Explanation::new(None, [Cause::new(&past.step.source, call.unwrap_or(change))]))
}

/// Blames the last call to `stopTimer` in a step that left the node without a timer.
fn stopped_timer(history: &History) -> Option<Explanation> {
    let past = history.last_step();
    let evaluations = past.evaluations();
    let stop = evaluations
        .iter()
        .rfind(|evaluation| evaluation.site.fields.iter().any(|name| name == "stopTimer"))?;
    Some(Explanation::new(None, [Cause::new(&past.step.source, stop)]))
}

/// Blames the node's last change of role, unless that step set a timer. A leader doesn't need an
/// election timer, but it must start one when it becomes a follower.
fn role_without_timer(history: &History) -> Option<Explanation> {
    let past =
        history.last_node_steps().find(|past| past.step.before.stance != past.step.after.stance)?;
    let sets_timer =
        |evaluation: &Evaluation| evaluation.site.fields.iter().any(|name| name == "setTimer");
    if past.evaluations().iter().any(sets_timer) {
        return None;
    }

    let (node, role) = (past.step.node(), past.step.after.stance?);
    if matches!(past.step.event, Event::Start { .. }) {
        let background = format!("{node} started at {} without setting a timer", past.at);
        return Some(Explanation::new(Some(background), restore_lines(past).causes));
    }
    let background = format!("{node} became a {role} at {} without setting a timer", past.at);
    let cause = past.last_change_of(&name_of(&past.step, StateField::Role)?);
    Some(Explanation::new(Some(background), cause))
}

/// Blames the lines of a restart that restored the term, vote, or log, followed by those that read
/// the disk, each last first. The line that restores the forgotten field belongs next to them.
fn restore_lines(past: &PastStep) -> Explanation {
    let evaluations = past.evaluations();
    let fields = [StateField::Term, StateField::Vote, StateField::Log];
    let names: Vec<_> = fields.into_iter().filter_map(|field| name_of(&past.step, field)).collect();
    let restores =
        |evaluation: &&Evaluation| evaluation.site.mutates.iter().any(|name| names.contains(name));

    let after_read =
        evaluations.iter().skip_while(|evaluation| !reads_disk(evaluation)).filter(restores);
    let mut lines: Vec<_> = after_read.collect();
    lines.splice(0..0, evaluations.iter().filter(|evaluation| reads_disk(evaluation)));
    Explanation::new(
        None,
        lines.into_iter().rev().map(|evaluation| Cause::new(&past.step.source, evaluation)),
    )
}

/// Simulates a restart from the data that `past` saved, and blames its top-level lines and those
/// that read the disk.
fn simulated_restart(past: &PastStep) -> Option<Explanation> {
    let ProgramStep { source, context, effects, .. } = &past.step;
    let saved = effects.iter().rev().find_map(|effect| match &effect.does {
        EffectKind::Save(data) => Some(data.clone()),
        _ => None,
    });

    let evaluations = source.evaluations(None, context, &Event::Start { saved: Some(saved?) });
    let relevant = evaluations
        .iter()
        .filter(|evaluation| evaluation.parent.is_none() || reads_disk(evaluation));
    let at_restart = |evaluation| {
        let cause = Cause::new(source, evaluation);
        let part = format!("on restart, {}", cause.part);
        Cause { part, ..cause }
    };
    Some(Explanation::new(None, relevant.map(at_restart)))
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
