//! Logs that real processes have written while they were killed, paused and restarted, in the
//! shapes that people bring.

use std::fs;

use kvorum_playground::{Input, ViewSource};
use kvorum_script::text::decode;

use super::read;
use crate::import::is_trace;
use crate::{Observation, TraceEventKind, format};

pub(super) const SYSTEMS: [&str; 4] = ["etcd-json", "etcd-text", "consul", "nomad-json"];

pub(super) fn logs(system: &str) -> [String; 3] {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/library/readers/samples");
    [1, 2, 3]
        .map(|node| fs::read_to_string(format!("{folder}/{system}-{node}.log")).expect("a log"))
}

pub(super) fn each_line(log: &str, change: impl Fn(&str) -> String) -> String {
    log.lines().map(|line| change(line) + "\n").collect()
}

#[test]
fn every_election_is_found_and_nothing_is_violated() {
    for system in SYSTEMS {
        let logs = logs(system);
        let read = read(&logs);
        read.assert_sound();
        assert_eq!((read.names().len(), &read.import.notes[..]), (3, &[][..]), "{system}");
        let elections = read.elections();
        assert!(elections.len() >= 5 && elections.is_sorted(), "{system}: {elections:?}");
        for (log, name) in logs.iter().zip(read.names()) {
            let won = log.matches("became leader").count() + log.matches("election won").count();
            assert_eq!(elections.iter().filter(|it| it.1 == name).count(), won, "{system}");
        }
        let ends =
            read.import.events.iter().filter(|it| matches!(it.what, TraceEventKind::Ended { .. }));
        assert_eq!(ends.count(), 5, "{system}: three kills and two stops");
    }
}

#[test]
fn the_last_states_are_those_of_the_last_lines() {
    let states = SYSTEMS.map(|system| read(&logs(system)).states());
    let expected = [
        "n1 follower 8, n2 follower 8, n3 leader 8",
        "n1 follower 9, n2 follower 9, n3 leader 9",
        "n1 leader 10, n2 follower 8, n3 follower 10",
        "n1 leader 8, n2 follower 7, n3 follower 8",
    ];
    assert_eq!(states, expected);
}

#[test]
fn prefixes_joined_files_and_other_encodings_change_nothing() {
    let prefixes = [
        "Dec 25 19:24:41 host-N server[812]: ",
        "2026-12-25T19:24:41+0100 host-N server[812]: ",
        "\u{1b}[36mserver-N  | \u{1b}[0m",
        "Dec 25 19:24:41 host-N server: ",
        "[pod/server-N/main] ",
    ];
    for system in SYSTEMS {
        let logs = logs(system);
        let plain = read(&logs);
        let mut shapes = vec![vec![logs.concat()], [logs.clone(), logs.clone()].concat()];
        for prefix in prefixes {
            let with = |(log, node): (&String, u32)| {
                each_line(log, |line| prefix.replace('N', &node.to_string()) + line)
            };
            shapes.push(vec![logs.iter().zip(1..).map(with).collect()]);
        }
        let as_windows = |log: &String| {
            let text = format!("\u{feff}{}", log.replace('\n', "\r\n"));
            let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            decode(&bytes).0.into_owned()
        };
        shapes.push(logs.iter().map(as_windows).collect());
        // Rotated files, the newer ones first.
        let halves = logs.iter().map(|log| log.split_at(log[..log.len() / 2].rfind('\n').unwrap()));
        shapes.push(halves.flat_map(|(old, new)| [new.to_string(), old.to_string()]).collect());
        for (number, shape) in shapes.iter().enumerate() {
            let read = read(shape);
            read.assert_sound();
            assert_eq!(read.elections(), plain.elections(), "{system}, shape {number}");
        }
    }
}

#[test]
fn logs_that_begin_anywhere_or_lack_a_node_violate_nothing() {
    for system in SYSTEMS {
        let logs = logs(system);
        for seed in 1..=12 {
            let rest = |(log, node): (&String, usize)| {
                let skipped = seed * (7 + 11 * node) % (log.lines().count() / 2);
                log.lines().skip(skipped).collect::<Vec<_>>().join("\n")
            };
            let mut cut: Vec<_> = logs.iter().zip(0..).map(rest).collect();
            read(&cut).assert_sound();
            cut.remove(seed % 3);
            read(&cut).assert_sound();
        }
    }
}

#[test]
fn a_clock_in_another_zone_is_corrected() {
    let mut logs = logs("etcd-json");
    let plain = read(&logs);
    logs[1] = logs[1].replace("T18:", "T16:");
    let read = read(&logs);
    read.assert_sound();
    assert_eq!(read.elections(), plain.elections());
    assert!(read.cluster.now().as_millis().abs_diff(plain.cluster.now().as_millis()) < 1_000);
    let [note] = &read.import.notes[..] else { panic!("{:?}", read.import.notes) };
    assert!(note.starts_with("n2's clock is behind"), "{note}");
}

#[test]
fn two_leaders_of_a_term_are_found() {
    for system in SYSTEMS {
        let logs = logs(system);
        let plain = read(&logs);
        let elections = plain.elections();
        let pair = elections.windows(2).find(|it| it[0].1 != it[1].1).expect("another leader");
        let (first, (second, name)) = (pair[0].0, pair[1]);
        let mut logs = logs.clone();
        let log = &mut logs[plain.names().iter().position(|it| *it == name).unwrap()];
        for key in ["leader at term ", "term=", "\"term\":"] {
            *log = log.replace(&format!("{key}{second}"), &format!("{key}{first}"));
        }
        assert!(read(&logs).cluster.broken().contains(&"election-safety"), "{system}");
    }
}

#[test]
fn a_cluster_that_begins_again_in_the_same_files_is_another_run() {
    for system in SYSTEMS {
        let again =
            |log: String| log.clone() + &log.replace("T18:", "T19:").replace(" 18:", " 19:");
        let (once, twice) = (read(&logs(system)), read(&logs(system).map(again)));
        twice.assert_sound();
        assert_eq!(twice.elections(), once.elections(), "{system}");
        assert!(twice.import.notes[0].starts_with("There are 2 runs. This is run 2"), "{system}");
    }
}

#[test]
fn a_log_opens_as_a_file_and_its_trace_gives_the_same_view() {
    for system in SYSTEMS {
        let log = "other lines\n".repeat(200) + &logs(system).concat();
        assert!(is_trace(&log), "{system}");
        let opened = Observation::of_file(&log).unwrap().at_end();
        assert!(opened.view().summary.leader.is_some(), "{system}");
        assert_eq!(format::read(&opened.text()), crate::import::read(&log));
    }
}

#[test]
fn why_a_node_leads_goes_back_to_the_votes_in_the_logs() {
    let mut opened =
        Observation::of_events(read(&logs("etcd-json")).import.events).unwrap().at_end();
    opened.apply(Input::Console("why n3 role".to_string())).unwrap();
    let answer = opened.console(1).map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
    for cause in ["n3 starts an election for term 8", "votes for n3 in term 8", "leader of term 8"]
    {
        assert!(answer.contains(cause), "{answer}");
    }
    assert!(!answer.contains("a majority of votes for n3"), "{answer}");
}

#[test]
fn scripts_that_quote_logs_stay_scripts() {
    for text in [
        "# 2024-04-05 15:08:49.602 I | raft: 8e9e05c52164694d became leader at term 2\ncluster 3",
        "set note \"8e9e05c52164694d became leader at term 2\"",
        "set note \"S1 Granting Vote to S2 at T1\"",
        "set note {\"node\": \"a\", \"state\": \"leader\", \"term\": 1}",
    ] {
        assert!(!is_trace(text), "{text}");
    }
}
