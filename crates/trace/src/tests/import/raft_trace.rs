//! The trace format of etcd's raft library, tested with hand-written lines.

use std::path::Path;
use std::{env, fs};

use serde_json::{Value, json};

use super::read;
use crate::TraceEventKind;

/// A trace line: the node, the event's name, then role, term, commit index and last index.
fn line(node: u32, name: &str, (role, term, commit, log): (&str, u64, u64, u64)) -> Value {
    let state = json!({ "term": term, "vote": "0", "commit": commit });
    let (nid, role, conf) = (node.to_string(), format!("State{role}"), json!([["1", "2"], []]));
    json!({ "event": {
        "name": name, "nid": nid, "state": state, "role": role, "log": log, "conf": conf
    } })
}

/// Adds a message to a line: sender, receiver, index and term of an entry, and the number of
/// entries.
fn with(mut line: Value, kind: &str, [from, to, index, log_term, entries]: [u64; 5]) -> Value {
    let [term, commit] = ["term", "commit"].map(|key| line["event"]["state"][key].clone());
    line["event"]["msg"] = json!({
        "type": kind, "term": term, "from": from.to_string(), "to": to.to_string(),
        "entries": entries, "logTerm": log_term, "index": index, "commit": commit,
        "reject": false, "rejectHint": 0,
    });
    line
}

fn text(lines: &[Value]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// A node is elected with the log that ends at an index of term 1, and sends the entries up to 6
/// with its commit index.
fn term(node: u32, term: u64, last: u64, commit: u64) -> String {
    let (from, to) = (node.into(), 3 - u64::from(node));
    let stands = line(node, "SendRequestVoteRequest", ("Candidate", term, 0, last));
    let sends = line(node, "SendAppendEntriesRequest", ("Leader", term, commit, 6));
    text(&[
        with(stands, "MsgVote", [from, to, last, 1, 0]),
        line(node, "BecomeLeader", ("Leader", term, 0, last)),
        with(sends.clone(), "MsgApp", [from, to, 3, 1, 3]),
        with(sends, "MsgAppResp", [from, from, 6, 0, 0]),
    ])
}

#[test]
fn entries_get_their_terms_and_a_node_sends_nothing_to_itself() {
    let read = read(&[term(1, 2, 4, 0)]);
    let sent = read.import.events.iter().filter_map(|event| match &event.what {
        TraceEventKind::Sent(mail) => {
            Some(mail.message.entries.iter().map(|it| it.term).collect::<Vec<_>>())
        }
        _ => None,
    });
    assert_eq!(sent.collect::<Vec<_>>(), [vec![], vec![1, 2, 2]]);
}

#[test]
fn a_leader_without_a_committed_entry_is_found() {
    read(&[term(1, 2, 4, 4) + &term(2, 3, 4, 0)]).assert_sound();
    let read = read(&[term(1, 2, 4, 5) + &term(2, 3, 4, 0)]);
    assert_eq!(read.cluster.broken(), ["leader-completeness"]);
}

#[test]
fn a_commit_index_goes_back_only_with_a_start() {
    let after = |name| {
        text(&[line(1, "Ready", ("Follower", 2, 7, 8)), line(1, name, ("Follower", 2, 5, 8))])
    };
    read(&[after("InitState")]).assert_sound();
    assert_eq!(read(&[after("Ready")]).cluster.broken(), ["monotonic"]);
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
    let read = read(&[text]);
    read.assert_sound();
    let members: Vec<_> = read.cluster.servers().map(|(node, _)| node.0).collect();
    assert_eq!((members, read.elections()), (vec![2, 3, 6, 8, 9, 10], vec![(2, "2")]));
}
