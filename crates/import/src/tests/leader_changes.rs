//! Why the leader changed: in the list of changes, and in the answer to *Why?*.

use expect_test::expect;
use kvorum_playground::{Input, ViewSource};

use super::real::{SYSTEMS, real_logs};
use super::{ReplayedImport, etcd_log, excerpt, hashicorp_log, import_logs, try_import};
use crate::{Options, Patterns};

impl ReplayedImport {
    #[track_caller]
    fn assert_why_mentions(&self, node: &str, parts: &[&str]) {
        let mut opened = self.observation();
        opened.apply(Input::Console(format!("why {node} role"))).expect("a question");
        let answer =
            opened.console(1).map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
        parts.iter().for_each(|part| assert!(answer.contains(part), "no `{part}` in:\n{answer}"));
    }
}

/// The log of n2, which follows n1 in term 7, times out at 10:05:01.0, and wins term 8.
fn log_of_n2_replacing_n1() -> String {
    etcd_log(&[
        "10:00:00.1 raft.node: b2 elected leader a1 at term 7",
        "10:05:01.0 b2 is starting a new election at term 7",
        "10:05:01.0 b2 became candidate at term 8",
        "10:05:01.2 b2 became leader at term 8",
    ])
}

#[test]
fn a_slow_disk_and_late_heartbeats_are_reported_as_causes() {
    let imported = import_logs(&[excerpt("slow-disk.log")]);

    expect![[r#"
        n1 becomes the leader in term 7. Unknown: which node, if any, was the previous leader
        n2 has taken over from n1 by now, in term 8, after n1 had no known leader for at least 0.897 s. Causes: n1 slow-disk, n1 late-heartbeat, n1 lost-peer, n1 no-quorum"#]].assert_eq(&imported.changes().join("\n"));

    // The event log has the causes in order, and `why` repeats them for both nodes.
    let causes = [
        "n1: its disk is slow: slow fdatasync, took 2.4s (1.log, line 2)",
        "n1: its heartbeats are late",
        "n1: it can't reach n3",
        "n1: it steps down, because no majority answers",
    ];
    let positions_in_event_log = causes.map(|line| imported.position_of(line));
    assert!(positions_in_event_log.is_sorted());
    imported.assert_why_mentions("n1", &causes);
    imported.assert_why_mentions("n2", &causes);

    // For the new leader, `why` also describes the change itself.
    let takeover = imported.history().changes[1].to_string();
    imported.assert_why_mentions("n2", &[&takeover]);
}

#[test]
fn a_timeout_is_reported_with_its_reason_as_an_open_question() {
    // vault-2 times out waiting for vault-0, whose log is missing, and then wins term 18.
    let log = excerpt("heartbeat-timeout.log");
    let change =
        "n1 takes over from n2 in term 18, after n1 had no known leader for at least 0.100 s.";
    let timeout = "n1: it times out waiting for n2: heartbeat timeout reached";

    let whole = import_logs(&[&log]);

    assert_eq!(whole.names(), ["vault-2.example:8201", "vault-0.example:8201"]);
    assert_eq!(
        whole.changes(),
        [format!("{change} Causes: n1 timeout. Unknown: why n2 seemed unresponsive")]
    );
    whole.assert_why_mentions("n1", &[timeout, change, "why n2 seemed unresponsive"]);

    // The first three lines are enough for `why` to mention the timeout.
    import_logs(&[log.lines().take(3).collect::<Vec<_>>().join("\n")])
        .assert_why_mentions("n1", &[timeout]);
}

#[test]
fn a_slow_disk_is_a_cause_only_if_it_is_logged_close_to_the_election() {
    let import_with_warning_at = |time: &str| {
        let warning = format!("{time} wal: sync duration of 2.5s, expected less than 1s");
        let mut n1_lines = [
            "10:00:00.0 a1 became leader at term 7",
            &warning,
            "10:05:02.5 a1 became follower at term 8",
        ];
        // Each line starts with its time, so this moves the warning into place.
        n1_lines.sort_unstable();
        import_logs(&[etcd_log(&n1_lines), log_of_n2_replacing_n1()])
    };

    // The election starts at 10:05:01, so only the two warnings in the middle are close enough.
    let change =
        "n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s.";
    for (time, causes) in [
        ("10:01:00.0", "n2 timeout. Unknown: why n1 seemed unresponsive"),
        ("10:04:59.0", "n1 slow-disk, n2 timeout"),
        ("10:05:02.4", "n2 timeout, n1 slow-disk"),
        ("10:06:00.0", "n2 timeout. Unknown: why n1 seemed unresponsive"),
    ] {
        assert_eq!(import_with_warning_at(time).changes()[1], format!("{change} Causes: {causes}"));
    }
    import_with_warning_at("10:05:02.4").assert_why_mentions("n2", &["n1: its disk is slow"]);
}

#[test]
fn a_line_without_a_node_id_is_attributed_in_concatenated_but_not_interleaved_logs() {
    let slow = "10:04:59.0 wal: sync duration of 2.5s, expected less than 1s";
    let leader = etcd_log(&[slow, "10:05:02.5 a1 became follower at term 8"]);

    // The warning is in the old leader's part of the file.
    let concatenated = import_logs(&[log_of_n2_replacing_n1() + &leader]);
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n1 slow-disk, n2 timeout"].assert_eq(&concatenated.changes()[1]);

    // Once the lines are sorted by timestamp, either node could have written it.
    let both_logs = log_of_n2_replacing_n1() + &leader;
    let mut lines: Vec<_> = both_logs.lines().collect();
    let timestamp_length = "2025-03-01 10:00:00.0".len();
    lines.sort_by_key(|line| &line[..timestamp_length]);
    let interleaved = import_logs(&[lines.join("\n")]);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Skipped 1 line from an unknown node, beginning with 1.log, line 2: 2025-03-01 10:04:59.0 I | wal: sync duration of 2.5s, expected less than 1s"#]].assert_eq(&interleaved.notes());
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n2 timeout. Unknown: why n1 seemed unresponsive"].assert_eq(&interleaved.changes()[1]);
}

#[test]
fn an_isolated_nodes_earlier_timeouts_do_not_lengthen_the_outage() {
    let isolated = etcd_log(&[
        "10:04:20.0 c3 is starting a new election at term 7",
        "10:04:40.0 c3 is starting a new election at term 7",
        "10:05:00.0 c3 is starting a new election at term 7",
    ]);

    let imported = import_logs(&[log_of_n2_replacing_n1(), isolated]);

    // Only n2's own election counts, which takes 0.2 s.
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n3 timeout, n2 timeout. Unknown: why n1 seemed unresponsive"].assert_eq(&imported.changes()[1]);
}

#[test]
fn the_restart_of_a_follower_does_not_explain_a_silent_leader() {
    // Insert a restart of n2 11 s before it times out.
    let start = "10:04:50.0 newRaft b2 [peers: [a1,b2,c3], term: 7, commit: 4, applied: 0, lastindex: 4, \
        lastterm: 7]";
    let log = log_of_n2_replacing_n1().replacen('\n', &format!("\n{}", etcd_log(&[start])), 1);
    let changes = import_logs(&[log]).changes();
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n2 stop, n2 timeout. Unknown: why n1 seemed unresponsive"].assert_eq(&changes[1]);
}

#[test]
fn a_log_that_ends_during_an_election_leaves_the_leader_uncertain() {
    // Drop the line in which n2 wins.
    let log = log_of_n2_replacing_n1().lines().take(3).collect::<Vec<_>>().join("\n");

    expect!["A node started an election, but Kvorum found no winner. Causes: n2 timeout. Unknown: whether n1 is still the leader"].assert_eq(&import_logs(&[log]).changes()[1]);
}

#[test]
fn a_log_that_ends_after_a_step_down_reports_no_new_leader() {
    let changes = import_logs(&[excerpt("pod-names.log")]).changes();

    expect!["n1 is no longer the leader, and Kvorum found no new leader. Causes: n1 lost-peer, n1 no-quorum, n2 timeout"].assert_eq(&changes[1]);
}

#[test]
fn a_timeout_line_reveals_an_intermediate_leader_whose_log_is_missing() {
    // n1 steps down. Half an hour later, it times out waiting for n2, which must have been the
    // leader.
    let log = r#"2025/03/01 10:00:10 [WARN] raft: Failed to contact 192.0.2.2:8300 in 500.1ms
        2025/03/01 10:00:10 [WARN] raft: Failed to contact quorum of nodes, stepping down
        2025/03/01 10:00:10 [INFO] raft: Node at 192.0.2.1:8300 [Follower] entering Follower state (Leader: "")
        2025/03/01 10:30:03 [WARN] raft: Heartbeat timeout from "192.0.2.2:8300" reached, starting election
        2025/03/01 10:30:03 [INFO] raft: Node at 192.0.2.1:8300 [Candidate] entering Candidate state in term 5
        2025/03/01 10:30:04 [INFO] raft: Node at 192.0.2.1:8300 [Leader] entering Leader state"#;

    expect![[r#"
        n2 has taken over from n1 by now; the time without a leader is unknown. Causes: n1 lost-peer, n1 no-quorum
        n1 takes over from n2 in term 5, after n1 had no known leader for about 1 s. Causes: n1 timeout. Unknown: why n2 seemed unresponsive"#]].assert_eq(&import_logs(&[log]).changes().join("\n"));
}

#[test]
fn a_lost_peer_explains_a_timeout_only_if_it_is_the_node_that_timed_out() {
    let change_after_losing =
        |peer| change_after(&[&format!("10:04:59.0 peer {peer} became inactive")]);

    // It's n2 that times out, so losing n3 leaves the question open.
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n1 lost-peer, n2 timeout. Unknown: why n1 seemed unresponsive"].assert_eq(&change_after_losing("c3"));
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. Causes: n1 lost-peer, n2 timeout"].assert_eq(&change_after_losing("b2"));
}

#[test]
fn replication_lines_identify_a_leader_elected_before_the_log_begins() {
    let follows = "Node at 192.0.2.1:4647 [Follower] entering Follower state (Leader: \"\")";
    let step_down = "n1 is no longer the leader, and Kvorum found no new leader.";

    // Only a leader logs these, and each names n2 in a different format.
    for higher_term_line in [
        "peer 192.0.2.2:4647 has newer term, stopping replication",
        "peer {Voter b 192.0.2.2:4647} has newer term, stopping replication",
        "peer has newer term, stopping replication: peer=\"{Voter b 192.0.2.2:4647}\"",
    ] {
        let without_lost_peer = import_logs(&[hashicorp_log(&[higher_term_line, follows])]);
        assert_eq!(
            without_lost_peer.changes(),
            [format!("{step_down} Causes: n1 higher-term. Unknown: why n2 had a higher term")]
        );

        // If the leader had lost contact with the peer, that explains the higher term.
        let lost = "Failed to contact 192.0.2.2:4647 in 500.2ms";
        let imported = import_logs(&[hashicorp_log(&[lost, higher_term_line, follows])]);
        assert_eq!(
            imported.changes(),
            [format!("{step_down} Causes: n1 lost-peer, n1 higher-term")]
        );
        imported.assert_why_mentions(
            "n1",
            &["n1: it can't reach n2", "n1: it learns of a higher term from n2"],
        );
    }
}

#[test]
fn a_rejected_vote_request_names_the_leader() {
    let follows = "Node at 192.0.2.1:8300 [Follower] entering Follower state (Leader: \"\")";

    for rejects in [
        "Rejecting vote request from 192.0.2.2:8300 since we have a leader: 192.0.2.3:8300",
        "rejecting pre-vote request since we have a leader: from=192.0.2.2:8300 \
         leader=192.0.2.3:8300 leader-id=c",
    ] {
        let imported = import_logs(&[hashicorp_log(&[follows, rejects])]);
        let leader = imported.history().changes[0].to.expect("a leader");

        let leader_name = imported.names()[leader.0 as usize - 1];
        assert_eq!(leader_name, "192.0.2.3:8300", "{rejects}");
    }
}

#[test]
fn a_node_with_a_wildcard_address_still_identifies_its_former_leader() {
    let imported =
        import_logs(&[excerpt("heartbeat-timeout.log").replace("vault-2.example", "[::]")]);

    assert_eq!(imported.names(), ["1.log", "vault-0.example:8201"]);
    expect!["n1 takes over from n2 in term 18, after n1 had no known leader for at least 0.100 s. Causes: n1 timeout. Unknown: why n2 seemed unresponsive"].assert_eq(&imported.changes()[0]);
}

#[test]
fn etcd_disk_errors_removals_and_lost_connections_are_reported_as_causes() {
    // The leader n1 logs each line 2 s before n2 (ID b2) times out and replaces it.
    for (line, kind) in [
        ("etcdserver: raft save state and entries error: no space left on device", "disk-error"),
        ("failed to save Raft hard state and entries {\"error\": \"read-only\"}", "disk-error"),
        ("etcdserver: the member has been permanently removed from the cluster", "removal"),
        ("rafthttp: the connection with b2 became inactive", "lost-peer"),
        (
            "lost TCP streaming connection with remote peer {\"remote-peer-id\": \"b2\"}",
            "lost-peer",
        ),
    ] {
        let change = change_after(&[&format!("10:04:59.0 {line}")]);

        assert!(change.ends_with(&format!("Causes: n1 {kind}, n2 timeout")), "{change}");
    }
}

#[test]
fn the_apps_event_log_lists_the_causes_before_the_leader_change() {
    let observation = import_logs(&[excerpt("slow-disk.log")]).observation();

    // Symptoms and leader changes all start like "n1: it".
    let news = observation.lines(0).filter(|line| line.is_news()).map(|line| line.sentence().text);
    let news: Vec<_> = news.filter(|text| text.contains(": it")).collect();

    expect![[r#"
        n1: its disk is slow: slow fdatasync, took 2.4s (1.log, line 2)
        n1: its heartbeats are late: failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk, exceeded-duration 2.2s (1.log, line 3)
        n1: it can't reach n3: peer became inactive (message send to peer failed), error i/o timeout (1.log, line 4)
        n1: it steps down, because no majority answers: a1a1a1a1a1a1a1a1 stepped down to follower since quorum is not active (1.log, line 5)
        n2: it has taken over from n1 by now, in term 8, after n1 had no known leader for at least 0.897 s."#]].assert_eq(&news.join("\n"));
}

/// The leader of each sample was killed, then one was paused, and the last two were stopped.
#[test]
fn leader_changes_in_real_logs_have_the_expected_causes() {
    for system in SYSTEMS {
        let imported = import_logs(&real_logs(system));
        let changes = imported.changes();
        let context = format!("{system}: {changes:#?}");
        assert_eq!(changes.len(), imported.elections().len(), "{context}");

        // A kill fully explains the second change.
        assert!(changes[1].contains(" stop"), "{context}");
        assert!(!changes[1].contains("Unknown:"), "{context}");

        // A pause leaves no line of its own, so the leader only seems unresponsive.
        assert!(changes.iter().any(|change| change.ends_with("seemed unresponsive")), "{context}");

        // On a clean stop, only etcd transfers its leadership.
        let last = changes.last().unwrap();
        assert!(last.contains(" stop"), "{context}");
        assert_eq!(last.contains(" transfer"), system.starts_with("etcd"), "{context}");
    }
}

#[test]
fn a_transfer_to_another_node_or_a_later_shutdown_does_not_explain_an_election() {
    let follows = "10:05:01.1 a1 became follower at term 8";

    // The leader starts a transfer to n3, but n2 wins the election.
    let change =
        change_after(&["10:04:40.0 a1 [term 7] starts to transfer leadership to c3", follows]);
    assert!(change.contains("n1 transfer"), "{change}");
    assert!(is_unexplained(&change), "{change}");

    // The leader shuts down only after it has been replaced.
    let change = change_after(&[follows, "10:05:03.5 closed etcd server"]);
    assert!(!change.contains("stop"), "{change}");
    assert!(is_unexplained(&change), "{change}");
}

#[test]
fn the_main_cause_is_the_leaders_stop_even_if_a_follower_stopped_first() {
    let change = import_logs(&real_logs("etcd-json")).history().changes.remove(1);
    let old_leader = change.from;
    assert_ne!(Some(change.causes[0].node), old_leader, "a follower's line comes first");

    let main_cause = change.main_cause().expect("a cause");

    assert_eq!(Some(main_cause.node), old_leader);
    assert_eq!(main_cause.kind_name(), "stop");
}

#[test]
fn symptoms_from_a_pattern_table_are_reported_as_causes() {
    let table = Patterns::parse(
        "leader {node} wins {term}\nlost-peer {node} misses {peer}\nno-quorum {node} resigns",
    );
    let log = "10:00:00 a wins 1\n10:00:05 a misses c\n10:00:06 a resigns\n10:00:08 b wins 2";

    let imported =
        try_import(&[log], &Options { patterns: table.ok(), ..Options::default() }).unwrap();

    expect!["n2 takes over from n1 in term 2, after about 2 s without a leader. Causes: n1 lost-peer, n1 no-quorum"].assert_eq(&imported.changes()[1]);
}

/// Describes the change to n2, if the former leader n1 logs these lines.
fn change_after(lines: &[&str]) -> String {
    let lines = [&["10:00:00.0 a1 became leader at term 7"], lines].concat();
    import_logs(&[etcd_log(&lines), log_of_n2_replacing_n1()]).changes().remove(1)
}

/// Whether the description of a change leaves open why the leader stopped responding.
fn is_unexplained(change: &str) -> bool {
    change.ends_with("seemed unresponsive")
}

#[test]
fn a_stall_counts_only_if_it_began_before_the_election_and_ended_near_it() {
    for (kind, template) in [
        ("slow-disk", "wal: sync duration of DURATION, expected less than 1s"),
        ("slow-disk", r#"{"msg":"slow fdatasync","took":"DURATION","expected-duration":"1s"}"#),
        (
            "late-heartbeat",
            "failed to send out heartbeat on time (exceeded the 100ms timeout for DURATION)",
        ),
    ] {
        // A stall is logged when it ends. The election starts at 10:05:01.
        let stall =
            |end: &str, duration| format!("{end} {}", template.replace("DURATION", duration));
        let too_early = stall("10:04:35.0", "1.01s");
        let just_before = stall("10:05:00.5", "1.5s");
        let too_late = stall("10:05:04.0", "1.2s");
        let spanning = stall("10:06:04.0", "1m4.5s");

        let stalls_that_miss: [&[&str]; 3] =
            [&[&too_early], &[&too_late], &[&too_early, &too_late]];
        for stalls in stalls_that_miss {
            let change = change_after(stalls);
            assert!(!change.contains(kind) && is_unexplained(&change), "{change}");
        }

        let stalls_that_explain: [&[&str]; 2] =
            [&[&too_early, &just_before, &too_late], &[&spanning]];
        for stalls in stalls_that_explain {
            let change = change_after(stalls);
            assert!(change.contains(kind) && !is_unexplained(&change), "{change}");
        }
    }
}

const N1_LEADS: &str = "2025-03-01 10:00:00.0 I | a1 became leader at term 7\n";
const N1_FOLLOWS: &str = "2025-03-01 10:05:02.5 I | a1 became follower at term 8\n";
const SLOW_DISK: &str =
    "2025-03-01 10:05:00.0 I | wal: sync duration of 2.5s, expected less than 1s\n";

/// Whether the line [`SLOW_DISK`] among `lines` is attributed to n1. Otherwise, it must be skipped.
fn blames_disk_of_n1(lines: &[&str]) -> bool {
    let imported = import_logs(&[lines.concat(), log_of_n2_replacing_n1()]);
    let is_blamed = imported.changes()[1].contains("n1 slow-disk");
    if !is_blamed {
        imported.assert_note("Skipped 1 line from an unknown node");
    }
    is_blamed
}

#[test]
fn a_warning_without_a_node_id_is_not_attributed_across_a_jump_back_in_time() {
    let slightly_later = etcd_log(&["10:05:00.5 peer c3 became inactive"]);

    assert!(!blames_disk_of_n1(&[N1_LEADS, N1_LEADS, N1_FOLLOWS, SLOW_DISK]));
    assert!(!blames_disk_of_n1(&[N1_LEADS, N1_LEADS, &slightly_later, SLOW_DISK]));
}

#[test]
fn a_warning_without_a_node_id_is_not_attributed_across_a_heading_or_blank_line() {
    for heading in ["\n", "==> c.log <==\n", "# third node\n", "Node 3:\n", "```\n"] {
        assert!(!blames_disk_of_n1(&[N1_LEADS, N1_LEADS, heading, SLOW_DISK]), "{heading}");
        assert!(!blames_disk_of_n1(&[SLOW_DISK, heading, N1_FOLLOWS, N1_FOLLOWS]), "{heading}");
    }

    // An ellipsis isn't a heading, and neither is double spacing.
    assert!(blames_disk_of_n1(&[N1_LEADS, N1_LEADS, "...\n", SLOW_DISK]));
    assert!(blames_disk_of_n1(&[N1_LEADS, "\n", N1_LEADS, "\n", SLOW_DISK, "\n"]));
}

#[test]
fn a_host_prefix_attributes_a_warning_across_sections() {
    let on_host = |line: &str| format!("host-1 | {line}");
    let lost_peer = etcd_log(&["10:05:02.6 peer c3 became inactive"]);

    assert!(blames_disk_of_n1(&[
        &on_host(N1_FOLLOWS),
        &on_host(&lost_peer),
        "\n",
        &on_host(SLOW_DISK)
    ]));
}

#[test]
fn an_aborted_transfer_does_not_explain_its_targets_election() {
    // The leader n1 (ID a1) starts a transfer to n2 (ID b2), which wins an election at 10:05:01.
    let transfer_at = |time| format!("{time} a1 [term 7] starts to transfer leadership to b2");
    let transfer = transfer_at("10:04:50.0");

    for abort in [
        "a1 [term 7] abort previous transferring leadership to b2",
        "etcdserver: a1 failed to transfer leadership (etcdserver: request timed out)",
        r#"{"msg":"leadership transfer failed","local-member-id":"a1","error":"timed out"}"#,
    ] {
        let abort = format!("10:04:57.0 {abort}");
        let change = change_after(&[&transfer, &abort]);
        let ending =
            "0.200 s. Causes: n1 aborted-transfer, n2 timeout. Unknown: why n1 seemed unresponsive";
        assert!(change.ends_with(ending), "{change}");

        // A second attempt that isn't aborted does explain it.
        let again = change_after(&[&transfer, &abort, &transfer_at("10:05:00.0")]);
        assert!(again.ends_with("n1 transfer, n2 timeout"), "{again}");
    }
}

#[test]
fn a_terminating_signal_is_reported_as_a_shutdown() {
    // The leader logs a signal at 10:05:00, and its successor takes over 3 s later.
    let leader = hashicorp_log(&["Node at 192.0.2.1:8300 [Leader] entering Leader state"]);
    let successor = hashicorp_log(&["Node at 192.0.2.2:8300 [Leader] entering Leader state"]);
    let successor = successor.replace("10:00:00", "10:05:03");
    let json_line = |signal| {
        format!(
            r#"{{"@message":"Caught","@module":"agent","@timestamp":"2025-03-01T10:05:00Z","signal":{signal}}}"#
        )
    };
    let text_line = |words| format!("2025/03/01 10:05:00 {words}");

    for (line, is_shutdown) in [
        (text_line("[INFO]  agent: Caught: signal=terminated"), true),
        (text_line("[INFO] agent: Caught signal:  interrupt"), true),
        (text_line("==> Caught signal: terminated"), true),
        (text_line("==> Vault shutdown triggered"), true),
        (json_line("15"), true),
        (json_line("\"terminated\""), true),
        // SIGHUP (1) only reloads the configuration.
        (text_line("[INFO]  agent: Caught: signal=hangup"), false),
        (json_line("1"), false),
    ] {
        let change = import_logs(&[leader.clone() + &line, successor.clone()]).changes().remove(1);

        assert_eq!(change.ends_with("n1 shutdown"), is_shutdown, "{line}: {change}");
    }
}
