//! Recognizing and opening trace files.

use expect_test::expect;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, ViewSource};
use kvorum_raft::NodeId;
use kvorum_trace::{Observation, TraceError};

use crate::{is_trace, open, read};

/// A trace of a real etcd 3.5.1 cluster.
const LEADER_KILLED: &str = include_str!("../../../../tests/observed/leader_killed.trace");

fn event_log(observation: &Observation) -> String {
    observation.lines(0).map(|line| line.sentence().text + "\n").collect()
}

/// A handwritten trace in the format of etcd's Raft library (`state_trace.go`). n1 wins n2's vote,
/// becomes the leader, and sends an AppendEntries request 7 ms after the start.
const ETCD_RAFT_TRACE: &str = r#"{"level":"debug","ts":1000000000,"msg":"trace","tag":"trace","event":{"name":"InitState","nid":"1","state":{"term":0,"vote":"0","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1001000000,"msg":"trace","tag":"trace","event":{"name":"BecomeCandidate","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1002000000,"msg":"trace","tag":"trace","event":{"name":"SendRequestVoteRequest","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVote","term":1,"from":"1","to":"2","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{}}}
{"level":"debug","ts":1003000000,"msg":"trace","tag":"trace","event":{"name":"ReceiveRequestVoteRequest","nid":"2","state":{"term":0,"vote":"0","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVote","term":1,"from":"1","to":"2","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0}}}
{"level":"debug","ts":1004000000,"msg":"trace","tag":"trace","event":{"name":"SendRequestVoteResponse","nid":"2","state":{"term":1,"vote":"1","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVoteResp","term":1,"from":"2","to":"1","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{}}}
{"level":"debug","ts":1005000000,"msg":"trace","tag":"trace","event":{"name":"ReceiveRequestVoteResponse","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVoteResp","term":1,"from":"2","to":"1","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0}}}
{"level":"debug","ts":1006000000,"msg":"trace","tag":"trace","event":{"name":"BecomeLeader","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateLeader","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1007000000,"msg":"trace","tag":"trace","event":{"name":"SendAppendEntriesRequest","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateLeader","log":1,"conf":[["1","2"],[]],"msg":{"type":"MsgApp","term":1,"from":"1","to":"2","entries":1,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{"match":0,"next":1}}}
"#;

#[test]
fn both_trace_formats_are_recognized_but_a_script_is_not() {
    assert!(is_trace(ETCD_RAFT_TRACE));
    assert!(is_trace(LEADER_KILLED));
    assert!(!is_trace("cluster 3"));
}

#[test]
fn an_etcd_raft_trace_shows_its_election() {
    let mut observation = open(ETCD_RAFT_TRACE).unwrap();
    observation.apply(Input::SeekEnd).unwrap();

    let view = observation.view();
    assert_eq!(view.summary.leader, Some(NodeId(1)));
    assert_eq!(view.summary.term, 1);
    assert_eq!(view.nodes.len(), 2);
    expect![[r#"
        n1 starts an election for term 1.
        n1 votes for itself in term 1.
        n2 votes for n1 in term 1 (§5.2).
        n1 counts n2's vote and now has 2 of the 2 votes it needs (§5.2).
        n1 becomes leader of term 1.
        n1 appends entry 1 and sends it to its followers (§5.3).
    "#]]
    .assert_eq(&event_log(&observation));

    let (_, in_flight) = observation.messages(10);
    assert_eq!(in_flight, 1, "the AppendEntries hasn't arrived yet");
}

#[test]
fn an_etcd_raft_trace_is_read_despite_spacing_key_order_or_a_preamble() {
    let with_spaces = ETCD_RAFT_TRACE.replace("\":", "\": ").replace(",\"", ", \"");
    let move_event_key_first = |line: &str| {
        let (other_keys, event) = line[1..line.len() - 1].split_once(",\"event\":").unwrap();
        format!("{{\"event\":{event},{other_keys}}}\n")
    };
    let with_event_first = ETCD_RAFT_TRACE.lines().map(move_event_key_first).collect();
    let preamble = "2024/04/05 raft begins\n{\"level\":\"info\",\"msg\":\"hello\"}\n\n";
    let variants = [with_spaces, with_event_first, format!("{preamble}{ETCD_RAFT_TRACE}")];

    let count_and_end_time = |text: &str| {
        let events = read(text).unwrap();
        (events.len(), events.last().map(|event| event.at))
    };

    for variant in variants {
        assert!(is_trace(&variant), "{variant}");
        assert_eq!(count_and_end_time(&variant), count_and_end_time(ETCD_RAFT_TRACE), "{variant}");
    }
    let (_, end_time) = count_and_end_time(ETCD_RAFT_TRACE);
    assert_eq!(end_time, Some(Time::from_micros(7_000)));
}

#[test]
fn the_error_for_a_damaged_trace_has_the_line_number() {
    // Removing a string's quotes makes its line invalid JSON.
    let damaged = LEADER_KILLED.replacen("\"PreVoteResp\"", "PreVoteResp", 1);
    let line = 1 + damaged.lines().position(|line| line.contains(":PreVoteResp")).unwrap();

    let error = open(&damaged).unwrap_err();

    assert!(matches!(error, TraceError::Line(number, _) if number == line), "{error}");
    expect!["line 10 of the trace can't be read: expected value at line 1 column 91"]
        .assert_eq(&error.to_string());
}

#[test]
fn a_truncated_trace_still_opens() {
    let first_half = &LEADER_KILLED[..LEADER_KILLED.len() / 2];

    assert!(open(first_half).is_ok());
}

#[test]
fn a_file_without_valid_events_is_rejected() {
    assert!(read(r#"{"event":{"name":"x"}}"#).is_err());
    assert!(open("").is_err());
}
