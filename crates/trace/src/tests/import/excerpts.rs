//! Logs as people copy them: reversed, overlapping, cut, mixed, and from some of the nodes.

use kvorum_playground::ViewSource;

use super::real::{SYSTEMS, each_line, logs};
use super::{PlayedImport, excerpt, read, try_with};
use crate::import::{LogFile, Options, import_with_omissions};

fn reversed(log: &str) -> String {
    log.lines().rev().map(|line| format!("{line}\n")).collect()
}

fn run(texts: &[impl AsRef<str>], run: usize) -> PlayedImport {
    try_with(texts, &Options { run: Some(run), ..Options::default() }).expect("the run exists")
}

/// Checks that the real logs have the same elections and last states after a change of each file.
#[track_caller]
fn assert_same_after(change: impl Fn(&str) -> String, note: &str) {
    for system in SYSTEMS {
        let logs = logs(system);
        let (plain, changed) = (read(&logs), read(&logs.each_ref().map(|log| change(log))));
        changed.assert_sound();
        assert_eq!(changed.elections(), plain.elections(), "{system}");
        assert_eq!(changed.states(), plain.states(), "{system}");
        changed.assert_note(note);
    }
}

#[test]
fn a_log_with_its_newest_line_first_is_read_from_its_end() {
    let log = excerpt("newest-first.log");
    let in_one_second = log.replace(".900", "").replace(".800", "").replace(".700", "");
    for log in [log, in_one_second] {
        let read = read(&[log]);
        read.assert_sound();
        assert_eq!(read.states(), "n1 leader 4");
    }
    assert_same_after(reversed, "1.log has its newest line first");
}

#[test]
fn lines_of_overlapping_pastes_count_once() {
    let log = excerpt("overlapping-paste.log");
    let in_one_second =
        log.replace("10:00:00", "10:09:00").replace("10:05:00", "10:09:00").replace(".004", ".000");
    for log in [log, in_one_second] {
        let read = read(&[log]);
        read.assert_sound();
        assert_eq!(read.states(), "n1 follower 5");
        read.assert_note(
            "Skipped 2 lines that had already appeared, beginning with 1.log, line 6: ",
        );
    }
    let overlapping = |log: &str| {
        let lines: Vec<_> = log.lines().collect();
        [&lines[..lines.len() * 3 / 4], &lines[lines.len() / 4..]].concat().join("\n")
    };
    assert_same_after(overlapping, "that had already appeared");
}

#[test]
fn pastes_in_the_wrong_order_are_sorted() {
    let log = excerpt("overlapping-paste.log");
    let lines: Vec<_> = log.lines().collect();
    let read = read(&[[lines[3], lines[0], lines[1], lines[2]].join("\n")]);
    read.assert_sound();
    assert_eq!(
        (read.states().as_str(), read.cluster.now().as_millis()),
        ("n1 follower 5", 540_000)
    );
    read.assert_note("Moved 3 lines because parts of the file are out of order");
}

#[test]
fn a_cut_line_is_noted_and_misleads_nobody() {
    let read_cut = read(&[excerpt("cut-first-line.log")]);
    assert_eq!(read_cut.cluster.now().as_millis(), 9_000);
    read_cut.assert_note(
        "1 line with a missing or incomplete date, beginning with 1.log, line 1: 025/03",
    );
    let text = "2025-03-01 10:00:00.100000 I | raft: a1a1a1a1 became leader at term 12\n\
        2025-03-01 10:00:01.100000 I | raft: raft.node: a1a1a1a1 elected leader a1a1a1a1 at term \
        12\n2025-03-01 10:00:02.100000 I | raft: a1a1a1a1 became follower at term 13\n";
    let json =
        excerpt("newest-first.log").replace("term 4", "term 14").replace("term 3", "term 13");
    for log in [text.to_string(), reversed(&json)] {
        let (first, last) = (log.find('\n').unwrap(), log.trim_end().rfind('\n').unwrap());
        let without_start = (0..first).map(|cut| &log[cut..]);
        for cut in without_start.chain((last..log.len()).map(|cut| &log[..cut])) {
            let read = read(&[cut]);
            assert_eq!((read.cluster.broken().len(), read.names().len()), (0, 1), "{cut}");
            assert!(read.cluster.now().as_millis() <= 2_000, "{cut}");
        }
    }
    read(&[&text[..text.len() - 2]])
        .assert_note("Skipped 1 line that had been cut off, beginning with 1.log, line 3");
}

#[test]
fn a_restore_from_a_snapshot_begins_a_run() {
    let log = excerpt("snapshot-restore.log");
    // The third node of the old cluster still runs while the others are restored.
    let late =
        log.lines().nth(5).unwrap().replace("10:20:00", "11:00:00").replace(".001Z", ".500Z");
    let restore_late = |line: &str| {
        if line.contains("\"c3c3c3c3c3c3c3c3 became follower at term 1") {
            format!("{late}\n{}", line.replace("00.000Z", "01.000Z"))
        } else if line.contains("newRaft c3") {
            line.replace("00.001Z", "01.001Z")
        } else {
            line.to_string()
        }
    };
    for log in [each_line(&log, restore_late), log] {
        let (before, after) = (run(&[&log], 1), read(&[&log]));
        before.assert_sound();
        after.assert_sound();
        assert_eq!(before.elections(), [(2, "a1a1a1a1a1a1a1a1"), (3, "b2b2b2b2b2b2b2b2")]);
        assert_eq!(after.elections(), [(2, "c3c3c3c3c3c3c3c3")]);
        after.assert_note("There are 2 runs. This is run 2");
        after.assert_note("restored from a snapshot");
    }
}

#[test]
fn a_follower_that_loses_its_disk_stays_in_its_run_unless_the_terms_begin_again() {
    let log = |leader: &str, term: u32| {
        format!(
            "10:00:00 raft.node: c elected leader a at term 5\n10:01:00 newRaft c [peers: [], \
             term: 0, commit: 0, applied: 0, lastindex: 0, lastterm: 0]\n\
             10:01:01 raft.node: c elected leader {leader} at term {term}"
        )
    };
    for (leader, term, is_new) in [("a", 5, false), ("b", 6, false), ("b", 5, true), ("a", 2, true)]
    {
        let read = read(&[log(leader, term)]);
        read.assert_sound();
        assert_eq!(read.import.notes[0].starts_with("There are 2 runs"), is_new, "{leader} {term}");
    }
}

#[test]
fn products_in_one_journal_are_clusters_of_their_own() {
    let log = excerpt("consul-and-nomad.log");
    let without_loggers = log.replace("agent.server.raft", "raft").replace("nomad.raft", "raft");
    let mut mixed: Vec<_> = log.lines().collect();
    mixed.sort_by_key(|line| {
        line.contains("candidate") || line.contains("won") || line.contains("[Leader]")
    });
    for log in [mixed.join("\n"), without_loggers, log] {
        let (consul, nomad) = (run(&[&log], 1), run(&[&log], 2));
        consul.assert_sound();
        nomad.assert_sound();
        assert_eq!(consul.elections(), [(2, "192.0.2.1:8300")]);
        assert_eq!(nomad.elections(), [(2, "192.0.2.2:4647")]);
        assert_eq!((consul.names().len(), nomad.names().len()), (3, 3));
        nomad.assert_note("the cluster of Nomad");
    }
}

#[test]
fn two_clusters_of_etcd_are_told_apart_by_their_members() {
    let both = [logs("etcd-json"), logs("etcd-text")].concat();
    let mut elections = [1, 2].map(|number| {
        let read = run(&both, number);
        read.assert_sound();
        format!("{:?}", read.elections())
    });
    let mut alone =
        ["etcd-json", "etcd-text"].map(|it| format!("{:?}", read(&logs(it)).elections()));
    elections.sort();
    alone.sort();
    assert_eq!(elections, alone);
}

#[test]
fn a_column_before_the_line_names_its_node() {
    let log = excerpt("pod-names.log");
    for prefix in [
        "vault-N vault ",
        "vault-N ",
        "vault-N\u{a0}vault\u{a0}",
        "secrets vault-N vault ",
        "vault-N.log:",
        "\u{1b}[32mvault-N\u{1b}[0m vault ",
    ] {
        let log = each_line(&log, |line| prefix.replace('N', &line[6..7]) + &line[14..]);
        let read = read(&[log]);
        assert_eq!(read.import.understood, [7], "{prefix}");
        assert_eq!(read.names(), ["vault-0.example:8201", "vault-1.example:8201"], "{prefix}");
        read.place("n1: it can't reach n2: failed to contact");
        read.place("n2: it times out waiting for n1");
    }
}

#[test]
fn a_higher_term_shows_a_clock_in_another_zone() {
    let read = read(&[excerpt("time-zone-a.log"), excerpt("time-zone-b.log")]);
    assert!(
        read.place("n1 starts an election for term 8")
            < read.place("n2: it learns of a higher term from n1")
    );
    assert!(read.cluster.now().as_millis() < 1_000);
    read.assert_note("n2's clock is behind, so Kvorum shifted its timestamps by about 14400 s.");
}

#[test]
fn zones_that_no_line_connects_are_noted() {
    let log = excerpt("heartbeat-timeout.log");
    let later =
        log.replace("vault-2", "vault-1").replace("term=18", "term=19").replace("T10:", "T06:");
    read(&[log, later])
        .assert_note("The leader of term 18 was elected long after the leader of term 19.");
}

#[test]
fn files_with_and_without_a_year_are_merged() {
    let with_year = "2025-03-01 14:00:07 raft: c3c3 became follower at term 8".to_string();
    assert_eq!(read(&[excerpt("time-zone-a.log"), with_year]).cluster.now().as_millis(), 7_000);
}

#[test]
fn a_line_that_names_the_leader_makes_it_one() {
    assert_eq!(read(&[excerpt("elected-leader.log")]).states(), "n1 leader 7, n2 follower 7");
    let log = excerpt("second-leader.log");
    let second = read(&[&log]);
    assert_eq!(second.cluster.broken(), ["election-safety"]);
    let contradictions = second.opened().contradictions();
    let fact = &contradictions[0].facts[1];
    assert_eq!(fact.title, "n2 is the leader of term 7");
    assert_eq!(fact.made_by.text, "A log line says so.");
    second.place("n2: n3 names it as the leader of term 7");
    // The log of the new leader ends before its election.
    let later = |line: &str| {
        if line.contains("c3c3") { line.replace("term 7", "term 8") } else { line.to_string() }
    };
    let read = read(&[each_line(&log, later)]);
    read.assert_sound();
    assert_eq!(read.states(), "n1 leader 7, n2 leader 8, n3 follower 8");
}

#[test]
fn named_nodes_are_shown_and_no_quorum_is_claimed_without_a_list() {
    let log = excerpt("silent-leader.log");
    let unlisted = read(&[&log]);
    assert_eq!(unlisted.names(), ["a1a1a1a1a1a1a1a1", "b2b2b2b2b2b2b2b2", "c3c3c3c3c3c3c3c3"]);
    unlisted.assert_note("The quorum is unknown");
    assert_eq!(unlisted.opened().view().summary.members, 0, "the page shows no quorum then");
    let candidate = read(&[excerpt("pre-vote-disabled.log")]).opened().view();
    assert!(candidate.nodes[0].votes.is_none() && candidate.nodes[0].config.is_none());
    let start = "2025-03-01T09:00:00Z newRaft a1a1a1a1a1a1a1a1 [peers: \
        [a1a1a1a1a1a1a1a1,b2b2b2b2b2b2b2b2,c3c3c3c3c3c3c3c3,d4,e5], term: 7, commit: 40, applied: \
        40, lastindex: 40, lastterm: 7]\n";
    let summary = read(&[start.to_string() + &log]).opened().view().summary;
    assert_eq!((summary.members, summary.quorum), (5, 3));
}

#[test]
fn a_node_without_pre_vote_is_a_candidate() {
    let log = excerpt("pre-vote-disabled.log");
    assert_eq!(read(&[&log]).states(), "n1 candidate 7");
    let other =
        log.replace("192.0.2.1", "192.0.2.2").replace("is disabled because", "campaign failed");
    assert_eq!(read(&[log, other]).states(), "n1 candidate 7, n2 precandidate 6");
}

#[test]
fn an_array_in_one_line_is_refused() {
    let array = format!("[{}]", excerpt("second-leader.log").trim_end().replace('\n', ","));
    let why = try_with(&[array], &Options::default()).err().expect("a refusal").to_string();
    assert!(why.starts_with("1.log, line 1: Kvorum reads JSON with one object per line"), "{why}");
}

#[test]
fn a_fraction_of_zero_is_a_fraction() {
    for (time, lacks_fractions) in [
        ("\"2025-03-01T10:00:00.000Z\"", false),
        ("1740823200.000", false),
        ("1740823200000", false),
        ("\"2025-03-01T10:00:00Z\"", true),
        ("1740823200", true),
    ] {
        let json = format!(r#"{{"ts":{time},"msg":"a1 became leader at term 7"}}"#);
        let plain = time.contains('T').then(|| format!("{time} a1 became leader at term 7"));
        for text in plain.iter().chain([&json]) {
            let read = import_with_omissions(&[LogFile { name: "", text }], &Options::default());
            assert_eq!(read.expect("a log").1.lacks_fractions, lacks_fractions, "{text}");
        }
    }
}
