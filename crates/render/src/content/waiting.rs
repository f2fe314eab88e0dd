//! Lists the writes in a node's log that it hasn't applied yet.
//!
//! A transaction can depend on any key, so its conditions have to be checked against the whole log
//! in order. One that's known to fail is left out, and so is an expiry that comes too late.

use std::collections::BTreeMap;

use kvorum_playground::view::{EntryView, MAX_EXCERPT_CHARS, NodeView, excerpt};
use kvorum_raft::store::{Command, Expected, Key, Revision, Value};

use super::rows::is_applied;
use super::write::{Write, request_in};

/// A key's state, as far as a view knows it. Each part is `None` if it's unknown.
#[derive(Clone, Default)]
pub(super) struct Known {
    /// The value or an excerpt of it, which is `Some(None)` if the key is missing.
    pub(super) value: Option<Option<String>>,
    pub(super) revision: Option<Revision>,
}

impl Known {
    /// Whether the key is certain not to be as `expected`.
    fn rules_out(&self, expected: &Expected) -> bool {
        match (expected, &self.value) {
            (Expected::Value(expected), value) => value.as_ref().is_some_and(|value| {
                value.as_ref().map(|it| excerpt(it, MAX_EXCERPT_CHARS))
                    != Some(excerpt(expected, MAX_EXCERPT_CHARS))
            }),
            (Expected::Revision(expected), Some(None)) => *expected != Revision::MISSING,
            (Expected::Revision(Revision::MISSING), Some(Some(_))) => true,
            (Expected::Revision(expected), _) => self.revision.is_some_and(|it| it != *expected),
        }
    }
}

/// Follows the keys through a node's recent entries.
struct Replay<'a> {
    /// Looks up a key in the node's store.
    stored: &'a dyn Fn(&Key) -> Known,
    /// The state in which the entries so far have left their keys.
    written: BTreeMap<Key, Known>,
    /// The index of each key's last write or renewal. Earlier lifetimes can no longer end.
    touched: BTreeMap<Key, Revision>,
}

impl Replay<'_> {
    /// Notes an applied entry that succeeded. The store has its values, but a view of the store
    /// doesn't have their revisions.
    fn note_applied(&mut self, command: &Command, index: Revision) {
        if !command.expiries().is_empty() {
            return;
        }
        for (key, value) in command.changes() {
            let stored = (self.stored)(key);
            let revision = stored.revision.or(value.map(|_| index));
            self.written.insert(key.clone(), Known { revision, ..stored });
        }
        self.touch(command, index);
    }

    /// Plays an unapplied entry, and returns the writes to list for it.
    fn play(&mut self, command: &Command, index: Revision) -> Vec<Write> {
        let mut writes = Write::all_of(command);
        if self.fails(command) {
            // The views check a compare-and-set themselves, and give its key a row either way.
            writes.retain(|write| write.expected.is_some());
            return writes;
        }

        let expiries = command.expiries();
        let is_late = |position: usize| {
            let expiry = expiries.get(position)?;
            Some(*self.touched.get(&expiry.key)? > expiry.since)
        };
        let changes = command.changes().zip(writes).enumerate();
        let effective: Vec<_> = changes.filter(|(at, _)| is_late(*at) != Some(true)).collect();

        let mut writes = Vec::new();
        for (_, ((key, value), write)) in effective {
            let known = Known { value: Some(value.map(Value::to_string)), revision: Some(index) };
            self.written.insert(key.clone(), known);
            writes.push(write);
        }
        if expiries.is_empty() {
            self.touch(command, index);
        }
        writes
    }

    /// Notes the keys that a successful write or renewal gives a new lifetime, or none at all.
    fn touch(&mut self, command: &Command, index: Revision) {
        let renewed = match command {
            Command::Renew { key, .. } => Some(key),
            Command::Set { .. }
            | Command::Delete { .. }
            | Command::Cas { .. }
            | Command::Txn(_)
            | Command::Expire(_) => None,
        };
        for key in command.changes().map(|(key, _)| key).chain(renewed) {
            self.touched.insert(key.clone(), index);
        }
    }

    /// Whether one of the command's conditions is certain to fail.
    fn fails(&self, command: &Command) -> bool {
        let rules_out = |key: &Key, expected: &Expected| match self.written.get(key) {
            Some(known) => known.rules_out(expected),
            None => (self.stored)(key).rules_out(expected),
        };
        match command {
            Command::Set { .. } | Command::Delete { .. } | Command::Expire(_) => false,
            Command::Cas { key, old, .. } => rules_out(key, &Expected::Value(old.clone())),
            Command::Renew { key, revision } => rules_out(key, &Expected::Revision(*revision)),
            Command::Txn(txn) => txn.conditions().iter().any(|it| rules_out(&it.key, &it.expected)),
        }
    }
}

fn command_with_revision(entry: &EntryView) -> Option<(Command, Revision)> {
    let request = request_in(&entry.what)?;
    // In a restored store, the revision is higher than the index.
    Some((request.command, request.stamp.revision.max(Revision(entry.index))))
}

/// The writes that `node` hasn't applied yet, oldest first. `stored` looks up a key in its store.
pub(super) fn waiting_writes<'a>(
    node: &'a NodeView,
    stored: &dyn Fn(&Key) -> Known,
) -> Vec<(&'a EntryView, Write)> {
    let mut replay = Replay { stored, written: BTreeMap::new(), touched: BTreeMap::new() };
    let unapplied = node.log.iter().filter(|entry| !is_applied(node, entry));
    let unapplied: Vec<_> = unapplied.map(|entry| (entry, command_with_revision(entry))).collect();

    // Decoding the rest of the log is only worthwhile if a revision or a lifetime matters.
    let mut commands = unapplied.iter().filter_map(|(_, command)| command.as_ref());
    if commands.any(|(command, _)| command.is_conditional() && command.basic().is_none()) {
        for entry in node.log.iter().filter(|entry| is_applied(node, entry)) {
            if !node.has_failed_condition(entry.index)
                && let Some((command, revision)) = command_with_revision(entry)
            {
                replay.note_applied(&command, revision);
            }
        }
    }

    let mut waiting = Vec::new();
    for (entry, command) in unapplied {
        let writes = match command {
            Some((command, revision)) => replay.play(&command, revision),
            None => Write::all_in_entry(&entry.what),
        };
        waiting.extend(writes.into_iter().map(|write| (entry, write)));
    }
    waiting
}
