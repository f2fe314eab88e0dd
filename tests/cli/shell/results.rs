//! A failure is never hidden, even if nobody reads the output.

use std::io;
use std::process::Stdio;

use super::{SCRIPT, SUBMISSIONS};
use crate::folder::{Folder, assert_contains_all};

/// Violates leader completeness by electing n3, which lacks a committed entry.
const LOST_ENTRY: &str = "logs 1 / 1 / -
rule election-restriction off
timeout n3
wait until leader n3
set x y via n3
";

fn closed_pipe() -> Stdio {
    io::pipe().expect("a pipe").1.into()
}

#[test]
fn a_closed_pipe_changes_neither_the_status_nor_the_saved_file() {
    // This script prints many lines before it fails.
    let failing = format!("{}expect leader n9", "wait 1ms\n".repeat(600));
    let journal = include_str!("../../recorded/journals/0.3.0-small.journal").replace('❤', "❥");

    for (arguments, status) in [
        ("run passing --save saved", 0),
        ("run failing --save saved", 1),
        ("swarm --seeds 0..40 --first --rule-off consistency-check --save saved", 1),
        ("test throws.js --runs 1 --save saved", 1),
        ("dump --salvage damaged", 1),
        ("trace failing", 1),
        ("run missing", 2),
        ("grade class.csv", 1),
    ] {
        let folder = Folder::with_files(&[
            ("passing", SCRIPT),
            ("failing", &failing),
            ("throws.js", "({ start() { throw new Error('oops'); } })"),
            ("damaged/run.journal", &journal),
            SUBMISSIONS,
        ]);
        let mut command = folder.command(arguments);
        command.stdout(closed_pipe()).stderr(closed_pipe());

        assert_eq!(command.status().unwrap().code(), Some(status), "{arguments}");
        if arguments.contains("--save") {
            assert_contains_all(&folder.read("saved"), &["# Kvorum recording"]);
        }
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_closed_pipe_changes_neither_the_status_nor_the_trace_of_real_processes() {
    let echo = include_str!("../../../content/programs/nodes/echo.py");

    for (script, status) in [("cluster 1\nwait 1ms", 0), ("cluster 1\nkill n9", 1)] {
        let folder = Folder::with_files(&[("echo.py", echo), ("story", script)]);
        let mut command = folder.command("run story --save saved --patience 60000 --on");
        command.arg("python3 -S echo.py").stdout(closed_pipe()).stderr(closed_pipe());

        assert_eq!(command.status().unwrap().code(), Some(status), "{script}");
        assert!(!folder.read("saved").is_empty(), "{script}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn output_lost_to_a_full_disk_is_an_error_but_the_run_is_still_saved() {
    let folder = Folder::with_files(&[("story", SCRIPT)]);
    let full_disk = std::fs::File::options().write(true).open("/dev/full").unwrap();
    let output = folder.command("run story --save saved").stdout(full_disk).output().unwrap();

    let (_, error) = crate::folder::assert_status(output, 2);
    assert!(error.starts_with("error: Couldn't write the output"), "{error}");
    assert_contains_all(&folder.read("saved"), &["Zürich"]);
}

#[test]
fn run_reports_violations_even_if_they_are_expected() {
    for (ending, status) in
        [("", 1), ("cluster 3\nwait leader", 1), ("expect violates leader-completeness", 0)]
    {
        let folder = Folder::with_files(&[("story", &format!("{LOST_ENTRY}{ending}"))]);
        assert_contains_all(
            &folder.stdout("run story", status),
            &["violation at ", "leader-completeness: "],
        );

        let report = folder.json("run story", status);
        assert_eq!(report["violations"][0]["property"], "leader-completeness");
    }
}

#[test]
fn run_mentions_no_violation_if_there_is_none() {
    let report = Folder::with_files(&[("story", SCRIPT)]).stdout("run story", 0);

    assert!(!report.contains("violation"), "{report}");
}
