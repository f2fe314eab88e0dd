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
mod tutorial;
mod usage_hints;
mod verdicts;

use crate::folder::{Folder, assert_contains_all, assert_status};

const ROOT: &str = env!("REPOSITORY");
const RAFT: &str = include_str!("../../../content/programs/raft.js");

/// Returns `raft.js` with a bug that lets a node vote twice in one term.
fn votes_twice() -> String {
    let rule = "if (this.votedFor && this.votedFor !== from) voteGranted = false;";
    assert!(RAFT.contains(rule));
    RAFT.replace(rule, "")
}

/// Returns the arguments of the command that a report prints after `label`.
fn suggested<'a>(report: &'a str, label: &str) -> &'a str {
    let line = report.lines().find_map(|line| line.strip_prefix(label)).expect(report);
    line.split_once(' ').expect("a command with arguments").1
}

/// Runs commands that must exit with status 2, and returns each one followed by its stderr.
fn error_transcript(folder: &Folder, commands: &[&str]) -> String {
    let mut transcript = String::new();
    for command in commands {
        let (_, stderr) = folder.stdout_and_stderr(command, 2);
        transcript += &format!("$ kvorum {command}\n{}", stderr.replace("\n\n", "\n"));
    }
    transcript
}
