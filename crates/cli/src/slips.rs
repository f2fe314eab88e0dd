//! Advice for a file that was given to the wrong command. It only replaces an error, so a wrong
//! guess never refuses a file that works.

use std::path::Path;

use kvorum_trace::readers;

use super::files;
use super::output::quoted;

/// The kind of a file, as far as it decides the command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FileKind {
    Program,
    Script,
    Recording,
    Log,
}

impl FileKind {
    pub(super) fn of(file: &Path) -> Option<Self> {
        // A pipe can't be read again.
        let text = file.is_file().then(|| files::beginning(file))?.ok()?;
        let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        match extension.as_str() {
            _ if files::is_recording(&text) => Some(Self::Recording),
            "js" | "mjs" | "go" | "py" | "rb" => Some(Self::Program),
            _ if text.starts_with("#!") || text.contains('\0') => None,
            "kvorum" => Some(Self::Script),
            _ => (extension == "log" || readers::is_log(&text)).then_some(Self::Log),
        }
    }

    /// Names the command for files of this kind, with as many of them as it takes.
    pub(super) fn advice<'a>(self, files: impl IntoIterator<Item = &'a Path>) -> String {
        let (kind, command, max_files) = match self {
            Self::Program => ("a program", "test", 1),
            Self::Script => ("a script", "run", usize::MAX),
            Self::Recording => ("a saved run or a trace", "replay", 1),
            Self::Log => ("a log", "import", usize::MAX),
        };
        let argument = |file: &Path| format!(" {}", quoted(&file.to_string_lossy()));
        let arguments: String = files.into_iter().take(max_files).map(argument).collect();
        format!("this is {kind}: use `kvorum {command}{arguments}`")
    }
}

/// The advice for arguments that begin with a file of another kind than the command takes.
pub(super) fn wrong_files(arguments: &[impl AsRef<Path>], expected: FileKind) -> Option<String> {
    let first = arguments.first()?.as_ref();
    let kind = FileKind::of(first).filter(|kind| *kind != expected)?;
    let alike = arguments.iter().map(AsRef::as_ref).filter(|file| FileKind::of(file) == Some(kind));
    Some(format!("{}: {}", first.display(), kind.advice(alike)))
}
