//! Finds the fields of AppendEntries: those with which a reign's lists form one log that grows and
//! gets committed.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::LearnedNames;
use super::leader_term::{MIN_ENTRIES, Reign};
use super::sample::{MAX_NAMES, is_name, names};
use crate::dialect::fields::whole;
use crate::dialect::names::{Field, Meaning, Rpc};
use crate::dialect::text;

/// One way to read the leader's messages.
pub(super) struct LogReading<'a> {
    entry: EntryNames<'a>,
    pub(super) prev_index: &'a str,
    prev_term: &'a str,
    commit: &'a str,
    /// Whether there is enough evidence. A reading without it still keeps its rivals from being
    /// taken.
    pub(super) is_proven: bool,
}

/// The fields of an entry. A pair of a term and a command has none.
#[derive(Clone, Copy)]
struct EntryNames<'a> {
    term: Option<&'a str>,
    command: Option<&'a str>,
}

impl EntryNames<'_> {
    fn term(self, entry: &Value) -> Option<i64> {
        whole(self.term.map_or(entry.get(0), |name| entry.get(name))?)
    }

    fn names(self) -> LearnedNames {
        let fields = [(Field::EntryTerm, self.term), (Field::Command, self.command)];
        let fields = fields.into_iter().filter_map(|(field, name)| Some((field, name?.into())));
        LearnedNames { fields: fields.collect(), ..LearnedNames::default() }
    }
}

impl LogReading<'_> {
    pub(super) fn names(&self, reign: &Reign<'_>) -> LearnedNames {
        let fields = [
            (Field::Term, reign.term_name),
            (Field::PrevIndex, self.prev_index),
            (Field::PrevTerm, self.prev_term),
            (Field::Entries, reign.entries_name),
            (Field::Commit, self.commit),
        ];
        let fields = fields.into_iter().map(|(field, name)| (field, name.to_string()));
        let entry_index = self.entry_index(reign).map(|name| (Field::EntryIndex, name.clone()));
        let kind = &reign.samples[reign.start()].kind;
        let mut appends = reign.samples.iter().filter(|sample| sample.kind == *kind);
        let is_from_0 =
            entry_index.is_none() && appends.any(|append| append.number(self.prev_index) < 0);
        LearnedNames {
            types: vec![(Meaning::Request(Rpc::Append), kind.clone())],
            fields: fields.chain(self.entry.names().fields).chain(entry_index).collect(),
            first_index: is_from_0.then_some(0),
        }
    }

    /// The field in which each entry has its own index.
    fn entry_index<'r>(&self, reign: &Reign<'r>) -> Option<&'r String> {
        let placed = || {
            let appends = reign.appends.iter().map(|(_, append)| *append);
            appends.flat_map(|append| {
                (append.number(self.prev_index) + 1..).zip(append.list(reign.entries_name))
            })
        };
        let names = placed().next()?.1.as_object()?.keys().filter(|name| is_name(name));
        let is_index = |name: &&String| {
            placed().all(|(at, entry)| entry.get(*name).and_then(whole) == Some(at))
        };
        names.take(MAX_NAMES).find(is_index)
    }
}

/// Every reading that obeys Raft's rules.
pub(super) fn readings<'a>(reign: &Reign<'a>) -> Vec<LogReading<'a>> {
    let mut numbers = names(reign.appends.iter().map(|(_, append)| *append), Value::is_number);
    numbers.retain(|name| *name != reign.term_name);
    let mut readings = Vec::new();
    for entry in entry_names(reign) {
        for prev_index in numbers.iter().copied() {
            let Some(terms) = log_terms(reign, entry, prev_index) else { continue };
            let others = || numbers.iter().copied().filter(|name| *name != prev_index);
            for prev_term in others() {
                let Some(is_placed) = prev_term_evidence(reign, &terms, prev_index, prev_term)
                else {
                    continue;
                };
                for commit in others().filter(|name| *name != prev_term) {
                    let Some(is_committed) = commit_evidence(reign, prev_index, commit) else {
                        continue;
                    };
                    let is_proven = terms.len() >= MIN_ENTRIES && is_placed && is_committed;
                    readings.push(LogReading { entry, prev_index, prev_term, commit, is_proven });
                }
            }
        }
    }
    readings
}

/// The entries' term is never above the leader's, and some entries have the leader's.
fn entry_names<'a>(reign: &Reign<'a>) -> Vec<EntryNames<'a>> {
    let entries = || reign.appends.iter().flat_map(|(_, append)| append.list(reign.entries_name));
    let fields =
        || entries().filter_map(Value::as_object).flatten().filter(|field| is_name(field.0));
    let command =
        fields().find(|(_, value)| text::is_operation(value)).map(|field| field.0.as_str());
    let numbers = fields().filter(|(_, value)| value.is_number()).map(|field| field.0.as_str());
    let numbers = numbers.collect::<BTreeSet<_>>().into_iter().take(MAX_NAMES);
    let candidates = numbers.map(Some).chain([None]).map(|term| EntryNames { term, command });
    let is_term = |names: &EntryNames<'_>| {
        let terms: Option<Vec<i64>> = entries().map(|entry| names.term(entry)).collect();
        terms.is_some_and(|terms| terms.iter().max() == Some(&reign.term))
    };
    candidates.filter(is_term).collect()
}

/// The term at each index, if this field places the lists in one log without a gap or a
/// contradiction.
fn log_terms(
    reign: &Reign<'_>,
    names: EntryNames<'_>,
    prev_index: &str,
) -> Option<BTreeMap<i64, i64>> {
    let dialect = names.names().dialect();
    let (mut log, mut end) = (BTreeMap::new(), reign.appends.first()?.1.number(prev_index));
    for (_, append) in &reign.appends {
        let prev = append.number(prev_index);
        if prev > end {
            return None;
        }
        for (index, entry) in (prev + 1..).zip(append.list(reign.entries_name)) {
            let content = (names.term(entry)?, text::entry(entry, 0, &dialect));
            let known = log.entry(index).or_insert_with(|| content.clone());
            if *known != content {
                return None;
            }
            end = end.max(index);
        }
    }
    Some(log.into_iter().map(|(index, (term, _))| (index, term)).collect())
}

/// Whether the field had the term of the entry before the list at two indexes. `None` if it ever
/// had another one, or always has the leader's term.
fn prev_term_evidence(
    reign: &Reign<'_>,
    terms: &BTreeMap<i64, i64>,
    prev_index: &str,
    name: &str,
) -> Option<bool> {
    let known = reign.appends.iter().filter_map(|(_, append)| {
        let prev = append.number(prev_index);
        Some((prev, *terms.get(&prev)? == append.number(name)))
    });
    let (indexes, fits): (BTreeSet<i64>, Vec<bool>) = known.unzip();
    let is_ever_below = reign.appends.iter().any(|(_, append)| append.number(name) < reign.term);
    (is_ever_below && fits.into_iter().all(|fits| fits)).then_some(indexes.len() >= 2)
}

/// Whether the field has caught up with the entries twice, and has grown without a new entry.
/// `None` if it has never grown, or has passed the entries that were sent before.
fn commit_evidence(reign: &Reign<'_>, prev_index: &str, name: &str) -> Option<bool> {
    let (_, first) = reign.appends.first()?;
    let (mut end, mut highest) = (first.number(prev_index), first.number(name));
    let lowest =
        reign.appends.iter().map(|(_, append)| append.number(prev_index)).fold(end, i64::min);
    // A program whose indexes begin with 0 may send the number of committed entries.
    let excess = i64::from(lowest == -1 && highest == 0);
    // A program may send the index of the list's first entry, instead of the one before.
    let lag = i64::from(lowest == highest + 1);
    let (mut caught_up, mut grows_alone) = (0, false);
    for (_, append) in &reign.appends {
        let commit = append.number(name);
        let last = append.number(prev_index) + append.list(reign.entries_name).len() as i64;
        if commit - excess > end {
            return None;
        }
        caught_up += usize::from(commit > highest && commit - excess >= end - lag);
        grows_alone |= commit > highest && last <= end;
        (highest, end) = (highest.max(commit), end.max(last));
    }
    (highest > first.number(name)).then_some(grows_alone && caught_up >= 2)
}
