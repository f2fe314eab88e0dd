//! Logs in the JSON of a collector, and copied from a terminal.

use serde_json::json;

use super::real::{SYSTEMS, each_line, logs};
use super::{excerpt, read};
use crate::Observation;
use crate::import::is_log;

fn wrapped(line: &str, width: usize) -> String {
    let rows: Vec<_> = line.as_bytes().chunks(width).map(String::from_utf8_lossy).collect();
    rows.join("\n")
}

/// Three elections with terms whose first digits are the same.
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
fn lines_in_the_json_of_a_collector_are_unpacked() {
    let envelopes: [fn(&str) -> String; 3] = [
        |line| json!({"log": format!("{line}\n"), "stream": "stderr"}).to_string(),
        |line| {
            json!({"MESSAGE": line, "_HOSTNAME": "host", "__CURSOR": "0".repeat(200)}).to_string()
        },
        |line| json!({"MESSAGE": line.as_bytes()}).to_string(),
    ];
    for (system, envelope) in SYSTEMS.into_iter().flat_map(|it| envelopes.map(|pack| (it, pack))) {
        let packed = logs(system).map(|log| each_line(&log, envelope));
        assert!(is_log(&packed[0]), "{system}");
        assert_eq!(read(&packed).told, read(&logs(system)).told, "{system}");
    }
}

#[test]
fn the_journal_gives_a_line_its_time_and_its_host() {
    let lines = [
        (0, "one", "a1a1a1a1a1a1a1a1 became leader at term 7"),
        (1, "two", "b2b2b2b2b2b2b2b2 became follower at term 7"),
        (4, "one", "sync duration of 2.5s, expected less than 1s"),
    ];
    let lines = lines.map(|(second, host, line)| {
        let micros = format!("174082320{second}250000");
        json!({"MESSAGE": line, "_HOSTNAME": host, "__REALTIME_TIMESTAMP": micros}).to_string()
    });
    let read = read(&[lines.join("\n")]);
    assert_eq!(read.cluster.now().as_millis(), 4_000);
    read.place("n1: its disk is slow");
}

#[test]
fn wrapped_lines_are_joined() {
    for system in SYSTEMS {
        let copied = read(&logs(system).map(|log| each_line(&log, |line| wrapped(line, 120))));
        let plain = read(&logs(system));
        assert_eq!(copied.elections(), plain.elections(), "{system}");
        assert_eq!(copied.import.understood, plain.import.understood, "{system}");
        copied.assert_note("lines were wrapped after 120 characters");
    }
    let log = elections();
    for width in 60..log.find('\n').unwrap() {
        let copied = read(&[each_line(&log, |line| wrapped(line, width))]);
        assert_eq!(copied.states(), "n1 leader 120, n2 leader 121, n3 leader 122", "{width}");
    }
}

#[test]
fn a_term_that_a_pager_has_cut_is_not_used() {
    let log = each_line(&elections(), |line| format!("{}>", &line[..line.len() - 1]));
    let read = read(&[log + "2025-03-01 10:00:04.500000 I | raft: d4 became leader at term 123\n"]);
    assert_eq!(read.states(), "n4 leader 123");
    read.assert_note("In 1.log, a pager cut off the end of 3 lines");
}

#[test]
fn a_log_that_is_opened_alone_keeps_its_notes() {
    let opened = Observation::of_file(&excerpt("consul-and-nomad.log")).expect("a log");
    let run = "There are 2 runs. This is run 2, from the file, line 7: the cluster of Nomad";
    assert_eq!(opened.notes()[0], run);
    assert!(Observation::of_file(&opened.text()).expect("a trace").notes().is_empty());
}
