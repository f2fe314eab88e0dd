//! Writes the journal, so that a request waits only for its own record.
//!
//! The cluster's next run is one more record. Once the added records outweigh the base, another
//! thread writes a *compaction*: a new journal that begins with the present run. The old journal
//! gets every record until the new one replaces it.

use std::collections::VecDeque;
use std::io;
use std::mem::take;
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};

use kvorum_hub_protocol::RunChange;
use kvorum_playground::SavedRun;

use super::files::{self, Replacement};
use super::journal::{self, Journal};
use super::record::{self, Label, RunState};
use super::{DataError, keys};
use crate::logging::log;

/// No compaction begins before so many bytes were appended.
pub(super) const MIN_APPENDED_BYTES: usize = 4 << 20;

/// A base of this size is written about as fast as a record.
const MAX_SMALL_BASE_BYTES: usize = 256_000;

pub(super) struct JournalWriter {
    file: PathBuf,
    /// The run that is on disk, and the state in the journal's last record.
    synced: Option<(SavedRun, RunState)>,
    /// The offset and content of an incomplete last record that is still in the journal.
    tail: Option<(usize, Vec<u8>)>,
    /// The changes that the journal lacks, one for each run.
    unsynced: VecDeque<RunChange>,
    /// A file that was found may have an older version, and a failed sync may have lost earlier
    /// bytes too. Then the next sync writes everything.
    can_append: bool,
    /// Counted since the last compaction began.
    pub(super) appended_bytes: usize,
    compaction: Option<Compaction>,
}

struct Compaction {
    thread: JoinHandle<io::Result<Replacement>>,
    /// The records that were appended since it began.
    later_records: String,
}

impl JournalWriter {
    pub(super) fn new(file: PathBuf, mut journal: Option<Journal>) -> Self {
        let tail = journal.as_mut().map(|journal| (journal.length, take(&mut journal.tail)));
        Self {
            file,
            tail: tail.filter(|(_, bytes)| !bytes.is_empty()),
            synced: journal.map(|journal| (journal.run, journal.state)),
            unsynced: VecDeque::new(),
            can_append: false,
            appended_bytes: 0,
            compaction: None,
        }
    }

    pub(super) fn run(&self) -> Option<&SavedRun> {
        self.synced.as_ref().map(|(run, _)| run)
    }

    /// Moves an incomplete last record to a file of its own. Nothing may overwrite the journal until
    /// this has succeeded.
    pub(super) fn drop_tail(&mut self) -> Result<(), DataError> {
        let Some((offset, bytes)) = &self.tail else { return Ok(()) };
        let copy = files::unused_name(self.file.parent().unwrap_or(&self.file), "dropped", "bin");
        files::replace(&copy, bytes)?;
        log!("The {} bytes that were skipped are saved in {}.", bytes.len(), copy.display());
        let offset = *offset;
        self.tail = None;
        files::truncate(&self.file, offset)
    }

    pub(super) fn note(&mut self, change: RunChange) {
        if let Some(run) = &change.run {
            let noted = self.unsynced.back().and_then(|change| change.run.as_ref());
            let previous = noted.or(self.run()).map_or(0, SavedRun::earlier_runs);
            self.can_append &=
                run.earlier_runs() > previous && run.base_bytes() > MAX_SMALL_BASE_BYTES;
            if !self.can_append {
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
            || self.compaction.as_ref().is_some_and(|compaction| compaction.thread.is_finished())
    }

    /// Returns once all changes are on disk.
    pub(super) fn sync(&mut self, has_writes: bool) -> Result<(), DataError> {
        self.drop_tail()?;
        let result = if self.can_append {
            self.append(has_writes).and_then(|()| self.compact())
        } else {
            self.replace(has_writes)
        };
        if result.is_err() {
            self.can_append = false;
            self.discard_compaction();
        }
        result.map_err(DataError::unwritable(&self.file))
    }

    /// Syncs each record before the next, so that a crash can cut only the last.
    fn append(&mut self, has_writes: bool) -> io::Result<()> {
        while let (Some(change), Some((run, state))) = (self.unsynced.front(), &mut self.synced) {
            let is_next_run = change.run.is_some();
            let next_state = RunState { is_next_run, ..RunState::new(change.position, has_writes) };
            let record = record::encode(Label::Run(next_state), &text_of(change, run)?);
            files::append(&self.file, record.as_bytes())?;
            change.apply_to(run).map_err(io::Error::other)?;
            self.appended_bytes += record.len();
            if let Some(compaction) = &mut self.compaction {
                compaction.later_records += &record;
            }
            *state = next_state;
            self.unsynced.pop_front();
        }
        Ok(())
    }

    fn replace(&mut self, has_writes: bool) -> io::Result<()> {
        self.discard_compaction();
        let noted = self.unsynced.back().map(|last| last.position);
        let Some(position) = noted.or(self.synced.as_ref().map(|(_, state)| state.position)) else {
            return Ok(());
        };
        let state = RunState::new(position, has_writes);
        let mut run = self.run().cloned().unwrap_or_default();
        for change in &self.unsynced {
            change.apply_to(&mut run).map_err(io::Error::other)?;
        }
        write_new(&self.file, &run, state)?.finish(&[])?;
        self.synced = Some((run, state));
        self.unsynced.clear();
        self.can_append = true;
        self.appended_bytes = 0;
        Ok(())
    }

    /// Ends a compaction that is ready, and begins one that is due. Requests wait only for a disk
    /// that is so slow that the next one is due first.
    fn compact(&mut self) -> io::Result<()> {
        let base_bytes = self.run().map_or(0, SavedRun::base_bytes);
        let is_due = self.appended_bytes >= base_bytes.max(MIN_APPENDED_BYTES);
        if let Some(Compaction { thread, later_records }) =
            self.compaction.take_if(|compaction| is_due || compaction.thread.is_finished())
        {
            let new = thread.join().map_err(|_| io::Error::other("its compaction has crashed"))?;
            new?.finish(later_records.as_bytes())?;
        }
        if is_due && let Some((run, state)) = self.synced.clone() {
            let file = self.file.clone();
            let builder = thread::Builder::new().name("compaction".to_string());
            let thread = builder.spawn(move || write_new(&file, &run, state))?;
            self.compaction = Some(Compaction { thread, later_records: String::new() });
            self.appended_bytes = 0;
        }
        Ok(())
    }

    fn discard_compaction(&mut self) {
        if let Some(compaction) = self.compaction.take() {
            // Dropping the result removes its file.
            drop(compaction.thread.join());
        }
    }
}

impl Drop for JournalWriter {
    fn drop(&mut self) {
        self.discard_compaction();
    }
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

fn write_new(file: &Path, run: &SavedRun, state: RunState) -> io::Result<Replacement> {
    let mut new = Replacement::create(file)?;
    journal::begin(run, state, |part| new.write(part.as_bytes()))?;
    Ok(new)
}
