//! Finds the vote request of a reign, and the answers to it and to the entries.

use std::collections::BTreeMap;

use serde_json::Value;

use super::leader_term::Reign;
use super::log::LogReading;
use super::sample::{Sample, kinds, names};
use super::{LearnedNames, is_usual, only_best};
use crate::dialect::Dialect;
use crate::dialect::names::{Field, Meaning, Rpc};

/// A type of answers, its flag, and the value with which it agrees.
struct Consent<'a> {
    kind: &'a str,
    flag: &'a str,
    agrees: bool,
}

impl<'a> Consent<'a> {
    /// Reads answers among which one must have agreed. So if they all say the same, that means yes.
    fn of(answers: &[&'a Sample], usual: Field) -> Option<Self> {
        let flags = |kind: &str| {
            let mut flags = names(
                answers.iter().copied().filter(|answer| answer.kind == kind),
                Value::is_boolean,
            );
            flags.retain(|flag| !is_usual(Field::PreVote, flag));
            flags
        };
        let mut kinds = kinds(answers.iter().copied());
        kinds.retain(|kind| !flags(kind).is_empty());
        let kind = only_best(kinds, |_| 0)?;
        let flag = only_best(flags(kind), |flag| usize::from(is_usual(usual, flag)))?;
        let mut values =
            answers.iter().filter(|answer| answer.kind == kind).map(|answer| answer.flag(flag));
        let agrees = values.next()?;
        values.all(|value| value == agrees).then_some(Self { kind, flag, agrees })
    }

    fn add_to(&self, names: &mut LearnedNames, rpc: Rpc, field: Field) {
        names.types.push((Meaning::Answer(rpc, None), self.kind.to_string()));
        names.fields.push((if self.agrees { field } else { Field::Reject }, self.flag.to_string()));
    }
}

/// Adds the names that are certain. The votes may come from any reign that has the same fields.
pub(super) fn add(
    names: &mut LearnedNames,
    reign: &Reign<'_>,
    log: &LogReading<'_>,
    all: &[Reign<'_>],
) {
    let is_alike = |other: &&Reign<'_>| {
        (other.term_name, other.entries_name) == (reign.term_name, reign.entries_name)
    };
    let request = vote_request(reign);
    names.types.extend(request.map(|kind| (Meaning::Request(Rpc::Vote), kind.to_string())));
    // Without acknowledgments of their own type, those may look like votes.
    let Some(acknowledgment) = acknowledgment(reign) else { return };
    acknowledgment.add_to(names, Rpc::Append, Field::Success);
    let matched = match_index(reign, log, &acknowledgment);
    names.fields.extend(matched.map(|name| (Field::Match, name.to_string())));
    let mut votes = all.iter().filter(is_alike).filter_map(|reign| vote(reign, request?));
    if let Some(vote) = votes.find(|vote| vote.kind != acknowledgment.kind) {
        vote.add_to(names, Rpc::Vote, Field::Granted);
    }
}

/// The type with which the leader has asked each node once, and which no flag turns into a
/// pre-vote.
fn vote_request<'a>(reign: &Reign<'a>) -> Option<&'a str> {
    let is_named =
        |kind: &&str| Dialect::default().meaning(kind) == Some(Meaning::Request(Rpc::Vote));
    let kind = only_best(reign.canvassing(), |kind| usize::from(is_named(kind)))?;
    let requests = || reign.samples.iter().filter(move |sample| sample.kind == kind);
    let first = requests().find(|request| reign.is_leaders(request))?;
    let is_uniform = requests()
        .filter(|request| reign.is_leaders(request))
        .all(|request| request.repeats(first));
    let raised = names(requests(), |value| value.as_bool() == Some(true));
    (is_uniform && raised.is_empty()).then_some(kind)
}

/// The answers between the vote request and the next type that the leader sends to all.
fn vote<'a>(reign: &Reign<'a>, request: &str) -> Option<Consent<'a>> {
    let samples = &reign.samples[..reign.start()];
    let asked =
        samples.iter().position(|sample| reign.is_leaders(sample) && sample.kind == request)?;
    let is_refusal = |sample: &Sample| !names([sample], Value::is_boolean).is_empty();
    let leads =
        |sample: &Sample| reign.is_leaders(sample) && sample.kind != request && !is_refusal(sample);
    let elected =
        samples[asked..].iter().position(leads).map_or(samples.len(), |offset| asked + offset);
    let mut answers = reign.answers(asked, elected);
    answers.retain(|answer| answer.kind != request);
    // An answer before any request belongs to something else too, such as a pre-vote.
    let first = |kind: &str| reign.samples.iter().position(|sample| sample.kind == kind);
    Consent::of(&answers, Field::Granted).filter(|vote| first(request) < first(vote.kind))
}

/// The answers of a type that is new with the entries. A follower may refuse at first, but the
/// leader has committed entries: so the last answers mean yes, if they all say the same, and what
/// most answers say.
fn acknowledgment<'a>(reign: &Reign<'a>) -> Option<Consent<'a>> {
    let start = reign.start();
    let earlier = kinds(reign.answers(0, start));
    let mut answers = reign.answers(start, reign.samples.len());
    answers.retain(|answer| !earlier.contains(&answer.kind.as_str()));
    let latest = answers
        .iter()
        .map(|answer| ((answer.from, &answer.kind), *answer))
        .collect::<BTreeMap<_, _>>();
    let consent = Consent::of(&latest.into_values().collect::<Vec<_>>(), Field::Success)?;
    answers.retain(|answer| answer.kind == consent.kind);
    let agreeing = answers.iter().filter(|answer| answer.flag(consent.flag) == consent.agrees);
    let all: usize = answers.iter().map(|answer| answer.count).sum();
    (2 * agreeing.map(|answer| answer.count).sum::<usize>() > all).then_some(consent)
}

/// The field that grows, and always names the end of a list that the follower was sent.
fn match_index<'a>(
    reign: &Reign<'a>,
    log: &LogReading<'_>,
    consent: &Consent<'_>,
) -> Option<&'a str> {
    let mut answers = reign.answers(reign.start(), reign.samples.len());
    answers.retain(|answer| {
        answer.kind == consent.kind && answer.flag(consent.flag) == consent.agrees
    });
    let end = |append: &Sample| {
        append.number(log.prev_index) + append.list(reign.entries_name).len() as i64
    };
    let mut ends: Vec<(u32, i64)> =
        reign.appends.iter().map(|(_, append)| (append.to, end(append))).collect();
    ends.sort_unstable();
    let mut candidates = names(answers.iter().copied(), Value::is_number);
    candidates.retain(|name| {
        let grows = answers.windows(2).any(|two| two[0].number(name) < two[1].number(name));
        grows
            && answers
                .iter()
                .all(|answer| ends.binary_search(&(answer.from, answer.number(name))).is_ok())
    });
    only_best(candidates, |name| usize::from(is_usual(Field::Match, name)))
}
