//! The keys of a base in a journal: all of them for its first run, and for each later run those
//! that have changed.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::ptr;

use kvorum_playground::SavedRun;
use kvorum_raft::store::{Key, Store, Value, with_entries};
use kvorum_script::recording::RecordingError;
use kvorum_sim::cluster::{Action, Operation};
use serde::{Deserialize, Serialize};

/// Begins the changes that lead to a snapshot, from the previous base's snapshot at this place.
const FROM: &str = "from snapshot ";

/// A line of a dump. A deleted key has no value.
#[derive(Serialize, Deserialize)]
pub(super) struct Line<K, V> {
    key: K,
    value: Option<V>,
}

/// The entries of each snapshot of a base.
#[derive(Default)]
pub(super) struct Keys(pub(super) Vec<BTreeMap<Key, Value>>);

impl Keys {
    /// Adds a part of a dump; `None` if it is none.
    pub(super) fn add(&mut self, snapshot: u16, text: &str) -> Option<()> {
        let place = usize::from(snapshot);
        self.0.resize_with(self.0.len().max(place + 1), BTreeMap::new);
        text.lines().try_for_each(|line| apply(&mut self.0[place], line))
    }

    /// Applies the [`changes`] with which a text begins, and returns its rest.
    pub(super) fn change<'a>(&mut self, text: &'a str) -> Option<&'a str> {
        let (_heading, mut text) = text.split_once('\n')?;
        let mut snapshots: Vec<(usize, Vec<&str>)> = Vec::new();
        while !text.starts_with('#') {
            let (line, rest) = text.split_once('\n')?;
            match line.strip_prefix(FROM) {
                Some(place) => snapshots.push((place.parse().ok()?, Vec::new())),
                None => snapshots.last_mut()?.1.push(line),
            }
            text = rest;
        }
        let mut previous = take(&mut self.0);
        for (place, (from, lines)) in snapshots.iter().enumerate() {
            let is_needed_again = snapshots[place + 1..].iter().any(|(other, _)| other == from);
            let mut entries = match previous.get_mut(*from) {
                Some(entries) if is_needed_again => entries.clone(),
                entries => entries.map(take).unwrap_or_default(),
            };
            lines.iter().try_for_each(|line| apply(&mut entries, line))?;
            self.0.push(entries);
        }
        Some(text)
    }

    /// Parses the run whose base has these keys.
    pub(super) fn to_run(&self, text: &str) -> Result<SavedRun, RecordingError> {
        let list = |entries: &BTreeMap<Key, Value>| {
            entries.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
        };
        SavedRun::parse_with_keys(text, &self.0.iter().map(list).collect::<Vec<_>>())
    }
}

pub(super) fn parse_entry(line: &str) -> Option<(Key, Value)> {
    let Line { key, value } = serde_json::from_str(line).ok()?;
    Some((key, value?))
}

fn apply(entries: &mut BTreeMap<Key, Value>, line: &str) -> Option<()> {
    match serde_json::from_str(line).ok()? {
        Line { key, value: Some(value) } => entries.insert(key, value),
        Line { key, value: None } => entries.remove(&key),
    };
    Some(())
}

/// The first line of the changes that follow this run. Runs without a write may be left out.
pub(super) fn heading(previous: &SavedRun) -> String {
    format!("after run {}\n", previous.earlier_runs())
}

/// The lines that lead from the keys of one base to those of the next.
pub(super) fn changes(previous: &SavedRun, next: &SavedRun) -> String {
    let stores: Vec<Store> = previous.base.iter().flat_map(|base| base.stores()).collect();
    let latest = previous.base.as_ref().and_then(|base| base.latest_store()).unwrap_or_default();
    let (mut text, written) = (heading(previous), written_keys(previous));
    for store in next.base.iter().flat_map(|base| base.stores()) {
        // A node that is down keeps its snapshot.
        let same = stores.iter().position(|known| known.digest() == store.digest());
        let from = same.unwrap_or(latest);
        text += &format!("{FROM}{from}\n");
        let old = stores.get(from).cloned().unwrap_or_default();
        match differences_among(&written, &old, &store) {
            Some(lines) => lines.iter().for_each(|it| write_line(&mut text, it.key, it.value)),
            None => write_differences(&mut text, &old, &store),
        }
    }
    text
}

/// The keys that the requests of a run have tried to change.
pub(super) fn written_keys(run: &SavedRun) -> BTreeSet<&Key> {
    let actions = run.archive.branches.iter().flat_map(|branch| &branch.recording.actions);
    let keys = actions.filter_map(|timed| match &timed.action {
        Action::Request { operation: Operation::Write(command), .. } => Some(command.key()),
        _ => None,
    });
    keys.collect()
}

/// Compares two stores without visiting any other keys than these. Returns `None` if they differ
/// in other keys too, as they do after a node has caught up on an earlier run.
pub(super) fn differences_among<'a>(
    keys: &BTreeSet<&'a Key>,
    old: &Store,
    new: &'a Store,
) -> Option<Vec<Line<&'a Key, &'a Value>>> {
    let (mut lines, mut removed, mut added) = (Vec::new(), Vec::new(), Vec::new());
    for &key in keys {
        let (before, value) = (old.get(key), new.get(key));
        if before != value {
            lines.push(Line { key, value });
            removed.extend(before.map(|value| (key.clone(), value.clone())));
            added.extend(value.map(|value| (key.clone(), value.clone())));
        }
    }
    // A store's digest is the XOR of one digest for its sessions and one for each entry.
    let of_others = |store: &Store, entries: &[(Key, Value)]| {
        store.digest().0 ^ with_entries(store, entries).digest().0
    };
    (of_others(old, &removed) == of_others(new, &added)).then_some(lines)
}

fn write_line(text: &mut String, key: &Key, value: Option<&Value>) {
    // Can't fail: a line has only texts.
    text.push_str(&serde_json::to_string(&Line { key, value }).unwrap_or_default());
    text.push('\n');
}

/// Visits each entry, but reads no text that both stores share.
fn write_differences(text: &mut String, old: &Store, new: &Store) {
    let compare =
        |one: &str, other: &str| if ptr::eq(one, other) { Ordering::Equal } else { one.cmp(other) };
    let mut write = |key: &Key, value: Option<&Value>| write_line(text, key, value);
    let mut old = old.entries().peekable();
    for (key, value) in new.entries() {
        let order = |other: &Key| compare(other.as_str(), key.as_str());
        while let Some((deleted, _)) = old.next_if(|(other, _)| order(other).is_lt()) {
            write(deleted, None);
        }
        let before = old.next_if(|(other, _)| order(other).is_eq());
        if before.is_none_or(|(_, before)| compare(before.as_str(), value.as_str()).is_ne()) {
            write(key, Some(value));
        }
    }
    old.for_each(|(deleted, _)| write(deleted, None));
}
