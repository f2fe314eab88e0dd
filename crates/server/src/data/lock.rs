//! The locks that keep a second server out of a data folder.
//!
//! The journal may be a symbolic link, and several folders can link to the same file. In that case,
//! the link's target gets a lock of its own.
//!
//! On Unix, anyone can delete a lock file while we hold it, and a second server could then create
//! and lock a new one. That's why we keep checking that our files are still in place.

use std::fs::{File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{io, iter};

use super::files::{self, FileStamp, Operation, intercept};
use super::{DataError, JOURNAL, permissions};

const LOCK_FILE_NAME: &str = "lock";

/// Exclusive access to a data folder and its journal, until it's dropped or the process exits.
pub(super) struct FolderLock {
    pub(super) folder: PathBuf,
    files: Vec<LockedFile>,
}

struct LockedFile {
    path: PathBuf,
    /// Shared, so that a new `FolderLock` can take over the file without ever unlocking it.
    file: Arc<File>,
}

/// A file that has to be locked.
struct RequiredLock {
    path: PathBuf,
    /// The folder or journal to name in the error message if another server holds the lock.
    protected_path: PathBuf,
}

impl FolderLock {
    pub(super) fn acquire(folder: &Path) -> Result<Self, DataError> {
        let unlocked = Self { folder: folder.to_path_buf(), files: Vec::new() };
        unlocked.acquire_missing()
    }

    /// Whether our lock files are still in place. If one was removed or replaced, another server
    /// would lock a different file and wouldn't notice us.
    pub(super) fn is_held(&self) -> bool {
        self.files.iter().all(|locked| is_same_file(&locked.file, &locked.path))
    }

    /// Acquires a new lock if a lock file was removed or the journal now links somewhere else.
    /// Returns `None` if this lock still protects everything.
    pub(super) fn reacquire_if_needed(&self) -> Result<Option<Self>, DataError> {
        if self.is_held() && self.covers_link_target()? {
            return Ok(None);
        }
        self.acquire_missing().map(Some)
    }

    /// Whether we've locked the file that the journal links to. True if the journal isn't a link.
    fn covers_link_target(&self) -> Result<bool, DataError> {
        let Some(required) = lock_for_link_target(&self.folder)? else { return Ok(true) };
        Ok(self.files.iter().any(|locked| locked.path == required.path))
    }

    /// Returns a new lock that holds every required file, sharing those that we already hold.
    fn acquire_missing(&self) -> Result<Self, DataError> {
        let folder_lock = RequiredLock {
            path: self.folder.join(LOCK_FILE_NAME),
            protected_path: self.folder.clone(),
        };
        let target_lock = lock_for_link_target(&self.folder)?;

        let mut files = Vec::new();
        for required in iter::once(folder_lock).chain(target_lock) {
            // Locking a file twice fails even within one process. We may already hold it from
            // before, or from the previous iteration if both paths lead to the same file.
            let mut held = self.files.iter().chain(&files);
            let file = match held.find(|locked| locked.is_at(&required.path)) {
                Some(locked) => Arc::clone(&locked.file),
                None => Arc::new(open_and_lock(&required)?),
            };
            files.push(LockedFile { path: required.path, file });
        }
        Ok(Self { folder: self.folder.clone(), files })
    }
}

impl LockedFile {
    /// Whether `path` currently leads to this file.
    fn is_at(&self, path: &Path) -> bool {
        // Only Unix has inode numbers. Elsewhere, we have to tell files apart by their paths.
        let could_be_same = cfg!(unix) || self.path == path;
        could_be_same && is_same_file(&self.file, path)
    }
}

/// If the folder's journal is a symbolic link, returns the lock that protects the link's target.
fn lock_for_link_target(folder: &Path) -> Result<Option<RequiredLock>, DataError> {
    let journal_path = folder.join(JOURNAL);
    let target = files::follow_link(&journal_path)?;
    if target == journal_path {
        return Ok(None);
    }

    // A target with the standard name may belong to another data folder, so use the lock file that
    // a server in that folder would use.
    let path = if target.ends_with(JOURNAL) {
        target.with_file_name(LOCK_FILE_NAME)
    } else {
        target.with_added_extension("lock")
    };
    Ok(Some(RequiredLock { path, protected_path: target }))
}

/// Opens or creates a lock file and locks it. Fails right away if another server holds the lock.
fn open_and_lock(required: &RequiredLock) -> Result<File, DataError> {
    let RequiredLock { path, protected_path } = required;

    let mut options = File::options();
    options.write(true).create(true).truncate(false);
    #[cfg(windows)]
    {
        // Leaving out `FILE_SHARE_DELETE` keeps anyone from removing or replacing the file.
        const FILE_SHARE_READ: u32 = 0b001;
        const FILE_SHARE_WRITE: u32 = 0b010;
        let share_mode = FILE_SHARE_READ | FILE_SHARE_WRITE;
        std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, share_mode);
    }

    // Opening an existing file depends on its own permissions, and creating one on the folder's.
    let is_new = path.symlink_metadata().is_err();
    let blamed_path = if is_new { path.parent().unwrap_or(protected_path) } else { path };
    let file = intercept(Operation::Open, path)
        .and_then(|()| open_or_create(path, &options))
        .map_err(DataError::unwritable(blamed_path))?;

    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(DataError::InUse(protected_path.clone())),
        Err(TryLockError::Error(error)) => Err(DataError::Unwritable(path.clone(), error)),
    }
}

/// Opens a lock file. Only a file that we've just created is given to the folder's owner, because
/// an existing one could be a link to anything.
fn open_or_create(path: &Path, options: &OpenOptions) -> io::Result<File> {
    match options.clone().create_new(true).open(path) {
        Ok(file) => {
            permissions::give_to_folder_owner(&file, path);
            Ok(file)
        }
        Err(_) => options.open(path),
    }
}

/// Whether `path` leads to the open `file`. On Windows, this only checks that the path exists,
/// which is enough because an open lock file can't be replaced there.
fn is_same_file(file: &File, path: &Path) -> bool {
    let Ok(Some(at_path)) = FileStamp::at(path) else { return false };
    let Ok(metadata) = file.metadata() else { return false };
    at_path.identity == FileStamp::from(metadata).identity
}
