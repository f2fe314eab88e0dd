//! Lines of etcd that the samples lack.

use expect_test::expect;
use kvorum_trace::TraceEventKind;

use super::import_logs;

/// Builds a log of etcd 3.5 from lines such as `5ms c became follower at term 4`.
fn json_log(lines: &[&str]) -> String {
    let line = |line: &&str| {
        let (millis, text) = line.split_once("ms ").expect("a time");
        let time = format!("2025-03-01T10:00:00.{millis:0>3}000Z");
        format!(
            r#"{{"level":"info","ts":"{time}","logger":"raft","caller":"etcdserver/zap_raft.go:77","msg":"{text}"}}"#
        )
    };
    lines.iter().map(line).collect::<Vec<_>>().join("\n")
}

const RESTART: &str =
    "newRaft c [peers: [a,b,c], term: 4, commit: 7, applied: 0, lastindex: 8, lastterm: 4]";

fn c_votes_in_term_5_for(candidate: &str, time: &str) -> String {
    let last_entry = "[logterm: 4, index: 8]";
    format!(
        "{time} c [logterm: 4, index: 8, vote: 0] cast MsgVote for {candidate} {last_entry} at term 5"
    )
}

#[test]
fn a_second_vote_is_allowed_only_if_a_crash_kept_the_first_from_being_sent() {
    // Node `c` votes for `a` in term 5, restarts in term 4, and votes for `b`.
    let voter = json_log(&[
        &c_votes_in_term_5_for("a", "1ms"),
        "5ms c became follower at term 4",
        &format!("5ms {RESTART}"),
        &c_votes_in_term_5_for("b", "9ms"),
    ]);
    import_logs(&[&voter]).assert_no_violations();

    // It's a violation if `a` received the first vote...
    let counted = json_log(&[
        "0ms a became candidate at term 5",
        "2ms a received MsgVoteResp from c at term 5",
    ]);
    assert_eq!(import_logs(&[&voter, &counted]).cluster.broken(), ["one-vote"]);

    // ...or if `c` never restarted.
    let without_restart =
        json_log(&[&c_votes_in_term_5_for("a", "1ms"), &c_votes_in_term_5_for("b", "9ms")]);
    assert_eq!(import_logs(&[without_restart]).cluster.broken(), ["one-vote"]);
}

#[test]
fn a_pre_vote_does_not_count_as_a_second_vote() {
    let vote = c_votes_in_term_5_for("a", "1ms");
    let pre_vote = c_votes_in_term_5_for("b", "2ms").replace("MsgVote", "MsgPreVote");

    import_logs(&[json_log(&[&vote, &pre_vote])]).assert_no_violations();
}

#[test]
fn a_term_may_decrease_only_after_a_restart() {
    let lines = ["1ms c became candidate at term 5", "5ms c became follower at term 4"];

    assert_eq!(import_logs(&[json_log(&lines)]).cluster.broken(), ["monotonic"]);

    let imported = import_logs(&[json_log(&[lines[0], lines[1], &format!("5ms {RESTART}")])]);

    imported.assert_no_violations();
    assert_eq!(imported.states(), "n1 follower 4, n2 running 0, n3 running 0");
}

#[test]
fn events_are_ordered_causally_despite_a_small_clock_skew() {
    // The voter's clock is 300 ms behind, so it seems to vote before it's asked.
    let voter = json_log(&[
        &c_votes_in_term_5_for("a", "1ms"),
        "9ms raft.node: c elected leader a at term 5",
    ]);
    let leader = json_log(&[
        "300ms a became candidate at term 5",
        "301ms a [logterm: 4, index: 8] sent MsgVote request to c at term 5",
        "305ms a received MsgVoteResp from c at term 5",
        "306ms a became leader at term 5",
    ]);
    let imported = import_logs(&[leader, voter]);

    let expected_order =
        ["n1 starts", "cast MsgVote", "n2 votes", "n1 counts", "n1 becomes leader", "elected"];
    let positions = expected_order.map(|text| imported.position_of(text));
    assert!(positions.is_sorted(), "{:#?}", imported.event_log);
}

#[test]
fn a_single_followers_log_reveals_each_election() {
    let imported = import_logs(&[json_log(&[
        "1ms raft.node: c elected leader a at term 5",
        "2ms raft.node: c changed leader from a to b at term 6",
    ])]);

    assert_eq!(imported.elections(), [(5, "a"), (6, "b")]);
    assert_eq!(imported.states(), "n1 follower 6, n2 running 0, n3 leader 6");
}

#[test]
fn membership_changes_are_reported_except_those_replayed_at_startup() {
    // The quotes end the `msg` field and add two more JSON fields.
    let removed =
        |id| format!(r#"4ms removed member","local-member-id":"a","removed-remote-peer-id":"{id}"#);

    // Configurations list IDs in decimal, so 10 is a, 11 is b, 12 is c, and 14 is e.
    let imported = import_logs(&[json_log(&[
        "0ms a switched to configuration voters=(10 11 14)",
        &removed("e"),
        "4ms raft.node: b elected leader a at term 2",
        "4ms a became leader at term 2",
        "4ms a switched to configuration voters=(10 11) learners=(12)",
        "4ms a switched to configuration voters=(10 11 12)",
        &removed("b"),
        "5ms a switched to configuration voters=(10 11) learners=(12)",
    ])]);

    // Node e was removed before the election, so it's left out. The others become n1, n2, and n3.
    assert_eq!(imported.names(), ["a", "b", "c"]);

    let members = imported.import.events.iter().filter_map(|event| match &event.what {
        TraceEventKind::Members { voters, learners } => {
            Some(format!("voters {voters:?}, learners {learners:?}"))
        }
        _ => None,
    });
    expect![[r#"
        voters [1, 2], learners []
        voters [1, 2], learners [3]
        voters [1, 2, 3], learners []
        voters [1, 3], learners []"#]]
    .assert_eq(&members.collect::<Vec<_>>().join("\n"));
}

#[test]
fn older_lines_and_lines_without_a_time_are_read() {
    // These are the prefixes of a journal, of etcd 2's logger, and of `journalctl -o cat`.
    for prefix in
        ["Oct  5 00:48:47 core-01 etcd2[1163]: ", "2016-08-24 20:48:34.344839 I | raft: ", ""]
    {
        let lines = [
            "46c01644950728dc [logterm: 2, index: 9, vote: 0] voted for 7538e80b548e9d14 \
             [logterm: 2, index: 9] at term 3",
            "7538e80b548e9d14 became leader at term 3",
        ];
        let imported = import_logs(&[lines.map(|line| format!("{prefix}{line}\n")).concat()]);

        assert_eq!(imported.states(), "n1 follower 3, n2 leader 3", "{prefix}");
        imported.assert_logged("n1 votes for n2 in term 3");
    }
}
