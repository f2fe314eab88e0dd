//! Parses the command that starts a node, runs it, and explains how to fix it if it can't be run.

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, anyhow, ensure};

use crate::system::supervisor::Process;

/// The environment variable that tells a node where to keep its data.
const DATA_FOLDER_VARIABLE: &str = "KVORUM_DATA";

const MAX_TITLE_CHARS: usize = 40;

#[derive(Debug)]
pub(crate) struct Pipes {
    pub(crate) stdin: ChildStdin,
    pub(crate) stdout: ChildStdout,
    pub(crate) stderr: ChildStderr,
}

/// A program with its arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeCommand {
    /// The program, followed by its arguments. This is never empty.
    words: Vec<String>,
}

impl NodeCommand {
    /// Splits a command as a shell does: `python3 "my raft.py"`. The name of an existing file is
    /// not split. Fails if the command is empty or has an unclosed quote.
    pub fn parse(command: &str) -> Result<Self> {
        let words = if Path::new(command).is_file() {
            vec![command.to_string()]
        } else {
            shlex::split(command)
                .with_context(|| format!("The command `{command}` has an unclosed quote."))?
        };
        Self::from_words(words)
    }

    /// Takes a command that the shell has already split. A single word goes through
    /// [`Self::parse`], since it may be a whole command in quotes.
    pub fn new(words: &[String]) -> Result<Self> {
        match words {
            [command] => Self::parse(command),
            _ => Self::from_words(words.to_vec()),
        }
    }

    fn from_words(words: Vec<String>) -> Result<Self> {
        ensure!(
            !words.is_empty(),
            "Specify the program for the nodes to run, such as \"python3 raft.py\"."
        );
        Ok(Self { words })
    }

    /// Starts the program for a node that keeps its data in `folder`. The error suggests a fix.
    pub(crate) fn start(&self, folder: &Path) -> Result<(Process, Pipes)> {
        let mut command = Command::new(&self.words[0]);
        command.args(&self.words[1..]).env(DATA_FOLDER_VARIABLE, folder);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());

        let mut process =
            Process::start(&mut command).map_err(|error| self.explain_start_error(&error))?;

        let child = process.child_mut();
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(stderr)) = pipes else {
            unreachable!("all three are piped")
        };
        Ok((process, Pipes { stdin, stdout, stderr }))
    }

    /// A short name for the app and for files. It leaves out folders, as in `python3 raft.py`.
    pub fn title(&self) -> String {
        let file_names: Vec<_> =
            self.words.iter().map(|word| word.rsplit('/').next().unwrap_or(word)).collect();
        file_names.join(" ").chars().take(MAX_TITLE_CHARS).collect()
    }

    /// Explains why the program couldn't be started, and suggests a fix.
    fn explain_start_error(&self, error: &io::Error) -> anyhow::Error {
        let file = &self.words[0];
        let path = Path::new(file);

        match (path.is_file(), interpreter_for(path), error.kind()) {
            (true, Some(interpreter), _) => {
                anyhow!("{file} can't be run directly. Try \"{interpreter} {self}\".")
            }
            (true, None, ErrorKind::NotFound) if !file.contains('/') => {
                anyhow!(
                    "Can't find {file} on your PATH. To run the file in this folder, use ./{file}"
                )
            }
            (true, None, ErrorKind::PermissionDenied) => {
                anyhow!("{file} is not executable. Try: chmod +x {file}")
            }
            _ if path.is_dir() => anyhow!("{file} is a folder. Specify the program inside it."),
            (false, _, ErrorKind::NotFound) => anyhow!("Can't find the program {file}."),
            _ => anyhow!("Can't start {file}: {error}."),
        }
    }
}

/// Guesses from a file's extension which command runs it.
fn interpreter_for(path: &Path) -> Option<&'static str> {
    match path.extension()?.to_str()? {
        "py" => Some("python3"),
        "js" | "mjs" => Some("node"),
        "rb" => Some("ruby"),
        "jar" => Some("java -jar"),
        "go" => Some("go run"),
        _ => None,
    }
}

/// The command, quoted for a shell.
impl fmt::Display for NodeCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = shlex::try_join(self.words.iter().map(String::as_str));
        f.write_str(&quoted.unwrap_or_else(|_| self.words.join(" ")))
    }
}
