//! Appends to the journal and compacts it in the background, so that a request has to wait only for
//! its own record to be written.
//!
//! When the cluster starts a new run, the writer simply appends another record. Once the appended
//! records take up more space than the initial checkpoint, it *compacts* the journal by writing a
//! new file that starts from the current run. For a large store, this happens on another thread,
//! and records continue to go to the old file until the new one replaces it.
//!
//! Compaction only saves space, so requests still succeed if it fails. The writer tries again when
//! the next compaction would have been due.

use std::collections::VecDeque;
use std::io;

use kvorum_hub_protocol::RunChange;
use kvorum_playground::SavedRun;

use super::compaction::{Compaction, write_new};
use super::journal::{self, Journal};
use super::journal_file::JournalFile;
use super::record::{self, Label, RunState};
use super::{DataError, files, keys};
use crate::logging::log;

/// No compaction begins before so many bytes were appended.
pub(super) const MIN_APPENDED_BYTES: usize = 4 << 20;

/// A base of this size is written about as fast as a record.
const MAX_SMALL_BASE_BYTES: usize = 256_000;

pub(super) struct JournalWriter {
    pub(super) file: JournalFile,
    /// The run that is on disk, and the state in the journal's last record.
    synced: Option<(SavedRun, RunState)>,
    /// The changes that the journal lacks, one for each run.
    unsynced: VecDeque<RunChange>,
    /// Counted since the last compaction began.
    pub(super) appended_bytes: usize,
    compaction: Option<Compaction>,
}

impl JournalWriter {
    pub(super) fn new(file: JournalFile, journal: Option<Journal>) -> Self {
        Self {
            file,
            appended_bytes: journal.as_ref().map_or(0, |journal| journal.appended_bytes),
            synced: journal.map(|journal| (journal.run, journal.state)),
            unsynced: VecDeque::new(),
            compaction: None,
        }
    }

    pub(super) fn run(&self) -> Option<&SavedRun> {
        self.synced.as_ref().map(|(run, _)| run)
    }

    pub(super) fn note(&mut self, change: RunChange) {
        let stored = self.run().filter(|_| self.unsynced.is_empty());
        let change = stored.and_then(|stored| as_addition(&change, stored)).unwrap_or(change);
        if let Some(run) = &change.run {
            let noted = self.unsynced.back().and_then(|change| change.run.as_ref());
            let previous = noted.or(self.run()).map_or(0, SavedRun::earlier_runs);
            self.file.can_append &= run.earlier_runs() > previous;
            if !self.file.can_append {
                self.unsynced.clear();
            }
            self.unsynced.push_back(change);
        } else if let Some(earlier) = self.unsynced.back_mut() {
            earlier.extend(change);
        } else if self.synced.is_some() {
            self.unsynced.push_back(change);
        }
    }

    /// Whether a sync has more to do than to store a position.
    pub(super) fn is_due(&self) -> bool {
        self.unsynced.iter().any(|change| change.run.is_some() || !change.lines.is_empty())
            || self.compaction.as_ref().is_some_and(Compaction::is_ready)
            || !self.file.is_unchanged()
    }

    /// About the size of the unsynced records, if they are all that stands in the way of an append.
    pub(super) fn backlog_bytes(&self) -> Option<usize> {
        let run = self.run().filter(|_| self.file.can_append)?;
        self.unsynced.iter().map(|change| Some(text_of(change, run).ok()?.len())).sum()
    }

    pub(super) fn discard_backlog(&mut self) {
        self.unsynced.clear();
    }

    /// Fails if another server may be using the folder. Call it before writing any file.
    pub(super) fn check(&mut self) -> Result<(), DataError> {
        let position = self.synced.as_ref().map(|(_, state)| state.position);
        self.file.check(position).inspect_err(|_| self.discard_compaction())
    }

    /// Returns once all changes are on disk.
    pub(super) fn sync(&mut self, has_writes: bool) -> Result<(), DataError> {
        self.file.drop_tail()?;
        if !self.file.can_append {
            return self.rewrite(has_writes);
        }
        let has_next_run = self.unsynced.iter().any(|change| change.run.is_some());
        if let Err(why) = self.append(has_writes) {
            let was_compacting = self.compaction.is_some();
            self.discard_compaction();
            // The compaction may have used up the space that this write needs.
            return if was_compacting {
                self.check().and_then(|()| self.sync(has_writes))
            } else {
                Err(why)
            };
        }
        if let Err(error) = self.compact(has_next_run) {
            let why = self.rewrite_error(self.run(), error);
            log!("Compaction failed, so the journal will keep growing for now. {why}");
        }
        Ok(())
    }

    /// Syncs each record before the next, so that a crash can cut only the last.
    fn append(&mut self, has_writes: bool) -> Result<(), DataError> {
        while let (Some(change), Some((run, state))) = (self.unsynced.front(), &mut self.synced) {
            let is_next_run = change.run.is_some();
            let next_state = RunState { is_next_run, ..RunState::new(change.position, has_writes) };
            let text = text_of(change, run).map_err(DataError::unwritable(self.file.path()))?;
            let record = record::encode(Label::Run(next_state), &text);
            self.file.append(record.as_bytes())?;
            if let Err(why) = change.apply_to(run) {
                self.file.can_append = false;
                return Err(DataError::unwritable(self.file.path())(io::Error::other(why)));
            }
            self.appended_bytes += record.len();
            if let Some(compaction) = &self.compaction {
                compaction.add(record);
            }
            *state = next_state;
            self.unsynced.pop_front();
        }
        Ok(())
    }

    fn rewrite(&mut self, has_writes: bool) -> Result<(), DataError> {
        self.discard_compaction();
        let noted = self.unsynced.back().map(|last| last.position);
        let Some(position) = noted.or(self.synced.as_ref().map(|(_, state)| state.position)) else {
            return Ok(());
        };
        let state = RunState::new(position, has_writes);
        let mut run = self.run().cloned().unwrap_or_default();
        let applied = self.unsynced.iter().try_for_each(|change| change.apply_to(&mut run));
        let target = files::resolve(self.file.path())?;
        applied
            .map_err(io::Error::other)
            .and_then(|()| write_new(&target, &run, state))
            .and_then(|new| self.file.replace(new))
            .map_err(|error| self.rewrite_error(Some(&run), error))?;
        self.synced = Some((run, state));
        self.unsynced.clear();
        self.appended_bytes = 0;
        Ok(())
    }

    fn rewrite_error(&self, run: Option<&SavedRun>, error: io::Error) -> DataError {
        DataError::of_write(self.file.path(), run.map_or(0, journal::estimate_bytes), error)
    }

    /// Ends a compaction that is ready, and begins one that is due. A small store is compacted
    /// immediately after each run. Otherwise, requests wait only for a disk that is so slow that
    /// the next compaction is due first.
    fn compact(&mut self, has_next_run: bool) -> io::Result<()> {
        let base_bytes = self.run().map_or(0, SavedRun::base_bytes);
        let is_immediate = has_next_run && base_bytes <= MAX_SMALL_BASE_BYTES;
        let is_due = is_immediate || self.appended_bytes >= base_bytes.max(MIN_APPENDED_BYTES);
        if is_due {
            self.appended_bytes = 0;
        }
        if is_due || self.compaction.as_ref().is_some_and(Compaction::is_ready) {
            self.finish_compaction()?;
        }
        if is_due && let Some((run, state)) = self.synced.clone() {
            let file = files::resolve(self.file.path()).map_err(io::Error::other)?;
            self.compaction = Some(Compaction::begin(file, run, state)?);
        }
        if is_immediate { self.finish_compaction() } else { Ok(()) }
    }

    fn finish_compaction(&mut self) -> io::Result<()> {
        let Some(compaction) = self.compaction.take() else { return Ok(()) };
        self.file.replace(compaction.finish()?)
    }

    fn discard_compaction(&mut self) {
        if let Some(compaction) = self.compaction.take() {
            compaction.discard();
        }
    }
}

impl Drop for JournalWriter {
    fn drop(&mut self) {
        self.discard_compaction();
    }
}

/// The first change after a start contains the whole run. If that run only continues the stored
/// one, this returns an equivalent change with just the new actions, which can be appended.
fn as_addition(change: &RunChange, stored: &SavedRun) -> Option<RunChange> {
    let run = change.run.as_ref().filter(|run| run.base == stored.base)?;
    let known = stored.archive.branches.get(stored.archive.current)?.recording.actions.len();
    let new = run.archive.branches.get(run.archive.current)?.recording.actions.get(known..)?;
    let lines = new.iter().map(|action| format!("{action}\n")).collect::<String>() + &change.lines;
    let addition = RunChange { run: None, lines, position: change.position };
    let (mut expected, mut continued) = (SavedRun::default(), stored.clone());
    change.apply_to(&mut expected).ok()?;
    addition.apply_to(&mut continued).ok()?;
    (continued == expected).then_some(addition)
}

/// The text of the record that adds a change to this run.
fn text_of(change: &RunChange, run: &SavedRun) -> io::Result<String> {
    if change.run.is_none() {
        return Ok(change.lines.clone());
    }
    let mut next = SavedRun::default();
    change.apply_to(&mut next).map_err(io::Error::other)?;
    Ok(keys::changes(run, &next) + &next.without_keys())
}
