//! A node's process and its children. None of them outlives Kvorum, however Kvorum exits.
//!
//! # Design
//!
//! Each node is a process group, so that one signal kills or pauses its children too. Kvorum can't clean up when it is
//! killed, so a *guard* does: a shell that reads the group ids from a pipe. The OS closes that pipe when Kvorum exits,
//! and the guard kills the remaining groups. On Linux it also finds children that have left their group, by an
//! inherited environment variable.

use std::io::{self, Write};
use std::path::Path;
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result, anyhow};

use super::Program;
use crate::platform::{self, Signal};

/// The variable that names a node's own folder.
pub const DATA: &str = "KVORUM_DATA";

/// The variable by which the guard recognizes descendants of this process.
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
        // The guard must not get the terminal's Ctrl-C, nor hold our output pipes open.
        platform::lead_new_group(&mut command)?;
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut shell = command.spawn().context("/bin/sh can't be started")?;
        Ok(Self { pipe: shell.stdin.take().context("/bin/sh has no input")?, mark })
    }

    fn tell(&mut self, sign: char, group: u32) {
        // Even if the guard was killed, dropping a process still kills it.
        let _ = self.pipe.write_all(format!("{sign} {group}\n").as_bytes());
    }
}

/// A running process. Dropping it kills it and its children.
#[derive(Debug)]
pub struct Process {
    child: Child,
    group: u32,
}

#[derive(Debug)]
pub struct Pipes {
    pub stdin: ChildStdin,
    pub stdout: ChildStdout,
    pub stderr: ChildStderr,
}

impl Process {
    /// Starts the program for a node that keeps its data in `folder`. The error suggests a fix.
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

    /// Pauses or resumes the process and its children.
    pub fn pause(&self, is_paused: bool) -> io::Result<()> {
        platform::signal_group(self.group, if is_paused { Signal::Pause } else { Signal::Resume })
    }

    /// The exit status, if the process has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The group may be gone already, and the process itself may have left it.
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
