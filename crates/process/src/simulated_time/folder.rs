//! A node's data folder, which is its saved state. The simulated disk gets a copy after each
//! change, and decides which copy survives a restart.

use std::path::{Path, PathBuf};
use std::{fs, io};

use base64ct::{Base64, Encoding};
use kvorum_sim::program::ProgramValue;

use crate::system::scratch::Scratch;

/// The size limit of a folder. Each file counts as at least `MIN_FILE_BYTES` bytes.
const MAX_FOLDER_BYTES: usize = 5_000_000;
const MIN_FILE_BYTES: usize = 5_000;

/// The sorted paths in a folder, each with its content; `None` for a subfolder.
type Files = Vec<(String, Option<Vec<u8>>)>;

pub(super) struct Folder {
    path: PathBuf,
    /// The content as it was last seen.
    files: Files,
    _scratch: Scratch,
}

impl Folder {
    pub(super) fn new() -> anyhow::Result<Self> {
        let scratch = Scratch::in_memory()?;
        let path = scratch.path().join("data");
        fs::create_dir(&path)?;
        Ok(Self { path, files: Files::new(), _scratch: scratch })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Replaces the content with the simulated disk's copy.
    pub(super) fn restore(&mut self, saved: Option<&ProgramValue>) -> io::Result<()> {
        for entry in fs::read_dir(&self.path)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                fs::remove_dir_all(entry.path())?
            } else {
                fs::remove_file(entry.path())?
            }
        }
        let saved = saved.and_then(ProgramValue::as_list).unwrap_or_default();
        self.files = saved.iter().filter_map(from_disk).collect();
        self.files.iter().try_for_each(|(name, bytes)| match bytes {
            Some(bytes) => fs::write(self.path.join(name), bytes),
            None => fs::create_dir(self.path.join(name)),
        })
    }

    /// The content, if it has changed. Modification times are too coarse to detect that.
    pub(super) fn change(&mut self) -> io::Result<Option<ProgramValue>> {
        let (mut files, mut room) = (Files::new(), MAX_FOLDER_BYTES);
        read(&self.path, "", &mut files, &mut room)?;
        files.sort_unstable();
        if files == self.files {
            return Ok(None);
        }
        self.files = files;
        Ok(Some(ProgramValue::List(self.files.iter().map(for_disk).collect())))
    }
}

fn read(folder: &Path, prefix: &str, files: &mut Files, room: &mut usize) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        let metadata = entry.metadata()?;
        let size = usize::try_from(metadata.len()).unwrap_or(usize::MAX).max(MIN_FILE_BYTES);
        *room = room.checked_sub(size).ok_or_else(|| {
            let (megabytes, count) =
                (MAX_FOLDER_BYTES / 1_000_000, MAX_FOLDER_BYTES / MIN_FILE_BYTES);
            io::Error::other(format!(
                "it contains more than {megabytes} MB or more than {count} files"
            ))
        })?;
        if metadata.is_dir() {
            read(&entry.path(), &format!("{name}/"), files, room)?;
            files.push((name, None));
        } else if metadata.is_file() {
            files.push((name, Some(fs::read(entry.path())?)));
        }
    }
    Ok(())
}

fn for_disk((name, bytes): &(String, Option<Vec<u8>>)) -> ProgramValue {
    let content = bytes.as_deref().map(|bytes| match str::from_utf8(bytes) {
        Ok(text) => ("text", ProgramValue::text(text)),
        Err(_) => ("base64", ProgramValue::text(&Base64::encode_string(bytes))),
    });
    ProgramValue::record([("name", ProgramValue::text(name))].into_iter().chain(content))
}

fn from_disk(file: &ProgramValue) -> Option<(String, Option<Vec<u8>>)> {
    let field = |name| file.get(name)?.as_str();
    let text = field("text").map(|text| text.as_bytes().to_vec());
    Some((field("name")?.to_owned(), text.or_else(|| Base64::decode_vec(field("base64")?).ok())))
}
