//! Logs in the JSON of a collector, and copied from a terminal.

use expect_test::expect;
use serde_json::json;

use super::real::{SYSTEMS, map_lines, real_logs};
use super::{excerpt, import_logs};
use crate::is_log;

fn wrapped(line: &str, width: usize) -> String {
    let rows: Vec<_> = line.as_bytes().chunks(width).map(String::from_utf8_lossy).collect();
    rows.join("\n")
}

/// A log of elections in terms 120, 121, and 122, which differ only in their last digit.
fn elections() -> String {
    let lines = [("a1", 120), ("b2", 121), ("c3", 122)].map(|(node, term)| {
        format!(
            "2025-03-01 10:00:0{}.500000 I | raft: {} became leader at term {term}\n",
            term % 10,
            node.repeat(8)
        )
    });
    lines.concat()
}

#[test]
fn lines_wrapped_in_a_log_collectors_json_are_unpacked() {
    let in_docker = |line: &str| json!({"log": format!("{line}\n"), "stream": "stderr"});
    let in_journal =
        |line: &str| json!({"MESSAGE": line, "_HOSTNAME": "host", "__CURSOR": "0".repeat(200)});
    let in_journal_as_bytes = |line: &str| json!({"MESSAGE": line.as_bytes()});

    for system in SYSTEMS {
        let plain = import_logs(&real_logs(system));
        for wrap in [in_docker, in_journal, in_journal_as_bytes] {
            let wrapped =
                real_logs(system).map(|log| map_lines(&log, |line| wrap(line).to_string()));

            assert!(is_log(&wrapped[0]), "{system}");
            assert_eq!(import_logs(&wrapped).event_log, plain.event_log, "{system}");
        }
    }
}

#[test]
fn journald_fields_supply_a_lines_time_and_host() {
    let journal_entry = |second: u64, host: &str, message: &str| {
        let micros = 1_740_823_200_250_000 + second * 1_000_000;
        json!({"MESSAGE": message, "_HOSTNAME": host, "__REALTIME_TIMESTAMP": micros.to_string()})
            .to_string()
    };
    let lines = [
        journal_entry(0, "one", "a1a1a1a1a1a1a1a1 became leader at term 7"),
        journal_entry(1, "two", "b2b2b2b2b2b2b2b2 became follower at term 7"),
        journal_entry(4, "one", "sync duration of 2.5s, expected less than 1s"),
    ];

    let imported = import_logs(&[lines.join("\n")]);

    assert_eq!(imported.duration_millis(), 4_000);

    // The warning has no node ID, but it comes from the leader's host.
    imported.assert_logged("n1: its disk is slow");
}

#[test]
fn real_logs_wrapped_by_a_terminal_are_rejoined() {
    for system in SYSTEMS {
        let copied =
            import_logs(&real_logs(system).map(|log| map_lines(&log, |line| wrapped(line, 120))));
        let plain = import_logs(&real_logs(system));

        assert_eq!(copied.elections(), plain.elections(), "{system}");
        assert_eq!(copied.import.understood, plain.import.understood, "{system}");
        copied.assert_note("lines were wrapped after 120 characters");
    }
}

#[test]
fn a_term_is_read_whole_wherever_its_line_is_wrapped() {
    let log = elections();

    for width in 60..log.find('\n').unwrap() {
        let copied = import_logs(&[map_lines(&log, |line| wrapped(line, width))]);

        assert_eq!(copied.states(), "n1 leader 120, n2 leader 121, n3 leader 122", "{width}");
    }
}

#[test]
fn a_term_that_a_pager_has_cut_is_not_used() {
    // The pager replaces each line's last digit with `>`, so all three terms look like 12.
    let log = map_lines(&elections(), |line| format!("{}>", &line[..line.len() - 1]));
    let imported =
        import_logs(&[log + "2025-03-01 10:00:04.500000 I | raft: d4 became leader at term 123\n"]);
    assert_eq!(imported.states(), "n4 leader 123");
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        In 1.log, a pager cut off the end of 3 lines. Export the log with `journalctl --no-pager`."#]].assert_eq(&imported.notes());
}

#[test]
fn an_opened_log_keeps_its_import_notes_in_an_exported_trace() {
    let opened = crate::open(&excerpt("consul-and-nomad.log")).expect("a log");

    expect!["There are 2 runs. This is run 2, from the file, line 7: the cluster of Nomad"]
        .assert_eq(&opened.notes()[0]);
    assert_eq!(crate::open(&opened.text()).expect("a trace").notes(), opened.notes());
}
