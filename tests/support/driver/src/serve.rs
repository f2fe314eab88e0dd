//! A development server, started as a developer starts it, and the README's lines for a terminal.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::files;
use crate::process::{self, Process};

/// The lines of the README, and their answers.
pub const SET: &str = r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#;
pub const GET: &str = r#"curl "http://localhost:8080/get?key=myKey""#;
pub const SUCCESS: &str = r#"{"status":"success"}"#;
pub const VALUE: &str = r#"{"value":"myValue"}"#;

/// Longer than a cold build on a busy machine.
const BUILD_TIMEOUT: Duration = Duration::from_secs(1_200);

/// The server and its child processes, stopped on drop.
pub struct DevServer {
    process: Process,
    log: PathBuf,
}

impl DevServer {
    /// Starts a command. Its output stays in `target/tmp/NAME.txt`.
    pub fn start(command: &mut Command, name: &str) -> Self {
        let log = files::output_path(&format!("{name}.txt"));
        let output = File::create(&log).expect("a file for the output");
        command.stdout(output.try_clone().expect("the same file")).stderr(output);
        Self { process: process::start(command), log }
    }

    /// Waits until it has printed these words so many times, and returns the rest of the last such
    /// line.
    ///
    /// # Panics
    /// If it ends before that, or takes longer than any build.
    pub async fn says(&mut self, words: &str, times: usize) -> String {
        let said = async {
            loop {
                let (has_ended, output) = (self.process.exit_status().is_some(), self.output());
                let rest = output.split(words).nth(times).and_then(|rest| rest.split_once('\n'));
                if let Some((rest, _)) = rest {
                    return rest.to_owned();
                }
                assert!(!has_ended, "it has ended without {words:?}: {output}");
                sleep(Duration::from_millis(100)).await;
            }
        };
        let said = timeout(BUILD_TIMEOUT, said).await;
        said.unwrap_or_else(|_| panic!("it does not say {words:?}: {}", self.output()))
    }

    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned()
    }

    /// Kills the server alone, and none of the processes that it has started.
    pub fn kill(&mut self) {
        // The server may already have exited.
        let _ = self.process.child_mut().kill();
        let _ = self.process.child_mut().wait();
    }
}

/// Types a line with `curl` into a shell, and returns its output.
pub async fn typed(line: &str) -> String {
    let line = line.to_owned();
    let run = move || Command::new("sh").args(["-c", &format!("{line} --silent")]).output();
    let output = spawn_blocking(run).await.expect("it runs").expect("a shell");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim_end().to_owned()
}
