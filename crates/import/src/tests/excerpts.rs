//! Logs as people copy them: reversed, overlapping, cut, mixed, and from some of the nodes.

use expect_test::expect;
use kvorum_playground::ViewSource;

use super::real::{SYSTEMS, map_lines, real_logs};
use super::{excerpt, import_logs, import_run, try_import};
use crate::{LogFile, Options, import_with_omissions};

fn reversed(log: &str) -> String {
    log.lines().rev().map(|line| format!("{line}\n")).collect()
}

/// Checks that the real logs have the same elections and last states after a change of each file.
#[track_caller]
fn assert_real_logs_import_the_same_after(change: impl Fn(&str) -> String, note: &str) {
    for system in SYSTEMS {
        let logs = real_logs(system);
        let plain = import_logs(&logs);
        let changed = import_logs(&logs.each_ref().map(|log| change(log)));
        changed.assert_no_violations();
        assert_eq!(changed.elections(), plain.elections(), "{system}");
        assert_eq!(changed.states(), plain.states(), "{system}");
        changed.assert_note(note);
    }
}

#[test]
fn a_log_with_its_newest_line_first_is_read_from_its_end() {
    // From the bottom up, n1 becomes a pre-candidate, a candidate, and the leader of term 4.
    let log = excerpt("newest-first.log");
    // Without the fractions, the timestamps are equal, so they can't reveal the order.
    let in_one_second = log.replace(".900", "").replace(".800", "").replace(".700", "");

    for log in [log, in_one_second] {
        let imported = import_logs(&[log]);

        imported.assert_no_violations();
        assert_eq!(imported.states(), "n1 leader 4");
    }
}

#[test]
fn real_logs_import_the_same_when_reversed() {
    assert_real_logs_import_the_same_after(reversed, "1.log has its newest line first");
}

#[test]
fn lines_of_overlapping_pastes_count_once() {
    // n1 leads term 4 and follows in term 5. Then lines 6 and 7 repeat its election.
    let log = excerpt("overlapping-paste.log");
    let in_one_second =
        log.replace("10:00:00", "10:09:00").replace("10:05:00", "10:09:00").replace(".004", ".000");

    for log in [log, in_one_second] {
        let imported = import_logs(&[log]);

        imported.assert_no_violations();
        assert_eq!(imported.states(), "n1 follower 5");
        imported.assert_note(
            "Skipped 2 lines that had already appeared, beginning with 1.log, line 6: ",
        );
    }
}

#[test]
fn real_logs_import_the_same_when_pasted_in_overlapping_parts() {
    // Paste the first three quarters of each real log, followed by the last three quarters.
    let overlapping = |log: &str| {
        let lines: Vec<_> = log.lines().collect();
        [&lines[..lines.len() * 3 / 4], &lines[lines.len() / 4..]].concat().join("\n")
    };
    assert_real_logs_import_the_same_after(overlapping, "that had already appeared");
}

#[test]
fn pastes_in_the_wrong_order_are_sorted() {
    let log = excerpt("overlapping-paste.log");
    let lines: Vec<_> = log.lines().collect();

    // The fourth line, logged nine minutes after the first, is pasted first.
    let imported = import_logs(&[[lines[3], lines[0], lines[1], lines[2]].join("\n")]);
    imported.assert_no_violations();
    assert_eq!(imported.states(), "n1 follower 5");
    assert_eq!(imported.duration_millis(), 9 * 60 * 1_000);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Moved 3 lines because parts of the file are out of order, beginning with 1.log, line 2: {"level":"info","ts":"2025-03-01T10:00:00.000Z","logger":"raft","caller":"etcdserver/zap_raft.go:77","msg":"a1a1a1a1a1a1a1a1 became follower at term 3"}"#]].assert_eq(&imported.notes());
}

#[test]
fn a_first_line_with_a_cut_date_is_noted_and_does_not_distort_the_duration() {
    let read_cut = import_logs(&[excerpt("cut-first-line.log")]);

    assert_eq!(read_cut.duration_millis(), 9_000);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Used nearby lines to date 1 line with a missing or incomplete date, beginning with 1.log, line 1: 025/03/01 10:00:00 [WARN] raft: Failed to contact 192.0.2.2:8300 in 500.1ms"#]].assert_eq(&read_cut.notes());
}

#[test]
fn cutting_the_first_or_last_line_invents_no_node_violation_or_time() {
    let text = "2025-03-01 10:00:00.100000 I | raft: a1a1a1a1 became leader at term 12\n\
        2025-03-01 10:00:01.100000 I | raft: raft.node: a1a1a1a1 elected leader a1a1a1a1 at term 12\n\
        2025-03-01 10:00:02.100000 I | raft: a1a1a1a1 became follower at term 13\n";
    let json =
        excerpt("newest-first.log").replace("term 4", "term 14").replace("term 3", "term 13");

    // The terms have two digits, so a cut can leave a smaller term that looks valid.
    for log in [text.to_string(), reversed(&json)] {
        let first_line_end = log.find('\n').unwrap();
        let last_line_start = log.trim_end().rfind('\n').unwrap();
        let cuts_in_first_line = (0..first_line_end).map(|at| &log[at..]);
        let cuts_in_last_line = (last_line_start..log.len()).map(|at| &log[..at]);

        for cut in cuts_in_first_line.chain(cuts_in_last_line) {
            let imported = import_logs(&[cut]);

            imported.assert_no_violations();
            assert_eq!(imported.names().len(), 1, "{cut}");
            assert!(imported.duration_millis() <= 2_000, "{cut}");
        }
    }

    // Cutting "term 13" to "term 1" produces a note.
    let ends_in_term_1 = import_logs(&[&text[..text.len() - "3\n".len()]]);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Skipped 1 line that had been cut off, beginning with 1.log, line 3: 2025-03-01 10:00:02.100000 I | raft: a1a1a1a1 became follower at term 1"#]].assert_eq(&ends_in_term_1.notes());
}

#[test]
fn restoring_from_a_snapshot_starts_a_new_run() {
    // Terms 2 and 3 have leaders. At 11:00, all three nodes are restored and start over in term 1.
    let log = excerpt("snapshot-restore.log");

    // In this variant, c3 is still in the old cluster's term 3, and is restored a second later.
    let still_in_term_3 =
        r#"{"ts":"2025-03-01T11:00:00.500Z","msg":"c3c3c3c3c3c3c3c3 became follower at term 3"}"#;
    let restored_late = map_lines(&log, |line| {
        if line.contains("\"c3c3c3c3c3c3c3c3 became follower at term 1") {
            format!("{still_in_term_3}\n{}", line.replace("00.000Z", "01.000Z"))
        } else if line.contains("newRaft c3") {
            line.replace("00.001Z", "01.001Z")
        } else {
            line.to_string()
        }
    });

    for log in [log, restored_late] {
        let before = import_run(&[&log], 1);
        let after = import_logs(&[&log]);

        before.assert_no_violations();
        after.assert_no_violations();
        assert_eq!(before.elections(), [(2, "a1a1a1a1a1a1a1a1"), (3, "b2b2b2b2b2b2b2b2")]);
        assert_eq!(after.elections(), [(2, "c3c3c3c3c3c3c3c3")]);
        after.assert_note("There are 2 runs. This is run 2");
        after.assert_note("restored from a snapshot");
    }
}

#[test]
fn a_wiped_follower_starts_a_new_run_only_if_the_terms_start_over() {
    let starts_new_run = |line_after_wipe: &str| {
        let imported = import_logs(&[format!(
            "10:00:00 raft.node: c elected leader a at term 5
             10:01:00 newRaft c [peers: [], term: 0, commit: 0, applied: 0, lastindex: 0, lastterm: 0]
             10:01:01 raft.node: c {line_after_wipe}"
        )]);
        imported.assert_no_violations();
        imported.notes().starts_with("There are 2 runs")
    };

    assert!(!starts_new_run("elected leader a at term 5"));
    assert!(!starts_new_run("elected leader b at term 6"));
    // A second leader of term 5, or a lower term, can only belong to a new cluster.
    assert!(starts_new_run("elected leader b at term 5"));
    assert!(starts_new_run("elected leader a at term 2"));
}

#[test]
fn consul_and_nomad_in_one_journal_are_separate_clusters() {
    let log = excerpt("consul-and-nomad.log");
    let without_loggers = log.replace("agent.server.raft", "raft").replace("nomad.raft", "raft");

    // Interleave the two products by moving all election lines to the end.
    let mut mixed: Vec<_> = log.lines().collect();
    mixed.sort_by_key(|line| {
        line.contains("candidate") || line.contains("won") || line.contains("[Leader]")
    });
    for log in [mixed.join("\n"), without_loggers, log] {
        let consul = import_run(&[&log], 1);
        let nomad = import_run(&[&log], 2);

        consul.assert_no_violations();
        nomad.assert_no_violations();
        assert_eq!(consul.elections(), [(2, "192.0.2.1:8300")]);
        assert_eq!(nomad.elections(), [(2, "192.0.2.2:4647")]);
        assert_eq!((consul.names().len(), nomad.names().len()), (3, 3));
        nomad.assert_note("the cluster of Nomad");
    }
}

#[test]
fn two_etcd_clusters_are_separated_by_their_members() {
    let both = [real_logs("etcd-json"), real_logs("etcd-text")].concat();
    let runs = [import_run(&both, 1), import_run(&both, 2)];

    for system in ["etcd-json", "etcd-text"] {
        let alone = import_logs(&real_logs(system));
        let run = runs.iter().find(|run| run.elections() == alone.elections()).expect(system);
        run.assert_no_violations();
    }
}

#[test]
fn a_pod_name_prefix_identifies_the_node() {
    let log = excerpt("pod-names.log");

    // `N` stands for the pod's number.
    for prefix in [
        "vault-N vault ",
        "vault-N ",
        "vault-N\u{a0}vault\u{a0}",
        "secrets vault-N vault ",
        "vault-N.log:",
        "\u{1b}[32mvault-N\u{1b}[0m vault ",
    ] {
        let log = log
            .replace("vault-0 vault ", &prefix.replace('N', "0"))
            .replace("vault-1 vault ", &prefix.replace('N', "1"));

        let imported = import_logs(&[log]);
        assert_eq!(imported.import.understood, [7], "{prefix}");
        assert_eq!(imported.names(), ["vault-0.example:8201", "vault-1.example:8201"], "{prefix}");
        imported.assert_logged("n1: it can't reach n2: failed to contact");
        imported.assert_logged("n2: it times out waiting for n1");
    }
}

#[test]
fn a_term_learned_before_its_election_reveals_a_time_zone_offset() {
    // n1 starts term 8 at 14:00, and n2 learns of that term at 10:00.
    let imported = import_logs(&[excerpt("time-zone-a.log"), excerpt("time-zone-b.log")]);

    let election = imported.position_of("n1 starts an election for term 8");
    assert!(election < imported.position_of("n2: it learns of a higher term from n1"));
    assert!(imported.duration_millis() < 1_000);
    expect!["n2's clock is behind, so Kvorum shifted its timestamps by about 14400 s."]
        .assert_eq(&imported.notes());
}

#[test]
fn elections_out_of_term_order_are_noted_if_no_line_links_the_clocks() {
    let log = excerpt("heartbeat-timeout.log");

    // Another node wins the next term, but its clock is four hours behind.
    let later =
        log.replace("vault-2", "vault-1").replace("term=18", "term=19").replace("T10:", "T06:");
    expect![[r#"
        The leader of term 18 was elected long after the leader of term 19. If the logs use different time zones, the order and timing of events across nodes are wrong.
        The list of members is unknown, so there may be more nodes. The quorum is unknown."#]].assert_eq(&import_logs(&[log, later]).notes());
}

#[test]
fn files_with_and_without_a_year_are_merged() {
    let with_year = "2025-03-01 14:00:07 raft: c3c3 became follower at term 8".to_string();

    // The excerpt has no year, and begins 7 s before that line.
    assert_eq!(import_logs(&[excerpt("time-zone-a.log"), with_year]).duration_millis(), 7_000);
}

#[test]
fn a_followers_line_establishes_the_leader() {
    assert_eq!(
        import_logs(&[excerpt("elected-leader.log")]).states(),
        "n1 leader 7, n2 follower 7"
    );
}

#[test]
fn a_follower_that_names_a_second_leader_of_a_term_reveals_a_violation() {
    // n1 logs that it's the leader of term 7, but n3 logs that n2 is.
    let log = excerpt("second-leader.log");
    let second = import_logs(&[&log]);

    assert_eq!(second.cluster.broken(), ["election-safety"]);

    let contradictions = second.observation().contradictions();
    let fact = &contradictions[0].facts[1];

    expect!["n2 is the leader of term 7"].assert_eq(&fact.title);
    expect!["A log line says so."].assert_eq(&fact.made_by.text);
    second.assert_logged("n2: n3 names it as the leader of term 7");
}

#[test]
fn a_follower_can_name_a_leader_whose_own_log_ends_before_its_election() {
    // n1 is the leader of term 7. Make n3 name n2 as the leader of the next term.
    let log = excerpt("second-leader.log");
    let move_n3_to_term_8 = |line: &str| {
        if line.contains("c3c3") { line.replace("term 7", "term 8") } else { line.to_string() }
    };

    let imported = import_logs(&[map_lines(&log, move_n3_to_term_8)]);

    imported.assert_no_violations();
    assert_eq!(imported.states(), "n1 leader 7, n2 leader 8, n3 follower 8");
}

#[test]
fn the_quorum_comes_from_a_member_list_rather_than_the_nodes_mentioned() {
    // Without a member list, the nodes that the log mentions are shown, but no quorum is.
    let log = excerpt("silent-leader.log");
    let unlisted = import_logs(&[&log]);
    assert_eq!(unlisted.names(), ["a1a1a1a1a1a1a1a1", "b2b2b2b2b2b2b2b2", "c3c3c3c3c3c3c3c3"]);
    expect!["The list of members is unknown, so there may be more nodes. The quorum is unknown."]
        .assert_eq(&unlisted.notes());
    assert_eq!(unlisted.observation().view().summary.members, 0, "the page shows no quorum then");

    // A startup line lists five members.
    let start = "2025-03-01T09:00:00Z newRaft a1a1a1a1a1a1a1a1 [peers: \
        [a1a1a1a1a1a1a1a1,b2b2b2b2b2b2b2b2,c3c3c3c3c3c3c3c3,d4,e5], term: 7, commit: 40, applied: \
        40, lastindex: 40, lastterm: 7]\n";
    let summary = import_logs(&[start.to_string() + &log]).observation().view().summary;
    assert_eq!((summary.members, summary.quorum), (5, 3));
}

#[test]
fn a_candidate_shows_no_vote_count_without_a_member_list() {
    let view = import_logs(&[excerpt("pre-vote-disabled.log")]).observation().view();

    let candidate = &view.nodes[0];
    assert!(candidate.votes.is_none());
    assert!(candidate.config.is_none());
}

#[test]
fn a_node_without_pre_vote_is_a_candidate() {
    // The node logs "pre-vote is disabled," and then enters the candidate state up to term 7.
    let log = excerpt("pre-vote-disabled.log");
    assert_eq!(import_logs(&[&log]).states(), "n1 candidate 7");

    // A node whose pre-vote failed stays a pre-candidate in the previous term.
    let other =
        log.replace("192.0.2.1", "192.0.2.2").replace("is disabled because", "campaign failed");
    assert_eq!(import_logs(&[log, other]).states(), "n1 candidate 7, n2 precandidate 6");
}

#[test]
fn a_json_array_on_one_line_is_rejected() {
    let array = format!("[{}]", excerpt("second-leader.log").trim_end().replace('\n', ","));
    let why = try_import(&[array], &Options::default()).err().expect("a refusal").to_string();

    expect!["1.log, line 1: Kvorum reads JSON with one object per line. Convert an array with `jq -c '.[]'`, or indented objects with `jq -c .`"].assert_eq(&why);
}

#[test]
fn a_timestamp_ending_in_zero_milliseconds_has_subsecond_precision() {
    for (time, lacks_fractions) in [
        ("\"2025-03-01T10:00:00.000Z\"", false),
        ("1740823200.000", false),
        ("1740823200000", false),
        ("\"2025-03-01T10:00:00Z\"", true),
        ("1740823200", true),
    ] {
        let json = format!(r#"{{"ts":{time},"msg":"a1 became leader at term 7"}}"#);

        // Only dates are also tried as plain text.
        let plain = time.contains('T').then(|| format!("{time} a1 became leader at term 7"));
        for text in plain.iter().chain([&json]) {
            let files = [LogFile { name: "", text }];
            let (_, omissions) = import_with_omissions(&files, &Options::default()).expect("a log");

            assert_eq!(omissions.lacks_fractions, lacks_fractions, "{text}");
        }
    }
}
