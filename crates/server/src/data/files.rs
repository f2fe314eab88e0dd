//! Reads and writes the files of a data folder, so that a crash leaves each of them whole.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

use super::DataError;

/// `None` if there is no such file.
pub(super) fn read(file: &Path) -> Result<Option<Vec<u8>>, DataError> {
    match fs::read(file) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(DataError::Unreadable(file.to_path_buf(), error)),
    }
}

/// Replaces a file atomically, and syncs it. Only its owner can read it, since it may hold the token of a class.
pub(super) fn replace(file: &Path, bytes: &[u8]) -> Result<(), DataError> {
    let temporary = file.with_extension("new");
    let write = || {
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut new = options.write(true).create(true).truncate(true).open(&temporary)?;
        new.write_all(bytes)?;
        new.sync_all()?;
        drop(new);
        fs::rename(&temporary, file)?;
        sync_name(file)
    };
    // If the temporary file stays, the next attempt overwrites it.
    write().inspect_err(|_| drop(fs::remove_file(&temporary))).map_err(DataError::unwritable(file))
}

/// Appends to a file, and syncs it. After a failure, the file has its former length.
pub(super) fn append(file: &Path, bytes: &[u8]) -> Result<(), DataError> {
    let write = || {
        let mut file = OpenOptions::new().write(true).open(file)?;
        let length = io::Seek::seek(&mut file, io::SeekFrom::End(0))?;
        let written = file.write_all(bytes).and_then(|()| file.sync_data());
        // If this fails too, the next start finds a cut record, and drops it.
        written.inspect_err(|_| drop(file.set_len(length)))
    };
    write().map_err(DataError::unwritable(file))
}

/// Syncs the folder that contains `path`, so that a new name survives a power failure. Windows can't open a folder as a file.
pub(super) fn sync_name(path: &Path) -> io::Result<()> {
    match std::path::absolute(path)?.parent() {
        Some(folder) if cfg!(unix) => File::open(folder)?.sync_all(),
        _ => Ok(()),
    }
}
