//! A node's process with all its children. None of them outlives this program, however it ends.
//!
//! # Design
//!
//! Each node is a process group, so that one signal kills or pauses its children too. A program that is killed can't clean up,
//! so a *guard* does: a shell that reads the numbers of the groups from a pipe. The system closes that pipe when this program
//! ends, and the guard kills the groups that are left. On Linux it also finds children that have left their group, by a
//! variable that they have inherited.

use std::io::{self, Write};
use std::path::Path;
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result, anyhow};

use super::Program;
use crate::platform::{self, Signal};

/// The variable that names a node's own folder.
pub const DATA: &str = "KVORUM_DATA";

/// The variable by which the guard recognizes the processes of this program.
const MARK: &str = "KVORUM_RUN";

/// The guard's script; `$0` is the variable with its value.
const SCRIPT: &str = r#"trap '' HUP INT TERM
groups=' '
while read -r sign group; do
  if [ "$sign" = + ]; then groups="$groups$group "; else groups="${groups%% $group *} ${groups#* $group }"; fi
done
for group in $groups; do kill -s KILL -- "-$group"; done
for file in $(grep -lsF "$0" /proc/[0-9]*/environ); do pid=${file#/proc/}; kill -s KILL "${pid%/environ}"; done"#;

static GUARD: Mutex<Option<Guard>> = Mutex::new(None);

struct Guard {
    pipe: ChildStdin,
    mark: String,
}

impl Guard {
    fn start() -> Result<Self> {
        let mark = format!("{:016x}", getrandom::u64().map_err(|why| anyhow!("{why}"))?);
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, &format!("{MARK}={mark}")]).env("PATH", "/usr/bin:/bin");
        // Ctrl-C in the terminal must not reach it, and nobody waits for its output.
        platform::lead_new_group(&mut command)?;
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut shell = command.spawn().context("/bin/sh can't be started")?;
        Ok(Self { pipe: shell.stdin.take().context("/bin/sh has no input")?, mark })
    }

    fn tell(&mut self, sign: char, group: u32) {
        // If somebody has killed the guard, a process still ends when it is dropped.
        let _ = self.pipe.write_all(format!("{sign} {group}\n").as_bytes());
    }
}

/// A process that runs. Dropping it kills it, with its children.
#[derive(Debug)]
pub struct Process {
    child: Child,
    group: u32,
}

/// The pipes of a process.
#[derive(Debug)]
pub struct Pipes {
    pub stdin: ChildStdin,
    pub stdout: ChildStdout,
    pub stderr: ChildStderr,
}

impl Process {
    /// Starts the program for a node that keeps its data in `folder`.
    ///
    /// # Errors
    /// Why it can't be started, and what to do.
    pub fn start(program: &Program, folder: &Path) -> Result<(Self, Pipes)> {
        let mut guard = GUARD.lock().unwrap_or_else(PoisonError::into_inner);
        let guard = match &mut *guard {
            Some(guard) => guard,
            none => none.insert(Guard::start()?),
        };
        let mut command = Command::new(program.file());
        command.args(program.arguments()).env(DATA, folder).env(MARK, &guard.mark);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        platform::lead_new_group(&mut command)?;
        let mut child = command.spawn().map_err(|why| program.refused(&why))?;
        let group = child.id();
        guard.tell('+', group);
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(stderr)) = pipes else {
            unreachable!("all three were asked for")
        };
        Ok((Self { child, group }, Pipes { stdin, stdout, stderr }))
    }

    /// Pauses or resumes it, with its children.
    ///
    /// # Errors
    /// That the system refuses.
    pub fn pause(&self, is_paused: bool) -> io::Result<()> {
        platform::signal_group(self.group, if is_paused { Signal::Pause } else { Signal::Resume })
    }

    /// How it has ended by itself, if it has.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // All of them may have ended already, and the first may have left its group.
        let _ = platform::signal_group(self.group, Signal::Kill);
        let _ = self.child.kill();
        let _ = self.child.wait();
        if let Some(guard) = &mut *GUARD.lock().unwrap_or_else(PoisonError::into_inner) {
            guard.tell('-', self.group);
        }
    }
}

/// Whether a line on stderr explains the end of a process better than an earlier one. Python names its error in the last
/// line; Go, Rust, Java and Node.js print more lines after it.
pub(crate) fn explains_better(line: &str, earlier: &str) -> bool {
    let names_error = |line: &str| {
        ["Error:", "error:", "Exception", "panic"].iter().any(|word| line.contains(word))
    };
    !line.starts_with(' ') && (names_error(line) || !names_error(earlier))
}
