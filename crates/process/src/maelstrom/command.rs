//! The command that starts a node.

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, anyhow, ensure};

use crate::system::supervisor::Process;

/// The variable that names a node's own folder.
const DATA: &str = "KVORUM_DATA";

#[derive(Debug)]
pub(crate) struct Pipes {
    pub(crate) stdin: ChildStdin,
    pub(crate) stdout: ChildStdout,
    pub(crate) stderr: ChildStderr,
}

/// A program with its arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeCommand {
    /// Never empty.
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
        Self::of(words)
    }

    /// A command that the shell has already split. A single word goes through [`Self::parse`],
    /// since it may be a whole command.
    pub fn new(words: &[String]) -> Result<Self> {
        match words {
            [command] => Self::parse(command),
            _ => Self::of(words.to_vec()),
        }
    }

    fn of(words: Vec<String>) -> Result<Self> {
        ensure!(
            !words.is_empty(),
            "Specify the program for the nodes to run, such as \"python3 raft.py\"."
        );
        Ok(Self { words })
    }

    /// Starts the program for a node that keeps its data in `folder`. The error suggests a fix.
    pub(crate) fn start(&self, folder: &Path) -> Result<(Process, Pipes)> {
        let mut command = Command::new(&self.words[0]);
        command.args(&self.words[1..]).env(DATA, folder);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = Process::start(&mut command).map_err(|why| self.refused(&why))?;
        let child = process.child();
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(stderr)) = pipes else {
            unreachable!("all three are piped")
        };
        Ok((process, Pipes { stdin, stdout, stderr }))
    }

    /// A short name for the page and for files, without folders: `python3 raft.py`.
    pub fn title(&self) -> String {
        let names = self.words.iter().map(|word| word.rsplit('/').next().unwrap_or(word));
        names.collect::<Vec<_>>().join(" ").chars().take(40).collect()
    }

    /// Explains why the program could not be started, and suggests a fix.
    fn refused(&self, error: &io::Error) -> anyhow::Error {
        let (file, path) = (&self.words[0], Path::new(&self.words[0]));
        let interpreter = match path.extension().and_then(|extension| extension.to_str()) {
            Some("py") => Some("python3"),
            Some("js" | "mjs") => Some("node"),
            Some("rb") => Some("ruby"),
            Some("jar") => Some("java -jar"),
            Some("go") => Some("go run"),
            _ => None,
        };
        match (path.is_file(), interpreter, error.kind()) {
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

/// The command, quoted for a shell.
impl fmt::Display for NodeCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let typed = shlex::try_join(self.words.iter().map(String::as_str));
        f.write_str(&typed.unwrap_or_else(|_| self.words.join(" ")))
    }
}
