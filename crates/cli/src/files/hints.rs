//! Suggests the right command when a file or folder is passed to the wrong one. The advice is only
//! given after a command has failed, so a wrong guess can't cause valid input to be rejected.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Error, anyhow};
use kvorum_lab::Lab;

use crate::files;
use crate::output::quoted;

/// The most files to examine at each level of a folder when looking for logs.
const MAX_EXAMINED_FILES: usize = 200;

/// The most logs that a suggested command lists by name. Beyond that, it uses wildcards.
const MAX_LISTED_LOGS: usize = 9;

/// The kinds of input file, each of which belongs to a different command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileKind {
    Program,
    Script,
    Recording,
    Log,
}

impl FileKind {
    /// Guesses a file's kind from its extension and the beginning of its text.
    pub(crate) fn of(file: &Path) -> Option<Self> {
        // Only look at regular files, because a pipe can't be read twice.
        if !file.is_file() {
            return None;
        }
        let text = files::beginning(file).ok()?;
        if files::is_recording(&text) {
            return Some(Self::Recording);
        }

        let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_executable_or_binary = text.starts_with("#!") || text.contains('\0');
        match extension.as_str() {
            "js" | "mjs" | "go" | "py" | "rb" | "wasm" => Some(Self::Program),
            _ if is_executable_or_binary => None,
            "kvorum" => Some(Self::Script),
            "log" => Some(Self::Log),
            _ => kvorum_import::is_log(&text).then_some(Self::Log),
        }
    }

    /// Suggests the command for this kind of file, passing it as many of `files` as it accepts.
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

/// Suggests another command if the first argument is a file that isn't of the `expected` kind.
pub(crate) fn wrong_command_hint(
    arguments: &[impl AsRef<Path>],
    expected: FileKind,
) -> Option<String> {
    let first_file = arguments.first()?.as_ref();
    let kind = FileKind::of(first_file).filter(|kind| *kind != expected)?;
    let files_of_kind =
        arguments.iter().map(AsRef::as_ref).filter(|file| FileKind::of(file) == Some(kind));
    Some(format!("{}: {}", first_file.display(), kind.advice(files_of_kind)))
}

/// Builds the error for a `folder` among the `arguments` of `kvorum import`, which only accepts
/// files. It suggests importing the folder's logs, testing its Go program, or both.
pub(crate) fn import_folder_error(folder: &Path, arguments: &[PathBuf]) -> String {
    let name = folder.display();
    let has_logs = log_arguments(folder).is_some();
    let import = if has_logs { import_command(arguments) } else { None };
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
pub(crate) fn add_folder_hint(targets: &[String], error: Error) -> Error {
    let folders = Vec::from_iter(targets.iter().map(PathBuf::from));
    if !folders.iter().all(|folder| folder.is_dir() && Lab::find(folder).is_err()) {
        return error;
    }

    match import_command(&folders) {
        Some(import) => anyhow!(
            "Kvorum found logs instead of a program. To check them, run `{import}`.\n{error:#}"
        ),
        None => anyhow!(
            "{error:#}\nTo test a program that isn't written in Go, pass the command that starts \
             it, as in `kvorum test python3 raft.py`."
        ),
    }
}

/// Builds a `kvorum import` command for these arguments, with each folder replaced by its logs. It
/// has to cover them all, because a cluster can appear to be correct when some logs are missing.
fn import_command(arguments: &[PathBuf]) -> Option<String> {
    let expand = |path: &PathBuf| {
        if path.is_dir() { log_arguments(path) } else { Some(path_argument(path)) }
    };
    let logs: Vec<_> = arguments.iter().filter_map(expand).collect();
    (!logs.is_empty()).then(|| format!("kvorum import {}", logs.join(" ")))
}

/// Returns shell arguments for the logs in a folder. If it has none, this looks one level deeper,
/// because tools such as Jepsen give each node its own subfolder.
fn log_arguments(folder: &Path) -> Option<String> {
    let mut paths = vec![folder.to_owned()];
    let mut wildcard = path_argument(folder);
    for _depth in 1..=2 {
        paths =
            paths.iter().flat_map(|path| visible_entries(path)).take(MAX_EXAMINED_FILES).collect();
        wildcard += "/*";

        let is_log = |file: &&Path| FileKind::of(file) == Some(FileKind::Log);
        let logs: Vec<&Path> = paths.iter().map(PathBuf::as_path).filter(is_log).collect();
        if !logs.is_empty() {
            return Some(names_or_patterns(&logs, &wildcard));
        }
    }
    None
}

/// Lists `logs` by name if there are only a few, and otherwise by one pattern for each extension.
/// `wildcard` is the pattern that matches every file at their level, such as `logs/*`.
fn names_or_patterns(logs: &[&Path], wildcard: &str) -> String {
    let mut arguments = BTreeSet::new();
    for log in logs {
        if logs.len() <= MAX_LISTED_LOGS {
            arguments.insert(path_argument(log));
        } else if let Some(extension) = log.extension() {
            arguments.insert(format!("{wildcard}.{}", quoted(&extension.to_string_lossy())));
        } else {
            // Only the bare wildcard matches this log. Any other pattern would then import its
            // files a second time.
            return wildcard.to_owned();
        }
    }
    Vec::from_iter(arguments).join(" ")
}

/// Lists a folder's entries apart from hidden ones. It's empty if the folder can't be read.
fn visible_entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'))
        .map(|entry| entry.path())
}

/// Quotes a path for the shell, without any trailing slash.
fn path_argument(path: &Path) -> String {
    quoted(&path.components().as_path().to_string_lossy()).to_string()
}
