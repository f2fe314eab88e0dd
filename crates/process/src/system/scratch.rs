//! Creates temporary data folders for clusters, and removes any that were left behind.

use std::fs::{self, File};
use std::path::Path;
use std::{env, io};

use anyhow::{Context, Result};
use tempfile::TempDir;

use crate::system::platform;

const FOLDER_PREFIX: &str = "kvorum-cluster-";

/// This file stays locked for as long as its folder is in use.
const LOCK_FILE: &str = "lock";

/// A temporary folder that's removed on drop. If this process is killed first, the folder is
/// removed when another one is created next to it.
#[derive(Debug)]
pub struct ScratchFolder {
    folder: TempDir,
    _lock: File,
}

impl ScratchFolder {
    /// Creates a folder in the system's temporary folder.
    pub fn new() -> Result<Self> {
        Self::new_in(&env::temp_dir())
    }

    /// Creates a folder in `/dev/shm` if possible, where `fsync` takes no time.
    pub(crate) fn in_memory() -> Result<Self> {
        Self::new_in(Path::new("/dev/shm")).or_else(|_| Self::new())
    }

    /// Creates a folder in `parent`, after removing any abandoned ones there.
    pub fn new_in(parent: &Path) -> Result<Self> {
        remove_abandoned_folders(parent);
        Self::create_locked(parent).with_context(|| format!("Can't write to {}.", parent.display()))
    }

    fn create_locked(parent: &Path) -> io::Result<Self> {
        let folder = platform::private_folder_builder().prefix(FOLDER_PREFIX).tempdir_in(parent)?;

        // Lock the file before giving it its real name. If another process found it unlocked, that
        // process would remove the folder.
        let temporary_path = folder.path().join("unfinished");
        let lock = File::create(&temporary_path)?;
        lock.lock()?;
        fs::rename(temporary_path, folder.path().join(LOCK_FILE))?;
        Ok(Self { folder, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }
}

/// Removes the scratch folders that no process has locked. With etcd, they can take up hundreds of
/// megabytes.
fn remove_abandoned_folders(parent: &Path) {
    let Ok(entries) = fs::read_dir(parent) else { return };
    for entry in entries.flatten() {
        if !entry.file_name().to_string_lossy().starts_with(FOLDER_PREFIX) {
            continue;
        }

        let lock_file = File::open(entry.path().join(LOCK_FILE));
        let is_abandoned = lock_file.is_ok_and(|file| file.try_lock().is_ok());
        if is_abandoned {
            // This fails for other users' folders, which we leave alone.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
