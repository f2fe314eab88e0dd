//! Temporary data folders for clusters.

use std::env;
use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context, Result};
use tempfile::TempDir;

use crate::system::platform;

/// The prefix of the folders' names.
const NAME: &str = "kvorum-cluster-";

/// The file that is locked while its folder is in use.
const LOCK: &str = "lock";

/// A folder that is removed on drop. If the process is interrupted, a later one removes it.
#[derive(Debug)]
pub struct Scratch {
    folder: TempDir,
    _lock: File,
}

impl Scratch {
    /// Creates a folder in the system's temporary folder.
    pub fn new() -> Result<Self> {
        Self::below(&env::temp_dir())
    }

    /// Creates a folder in `/dev/shm` if possible, where `fsync` takes no time.
    pub(crate) fn in_memory() -> Result<Self> {
        Self::below(Path::new("/dev/shm")).or_else(|_| Self::new())
    }

    /// Creates a folder in `parent`.
    pub fn below(parent: &Path) -> Result<Self> {
        forget_interrupted(parent);
        let create = || {
            let folder = platform::private_folder().prefix(NAME).tempdir_in(parent)?;
            // Lock, then rename: another process would delete the folder if it found the file
            // unlocked.
            let unfinished = folder.path().join("unfinished");
            let lock = File::create(&unfinished)?;
            lock.lock()?;
            fs::rename(unfinished, folder.path().join(LOCK)).map(|()| Self { folder, _lock: lock })
        };
        create().with_context(|| format!("Can't write to {}.", parent.display()))
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }
}

/// Removes the folders that interrupted processes have left: with etcd, hundreds of megabytes.
fn forget_interrupted(parent: &Path) {
    let entries = fs::read_dir(parent).into_iter().flatten().filter_map(Result::ok);
    for entry in entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(NAME)) {
        let lock = File::open(entry.path().join(LOCK));
        if lock.is_ok_and(|lock| lock.try_lock().is_ok()) {
            // Fails for another user's folders, which stay.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
