//! Temporary folders for the data of clusters that nobody needs afterwards.

use std::env;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};

use crate::platform;

/// How the names of such folders begin.
const NAME: &str = "kvorum-cluster-";

/// The file in them that is locked while they are used.
const LOCK: &str = "lock";

/// A folder that is removed when this is dropped. If the program is interrupted, the next one removes it.
#[derive(Debug)]
pub struct Scratch {
    folder: PathBuf,
    _lock: File,
}

impl Scratch {
    /// # Errors
    /// That the system's folder for temporary files can't be written.
    pub fn new() -> Result<Self> {
        Self::below(&env::temp_dir())
    }

    /// The same in memory, where the system has a folder for that: `fsync` takes no time there.
    pub(crate) fn in_memory() -> Result<Self> {
        Self::below(Path::new("/dev/shm")).or_else(|_| Self::new())
    }

    /// The same in this folder.
    pub fn below(parent: &Path) -> Result<Self> {
        forget_interrupted(parent);
        let number = getrandom::u64().map_err(|why| anyhow!("{why}"))?;
        let folder = parent.join(format!("{NAME}{number:016x}"));
        let hold = || {
            platform::create_private_folder(&folder)?;
            // Others must never find the file unlocked.
            let unfinished = folder.join("unfinished");
            let lock = File::create(&unfinished)?;
            lock.lock()?;
            fs::rename(unfinished, folder.join(LOCK)).map(|()| lock)
        };
        let lock = hold().with_context(|| format!("{} can't be written.", folder.display()))?;
        Ok(Self { folder, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        &self.folder
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Otherwise the next program removes it.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Removes what interrupted programs have left: with etcd, hundreds of megabytes.
fn forget_interrupted(parent: &Path) {
    let entries = fs::read_dir(parent).into_iter().flatten().filter_map(Result::ok);
    for entry in entries.filter(|it| it.file_name().to_string_lossy().starts_with(NAME)) {
        let lock = File::open(entry.path().join(LOCK));
        if lock.is_ok_and(|lock| lock.try_lock().is_ok()) {
            // Another user's stay.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
