//! Reads the intact keys of a journal that a start refuses.
//!
//! The cluster is replayed up to the first record of actions that is damaged. No replay leads past
//! that gap, so the writes of the later records are applied directly, in their order. The next
//! run closes the gap, if its base can be read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kvorum_playground::{Chain, Playground, SavedRun, ServedStore};
use kvorum_raft::store::{Command, Key, Value, Word};
use kvorum_script::{Listing, parse_script};
use kvorum_sim::cluster::{Action, Operation};

use super::journal::{self, line_of};
use super::keys::{Keys, heading, parse_entry};
use super::record::{self, Label, RunState};
use super::{DataError, JOURNAL, files};

/// The intact records of a journal.
#[derive(Default)]
pub struct Salvage {
    keys: Keys,
    latest_snapshot: Option<usize>,
    /// The run up to the gap.
    run: Option<SavedRun>,
    /// The writes after the gap; `None` without a gap.
    later_writes: Option<Vec<Command>>,
    has_diverged: bool,
    losses: Vec<String>,
}

impl Salvage {
    /// `None` if the folder has no journal. This changes nothing.
    pub fn read(folder: &Path) -> Result<Option<Self>, DataError> {
        Ok(files::read(&folder.join(JOURNAL))?.map(|bytes| Self::of(&bytes)))
    }

    pub(super) fn of(bytes: &[u8]) -> Self {
        let mut salvage = Self::default();
        let mut rest = journal::after_title(bytes).unwrap_or(bytes);
        while !rest.is_empty() {
            let record = record::split(rest);
            if let Some((label, text, after)) = record
                && salvage.add(label, text).is_some()
            {
                rest = after;
            } else if salvage.run.is_some() && record::is_torn(rest, bytes.len() - rest.len()) {
                salvage.losses.push(journal::describe_tail(JOURNAL, rest.len()));
                break;
            } else {
                let (damaged, after) = rest.split_at(record::find_next(rest).unwrap_or(rest.len()));
                salvage.losses.push(describe(line_of(bytes, rest), damaged));
                if salvage.run.is_some() {
                    salvage.later_writes.get_or_insert_default();
                }
                rest = after;
            }
        }
        salvage
    }

    /// The run that [`Self::finish`] replays, whose modules must be loaded before.
    pub fn run(&self) -> Option<&SavedRun> {
        self.run.as_ref()
    }

    /// The keys with their values, and sentences about what is missing.
    pub fn finish(mut self) -> (BTreeMap<Key, Value>, Vec<String>) {
        let dump = self.play().map(|playground| playground.list(&Listing::Dump));
        let mut entries: BTreeMap<_, _> = match dump.filter(|dump| dump.status == 200) {
            Some(dump) => dump.body.lines().filter_map(parse_entry).collect(),
            None => {
                let loss = "The run can't be replayed, so the writes in its first record are \
                    missing, and so are any keys that the journal stores there.";
                self.losses.push(loss.to_string());
                let keys = self.latest_snapshot.and_then(|place| self.keys.0.get(place));
                keys.cloned().unwrap_or_default()
            }
        };
        if self.has_diverged {
            let loss = "The replay differs from the cluster that was stored, so the outcome of a \
                 write may not match the response that its client received.";
            self.losses.push(loss.to_string());
        }
        if let Some(writes) = self.later_writes.filter(|writes| !writes.is_empty()) {
            self.losses.push(format!(
                "The writes after the damage ({}) were applied in the order they arrived, \
                 including any that were never acknowledged.",
                writes.len()
            ));
            for write in writes {
                apply(&mut entries, write);
            }
        }
        (entries, self.losses)
    }

    /// `None` if the record makes no sense.
    fn add(&mut self, label: Label, text: &str) -> Option<()> {
        match label {
            Label::Keys { snapshot, is_latest } => {
                self.latest_snapshot =
                    is_latest.then_some(snapshot.into()).or(self.latest_snapshot);
                self.keys.add(snapshot, text)
            }
            Label::Run(state) => {
                if self.add_to_run(state, text).is_none() {
                    self.later_writes.get_or_insert_default().extend(writes(text));
                }
                Some(())
            }
        }
    }

    fn add_to_run(&mut self, state: RunState, text: &str) -> Option<()> {
        let text = match (&mut self.run, &self.later_writes, state.is_next_run) {
            (None, None, false) => text,
            (Some(run), None, false) => return journal::add_lines(run, text, state).ok(),
            // The changes lead only from the base just before.
            (Some(run), _, true) if text.starts_with(&heading(run)) => self.keys.change(text)?,
            _ => return None,
        };
        let mut run = self.keys.to_run(text).ok().filter(|run| !run.archive.branches.is_empty())?;
        state.note_in(&mut run.archive);
        (self.run, self.later_writes) = (Some(run), None);
        Some(())
    }

    fn play(&mut self) -> Option<Playground> {
        let mut playground = journal::play(self.run.clone()?).ok()?;
        self.has_diverged = playground.differs_from().is_some();
        let is_inexact = self.has_diverged || self.later_writes.is_some();
        // An open request may have been acknowledged.
        if is_inexact {
            playground.finish_run();
        }
        Some(playground)
    }
}

/// The writes in those lines of a recording that can be read.
fn writes(text: &str) -> impl Iterator<Item = Command> {
    let lines = text.lines().filter(|line| line.starts_with("at "));
    lines.filter_map(|line| match parse_script(line).ok()?.pop()?.1 {
        kvorum_script::Command::At {
            action: Action::Request { operation: Operation::Write(write), .. },
            ..
        } => Some(write),
        _ => None,
    })
}

fn apply(entries: &mut BTreeMap<Key, Value>, write: Command) {
    match write {
        Command::Cas { key, old, .. } if entries.get(&key) != Some(&old) => None,
        Command::Set { key, value } | Command::Cas { key, new: value, .. } => {
            entries.insert(key, value)
        }
        Command::Delete { key } => entries.remove(&key),
    };
}

/// Names the damaged lines, and the keys that can still be read in them.
fn describe(first_line: usize, damaged: &[u8]) -> String {
    let text = String::from_utf8_lossy(damaged);
    let last_line = first_line + text.lines().count() - 1;
    let mut loss = format!(
        "Lines {first_line} to {last_line} of {JOURNAL} ({} bytes) are damaged. The keys stored \
         there may be missing or out of date.",
        damaged.len()
    );
    let stored = text.lines().filter_map(parse_entry).map(|(key, _)| key);
    let keys: BTreeSet<Key> = stored.chain(writes(&text).map(|it| it.key().clone())).collect();
    if !keys.is_empty() {
        let names: Vec<_> = keys.iter().map(|key| Word(key.as_str()).to_string()).collect();
        loss += &format!(" The affected keys include: {}", names.join(" "));
    }
    loss
}
