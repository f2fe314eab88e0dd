//! Why the leader changed: in the list of changes, and in the answer to *Why?*.

use expect_test::expect;
use kvorum_playground::{Input, ViewSource};

use super::real::{SYSTEMS, real_logs};
use super::{ReplayedImport, etcd_log, excerpt, hashicorp_log, import_logs, try_import};
use crate::import::{Options, Patterns};
use crate::{LeaderChange, LeaderHistory};

impl ReplayedImport {
    /// Describes each leader change as its sentence, followed by the node and kind of each cause,
    /// and then `?` and the open question if there is one.
    pub(super) fn changes(&self) -> Vec<String> {
        let words = |change: &LeaderChange| {
            let causes = change.causes.iter().map(|it| format!("{} {}", it.node, it.kind_name()));
            let causes: Vec<_> =
                causes.chain(change.open_question().map(|it| format!("? {it}"))).collect();
            format!("{change} {}", causes.join(", "))
        };
        LeaderHistory::of(&self.observation()).changes.iter().map(words).collect()
    }

    #[track_caller]
    fn assert_why_mentions(&self, node: &str, parts: &[&str]) {
        let mut opened = self.observation();
        opened.apply(Input::Console(format!("why {node} role"))).expect("a question");
        let answer =
            opened.console(1).map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
        parts.iter().for_each(|part| assert!(answer.contains(part), "no `{part}` in:\n{answer}"));
    }
}

/// The log of node `b`, which follows `a` in term 7, times out at 05:01.0, and wins term 8.
fn successor_log() -> String {
    etcd_log(&[
        "00:00.1 raft.node: b elected leader a at term 7",
        "05:01.0 b is starting a new election at term 7",
        "05:01.0 b became candidate at term 8",
        "05:01.2 b became leader at term 8",
    ])
}

#[test]
fn a_slow_disk_and_late_heartbeats_are_reported_as_causes() {
    let imported = import_logs(&[excerpt("slow-disk.log")]);
    let change = "n2 has taken over from n1 by now, in term 8, after n1 had no known leader for at \
        least 0.897 s.";
    let causes = "n1 slow-disk, n1 late-heartbeat, n1 lost-peer, n1 no-quorum";

    assert_eq!(
        imported.changes(),
        [
            "n1 becomes the leader in term 7. ? which node, if any, was the previous leader"
                .to_string(),
            format!("{change} {causes}")
        ]
    );

    // The event log has the causes in order, and `why` repeats them for both nodes.
    let lines = [
        "n1: its disk is slow: slow fdatasync, took 2.4s (1.log, line 2)",
        "n1: its heartbeats are late",
        "n1: it can't reach n3",
        "n1: it steps down, because no majority answers",
    ];
    assert!(lines.map(|line| imported.position_of(line)).is_sorted());
    imported.assert_why_mentions("n1", &lines);
    imported.assert_why_mentions("n2", &[&lines[..], &[change]].concat());
}

#[test]
fn a_timeout_is_reported_with_its_reason_as_an_open_question() {
    let log = excerpt("heartbeat-timeout.log");
    let change =
        "n1 takes over from n2 in term 18, after n1 had no known leader for at least 0.100 s.";
    let timeout = "n1: it times out waiting for n2: heartbeat timeout reached";

    let whole = import_logs(&[&log]);

    assert_eq!(whole.names(), ["vault-2.example:8201", "vault-0.example:8201"]);
    assert_eq!(whole.changes(), [format!("{change} n1 timeout, ? why n2 seemed unresponsive")]);
    whole.assert_why_mentions("n1", &[timeout, change, "why n2 seemed unresponsive"]);

    // The first three lines are enough for `why` to mention the timeout.
    import_logs(&[log.lines().take(3).collect::<Vec<_>>().join("\n")])
        .assert_why_mentions("n1", &[timeout]);
}

#[test]
fn a_slow_disk_is_a_cause_only_if_it_is_logged_close_to_the_election() {
    let slow_at = |slow: &str| {
        let slow = format!("{slow} wal: sync duration of 2.5s, expected less than 1s");
        let mut lines =
            ["00:00.0 a became leader at term 7", &slow, "05:02.5 a became follower at term 8"];
        lines.sort_unstable();

        import_logs(&[etcd_log(&lines), successor_log()])
    };
    let change =
        "n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s.";

    // The election starts at 05:01. A warning counts shortly before or after it.
    assert_eq!(slow_at("04:59.0").changes()[1], format!("{change} n1 slow-disk, n2 timeout"));
    assert_eq!(slow_at("05:02.4").changes()[1], format!("{change} n2 timeout, n1 slow-disk"));
    slow_at("05:02.4").assert_why_mentions("n2", &["n1: its disk is slow"]);

    // It doesn't count minutes before or a minute after.
    for far in ["01:00.0", "06:00.0"] {
        assert_eq!(
            slow_at(far).changes()[1],
            format!("{change} n2 timeout, ? why n1 seemed unresponsive")
        );
    }
}

#[test]
fn a_line_without_a_node_id_is_attributed_in_concatenated_but_not_interleaved_logs() {
    let slow = "04:59.0 wal: sync duration of 2.5s, expected less than 1s";
    let leader = etcd_log(&[slow, "05:02.5 a became follower at term 8"]);

    // The warning is in the old leader's part of the file.
    let concatenated = import_logs(&[successor_log() + &leader]);
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. n1 slow-disk, n2 timeout"].assert_eq(&concatenated.changes()[1]);

    // Once the lines are sorted by timestamp, either node could have written it.
    let all = successor_log() + &leader;
    let mut mixed: Vec<_> = all.lines().collect();
    mixed.sort_by_key(|line| &line[..21]);
    let mixed = import_logs(&[mixed.join("\n")]);
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Skipped 1 line from an unknown node, beginning with 1.log, line 2: 2025-03-01 10:04:59.0 I | wal: sync duration of 2.5s, expected less than 1s"#]].assert_eq(&mixed.notes());
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. n2 timeout, ? why n1 seemed unresponsive"].assert_eq(&mixed.changes()[1]);
}

#[test]
fn an_isolated_nodes_earlier_timeouts_do_not_lengthen_the_outage() {
    let timeouts = ["04:20.0", "04:40.0", "05:00.0"]
        .map(|at| format!("{at} c is starting a new election at term 7"));

    let imported =
        import_logs(&[successor_log(), etcd_log(&timeouts.each_ref().map(String::as_str))]);

    // Only b's own election counts, from 05:01.0 to 05:01.2.
    expect!["n1 takes over from n3 in term 8, after n1 had no known leader for at least 0.200 s. n2 timeout, n1 timeout, ? why n3 seemed unresponsive"].assert_eq(&imported.changes()[1]);
}

#[test]
fn the_restart_of_a_follower_does_not_explain_a_silent_leader() {
    // Insert a restart of b (n1) 11 s before it times out.
    let start = "04:50.0 newRaft b [peers: [a,b,c], term: 7, commit: 4, applied: 0, lastindex: 4, \
        lastterm: 7]";
    let log = successor_log().replacen('\n', &format!("\n{}", etcd_log(&[start])), 1);
    let changes = import_logs(&[log]).changes();
    expect!["n1 takes over from n2 in term 8, after n1 had no known leader for at least 0.200 s. n1 stop, n1 timeout, ? why n2 seemed unresponsive"].assert_eq(&changes[1]);
}

#[test]
fn a_log_that_ends_during_an_election_leaves_the_leader_uncertain() {
    // Drop the line in which b wins.
    let log = successor_log().lines().take(3).collect::<Vec<_>>().join("\n");

    expect!["A node started an election, but Kvorum found no winner. n1 timeout, ? whether n2 is still the leader"].assert_eq(&import_logs(&[log]).changes()[1]);
}

#[test]
fn a_log_that_ends_after_a_step_down_reports_no_new_leader() {
    let changes = import_logs(&[excerpt("pod-names.log")]).changes();

    expect!["n1 is no longer the leader, and Kvorum found no new leader. n1 lost-peer, n1 no-quorum, n2 timeout"].assert_eq(&changes[1]);
}

#[test]
fn a_timeout_line_reveals_an_intermediate_leader_whose_log_is_missing() {
    // n1 steps down, and its next election is moved to half an hour later.
    let log = excerpt("cut-first-line.log")
        .replace("10:00:0", "10:00:1")
        .replace("10:00:13", "10:30:03")
        .replace("10:00:19", "10:30:04");

    // Just before that election, n1 times out waiting for n2, so n2 must have been the leader.
    let timeout = "2025/03/01 10:30:03 [WARN] raft: Heartbeat timeout from \"192.0.2.2:8300\" \
        reached, starting election\n";
    let log = log.replace("2025/03/01 10:30:03", &format!("{timeout}2025/03/01 10:30:03"));

    expect![[r#"
        n2 has taken over from n1 by now; the time without a leader is unknown. n1 lost-peer, n1 no-quorum
        n1 takes over from n2 in term 5, after n1 had no known leader for about 1 s. n1 timeout, ? why n2 seemed unresponsive"#]].assert_eq(&import_logs(&[log]).changes().join("\n"));
}

#[test]
fn a_lost_peer_explains_a_timeout_only_if_it_is_the_node_that_timed_out() {
    let change_after_losing = |peer: &str| {
        let lost = format!("04:59.0 peer {peer} became inactive");

        import_logs(&[etcd_log(&["00:00.0 a became leader at term 7", &lost]), successor_log()])
            .changes()
            .remove(1)
    };

    // It's b that times out, so losing c leaves the question open.
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. n1 lost-peer, n2 timeout, ? why n1 seemed unresponsive"].assert_eq(&change_after_losing("c"));
    expect!["n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s. n1 lost-peer, n2 timeout"].assert_eq(&change_after_losing("b"));
}

#[test]
fn replication_lines_identify_a_leader_elected_before_the_log_begins() {
    let follows = "Node at 192.0.2.1:4647 [Follower] entering Follower state (Leader: \"\")";
    let end = "n1 is no longer the leader, and Kvorum found no new leader.";

    for higher in [
        "peer 192.0.2.2:4647 has newer term, stopping replication",
        "peer {Voter b 192.0.2.2:4647} has newer term, stopping replication",
        "peer has newer term, stopping replication: peer=\"{Voter b 192.0.2.2:4647}\"",
    ] {
        let alone = import_logs(&[hashicorp_log("", &[higher, follows])]);

        assert_eq!(alone.changes(), [format!("{end} n1 higher-term, ? why n2 had a higher term")]);

        // If the leader had lost contact with the peer, that explains the higher term.
        let lost = "Failed to contact 192.0.2.2:4647 in 500.2ms";
        let imported = import_logs(&[hashicorp_log("", &[lost, higher, follows])]);
        assert_eq!(imported.changes(), [format!("{end} n1 lost-peer, n1 higher-term")]);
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
        let imported = import_logs(&[hashicorp_log("", &[follows, rejects])]);
        let leader = LeaderHistory::of(&imported.observation()).changes[0].to.expect("a leader");

        assert_eq!(imported.names()[leader.0 as usize - 1], "192.0.2.3:8300", "{rejects}");
    }
}

#[test]
fn a_node_with_a_wildcard_address_still_identifies_its_former_leader() {
    let imported =
        import_logs(&[excerpt("heartbeat-timeout.log").replace("vault-2.example", "[::]")]);

    assert_eq!(imported.names(), ["1.log", "vault-0.example:8201"]);
    expect!["n1 takes over from n2 in term 18, after n1 had no known leader for at least 0.100 s. n1 timeout, ? why n2 seemed unresponsive"].assert_eq(&imported.changes()[0]);
}

#[test]
fn etcd_disk_errors_removals_and_lost_connections_are_reported_as_causes() {
    for (line, kind) in [
        ("etcdserver: raft save state and entries error: no space left on device", "disk-error"),
        ("failed to save Raft hard state and entries {\"error\": \"read-only\"}", "disk-error"),
        ("etcdserver: the member has been permanently removed from the cluster", "removal"),
        ("rafthttp: the connection with b became inactive", "lost-peer"),
        ("lost TCP streaming connection with remote peer {\"remote-peer-id\": \"b\"}", "lost-peer"),
    ] {
        let leader = etcd_log(&["00:00.0 a became leader at term 7", &format!("04:59.0 {line}")]);
        let changes = import_logs(&[leader, successor_log()]).changes();

        assert!(changes[1].ends_with(&format!("n1 {kind}, n2 timeout")), "{changes:?}");
    }
}

#[test]
fn the_apps_event_log_lists_the_causes_before_the_leader_change() {
    let opened = import_logs(&[excerpt("slow-disk.log")]).observation();
    let news = opened.lines(0).filter(|line| line.is_news()).map(|line| line.sentence().text);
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

        assert_eq!(changes.len(), imported.elections().len(), "{system}: {changes:#?}");

        // A kill fully explains the second change.
        assert!(
            changes[1].contains(" stop") && !changes[1].contains('?'),
            "{system}: {changes:#?}"
        );

        // A pause leaves no line of its own, so the leader only seems unresponsive.
        assert!(
            changes.iter().any(|it| it.ends_with("seemed unresponsive")),
            "{system}: {changes:#?}"
        );

        // On a clean stop, only etcd transfers its leadership.
        let last = changes.last().unwrap();
        assert!(last.contains(" stop"), "{system}: {changes:#?}");
        assert_eq!(last.contains(" transfer"), system.starts_with("etcd"), "{system}: {last}");
    }
}

#[test]
fn a_transfer_to_another_node_or_a_later_shutdown_does_not_explain_an_election() {
    let leads = "00:00.0 a became leader at term 7";
    let follows = "05:01.1 a became follower at term 8";

    // The leader starts a transfer to c, but b wins the election.
    let transfer = "04:40.0 a [term 7] starts to transfer leadership to c";
    let change =
        import_logs(&[etcd_log(&[leads, transfer, follows]), successor_log()]).changes().remove(1);
    assert!(change.contains("n1 transfer") && change.ends_with("seemed unresponsive"), "{change}");

    // The leader shuts down only after it has been replaced.
    let lines = [leads, follows, "05:03.5 closed etcd server"];
    let change = import_logs(&[etcd_log(&lines), successor_log()]).changes().remove(1);
    assert!(!change.contains("stop") && change.ends_with("seemed unresponsive"), "{change}");
}

#[test]
fn the_main_cause_is_the_leaders_stop_even_if_a_follower_stopped_first() {
    let change =
        LeaderHistory::of(&import_logs(&real_logs("etcd-json")).observation()).changes.remove(1);

    assert_ne!(Some(change.causes[0].node), change.from);

    let main = change.main_cause().expect("a cause");

    assert_eq!((Some(main.node), main.kind_name()), (change.from, "stop"));
}

#[test]
fn symptoms_from_a_pattern_table_are_reported_as_causes() {
    let table = Patterns::parse(
        "leader {node} wins {term}\nlost-peer {node} misses {peer}\nno-quorum {node} resigns",
    );
    let log = "10:00:00 a wins 1\n10:00:05 a misses c\n10:00:06 a resigns\n10:00:08 b wins 2";

    let imported =
        try_import(&[log], &Options { patterns: table.ok(), ..Options::default() }).unwrap();

    expect!["n2 takes over from n1 in term 2, after about 2 s without a leader. n1 lost-peer, n1 no-quorum"].assert_eq(&imported.changes()[1]);
}

/// The change from `a`, whose log has these lines, to `b`.
fn change_after(lines: &[&str]) -> String {
    let lines = [&["00:00.0 a became leader at term 7"], lines].concat();
    import_logs(&[etcd_log(&lines), successor_log()]).changes().remove(1)
}

#[test]
fn a_stall_counts_only_if_it_began_before_the_election_and_ended_near_it() {
    let stalls = [
        ("slow-disk", "wal: sync duration of SPAN, expected less than 1s"),
        ("slow-disk", r#"{"msg":"slow fdatasync","took":"SPAN","expected-duration":"1s"}"#),
        (
            "late-heartbeat",
            "failed to send out heartbeat on time (exceeded the 100ms timeout for SPAN)",
        ),
    ];

    for (kind, words) in stalls {
        let is_cause = |stalls: &[(&str, &str)]| {
            let line = |(at, span): &(&str, &str)| format!("{at} {}", words.replace("SPAN", span));
            let lines: Vec<_> = stalls.iter().map(line).collect();
            let change = change_after(&lines.iter().map(String::as_str).collect::<Vec<_>>());

            assert_eq!(change.contains(kind), !change.ends_with("seemed unresponsive"), "{change}");
            change.contains(kind)
        };

        // Each stall is its end time and duration. The election starts at 05:01.
        let old = ("04:35.0", "1.01s");
        let near = ("05:00.5", "1.5s");
        let late = ("05:04.0", "1.2s");
        let spanning = ("06:04.0", "1m4.5s");
        assert!(!is_cause(&[old]) && !is_cause(&[late]) && !is_cause(&[old, late]), "{words}");
        assert!(is_cause(&[old, near, late]) && is_cause(&[spanning]), "{words}");
    }
}

#[test]
fn a_warning_without_a_node_id_is_the_leaders_only_within_its_pasted_section() {
    let slow = etcd_log(&["05:00.0 wal: sync duration of 2.5s, expected less than 1s"]);
    let leads =
        etcd_log(&["00:00.0 a became leader at term 7", "00:00.1 a became leader at term 7"]);
    let follows = etcd_log(&["05:02.5 a became follower at term 8"]);
    let blames_leader = |paste: String| {
        let imported = import_logs(&[paste, successor_log()]);
        let blames_leader = imported.changes()[1].contains("n1 slow-disk");
        if !blames_leader {
            imported.assert_note("Skipped 1 line from an unknown node");
        }
        blames_leader
    };

    // A timestamp that goes backward starts a new section.
    assert!(!blames_leader(format!("{leads}{follows}{slow}")));
    assert!(!blames_leader(format!(
        "{leads}{}{slow}",
        etcd_log(&["05:00.5 peer c became inactive"])
    )));

    // So does a blank line or a heading.
    for heading in ["", "==> c.log <==", "# third node", "Node 3:", "```"] {
        assert!(!blames_leader(format!("{leads}{heading}\n{slow}")), "{heading}");
        assert!(!blames_leader(format!("{slow}{heading}\n{follows}{follows}")), "{heading}");
    }

    // An ellipsis doesn't, and neither does double spacing.
    assert!(blames_leader(format!("{leads}...\n{slow}")));
    assert!(blames_leader(format!("{leads}{slow}").replace('\n', "\n\n")));

    // A host prefix identifies the node across sections.
    let on_host = |log: &str| format!("host-1 | {log}");
    assert!(blames_leader(
        on_host(&follows)
            + &on_host(&etcd_log(&["05:02.6 peer c became inactive"]))
            + "\n"
            + &on_host(&slow)
    ));
}

#[test]
fn an_aborted_transfer_does_not_explain_its_targets_election() {
    let transfer = "04:50.0 a [term 7] starts to transfer leadership to b";

    for abort in [
        "a [term 7] abort previous transferring leadership to b",
        "etcdserver: a failed to transfer leadership (etcdserver: request timed out)",
        r#"{"msg":"leadership transfer failed","local-member-id":"a","error":"timed out"}"#,
    ] {
        let abort = format!("04:57.0 {abort}");
        let change = change_after(&[transfer, &abort]);
        let end = "0.200 s. n1 aborted-transfer, n2 timeout, ? why n1 seemed unresponsive";

        assert!(change.ends_with(end), "{change}");

        // A second attempt that isn't aborted does explain it.
        let again = change_after(&[transfer, &abort, &transfer.replace("04:50", "05:00")]);
        assert!(again.ends_with("n1 transfer, n2 timeout"), "{again}");
    }
}

#[test]
fn a_terminating_signal_is_reported_as_a_shutdown() {
    let leader = hashicorp_log("", &["Node at 192.0.2.1:8300 [Leader] entering Leader state"]);
    let successor = hashicorp_log("", &["Node at 192.0.2.2:8300 [Leader] entering Leader state"]);
    let successor = successor.replace("10:00:00", "10:05:03");
    let json = |signal| {
        format!(
            r#"{{"@message":"Caught","@module":"agent","@timestamp":"2025-03-01T10:05:00Z","signal":{signal}}}"#
        )
    };
    let text = |words| format!("2025/03/01 10:05:00 {words}");

    for (line, is_shutdown) in [
        (text("[INFO]  agent: Caught: signal=terminated"), true),
        (text("[INFO] agent: Caught signal:  interrupt"), true),
        (text("==> Caught signal: terminated"), true),
        (text("==> Vault shutdown triggered"), true),
        (json("15"), true),
        (json("\"terminated\""), true),
        // SIGHUP (1) only reloads the configuration.
        (text("[INFO]  agent: Caught: signal=hangup"), false),
        (json("1"), false),
    ] {
        let change = import_logs(&[leader.clone() + &line, successor.clone()]).changes().remove(1);

        assert_eq!(change.ends_with("n1 shutdown"), is_shutdown, "{line}: {change}");
    }
}
