//! The trace format of etcd's raft library, tested with hand-written lines.

use std::path::Path;
use std::{env, fs};

use serde_json::{Value, json};

use super::import_logs;
use crate::TraceEventKind;

/// A trace line: the node, the event's name, then role, term, commit index and last index.
fn trace_line(node: u32, name: &str, (role, term, commit, log): (&str, u64, u64, u64)) -> Value {
    let state = json!({ "term": term, "vote": "0", "commit": commit });
    let (nid, role, conf) = (node.to_string(), format!("State{role}"), json!([["1", "2"], []]));
    json!({ "event": {
        "name": name, "nid": nid, "state": state, "role": role, "log": log, "conf": conf
    } })
}

/// Adds a message to a line: sender, receiver, index and term of an entry, and the number of
/// entries.
fn with_message(
    mut line: Value,
    kind: &str,
    [from, to, index, log_term, entries]: [u64; 5],
) -> Value {
    let [term, commit] = ["term", "commit"].map(|key| line["event"]["state"][key].clone());
    line["event"]["msg"] = json!({
        "type": kind, "term": term, "from": from.to_string(), "to": to.to_string(),
        "entries": entries, "logTerm": log_term, "index": index, "commit": commit,
        "reject": false, "rejectHint": 0,
    });
    line
}

fn to_ndjson(lines: &[Value]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// Builds a trace in which `node` wins `term` with `last` entries from term 1, and then sends
/// entries 4 to 6 with the commit index `commit`.
fn leader_trace(node: u32, term: u64, last: u64, commit: u64) -> String {
    let (from, to) = (node.into(), 3 - u64::from(node));
    let stands = trace_line(node, "SendRequestVoteRequest", ("Candidate", term, 0, last));
    let sends = trace_line(node, "SendAppendEntriesRequest", ("Leader", term, commit, 6));
    to_ndjson(&[
        with_message(stands, "MsgVote", [from, to, last, 1, 0]),
        trace_line(node, "BecomeLeader", ("Leader", term, 0, last)),
        with_message(sends.clone(), "MsgApp", [from, to, 3, 1, 3]),
        with_message(sends, "MsgAppResp", [from, from, 6, 0, 0]),
    ])
}

#[test]
fn sent_entries_get_inferred_terms_and_messages_to_self_are_ignored() {
    // n1 wins term 2 with four entries from term 1, and then sends entries 4 to 6.
    let imported = import_logs(&[leader_trace(1, 2, 4, 0)]);
    let sent = imported.import.events.iter().filter_map(|event| match &event.what {
        TraceEventKind::Sent(mail) => {
            Some(mail.message.entries.iter().map(|it| it.term).collect::<Vec<_>>())
        }
        _ => None,
    });

    // Only the vote request and the append remain, without n1's response to itself.
    assert_eq!(sent.collect::<Vec<_>>(), [vec![], vec![1, 2, 2]]);
}

#[test]
fn a_leader_that_lacks_a_committed_entry_violates_leader_completeness() {
    // n2 wins term 3 with four entries, which is fine if n1 committed only four.
    import_logs(&[leader_trace(1, 2, 4, 4) + &leader_trace(2, 3, 4, 0)]).assert_no_violations();

    // If n1 committed five, n2 lacks one.
    let imported = import_logs(&[leader_trace(1, 2, 4, 5) + &leader_trace(2, 3, 4, 0)]);
    assert_eq!(imported.cluster.broken(), ["leader-completeness"]);
}

#[test]
fn a_commit_index_may_decrease_only_after_a_restart() {
    // The commit index drops from 7 to 5 in an event with the given name.
    let after = |name| {
        to_ndjson(&[
            trace_line(1, "Ready", ("Follower", 2, 7, 8)),
            trace_line(1, name, ("Follower", 2, 5, 8)),
        ])
    };
    import_logs(&[after("InitState")]).assert_no_violations();
    assert_eq!(import_logs(&[after("Ready")]).cluster.broken(), ["monotonic"]);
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

    assert_eq!((members, imported.elections()), (vec![2, 3, 6, 8, 9, 10], vec![(2, "2")]));
}
