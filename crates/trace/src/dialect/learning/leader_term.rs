//! Finds stretches of messages that look like one leader's term.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::sample::{Sample, kinds, names};

/// Fewer entries fit too many readings.
pub(super) const MIN_ENTRIES: usize = 3;

/// Limits the work for a program that sends many lists and is no Raft.
const MAX_CANDIDATES: usize = 100;

/// A node has asked all others something with a number, they have repeated that number, and now it
/// sends them lists with it.
pub(super) struct Reign<'a> {
    pub(super) samples: &'a [Sample],
    pub(super) leader: u32,
    /// The field with that number, and the number.
    pub(super) term_name: &'a str,
    pub(super) term: i64,
    /// The field with the lists.
    pub(super) entries_name: &'a str,
    /// The messages with that field, with their places among all samples.
    pub(super) appends: Vec<(usize, &'a Sample)>,
}

impl<'a> Reign<'a> {
    /// The place of the first message that may carry entries.
    pub(super) fn start(&self) -> usize {
        self.appends.first().map_or(0, |(place, _)| *place)
    }

    pub(super) fn is_of_term(&self, sample: &Sample) -> bool {
        sample.number(self.term_name) == self.term
    }

    pub(super) fn is_leaders(&self, sample: &Sample) -> bool {
        sample.from == self.leader && self.is_of_term(sample)
    }

    /// The messages of this term that the leader got within a range of places.
    pub(super) fn answers(&self, from: usize, until: usize) -> Vec<&'a Sample> {
        let samples = self.samples[from..until].iter();
        samples.filter(|sample| sample.to == self.leader && self.is_of_term(sample)).collect()
    }

    /// The types that the leader sent to all followers in this term, but only before its first
    /// entries.
    pub(super) fn canvassing(&self) -> Vec<&'a str> {
        let (before, after) = self.samples.split_at(self.start());
        let before: Vec<&Sample> = before.iter().filter(|sample| self.is_leaders(sample)).collect();
        let later = kinds(after.iter().filter(|sample| self.is_leaders(sample)));
        let followers: BTreeSet<u32> = self.appends.iter().map(|(_, append)| append.to).collect();
        let mut found = kinds(before.iter().copied());
        found.retain(|kind| {
            let was_asked =
                |node: &u32| before.iter().any(|sample| sample.kind == *kind && sample.to == *node);
            !later.contains(kind) && followers.iter().all(was_asked)
        });
        found
    }

    /// Followers repeat the term, in a type of their own: with the leader's type they would look
    /// like leaders.
    fn is_plausible(&self) -> bool {
        let mut answers = self.answers(self.start(), self.samples.len());
        answers.retain(|answer| answer.from != self.leader);
        let is_append = |answer: &&Sample| answer.kind == self.samples[self.start()].kind;
        !answers.is_empty() && !answers.iter().any(is_append) && !self.canvassing().is_empty()
    }
}

/// Whether a value is a list of objects, or of pairs that begin with a number.
fn may_be_entries(value: &Value) -> bool {
    let first = value.as_array().and_then(|list| list.first());
    first.is_some_and(|entry| match entry {
        Value::Array(pair) => pair.len() == 2 && pair[0].is_number() && !pair[1].is_number(),
        _ => entry.is_object(),
    })
}

pub(super) fn all(samples: &[Sample]) -> Vec<Reign<'_>> {
    let mut reigns = Vec::new();
    for kind in kinds(samples) {
        let own = || samples.iter().enumerate().filter(|(_, sample)| sample.kind == kind);
        let lists = names(own().map(|(_, sample)| sample), may_be_entries);
        let elsewhere = |name: &str| {
            samples.iter().any(|sample| sample.kind != kind && sample.number(name) > 0)
        };
        let mut numbers = names(own().map(|(_, sample)| sample), Value::is_number);
        numbers.retain(|name| !lists.is_empty() && elsewhere(name));
        for term_name in numbers {
            let mut groups: BTreeMap<(i64, u32), Vec<(usize, &Sample)>> = BTreeMap::new();
            for (place, sample) in own().filter(|(_, sample)| sample.number(term_name) > 0) {
                let key = (sample.number(term_name), sample.from);
                groups.entry(key).or_default().push((place, sample));
            }
            for ((term, leader), appends) in groups {
                for entries_name in &lists {
                    let sent: usize =
                        appends.iter().map(|append| append.1.list(entries_name).len()).sum();
                    if sent >= MIN_ENTRIES {
                        let appends = appends.clone();
                        reigns.push(Reign {
                            samples,
                            leader,
                            term_name,
                            term,
                            entries_name,
                            appends,
                        });
                    }
                }
            }
        }
    }
    // A field that changes with every entry would crowd out the term, whose reigns are longer.
    reigns.sort_by_key(|reign| std::cmp::Reverse(reign.appends.len()));
    reigns.truncate(MAX_CANDIDATES);
    reigns.retain(Reign::is_plausible);
    reigns
}
