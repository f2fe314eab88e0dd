//! The lock that keeps a second server out of a data folder.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use super::DataError;
use super::files::{Operation, Stamp, intercept};

const LOCK: &str = "lock";

/// Released when it's dropped or the process ends.
pub(super) struct Lock {
    pub(super) folder: PathBuf,
    file: File,
}

impl Lock {
    pub(super) fn acquire(folder: &Path) -> Result<Self, DataError> {
        let path = folder.join(LOCK);
        let mut options = File::options();
        options.write(true).create(true).truncate(false);
        // Without `FILE_SHARE_DELETE`, nobody can remove or replace the file.
        #[cfg(windows)]
        std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, 0b011);
        let file = intercept(Operation::Open, &path).and_then(|()| options.open(&path));
        let file = file.map_err(DataError::unwritable(folder))?;
        match file.try_lock() {
            Ok(()) => Ok(Self { folder: folder.to_path_buf(), file }),
            Err(TryLockError::WouldBlock) => Err(DataError::InUse(folder.to_path_buf())),
            Err(TryLockError::Error(error)) => Err(DataError::unwritable(folder)(error)),
        }
    }

    /// Whether the locked file is still the one that another server would try to lock.
    pub(super) fn is_held(&self) -> bool {
        match (Stamp::at(&self.folder.join(LOCK)), self.file.metadata()) {
            (Ok(Some(named)), Ok(locked)) => named.identity == Stamp::from(locked).identity,
            _ => false,
        }
    }
}
