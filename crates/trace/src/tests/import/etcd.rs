//! Lines of etcd that the samples lack.

use super::read;
use crate::TraceEventKind;

/// Lines of etcd 3.5 and 3.6; each begins with its milliseconds.
fn log(lines: &[&str]) -> String {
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

fn cast(millis: u32, candidate: &str) -> String {
    let last = "[logterm: 4, index: 8]";
    format!(
        "{millis} c [logterm: 4, index: 8, vote: 0] cast MsgVote for {candidate} {last} at term 5"
    )
}

#[test]
fn a_vote_that_a_crash_kept_from_being_sent_may_be_given_again() {
    let voter = log(&[
        &cast(1, "a"),
        "5 c became follower at term 4",
        &format!("5 {RESTART}"),
        &cast(9, "b"),
    ]);
    read(&[&voter]).assert_sound();
    let counted =
        log(&["0 a became candidate at term 5", "2 a received MsgVoteResp from c at term 5"]);
    assert_eq!(read(&[&voter, &counted]).cluster.broken(), ["one-vote"]);
    assert_eq!(read(&[log(&[&cast(1, "a"), &cast(9, "b")])]).cluster.broken(), ["one-vote"]);
}

#[test]
fn a_pre_vote_is_no_vote() {
    read(&[log(&[&cast(1, "a"), &cast(2, "b").replace("MsgVote", "MsgPreVote")])]).assert_sound();
}

#[test]
fn a_term_goes_back_only_with_a_start() {
    let lines = ["1 c became candidate at term 5", "5 c became follower at term 4"];
    assert_eq!(read(&[log(&lines)]).cluster.broken(), ["monotonic"]);
    let read = read(&[log(&[lines[0], lines[1], &format!("5 {RESTART}")])]);
    read.assert_sound();
    assert_eq!(read.states(), "n1 follower 4, n2 running 0, n3 running 0");
}

#[test]
fn a_line_waits_for_its_cause_if_its_clock_is_a_little_behind() {
    let voter = log(&[&cast(1, "a"), "9 raft.node: c elected leader a at term 5"]);
    let leader = log(&[
        "300 a became candidate at term 5",
        "301 a [logterm: 4, index: 8] sent MsgVote request to c at term 5",
        "305 a received MsgVoteResp from c at term 5",
        "306 a became leader at term 5",
    ]);
    let read = read(&[leader, voter]);
    let order =
        ["n1 starts", "cast MsgVote", "n2 votes", "n1 counts", "n1 becomes leader", "elected"];
    assert!(order.map(|words| read.place(words)).is_sorted(), "{:#?}", read.told);
}

#[test]
fn one_log_shows_the_leaders_that_it_names() {
    let read = read(&[log(&[
        "1 raft.node: c elected leader a at term 5",
        "2 raft.node: c changed leader from a to b at term 6",
    ])]);
    assert_eq!(read.elections(), [(5, "a"), (6, "b")]);
    assert_eq!(read.states(), "n1 follower 6, n2 running 0, n3 leader 6");
}

#[test]
fn members_come_and_go_and_a_start_does_not_repeat_it() {
    let removed =
        |id| format!(r#"4 removed member","local-member-id":"a","removed-remote-peer-id":"{id}"#);
    let read = read(&[log(&[
        "0 a switched to configuration voters=(10 11 14)",
        &removed("e"),
        "4 raft.node: b elected leader a at term 2",
        "4 a became leader at term 2",
        "4 a switched to configuration voters=(10 11) learners=(12)",
        "4 a switched to configuration voters=(10 11 12)",
        &removed("b"),
        "5 a switched to configuration voters=(10 11) learners=(12)",
    ])]);
    assert_eq!(read.names(), ["a", "b", "c"]);
    let members = read.import.events.iter().filter_map(|event| match &event.what {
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
        let read = read(&[lines.map(|line| format!("{prefix}{line}\n")).concat()]);
        assert_eq!(read.states(), "n1 follower 3, n2 leader 3", "{prefix}");
        read.place("n1 votes for n2 in term 3");
    }
}
