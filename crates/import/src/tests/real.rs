//! Logs that real processes have written while they were killed, paused and restarted, in the
//! shapes that people bring.

use std::fs;

use expect_test::expect;
use kvorum_playground::{Input, ViewSource};
use kvorum_trace::{TraceEventKind, format};

use super::import_logs;
use crate::is_trace;

pub(super) const SYSTEMS: [&str; 4] = ["etcd-json", "etcd-text", "consul", "nomad-json"];

pub(super) fn real_logs(system: &str) -> [String; 3] {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/library/readers/samples");
    [1, 2, 3]
        .map(|node| fs::read_to_string(format!("{folder}/{system}-{node}.log")).expect("a log"))
}

pub(super) fn map_lines(log: &str, change: impl Fn(&str) -> String) -> String {
    log.lines().map(|line| change(line) + "\n").collect()
}

#[test]
fn real_logs_yield_every_election_and_exit_without_a_violation() {
    for system in SYSTEMS {
        let logs = real_logs(system);
        let imported = import_logs(&logs);

        imported.assert_no_violations();
        assert_eq!(imported.names().len(), 3, "{system}");
        assert_eq!(imported.notes(), "", "{system}");

        let elections = imported.elections();
        assert!(elections.len() >= 5, "{system}: {elections:?}");
        assert!(elections.is_sorted(), "{system}: {elections:?}");

        // Each node wins as many elections as its own log claims, in etcd's words or HashiCorp's.
        for (log, name) in logs.iter().zip(imported.names()) {
            let claimed =
                log.matches("became leader").count() + log.matches("election won").count();
            let won = elections.iter().filter(|(_term, winner)| *winner == name).count();
            assert_eq!(won, claimed, "{system}");
        }

        let events = imported.import.events.iter();
        let exits = events.filter(|event| matches!(event.what, TraceEventKind::Ended { .. }));
        assert_eq!(exits.count(), 5, "{system}: three kills and two stops");
    }
}

#[test]
fn each_node_ends_in_the_state_that_it_last_logged() {
    // A state is a node's role and term.
    for (system, states) in [
        ("etcd-json", "n1 follower 8, n2 follower 8, n3 leader 8"),
        ("etcd-text", "n1 follower 9, n2 follower 9, n3 leader 9"),
        ("consul", "n1 leader 10, n2 follower 8, n3 follower 10"),
        ("nomad-json", "n1 leader 8, n2 follower 7, n3 follower 8"),
    ] {
        assert_eq!(import_logs(&real_logs(system)).states(), states, "{system}");
    }
}

/// Checks that each system's real logs have the same elections after `rearrange` makes new files.
#[track_caller]
fn assert_same_elections_after(rearrange: impl Fn(&[String; 3]) -> Vec<String>) {
    for system in SYSTEMS {
        let logs = real_logs(system);
        let imported = import_logs(&rearrange(&logs));

        imported.assert_no_violations();
        assert_eq!(imported.elections(), import_logs(&logs).elections(), "{system}");
    }
}

#[test]
fn concatenating_or_repeating_files_does_not_affect_the_elections() {
    assert_same_elections_after(|logs| vec![logs.concat()]);
    assert_same_elections_after(|logs| [logs.clone(), logs.clone()].concat());
}

#[test]
fn a_log_collectors_prefix_does_not_affect_the_elections() {
    let journal = "Dec 25 19:24:41 host-NUMBER server[812]: ";
    let journal_with_iso_dates = "2026-12-25T19:24:41+0100 host-NUMBER server[812]: ";
    let docker_compose = "\u{1b}[36mserver-NUMBER  | \u{1b}[0m";
    let syslog = "Dec 25 19:24:41 host-NUMBER server: ";
    let kubectl = "[pod/server-NUMBER/main] ";

    for prefix in [journal, journal_with_iso_dates, docker_compose, syslog, kubectl] {
        // A collector puts all logs in one file, and starts each line with its node's prefix.
        assert_same_elections_after(|logs| {
            let mut file = String::new();
            for (log, number) in logs.iter().zip(["1", "2", "3"]) {
                file += &map_lines(log, |line| prefix.replace("NUMBER", number) + line);
            }
            vec![file]
        });
    }
}

#[test]
fn windows_line_endings_and_byte_order_marks_do_not_affect_the_elections() {
    let as_windows = |log: &String| format!("\u{feff}{}", log.replace('\n', "\r\n"));

    assert_same_elections_after(|logs| logs.iter().map(as_windows).collect());
}

#[test]
fn rotated_files_may_be_given_newest_first() {
    let rotate = |log: &String| {
        let (older, newer) = log.split_at(log[..log.len() / 2].rfind('\n').unwrap());
        [newer.to_string(), older.to_string()]
    };

    assert_same_elections_after(|logs| logs.iter().flat_map(rotate).collect());
}

#[test]
fn logs_that_begin_anywhere_or_lack_a_node_violate_nothing() {
    for system in SYSTEMS {
        let logs = real_logs(system);

        for seed in 1..=12 {
            // Skip up to half of each log. The formula only makes that differ by seed and node.
            let mut cut_logs = Vec::new();
            for (node, log) in logs.iter().enumerate() {
                let skipped = seed * (7 + 11 * node) % (log.lines().count() / 2);
                cut_logs.push(log.lines().skip(skipped).collect::<Vec<_>>().join("\n"));
            }
            import_logs(&cut_logs).assert_no_violations();

            // Then drop one node's log as well.
            cut_logs.remove(seed % 3);
            import_logs(&cut_logs).assert_no_violations();
        }
    }
}

#[test]
fn a_clock_in_another_zone_is_corrected() {
    let mut logs = real_logs("etcd-json");
    let plain = import_logs(&logs);

    // Set n2's clock back by two hours.
    logs[1] = logs[1].replace("T18:", "T16:");

    let imported = import_logs(&logs);
    imported.assert_no_violations();
    assert_eq!(imported.elections(), plain.elections());
    assert!(imported.duration_millis().abs_diff(plain.duration_millis()) < 1_000);
    expect!["n2's clock is behind, so Kvorum shifted its timestamps by about 7199 s."]
        .assert_eq(&imported.notes());
}

/// Finds two consecutive elections with different winners. Returns the first one's term, and the
/// second one's term and winner.
fn first_takeover<'a>(elections: &[(u64, &'a str)]) -> (u64, u64, &'a str) {
    let mut pairs = elections.iter().zip(&elections[1..]);
    let takeover = pairs.find(|((_, winner), (_, next_winner))| winner != next_winner);
    let (&(old_term, _), &(new_term, new_leader)) = takeover.expect("the leader changes");
    (old_term, new_term, new_leader)
}

#[test]
fn two_leaders_of_one_term_are_detected_in_edited_real_logs() {
    for system in SYSTEMS {
        let mut logs = real_logs(system);
        let plain = import_logs(&logs);
        let (old_term, new_term, new_leader) = first_takeover(&plain.elections());

        // Edit the new leader's log so that it claims the old leader's term, in any log format.
        let file = plain.names().iter().position(|name| *name == new_leader).unwrap();
        for key in ["leader at term ", "term=", "\"term\":"] {
            logs[file] =
                logs[file].replace(&format!("{key}{new_term}"), &format!("{key}{old_term}"));
        }

        assert!(import_logs(&logs).cluster.broken().contains(&"election-safety"), "{system}");
    }
}

#[test]
fn a_cluster_that_starts_over_in_the_same_files_is_a_second_run() {
    for system in SYSTEMS {
        // Append a copy of the log that is one hour later.
        let with_later_copy =
            |log: String| log.clone() + &log.replace("T18:", "T19:").replace(" 18:", " 19:");
        let once = import_logs(&real_logs(system));
        let twice = import_logs(&real_logs(system).map(with_later_copy));

        twice.assert_no_violations();
        assert_eq!(twice.elections(), once.elections(), "{system}");
        assert!(twice.import.notes[0].starts_with("There are 2 runs. This is run 2"), "{system}");
    }
}

#[test]
fn a_log_after_unrelated_lines_opens_and_exports_the_same_events() {
    for system in SYSTEMS {
        let log = "other lines\n".repeat(200) + &real_logs(system).concat();
        assert!(is_trace(&log), "{system}");

        let opened = crate::open(&log).unwrap().at_end();
        assert!(opened.view().summary.leader.is_some(), "{system}");

        // Reading the exported trace gives the same events as importing the log.
        assert_eq!(format::read(&opened.text()), crate::read(&log));
    }
}

#[test]
fn why_traces_a_nodes_leadership_back_to_the_logged_votes() {
    let mut opened = import_logs(&real_logs("etcd-json")).observation();
    opened.apply(Input::Console("why n3 role".to_string())).unwrap();
    let answer = opened.console(1).map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");

    for cause in ["n3 starts an election for term 8", "votes for n3 in term 8", "leader of term 8"]
    {
        assert!(answer.contains(cause), "{answer}");
    }

    // This phrase would mean that `why` hadn't seen the individual votes.
    assert!(!answer.contains("a majority of votes for n3"), "{answer}");
}

#[test]
fn a_script_that_quotes_a_log_line_is_not_detected_as_a_trace() {
    for text in [
        "# 2024-04-05 15:08:49.602 I | raft: 8e9e05c52164694d became leader at term 2\ncluster 3",
        "set note \"8e9e05c52164694d became leader at term 2\"",
        "set note \"S1 Granting Vote to S2 at T1\"",
        "set note {\"node\": \"a\", \"state\": \"leader\", \"term\": 1}",
    ] {
        assert!(!is_trace(text), "{text}");
    }
}
