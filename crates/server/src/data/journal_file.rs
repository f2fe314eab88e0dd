//! Writes to the journal file, and keeps track of whether it's safe to append to it.
//!
//! People remove, restore, and move files while a server is running. We therefore check the journal
//! and the lock before and after every write, and only report success if the server would find the
//! write after a restart.
//!
//! As long as we hold the lock, the data in memory is the most recent, so a journal that someone
//! has changed is rewritten from memory. If we've lost the lock, the change may have come from a
//! second server, and we must not overwrite the writes that it has acknowledged.

use std::io;
use std::mem::take;
use std::path::{Path, PathBuf};

use kvorum_server_protocol::Position;

use super::error::is_out_of_room;
use super::files::{self, FileStamp, OpenFile, Replacement, folder_changed_error};
use super::journal::{self, Journal};
use super::lock::FolderLock;
use super::{DataError, JOURNAL};
use crate::logging::log;

pub(super) struct JournalFile {
    pub(super) lock: FolderLock,
    path: PathBuf,
    /// The file's metadata when we last checked or wrote it, or `None` if it didn't exist.
    known_stamp: Option<FileStamp>,
    /// The size of the title and the complete records, which is where the next record belongs.
    valid_length: usize,
    /// An incomplete record that was found at the end at startup and hasn't been backed up yet.
    torn_tail: Vec<u8>,
    /// Whether another program has modified or replaced the file. If so, it has to be backed up
    /// before we overwrite it.
    is_foreign: bool,
    /// Whether the file is known to be durable and to match the data in memory. If not, the next
    /// sync has to rewrite it.
    pub(super) can_append: bool,
    /// Whether the file that was found at startup is known to be on disk.
    pub(super) was_durable_at_startup: bool,
}

impl JournalFile {
    /// Takes charge of the journal in a locked folder. `stored` is its parsed contents, if it
    /// exists. `stamp` must have been taken before reading it, so that no change goes unnoticed.
    pub(super) fn new(
        lock: FolderLock,
        stamp: Option<FileStamp>,
        stored: Option<&mut Journal>,
    ) -> Self {
        let mut file = Self {
            path: lock.folder.join(JOURNAL),
            lock,
            known_stamp: stamp,
            valid_length: 0,
            torn_tail: Vec::new(),
            is_foreign: false,
            can_append: false,
            was_durable_at_startup: false,
        };

        if let Some(journal) = stored {
            // The previous server may have been killed before it could sync, so what we've just
            // read isn't necessarily on disk yet.
            file.was_durable_at_startup = file.try_make_durable();
            file.can_append = file.was_durable_at_startup && journal.is_current_version;
            file.valid_length = journal.length;
            file.torn_tail = take(&mut journal.torn_tail);
        }
        file
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Syncs the file and then the folder that contains it. Returns whether both succeeded.
    fn try_make_durable(&self) -> bool {
        if OpenFile::for_appending(&self.path).and_then(|file| file.sync()).is_err() {
            return false;
        }

        let Ok(target) = files::follow_link(&self.path) else { return false };
        files::sync_parent(&target).is_ok()
    }

    /// Whether we still hold the lock and no other program has touched the journal.
    pub(super) fn is_unchanged(&self) -> bool {
        self.lock.is_held()
            && FileStamp::at(&self.path).is_ok_and(|stamp| stamp == self.known_stamp)
    }

    /// Reacquires the lock if it was lost, and schedules a rewrite if another program has changed
    /// the journal. Fails if another server is using the folder or may have written to it.
    ///
    /// `last_position` is the position in the last record that we synced.
    pub(super) fn check_ownership(
        &mut self,
        last_position: Option<Position>,
    ) -> Result<(), DataError> {
        // Lock first, so that no other server can change the journal after we've looked at it.
        let new_lock = self.lock.reacquire_if_needed()?;
        let stamp = FileStamp::at(&self.path).map_err(DataError::unwritable(&self.path))?;

        if stamp != self.known_stamp {
            match stamp {
                Some(stamp) if self.has_same_contents(stamp, last_position) => {
                    // We can keep using a copy, but whoever made it may not have synced it.
                    if !self.try_make_durable() {
                        self.can_append = false;
                    }
                }
                // Another server may have written this while it was unlocked. We keep neither the
                // new lock nor the stamp, so that later checks fail too.
                Some(_) if new_lock.is_some() => {
                    return Err(DataError::Superseded(self.lock.folder.clone()));
                }
                _ => self.schedule_rewrite(stamp),
            }
            self.known_stamp = stamp;
        }

        if let Some(new_lock) = new_lock {
            if !self.lock.is_held() {
                let folder = new_lock.folder.display();
                log!("The lock in {folder} was removed, so it has been recreated.");
            }
            self.lock = new_lock;
        }
        Ok(())
    }

    /// Makes the next sync restore a journal that another program has changed or removed. `found`
    /// describes the file that's now in its place, if there is one.
    fn schedule_rewrite(&mut self, found: Option<FileStamp>) {
        let change = if found.is_some() { "changed" } else { "removed" };
        log!(
            "{} was {change} while the server was running, so it will be rewritten.",
            self.path.display()
        );

        self.can_append = false;
        self.is_foreign = found.is_some();
    }

    /// Whether a journal whose stamp has changed still contains what we wrote, because it was only
    /// touched or was replaced with an exact copy.
    fn has_same_contents(&self, stamp: FileStamp, last_position: Option<Position>) -> bool {
        let Some(last_position) = last_position else { return false };
        if stamp.length != self.valid_length as u64 {
            return false;
        }

        // The position includes the cluster's digest, and reading it verifies every checksum.
        let Ok(Some(bytes)) = files::read(&self.path) else { return false };
        journal::last_position(&bytes) == Some(last_position)
    }

    /// Opens the journal for appending. Fails if it was replaced or resized since we last saw it.
    fn open(&self) -> io::Result<OpenFile> {
        let file = OpenFile::for_appending(&self.path)?;
        let stamp = file.stamp()?;

        let is_expected_file = self.known_stamp.is_some_and(|known| known.matches(stamp));
        if is_expected_file { Ok(file) } else { Err(folder_changed_error()) }
    }

    /// Checks that the server would find a write after a restart, given the stamp of the file that
    /// we wrote to. Another program could have interfered while the write was in progress.
    fn confirm_write(&mut self, written: FileStamp) -> io::Result<()> {
        // If the length is off, someone else has truncated or extended the file.
        if written.length != self.valid_length as u64 {
            return Err(folder_changed_error());
        }

        // Remember this even if a check below fails, or we'd later mistake our own write for
        // another program's change.
        self.known_stamp = Some(written);

        // Writing to an open file succeeds even after it has been removed or replaced.
        let Some(at_path) = FileStamp::at(&self.path)? else { return Err(folder_changed_error()) };
        if !at_path.matches(written) {
            return Err(folder_changed_error());
        }
        self.known_stamp = Some(at_path);

        // Without the lock, another server may have read the journal before our write.
        if self.lock.is_held() { Ok(()) } else { Err(folder_changed_error()) }
    }

    /// Cuts off anything that follows the last complete record.
    fn truncate_to_valid_length(&mut self, file: &OpenFile) -> io::Result<()> {
        // If someone has shortened the file, "truncating" it would pad it with zeros.
        if file.stamp()?.length < self.valid_length as u64 {
            return Err(folder_changed_error());
        }

        // Update the stamp even if this fails, or we'd later mistake our own partial write for
        // another program's change.
        let result = file.truncate(self.valid_length);
        self.known_stamp = Some(file.stamp()?);
        result
    }

    /// Moves an incomplete last record from the journal to `dropped-N.bin`. Don't write to the
    /// journal until this succeeds, because those bytes might belong to acknowledged writes.
    pub(super) fn remove_torn_tail(&mut self) -> Result<(), DataError> {
        if self.torn_tail.is_empty() {
            return Ok(());
        }

        let backup_path = files::unused_path(&self.lock.folder, "dropped", "bin");
        files::write_atomically(&backup_path, &self.torn_tail)?;
        log!(
            "The {} bytes that were skipped are saved in {}.",
            self.torn_tail.len(),
            backup_path.display()
        );
        self.torn_tail = Vec::new();

        // If another program has changed the file since we read it, it isn't ours to truncate.
        if self.is_foreign {
            return Ok(());
        }

        // If the tail can't be cut off, rewriting the journal gets rid of it too.
        if self.open().and_then(|file| self.truncate_to_valid_length(&file)).is_err() {
            self.can_append = false;
        }
        Ok(())
    }

    /// Appends a record and blocks until it's on disk.
    pub(super) fn append(&mut self, record: &[u8]) -> Result<(), DataError> {
        // An error can leave the file in an unknown state, so assume that it needs a rewrite until
        // we know better.
        self.can_append = false;
        let mut file = self.open().map_err(DataError::unwritable(&self.path))?;

        if let Err(error) = file.write(record).and_then(|()| file.sync()) {
            // Remove any part of the record that was written. If this fails too and the server
            // stops, an incomplete record will be dropped at the next startup.
            let is_restored = self.truncate_to_valid_length(&file).is_ok();

            // A full disk leaves earlier records intact, but an I/O error may have destroyed other
            // bytes in the same block.
            self.can_append = is_restored && is_out_of_room(&error);
            return Err(DataError::from_write(&self.path, record.len(), error));
        }

        self.valid_length += record.len();
        let stamp = file.stamp().map_err(DataError::unwritable(&self.path))?;
        self.confirm_write(stamp).map_err(DataError::unwritable(&self.path))?;
        self.can_append = true;
        Ok(())
    }

    /// Atomically replaces the journal with a new one. If this fails before the rename, the old
    /// journal is still usable.
    pub(super) fn replace(&mut self, mut replacement: Replacement) -> io::Result<()> {
        // Sync first, so that a crash can't leave an incomplete file under the journal's name.
        replacement.sync()?;

        // Writing the new file took a while, so check again that the old one is ours to overwrite.
        if !self.is_unchanged() {
            return Err(folder_changed_error());
        }

        let target = replacement.target.clone();
        if self.is_foreign {
            let backup_path = files::back_up_journal(&target)?;
            log!("The modified journal was saved as {}.", backup_path.display());
            self.is_foreign = false;
        }

        let stamp = replacement.rename()?;
        self.valid_length = stamp.length as usize;

        // Until the folder is synced, a power failure could bring back the old journal and lose
        // anything that we had appended to the new one.
        self.can_append = false;
        self.confirm_write(stamp)?;
        files::sync_parent(&target)?;
        self.can_append = true;
        Ok(())
    }
}
