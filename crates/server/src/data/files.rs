//! File operations for the data folder that are safe against crashes and power failures.
//!
//! To replace a file atomically, we write a temporary file, sync it, rename it over the old one,
//! and then sync the folder. Without the first sync, the rename could reach the disk before the
//! contents do. Without the second, a power failure could bring the old file back.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::error::is_out_of_room;
#[cfg(test)]
pub(super) use super::faults::intercept;
use super::{CLASS, DataError, JOURNAL, permissions};

/// A large file is synced whenever this much has been written to it. The sync for a client's
/// request may have to wait for the disk to finish ours, so each one has to be short.
const MAX_UNSYNCED_BYTES: usize = 1 << 20;

/// A kind of file operation that tests can make fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    Read,
    Stat,
    Link,
    Open,
    /// A write of this many bytes.
    Write(usize),
    /// A write in place, which needs no free space.
    Overwrite,
    Truncate,
    Sync,
    Rename,
    Remove,
    OpenFolder,
    SyncFolder,
}

/// A hook that's called before each file operation. It does nothing here, but tests replace it with
/// a version that can inject failures.
#[cfg(not(test))]
pub(super) fn intercept(_: Operation, _: &Path) -> io::Result<()> {
    Ok(())
}

/// Reads a whole file. Returns `None` if it doesn't exist.
pub(super) fn read(path: &Path) -> Result<Option<Vec<u8>>, DataError> {
    match intercept(Operation::Read, path).and_then(|()| fs::read(path)) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            // Report a dangling link as an error, so that it isn't mistaken for an empty store.
            follow_link(path)?;
            Ok(None)
        }
        Err(error) => Err(DataError::Unreadable(path.to_path_buf(), error)),
    }
}

/// Returns the file that a symbolic link points to, or `path` itself if it isn't a link. Use this
/// before replacing a file, since a rename would otherwise overwrite the link.
pub(super) fn follow_link(path: &Path) -> Result<PathBuf, DataError> {
    if !path.is_symlink() {
        return Ok(path.to_path_buf());
    }

    match fs::canonicalize(path) {
        Ok(target) if target.is_file() => Ok(target),
        Ok(_) => {
            let error = io::Error::other("it isn't a regular file");
            Err(DataError::Unwritable(path.to_path_buf(), error))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Err(DataError::DanglingLink(path.to_path_buf()))
        }
        Err(error) => Err(DataError::Unreadable(path.to_path_buf(), error)),
    }
}

/// The metadata that reveals whether a file has been modified or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FileStamp {
    /// The device and inode numbers, which are only available on Unix.
    pub(super) identity: Option<(u64, u64)>,
    pub(super) length: u64,
    modified: Option<SystemTime>,
}

impl FileStamp {
    /// Returns the stamp of the file that's currently at `path`, or `None` if there isn't one.
    pub(super) fn at(path: &Path) -> io::Result<Option<Self>> {
        match intercept(Operation::Stat, path).and_then(|()| fs::metadata(path)) {
            Ok(metadata) => Ok(Some(metadata.into())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Whether both stamps describe the same file at the same length. This ignores the modification
    /// time, which some file systems only update a while after a write.
    pub(super) fn matches(self, other: Self) -> bool {
        self.identity == other.identity && self.length == other.length
    }
}

impl From<Metadata> for FileStamp {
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

/// A file that's open for writing.
pub(super) struct OpenFile {
    path: PathBuf,
    file: File,
}

impl OpenFile {
    /// Creates a file in place of any existing one. On Unix, it's only accessible to its owner,
    /// because it may contain the teacher's secret token.
    fn create(path: &Path) -> io::Result<Self> {
        // Never reuse a leftover file. It could belong to another user, or be a link to a file that
        // we must not change. If it can't be removed, creating the new one fails.
        let _ = fs::remove_file(path);

        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        Self::open(path, options.create_new(true))
    }

    /// Opens an existing file so that writes go to its end.
    pub(super) fn for_appending(path: &Path) -> io::Result<Self> {
        // Append mode is safer: if someone shortens the file, a write at the old offset would leave
        // a hole and hide the change. But Windows can't truncate a file that's in append mode, so
        // there we rely on the seek.
        let use_append_mode = cfg!(unix);
        let mut opened = Self::open(path, OpenOptions::new().append(use_append_mode))?;
        opened.file.seek(SeekFrom::End(0))?;
        Ok(opened)
    }

    /// Opens an existing file for [`Self::overwrite`].
    pub(super) fn for_overwriting(path: &Path) -> io::Result<Self> {
        Self::open(path, &mut OpenOptions::new())
    }

    fn open(path: &Path, options: &mut OpenOptions) -> io::Result<Self> {
        intercept(Operation::Open, path)?;
        let file = options.write(true).open(path)?;
        Ok(Self { path: path.to_path_buf(), file })
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        intercept(Operation::Write(bytes.len()), &self.path)?;
        self.file.write_all(bytes)
    }

    /// Writes over the beginning of the file.
    pub(super) fn overwrite(&mut self, bytes: &[u8]) -> io::Result<()> {
        intercept(Operation::Overwrite, &self.path)?;
        self.file.rewind()?;
        self.file.write_all(bytes)
    }

    /// Returns the stamp of the open file, even if another file has since taken over its path.
    pub(super) fn stamp(&self) -> io::Result<FileStamp> {
        intercept(Operation::Stat, &self.path)?;
        Ok(self.file.metadata()?.into())
    }

    /// Blocks until the file's contents and length are on disk.
    pub(super) fn sync(&self) -> io::Result<()> {
        intercept(Operation::Sync, &self.path)?;
        sync(&self.file, File::sync_data)
    }

    /// Shortens the file and syncs it. This works even when the disk is full.
    pub(super) fn truncate(&self, length: usize) -> io::Result<()> {
        intercept(Operation::Truncate, &self.path)?;
        self.file.set_len(length as u64)?;
        self.sync()
    }
}

/// A temporary file that will atomically replace `target`. It's deleted if it's dropped before
/// being renamed.
pub(super) struct Replacement {
    pub(super) target: PathBuf,
    temporary: OpenFile,
    written_bytes: usize,
    synced_bytes: usize,
}

impl Replacement {
    pub(super) fn create(target: &Path) -> io::Result<Self> {
        let temporary = OpenFile::create(&temporary_path(target))?;
        permissions::inherit(&temporary.file, target);
        Ok(Self { target: target.to_path_buf(), temporary, written_bytes: 0, synced_bytes: 0 })
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        // Sync as we go, because one large sync at the end could hold up clients' requests.
        if self.written_bytes - self.synced_bytes >= MAX_UNSYNCED_BYTES {
            self.sync()?;
        }

        self.written_bytes += bytes.len();
        self.temporary.write(bytes)
    }

    /// Blocks until the temporary file is on disk. Since it's new, that includes all its metadata.
    pub(super) fn sync(&mut self) -> io::Result<()> {
        intercept(Operation::Sync, &self.temporary.path)?;
        self.synced_bytes = self.written_bytes;
        sync(&self.temporary.file, File::sync_all)
    }

    /// Renames the temporary file over the target and returns its stamp. Call [`Self::sync`] first,
    /// and [`sync_parent`] afterward to make the rename durable.
    pub(super) fn rename(self) -> io::Result<FileStamp> {
        // A rename goes by path, so make sure that no one has swapped or resized our file.
        let stamp = self.temporary.stamp()?;
        let is_intact = FileStamp::at(&self.temporary.path)?.is_some_and(|at_path| {
            at_path.matches(stamp) && at_path.length == self.written_bytes as u64
        });
        if !is_intact {
            return Err(folder_changed_error());
        }

        // Freeing a large file's blocks takes tens of milliseconds, and happens when its last
        // handle is closed. Holding the old file open lets us move that work to another thread.
        intercept(Operation::Rename, &self.target)?;
        let is_large = self.written_bytes > MAX_UNSYNCED_BYTES;
        let old_file = if cfg!(unix) && is_large { File::open(&self.target).ok() } else { None };
        fs::rename(&self.temporary.path, &self.target)?;

        if let Some(old_file) = old_file {
            // If the thread can't be started, the file is simply closed here.
            let _ = std::thread::Builder::new().spawn(move || drop(old_file));
        }
        Ok(stamp)
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // After a rename, there's nothing left to remove. Other errors are harmless too, because
        // the next replacement overwrites a leftover file.
        let _ = remove(&self.temporary.path);
    }
}

fn remove(path: &Path) -> io::Result<()> {
    intercept(Operation::Remove, path)?;
    fs::remove_file(path)
}

/// The path of the temporary file that's used to replace `target`. It's in the same folder, because
/// a rename only works within one file system.
fn temporary_path(target: &Path) -> PathBuf {
    if target.ends_with(JOURNAL) || target.ends_with(CLASS) {
        target.with_extension("new")
    } else {
        // A link's target can have any name, so replacing its extension could clobber a neighbor.
        target.with_added_extension("new")
    }
}

/// The error for a file that was modified, replaced, or removed while we were using it.
pub(super) fn folder_changed_error() -> io::Error {
    io::Error::other("another program has changed the folder")
}

/// Keeps a journal that's about to be replaced as `found-N.journal`, and returns that path.
pub(super) fn back_up_journal(path: &Path) -> io::Result<PathBuf> {
    let folder = path.parent().unwrap_or(path);
    let backup_path = unused_path(folder, "found", "journal");

    // Prefer a hard link, because a crash right after a rename would leave no journal at all.
    intercept(Operation::Link, path)?;
    if fs::hard_link(path, &backup_path).is_err() {
        fs::rename(path, &backup_path)?;
    }
    Ok(backup_path)
}

/// Returns the first path of the form `FOLDER/STEM-N.EXTENSION` that doesn't exist yet.
pub(super) fn unused_path(folder: &Path, stem: &str, extension: &str) -> PathBuf {
    let mut candidates = (1..).map(|number| folder.join(format!("{stem}-{number}.{extension}")));
    // Unlike `exists`, `symlink_metadata` also notices a dangling link.
    candidates.find(|path| path.symlink_metadata().is_err()).unwrap_or_default()
}

/// Creates or replaces a file, and blocks until it's on disk. A crash leaves either the old
/// contents or the new ones, never a mixture.
pub(super) fn write_atomically(path: &Path, bytes: &[u8]) -> Result<(), DataError> {
    let try_write = || {
        let mut replacement = Replacement::create(path)?;
        replacement.write(bytes)?;
        replacement.sync()?;
        replacement.rename()?;
        sync_parent(path)
    };
    try_write().map_err(|error| DataError::from_write(path, bytes.len(), error))
}

/// Checks that we can create the temporary file that's needed to replace `path`, so that a problem
/// such as missing permissions is reported at startup instead of at the first write.
pub(super) fn check_replaceable(path: &Path) -> io::Result<()> {
    let probe_path = temporary_path(path);
    let create_and_remove = || {
        drop(OpenFile::create(&probe_path)?);
        remove(&probe_path)
    };

    match create_and_remove() {
        // A full disk shouldn't keep the server from starting, since it can still serve reads.
        Err(error) if is_out_of_room(&error) => Ok(()),
        result => result,
    }
}

/// Creates a folder and any missing parents, and blocks until all of them are on disk.
pub(super) fn create_folder(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let new_parents: Vec<_> =
        path.ancestors().skip(1).take_while(|parent| !parent.exists()).collect();
    fs::create_dir_all(&path)?;

    // Do this even for an existing folder, because whoever created it may not have.
    sync_parent(&path)?;
    new_parents.into_iter().try_for_each(sync_parent)
}

/// Syncs the folder that contains `path`. Until that's done, a power failure can undo creating or
/// renaming the file, even if its contents have been synced.
pub(super) fn sync_parent(path: &Path) -> io::Result<()> {
    // The parent of a bare name such as `data` would be an empty path, which can't be opened.
    let path = std::path::absolute(path)?;
    let Some(folder) = path.parent() else { return Ok(()) };
    sync_folder(folder)
}

/// Syncs a file with `std_sync`, which is either [`File::sync_all`] or [`File::sync_data`].
///
/// On macOS, both of those use `F_FULLFSYNC`. A network share may not support it, in which case a
/// plain `fsync` is the best we can do.
#[cfg(unix)]
fn sync(file: &File, std_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    use rustix::io::Errno;

    let Err(error) = std_sync(file) else { return Ok(()) };
    match Errno::from_io_error(&error) {
        Some(Errno::NOTSUP | Errno::NOTTY | Errno::INVAL) => Ok(rustix::fs::fsync(file)?),
        // Never retry a real failure. The kernel may have discarded the data, and a second sync
        // would then report success.
        _ => Err(error),
    }
}

/// Syncs a file with `std_sync`. Unlike macOS, Windows needs no fallback.
#[cfg(windows)]
fn sync(file: &File, std_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    std_sync(file)
}

/// Makes a folder's list of files durable. Like PostgreSQL, this ignores the errors that mean the
/// folder can't be synced at all.
#[cfg(unix)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    let handle = match intercept(Operation::OpenFolder, folder).and_then(|()| File::open(folder)) {
        // We may be allowed to use a folder without being allowed to list it.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(()),
        result => result?,
    };

    match intercept(Operation::SyncFolder, folder).and_then(|()| sync(&handle, File::sync_all)) {
        // Some file systems don't support syncing folders.
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        result => result,
    }
}

/// Makes a folder's list of files durable, ignoring the errors that mean the folder can't be synced
/// at all.
#[cfg(windows)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    use std::os::windows::fs::OpenOptionsExt;
    const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
    const ERROR_INVALID_FUNCTION: i32 = 1;
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_NOT_SUPPORTED: i32 = 50;

    intercept(Operation::OpenFolder, folder)?;
    intercept(Operation::SyncFolder, folder)?;

    // `CreateFile` needs this flag to open a folder, and `FlushFileBuffers` needs write access.
    let handle =
        OpenOptions::new().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder);

    handle.and_then(|handle| handle.sync_all()).or_else(|error| match error.raw_os_error() {
        // A network share may not support flushing folders. Access can be denied because users may
        // create a folder in `C:\` without having write access to `C:\` itself.
        Some(ERROR_INVALID_FUNCTION | ERROR_ACCESS_DENIED | ERROR_NOT_SUPPORTED) => Ok(()),
        _ => Err(error),
    })
}

#[cfg(all(test, unix))]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn sync_falls_back_to_fsync_only_if_a_full_sync_is_unsupported() {
        let file = tempfile::tempfile().unwrap();
        assert!(sync(&file, |_| Err(Errno::NOTSUP.into())).is_ok());
        assert!(sync(&file, |_| Err(Errno::IO.into())).is_err());
    }
}
