//! The trace format of etcd's raft library, tested with hand-written lines.

use std::path::Path;
use std::{env, fs};

use kvorum_trace::TraceEventKind;
use serde_json::{Value, json};

use super::import_logs;

fn event(node: &str, name: &str, role: &str, state: Value, last_index: u64) -> Value {
    let conf = json!([["1", "2"], []]);
    json!({ "event": { "name": name, "nid": node, "state": state, "role": role, "log": last_index, "conf": conf } })
}

fn with_message(mut line: Value, mut message: Value) -> Value {
    message["term"] = line["event"]["state"]["term"].clone();
    message["commit"] = line["event"]["state"]["commit"].clone();
    message["from"] = line["event"]["nid"].clone();
    message["reject"] = json!(false);
    message["rejectHint"] = json!(0);
    line["event"]["msg"] = message;
    line
}

fn to_ndjson(lines: &[Value]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// A node that wins `term` with four entries from term 1, and then sends entries 4 to 6.
struct Leader {
    id: &'static str,
    term: u64,
    commit_index: u64,
}

fn trace_of(Leader { id, term, commit_index }: Leader) -> String {
    let peer = if id == "1" { "2" } else { "1" };
    let state = |commit: u64| json!({ "term": term, "vote": "0", "commit": commit });
    let asks = event(id, "SendRequestVoteRequest", "StateCandidate", state(0), 4);
    let sends = event(id, "SendAppendEntriesRequest", "StateLeader", state(commit_index), 6);
    to_ndjson(&[
        with_message(
            asks,
            json!({ "type": "MsgVote", "to": peer, "index": 4, "logTerm": 1, "entries": 0 }),
        ),
        event(id, "BecomeLeader", "StateLeader", state(0), 4),
        with_message(
            sends.clone(),
            json!({ "type": "MsgApp", "to": peer, "index": 3, "logTerm": 1, "entries": 3 }),
        ),
        with_message(
            sends,
            json!({ "type": "MsgAppResp", "to": id, "index": 6, "logTerm": 0, "entries": 0 }),
        ),
    ])
}

#[test]
fn sent_entries_get_inferred_terms_and_messages_to_self_are_ignored() {
    // n1 wins term 2 with four entries from term 1, and then sends entries 4 to 6.
    let imported = import_logs(&[trace_of(Leader { id: "1", term: 2, commit_index: 0 })]);
    let entry_terms = imported.import.events.iter().filter_map(|event| match &event.what {
        TraceEventKind::Sent(sent) => {
            Some(sent.message.entries.iter().map(|entry| entry.term).collect::<Vec<_>>())
        }
        _ => None,
    });

    // Only the vote request and the append remain, without n1's response to itself.
    assert_eq!(entry_terms.collect::<Vec<_>>(), [vec![], vec![1, 2, 2]]);
}

#[test]
fn a_leader_that_lacks_a_committed_entry_violates_leader_completeness() {
    let n2_wins_with_four_entries = trace_of(Leader { id: "2", term: 3, commit_index: 0 });
    let n1_commits = |commit_index| trace_of(Leader { id: "1", term: 2, commit_index });

    import_logs(&[n1_commits(4) + &n2_wins_with_four_entries]).assert_no_violations();

    let imported = import_logs(&[n1_commits(5) + &n2_wins_with_four_entries]);
    assert_eq!(imported.cluster.broken(), ["leader-completeness"]);
}

#[test]
fn a_commit_index_may_decrease_only_after_a_restart() {
    let follower = |name, commit: u64| {
        event("1", name, "StateFollower", json!({ "term": 2, "commit": commit }), 8)
    };
    let restarted = to_ndjson(&[follower("Ready", 7), follower("InitState", 5)]);
    let still_running = to_ndjson(&[follower("Ready", 7), follower("Ready", 5)]);

    import_logs(&[restarted]).assert_no_violations();
    assert_eq!(import_logs(&[still_running]).cluster.broken(), ["monotonic"]);
}

/// The library's own example, `tla/example.ndjson` of etcd-io/raft, is not in this repository.
/// A relative path to it starts at the root of the repository.
#[test]
#[ignore = "needs the file named by KVORUM_ETCD_RAFT_TRACE"]
fn the_example_of_the_library_is_sound() {
    let file = env::var("KVORUM_ETCD_RAFT_TRACE")
        .expect("set KVORUM_ETCD_RAFT_TRACE to the path of tla/example.ndjson from etcd-io/raft");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(&file);
    let text = fs::read_to_string(path).unwrap_or_else(|why| panic!("{file}: {why}"));

    let imported = import_logs(&[text]);

    imported.assert_no_violations();

    let members: Vec<_> = imported.cluster.servers().map(|(node, _)| node.0).collect();

    assert_eq!(members, [2, 3, 6, 8, 9, 10]);
    assert_eq!(imported.elections(), [(2, "2")]);
}
