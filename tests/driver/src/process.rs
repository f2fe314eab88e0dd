//! A process and all that it starts, which end with the tests.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

/// Waits until its input ends: when the process is dropped, and also when the tests end in any other way. Then it ends
/// the process group, by force if that takes longer than five seconds, and removes a folder.
const KEEPER: &str = r#"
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
    /// Starts it without input.
    pub(crate) fn start(command: &mut Command) -> Self {
        Self::in_folder(command, Path::new(""))
    }

    /// Starts it with a folder that is removed after its end.
    pub(crate) fn in_folder(command: &mut Command, folder: &Path) -> Self {
        let name = command.get_program().to_owned();
        let process = command.stdin(Stdio::null()).process_group(0).spawn();
        let process =
            process.unwrap_or_else(|error| panic!("{} does not start: {error}", name.display()));
        let mut keeper = Command::new("sh");
        keeper.args(["-c", KEEPER, &process.id().to_string()]).arg(folder);
        // In a group of its own, or the keyboard's interrupt would end it with the tests.
        keeper.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Self { process, keeper: keeper.spawn().expect("there is a shell") }
    }

    pub(crate) fn has_ended(&mut self) -> bool {
        !matches!(self.process.try_wait(), Ok(None))
    }

    /// Kills it, and leaves the rest of its group running.
    pub(crate) fn kill(&mut self) {
        // It may have ended by itself.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }

    /// Its output, if that is piped.
    pub(crate) fn output(&mut self) -> ChildStdout {
        self.process.stdout.take().expect("its output is piped, and was not taken before")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.keeper.stdin.take());
        // The keeper would wait for a process that has ended as long as nobody asks how.
        let _ = self.process.wait();
        let _ = self.keeper.wait();
    }
}
