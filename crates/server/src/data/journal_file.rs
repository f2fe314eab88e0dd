//! The journal as a file: what is known about its end, and whether it's safe to append to it.
//!
//! People remove, restore, and move files while a server runs. So the journal and the lock are
//! checked before and after every write, and a write counts only if the next start would find it.
//!
//! While the lock is held, the data in memory is the latest, and a journal that was changed is
//! rewritten from it. Without the lock, the change may come from a second server, whose
//! acknowledged writes must not be overwritten.

use std::io;
use std::mem::take;
use std::path::{Path, PathBuf};

use kvorum_hub_protocol::Position;

use super::error::is_full;
use super::files::{self, OpenFile, Replacement, Stamp};
use super::journal::{self, Journal};
use super::lock::Lock;
use super::{DataError, JOURNAL};
use crate::logging::log;

pub(super) struct JournalFile {
    pub(super) lock: Lock,
    path: PathBuf,
    /// The file as it was last seen; `None` if there was none.
    stamp: Option<Stamp>,
    /// The length of its complete records.
    length: usize,
    /// An incomplete last record that hasn't been copied elsewhere yet.
    tail: Vec<u8>,
    /// Whether somebody else has put the file there, so that it must be kept.
    is_foreign: bool,
    /// If this is false, the whole file has to be rewritten.
    pub(super) can_append: bool,
}

impl JournalFile {
    /// `stamp` must have been taken before the journal was read.
    pub(super) fn new(lock: Lock, stamp: Option<Stamp>, found: Option<&mut Journal>) -> Self {
        let (path, tail) = (lock.folder.join(JOURNAL), Vec::new());
        let mut file =
            Self { lock, path, stamp, length: 0, tail, is_foreign: false, can_append: false };
        if let Some(journal) = found {
            // The previous server may have been killed before it synced the content or the name.
            file.can_append = file.sync_content_and_name() && journal.is_current_version;
            (file.length, file.tail) = (journal.length, take(&mut journal.tail));
        }
        file
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns whether it has succeeded.
    fn sync_content_and_name(&self) -> bool {
        OpenFile::at_end(&self.path).and_then(|file| file.sync()).is_ok()
            && files::resolve(&self.path).is_ok_and(|target| files::sync_name(&target).is_ok())
    }

    pub(super) fn is_unchanged(&self) -> bool {
        self.lock.is_held() && Stamp::at(&self.path).is_ok_and(|stamp| stamp == self.stamp)
    }

    /// Takes the lock again if it's gone, and arranges a rewrite if the journal has changed.
    /// `position` is the one in the journal's last record.
    pub(super) fn check(&mut self, position: Option<Position>) -> Result<(), DataError> {
        let new_lock = self.lock.renewed()?;
        let found = Stamp::at(&self.path).map_err(DataError::unwritable(&self.path))?;
        if found != self.stamp {
            if found.is_some_and(|found| self.has_same_content(found, position)) {
                self.can_append &= self.sync_content_and_name();
            } else if found.is_some() && new_lock.is_some() {
                return Err(DataError::Superseded(self.lock.folder.clone()));
            } else {
                let change = if found.is_some() { "changed" } else { "removed" };
                log!(
                    "{} was {change} while the server was running, so it will be rewritten.",
                    self.path.display()
                );
                (self.can_append, self.is_foreign) = (false, found.is_some());
            }
            self.stamp = found;
        }
        if let Some(lock) = new_lock {
            if !self.lock.is_held() {
                log!(
                    "The lock in {} was removed, so it has been recreated.",
                    lock.folder.display()
                );
            }
            self.lock = lock;
        }
        Ok(())
    }

    /// Whether the file was only touched, or replaced by an exact copy.
    fn has_same_content(&self, found: Stamp, position: Option<Position>) -> bool {
        let read = || files::read(&self.path).ok().flatten();
        position.is_some()
            && found.length == self.length as u64
            && read().and_then(|bytes| journal::last_position(&bytes)) == position
    }

    fn open(&self) -> io::Result<OpenFile> {
        let file = OpenFile::at_end(&self.path)?;
        let stamp = file.stamp()?;
        let is_known = self.stamp.is_some_and(|known| known.is_like(stamp));
        if is_known { Ok(file) } else { Err(files::changed()) }
    }

    /// Confirms that the file that was just written is the journal of a folder that is still locked.
    fn confirm(&mut self, written: Stamp) -> io::Result<()> {
        if written.length != self.length as u64 {
            return Err(files::changed());
        }
        self.stamp = Some(written);
        let named = Stamp::at(&self.path)?.filter(|named| named.is_like(written));
        self.stamp = Some(named.ok_or_else(files::changed)?);
        if self.lock.is_held() { Ok(()) } else { Err(files::changed()) }
    }

    /// Cuts off whatever follows the complete records.
    fn truncate(&mut self, file: &OpenFile) -> io::Result<()> {
        if file.stamp()?.length < self.length as u64 {
            return Err(files::changed());
        }
        let truncated = file.truncate(self.length);
        self.stamp = Some(file.stamp()?);
        truncated
    }

    /// Moves an incomplete last record to a file of its own. Nothing may be written to the journal
    /// until the copy exists.
    pub(super) fn drop_tail(&mut self) -> Result<(), DataError> {
        if self.tail.is_empty() {
            return Ok(());
        }
        let copy = files::unused_name(&self.lock.folder, "dropped", "bin");
        files::replace(&copy, &self.tail)?;
        log!("The {} bytes that were skipped are saved in {}.", self.tail.len(), copy.display());
        self.tail = Vec::new();
        if !self.is_foreign {
            self.can_append &= self.open().and_then(|file| self.truncate(&file)).is_ok();
        }
        Ok(())
    }

    /// Appends a record and syncs it.
    pub(super) fn append(&mut self, record: &[u8]) -> Result<(), DataError> {
        self.can_append = false;
        let mut file = self.open().map_err(DataError::unwritable(&self.path))?;
        if let Err(error) = file.write(record).and_then(|()| file.sync()) {
            // If this fails too, the next start finds an incomplete record and drops it.
            let is_restored = self.truncate(&file).is_ok();
            // An I/O error may also have destroyed earlier bytes in the same block.
            self.can_append = is_restored && is_full(&error);
            return Err(DataError::of_write(&self.path, record.len(), error));
        }
        self.length += record.len();
        let confirmed = file.stamp().and_then(|stamp| self.confirm(stamp));
        self.can_append = confirmed.is_ok();
        confirmed.map_err(DataError::unwritable(&self.path))
    }

    /// Puts a new journal in this one's place. If that fails before the rename, the old one can
    /// still be used.
    pub(super) fn replace(&mut self, mut new: Replacement) -> io::Result<()> {
        new.sync()?;
        if !self.is_unchanged() {
            return Err(files::changed());
        }
        let target = new.target.clone();
        if self.is_foreign {
            log!("The modified journal was saved as {}.", files::preserve(&target)?.display());
            self.is_foreign = false;
        }
        let stamp = new.rename()?;
        self.length = stamp.length as usize;
        let result = self.confirm(stamp).and_then(|()| files::sync_name(&target));
        self.can_append = result.is_ok();
        result
    }
}
