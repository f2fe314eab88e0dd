//! Starts child processes and makes sure that they don't outlive Kvorum, however it exits. The
//! children include nodes, etcd members, workers, and the browsers that the tests use.
//!
//! # Design
//!
//! Each child leads its own process group, so one signal kills or pauses its descendants too.
//! Kvorum can't clean up after itself if it's killed, so it leaves that to a *guard*, which is a
//! shell that reads group IDs from a pipe. When Kvorum exits, the OS closes the pipe and the guard
//! kills the remaining groups. On Linux, the guard also finds descendants that have left their
//! group, by looking for an environment variable that they inherited.
//!
//! The kernel's parent-death signal, which `setpriv` and the `process-wrap` crate use, wouldn't be
//! enough. It exists only on Linux, and it doesn't reach a child's own children.
//!
//! A [worker](crate::worker) starts no children and notices on its own when Kvorum has exited. It
//! therefore needs neither a group nor the guard, and it also runs on Windows. There, if only
//! Kvorum is killed, the worker keeps running until it finishes its job.

use std::io::{self, Write};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::thread;
use std::time::Duration;

use crate::lock;
use crate::system::platform::{self, Signal};

/// How often to call [`Process::exit_status`]. Waiting for a process's pipes to close isn't
/// reliable, because a descendant may keep them open.
pub(crate) const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(25);

/// How often and how many times to check whether a paused child has stopped.
const STOP_POLL_INTERVAL: Duration = Duration::from_millis(1);
const MAX_STOP_POLLS: u32 = 500;

/// The guard recognizes this process's descendants by this environment variable.
const RUN_ID_VARIABLE: &str = "KVORUM_RUN";

/// Reads `+ ID` and `- ID` lines to track the running groups. When its input ends, it kills those
/// groups and every process whose environment contains `$0`, which is `KVORUM_RUN=<run ID>`.
const GUARD_SCRIPT: &str = r#"trap '' HUP INT TERM
groups=' '
while read -r sign group; do
  if [ "$sign" = + ]; then groups="$groups$group "; else groups="${groups%% $group *} ${groups#* $group }"; fi
done
for group in $groups; do kill -s KILL -- "-$group"; done
for file in $(grep -lsF "$0" /proc/[0-9]*/environ); do pid=${file#/proc/}; kill -s KILL "${pid%/environ}"; done"#;

static GUARD: Mutex<Option<Guard>> = Mutex::new(None);

/// A shell that kills our remaining child processes when we exit.
struct Guard {
    stdin: ChildStdin,
    run_id: String,
}

impl Guard {
    fn start() -> io::Result<Self> {
        let random = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
        let run_id = format!("{random:016x}");

        let mut command = Command::new("/bin/sh");
        command.args(["-c", GUARD_SCRIPT, &format!("{RUN_ID_VARIABLE}={run_id}")]);
        command.env("PATH", "/usr/bin:/bin");

        // If another Kvorum process started us, its guard must not kill ours before it's finished.
        command.env_remove(RUN_ID_VARIABLE);

        // The guard must not receive the terminal's Ctrl-C or hold our output pipes open.
        platform::lead_new_group(&mut command)?;
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());

        let shell = command
            .spawn()
            .map_err(|error| io::Error::other(format!("can't start /bin/sh: {error}")))?;
        Ok(Self { stdin: shell.stdin.expect("stdin is piped"), run_id })
    }

    fn add_group(&mut self, group_id: u32) {
        self.send(&format!("+ {group_id}\n"));
    }

    fn remove_group(&mut self, group_id: u32) {
        self.send(&format!("- {group_id}\n"));
    }

    fn send(&mut self, line: &str) {
        // If the guard was killed, we can carry on, because dropping a `Process` still kills it.
        let _ = self.stdin.write_all(line.as_bytes());
    }
}

/// A child process. Dropping this kills the process, along with its group if it leads one.
#[derive(Debug)]
pub struct Process {
    child: Child,
    leads_group: bool,
}

impl Process {
    /// Starts a command in a new process group, which the guard kills if Kvorum exits first. The
    /// first call also starts the guard.
    pub fn start(command: &mut Command) -> io::Result<Self> {
        let mut guard_slot = lock(&GUARD);
        let guard = match &mut *guard_slot {
            Some(guard) => guard,
            empty_slot => empty_slot.insert(Guard::start()?),
        };

        platform::lead_new_group(command)?;
        let child = command.env(RUN_ID_VARIABLE, &guard.run_id).spawn()?;
        guard.add_group(child.id());
        Ok(Self { child, leads_group: true })
    }

    /// Starts a worker in our own process group, so that the terminal's Ctrl-C and Ctrl-Z reach it.
    pub fn start_worker(command: &mut Command) -> io::Result<Self> {
        Ok(Self { child: command.spawn()?, leads_group: false })
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    /// Gives access to the underlying child process and its pipes.
    pub fn child_mut(&mut self) -> &mut Child {
        &mut self.child
    }

    /// Pauses or resumes the whole group. Pausing waits for the child to stop, but it can't wait
    /// for the child's descendants.
    pub fn set_paused(&self, is_paused: bool) -> io::Result<()> {
        let signal = if is_paused { Signal::Pause } else { Signal::Resume };
        platform::signal_group(self.child.id(), signal)?;

        if is_paused {
            self.wait_until_stopped();
        }
        Ok(())
    }

    /// A signal doesn't take effect until one of the child's threads is scheduled to receive it.
    /// Until then, its other threads could still respond to a request that was sent after the
    /// pause. The wait is limited, because a child that's stuck in a disk operation can't stop.
    fn wait_until_stopped(&self) {
        for _ in 0..MAX_STOP_POLLS {
            if !platform::is_child_running(self.child.id()) {
                return;
            }
            thread::sleep(STOP_POLL_INTERVAL);
        }
    }

    /// Returns the exit status without waiting, or `None` if the process is still running.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The group may already be gone, so ignore errors. The process may also have left its
        // group, so kill it separately.
        if self.leads_group {
            let _ = platform::signal_group(self.child.id(), Signal::Kill);
        }
        let _ = self.child.kill();
        let _ = self.child.wait();

        if self.leads_group
            && let Some(guard) = &mut *lock(&GUARD)
        {
            guard.remove_group(self.child.id());
        }
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::fs;

    use super::*;

    fn is_stopped(process: &Process) -> bool {
        let status = fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap();
        status.contains("State:\tT")
    }

    #[test]
    fn pausing_returns_only_once_the_process_has_stopped() {
        let process = Process::start(Command::new("sleep").arg("600")).unwrap();

        // A signal sometimes takes effect at once, so a single attempt would prove little.
        for attempt in 1..=100 {
            process.set_paused(true).unwrap();
            assert!(is_stopped(&process), "attempt {attempt}");

            process.set_paused(false).unwrap();
            assert!(!is_stopped(&process), "attempt {attempt}");
        }
    }
}
