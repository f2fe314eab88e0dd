//! Interrupts `cargo xtask serve` alone, as an editor's stop button or `kill -INT` does.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MAX_POLLS: usize = 1_500;

/// Stands in for Cargo. Like Cargo, it leaves the work to a child, which records its process ID.
const SLOW_CARGO: &str = r#"#!/bin/sh
sh -c 'echo $$ > "$0.new" && mv "$0.new" "$0" && exec sleep 60' "$(dirname "$0")/compiler"
exit 1"#;

/// Claims that the WebAssembly target is installed.
const RUSTC: &str = "#!/bin/sh\necho /";

#[track_caller]
fn wait_until(what: &str, condition: impl Fn() -> bool) {
    for _ in 0..MAX_POLLS {
        if condition() {
            return;
        }
        thread::sleep(POLL_INTERVAL);
    }
    panic!("timed out waiting for {what}");
}

/// A shell writes the file, because a child that another test forks would keep it open for writing.
fn add_executable(file: &Path, text: &str) {
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"printf %s "$0" > "$1" && chmod +x "$1""#, text]).arg(file);
    assert!(shell.status().expect("a shell").success());
}

fn is_running(process_id: &str) -> bool {
    let status = fs::read_to_string(format!("/proc/{process_id}/status"));
    status.is_ok_and(|status| !status.contains("zombie"))
}

#[test]
fn interrupting_serve_also_stops_its_builds() {
    let tools = tempfile::tempdir().unwrap();
    add_executable(&tools.path().join("cargo"), SLOW_CARGO);
    add_executable(&tools.path().join("rustc"), RUSTC);
    let path = format!("{}:{}", tools.path().display(), env::var("PATH").unwrap());

    // Start the server, and wait for the fake compiler to write its process ID.
    let mut command = Command::new(env!("CARGO_BIN_EXE_xtask"));
    command.args(["serve", "--port", "0"]).env("PATH", path);
    let mut xtask = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let pid_file = tools.path().join("compiler");
    wait_until("a build", || pid_file.exists());

    Command::new("sh").args(["-c", &format!("kill -INT {}", xtask.id())]).status().unwrap();

    // 130 is the conventional exit code after SIGINT.
    assert_eq!(xtask.wait().unwrap().code(), Some(130));
    let compiler = fs::read_to_string(pid_file).unwrap();
    wait_until("the end of the build", || !is_running(compiler.trim()));
}
