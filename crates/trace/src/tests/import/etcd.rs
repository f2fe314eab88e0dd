//! Lines of etcd that the samples lack.

use super::import_logs;
use crate::TraceEventKind;

/// Lines of etcd 3.5 and 3.6; each begins with its milliseconds.
fn json_log(lines: &[&str]) -> String {
    let line = |line: &&str| {
        let (millis, text) = line.split_once(' ').expect("a time");
        let time = format!("2025-03-01T10:00:00.{millis:0>3}000Z");
        format!(
            r#"{{"level":"info","ts":"{time}","logger":"raft","caller":"raft.go:1","msg":"{text}"}}"#
        )
    };
    lines.iter().map(line).collect::<Vec<_>>().join("\n")
}

const RESTART: &str =
    "newRaft c [peers: [a,b,c], term: 4, commit: 7, applied: 0, lastindex: 8, lastterm: 4]";

fn vote_line(millis: u32, candidate: &str) -> String {
    let last = "[logterm: 4, index: 8]";
    format!(
        "{millis} c [logterm: 4, index: 8, vote: 0] cast MsgVote for {candidate} {last} at term 5"
    )
}

#[test]
fn a_second_vote_is_allowed_only_if_a_crash_kept_the_first_from_being_sent() {
    // Node `c` votes for `a` in term 5, restarts in term 4, and votes for `b`.
    let voter = json_log(&[
        &vote_line(1, "a"),
        "5 c became follower at term 4",
        &format!("5 {RESTART}"),
        &vote_line(9, "b"),
    ]);
    import_logs(&[&voter]).assert_no_violations();

    // It's a violation if `a` received the first vote...
    let counted =
        json_log(&["0 a became candidate at term 5", "2 a received MsgVoteResp from c at term 5"]);
    assert_eq!(import_logs(&[&voter, &counted]).cluster.broken(), ["one-vote"]);

    // ...or if `c` never restarted.
    assert_eq!(
        import_logs(&[json_log(&[&vote_line(1, "a"), &vote_line(9, "b")])]).cluster.broken(),
        ["one-vote"]
    );
}

#[test]
fn a_pre_vote_does_not_count_as_a_second_vote() {
    let vote = vote_line(1, "a");
    let pre_vote = vote_line(2, "b").replace("MsgVote", "MsgPreVote");

    import_logs(&[json_log(&[&vote, &pre_vote])]).assert_no_violations();
}

#[test]
fn a_term_may_decrease_only_after_a_restart() {
    let lines = ["1 c became candidate at term 5", "5 c became follower at term 4"];

    assert_eq!(import_logs(&[json_log(&lines)]).cluster.broken(), ["monotonic"]);

    let imported = import_logs(&[json_log(&[lines[0], lines[1], &format!("5 {RESTART}")])]);

    imported.assert_no_violations();
    assert_eq!(imported.states(), "n1 follower 4, n2 running 0, n3 running 0");
}

#[test]
fn events_are_ordered_causally_despite_a_small_clock_skew() {
    // The voter's clock is 300 ms behind, so it seems to vote before it's asked.
    let voter = json_log(&[&vote_line(1, "a"), "9 raft.node: c elected leader a at term 5"]);
    let leader = json_log(&[
        "300 a became candidate at term 5",
        "301 a [logterm: 4, index: 8] sent MsgVote request to c at term 5",
        "305 a received MsgVoteResp from c at term 5",
        "306 a became leader at term 5",
    ]);
    let imported = import_logs(&[leader, voter]);
    let order =
        ["n1 starts", "cast MsgVote", "n2 votes", "n1 counts", "n1 becomes leader", "elected"];
    assert!(
        order.map(|words| imported.position_of(words)).is_sorted(),
        "{:#?}",
        imported.event_log
    );
}

#[test]
fn a_single_followers_log_reveals_each_election() {
    let imported = import_logs(&[json_log(&[
        "1 raft.node: c elected leader a at term 5",
        "2 raft.node: c changed leader from a to b at term 6",
    ])]);

    assert_eq!(imported.elections(), [(5, "a"), (6, "b")]);
    assert_eq!(imported.states(), "n1 follower 6, n2 running 0, n3 leader 6");
}

#[test]
fn membership_changes_are_reported_except_those_replayed_at_startup() {
    // The quotes end the `msg` field and add two more JSON fields.
    let removed =
        |id| format!(r#"4 removed member","local-member-id":"a","removed-remote-peer-id":"{id}"#);

    // Configurations list IDs in decimal, so 10 is a, 11 is b, 12 is c, and 14 is e.
    let imported = import_logs(&[json_log(&[
        "0 a switched to configuration voters=(10 11 14)",
        &removed("e"),
        "4 raft.node: b elected leader a at term 2",
        "4 a became leader at term 2",
        "4 a switched to configuration voters=(10 11) learners=(12)",
        "4 a switched to configuration voters=(10 11 12)",
        &removed("b"),
        "5 a switched to configuration voters=(10 11) learners=(12)",
    ])]);
    assert_eq!(imported.names(), ["a", "b", "c"]);

    let members = imported.import.events.iter().filter_map(|event| match &event.what {
        TraceEventKind::Members { voters, learners } => Some(format!("{voters:?} {learners:?}")),
        _ => None,
    });

    assert_eq!(
        members.collect::<Vec<_>>(),
        ["[1, 2] []", "[1, 2] [3]", "[1, 2, 3] []", "[1, 3] []"]
    );
}

#[test]
fn older_lines_and_lines_without_a_time_are_read() {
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
