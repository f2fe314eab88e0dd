//! `kvorum test`: its choice of clock and faults, its report in three forms, Ctrl-C, and
//! `kvorum open`.

#[cfg(unix)]
mod etcd;
mod files;
#[cfg(unix)]
mod interrupts;
mod javascript;
mod lab;
#[cfg(unix)]
mod maelstrom;
#[cfg(unix)]
mod output_files;
#[cfg(unix)]
mod processes;
mod slips;
mod tutorial;
mod verdicts;

use std::fs;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use tempfile::TempDir;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const RAFT: &str = include_str!("../../../content/programs/raft.js");

/// `raft.js` without its rule of one vote in a term.
fn votes_twice() -> String {
    let rule = "if (this.votedFor && this.votedFor !== from) voteGranted = false;";
    assert!(RAFT.contains(rule));
    RAFT.replace(rule, "")
}

/// A user's folder, in which the commands run.
struct Folder(TempDir);

impl Folder {
    fn with(files: &[(&str, &str)]) -> Self {
        let folder = TempDir::new().expect("a folder");
        for (name, text) in files {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().expect("a parent")).expect("a subfolder");
            fs::write(file, text).expect("the folder takes files");
        }
        Self(folder)
    }

    /// A shell writes the file: a child that another test forks while we have it open would make it
    /// "busy".
    #[cfg(unix)]
    fn add_executable(&self, name: &str, text: &str) {
        let mut shell = Command::new("sh");
        shell.args(["-c", r#"printf %s "$1" > "$0" && chmod +x "$0""#, name, text]);
        assert!(shell.current_dir(self.0.path()).status().expect("a shell").success());
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }

    fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(self.0.path()).expect("a folder").flatten();
        let mut names: Vec<_> = entries.map(|it| it.file_name().display().to_string()).collect();
        names.sort();
        names
    }

    /// The command with these arguments, which are separated by single spaces.
    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kvorum"));
        command.args(arguments.split(' ')).current_dir(self.0.path()).stdin(Stdio::null());
        command.env("KVORUM_STEP_SECONDS", "60").env("PYTHONDONTWRITEBYTECODE", "1");
        command
    }

    /// Runs a command that must end with this status, and returns its stdout and stderr.
    fn output(&self, arguments: &str, status: i32) -> (String, String) {
        expect_status(self.command(arguments).output().expect("it starts"), status)
    }

    fn text(&self, arguments: &str, status: i32) -> String {
        self.output(arguments, status).0
    }

    fn json(&self, arguments: &str, status: i32) -> Value {
        let text = self.text(&format!("{arguments} --json"), status);
        serde_json::from_str(&text).expect(&text)
    }
}

fn expect_status(output: Output, status: i32) -> (String, String) {
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|it| String::from_utf8(it).expect("text"));
    assert_eq!(output.status.code(), Some(status), "{stdout}{stderr}");
    (stdout, stderr)
}

fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "no `{part}` in:\n{text}"));
}

/// The arguments of the command that a report prints after this label.
fn suggested<'a>(report: &'a str, label: &str) -> &'a str {
    let line = report.lines().find_map(|line| line.strip_prefix(label)).expect(report);
    line.split_once(' ').expect("a command with arguments").1
}
