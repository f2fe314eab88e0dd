//! Suggests the right command when a file or folder is passed to the wrong one. The advice is only
//! given after a command has failed, so a wrong guess can't cause valid input to be rejected.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Error, anyhow};
use kvorum_lab::Lab;
use kvorum_trace::import;

use crate::files;
use crate::output::quoted;

/// The most files to examine at each level of a folder when looking for logs.
const MAX_EXAMINED_FILES: usize = 200;

/// The most logs that a suggested command lists by name. Beyond that, it uses wildcards.
const MAX_LISTED_LOGS: usize = 9;

/// The kind of a file, as far as it decides the command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileKind {
    Program,
    Script,
    Recording,
    Log,
}

impl FileKind {
    pub(crate) fn of(file: &Path) -> Option<Self> {
        // A pipe can't be read again.
        let text = file.is_file().then(|| files::beginning(file))?.ok()?;
        let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        match extension.as_str() {
            _ if files::is_recording(&text) => Some(Self::Recording),
            "js" | "mjs" | "go" | "py" | "rb" | "wasm" => Some(Self::Program),
            _ if text.starts_with("#!") || text.contains('\0') => None,
            "kvorum" => Some(Self::Script),
            _ => (extension == "log" || import::is_log(&text)).then_some(Self::Log),
        }
    }

    /// Names the command for files of this kind, with as many of them as it takes.
    pub(crate) fn advice<'a>(self, files: impl IntoIterator<Item = &'a Path>) -> String {
        let (kind, command, max_files) = match self {
            Self::Program => ("a program", "test", 1),
            Self::Script => ("a script", "run", usize::MAX),
            Self::Recording => ("a saved run or a trace", "replay", 1),
            Self::Log => ("a log", "import", usize::MAX),
        };
        let argument = |file: &Path| format!(" {}", path_argument(file));
        let arguments: String = files.into_iter().take(max_files).map(argument).collect();
        format!("this looks like {kind}, so try `kvorum {command}{arguments}` instead")
    }
}

/// The advice for arguments that begin with a file of another kind than the command takes.
pub(crate) fn wrong_files(arguments: &[impl AsRef<Path>], expected: FileKind) -> Option<String> {
    let first = arguments.first()?.as_ref();
    let kind = FileKind::of(first).filter(|kind| *kind != expected)?;
    let alike = arguments.iter().map(AsRef::as_ref).filter(|file| FileKind::of(file) == Some(kind));
    Some(format!("{}: {}", first.display(), kind.advice(alike)))
}

/// The error for a folder among the `arguments` of `kvorum import`, which only takes files.
pub(crate) fn imported_folder(folder: &Path, arguments: &[PathBuf]) -> String {
    let name = folder.display();
    let import = log_arguments(folder).and_then(|_| import_command(arguments));
    let test = Lab::find(folder).is_ok().then(|| {
        let target = path_argument(folder);
        format!("{name} contains a Go program. To test it, run `kvorum test {target}`.")
    });
    match (test, import) {
        (Some(test), Some(import)) => format!("{test} To import its logs instead, run `{import}`."),
        (Some(test), None) => test,
        (None, Some(import)) => format!("{name} is a folder. To import the logs, run `{import}`."),
        (None, None) => format!(
            "{name} is a folder, and Kvorum didn't recognize any logs in it or in its immediate \
             subfolders. Pass the log files themselves."
        ),
    }
}

/// Adds advice to an error from `kvorum test` if its targets are folders that don't contain a lab.
pub(crate) fn tested_folders(targets: &[String], why: Error) -> Error {
    let folders = Vec::from_iter(targets.iter().map(PathBuf::from));
    if !folders.iter().all(|folder| folder.is_dir() && Lab::find(folder).is_err()) {
        return why;
    }
    match import_command(&folders) {
        Some(import) => anyhow!(
            "Kvorum found logs instead of a program. To check them, run `{import}`.\n{why:#}"
        ),
        None => anyhow!(
            "{why:#}\nTo test a program that isn't written in Go, pass the command that starts \
             it, as in `kvorum test python3 raft.py`."
        ),
    }
}

/// An import of these arguments, with each folder replaced by its logs. It has to cover them all,
/// because a cluster can appear to be correct when some of its logs are missing.
fn import_command(arguments: &[PathBuf]) -> Option<String> {
    let expand = |path: &PathBuf| {
        if path.is_dir() { log_arguments(path) } else { Some(path_argument(path)) }
    };
    let logs: Vec<_> = arguments.iter().filter_map(expand).collect();
    (!logs.is_empty()).then(|| format!("kvorum import {}", logs.join(" ")))
}

/// Shell arguments for the logs in a folder. If it has none, this looks one level deeper, because
/// tools such as Jepsen give each node its own subfolder.
fn log_arguments(folder: &Path) -> Option<String> {
    let (mut level, mut wildcard) = (vec![folder.to_owned()], path_argument(folder));
    for _ in 0..2 {
        level = level.iter().flat_map(|it| visible_entries(it)).take(MAX_EXAMINED_FILES).collect();
        wildcard += "/*";
        let logs: Vec<_> =
            level.iter().filter(|file| FileKind::of(file) == Some(FileKind::Log)).collect();
        let argument = |log: &&PathBuf| match log.extension() {
            _ if logs.len() <= MAX_LISTED_LOGS => path_argument(log),
            Some(extension) => format!("{wildcard}.{}", quoted(&extension.to_string_lossy())),
            None => wildcard.clone(),
        };
        let arguments: BTreeSet<String> = logs.iter().map(argument).collect();
        if arguments.contains(&wildcard) {
            // This matches the files of every other pattern, which would be imported twice.
            return Some(wildcard);
        }
        if !arguments.is_empty() {
            return Some(Vec::from_iter(arguments).join(" "));
        }
    }
    None
}

fn visible_entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|it| !it.file_name().to_string_lossy().starts_with('.')).map(|it| it.path())
}

fn path_argument(path: &Path) -> String {
    quoted(&path.components().as_path().to_string_lossy()).to_string()
}
