//! Reads and writes the files of a data folder, so that a crash leaves each of them whole.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::DataError;

/// A large file is synced in parts, since the sync of a request may have to wait for one.
const MAX_UNSYNCED_BYTES: usize = 1 << 20;

/// `None` if there is no such file.
pub(super) fn read(file: &Path) -> Result<Option<Vec<u8>>, DataError> {
    match fs::read(file) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(DataError::Unreadable(file.to_path_buf(), error)),
    }
}

/// A file that will replace another one atomically. Only its owner can read it, since it may hold
/// the token of a class.
pub(super) struct Replacement {
    target: PathBuf,
    file: File,
    unsynced_bytes: usize,
}

impl Replacement {
    pub(super) fn create(target: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.write(true).create(true).truncate(true).open(temporary(target))?;
        Ok(Self { target: target.to_path_buf(), file, unsynced_bytes: 0 })
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.unsynced_bytes >= MAX_UNSYNCED_BYTES {
            sync(&self.file, File::sync_data)?;
            self.unsynced_bytes = 0;
        }
        self.unsynced_bytes += bytes.len();
        self.file.write_all(bytes)
    }

    /// Adds the last bytes, syncs the file, and gives it its name.
    pub(super) fn finish(mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        sync(&self.file, File::sync_all)?;
        fs::rename(temporary(&self.target), &self.target)?;
        sync_name(&self.target)
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // A finished file is gone. If another one stays, the next attempt overwrites it.
        let _ = fs::remove_file(temporary(&self.target));
    }
}

pub(super) fn temporary(file: &Path) -> PathBuf {
    file.with_extension("new")
}

/// The first name of the form `STEM-N.EXTENSION` that isn't taken yet.
pub(super) fn unused_name(folder: &Path, stem: &str, extension: &str) -> PathBuf {
    let mut names = (1..).map(|number| folder.join(format!("{stem}-{number}.{extension}")));
    names.find(|file| file.symlink_metadata().is_err()).unwrap_or_default()
}

/// Replaces a file atomically, and syncs it.
pub(super) fn replace(file: &Path, bytes: &[u8]) -> Result<(), DataError> {
    Replacement::create(file).and_then(|new| new.finish(bytes)).map_err(DataError::unwritable(file))
}

/// Appends to a file, and syncs it. After a failure, the file has its former length.
pub(super) fn append(file: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).open(file)?;
    let length = io::Seek::seek(&mut file, io::SeekFrom::End(0))?;
    let written = file.write_all(bytes).and_then(|()| sync(&file, File::sync_data));
    // If this fails too, the next start finds a cut record, and drops it.
    if written.is_err() {
        let _ = file.set_len(length);
    }
    written
}

/// Shortens a file, which works on a full disk too.
pub(super) fn truncate(file: &Path, length: usize) -> Result<(), DataError> {
    let write = || {
        let file = OpenOptions::new().write(true).open(file)?;
        file.set_len(length as u64)?;
        sync(&file, File::sync_all)
    };
    write().map_err(DataError::unwritable(file))
}

/// Syncs the folder that contains `path`, so that a new name survives a power failure.
pub(super) fn sync_name(path: &Path) -> io::Result<()> {
    std::path::absolute(path)?.parent().map_or(Ok(()), sync_folder)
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

#[cfg(unix)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    sync(&File::open(folder)?, File::sync_all)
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
