//! Writes a new journal on another thread, while the old one keeps getting records.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};

use kvorum_playground::SavedRun;

use super::files::Replacement;
use super::journal;
use super::record::RunState;

/// How often the thread copies and syncs the records that have arrived in the meantime. Each round
/// is shorter than the one before, so that little is left for the serving thread.
const CATCH_UP_ROUNDS: usize = 3;

pub(super) struct Compaction {
    thread: JoinHandle<io::Result<(Replacement, Receiver<String>)>>,
    later_records: Sender<String>,
}

impl Compaction {
    pub(super) fn begin(file: PathBuf, run: SavedRun, state: RunState) -> io::Result<Self> {
        let (later_records, records) = channel();
        let thread = thread::Builder::new().name("compaction".to_string()).spawn(move || {
            let mut new = write_new(&file, &run, state)?;
            drop(run);
            for _ in 0..CATCH_UP_ROUNDS {
                copy(&records, &mut new)?;
                new.sync()?;
            }
            Ok((new, records))
        })?;
        Ok(Self { thread, later_records })
    }

    /// Takes a record that was appended to the old journal.
    pub(super) fn add(&self, record: String) {
        // If the thread has failed, `finish` reports that.
        let _ = self.later_records.send(record);
    }

    pub(super) fn is_ready(&self) -> bool {
        self.thread.is_finished()
    }

    /// Waits for the thread, and returns the new journal with all records.
    pub(super) fn finish(self) -> io::Result<Replacement> {
        let crashed = |_| io::Error::other("the compaction thread crashed");
        let (mut new, records) = self.thread.join().map_err(crashed)??;
        copy(&records, &mut new)?;
        Ok(new)
    }

    /// Waits for the thread, and removes its file.
    pub(super) fn discard(self) {
        drop(self.thread.join());
    }
}

fn copy(records: &Receiver<String>, new: &mut Replacement) -> io::Result<()> {
    records.try_iter().try_for_each(|record| new.write(record.as_bytes()))
}

pub(super) fn write_new(file: &Path, run: &SavedRun, state: RunState) -> io::Result<Replacement> {
    let mut new = Replacement::create(file)?;
    journal::begin(run, state, |part| new.write(part.as_bytes()))?;
    Ok(new)
}
