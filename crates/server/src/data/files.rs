//! Reads and writes the files of a data folder, so that a crash leaves each of them whole.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::error::is_full;
#[cfg(test)]
pub(super) use super::faults::intercept;
use super::{CLASS, DataError, JOURNAL};

/// A large file is synced in parts, since the sync of a request may have to wait for one.
const MAX_UNSYNCED_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    Read,
    Stat,
    Link,
    Open,
    Write(usize),
    Truncate,
    Sync,
    Rename,
    Remove,
    OpenFolder,
    SyncFolder,
}

/// Precedes every file operation, so that tests can make it fail.
#[cfg(not(test))]
pub(super) fn intercept(_: Operation, _: &Path) -> io::Result<()> {
    Ok(())
}

/// `None` if there is no such file.
pub(super) fn read(file: &Path) -> Result<Option<Vec<u8>>, DataError> {
    match intercept(Operation::Read, file).and_then(|()| fs::read(file)) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => resolve(file).map(|_| None),
        Err(error) => Err(DataError::Unreadable(file.to_path_buf(), error)),
    }
}

/// Follows a symbolic link, so that its target can be replaced instead of the link itself.
pub(super) fn resolve(file: &Path) -> Result<PathBuf, DataError> {
    if !file.is_symlink() {
        return Ok(file.to_path_buf());
    }
    match fs::canonicalize(file) {
        Ok(target) if target.is_file() => Ok(target),
        Ok(_) => Err(DataError::unwritable(file)(io::Error::other("it isn't a regular file"))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Err(DataError::DanglingLink(file.to_path_buf()))
        }
        Err(error) => Err(DataError::Unreadable(file.to_path_buf(), error)),
    }
}

/// The metadata that changes when a file is modified or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stamp {
    /// The device and the inode, which are known only on Unix.
    pub(super) identity: Option<(u64, u64)>,
    pub(super) length: u64,
    modified: Option<SystemTime>,
}

impl Stamp {
    /// `None` if there is no such file.
    pub(super) fn at(path: &Path) -> io::Result<Option<Self>> {
        match intercept(Operation::Stat, path).and_then(|()| fs::metadata(path)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            result => Ok(Some(result?.into())),
        }
    }

    /// Ignores the time, which some file systems update only after a delay.
    pub(super) fn is_like(self, other: Self) -> bool {
        (self.identity, self.length) == (other.identity, other.length)
    }
}

impl From<Metadata> for Stamp {
    fn from(metadata: Metadata) -> Self {
        #[cfg(unix)]
        let identity = {
            use std::os::unix::fs::MetadataExt;
            Some((metadata.dev(), metadata.ino()))
        };
        #[cfg(not(unix))]
        let identity = None;
        Self { identity, length: metadata.len(), modified: metadata.modified().ok() }
    }
}

/// A file that is open for writing.
pub(super) struct OpenFile {
    path: PathBuf,
    file: File,
}

impl OpenFile {
    /// Only the owner can read the new file, since it may hold the token of a class.
    fn create(path: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        Self::open(path, options.create(true).truncate(true))
    }

    /// Opens an existing file at its end.
    pub(super) fn at_end(path: &Path) -> io::Result<Self> {
        // If somebody shortens the file, a write at a fixed offset would hide that by leaving a
        // hole. But Windows can't truncate a file that was opened for appending.
        let mut open = Self::open(path, OpenOptions::new().append(cfg!(unix)))?;
        io::Seek::seek(&mut open.file, io::SeekFrom::End(0))?;
        Ok(open)
    }

    fn open(path: &Path, options: &mut OpenOptions) -> io::Result<Self> {
        intercept(Operation::Open, path)?;
        Ok(Self { path: path.to_path_buf(), file: options.write(true).open(path)? })
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        intercept(Operation::Write(bytes.len()), &self.path)?;
        self.file.write_all(bytes)
    }

    pub(super) fn stamp(&self) -> io::Result<Stamp> {
        intercept(Operation::Stat, &self.path)?;
        Ok(self.file.metadata()?.into())
    }

    /// Syncs the file's content and length.
    pub(super) fn sync(&self) -> io::Result<()> {
        intercept(Operation::Sync, &self.path)?;
        sync(&self.file, File::sync_data)
    }

    /// Shortens the file and syncs it, which works on a full disk too.
    pub(super) fn truncate(&self, length: usize) -> io::Result<()> {
        intercept(Operation::Truncate, &self.path)?;
        self.file.set_len(length as u64)?;
        self.sync()
    }
}

/// A file that will replace another one atomically.
pub(super) struct Replacement {
    pub(super) target: PathBuf,
    file: OpenFile,
    length: usize,
    synced_length: usize,
}

impl Replacement {
    pub(super) fn create(target: &Path) -> io::Result<Self> {
        let file = OpenFile::create(&temporary(target))?;
        Ok(Self { target: target.to_path_buf(), file, length: 0, synced_length: 0 })
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.length - self.synced_length >= MAX_UNSYNCED_BYTES {
            self.sync()?;
        }
        self.length += bytes.len();
        self.file.write(bytes)
    }

    pub(super) fn sync(&mut self) -> io::Result<()> {
        intercept(Operation::Sync, &self.file.path)?;
        self.synced_length = self.length;
        sync(&self.file.file, File::sync_all)
    }

    /// Gives the synced file the target's name, which isn't durable until [`sync_name`] succeeds.
    pub(super) fn rename(self) -> io::Result<Stamp> {
        let stamp = self.file.stamp()?;
        let is_intact = |named: Stamp| named.is_like(stamp) && named.length == self.length as u64;
        if !Stamp::at(&self.file.path)?.is_some_and(is_intact) {
            return Err(changed());
        }
        intercept(Operation::Rename, &self.target)?;
        // Freeing a large file's blocks takes tens of milliseconds, and happens at its last close.
        let old =
            (cfg!(unix) && self.length > MAX_UNSYNCED_BYTES).then(|| File::open(&self.target));
        fs::rename(&self.file.path, &self.target)?;
        if let Some(Ok(old)) = old {
            // If no thread can be started, the file is closed here.
            let _ = std::thread::Builder::new().spawn(move || drop(old));
        }
        Ok(stamp)
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // A renamed file is already gone. If another one stays, the next attempt overwrites it.
        let _ = remove(&self.file.path);
    }
}

fn remove(file: &Path) -> io::Result<()> {
    intercept(Operation::Remove, file)?;
    fs::remove_file(file)
}

fn temporary(file: &Path) -> PathBuf {
    if file.ends_with(JOURNAL) || file.ends_with(CLASS) {
        file.with_extension("new")
    } else {
        // The target of a link can have any name, and its neighbors may differ only in the extension.
        with_suffix(file, ".new")
    }
}

pub(super) fn with_suffix(file: &Path, suffix: &str) -> PathBuf {
    let mut path = file.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}

pub(super) fn changed() -> io::Error {
    io::Error::other("another program has changed the folder")
}

/// Gives a file that is about to be replaced a second name, and returns that name.
pub(super) fn preserve(file: &Path) -> io::Result<PathBuf> {
    let name = unused_name(file.parent().unwrap_or(file), "found", "journal");
    intercept(Operation::Link, file)?;
    // A rename is the last resort, because a crash right after it leaves no journal.
    fs::hard_link(file, &name).or_else(|_| fs::rename(file, &name))?;
    Ok(name)
}

/// The first name of the form `STEM-N.EXTENSION` that isn't taken yet.
pub(super) fn unused_name(folder: &Path, stem: &str, extension: &str) -> PathBuf {
    let mut names = (1..).map(|number| folder.join(format!("{stem}-{number}.{extension}")));
    names.find(|file| file.symlink_metadata().is_err()).unwrap_or_default()
}

/// Replaces a file atomically, and syncs it.
pub(super) fn replace(file: &Path, bytes: &[u8]) -> Result<(), DataError> {
    let write = || {
        let mut new = Replacement::create(file)?;
        new.write(bytes)?;
        new.sync()?;
        new.rename()?;
        sync_name(file)
    };
    write().map_err(|error| DataError::of_write(file, bytes.len(), error))
}

/// Finds out at startup, rather than at the first write, whether a file can be replaced. A full
/// disk passes, because it can still serve reads.
pub(super) fn check_replaceable(file: &Path) -> io::Result<()> {
    let probe = temporary(file);
    match OpenFile::create(&probe).map(drop).and_then(|()| remove(&probe)) {
        Err(error) if is_full(&error) => Ok(()),
        result => result,
    }
}

/// Syncs the folder that contains `path`, so that a new name survives a power failure.
pub(super) fn sync_name(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let Some(folder) = path.parent() else { return Ok(()) };
    sync_folder(folder)
}

/// On macOS, both syncs of the standard library are `F_FULLFSYNC`, which a network share may
/// refuse. Then `fsync` is the most that it offers. No other failure is retried: the data may be
/// gone.
#[cfg(unix)]
fn sync(file: &File, full_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    use rustix::io::Errno;
    full_sync(file).or_else(|error| match Errno::from_io_error(&error) {
        Some(Errno::NOTSUP | Errno::NOTTY | Errno::INVAL) => Ok(rustix::fs::fsync(file)?),
        _ => Err(error),
    })
}

#[cfg(windows)]
fn sync(file: &File, full_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    full_sync(file)
}

/// Like PostgreSQL, this tolerates a folder that can't be listed, and a file system that can't sync
/// folders.
#[cfg(unix)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    let file = match intercept(Operation::OpenFolder, folder).and_then(|()| File::open(folder)) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(()),
        result => result?,
    };
    match intercept(Operation::SyncFolder, folder).and_then(|()| sync(&file, File::sync_all)) {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        result => result,
    }
}

/// `CreateFile` opens a folder only with this flag, and `FlushFileBuffers` needs the right to
/// write.
#[cfg(windows)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    use std::os::windows::fs::OpenOptionsExt;
    const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
    const ERROR_INVALID_FUNCTION: i32 = 1;
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_NOT_SUPPORTED: i32 = 50;
    intercept(Operation::OpenFolder, folder)?;
    intercept(Operation::SyncFolder, folder)?;
    let folder =
        OpenOptions::new().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder);
    folder.and_then(|folder| folder.sync_all()).or_else(|error| match error.raw_os_error() {
        // A share may not flush folders, and users can create a folder in `C:\` without that right.
        Some(ERROR_INVALID_FUNCTION | ERROR_ACCESS_DENIED | ERROR_NOT_SUPPORTED) => Ok(()),
        _ => Err(error),
    })
}

#[cfg(all(test, unix))]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn a_full_sync_that_is_not_supported_becomes_a_plain_one_and_a_failed_one_does_not() {
        let file = tempfile::tempfile().unwrap();
        assert!(sync(&file, |_| Err(Errno::NOTSUP.into())).is_ok());
        assert!(sync(&file, |_| Err(Errno::IO.into())).is_err());
    }
}
