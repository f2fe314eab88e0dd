//! Runs a development server the way a developer would, and runs the README's `curl` commands.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::files;
use crate::process::{self, Process};

/// The README's commands, followed by the responses that they should get.
pub const CURL_SET: &str = r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#;
pub const CURL_GET: &str = r#"curl "http://localhost:8080/get?key=myKey""#;
pub const SET_RESPONSE: &str = r#"{"status":"success"}"#;
pub const GET_RESPONSE: &str = r#"{"value":"myValue"}"#;

/// Longer than a cold build on a busy machine.
const BUILD_TIMEOUT: Duration = Duration::from_secs(1_200);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns a `cargo xtask serve` command. It uses the release build's Cargo profile, because that's
/// already compiled.
pub fn xtask_serve(options: &[&str]) -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(["xtask", "serve", "--cargo-profile", "web"]).args(options);
    command
}

/// A running development server. Dropping this stops it and its child processes.
pub struct DevServer {
    process: Process,
    log: PathBuf,
}

impl DevServer {
    /// Starts `command`, logging its output to `target/tmp/{name}.txt`.
    pub fn start(command: &mut Command, name: &str) -> Self {
        let log = files::output_path(&format!("{name}.txt"));
        Self { process: process::start_logging_to(command, &log), log }
    }

    /// Waits until the server has printed `expected` for the `occurrence`th time, counting from 1,
    /// and returns the rest of that line.
    ///
    /// # Panics
    /// If the server exits first, or takes longer than any build should.
    pub async fn wait_for_output(&mut self, expected: &str, occurrence: usize) -> String {
        let polling = async {
            loop {
                // Check for an exit first, so that the output we read includes the last lines.
                let has_exited = self.process.exit_status().is_some();
                let output = self.output();

                let after_match = output.split(expected).nth(occurrence);
                if let Some((rest_of_line, _)) = after_match.and_then(|it| it.split_once('\n')) {
                    return rest_of_line.to_owned();
                }
                assert!(!has_exited, "it has ended without {expected:?}: {output}");
                sleep(POLL_INTERVAL).await;
            }
        };

        let result = timeout(BUILD_TIMEOUT, polling).await;
        result.unwrap_or_else(|_| panic!("it does not say {expected:?}: {}", self.output()))
    }

    /// Returns everything that the server has printed so far.
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned()
    }

    /// Kills only the server's own process, and none of its children.
    pub fn kill(&mut self) {
        // The server may already have exited.
        let _ = self.process.child_mut().kill();
        let _ = self.process.child_mut().wait();
    }
}

/// Runs a `curl` command in a shell, asserts that it succeeds, and returns its output.
pub async fn run_curl(command: &str) -> String {
    let command = format!("{command} --silent");
    let run = move || Command::new("sh").args(["-c", &command]).output();
    let output = spawn_blocking(run).await.expect("it runs").expect("a shell");

    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim_end().to_owned()
}
