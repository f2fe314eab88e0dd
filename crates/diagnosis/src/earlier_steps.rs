//! The causes that the slice of a wrong step misses. Most lie in an earlier step: an election, a
//! lost vote, an unsaved entry, a restart, or a sent message.

use kvorum_raft::{Index, NodeId};
use kvorum_sim::check::{Evidence, Misstep, Violation};
use kvorum_sim::cluster::{ProgramStep, RaftFields};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, Event, ProgramValue, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{self, MAIN, Topics, name_of, sets};
use super::slice::Slice;
use super::{Cause, Explanation, answers, errors, follower_progress, reads, snapshots, violations};

pub(super) fn explain(
    history: &History,
    misstep: &Misstep,
    harm: Option<u32>,
) -> Option<Explanation> {
    match misstep {
        Misstep::UnsafeCommit { index, .. } => unsaved_copy(history, *index)
            .or_else(|| follower_progress::overcounted(history, history.wrong(), harm, *index)),
        Misstep::NoMajority { .. } => unreset_tally(history, misstep, harm),
        Misstep::SecondVote { .. }
        | Misstep::Broke(Violation { evidence: Evidence::TwoVotes { .. }, .. }) => {
            unnoted_vote(history).or_else(|| lost_vote(history))
        }
        Misstep::Broke(Violation { evidence: Evidence::NoOrder { request }, .. }) => {
            answers::unearned_answer(history)
                .or_else(|| answers::wrongly_applied(history, request.0))
                .or_else(|| reads::stale_read(history, request.0, harm))
        }
        Misstep::StayedInCharge(_) => test_of_role_after(history.wrong(), harm),
        Misstep::CommitWentBack => first_change_of_log(history.wrong()),
        Misstep::Failed(_) => errors::explain(history, harm),
        Misstep::SnapshotTerm { .. } => snapshots::index_without_term(history.wrong()),
        Misstep::UnsavedEntry(_) => place_of_save(history.wrong(), StateField::Log),
        Misstep::UnsavedVote { .. } => place_of_save(history.wrong(), StateField::Vote),
        Misstep::NoTimer => stopped_timer(history).or_else(|| role_without_timer(history)),
        Misstep::Forgot(_) => Some(restored(history.wrong())),
        Misstep::UnrestoredVote { .. } => restart(history.wrong()),
        Misstep::Broke(violation) => violations::explain(history, violation.evidence),
        _ => None,
    }
}

/// The step in which the leader has appended an entry that it has not saved since.
fn unsaved_copy(history: &History, index: Index) -> Option<Explanation> {
    let has_entry = |fields: &RaftFields| fields.log.len() as u64 >= index.get();
    let saves = |past: &&PastStep| {
        past.step.effects.iter().any(|effect| matches!(effect.does, EffectKind::Save(_)))
    };
    let mut unsaved = history.own().take_while(|past| !saves(past));
    let appending =
        unsaved.find(|past| has_entry(&past.step.after) && !has_entry(&past.step.before))?;
    // A program of the first exercises saves nothing at all.
    history.own().find(saves)?;
    let (node, at) = (appending.step.node(), appending.at);
    let background = format!("{node} appended entry {index} at {at} but hasn't saved it");
    let cause = appending.last_change_of(&name_of(&appending.step, StateField::Log)?);
    Some(Explanation::new(Some(background), cause))
}

/// The beginning of an election that has kept the votes of an earlier one.
fn unreset_tally(history: &History, misstep: &Misstep, harm: Option<u32>) -> Option<Explanation> {
    let step = &history.wrong().step;
    let evaluations = history.wrong().evaluations();
    let counted = Slice::new(&evaluations, harm).names(&relevance::of(step, misstep));
    let of_paper: Vec<_> =
        StateField::ALL.into_iter().filter_map(|field| name_of(step, field)).collect();
    // The tally is the first thing that a vote changes.
    let mut changed = evaluations
        .iter()
        .flat_map(|evaluation| evaluation.site.mutates.iter().chain(&evaluation.site.controls));
    let tally = changed.find(|name| counted.contains(name.as_str()) && !of_paper.contains(name))?;

    let is_campaign = |past: &&PastStep| past.step.votes().any(|(.., to)| to == step.node());
    let mut campaigns = history.own().skip(1).filter(is_campaign);
    let (campaign, earlier) = (campaigns.next()?, campaigns.next()?);
    let evaluations = campaign.evaluations();
    let resets = |Evaluation { site, .. }: &Evaluation| {
        [&site.mutates, &site.keys, &site.assigns].iter().any(|names| names.contains(tally))
    };
    let (node, at) = (step.node(), campaign.at);
    if let Some(change) = evaluations.iter().find(|evaluation| resets(evaluation)) {
        // A reset leaves the same tally each time.
        let [now, then] = [campaign, earlier].map(|past| past.memory.get(tally));
        if now == then || !has_vote_from(now?, &step.context.peers) {
            return None;
        }

        let background =
            format!("{node} started this election at {at} with earlier votes still in `{tally}`");
        return Some(Explanation::new(Some(background), [campaign.cause(change)]));
    }
    // The reset belongs after the other changes of the function that raises the term.
    let last = campaign.end_of_change(&name_of(step, StateField::Term)?)?;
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

/// The beginning of an election in which the candidate has not noted its own vote.
fn unnoted_vote(history: &History) -> Option<Explanation> {
    let step = &history.wrong().step;
    let (first, (_, term, candidate)) =
        history.own().skip(1).find_map(|past| Some((past, past.step.votes().next()?)))?;
    let is_own = candidate == step.node() && Some(term) == step.after.current_term;
    if !is_own || first.step.after.voted_for == Some(candidate) {
        return None;
    }
    // A program that never notes its own vote may hide the field from the layout.
    let omission = match name_of(step, StateField::Vote) {
        Some(vote) => format!("but didn't record its own vote in `{vote}`"),
        None => "which counts as a vote for itself".to_owned(),
    };
    let background = format!("{candidate} asked for votes at {}, {omission}", first.at);
    let cause = first.last_change_of(&name_of(step, StateField::Term)?);
    Some(Explanation::new(Some(background), cause))
}

/// The step in which a node has dropped its vote although its term went on.
fn lost_vote(history: &History) -> Option<Explanation> {
    let step = &history.wrong().step;
    let vote = |memory| step.layout().memory.get(StateField::Vote, memory);
    let voted = history.own().skip(1).position(|past| past.step.votes().next().is_some())? + 1;
    let first = history.own().nth(voted)?;
    let loss =
        history.own().take(voted).skip(1).filter(|past| vote(&past.memory) != vote(&first.memory));
    let loss = loss.last()?;
    if first.step.after.current_term != step.after.current_term {
        return None;
    }
    let (how, topics) = match loss.step.event {
        Event::Start { .. } => ("restarted without", Topics::new(&loss.step).with("saved", MAIN)),
        _ => ("dropped", Topics::new(&loss.step)),
    };
    let name = name_of(step, StateField::Vote)?;
    let evaluations = loss.evaluations();
    let change = evaluations
        .iter()
        .rfind(|evaluation| sets(&evaluation.site, &name) && !relevance::saves(&evaluation.site));
    let line = change.map(|change| change.site.first_line);
    // Clearing the vote is right for a new term, so the mistake may be the call.
    let call = change.and_then(|change| evaluations.get(change.parent?));
    let causes = change
        .into_iter()
        .chain(call)
        .map(|evaluation| Cause::of(&step.source, evaluation))
        .chain(loss.causes(line, &topics));
    let background = format!("{} {how} its first vote at {}", step.node(), loss.at);
    Some(Explanation::new(Some(background), causes.map(|cause| loss.dated(cause))))
}

fn reads_disk(evaluation: &Evaluation) -> bool {
    evaluation.site.fields.iter().any(|name| name == "saved")
}

/// The first condition on the node's role after a line. A slice ends at its line, but a change that
/// is missing would follow it.
fn test_of_role_after(past: &PastStep, line: Option<u32>) -> Option<Explanation> {
    let (role, evaluations) = (name_of(&past.step, StateField::Role)?, past.evaluations());
    let mut after =
        evaluations.iter().skip_while(|evaluation| Some(evaluation.site.first_line) != line);
    let test = after.find(|evaluation| {
        evaluation.site.kind == SiteKind::Condition && evaluation.site.fields.contains(&role)
    })?;
    Some(Explanation::new(None, [Cause::of(&past.step.source, test)]))
}

/// The last statement in the block that has changed a field, or else the save that follows the
/// promise.
fn place_of_save(past: &PastStep, field: StateField) -> Option<Explanation> {
    let (name, evaluations) = (name_of(&past.step, field)?, past.evaluations());
    let place =
        evaluations.iter().rposition(|evaluation| evaluation.site.mutates.contains(&name))?;
    let (change, later) = (&evaluations[place], &evaluations[place..]);
    if let Some(save) = later.iter().find(|evaluation| relevance::saves(&evaluation.site)) {
        return late_save(past, save.site.first_line);
    }
    let is_beside = |evaluation: &&Evaluation| {
        let is_in_block =
            (evaluation.parent, &evaluation.site.guards) == (change.parent, &change.site.guards);
        is_in_block && evaluation.site.kind == SiteKind::Action && evaluation.site.keys.is_empty()
    };
    let last = Cause::of(&past.step.source, later.iter().rfind(is_beside).unwrap_or(change));
    // A branch that only saves changes no field.
    let may_skip = |evaluation: &&Evaluation| {
        let is_false = evaluation.site.kind == SiteKind::Condition
            && evaluation.value.as_deref() == Some("false");
        is_false && evaluation.parent == change.parent && evaluation.site.controls.is_empty()
    };
    let skip = later.iter().find(may_skip).map(|skip| Cause::of(&past.step.source, skip));
    let last = Cause { part: "nothing is saved after this".to_owned(), ..last };
    Some(Explanation::new(None, [last].into_iter().chain(skip)))
}

/// The save in this line, if the step has sent a message before it.
fn late_save(past: &PastStep, line: u32) -> Option<Explanation> {
    let effects = &past.step.effects;
    let save = effects.iter().rposition(|effect| matches!(effect.does, EffectKind::Save(_)))?;
    effects[..save].iter().find(|effect| matches!(effect.does, EffectKind::Send { .. }))?;
    let part = "this saves only after the message is sent".to_owned();
    Some(Explanation::new(None, [Cause { part, ..past.statement_for(line)? }]))
}

/// The first change of the log, or its call. The test whether a snapshot is too late belongs before
/// it.
fn first_change_of_log(past: &PastStep) -> Option<Explanation> {
    let (log, evaluations) = (name_of(&past.step, StateField::Log)?, past.evaluations());
    let change = evaluations.iter().find(|evaluation| evaluation.site.mutates.contains(&log))?;
    let call = Slice::new(&evaluations, Some(change.site.first_line)).call_of_helper();
    Some(Explanation::new(None, [Cause::of(&past.step.source, call.unwrap_or(change))]))
}

/// The line that has stopped the node's last timer.
fn stopped_timer(history: &History) -> Option<Explanation> {
    let past = history.wrong();
    let evaluations = past.evaluations();
    let stop = evaluations
        .iter()
        .rfind(|evaluation| evaluation.site.fields.iter().any(|name| name == "stopTimer"))?;
    Some(Explanation::new(None, [Cause::of(&past.step.source, stop)]))
}

/// The node's last change of role, unless that step has set a timer. A leader needs no election
/// timer, but a follower does.
fn role_without_timer(history: &History) -> Option<Explanation> {
    let past = history.own().find(|past| past.step.before.stance != past.step.after.stance)?;
    let sets_timer =
        |evaluation: &Evaluation| evaluation.site.fields.iter().any(|name| name == "setTimer");
    if past.evaluations().iter().any(sets_timer) {
        return None;
    }
    let (node, role) = (past.step.node(), past.step.after.stance?);
    if matches!(past.step.event, Event::Start { .. }) {
        let background = format!("{node} started at {} without setting a timer", past.at);
        return Some(Explanation::new(Some(background), restored(past).causes));
    }
    let background = format!("{node} became a {role} at {} without setting a timer", past.at);
    let cause = past.last_change_of(&name_of(&past.step, StateField::Role)?);
    Some(Explanation::new(Some(background), cause))
}

/// The lines of a start that have restored Raft's other fields or read the disk, the last first.
/// The missing one belongs beside them.
fn restored(past: &PastStep) -> Explanation {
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
        lines.into_iter().rev().map(|evaluation| Cause::of(&past.step.source, evaluation)),
    )
}

/// The lines that would read the disk if the node restarted after this step.
fn restart(past: &PastStep) -> Option<Explanation> {
    let ProgramStep { source, context, effects, .. } = &past.step;
    let saved = effects.iter().rev().find_map(|effect| match &effect.does {
        EffectKind::Save(data) => Some(data.clone()),
        _ => None,
    });
    let evaluations = source.evaluations(None, context, &Event::Start { saved: Some(saved?) });
    let own = evaluations
        .iter()
        .filter(|evaluation| evaluation.parent.is_none() || reads_disk(evaluation));
    let at_restart = |evaluation| {
        let cause = Cause::of(source, evaluation);
        let part = format!("on restart, {}", cause.part);
        Cause { part, ..cause }
    };
    Some(Explanation::new(None, own.map(at_restart)))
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
    fn the_own_vote_of_n10_is_not_a_vote_from_n1() {
        let peers: Vec<NodeId> = (1..=9).map(NodeId).collect();

        for tally in tallies("n10") {
            assert!(!has_vote_from(&tally, &peers), "{tally}");
        }
        for tally in tallies("n1") {
            assert!(has_vote_from(&tally, &peers), "{tally}");
        }
    }
}
