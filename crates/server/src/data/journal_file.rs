//! The journal as a file: what is known about its end, and whether it's safe to append to it.

use std::io;
use std::mem::take;
use std::path::{Path, PathBuf};

use super::DataError;
use super::error::is_full;
use super::files::{self, OpenFile, Replacement};
use super::journal::Journal;
use crate::logging::log;

pub(super) struct JournalFile {
    path: PathBuf,
    /// The length of its complete records.
    length: usize,
    /// An incomplete last record that hasn't been copied elsewhere yet.
    tail: Vec<u8>,
    /// If this is false, the whole file has to be rewritten.
    pub(super) can_append: bool,
}

impl JournalFile {
    pub(super) fn new(path: PathBuf, found: Option<&mut Journal>) -> Self {
        let Some(journal) = found else {
            return Self { path, length: 0, tail: Vec::new(), can_append: false };
        };
        // The previous server may have been killed before it synced the content or the name.
        let synced = OpenFile::at_end(&path).and_then(|file| file.sync());
        let is_durable = synced.and_then(|()| files::sync_name(&path)).is_ok();
        let can_append = is_durable && journal.is_current_version;
        Self { path, length: journal.length, tail: take(&mut journal.tail), can_append }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Moves an incomplete last record to a file of its own. Nothing may be written to the journal
    /// until the copy exists.
    pub(super) fn drop_tail(&mut self) -> Result<(), DataError> {
        if self.tail.is_empty() {
            return Ok(());
        }
        let copy = files::unused_name(self.path.parent().unwrap_or(&self.path), "dropped", "bin");
        files::replace(&copy, &self.tail)?;
        log!("The {} bytes that were skipped are saved in {}.", self.tail.len(), copy.display());
        self.tail = Vec::new();
        let truncated = OpenFile::at_end(&self.path).and_then(|file| file.truncate(self.length));
        self.can_append &= truncated.is_ok();
        Ok(())
    }

    /// Appends a record and syncs it.
    pub(super) fn append(&mut self, record: &[u8]) -> Result<(), DataError> {
        self.can_append = false;
        let mut file = OpenFile::at_end(&self.path).map_err(DataError::unwritable(&self.path))?;
        if let Err(error) = file.write(record).and_then(|()| file.sync()) {
            // If this fails too, the next start finds an incomplete record and drops it.
            let is_restored = file.truncate(self.length).is_ok();
            // An I/O error may also have destroyed earlier bytes in the same block.
            self.can_append = is_restored && is_full(&error);
            return Err(DataError::of_write(&self.path, record.len(), error));
        }
        self.length += record.len();
        self.can_append = true;
        Ok(())
    }

    /// Puts a new journal in this one's place. If that fails before the rename, the old one can
    /// still be used.
    pub(super) fn replace(&mut self, new: Replacement) -> io::Result<()> {
        self.length = new.rename()?;
        let synced = files::sync_name(&self.path);
        self.can_append = synced.is_ok();
        synced
    }
}
