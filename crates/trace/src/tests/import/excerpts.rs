//! Logs as people copy them: reversed, overlapping, cut, mixed, and from some of the nodes.

use expect_test::expect;
use kvorum_playground::ViewSource;

use super::real::{SYSTEMS, map_lines, real_logs};
use super::{ReplayedImport, excerpt, import_logs, try_import};
use crate::import::{LogFile, Options, import_with_omissions};

fn reversed(log: &str) -> String {
    log.lines().rev().map(|line| format!("{line}\n")).collect()
}

fn import_run(texts: &[impl AsRef<str>], run: usize) -> ReplayedImport {
    try_import(texts, &Options { run: Some(run), ..Options::default() }).expect("the run exists")
}

/// Checks that the real logs have the same elections and last states after a change of each file.
#[track_caller]
fn assert_real_logs_import_the_same_after(change: impl Fn(&str) -> String, note: &str) {
    for system in SYSTEMS {
        let logs = real_logs(system);
        let (plain, changed) =
            (import_logs(&logs), import_logs(&logs.each_ref().map(|log| change(log))));
        changed.assert_no_violations();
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
        let imported = import_logs(&[log]);

        imported.assert_no_violations();
        assert_eq!(imported.states(), "n1 leader 4");
    }

    assert_real_logs_import_the_same_after(reversed, "1.log has its newest line first");
}

#[test]
fn lines_of_overlapping_pastes_count_once() {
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
    assert_eq!(
        (imported.states().as_str(), imported.cluster.now().as_millis()),
        ("n1 follower 5", 540_000)
    );
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Moved 3 lines because parts of the file are out of order, beginning with 1.log, line 2: {"level":"info","ts":"2025-03-01T10:00:00.000Z","logger":"raft","caller":"etcdserver/zap_raft.go:77","msg":"a1a1a1a1a1a1a1a1 became follower at term 3"}"#]].assert_eq(&imported.notes());
}

#[test]
fn a_first_line_with_a_cut_date_is_noted_and_does_not_distort_the_duration() {
    let read_cut = import_logs(&[excerpt("cut-first-line.log")]);

    assert_eq!(read_cut.cluster.now().as_millis(), 9_000);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Used nearby lines to date 1 line with a missing or incomplete date, beginning with 1.log, line 1: 025/03/01 10:00:00 [WARN] raft: Failed to contact 192.0.2.2:8300 in 500.1ms"#]].assert_eq(&read_cut.notes());
}

#[test]
fn cutting_the_first_or_last_line_invents_no_node_violation_or_time() {
    let text = "2025-03-01 10:00:00.100000 I | raft: a1a1a1a1 became leader at term 12\n\
        2025-03-01 10:00:01.100000 I | raft: raft.node: a1a1a1a1 elected leader a1a1a1a1 at term \
        12\n2025-03-01 10:00:02.100000 I | raft: a1a1a1a1 became follower at term 13\n";
    let json =
        excerpt("newest-first.log").replace("term 4", "term 14").replace("term 3", "term 13");

    // The terms have two digits, so a cut can leave a smaller term that looks valid.
    for log in [text.to_string(), reversed(&json)] {
        let (first, last) = (log.find('\n').unwrap(), log.trim_end().rfind('\n').unwrap());
        let without_start = (0..first).map(|cut| &log[cut..]);

        for cut in without_start.chain((last..log.len()).map(|cut| &log[..cut])) {
            let imported = import_logs(&[cut]);

            assert_eq!((imported.cluster.broken().len(), imported.names().len()), (0, 1), "{cut}");
            assert!(imported.cluster.now().as_millis() <= 2_000, "{cut}");
        }
    }

    // Cutting "term 13" to "term 1" produces a note.
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Skipped 1 line that had been cut off, beginning with 1.log, line 3: 2025-03-01 10:00:02.100000 I | raft: a1a1a1a1 became follower at term 1"#]].assert_eq(&import_logs(&[&text[..text.len() - 2]]).notes());
}

#[test]
fn restoring_from_a_snapshot_starts_a_new_run() {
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
    for log in [map_lines(&log, restore_late), log] {
        let (before, after) = (import_run(&[&log], 1), import_logs(&[&log]));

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
    // c follows a in term 5, restarts with an empty disk, and then follows `leader` in `term`.
    let log = |leader: &str, term: u32| {
        format!(
            "10:00:00 raft.node: c elected leader a at term 5\n10:01:00 newRaft c [peers: [], \
             term: 0, commit: 0, applied: 0, lastindex: 0, lastterm: 0]\n\
             10:01:01 raft.node: c elected leader {leader} at term {term}"
        )
    };

    // A second leader of term 5, or a lower term, can only belong to a new cluster.
    for (leader, term, is_new_run) in
        [("a", 5, false), ("b", 6, false), ("b", 5, true), ("a", 2, true)]
    {
        let imported = import_logs(&[log(leader, term)]);

        imported.assert_no_violations();
        assert_eq!(
            imported.import.notes[0].starts_with("There are 2 runs"),
            is_new_run,
            "{leader} {term}"
        );
    }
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
        let (consul, nomad) = (import_run(&[&log], 1), import_run(&[&log], 2));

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
    let mut elections = [1, 2].map(|number| {
        let imported = import_run(&both, number);

        imported.assert_no_violations();
        format!("{:?}", imported.elections())
    });
    let mut alone = ["etcd-json", "etcd-text"]
        .map(|it| format!("{:?}", import_logs(&real_logs(it)).elections()));
    elections.sort();
    alone.sort();

    assert_eq!(elections, alone);
}

#[test]
fn a_pod_name_prefix_identifies_the_node() {
    let log = excerpt("pod-names.log");

    for prefix in [
        "vault-N vault ",
        "vault-N ",
        "vault-N\u{a0}vault\u{a0}",
        "secrets vault-N vault ",
        "vault-N.log:",
        "\u{1b}[32mvault-N\u{1b}[0m vault ",
    ] {
        // Replace each line's original prefix, such as "vault-0 vault ", keeping the pod's number.
        let log = map_lines(&log, |line| prefix.replace('N', &line[6..7]) + &line[14..]);
        let imported = import_logs(&[log]);
        assert_eq!(imported.import.understood, [7], "{prefix}");
        assert_eq!(imported.names(), ["vault-0.example:8201", "vault-1.example:8201"], "{prefix}");
        imported.assert_logged("n1: it can't reach n2: failed to contact");
        imported.assert_logged("n2: it times out waiting for n1");
    }
}

#[test]
fn a_term_learned_before_its_election_reveals_a_time_zone_offset() {
    let imported = import_logs(&[excerpt("time-zone-a.log"), excerpt("time-zone-b.log")]);

    assert!(
        imported.position_of("n1 starts an election for term 8")
            < imported.position_of("n2: it learns of a higher term from n1")
    );
    assert!(imported.cluster.now().as_millis() < 1_000);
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
    assert_eq!(
        import_logs(&[excerpt("time-zone-a.log"), with_year]).cluster.now().as_millis(),
        7_000
    );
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
    let log = excerpt("second-leader.log");
    let second = import_logs(&[&log]);

    assert_eq!(second.cluster.broken(), ["election-safety"]);

    let contradictions = second.observation().contradictions();
    let fact = &contradictions[0].facts[1];

    expect!["n2 is the leader of term 7"].assert_eq(&fact.title);
    expect!["A log line says so."].assert_eq(&fact.made_by.text);
    second.assert_logged("n2: n3 names it as the leader of term 7");

    // If the follower names it for the next term, there's no violation, even though the new
    // leader's own log ends before its election.
    let later = |line: &str| {
        if line.contains("c3c3") { line.replace("term 7", "term 8") } else { line.to_string() }
    };
    let imported = import_logs(&[map_lines(&log, later)]);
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

    // A candidate shows no vote count either.
    let candidate = import_logs(&[excerpt("pre-vote-disabled.log")]).observation().view();
    assert!(candidate.nodes[0].votes.is_none() && candidate.nodes[0].config.is_none());

    // A startup line lists five members.
    let start = "2025-03-01T09:00:00Z newRaft a1a1a1a1a1a1a1a1 [peers: \
        [a1a1a1a1a1a1a1a1,b2b2b2b2b2b2b2b2,c3c3c3c3c3c3c3c3,d4,e5], term: 7, commit: 40, applied: \
        40, lastindex: 40, lastterm: 7]\n";
    let summary = import_logs(&[start.to_string() + &log]).observation().view().summary;
    assert_eq!((summary.members, summary.quorum), (5, 3));
}

#[test]
fn a_node_without_pre_vote_is_a_candidate() {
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
            let imported =
                import_with_omissions(&[LogFile { name: "", text }], &Options::default());

            assert_eq!(imported.expect("a log").1.lacks_fractions, lacks_fractions, "{text}");
        }
    }
}
