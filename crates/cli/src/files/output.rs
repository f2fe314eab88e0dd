//! Writes the files that commands produce, so that a typo never destroys a user's file, and every
//! saved run or trace can be opened again.
//!
//! A command calls [`OutputOption::check`] before its work, and [`OutputOption::write`] after it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use anyhow::{Context, Error, Result, anyhow, bail};
use kvorum_playground::Archive;
use kvorum_process::lock;
use kvorum_process::system::platform;
use kvorum_trace::format::{MAX_TRACE_BYTES, TraceError};
use quick_xml::Reader;
use quick_xml::events::Event;
use same_file::is_same_file;
use tempfile::NamedTempFile;

use crate::files::{self, data_folder};
use crate::output::note;

/// The longest chain of symbolic links that Linux follows.
const MAX_LINKS: usize = 40;

/// The option that names a file to write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OutputOption {
    Save,
    Junit,
    Into,
    Output,
}

/// The permissions that a written file gets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Readers {
    /// A new file follows the umask, and an existing one keeps its mode.
    AsUsual,
    /// Only the owner may, unless the user has already limited the file, such as to a group.
    NotEveryone,
}

impl OutputOption {
    /// Checks that `file` can be written without destroying anything. It can't be one of the
    /// command's `inputs` or part of a store, and `--save` and `--junit` only replace their own
    /// kind of file.
    pub(crate) fn check(
        self,
        file: &Path,
        inputs: impl IntoIterator<Item: AsRef<Path>>,
    ) -> Result<()> {
        // Only compare regular files, because `is_same_file` would block while opening a pipe.
        let is_input = |input: &Path| input.is_file() && is_same_file(input, file).unwrap_or(false);
        if file.is_file() && inputs.into_iter().any(|input| is_input(input.as_ref())) {
            return Err(self.rejection(file, "won't be overwritten because this command uses it"));
        }

        let write_error = |error| self.write_error(file, &error);
        let Some(target) = resolve_regular_file(file).map_err(write_error)? else { return Ok(()) };

        // Checking the contents won't protect an empty lock or a journal that doesn't exist yet.
        if data_folder::is_store_file(&target) {
            return Err(self.rejection(file, "can't be used because it belongs to a store"));
        }

        self.check_contents(file, |text| match self {
            Self::Save if !files::is_recording(text) => bail!("it isn't a saved run or trace"),
            Self::Junit if !is_junit_report(text) => bail!("it isn't a JUnit report"),
            _ => Ok(()),
        })?;

        // Create a temporary file and delete it again, to find out whether writing will work.
        create_temp_file(&target, Readers::AsUsual).map(drop).map_err(write_error)
    }

    /// Passes the beginning of a nonempty file to `inspect`, which can return a reason to keep it.
    ///
    /// Comparing the file with the inputs isn't enough. A program can read files that its command
    /// doesn't name, and in `--junit *.js`, the shell passes the first source file to the option.
    pub(crate) fn check_contents(
        self,
        file: &Path,
        inspect: impl FnOnce(&str) -> Result<()>,
    ) -> Result<()> {
        let write_error = |error| self.write_error(file, &error);
        let Some(target) = resolve_regular_file(file).map_err(write_error)? else { return Ok(()) };
        if !target.exists() {
            return Ok(());
        }

        let text = files::beginning(&target).map_err(write_error)?;
        if text.trim().is_empty() {
            return Ok(());
        }
        inspect(&text).map_err(|reason| {
            self.rejection(file, &format!("won't be overwritten because {reason:#}"))
        })
    }

    /// Checks that `file` isn't the same as `other_file`, which another option is going to write.
    /// This works even if neither file exists yet.
    pub(crate) fn check_distinct(self, file: &Path, other_file: &Path) -> Result<()> {
        if let Some(path) = canonical_path(file)
            && Some(path) == canonical_path(other_file)
        {
            return Err(self.rejection(file, "can't hold two different results"));
        }
        Ok(())
    }

    /// Writes `pieces` to `file`, one after another. A failure leaves the file as it was, unless it
    /// can't be replaced and has to be written in place, as a device does.
    ///
    /// For `--save`, this also fails if Kvorum couldn't open the result, and it keeps a copy of the
    /// recording that it replaces.
    pub(crate) fn write(
        self,
        file: &Path,
        pieces: impl IntoIterator<Item: AsRef<str>>,
    ) -> Result<()> {
        let text = pieces.into_iter().fold(String::new(), |text, piece| text + piece.as_ref());
        if self == Self::Save {
            check_can_be_opened(&text).with_context(|| {
                format!("{} wasn't saved, because Kvorum couldn't open it again", file.display())
            })?;
            keep_old_recording(file, &text).map_err(|error| {
                self.rejection(file, &format!("holds an earlier run that can't be kept: {error}"))
            })?;
        }

        let write_to = |mut file: &File| file.write_all(text.as_bytes());
        replace_file(file, Readers::AsUsual, write_to)
            .map_err(|error| self.write_error(file, &error))
    }

    /// Like [`Self::write`], but keeps the file from other users, whatever the umask is.
    pub(crate) fn write_private(self, file: &Path, bytes: &[u8]) -> Result<()> {
        replace_file(file, Readers::NotEveryone, |mut file| file.write_all(bytes))
            .map_err(|error| self.write_error(file, &error))
    }

    pub(crate) fn write_error(self, file: &Path, error: &io::Error) -> Error {
        self.rejection(file, &format!("can't be written: {error}"))
    }

    pub(crate) fn rejection(self, file: &Path, problem: &str) -> Error {
        let replacement = match self {
            Self::Save => "file for --save",
            Self::Junit => "file for --junit",
            Self::Into => "folder for --into",
            Self::Output => "file for --output",
        };
        anyhow!("{} {problem}. Choose another {replacement}.", file.display())
    }
}

/// Checks that a saved run or a trace is within the limits that apply when it's opened.
fn check_can_be_opened(recording: &str) -> Result<()> {
    if Archive::is_meant(recording.lines().next().unwrap_or_default()) {
        Archive::parse(recording)?;
    } else if recording.len() > MAX_TRACE_BYTES {
        bail!(TraceError::TooLong);
    }
    Ok(())
}

/// Copies the recording in `file` to an unused name, unless it's the same as `new_text`. A run of
/// real processes, or one that was saved in the app, can't be made again.
fn keep_old_recording(file: &Path, new_text: &str) -> io::Result<()> {
    // A test of a lab saves a run after each part, and only the last one is its result.
    static SAVED_BY_THIS_COMMAND: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    if !lock(&SAVED_BY_THIS_COMMAND).insert(file.to_owned()) {
        return Ok(());
    }

    let Some(target) = resolve_regular_file(file)? else { return Ok(()) };
    let is_empty = !fs::metadata(&target).is_ok_and(|metadata| metadata.len() > 0);
    if is_empty || files::has_contents(&target, new_text) {
        return Ok(());
    }

    let stem = file.with_extension("old");
    let extension = file.extension().map_or("kvorum".into(), |name| name.to_string_lossy());
    let old_text = fs::read_to_string(&target).unwrap_or_default();
    let copy = files::unused_recording_path(&old_text, &stem.to_string_lossy(), &extension);
    fs::copy(&target, &copy)?;
    File::options().write(true).open(&copy)?.sync_all()?;

    note!("The run that was in {} is now in {}.", file.display(), copy.display());
    Ok(())
}

/// Whether a text begins like a JUnit report. The root element decides, because source files such
/// as `pom.xml` are XML too.
fn is_junit_report(text: &str) -> bool {
    let mut reader = Reader::from_str(text);
    reader.config_mut().trim_text(true);
    loop {
        match reader.read_event() {
            Ok(Event::Decl(_) | Event::Comment(_) | Event::PI(_) | Event::DocType(_)) => {}
            Ok(Event::Start(root) | Event::Empty(root)) => {
                return matches!(root.name().0, "testsuites" | "testsuite");
            }
            _ => return false,
        }
    }
}

/// Lists every part of a node's command that could name a file, so that no output overwrites it.
/// For `python3 raft.py --config=raft.toml`, that includes both `raft.py` and `raft.toml`.
pub(crate) fn inputs_of_command(command: &str) -> Vec<PathBuf> {
    let mut words = shlex::split(command).unwrap_or_default();
    // The whole command could be a single path that contains spaces.
    words.push(command.to_owned());

    let option_values = words.iter().filter_map(|word| Some(word.split_once('=')?.1));
    words.iter().map(String::as_str).chain(option_values).map(PathBuf::from).collect()
}

/// Replaces `file` atomically, by writing a temporary file and renaming it. Where that's
/// impossible, it writes the file in place.
fn replace_file(
    file: &Path,
    readers: Readers,
    write_to: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let Some(target) = resolve_regular_file(file)? else {
        return write_to(&File::create(file)?);
    };
    let Some(temp_file) = create_temp_file(&target, readers)? else {
        let file = File::create(file)?;
        // Only the file's owner may change its mode.
        let _ = file.set_permissions(permissions_after(&file.metadata()?, readers));
        return write_to(&file);
    };

    let old_metadata = fs::metadata(&target).ok();
    if let Some(old_metadata) = &old_metadata {
        // Ignore errors, because some file systems don't support permissions.
        let _ = temp_file.as_file().set_permissions(permissions_after(old_metadata, readers));
    }

    write_to(temp_file.as_file())?;
    if old_metadata.is_some() {
        // The old contents must not be replaced until the new ones are on disk.
        temp_file.as_file().sync_all()?;
    }

    if let Err(failed_rename) = temp_file.persist(&target) {
        // A file that's mounted into a container can be written, but not replaced.
        io::copy(&mut failed_rename.file.reopen()?, &mut File::create(&target)?)?;
    }
    Ok(())
}

/// The permissions for a file that replaces the one described by `old`.
fn permissions_after(old: &fs::Metadata, readers: Readers) -> fs::Permissions {
    match readers {
        Readers::AsUsual => old.permissions(),
        Readers::NotEveryone => platform::hide_from_everyone(old.permissions()),
    }
}

/// Like [`Path::canonicalize`], but only the file's folder has to exist. Returns `None` for
/// anything that can't be a regular file.
fn canonical_path(file: &Path) -> Option<PathBuf> {
    let target = resolve_regular_file(file).ok()??;
    let folder = target.parent()?.canonicalize().ok()?;
    Some(folder.join(target.file_name()?))
}

/// Whether `file` is a regular file, rather than a device or a name such as `/dev/stdout`.
pub(crate) fn is_regular_file(file: &Path) -> bool {
    resolve_regular_file(file).is_ok_and(|target| target.is_some_and(|target| target.exists()))
}

/// Follows symbolic links to the regular file that `file` refers to, which doesn't have to exist
/// yet. Returns `None` for a device or a pipe, and fails for a folder.
fn resolve_regular_file(file: &Path) -> io::Result<Option<PathBuf>> {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    if platform::is_device_name(&stem) {
        return Ok(None);
    }

    match fs::metadata(file) {
        Ok(metadata) if metadata.is_dir() => return Err(ErrorKind::IsADirectory.into()),
        Ok(metadata) if !metadata.is_file() => return Ok(None),
        Ok(_) => {}
        Err(error) => {
            // A missing file can be created, unless a trailing slash says that it's a folder.
            let names_folder = file.to_string_lossy().ends_with(std::path::is_separator);
            if error.kind() != ErrorKind::NotFound || names_folder {
                return Err(error);
            }
        }
    }

    let mut target = std::path::absolute(file)?;
    for _ in 0..MAX_LINKS {
        // `/dev/stdout` leads here, even if the shell has redirected it into a regular file.
        if target.starts_with("/dev/fd") || target.starts_with("/proc") {
            return Ok(None);
        }
        let Ok(link_target) = fs::read_link(&target) else { break };
        target.pop();
        target.push(link_target);
    }
    Ok(Some(target))
}

/// Creates a temporary file next to `target`, so that it can be renamed over it. Returns `None` if
/// `target` is writable but its folder isn't.
fn create_temp_file(target: &Path, readers: Readers) -> io::Result<Option<NamedTempFile>> {
    let target_exists = target.exists();
    if target_exists {
        // Fail if the file is read-only, because a rename would replace it anyway.
        File::options().write(true).open(target)?;
    }

    let folder = target.parent().unwrap_or(target);
    let mut builder = tempfile::Builder::new();
    builder.prefix(".kvorum-");
    let temp_file = match readers {
        Readers::AsUsual => builder.make_in(folder, |path| File::create_new(path)),
        // By default, only the owner can open a temporary file.
        Readers::NotEveryone => builder.tempfile_in(folder),
    };
    let is_folder_read_only = matches!(
        temp_file.as_ref().map_err(io::Error::kind),
        Err(ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem)
    );
    if is_folder_read_only && target_exists {
        return Ok(None);
    }
    temp_file.map(Some)
}
