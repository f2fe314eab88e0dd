//! A child process that is stopped with all its descendants when the tests end.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

/// A watchdog script that waits until its stdin closes: on drop, or when the tests exit in any other way. Then it
/// terminates the process group, by force after five seconds, and removes a folder.
const WATCHDOG: &str = r#"
    read -r _
    kill -s TERM -- "-$0"
    left=100
    while [ $left -gt 0 ] && kill -s 0 -- "-$0"; do sleep 0.05; left=$((left - 1)); done
    kill -s KILL -- "-$0"
    [ -z "$1" ] || rm -rf -- "$1"
"#;

/// A running process, in a process group of its own.
pub(crate) struct Process {
    process: Child,
    keeper: Child,
}

impl Process {
    /// Starts the process with no stdin.
    pub(crate) fn start(command: &mut Command) -> Self {
        Self::in_folder(command, Path::new(""))
    }

    /// Starts the process. `folder` is removed after it has exited.
    pub(crate) fn in_folder(command: &mut Command, folder: &Path) -> Self {
        let name = command.get_program().to_owned();
        let process = command.stdin(Stdio::null()).process_group(0).spawn();
        let process =
            process.unwrap_or_else(|error| panic!("{} does not start: {error}", name.display()));
        let mut keeper = Command::new("sh");
        keeper.args(["-c", WATCHDOG, &process.id().to_string()]).arg(folder);
        // In its own group, so that Ctrl-C does not kill the watchdog with the tests.
        keeper.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Self { process, keeper: keeper.spawn().expect("there is a shell") }
    }

    pub(crate) fn has_ended(&mut self) -> bool {
        !matches!(self.process.try_wait(), Ok(None))
    }

    /// Kills the process, and leaves the rest of its group running.
    pub(crate) fn kill(&mut self) {
        // It may already have exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }

    /// Takes the process's stdout, which must be piped.
    pub(crate) fn output(&mut self) -> ChildStdout {
        self.process.stdout.take().expect("its output is piped, and was not taken before")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.keeper.stdin.take());
        // Reap the process first: the watchdog would keep waiting for a zombie.
        let _ = self.process.wait();
        let _ = self.keeper.wait();
    }
}
