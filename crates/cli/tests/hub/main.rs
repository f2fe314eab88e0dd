//! Tests the hub's binary: its flags, a class under load, and clusters of processes.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

mod crashes;
mod data_speed;
mod interface;
#[cfg(target_os = "linux")]
mod load;
#[cfg(unix)]
mod nodes;
#[allow(dead_code, reason = "the server's own tests use the rest")]
#[path = "../../../server/tests/hub/participant.rs"]
mod participant;
#[allow(dead_code, reason = "the server's own tests use the rest")]
#[path = "../../../server/tests/hub/support.rs"]
mod support;

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::thread;

use kvorum_process::supervisor::Process;

/// Starts the hub's binary on a free port, and waits for the first line of its output in which `find` finds something.
/// Dropping the process kills it.
fn hub_process<T>(flags: &[&str], find: impl Fn(&str) -> Option<T>) -> (Process, T) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hub"));
    command.args(["--with-parent", "--listen", "127.0.0.1:0"]).args(flags).stdout(Stdio::piped());
    let mut process = Process::start_worker(&mut command).unwrap();
    let mut lines = BufReader::new(process.child().stdout.take().unwrap()).lines();
    let result = lines.find_map(|line| find(line.unwrap().trim())).unwrap();
    thread::spawn(move || lines.for_each(drop));
    (process, result)
}
