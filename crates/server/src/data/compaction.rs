//! Writes a compacted journal on a background thread.
//!
//! In the meantime, the server keeps appending records to the old journal. It also sends each one
//! through a channel so that it can be copied to the new file.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};

use kvorum_playground::SavedRun;

use super::files::Replacement;
use super::journal;
use super::record::RunState;

/// How many times the background thread copies and syncs the records that arrived while it was
/// busy. Each round is shorter than the last, so little is left for the server's own thread.
const CATCH_UP_ROUNDS: usize = 3;

/// A compaction that's in progress or waiting to be finished.
pub(super) struct Compaction {
    /// Returns the new journal, along with the records that it hasn't copied yet.
    thread: JoinHandle<io::Result<(Replacement, Receiver<String>)>>,
    record_sender: Sender<String>,
}

impl Compaction {
    /// Starts a thread that writes `run` to a temporary file, which can later replace the journal
    /// at `path`.
    pub(super) fn start(path: PathBuf, run: SavedRun, state: RunState) -> io::Result<Self> {
        let (record_sender, record_receiver) = channel();

        let thread = thread::Builder::new().name("compaction".to_string()).spawn(move || {
            let mut replacement = write_new_journal(&path, &run, state)?;
            // The run may be large, so free it as early as possible.
            drop(run);

            // Catch up on the records that were appended to the old journal in the meantime.
            for _ in 0..CATCH_UP_ROUNDS {
                copy_waiting_records(&record_receiver, &mut replacement)?;
                replacement.sync()?;
            }
            Ok((replacement, record_receiver))
        })?;

        Ok(Self { thread, record_sender })
    }

    /// Passes on a record that was appended to the old journal, so that the new one gets it too.
    pub(super) fn add_record(&self, record: String) {
        // Sending only fails if the thread has failed, and `finish` will report that.
        let _ = self.record_sender.send(record);
    }

    /// Whether the thread has ended, so that [`Self::finish`] won't have to wait for it.
    pub(super) fn is_ready(&self) -> bool {
        self.thread.is_finished()
    }

    /// Waits for the thread and returns the new journal, which the caller still has to sync and
    /// rename.
    pub(super) fn finish(self) -> io::Result<Replacement> {
        let Ok(result) = self.thread.join() else {
            return Err(io::Error::other("the compaction thread crashed"));
        };
        let (mut replacement, record_receiver) = result?;

        // More records may have been appended since the thread last caught up.
        copy_waiting_records(&record_receiver, &mut replacement)?;
        Ok(replacement)
    }

    /// Abandons the compaction and deletes its temporary file. This waits for the thread, because
    /// the next rewrite or compaction will use the same file name.
    pub(super) fn discard(self) {
        // Dropping the thread's result deletes the file.
        drop(self.thread.join());
    }
}

/// Writes the records that are already in the channel to the new journal, without waiting for more.
fn copy_waiting_records(
    records: &Receiver<String>,
    replacement: &mut Replacement,
) -> io::Result<()> {
    for record in records.try_iter() {
        replacement.write(record.as_bytes())?;
    }
    Ok(())
}

/// Writes a journal that contains only `run` to a temporary file next to `path`. The caller still
/// has to sync and rename it.
pub(super) fn write_new_journal(
    path: &Path,
    run: &SavedRun,
    state: RunState,
) -> io::Result<Replacement> {
    let mut replacement = Replacement::create(path)?;
    journal::encode(run, state, |text| replacement.write(text.as_bytes()))?;
    Ok(replacement)
}
