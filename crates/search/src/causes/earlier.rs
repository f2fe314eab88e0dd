//! The causes that the slice of a wrong step misses. Most lie in an earlier step: an election, a lost vote, an unsaved entry, a
//! restart, or a sent message.

use kvorum_raft::Index;
use kvorum_sim::check::{Evidence, Misstep, Violation};
use kvorum_sim::cluster::{ProgramStep, RaftFields};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, Event, ProgramValue, Site, SiteKind};

use super::history::{History, PastStep};
use super::slice::Slice;
use super::topics::{self, MAIN, Topics, name_of};
use super::{Cause, Explanation, answers, stored};

pub(super) fn explain(history: &History, harm: Option<u32>) -> Option<Explanation> {
    match &history.misstep {
        Misstep::UnsafeCommit { index, .. } => {
            unsaved_copy(history, *index).or_else(|| unearned_confirmation(history, harm))
        }
        Misstep::NoMajority { .. } => unreset_tally(history, harm),
        Misstep::SecondVote { .. }
        | Misstep::Broke(Violation { evidence: Evidence::TwoVotes { .. }, .. }) => {
            unnoted_vote(history).or_else(|| lost_vote(history))
        }
        Misstep::Broke(Violation { evidence: Evidence::NoOrder { request }, .. }) => {
            answers::wrongly_applied(history, request.0)
                .or_else(|| stored::waiting_request(history, request.0))
        }
        Misstep::StayedInCharge(_) => test_of_role_after(history.wrong(), harm),
        Misstep::Forgot(_) => Some(restored(history.wrong())),
        Misstep::UnrestoredVote { .. } => restart(history.wrong()),
        Misstep::Broke(Violation { evidence: Evidence::Mismatch { .. }, .. }) => sender(history),
        _ => None,
    }
}

/// The step in which the leader has appended an entry that it has not saved since.
fn unsaved_copy(history: &History, index: Index) -> Option<Explanation> {
    let has_entry = |fields: &RaftFields| fields.log.len() as u64 >= index.get();
    let saves = |past: &&PastStep| {
        past.step.effects.iter().any(|it| matches!(it.does, EffectKind::Save(_)))
    };
    let mut unsaved = history.own().take_while(|past| !saves(past));
    let appending = unsaved.find(|it| has_entry(&it.step.after) && !has_entry(&it.step.before))?;
    // A program of the first exercises saves nothing at all.
    history.own().find(saves)?;
    let (node, at) = (appending.step.node(), appending.at);
    let background = format!("{node} appended entry {index} at {at}, and has not saved it");
    let cause = appending.last_change_of(&name_of(&appending.step, StateField::Log)?);
    Some(Explanation::new(Some(background), cause))
}

/// The beginning of an election that has kept the votes of an earlier one.
fn unreset_tally(history: &History, harm: Option<u32>) -> Option<Explanation> {
    let step = &history.wrong().step;
    let evaluations = history.wrong().evaluations();
    let counted = Slice::new(&evaluations, harm).names(&topics::of(history));
    let of_paper: Vec<_> = StateField::ALL.into_iter().filter_map(|it| name_of(step, it)).collect();
    // The tally is the first thing that a vote changes.
    let mut changed =
        evaluations.iter().flat_map(|it| it.site.mutates.iter().chain(&it.site.controls));
    let tally = changed.find(|name| counted.contains(name.as_str()) && !of_paper.contains(name))?;

    let is_campaign = |past: &&PastStep| past.step.votes().any(|(.., to)| to == step.node());
    let mut campaigns = history.own().skip(1).filter(is_campaign);
    let (campaign, earlier) = (campaigns.next()?, campaigns.next()?);
    let evaluations = campaign.evaluations();
    let resets = |Evaluation { site, .. }: &Evaluation| {
        [&site.mutates, &site.keys, &site.assigns].iter().any(|names| names.contains(tally))
    };
    let (node, at) = (step.node(), campaign.at);
    if let Some(change) = evaluations.iter().find(|it| resets(it)) {
        // A reset leaves the same tally each time.
        let [now, then] = [campaign, earlier].map(|it| it.memory.get(tally));
        let has_peer = |it: &ProgramValue| {
            step.context.peers.iter().any(|peer| it.to_string().contains(&peer.to_string()))
        };
        now.filter(|now| Some(*now) != then && has_peer(now))?;
        let background =
            format!("{node} began this election at {at}, with earlier votes in `{tally}`");
        return Some(Explanation::new(
            Some(background),
            [campaign.dated(Cause::of(&step.source, change))],
        ));
    }
    // The reset belongs after the other changes of the function that raises the term.
    let changes = || evaluations.iter().filter(|it| !it.site.mutates.is_empty());
    let term = name_of(step, StateField::Term)?;
    let raise = changes().find(|it| it.site.mutates.contains(&term));
    let function = &raise.or_else(|| changes().next())?.site.functions;
    let last = changes().rfind(|it| it.site.functions == *function)?;
    let background = format!("{node} began this election at {at}, and left `{tally}` as it was");
    Some(Explanation::new(Some(background), [campaign.dated(Cause::of(&step.source, last))]))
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
        Some(vote) => format!("without noting its own in `{vote}`"),
        None => "which counts as a vote for itself".to_owned(),
    };
    let background = format!("{candidate} asked for votes at {}, {omission}", first.at);
    let cause = first.last_change_of(&name_of(step, StateField::Term)?);
    Some(Explanation::new(Some(background), cause))
}

/// A number that the leader has counted for a commit, and that was high enough before any follower had answered.
fn unearned_confirmation(history: &History, harm: Option<u32>) -> Option<Explanation> {
    let PastStep { step, memory, .. } = history.wrong();
    let ProgramValue::Number(commit) = *step.layout().memory.get(StateField::Commit, memory)?
    else {
        return None;
    };
    let election = history.own().find(|it| !it.step.before.is_leader())?;
    let evaluations = history.wrong().evaluations();
    let counted = Slice::new(&evaluations, harm).names(&topics::of(history));
    let log = name_of(step, StateField::Log)?;
    let [now, then] = [memory, &election.memory].map(|it| numbers_of_peers(step, it, &log));
    // A number that responses raise to the commit index is a confirmation. The next index to send lies beyond it.
    let (path, value) = then
        .iter()
        .filter(|it| it.1 >= commit && now.contains(it) && counted.contains(name_in(&it.0)))
        .min_by(|one, other| one.1.total_cmp(&other.1))?;
    let before = numbers_of_peers(step, election.step.memory.as_ref()?, &log);
    let origin = match before.contains(&(path.clone(), *value)) {
        true => "left from an earlier term",
        false => "although no follower has confirmed anything",
    };
    let background = format!(
        "{} became the leader at {} with `{}` at {value}, {origin}",
        step.node(),
        election.at,
        path.join(".")
    );
    // The best line resets the number. Without one, a line that resets another number of that peer shows where it belongs.
    let evaluations = election.evaluations();
    let setting = |name: &str| {
        evaluations.iter().rfind(|it| it.site.kind != SiteKind::Condition && sets(&it.site, name))
    };
    let mut paths = [path].into_iter().chain(then.iter().map(|(path, _)| path));
    let setter = paths.find_map(|path| setting(name_in(path)));
    let setter = setter.or_else(|| setting(&name_of(step, StateField::Role)?));
    let cause = setter.map(|it| election.dated(Cause::of(&step.source, it)));
    Some(Explanation::new(Some(background), cause))
}

/// The last name in a path that is neither that of a node nor a position.
fn name_in(path: &[String]) -> &str {
    let is_name = |it: &&String| it.trim_start_matches('n').parse::<u32>().is_err();
    path.iter().rfind(is_name).map_or("", String::as_str)
}

/// The numbers that a memory keeps for each peer, with their paths: those below a node's name, or in a list with an item for each node.
fn numbers_of_peers(
    step: &ProgramStep,
    memory: &ProgramValue,
    log: &str,
) -> Vec<(Vec<String>, f64)> {
    let (mut numbers, mut open) = (Vec::new(), vec![(Vec::new(), memory, false)]);
    while let Some((path, value, is_of_peer)) = open.pop() {
        let parts: Vec<(String, &ProgramValue)> = match value {
            ProgramValue::Number(number) if is_of_peer => {
                numbers.push((path, *number));
                continue;
            }
            ProgramValue::Record(fields) => {
                fields.iter().map(|(name, it)| (name.to_string(), it)).collect()
            }
            ProgramValue::Map(entries) => entries
                .iter()
                .filter_map(|(key, it)| Some((key.as_str()?.to_owned(), it)))
                .collect(),
            ProgramValue::List(items) if items.len().abs_diff(step.nodes()) <= 1 => {
                items.iter().enumerate().map(|(place, it)| (place.to_string(), it)).collect()
            }
            _ => continue,
        };
        for (name, part) in parts.into_iter().filter(|(name, _)| name != log) {
            let is_peer = value.as_list().is_some()
                || step.context.peers.iter().any(|peer| peer.to_string() == name);
            open.push(([&path[..], &[name]].concat(), part, is_of_peer || is_peer));
        }
    }
    numbers
}

/// The step in which a node has dropped its vote although its term went on.
fn lost_vote(history: &History) -> Option<Explanation> {
    let step = &history.wrong().step;
    let vote = |memory| step.layout().memory.get(StateField::Vote, memory);
    let voted = history.own().skip(1).position(|it| it.step.votes().next().is_some())? + 1;
    let first = history.own().nth(voted)?;
    let loss =
        history.own().take(voted).skip(1).filter(|it| vote(&it.memory) != vote(&first.memory));
    let loss = loss.last().filter(|_| first.step.after.current_term == step.after.current_term)?;
    let (how, topics) = match loss.step.event {
        Event::Start { .. } => ("restarted without", Topics::new(&loss.step).with("saved", MAIN)),
        _ => ("dropped", Topics::new(&loss.step)),
    };
    let name = name_of(step, StateField::Vote)?;
    let evaluations = loss.evaluations();
    let change = evaluations.iter().rfind(|it| sets(&it.site, &name) && !topics::saves(&it.site));
    let line = change.map(|it| it.site.first_line);
    let causes =
        change.map(|it| Cause::of(&step.source, it)).into_iter().chain(loss.causes(line, &topics));
    let background = format!("{} {how} its first vote at {}", step.node(), loss.at);
    Some(Explanation::new(Some(background), causes.map(|it| loss.dated(it))))
}

/// Whether a site changes a field, or makes a new value for it.
fn sets(site: &Site, field: &str) -> bool {
    site.mutates.iter().chain(&site.keys).any(|name| name == field)
}

fn reads_disk(evaluation: &Evaluation) -> bool {
    evaluation.site.fields.iter().any(|name| name == "saved")
}

/// The first condition on the node's role after a line. A slice ends at its line, but a change that is missing would follow it.
fn test_of_role_after(past: &PastStep, line: Option<u32>) -> Option<Explanation> {
    let (role, evaluations) = (name_of(&past.step, StateField::Role)?, past.evaluations());
    let mut after = evaluations.iter().skip_while(|it| Some(it.site.first_line) != line);
    let test =
        after.find(|it| it.site.kind == SiteKind::Condition && it.site.fields.contains(&role))?;
    Some(Explanation::new(None, [Cause::of(&past.step.source, test)]))
}

/// The lines of a start that have read the disk, the last first. The missing one belongs beside them.
fn restored(past: &PastStep) -> Explanation {
    let reads = past.evaluations().into_iter().rev().filter(reads_disk);
    Explanation::new(None, reads.map(|it| Cause::of(&past.step.source, &it)))
}

/// The lines that would read the disk if the node restarted after this step.
fn restart(past: &PastStep) -> Option<Explanation> {
    let ProgramStep { source, context, effects, .. } = &past.step;
    let saved = effects.iter().rev().find_map(|effect| match &effect.does {
        EffectKind::Save(data) => Some(data.clone()),
        _ => None,
    });
    let evaluations = source.evaluations(None, context, &Event::Start { saved: Some(saved?) });
    let own = evaluations.iter().filter(|it| it.parent.is_none() || reads_disk(it));
    let at_restart = |it| {
        let cause = Cause::of(source, it);
        let part = format!("at a restart, {}", cause.part.replace("ran before", "runs"));
        Cause { part, ..cause }
    };
    Some(Explanation::new(None, own.map(at_restart)))
}

/// The lines that made the message whose entries a follower has taken without a forbidden step.
fn sender(history: &History) -> Option<Explanation> {
    let step = &history.wrong().step;
    let Event::Receive { from, message } = &step.event else { return None };
    let (past, line) =
        history.backwards().filter(|it| it.step.node() == *from).find_map(|past| {
            let sent = EffectKind::Send { to: step.node(), message: message.clone() };
            Some((past, past.step.effects.iter().find(|effect| effect.does == sent)?.line))
        })?;
    let topics = Topics::new(&past.step).field(StateField::Log, MAIN);
    let made = past.causes(Some(line), &topics).into_iter().take(1).map(|it| past.dated(it));
    Some(Explanation::new(None, made))
}
