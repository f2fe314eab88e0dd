//! The locks that keep a second server out of a data folder.
//!
//! Several folders can link to one journal, so a link's target gets a lock of its own.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::{self, Operation, Stamp, intercept};
use super::{DataError, JOURNAL};

const LOCK: &str = "lock";

/// Released when it's dropped or the process ends.
pub(super) struct Lock {
    pub(super) folder: PathBuf,
    files: Vec<(PathBuf, Arc<File>)>,
}

impl Lock {
    pub(super) fn acquire(folder: &Path) -> Result<Self, DataError> {
        Self { folder: folder.to_path_buf(), files: Vec::new() }.acquire_missing()
    }

    /// Whether the locked files are still the ones that another server would try to lock.
    pub(super) fn is_held(&self) -> bool {
        self.files.iter().all(|(path, file)| is_named(file, path))
    }

    /// A new lock, if a locked file is gone or the journal now links to another place.
    pub(super) fn renewed(&self) -> Result<Option<Self>, DataError> {
        let is_known = |needed: &Path| self.files.iter().any(|(path, _)| path == needed);
        if self.is_held() && target_lock(&self.folder)?.is_none_or(|(path, _)| is_known(&path)) {
            return Ok(None);
        }
        self.acquire_missing().map(Some)
    }

    fn acquire_missing(&self) -> Result<Self, DataError> {
        let own = (self.folder.join(LOCK), self.folder.clone());
        let mut files = Vec::new();
        for (path, guarded) in [own].into_iter().chain(target_lock(&self.folder)?) {
            // A process can't lock a file twice, and both paths may lead to the same one.
            let held = self
                .files
                .iter()
                .chain(&files)
                .find(|(known, file)| (cfg!(unix) || *known == path) && is_named(file, &path));
            let file = match held {
                Some((_, file)) => Arc::clone(file),
                None => Arc::new(lock(&path, &guarded)?),
            };
            files.push((path, file));
        }
        Ok(Self { folder: self.folder.clone(), files })
    }
}

/// If the journal is a link, returns the lock file for its target, and that target.
fn target_lock(folder: &Path) -> Result<Option<(PathBuf, PathBuf)>, DataError> {
    let journal = folder.join(JOURNAL);
    let target = files::resolve(&journal)?;
    if target == journal {
        return Ok(None);
    }
    // A file with this name may belong to another data folder, whose server uses that folder's lock.
    let path = if target.ends_with(JOURNAL) {
        target.with_file_name(LOCK)
    } else {
        files::with_suffix(&target, ".lock")
    };
    Ok(Some((path, target)))
}

/// `guarded` is the folder or journal that an error names.
fn lock(path: &Path, guarded: &Path) -> Result<File, DataError> {
    let mut options = File::options();
    options.write(true).create(true).truncate(false);
    // Without `FILE_SHARE_DELETE`, nobody can remove or replace the file.
    #[cfg(windows)]
    std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, 0b011);
    let folder = path.parent().unwrap_or(guarded);
    let file = intercept(Operation::Open, path).and_then(|()| options.open(path));
    let file = file.map_err(DataError::unwritable(folder))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(DataError::InUse(guarded.to_path_buf())),
        Err(TryLockError::Error(error)) => Err(DataError::unwritable(folder)(error)),
    }
}

fn is_named(file: &File, path: &Path) -> bool {
    match (Stamp::at(path), file.metadata()) {
        (Ok(Some(named)), Ok(locked)) => named.identity == Stamp::from(locked).identity,
        _ => false,
    }
}
