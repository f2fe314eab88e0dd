//! The reasons why a data folder can't be used.

use std::path::{Path, PathBuf};
use std::{fmt, io};

#[derive(Debug)]
pub enum DataError {
    /// Another server has locked the folder.
    InUse(PathBuf),
    /// Another server has written to the folder while this one had lost its lock.
    Superseded(PathBuf),
    /// The file is a symbolic link whose target doesn't exist.
    DanglingLink(PathBuf),
    /// A newer Kvorum has written the file.
    Newer(PathBuf),
    /// The file is damaged at this line, counted from 1. `bytes` is the size of the rest of it.
    Damaged {
        file: PathBuf,
        line: usize,
        bytes: usize,
    },
    /// The journal is intact, but its run can't be opened, for this reason.
    Rejected(PathBuf, String),
    /// The journal is whole, but its replay does not lead to the state that it names.
    Differs(PathBuf),
    Unreadable(PathBuf, io::Error),
    Unwritable(PathBuf, io::Error),
    /// There's no room to write about this many bytes.
    Full(PathBuf, usize),
}

pub(super) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

impl DataError {
    pub(super) fn unwritable(path: &Path) -> impl FnOnce(io::Error) -> Self {
        |error| Self::Unwritable(path.to_path_buf(), error)
    }

    /// The error for a failed attempt to write this many bytes.
    pub(super) fn of_write(path: &Path, bytes: usize, error: io::Error) -> Self {
        if is_full(&error) {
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
            Self::Rejected(file, why) => write!(
                f,
                "The cluster in {} can't be reopened: {why}. The file wasn't changed.{}",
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
            Self::Unwritable(path, error) if is_full(error) => {
                write!(f, "{} can't be written, because the disk is full.", path.display())
            }
            Self::Unwritable(path, error) => {
                write!(f, "{} can't be written: {error}.", path.display())
            }
        }
    }
}

fn salvage_advice(file: &Path) -> String {
    if !file.ends_with(super::JOURNAL) {
        return String::new();
    }
    format!(" Run `kvorum dump --salvage {}` to print the intact keys.", file.display())
}

impl std::error::Error for DataError {}
