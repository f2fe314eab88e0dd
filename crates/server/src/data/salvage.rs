//! Recovers as many keys as possible from a journal that the server rejects at startup.
//!
//! A damaged record leaves a *gap* in the run's actions. We can replay the cluster up to the gap,
//! but not past it, so the writes in later records are applied directly to the keys, in order. If a
//! later run's base can be read, it closes the gap, because it already contains those writes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kvorum_api::served_store;
use kvorum_playground::{Playground, SavedRun};
use kvorum_raft::store::{Key, Stored, Word};
use kvorum_script::parse_script;
use kvorum_server_protocol::Position;
use kvorum_sim::cluster::Action;

use super::after_gap::{KeysAfterGap, TimedWrite};
use super::error::describe_damaged_last_sync;
use super::keys::{BaseKeys, Entries, changes_heading};
use super::last_sync::{FoundLastSync, Progress};
use super::record::{self, Label, RunState};
use super::{DataError, JOURNAL, journal, line, read_journal_bytes};

/// The data that could be recovered from a journal's intact records.
#[derive(Default)]
pub struct Salvage {
    keys: BaseKeys,
    /// The index of the most recent snapshot in `keys`, for when the run can't be replayed.
    latest_snapshot: Option<usize>,
    /// The last run that could be read, up to any gap.
    run: Option<SavedRun>,
    /// The position in the last record that could be read, even if it follows a gap.
    last_position: Option<Position>,
    /// For each gap in `run`, the writes that follow it.
    gaps: Vec<Vec<TimedWrite>>,
    /// Whether the last record that could be read says that more have to follow.
    ends_with_partial_record: bool,
    /// Whether replaying `run` gave a different result from the one that was recorded.
    has_diverged: bool,
    /// Messages that tell the user what may have been lost.
    warnings: Vec<String>,
}

impl Salvage {
    /// Reads what's intact in a folder's journal, without changing any files. Returns `None` if the
    /// folder has never had a journal.
    pub fn read(folder: &Path) -> Result<Option<Self>, DataError> {
        let found = FoundLastSync::in_folder(folder)?;
        let journal = folder.join(JOURNAL);
        let Some(bytes) = read_journal_bytes(&journal, found.progress())? else { return Ok(None) };

        let mut salvage = Self::from_journal(&bytes, found.progress());
        if found == FoundLastSync::Damaged {
            salvage.warnings.push(describe_damaged_last_sync(&journal));
        }
        Ok(Some(salvage))
    }

    /// Collects a journal's intact records, with a warning for each part that has to be skipped.
    pub(super) fn from_journal(bytes: &[u8], last_synced: Option<Progress>) -> Self {
        let mut salvage = Self::default();

        // An unreadable title is skipped like any other damage.
        let mut offset = journal::check_title(bytes).unwrap_or(0);
        while offset < bytes.len() {
            let rest = &bytes[offset..];
            if let Some(record) = record::decode(rest)
                && salvage.try_add_record(record.label, record.text)
            {
                offset += record.length;
                continue;
            }

            // Everything up to the first run is written atomically, so it can't have been torn.
            if salvage.run.is_some() && record::is_torn(rest, offset) {
                // Otherwise, the check below finds out whether the record was acknowledged.
                if last_synced.is_none() {
                    salvage.warnings.push(journal::describe_torn_tail(JOURNAL, rest.len()));
                }
                break;
            }

            let damaged_length = record::find_next_intact(rest).unwrap_or(rest.len());
            let first_line = journal::line_number_at(bytes, offset);
            salvage.warnings.push(describe_damage(first_line, &rest[..damaged_length]));
            offset += damaged_length;

            // The skipped bytes may have contained actions, which leaves a gap in the run.
            if salvage.run.is_some() {
                salvage.gaps.push(Vec::new());
            }
        }

        if !salvage.reaches(last_synced) {
            salvage.warnings.push(format!(
                "The intact records of {JOURNAL} end before the last acknowledged write, so any key \
                 may be missing or out of date."
            ));
        }
        salvage
    }

    /// Whether the intact records go on for as long as the journal did when it was last synced.
    fn reaches(&self, last_synced: Option<Progress>) -> bool {
        let (Some(run), Some(position)) = (&self.run, self.last_position) else {
            // Without a run, `finish` reports the loss.
            return true;
        };

        // The actions in a gap can't be counted, which leaves only the events to go by.
        let mut progress = Progress::of(run, position);
        if !self.gaps.is_empty() {
            progress.actions = u64::MAX;
        }
        Some(progress) >= last_synced && !self.ends_with_partial_record
    }

    /// The run that [`Self::finish`] will replay. Load any modules that it needs before then.
    pub fn run(&self) -> Option<&SavedRun> {
        self.run.as_ref()
    }

    /// Returns the recovered keys and values, along with warnings about what may have been lost.
    pub fn finish(mut self) -> (BTreeMap<Key, Stored>, Vec<String>) {
        let mut keys = KeysAfterGap::new(self.entries_before_gap());

        if self.has_diverged {
            let warning = "The replay differs from the cluster that was stored, so the outcome of \
                a write may not match the response that its client received.";
            self.warnings.push(warning.to_string());
        }

        let write_count: usize = self.gaps.iter().map(Vec::len).sum();
        if write_count > 0 {
            self.warnings.push(format!(
                "The writes after the damage ({write_count}) were applied in the order they arrived, \
                 including any that were never acknowledged."
            ));
        }

        self.gaps.iter().for_each(|writes| keys.apply_after_gap(writes));
        if !keys.undecided.is_empty() {
            self.warnings.push(format!(
                "The intact records don't show whether some of those writes met their conditions, \
                 or which came first. These keys may be wrong, or wrongly missing: {}",
                list_keys(&keys.undecided)
            ));
        }
        (keys.entries, self.warnings)
    }

    /// Replays the run and returns its keys and values. If that fails, falls back on the most
    /// recent snapshot in the run's base.
    fn entries_before_gap(&mut self) -> Entries {
        if let Some(playground) = self.replay()
            && !playground.has_programs()
        {
            let store = served_store(playground.cluster()).map(|(_, store)| store);
            let entries = store.into_iter().flat_map(|store| store.stored_from(""));
            return entries.map(|(key, stored)| (key.clone(), stored.clone())).collect();
        }

        let warning = "The run can't be replayed, so the writes in its first record are \
            missing, and so are any keys that the journal stores there.";
        self.warnings.push(warning.to_string());

        let snapshot = self.latest_snapshot.and_then(|index| self.keys.snapshots.get(index));
        snapshot.cloned().unwrap_or_default()
    }

    /// Adds the contents of a record. Returns `false` if it has to be treated as damaged even
    /// though its checksums are correct.
    fn try_add_record(&mut self, label: Label, text: &str) -> bool {
        match label {
            Label::Keys { snapshot, is_latest } => {
                if is_latest {
                    self.latest_snapshot = Some(snapshot.into());
                }
                self.keys.add_lines(snapshot, text).is_some()
            }
            Label::Run(state) => {
                self.last_position = Some(state.position);
                self.ends_with_partial_record = state.is_partial;

                // If the record can't be replayed, we can still apply its writes directly.
                if self.add_to_run(state, text).is_none() {
                    match self.gaps.last_mut() {
                        Some(writes) => writes.extend(parse_writes(text)),
                        None => self.gaps.push(parse_writes(text).collect()),
                    }
                }
                true
            }
        }
    }

    /// Starts or extends the run that will be replayed. Returns `None` if the record can't be
    /// parsed, or if it depends on an earlier record that was lost.
    fn add_to_run(&mut self, state: RunState, text: &str) -> Option<()> {
        if state.is_next_run {
            // A later run only lists the keys that changed since a particular base, so we need to
            // have that base. Its actions don't matter, so this works even after a gap.
            let expected_heading = changes_heading(self.run.as_ref()?);
            if !text.starts_with(&expected_heading) {
                return None;
            }
            let run_text = self.keys.apply_changes(text)?;
            return self.start_run(state, run_text);
        }

        // Actions can't be replayed if some of the earlier ones are missing.
        if !self.gaps.is_empty() {
            return None;
        }

        match &mut self.run {
            Some(run) => journal::add_actions(run, text, state).ok(),
            None => self.start_run(state, text),
        }
    }

    /// Makes the run in `text` the one to replay. Returns `None` if the text isn't a valid run.
    fn start_run(&mut self, state: RunState, text: &str) -> Option<()> {
        let mut run = self.keys.parse_run(text).ok()?;
        if run.archive.branches.is_empty() {
            return None;
        }
        state.apply_to(&mut run.archive);
        self.run = Some(run);

        // The run's base reflects all earlier writes, which closes any gap.
        self.gaps.clear();
        Some(())
    }

    /// Replays the recovered run, if possible, and records whether the replay diverged.
    fn replay(&mut self) -> Option<Playground> {
        let mut playground = journal::replay_for_comparison(self.run.clone()?).ok()?;
        self.has_diverged = playground.differs_from().is_some();

        // Unless we've reproduced the cluster's final state exactly, a request that's still pending
        // here may have been acknowledged in the original run, so let it finish.
        if self.has_diverged || !self.gaps.is_empty() {
            playground.finish_run();
        }
        Some(playground)
    }
}

/// Extracts the write requests from a record's text, skipping any lines that can't be parsed.
pub(super) fn parse_writes(text: &str) -> impl Iterator<Item = TimedWrite> {
    let action_lines = text.lines().filter(|line| line.starts_with("at "));
    action_lines.filter_map(|line| {
        let (_, script_command) = parse_script(line).ok()?.pop()?;
        let kvorum_script::Command::At { at, action, .. } = script_command else { return None };
        let Action::Request { operation, .. } = action else { return None };
        Some(TimedWrite { at, command: operation.command()?.clone() })
    })
}

/// Tells the user which lines of the journal are damaged, and lists any keys that are still legible
/// in them.
fn describe_damage(first_line: usize, damaged: &[u8]) -> String {
    let text = String::from_utf8_lossy(damaged);
    let last_line = first_line + text.lines().count() - 1;
    let mut warning = format!(
        "Lines {first_line} to {last_line} of {JOURNAL} ({} bytes) are damaged. The keys stored \
         there may be missing or out of date.",
        damaged.len()
    );

    let snapshot_keys = text.lines().filter_map(line::parse_key);
    let mut keys: BTreeSet<Key> = snapshot_keys.collect();
    for write in parse_writes(&text) {
        keys.extend(write.command.changes().map(|(key, _)| key.clone()));
    }
    if !keys.is_empty() {
        warning += &format!(" The affected keys include: {}", list_keys(&keys));
    }
    warning
}

fn list_keys(keys: &BTreeSet<Key>) -> String {
    // `Word` quotes a key if necessary, so that the list is unambiguous.
    Vec::from_iter(keys.iter().map(|key| Word(key.as_str()).to_string())).join(" ")
}
