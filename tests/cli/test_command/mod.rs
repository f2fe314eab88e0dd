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

use crate::folder::{Folder, assert_has, expect_status};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const RAFT: &str = include_str!("../../../content/programs/raft.js");

/// `raft.js` without its rule of one vote in a term.
fn votes_twice() -> String {
    let rule = "if (this.votedFor && this.votedFor !== from) voteGranted = false;";
    assert!(RAFT.contains(rule));
    RAFT.replace(rule, "")
}

/// The arguments of the command that a report prints after this label.
fn suggested<'a>(report: &'a str, label: &str) -> &'a str {
    let line = report.lines().find_map(|line| line.strip_prefix(label)).expect(report);
    line.split_once(' ').expect("a command with arguments").1
}
