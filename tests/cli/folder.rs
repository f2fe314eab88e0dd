//! Runs `kvorum` in a temporary folder and checks its exit status.

use std::fs;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use crate::binary;

/// A user's folder, in which the commands run.
pub(crate) struct Folder(pub(crate) TempDir);

impl Folder {
    pub(crate) fn with_files(files: &[(&str, &str)]) -> Self {
        let folder = TempDir::new().expect("a folder");
        for (name, text) in files {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().expect("a parent")).expect("a subfolder");
            fs::write(file, text).expect("the folder is writable");
        }
        Self(folder)
    }

    /// Uses a shell to write the file. If this process had it open while another test forked,
    /// running it would fail with "text file busy".
    #[cfg(unix)]
    pub(crate) fn add_executable(&self, name: &str, text: &str) {
        let mut shell = Command::new("sh");
        shell.args(["-c", r#"printf %s "$1" > "$0" && chmod +x "$0""#, name, text]);
        assert!(shell.current_dir(self.0.path()).status().expect("a shell").success());
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }

    pub(crate) fn file_names(&self) -> Vec<String> {
        let entries = fs::read_dir(self.0.path()).expect("a folder").flatten();
        let mut names: Vec<_> = entries.map(|it| it.file_name().display().to_string()).collect();
        names.sort();
        names
    }

    /// Builds a `kvorum` command from arguments that are separated by single spaces.
    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut command = binary::command(&[]);
        command.args(arguments.split(' ')).current_dir(self.0.path()).stdin(Stdio::null());
        command.env("KVORUM_STEP_SECONDS", "60").env("PYTHONDONTWRITEBYTECODE", "1");
        command
    }

    /// Runs a command that must exit with `status`, and returns its stdout and stderr.
    pub(crate) fn stdout_and_stderr(&self, arguments: &str, status: i32) -> (String, String) {
        assert_status(binary::output_of(&mut self.command(arguments)), status)
    }

    pub(crate) fn stdout(&self, arguments: &str, status: i32) -> String {
        self.stdout_and_stderr(arguments, status).0
    }

    pub(crate) fn json(&self, arguments: &str, status: i32) -> Value {
        let text = self.stdout(&format!("{arguments} --json"), status);
        serde_json::from_str(&text).expect(&text)
    }
}

/// Asserts that a command exited with `status`, and returns its stdout and stderr.
#[track_caller]
pub(crate) fn assert_status(output: Output, status: i32) -> (String, String) {
    let (code, stdout, stderr) = binary::status_and_streams(output);
    assert_eq!(code, Some(status), "{stdout}{stderr}");
    (stdout, stderr)
}

#[track_caller]
pub(crate) fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in:\n{text}");
    }
}
