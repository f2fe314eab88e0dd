//! Handles Ctrl-C.
//!
//! A terminal interrupts every process in a job, but an editor's stop button or `kill -INT` may
//! reach only xtask. Cargo doesn't pass the signal on to its compilers either, so xtask sends it to
//! all of its descendants. On Windows, Ctrl-C always reaches the whole console.

use std::io::{self, Write};
use std::process;

/// The status that shells report for a process that was killed by Ctrl-C.
const EXIT_INTERRUPTED: i32 = 130;

/// Passes Ctrl-C on to every process that xtask has started, and then exits.
pub(crate) fn interrupt_descendants_and_exit() {
    // Holding this lock keeps the main thread from reporting an interrupted build as an error.
    let mut stderr = io::stderr().lock();

    #[cfg(unix)]
    unix::interrupt_descendants();

    // The terminal may be gone already.
    let _ = writeln!(
        stderr,
        "\nInterrupted. If you run the command again, it will reuse everything built so far."
    );
    process::exit(EXIT_INTERRUPTED);
}

#[cfg(unix)]
mod unix {
    use std::fs;
    use std::process::Command;

    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;

    struct Process {
        id: Pid,
        parent: Pid,
    }

    impl Process {
        fn parse(id: &str, parent: &str) -> Option<Self> {
            let parse_id = |text: &str| text.trim().parse().ok().map(Pid::from_raw);
            Some(Self { id: parse_id(id)?, parent: parse_id(parent)? })
        }
    }

    /// Sends `SIGINT` to this process's children, their children, and so on.
    pub(super) fn interrupt_descendants() {
        // Small Linux containers often lack `ps`, and macOS has no `/proc`.
        let processes = if cfg!(target_os = "linux") { list_from_proc() } else { list_from_ps() };
        let processes = processes.unwrap_or_default();

        let mut parents = vec![Pid::this()];
        while let Some(parent) = parents.pop() {
            for child in processes.iter().filter(|process| process.parent == parent) {
                // The child may have exited in the meantime.
                let _ = kill(child.id, Signal::SIGINT);
                parents.push(child.id);
            }
        }
    }

    fn list_from_proc() -> Option<Vec<Process>> {
        let read_process = |entry: fs::DirEntry| {
            let status = fs::read_to_string(entry.path().join("status")).ok()?;
            let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"))?;
            Process::parse(entry.file_name().to_str()?, parent)
        };
        Some(fs::read_dir("/proc").ok()?.flatten().filter_map(read_process).collect())
    }

    fn list_from_ps() -> Option<Vec<Process>> {
        let output = Command::new("ps").args(["-A", "-o", "pid=", "-o", "ppid="]).output().ok()?;
        let parse_line = |line: &str| {
            let (id, parent) = line.trim().split_once(' ')?;
            Process::parse(id, parent)
        };
        Some(String::from_utf8_lossy(&output.stdout).lines().filter_map(parse_line).collect())
    }
}
