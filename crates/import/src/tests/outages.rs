//! Reporting lost leaders, and measuring an outage only as far as the lines prove it.

use expect_test::expect;

use super::{excerpt, hashicorp_log, import_logs, without_lines_containing};
use crate::format_date;

const ANNOUNCEMENT: &str = "[INFO]  agent.server: New leader elected: payload=birch";

#[test]
fn an_announced_leader_ends_the_outage_without_being_added_as_a_node() {
    // n1 loses its quorum, and 2.2 s later logs the announcement that birch was elected.
    let log = excerpt("announced-leader.log");
    let in_old_format = "[INFO] consul: New leader elected: birch";
    let in_json = r#"{"@message":"New leader elected","@module":"agent.server","payload":"birch"}"#;
    let repeated = format!("{ANNOUNCEMENT}\n2025-05-06T09:00:12.000Z {ANNOUNCEMENT}");
    let change = "birch has taken over from n1 by now, after n1 had no known leader for about \
        2.200 s. Causes: n1 no-quorum";

    for announcement in [ANNOUNCEMENT, in_old_format, in_json, &repeated] {
        let imported = import_logs(&[log.replace(ANNOUNCEMENT, announcement)]);

        assert_eq!(imported.changes(), [change], "{announcement}");
        assert_eq!(imported.names(), ["192.0.2.11:8300"], "n1 is the only node");
    }
}

/// The log of the node called birch, which wins term 6 at this time of day.
fn log_of_birch_winning_at(time: &str) -> String {
    let node = "Node at 192.0.2.12:8300";
    let campaigns = format!("entering candidate state: node=\"{node} [Candidate]\" term=6");
    let leads = format!("entering leader state: leader=\"{node} [Leader]\"");
    format!(
        "2025-05-06T09:00:02.000Z [INFO] raft: {campaigns}\n2025-05-06T{time}Z [INFO] raft: {leads}"
    )
}

#[test]
fn announcing_an_already_known_leader_adds_no_change_or_node() {
    // n1 hears at 09:00:02.300 that birch was elected, and a client hears it much later.
    let n1_log = excerpt("announced-leader.log");
    let client_log =
        format!("2025-05-06T09:00:14.000Z {}", ANNOUNCEMENT.replace("server", "client"));
    let takeover = "n2 takes over from n1 in term 6, after n2 had no known leader for at least 0.";

    // birch (n2) logs its victory just before that, or just after if its clock is ahead.
    for won_at in ["09:00:02.200", "09:00:02.400"] {
        let birch_log = log_of_birch_winning_at(won_at);
        let with_own_announcement = format!("{birch_log}\n2025-05-06T09:00:02.500Z {ANNOUNCEMENT}");

        for birch_log in [birch_log, with_own_announcement] {
            let imported = import_logs(&[&n1_log, &birch_log, &client_log]);

            let changes = imported.changes();
            assert_eq!(changes.len(), 1, "{changes:?}");
            assert!(changes[0].starts_with(takeover), "{changes:?}");
            assert_eq!(imported.names().len(), 2);
        }
    }
}

#[test]
fn an_outage_is_measured_only_if_a_later_line_shows_that_it_continued() {
    // Without the announcement, n1 logs nothing about a leader after stepping down.
    let log = without_lines_containing(&excerpt("announced-leader.log"), "payload");
    expect!["n1 is no longer the leader, and Kvorum found no new leader. Causes: n1 no-quorum"]
        .assert_eq(&import_logs(&[&log]).changes().join("\n"));

    // A timeout 3 s later with an empty `last-leader` shows that it still had none.
    let timeout =
        "09:00:03.100Z [WARN] raft: heartbeat timeout reached, starting election: last-leader=";
    let log = log.replace("09:00:00.102Z [INFO]  agent.server: cluster leadership lost", timeout);
    let changes = import_logs(&[log]).changes();
    expect!["n1 is no longer the leader, and Kvorum found no new leader; n1 had no known leader for at least 3.000 s. Causes: n1 no-quorum"].assert_eq(&changes[0]);
}

#[test]
fn a_followers_log_shows_a_lost_leader_and_the_elections_that_follow() {
    // n1 follows n2 in term 6, and then gets vote requests from n3 for terms 7 and 8.
    let log = excerpt("lost-leader.log");
    expect!["n1 has lost its leader, n2, and Kvorum found no new one; n1 had no known leader for at least 3.999 s; at least 2 elections, up to term 8, have no known winner. Causes: n1 higher-term. Unknown: why n3 had a higher term"].assert_eq(&import_logs(&[&log]).changes()[1]);

    // Without the later lines, only the loss is known.
    let changes = import_logs(&[without_lines_containing(&log, "09:05:04")]).changes();
    expect!["n1 has lost its leader, n2, and Kvorum found no new one. Causes: n1 higher-term. Unknown: why n3 had a higher term"].assert_eq(&changes[1]);

    // Without the line about the loss, the elections are still counted.
    let changes = import_logs(&[without_lines_containing(&log, "lost leader")]).changes();
    expect!["A node started an election, but Kvorum found no winner; at least 2 elections, up to term 8, have no known winner. Unknown: whether n2 is still the leader"].assert_eq(&changes[1]);
}

#[test]
fn losing_and_finding_the_same_leader_is_not_a_leader_change() {
    let log = "10:00:00.1 raft.node: a elected leader b at term 6\n\
        10:05:00.1 raft.node: a lost leader b at term 6\n\
        10:05:02.1 raft.node: a elected leader b at term 6";

    // The only change is b's original election.
    assert_eq!(import_logs(&[log]).changes().len(), 1);
}

#[test]
fn an_outage_has_an_unknown_duration_without_timestamps() {
    let etcd = "aaaa000000000001 became leader at term 5\n\
        aaaa000000000001 became follower at term 6\nbbbb000000000002 became candidate at term 6\n\
        bbbb000000000002 became leader at term 6";

    for log in [&excerpt("no-times.log"), etcd] {
        let imported = import_logs(&[log]);
        let change = imported.changes().pop().expect("a change");

        assert!(change.contains("in term 6; the time without a leader is unknown."), "{change}");
        imported.assert_note("The lines have no timestamps");
    }
}

#[test]
fn a_single_timestamped_line_gives_the_history_a_time_precision() {
    let timed = hashicorp_log(&["Node at 192.0.2.1:8300 [Leader] entering Leader state"]);

    assert_ne!(import_logs(&[timed]).history().resolution, kvorum_trace::TimePrecision::NoTimes);
}

#[test]
fn a_leader_change_keeps_the_exact_millisecond_of_its_line() {
    // Times are stored relative to the first line, whose microseconds mustn't cause rounding. In
    // the excerpt, that line has 000900 microseconds, and the election is at 09:00:02.000100.
    for first_line_micros in ["000900", "000100", "000000", "999999"] {
        let log = excerpt("microseconds.log").replace("000900", first_line_micros);
        let history = import_logs(&[log]).history();
        let elected_at = history.began_ms + history.changes[0].at.as_millis();

        assert_eq!(format_date(elected_at), "2025-05-06 09:00:02.000", "{first_line_micros}");
    }
}
