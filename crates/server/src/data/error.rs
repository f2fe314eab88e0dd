//! The reasons why a data folder can't be used.

use std::io;
use std::path::{Path, PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum DataError {
    #[error("Another Kvorum server is using {0}. Stop it, or choose another folder.")]
    InUse(PathBuf),
    /// Another server may have written to the journal while this one had lost its lock.
    #[error(
        "The lock in {0} was removed and the journal has changed, so this server's data may be out \
         of date. Restart the server."
    )]
    Superseded(PathBuf),
    #[error(
        "{0} is a symbolic link to a file that doesn't exist. Restore that file, or remove the link."
    )]
    DanglingLink(PathBuf),
    #[error(
        "{0} was written by a newer version of Kvorum. Use that version, or choose another folder."
    )]
    Newer(PathBuf),
    /// `line` is counted from 1, and `bytes` from the start of that line.
    #[error(
        "{file} is damaged at line {line}, {bytes} bytes before its end. The file wasn't changed. \
         Restore it from a backup, or use another folder.{advice}",
        advice = salvage_advice(.file)
    )]
    Damaged { file: PathBuf, line: usize, bytes: usize },
    #[error(
        "{0} is missing, although this store has saved data there. Put the file back, or restore a \
         backup. To start over with an empty store, delete {last_sync}.",
        last_sync = last_sync_beside(.0)
    )]
    Missing(PathBuf),
    #[error(
        "{0} ends before the last acknowledged write, so it's either damaged or an older copy. The \
         file wasn't changed. Restore a backup, or delete {last_sync} to use the journal as it is \
         and give up the later writes.{advice}",
        last_sync = last_sync_beside(.0),
        advice = salvage_advice(.0)
    )]
    Incomplete(PathBuf),
    /// The journal may have lost its end, because the file that would reveal that is damaged.
    #[error(
        "{problem} Restore a backup, or delete {last_sync} to use the journal as it is.{advice}",
        problem = describe_damaged_last_sync(.0),
        last_sync = last_sync_beside(.0),
        advice = salvage_advice(.0)
    )]
    DamagedLastSync(PathBuf),
    /// The journal is intact, but its run can't be opened. The string says why.
    #[error(
        "The cluster in {0} can't be reopened: {1}. The file wasn't changed.{advice}",
        advice = salvage_advice(.0)
    )]
    Rejected(PathBuf, String),
    #[error(
        "Replaying {0} produced a cluster that differs from the stored one. The file wasn't \
         changed. Use the version of Kvorum that wrote it.{advice}",
        advice = salvage_advice(.0)
    )]
    Differs(PathBuf),
    #[error("{0} can't be read: {1}.")]
    Unreadable(PathBuf, io::Error),
    #[error("{}", describe_unwritable(.0, .1))]
    Unwritable(PathBuf, io::Error),
    /// The number is roughly how many bytes the write needs.
    #[error(
        "{0} can't be written because the disk is full. It needs about {kilobytes} kB of free space.",
        kilobytes = .1.div_ceil(1_000)
    )]
    Full(PathBuf, usize),
}

fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Whether a write failed only for lack of room, so that a smaller one may still succeed.
pub(super) fn is_out_of_room(error: &io::Error) -> bool {
    is_disk_full(error) || error.kind() == io::ErrorKind::FileTooLarge
}

impl DataError {
    /// Returns a function for `map_err` that turns an I/O error into [`Self::Unwritable`].
    pub(super) fn unwritable(path: &Path) -> impl FnOnce(io::Error) -> Self {
        |error| Self::Unwritable(path.to_path_buf(), error)
    }

    /// Converts the error from a failed write of `bytes` bytes. If the disk is full, the result
    /// tells the user how much space to free.
    pub(super) fn from_write(path: &Path, bytes: usize, error: io::Error) -> Self {
        if is_disk_full(&error) {
            Self::Full(path.to_path_buf(), bytes)
        } else {
            Self::Unwritable(path.to_path_buf(), error)
        }
    }
}

fn describe_unwritable(path: &Path, error: &io::Error) -> String {
    let path = path.display();
    if is_disk_full(error) {
        format!("{path} can't be written, because the disk is full.")
    } else if error.kind() == io::ErrorKind::FileTooLarge {
        format!(
            "{path} can't be written, because it has reached the limit on a file's size. Raise the \
             limit that `ulimit -f` shows, and start Kvorum again."
        )
    } else {
        format!("{path} can't be written: {error}.")
    }
}

pub(super) fn describe_damaged_last_sync(journal: &Path) -> String {
    format!(
        "{} is damaged, so Kvorum can't tell whether {} has every acknowledged write.",
        last_sync_beside(journal),
        journal.display()
    )
}

fn last_sync_beside(journal: &Path) -> String {
    journal.with_file_name(super::LAST_SYNC).display().to_string()
}

/// A sentence to append to an error message. It's empty for files other than the journal, because
/// they can't be salvaged.
fn salvage_advice(file: &Path) -> String {
    if !file.ends_with(super::JOURNAL) {
        return String::new();
    }
    format!(" Run `kvorum dump --salvage {}` to print the intact keys.", file.display())
}
