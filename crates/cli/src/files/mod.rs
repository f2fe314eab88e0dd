//! Reads the files named on the command line, and writes the ones that commands produce. This file
//! also chooses the paths for recordings.

pub(crate) mod data_folder;
pub(crate) mod hints;
pub(crate) mod lab;
pub(crate) mod output;
pub(crate) mod output_flag;
pub(crate) mod program_override;
pub(crate) mod saved_modules;
pub(crate) mod saved_run;

use std::borrow::Cow;
use std::env;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_course::CourseFile;
use kvorum_playground::{Archive, MAX_ARCHIVE_BYTES, SavedRun};
use kvorum_script::parse_script;
use kvorum_script::text::{Encoding, decode};
use kvorum_sim::program::{Source, engine};
use kvorum_trace::format::{self, MAX_TRACE_BYTES};

use self::hints::FileKind;
use super::output::note;

/// The limit of every text except a log. The longest is a run with its trace.
const MAX_TEXT_BYTES: u64 = (MAX_ARCHIVE_BYTES + MAX_TRACE_BYTES).next_multiple_of(1 << 20) as u64;

/// How much of a file is read to tell its kind.
const BEGINNING_BYTES: u64 = 64 << 10;

/// The bytes of a file; `None` if it has more than `max`. A pipe has no size, so it is read only up
/// to the limit.
pub(super) fn read_bytes(file: &Path, max: u64) -> io::Result<Option<Vec<u8>>> {
    let file = File::open(file)?;
    let size = file.metadata()?.len();
    if size > max {
        return Ok(None);
    }
    let mut bytes = Vec::with_capacity(usize::try_from(size).unwrap_or_default());
    file.take(max + 1).read_to_end(&mut bytes)?;
    Ok((bytes.len() as u64 <= max).then_some(bytes))
}

/// Reads a text file, detecting its encoding.
pub(super) fn read(file: &Path) -> Result<String> {
    let too_long = || format!("this file is too large: the limit is {} MB", MAX_TEXT_BYTES >> 20);
    read_up_to(file, MAX_TEXT_BYTES)?.with_context(too_long)
}

/// Reads a script. One without a command would pass, although it has checked nothing.
pub(super) fn script(file: &Path) -> Result<String> {
    let text = read(file)?;
    if SavedRun::has_base(&text) {
        bail!(
            "this run continues an earlier one, so it can't be run as a script. Open it with \
             `kvorum replay`"
        );
    }
    match parse_script(&text) {
        _ if CourseFile::is_meant(&text) => Ok(text),
        Ok(script) if script.is_empty() => bail!("this script has no commands"),
        // A script with a mistake fails when it runs, with its line.
        Err(_) if !has_command(&text) => match FileKind::of(file) {
            None | Some(FileKind::Script) => Ok(text),
            Some(other) => bail!(other.advice([file])),
        },
        _ => Ok(text),
    }
}

/// Whether a text begins with a command, after any comments.
fn has_command(text: &str) -> bool {
    text.lines().map_while(|line| parse_script(line).ok()).any(|commands| !commands.is_empty())
}

/// Like [`read`]; `None` if the file has more than `max` bytes.
pub(super) fn read_up_to(file: &Path, max: u64) -> Result<Option<String>> {
    let bytes = read_bytes(file, max).context("can't be read")?;
    bytes.map(|bytes| into_text(file, bytes)).transpose()
}

pub(super) fn into_text(file: &Path, mut bytes: Vec<u8>) -> Result<String> {
    let (text, encoding) = decode(&bytes);
    if encoding == Encoding::Windows {
        let name = file.display();
        note!(
            "{name}: this file is not UTF-8, so it was read as Windows-1252. If any characters \
             look wrong, save the file as UTF-8."
        );
    }
    match text {
        // A log can have hundreds of megabytes, so its bytes become the text without a copy.
        Cow::Borrowed(text) => {
            let mark = bytes.len() - text.len();
            bytes.drain(..mark);
            String::from_utf8(bytes).context("can't be read")
        }
        Cow::Owned(text) => Ok(text),
    }
}

/// Reads a text file and parses it. The error names the file.
pub(super) fn parse<T, E: Into<Box<dyn std::error::Error + Send + Sync>>>(
    file: &Path,
    parse: impl FnOnce(&str) -> Result<T, E>,
) -> Result<T> {
    let parsed =
        read(file).and_then(|text| parse(&text).map_err(|why| Error::from_boxed(why.into())));
    parsed.with_context(|| file.display().to_string())
}

/// The program in a file, for nodes to run instead of Raft. The error names the file and the line.
pub(super) fn program(file: &Path) -> Result<Source> {
    parse(file, |text| {
        ensure!(!text.trim().is_empty(), "this file is empty");
        let source = Source::new(text.to_string());
        if let Some(engine) = engine() {
            engine.check(&source)?;
        }
        Ok(source)
    })
}

/// Enough of a file's text to tell its kind.
pub(super) fn beginning(file: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(file)?.take(BEGINNING_BYTES).read_to_end(&mut bytes)?;
    Ok(decode(&bytes).0.into_owned())
}

/// Whether a text begins as a saved run or a trace does. One that only quotes them does not.
pub(super) fn is_recording(text: &str) -> bool {
    let first = text.trim_start().lines().next().unwrap_or_default();
    Archive::is_meant(first) || SavedRun::has_base(first) || format::is_own(first)
}

/// A file in this folder that is unused, or has this text already. Other recordings are kept, since
/// the same seed may not fail again.
pub(super) fn name_for(text: &str, stem: &str, extension: &str) -> PathBuf {
    let later = (2..).map(|number| format!("{stem}-{number}.{extension}"));
    let mut names = [format!("{stem}.{extension}")].into_iter().chain(later).map(PathBuf::from);
    let has_text = |file: &Path| fs::read(file).is_ok_and(|bytes| bytes == text.as_bytes());
    names.find(|file| !file.exists() || has_text(file)).unwrap_or_default()
}

/// Looks for a program in the folders of the `PATH` environment variable.
pub(super) fn find_on_path(name: impl AsRef<Path>) -> Option<PathBuf> {
    let folders = env::var_os("PATH")?;
    env::split_paths(&folders).map(|folder| folder.join(&name)).find(|program| program.is_file())
}
