//! Keeps a node's data folder in sync with its simulated disk. The disk gets a snapshot of the
//! folder after each change, and decides which snapshot survives a restart.

use std::path::{Path, PathBuf};
use std::{fs, io};

use base64ct::{Base64, Encoding};
use kvorum_sim::program::ProgramValue;

use crate::system::scratch::ScratchFolder;

const MAX_FOLDER_BYTES: usize = 5_000_000;
/// Smaller files count as this size, so that the folder's size limit also limits their number.
const MIN_FILE_BYTES: usize = 5_000;

/// A file or subfolder. Sorting by path puts each subfolder before the files inside it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct FolderEntry {
    /// The path relative to the data folder.
    path: String,
    /// This is `None` for a subfolder.
    contents: Option<Vec<u8>>,
}

pub(super) struct DataFolder {
    path: PathBuf,
    /// What the folder contained when we last read or restored it, in sorted order.
    entries: Vec<FolderEntry>,
    _scratch: ScratchFolder,
}

impl DataFolder {
    /// Creates an empty folder that's removed on drop.
    pub(super) fn new() -> anyhow::Result<Self> {
        let scratch = ScratchFolder::in_memory()?;
        let path = scratch.path().join("data");
        fs::create_dir(&path)?;
        Ok(Self { path, entries: Vec::new(), _scratch: scratch })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Replaces the folder's contents with a snapshot, or empties the folder if there isn't one.
    pub(super) fn restore(&mut self, snapshot: Option<&ProgramValue>) -> io::Result<()> {
        self.remove_contents()?;

        let saved_entries = snapshot.and_then(ProgramValue::as_list).unwrap_or_default();
        self.entries = saved_entries.iter().filter_map(FolderEntry::decode).collect();
        for entry in &self.entries {
            let path = self.path.join(&entry.path);
            match &entry.contents {
                Some(bytes) => fs::write(path, bytes)?,
                None => fs::create_dir(path)?,
            }
        }
        Ok(())
    }

    fn remove_contents(&self) -> io::Result<()> {
        for entry in fs::read_dir(&self.path)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                fs::remove_dir_all(entry.path())?;
            } else {
                fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    }

    /// Returns a snapshot for the simulated disk if the folder has changed. This reads every file,
    /// because modification times are too coarse to detect a change.
    pub(super) fn snapshot_if_changed(&mut self) -> io::Result<Option<ProgramValue>> {
        let mut entries = Vec::new();
        let mut bytes_left = MAX_FOLDER_BYTES;
        read_recursively(&self.path, "", &mut entries, &mut bytes_left)?;
        entries.sort_unstable();
        if entries == self.entries {
            return Ok(None);
        }

        self.entries = entries;
        Ok(Some(ProgramValue::List(self.entries.iter().map(FolderEntry::encode).collect())))
    }
}

/// Adds everything under `folder` to `entries`, with `prefix` in front of each path. Fails if the
/// total size exceeds `bytes_left`.
fn read_recursively(
    folder: &Path,
    prefix: &str,
    entries: &mut Vec<FolderEntry>,
    bytes_left: &mut usize,
) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let metadata = entry.metadata()?;

        let size = usize::try_from(metadata.len()).unwrap_or(usize::MAX).max(MIN_FILE_BYTES);
        *bytes_left = bytes_left.checked_sub(size).ok_or_else(folder_too_large_error)?;

        let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if metadata.is_dir() {
            read_recursively(&entry.path(), &format!("{path}/"), entries, bytes_left)?;
            entries.push(FolderEntry { path, contents: None });
        } else if metadata.is_file() {
            entries.push(FolderEntry { path, contents: Some(fs::read(entry.path())?) });
        }
    }
    Ok(())
}

fn folder_too_large_error() -> io::Error {
    let megabytes = MAX_FOLDER_BYTES / 1_000_000;
    let max_files = MAX_FOLDER_BYTES / MIN_FILE_BYTES;
    io::Error::other(format!("it contains more than {megabytes} MB or more than {max_files} files"))
}

impl FolderEntry {
    /// Encodes the entry for the simulated disk, using Base64 for a file that isn't valid UTF-8.
    fn encode(&self) -> ProgramValue {
        let name = ("name", ProgramValue::text(&self.path));
        let Some(bytes) = &self.contents else { return ProgramValue::record([name]) };

        let contents = match str::from_utf8(bytes) {
            Ok(text) => ("text", ProgramValue::text(text)),
            Err(_) => ("base64", ProgramValue::text(&Base64::encode_string(bytes))),
        };
        ProgramValue::record([name, contents])
    }

    /// Reverses [`Self::encode`].
    fn decode(record: &ProgramValue) -> Option<Self> {
        let field = |name| record.get(name)?.as_str();
        let contents = match field("text") {
            Some(text) => Some(text.as_bytes().to_vec()),
            None => field("base64").and_then(|encoded| Base64::decode_vec(encoded).ok()),
        };
        Some(Self { path: field("name")?.to_owned(), contents })
    }
}
