//! Ctrl-C prints the result so far. Each of these tests would otherwise run for an hour.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use super::processes::store;
use super::{Folder, RAFT, assert_has, expect_status};

#[derive(Clone, Copy)]
enum Receiver {
    /// As a terminal sends it.
    Group,
    /// As `kill` or a CI runner sends it.
    Process,
}

/// Interrupts a test as soon as it has begun, and returns its report.
fn interrupted(folder: &Folder, arguments: &str, receiver: Receiver) -> String {
    let mut command = folder.command(&format!("test {arguments} --time-limit 60m"));
    command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut kvorum = command.spawn().expect("it starts");
    let mut stderr = BufReader::new(kvorum.stderr.take().expect("stderr is piped")).lines();
    assert_has(&stderr.next().expect("a line").expect("text"), &["Testing ", "Ctrl-C"]);
    let sign = if matches!(receiver, Receiver::Group) { "-" } else { "" };
    let kill = format!("kill -s INT -- {sign}{}", kvorum.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().expect("a shell").success());
    let (report, _) = expect_status(kvorum.wait_with_output().expect("it ends"), 2);
    assert!(report.starts_with("INCONCLUSIVE: the test was interrupted."), "{report}");
    report
}

#[test]
fn a_search_in_a_worker_reports_its_runs() {
    let folder = Folder::with(&[("raft.js", RAFT)]);
    for receiver in [Receiver::Group, Receiver::Process] {
        let report = interrupted(&folder, "raft.js --nodes 3 --junit result.xml", receiver);
        assert_has(&report, &["tested in simulated time: ", "election-safety: holds ("]);
        assert_has(&folder.read("result.xml"), &["inconclusive: the test was interrupted"]);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_search_of_processes_reports_its_runs() {
    let folder = store(true, "if message['dest'] != 'n1': return {'type': 'error', 'code': 11}");
    let report = interrupted(&folder, "python3 -S node.py --faults none", Receiver::Group);
    assert_has(&report, &["tested in simulated time: "]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_reports_its_requests_and_saves_its_trace() {
    let folder = store(false, "pass");
    let test = "python3 -S node.py --nodes 1 --save storm.trace";
    let report = interrupted(&folder, test, Receiver::Group);
    assert_has(
        &report,
        &["tested in real time: ", "program: holds (1 node)", "not checked: liveness"],
    );
    folder.text("replay storm.trace", 0);
}
