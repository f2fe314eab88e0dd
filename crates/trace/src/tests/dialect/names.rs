//! Single messages: which are recognized, which are ignored, and the mapping file.

use kvorum_playground::ViewSource;
use kvorum_playground::view::Shape;
use serde_json::json;

use super::{Watcher, broken};
use crate::{Dialect, Kind};

const VOTE_REQUEST: &str =
    r#"1 2 {"type": "request_vote", "term": 3, "msg_id": 7, "last_log_index": 0}"#;

/// Messages that follow `VOTE_REQUEST`, and the expected kind, term and refusal of the last one.
const READINGS: [(&str, Kind, u64, bool); 24] = [
    (r#"1 3 {"type": "raft.RequestVote", "Term": "3"}"#, Kind::Vote, 3, false),
    (r#"1 3 {"type": "vote-request", "current_term": 3.0}"#, Kind::Vote, 3, false),
    (r#"1 3 {"type": "rpc", "args": {"kind": "PreVote", "term": 4}}"#, Kind::PreVote, 4, false),
    (r#"1 3 {"type": "request_vote", "term": 4, "phase": "pre"}"#, Kind::PreVote, 4, false),
    (r#"2 1 {"type": "ok", "in_reply_to": 7, "granted": true}"#, Kind::VoteResp, 3, false),
    (r#"2 1 {"in_reply_to": 7, "result": {"voteGranted": false}}"#, Kind::VoteResp, 3, true),
    (r#"2 1 {"type": "vote_granted", "term": 3}"#, Kind::VoteResp, 3, false),
    (r#"2 1 {"type": "vote", "term": 5, "granted": false}"#, Kind::VoteResp, 5, true),
    (r#"1 2 {"type": "heartbeat", "term": 3}"#, Kind::Heartbeat, 3, false),
    (
        r#"1 2 {"type": "log_request", "term": 3, "prefixLen": 0, "suffix": []}"#,
        Kind::App,
        3,
        false,
    ),
    (r#"1 2 {"type": "append", "term": 3, "prev": {"index": 4, "term": 1}}"#, Kind::App, 3, false),
    (r#"1 2 {"type": "install_snapshot", "term": 3}"#, Kind::Snap, 3, false),
    (r#"2 1 {"type": "append_entries_nack", "term": 4}"#, Kind::AppResp, 4, true),
    // The index of its entries is unknown.
    (
        r#"1 2 {"type": "append_entries", "term": 3, "at": 5, "entries": [1]}"#,
        Kind::Heartbeat,
        3,
        false,
    ),
    // The sender was no candidate in this term; in other protocols, all nodes send heartbeats.
    (r#"2 1 {"type": "heartbeat", "term": 3}"#, Kind::Other, 0, false),
    (r#"2 1 {"type": "vote", "term": 3}"#, Kind::Other, 0, false),
    (r#"2 1 {"type": "vote_request", "transaction": 3}"#, Kind::Other, 0, false),
    (r#"2 1 {"type": "request_vote_ok", "term": 3, "aye": true}"#, Kind::Other, 0, false),
    (r#"1 3 {"type": "request_vote", "term": 4, "trial": true}"#, Kind::Other, 0, false),
    (r#"2 3 {"type": "append_entries", "term": 3, "leader_id": "n1"}"#, Kind::Other, 0, false),
    (r#"1 3 {"type": "request_vote", "term": 4, "how": {"pre": true}}"#, Kind::Other, 0, false),
    (r#"1 3 {"type": "request_vote", "args": {"term": 4, "force": true}}"#, Kind::Vote, 4, false),
    (r#"2 3 {"type": "request_vote", "term": 3, "shard": 2}"#, Kind::Other, 0, false),
    (r#"1 3 {"type": "request_vote", "t": 4, "last": {"term": 1}}"#, Kind::Other, 0, false),
];

#[test]
fn a_message_is_understood_only_where_its_meaning_is_certain() {
    for (line, kind, term, reject) in READINGS {
        let message = Watcher::of_program().hears(&format!("{VOTE_REQUEST}\n{line}"));
        assert_eq!((message.kind, message.term, message.reject), (kind, term, reject), "{line}");
    }
}

#[test]
fn a_late_answer_is_not_taken_for_one_to_a_request_with_the_same_number() {
    let mut watcher = Watcher::of_program();
    watcher.hears(VOTE_REQUEST);
    watcher.hears(&VOTE_REQUEST.replace("\"term\": 3", "\"term\": 4"));
    watcher.hears(r#"2 1 {"type": "request_vote_res", "in_reply_to": 7, "vote_granted": true}"#);
    watcher.hears(&VOTE_REQUEST.replace("\"term\": 3", "\"term\": 4").replace("1 2", "3 2"));
    watcher.hears(r#"2 3 {"type": "request_vote_res", "in_reply_to": 7, "vote_granted": true}"#);
    assert_eq!(broken(&watcher.observation()), [""; 0]);
}

#[test]
fn a_commit_index_that_counts_one_more_commits_nothing_too_early() {
    let mut watcher = Watcher::of_program();
    let append = |from, term, prev: u64, entries, commit| {
        let (prev_log_term, entries) = (prev.min(1), json!(entries));
        let body = json!({
            "type": "append_entries", "term": term, "entries": entries,
            "prev_log_index": prev, "prev_log_term": prev_log_term, "leader_commit": commit,
        });
        format!("{from} 2 {body}")
    };
    watcher.hears(&append(1, 1, 0, vec![(1, "a")], 1));
    assert_eq!(watcher.hears(&append(1, 1, 1, vec![(1, "b")], 2)).commit, 1);
    watcher.hears(&append(3, 2, 1, vec![(2, "c")], 2));
    assert_eq!(broken(&watcher.observation()), [""; 0]);
    watcher.hears(&append(1, 3, 0, vec![(3, "d")], 1));
    assert_eq!(broken(&watcher.observation()), ["leader-completeness"]);
}

#[test]
fn any_message_has_its_type_and_its_json_within_bounds() {
    let mut watcher = Watcher::of_program();
    let body = json!({ "type": "broadcast_<b>many</b>", "all": vec![7; 100_000], "z": null });
    let (id, _) = watcher.sends(1, 2, &body);
    let observation = watcher.observation();
    let drawn = &observation.motion().messages[0];
    assert_eq!((drawn.shape, drawn.label.as_str()), (Shape::Message, "broadcast_<…"));
    let card = observation.message(id).expect("it is in flight");
    assert_eq!((card.title().as_str(), card.rows()), ("broadcast_<b>many</b>", Vec::new()));
    let json = card.text.expect("its JSON").json;
    assert!(json.starts_with(r#"{"type": "broadcast_<b>many</b>", "z": null, "all": [7, 7,"#));
    assert_eq!(json.chars().count(), 2_001);

    let entries = vec![json!({ "term": 1, "op": "x".repeat(1_000) }); 1_000];
    let body =
        json!({ "type": "append_entries", "term": 1, "prev_log_index": 0, "entries": entries });
    let (_, long) = watcher.sends(1, 2, &body);
    assert_eq!((long.index, long.log_term, long.label().as_str()), (936, 1, "937-1000"));
    let huge = json!({ "type": "append_entries", "term": u64::MAX, "prev_log_index": i64::MIN });
    for body in [json!(null), json!([1]), json!({}), json!({ "type": {} }), huge] {
        assert_eq!(watcher.sends(1, 2, &body).1.kind, Kind::Other, "{body}");
    }
}

#[test]
fn a_mapping_can_take_a_meaning_away() {
    let mut watcher = Watcher::of_program();
    let dialect = Dialect::read("\u{feff}{\"types\": {\"other\": [\"RequestVote\"]}}");
    watcher.interpreter = crate::Interpreter::new(dialect.expect("a mapping"));
    assert_eq!(watcher.hears(VOTE_REQUEST).kind, Kind::Other);
}

#[test]
fn a_wrong_mapping_is_refused_with_its_cause() {
    for (mapping, cause) in [
        ("{\n\"types\": {,}}", "line 2"),
        ("[]", "must be an object"),
        (r#"{"typs": {}}"#, "`typs`"),
        (r#"{"types": []}"#, "`types` must be an object"),
        (r#"{"types": {"elect": "RequestVote"}}"#, "one of RequestVote,"),
        (r#"{"types": {"PreVote": "a", "RequestVote": "A"}}"#, "two different message types"),
        (r#"{"fields": {"epoch": "term"}}"#, "its value is the name that your program uses"),
        (r#"{"fields": {"term": [true]}}"#, "`term` must be a name"),
        (r#"{"first_index": 2}"#, "0 or 1"),
    ] {
        let why = Dialect::read(mapping).expect_err(mapping);
        assert!(why.contains(cause), "{mapping}: {why}");
    }
}

#[test]
fn the_document_has_every_key_of_a_mapping_and_examples_that_work() {
    let document = include_str!("../../../../../docs/reference/raft-messages.md");
    for part in ["types", "fields"] {
        let why = Dialect::read(&format!(r#"{{"{part}": {{"x": "y"}}}}"#)).expect_err(part);
        let keys = why.split_once("one of ").and_then(|(_, rest)| rest.split_once(", and "));
        for key in keys.expect("a list of keys").0.split(", ") {
            assert!(document.contains(&format!("`{key}`")), "{key}");
        }
    }
    let mut examples = document.split("```json\n").skip(1).filter_map(|it| it.split("```").next());
    let mut watcher = Watcher::of_program();
    let lines = examples.next().expect("messages").lines().zip(["1 2", "2 1"].iter().cycle());
    let kinds: Vec<_> =
        lines.map(|(body, link)| watcher.hears(&format!("{link} {body}")).kind).collect();
    assert_eq!(kinds, [Kind::Vote, Kind::VoteResp, Kind::App, Kind::AppResp]);
    Dialect::read(examples.next().expect("a mapping")).expect("it can be read");
}
