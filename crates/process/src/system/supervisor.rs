//! Child processes: nodes, etcd's members, workers, and the browsers of the tests. None outlives
//! this process, however it exits.
//!
//! # Design
//!
//! Each child leads a process group, so that one signal kills or pauses its descendants too. Kvorum
//! can't clean up when it is killed, so a *guard* does: a shell that reads the group ids from a
//! pipe. The OS closes that pipe when Kvorum exits, and the guard kills the remaining groups. On
//! Linux it also finds descendants that have left their group, by an inherited environment
//! variable.
//!
//! The kernel's signal on a parent's death, which `setpriv` and the crate `process-wrap` use, is
//! weaker: it exists only on Linux, and does not reach a child's children.
//!
//! A [worker](crate::worker) starts no children, and notices itself that Kvorum has ended. So it
//! needs neither a group nor the guard, and runs on Windows too. There, it outlives a Kvorum that
//! is killed alone, until its job ends.

use std::io::{self, Write};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::time::Duration;

use crate::lock;
use crate::system::platform::{self, Signal};

/// How often to ask [`Process::ended`]. Closed pipes are no reliable sign of an exit: a descendant
/// may keep them open.
pub(crate) const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(25);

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
    fn start() -> io::Result<Self> {
        let mark =
            format!("{:016x}", getrandom::u64().map_err(|why| io::Error::other(why.to_string()))?);
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, &format!("{MARK}={mark}")]).env("PATH", "/usr/bin:/bin");
        // If a Kvorum has started this one, its guard must not kill this guard before the work is
        // done.
        command.env_remove(MARK);
        // The guard must not get the terminal's Ctrl-C, nor hold our output pipes open.
        platform::lead_new_group(&mut command)?;
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let failed = |why| io::Error::other(format!("can't start /bin/sh: {why}"));
        let pipe = command.spawn().map_err(failed)?.stdin.expect("stdin is piped");
        Ok(Self { pipe, mark })
    }

    fn send(&mut self, sign: char, group: u32) {
        // Even if the guard was killed, dropping a process still kills it.
        let _ = self.pipe.write_all(format!("{sign} {group}\n").as_bytes());
    }
}

/// A running process. Dropping it kills it and its group.
#[derive(Debug)]
pub struct Process {
    child: Child,
    leads_group: bool,
}

impl Process {
    /// Starts a command in a new process group.
    pub fn start(command: &mut Command) -> io::Result<Self> {
        let mut guard = lock(&GUARD);
        let guard = match &mut *guard {
            Some(guard) => guard,
            none => none.insert(Guard::start()?),
        };
        platform::lead_new_group(command)?;
        let child = command.env(MARK, &guard.mark).spawn()?;
        guard.send('+', child.id());
        Ok(Self { child, leads_group: true })
    }

    /// Starts a worker in this process's group, so that it shares the terminal, with its Ctrl-C and
    /// Ctrl-Z.
    pub fn start_worker(command: &mut Command) -> io::Result<Self> {
        Ok(Self { child: command.spawn()?, leads_group: false })
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    /// The group's leader, with its pipes.
    pub fn child(&mut self) -> &mut Child {
        &mut self.child
    }

    /// Pauses or resumes the whole group.
    pub fn pause(&self, is_paused: bool) -> io::Result<()> {
        let signal = if is_paused { Signal::Pause } else { Signal::Resume };
        platform::signal_group(self.child.id(), signal)
    }

    /// The exit status, if the process has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The group may be gone already, and the process itself may have left it.
        if self.leads_group {
            let _ = platform::signal_group(self.child.id(), Signal::Kill);
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
        if self.leads_group
            && let Some(guard) = &mut *lock(&GUARD)
        {
            guard.send('-', self.child.id());
        }
    }
}
