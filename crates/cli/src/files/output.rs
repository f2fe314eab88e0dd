//! Writes the files that commands produce, so that a typo never destroys a user's file.
//!
//! A command calls [`OutputOption::check`] before its work, and [`OutputOption::write`] after it.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Error, Result, anyhow, bail};
use quick_xml::Reader;
use quick_xml::events::Event;
use same_file::is_same_file;
use tempfile::NamedTempFile;

use crate::files::{self, data_folder};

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

impl OutputOption {
    /// Refuses a file that can't be written, is one of the inputs, or has foreign contents.
    pub(crate) fn check(
        self,
        file: &Path,
        inputs: impl IntoIterator<Item: AsRef<Path>>,
    ) -> Result<()> {
        // A comparison opens both files, which would block on a pipe.
        let is_input = |input: &Path| input.is_file() && is_same_file(input, file).unwrap_or(false);
        if file.is_file() && inputs.into_iter().any(|input| is_input(input.as_ref())) {
            return Err(self.refusal(file, "won't be overwritten because this command uses it"));
        }
        let failed = |error| self.failure(file, &error);
        let Some(target) = regular_target(file).map_err(failed)? else { return Ok(()) };

        // Checking the contents won't protect an empty lock or a journal that doesn't exist yet.
        if data_folder::is_journal_or_lock(&target) {
            return Err(self.refusal(file, "can't be used because it belongs to a store"));
        }

        self.check_contents(file, |text| match self {
            Self::Save if !files::is_recording(text) => bail!("it isn't a saved run or trace"),
            Self::Junit if !is_junit_report(text) => bail!("it isn't a JUnit report"),
            _ => Ok(()),
        })?;
        draft_for(&target).map(drop).map_err(failed)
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
        let failed = |error| self.failure(file, &error);
        let Some(target) = regular_target(file).map_err(failed)? else { return Ok(()) };
        if !target.exists() {
            return Ok(());
        }

        let text = files::beginning(&target).map_err(failed)?;
        if text.trim().is_empty() {
            return Ok(());
        }
        inspect(&text)
            .map_err(|why| self.refusal(file, &format!("won't be overwritten because {why:#}")))
    }

    /// Refuses the file of another option, although neither may exist yet.
    pub(crate) fn check_apart(self, file: &Path, other: &Path) -> Result<()> {
        let place = |file| {
            let target = regular_target(file).ok()??;
            Some(target.parent()?.canonicalize().ok()?.join(target.file_name()?))
        };
        if place(file).is_some_and(|own| Some(own) == place(other)) {
            return Err(self.refusal(file, "can't hold two different results"));
        }
        Ok(())
    }

    /// Writes all pieces, or leaves the file as it was. Only a file that can't be replaced, such
    /// as a device, is written in place.
    pub(crate) fn write(
        self,
        file: &Path,
        pieces: impl IntoIterator<Item: AsRef<[u8]>>,
    ) -> Result<()> {
        let fill = |file: &File| {
            let mut output = BufWriter::new(file);
            pieces.into_iter().try_for_each(|piece| output.write_all(piece.as_ref()))?;
            output.flush()
        };
        replace(file, fill).map_err(|error| self.failure(file, &error))
    }

    pub(crate) fn failure(self, file: &Path, error: &io::Error) -> Error {
        self.refusal(file, &format!("can't be written: {error}"))
    }

    fn refusal(self, file: &Path, why: &str) -> Error {
        let other = match self {
            Self::Save => "file for --save",
            Self::Junit => "file for --junit",
            Self::Into => "folder for --into",
            Self::Output => "file for --output",
        };
        anyhow!("{} {why}. Choose another {other}.", file.display())
    }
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

/// The files that a node's command may name: `python3 raft.py --config=raft.toml` has two.
pub(crate) fn inputs_of_command(command: &str) -> Vec<PathBuf> {
    let mut words = shlex::split(command).unwrap_or_default();
    words.push(command.to_owned());
    let values = words.iter().filter_map(|word| Some(word.split_once('=')?.1));
    words.iter().map(String::as_str).chain(values).map(PathBuf::from).collect()
}

fn replace(file: &Path, fill: impl FnOnce(&File) -> io::Result<()>) -> io::Result<()> {
    let Some(target) = regular_target(file)? else { return fill(&File::create(file)?) };
    let Some(draft) = draft_for(&target)? else { return fill(&File::create(file)?) };
    let earlier = fs::metadata(&target);
    if let Ok(earlier) = &earlier {
        // Some file systems have no permissions.
        let _ = draft.as_file().set_permissions(earlier.permissions());
    }
    fill(draft.as_file())?;
    if earlier.is_ok() {
        draft.as_file().sync_all()?;
    }
    // A file that is mounted into a container can be written, but not replaced.
    draft.persist(&target).map(drop).or_else(|refused| {
        io::copy(&mut refused.file.reopen()?, &mut File::create(&target)?).map(drop)
    })
}

/// The path behind all symbolic links, which need not exist; `None` for a device or a pipe.
fn regular_target(file: &Path) -> io::Result<Option<PathBuf>> {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    match fs::metadata(file) {
        _ if kvorum_process::system::platform::is_device_name(&stem) => return Ok(None),
        Ok(metadata) if metadata.is_dir() => return Err(ErrorKind::IsADirectory.into()),
        Ok(metadata) if !metadata.is_file() => return Ok(None),
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        Err(error) if file.to_string_lossy().ends_with(std::path::is_separator) => {
            return Err(error);
        }
        _ => {}
    }
    let mut target = std::path::absolute(file)?;
    for _ in 0..MAX_LINKS {
        // `/dev/stdout` leads here, even if the shell has redirected it into a regular file.
        if target.starts_with("/dev/fd") || target.starts_with("/proc") {
            return Ok(None);
        }
        let Ok(next) = fs::read_link(&target) else { break };
        target.pop();
        target.push(next);
    }
    Ok(Some(target))
}

/// A new file beside the target; `None` if the target can be written, but its folder can't.
fn draft_for(target: &Path) -> io::Result<Option<NamedTempFile>> {
    let exists = target.exists();
    if exists {
        // Renaming would ignore that the file is read-only.
        File::options().write(true).open(target)?;
    }
    let folder = target.parent().unwrap_or(target);
    let draft =
        tempfile::Builder::new().prefix(".kvorum-").make_in(folder, |path| File::create_new(path));
    match draft.as_ref().map_err(io::Error::kind) {
        Err(ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) if exists => Ok(None),
        _ => draft.map(Some),
    }
}
