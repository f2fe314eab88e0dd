//! The lines with which a server's process dies.

use expect_test::expect;
use kvorum_trace::TraceEventKind;

use super::{NONE, ReplayedImport, etcd_log, hashicorp_log, import_logs};

const FOLLOWS: &str = "a1 became follower at term 4";
const LOST_ENTRIES: &str = "tocommit(70) is out of range [lastIndex(2)]. Was the raft log lost?";

/// A line of etcd 3.5, written in a time zone other than UTC.
fn etcd_json(time: &str, level: &str, message: &str) -> String {
    let time = format!("2025-03-01T{time}.250+0200");
    format!(r#"{{"level":"{level}","ts":"{time}","msg":"{message}"}}"#)
}

/// A line as `journalctl` prints it, without a year or a time zone.
fn journal_line(time: &str, process: &str, line: &str) -> String {
    format!("Mar 01 {time} birch {process}: {line}\n")
}

impl ReplayedImport {
    fn crashes(&self) -> Vec<&String> {
        self.event_log.iter().filter(|sentence| sentence.contains("it crashes")).collect()
    }

    /// When the first process ended, in seconds since the first line.
    fn seconds_until_exit(&self) -> u64 {
        let mut events = self.import.events.iter();
        let exit = events.find(|event| matches!(event.what, TraceEventKind::Ended { .. }));
        exit.expect("a process has ended").at.as_millis() / 1_000
    }
}

#[test]
fn a_panic_about_lost_entries_is_explained_and_quoted_once() {
    let log = [
        journal_line("10:00:00", "etcd[7]", &etcd_json("10:00:00", "info", FOLLOWS)),
        journal_line("10:00:02", "etcd[7]", &etcd_json("10:00:02", "panic", LOST_ENTRIES)),
        journal_line("10:00:02", "etcd[7]", &format!("panic: {LOST_ENTRIES}")),
    ];

    let imported = import_logs(&[log.concat()]);

    let [crash] = imported.crashes()[..] else { panic!("{:?}", imported.crashes()) };
    expect!["n1: it crashes because it has lost entries that the leader believes it has: tocommit(70) is out of range [lastIndex(2)]. Was the raft log lost? (1.log, line 2)"].assert_eq(crash);
    expect!["n1 was a follower in term 4. Symptoms: lost-entries, stop"]
        .assert_eq(&imported.phases().join("\n"));
    assert_eq!(imported.import.understood, [3]);
}

#[test]
fn each_form_of_a_fatal_line_ends_the_process() {
    let follows = etcd_json("10:00:00", "info", FOLLOWS);
    // The quotes end the `msg` field and add an `error` field.
    let fatal = etcd_json("10:00:01", "fatal", r#"failed to open WAL","error":"file is locked"#);
    let enters = "Node at 192.0.2.1:8300 [Follower] entering Follower state";
    let in_text = etcd_log(&[&format!("10:00:00.1 {FOLLOWS}")]);

    // Each log has an ordinary line and then a fatal one, which should be quoted like this.
    for (log, quote) in [
        (format!("{follows}\n{fatal}"), "failed to open WAL, error file is locked"),
        (format!("{follows}\npanic: bad page\n\ngoroutine 1 [running]:"), "panic: bad page"),
        (format!("{follows}\nfatal error: out of memory"), "fatal error: out of memory"),
        (format!("db-1 | {follows}\ndb-1 | panic: bad page"), "panic: bad page"),
        (format!("{in_text}2025-03-01 10:00:01.0 C | wal: bad checksum"), "wal: bad checksum"),
        (hashicorp_log(&[enters]) + "panic: log not found", "panic: log not found"),
    ] {
        let imported = import_logs(&[&log]);

        let crash = imported.position_of(&format!("n1: it crashes: {quote} ("));
        assert!(crash < imported.position_of("has exited"), "{log}");
    }
}

#[test]
fn a_panic_without_a_logger_takes_its_time_from_the_journal() {
    let log = journal_line("10:00:00", "etcd[7]", &etcd_json("10:00:00", "info", FOLLOWS))
        + &journal_line("10:00:09", "etcd[7]", "panic: x");

    assert_eq!(import_logs(&[log]).seconds_until_exit(), 9);
}

#[test]
fn systemd_reports_a_kill_but_not_an_ordinary_exit() {
    let import_with_exit = |status: &str| {
        let follows = journal_line("10:00:00", "etcd[7]", &etcd_json("10:00:00", "info", FOLLOWS));
        let report = format!("etcd.service: Main process exited, {status}");
        let exits = journal_line("10:00:05", "systemd[1]", &report);
        import_logs(&[follows + &exits])
    };

    assert_eq!(import_with_exit("code=killed, status=9/KILL").seconds_until_exit(), 5);
    assert_eq!(import_with_exit("code=killed, status=15/TERM").crashes(), NONE);
    assert_eq!(import_with_exit("code=exited, status=1/FAILURE").crashes(), NONE);
}

#[test]
fn a_crash_in_concatenated_logs_belongs_to_the_log_that_it_ends() {
    let first = etcd_log(&["10:00:09.0 a1 became follower at term 4"]);
    let second = etcd_log(&["10:00:01.0 b2 became follower at term 4"]);

    let imported = import_logs(&[format!("{first}{second}panic: bad page")]);

    assert_eq!(imported.crashes(), ["n2: it crashes: panic: bad page (1.log, line 3)"]);
}

#[test]
fn a_line_that_is_not_the_nodes_own_death_is_no_crash() {
    let follows = journal_line("10:00:00", "etcd[7]", &etcd_json("10:00:00", "info", FOLLOWS));

    for line in [
        // These come from another process.
        journal_line("10:00:01", "kubelet[8]", "panic: bad page"),
        journal_line("10:00:01", "kubelet[8]", &etcd_json("10:00:01", "fatal", "no certificate")),
        // These describe a panic that etcd has survived.
        journal_line(
            "10:00:01",
            "etcd[7]",
            &etcd_json("10:00:01", "warn", "recovered from panic: bad request"),
        ),
        journal_line("10:00:01", "etcd[7]", "2025-03-01 10:00:01.0 E | panic: bad request"),
        journal_line("10:00:01", "etcd[7]", "[ERROR] panic: bad request"),
    ] {
        assert_eq!(import_logs(&[format!("{follows}{line}")]).crashes(), NONE, "{line}");
    }
}

#[test]
fn a_crash_among_the_interleaved_lines_of_several_nodes_is_not_attributed() {
    let lines = etcd_log(&[
        "10:00:01.0 a1 became follower at term 4",
        "10:00:02.0 b2 became follower at term 4",
        "10:00:03.0 a1 became follower at term 5",
    ]);

    assert_eq!(import_logs(&[lines + "panic: bad page"]).crashes(), NONE);
}

#[test]
fn each_crash_of_a_restarting_node_is_reported() {
    let lines = [
        etcd_json("10:00:00", "info", FOLLOWS),
        etcd_json("10:00:01", "fatal", "no"),
        etcd_json("10:00:10", "info", FOLLOWS),
        etcd_json("10:00:11", "fatal", "no"),
    ];

    assert_eq!(import_logs(&[lines.join("\n")]).crashes().len(), 2);
}

#[test]
fn a_leaders_crash_explains_the_next_election() {
    // n1 (ID a1) is the leader until it crashes, and n2 (ID b2) replaces it at 10:00:11.5.
    let leader = etcd_log(&["10:00:00.0 a1 became leader at term 7"]);
    let successor = etcd_log(&[
        "10:00:00.1 raft.node: b2 elected leader a1 at term 7",
        "10:00:11.0 b2 became candidate at term 8",
        "10:00:11.5 b2 became leader at term 8",
    ]);

    // A crash with a timestamp begins an outage of the whole cluster.
    let timed = format!("{leader}2025-03-01 10:00:10.0 C | wal: bad checksum");
    expect!["n2 takes over from n1 in term 8, after at least 1.500 s without a leader. Causes: n1 crash, n1 stop"].assert_eq(&import_logs(&[&timed, &successor]).changes()[1]);

    // The leader may have run for long after its last line, so that line doesn't begin an outage.
    let untimed = format!("{leader}panic: bad page");
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.500 s. Causes: n1 crash, n1 stop"].assert_eq(&import_logs(&[&untimed, &successor]).changes()[1]);
}

#[test]
fn a_member_is_added_by_a_line_of_json() {
    let added = r#"added member","local-member-id":"a1","added-peer-id":"b2"#;

    let imported = import_logs(&[etcd_json("10:00:00", "info", FOLLOWS)
        + "\n"
        + &etcd_json("10:00:01", "info", added)]);

    assert_eq!(imported.names(), ["a1", "b2"]);
    assert_eq!(imported.import.understood, [2]);
}
