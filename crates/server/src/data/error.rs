//! The reasons why a data folder can't be used.

use std::path::{Path, PathBuf};
use std::{fmt, io};

#[derive(Debug)]
pub enum DataError {
    /// Another server has locked the folder.
    InUse(PathBuf),
    /// This server lost its lock, and the journal changed in the meantime. Another server may have
    /// written to it.
    Superseded(PathBuf),
    /// The file is a symbolic link whose target doesn't exist.
    DanglingLink(PathBuf),
    /// The file was written by a newer version of Kvorum.
    Newer(PathBuf),
    /// The file is damaged at `line` (counted from 1), which starts `bytes` bytes before its end.
    Damaged {
        file: PathBuf,
        line: usize,
        bytes: usize,
    },
    /// The journal doesn't exist, although the folder has had one.
    Missing(PathBuf),
    /// The journal ends before the last record that was synced.
    Incomplete(PathBuf),
    /// The journal may have lost its end, because the file that would reveal that is damaged.
    DamagedLastSync(PathBuf),
    /// The journal is intact, but its run can't be opened. The string says why.
    Rejected(PathBuf, String),
    /// The journal is intact, but replaying it doesn't reproduce the state that was recorded.
    Differs(PathBuf),
    Unreadable(PathBuf, io::Error),
    Unwritable(PathBuf, io::Error),
    /// The disk is full. The number is roughly how many bytes the write needs.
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

impl fmt::Display for DataError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InUse(folder) => write!(
                f,
                "Another Kvorum server is using {}. Stop it, or choose another folder.",
                folder.display()
            ),
            Self::Superseded(folder) => write!(
                f,
                "The lock in {} was removed and the journal has changed, so this server's data may \
                 be out of date. Restart the server.",
                folder.display()
            ),
            Self::DanglingLink(file) => write!(
                f,
                "{} is a symbolic link to a file that doesn't exist. Restore that file, or remove \
                 the link.",
                file.display()
            ),
            Self::Newer(file) => write!(
                f,
                "{} was written by a newer version of Kvorum. Use that version, or choose another \
                 folder.",
                file.display()
            ),
            Self::Damaged { file, line, bytes } => write!(
                f,
                "{} is damaged at line {line}, {bytes} bytes before its end. The file wasn't \
                 changed. Restore it from a backup, or use another folder.{}",
                file.display(),
                salvage_advice(file)
            ),
            Self::Missing(file) => f.write_str(&describe_missing(file)),
            Self::Incomplete(file) => f.write_str(&describe_incomplete(file)),
            Self::DamagedLastSync(file) => f.write_str(&explain_damaged_last_sync(file)),
            Self::Rejected(file, reason) => write!(
                f,
                "The cluster in {} can't be reopened: {reason}. The file wasn't changed.{}",
                file.display(),
                salvage_advice(file)
            ),
            Self::Differs(file) => write!(
                f,
                "Replaying {} produced a cluster that differs from the stored one. The file \
                 wasn't changed. Use the version of Kvorum that wrote it.{}",
                file.display(),
                salvage_advice(file)
            ),
            Self::Unreadable(file, error) => {
                write!(f, "{} can't be read: {error}.", file.display())
            }
            Self::Full(path, bytes) => write!(
                f,
                "{} can't be written because the disk is full. It needs about {} kB of free space.",
                path.display(),
                bytes.div_ceil(1_000)
            ),
            Self::Unwritable(path, error) => f.write_str(&describe_unwritable(path, error)),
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
        journal.with_file_name(super::LAST_SYNC).display(),
        journal.display()
    )
}

fn explain_damaged_last_sync(journal: &Path) -> String {
    format!(
        "{} Restore a backup, or delete {} to use the journal as it is.{}",
        describe_damaged_last_sync(journal),
        journal.with_file_name(super::LAST_SYNC).display(),
        salvage_advice(journal)
    )
}

fn describe_missing(journal: &Path) -> String {
    format!(
        "{} is missing, although this store has saved data there. Put the file back, or restore a \
         backup. To start over with an empty store, delete {}.",
        journal.display(),
        journal.with_file_name(super::LAST_SYNC).display()
    )
}

fn describe_incomplete(journal: &Path) -> String {
    format!(
        "{} ends before the last acknowledged write, so it's either damaged or an older copy. The \
         file wasn't changed. Restore a backup, or delete {} to use the journal as it is and give \
         up the later writes.{}",
        journal.display(),
        journal.with_file_name(super::LAST_SYNC).display(),
        salvage_advice(journal)
    )
}

/// A sentence to append to an error message. It's empty for files other than the journal, because
/// they can't be salvaged.
fn salvage_advice(file: &Path) -> String {
    if !file.ends_with(super::JOURNAL) {
        return String::new();
    }
    format!(" Run `kvorum dump --salvage {}` to print the intact keys.", file.display())
}

impl std::error::Error for DataError {}
