//! Single messages: which are recognized, which are ignored, and the mapping file.

use expect_test::expect;
use kvorum_playground::ViewSource;
use kvorum_playground::view::{MessageContent, Shape};
use serde_json::json;

use super::Watcher;
use crate::tests::{NO_VIOLATIONS, violated_properties};
use crate::{Dialect, Kind, RaftMessage};

const MANUAL_PAGE: &str = include_str!("../../../../../docs/reference/raft-messages.md");

const VOTE_REQUEST: &str =
    r#"n1 -> n2 {"type": "request_vote", "term": 3, "msg_id": 7, "last_log_index": 0}"#;

/// Interprets a message that follows n1's vote request for term 3, whose `msg_id` is 7.
fn interpret_after_vote_request(line: &str) -> RaftMessage {
    Watcher::of_program().deliver(&format!("{VOTE_REQUEST}\n{line}"))
}

#[test]
fn common_spellings_of_raft_messages_are_recognized() {
    // Each message follows n1's vote request for term 3, whose `msg_id` is 7.
    for (line, meaning) in [
        (r#"n1 -> n3 {"type": "raft.RequestVote", "Term": "3"}"#, "Vote in term 3"),
        (r#"n1 -> n3 {"type": "vote-request", "current_term": 3.0}"#, "Vote in term 3"),
        (
            r#"n1 -> n3 {"type": "request_vote", "args": {"term": 4, "force": true}}"#,
            "Vote in term 4",
        ),
        (
            r#"n1 -> n3 {"type": "rpc", "args": {"kind": "PreVote", "term": 4}}"#,
            "PreVote in term 4",
        ),
        (r#"n1 -> n3 {"type": "request_vote", "term": 4, "phase": "pre"}"#, "PreVote in term 4"),
        (r#"n2 -> n1 {"type": "ok", "in_reply_to": 7, "granted": true}"#, "VoteResp in term 3"),
        (
            r#"n2 -> n1 {"in_reply_to": 7, "result": {"voteGranted": false}}"#,
            "negative VoteResp in term 3",
        ),
        (r#"n2 -> n1 {"type": "vote_granted", "term": 3}"#, "VoteResp in term 3"),
        (
            r#"n2 -> n1 {"type": "vote", "term": 5, "granted": false}"#,
            "negative VoteResp in term 5",
        ),
        (r#"n1 -> n2 {"type": "heartbeat", "term": 3}"#, "Heartbeat in term 3"),
        (
            r#"n1 -> n2 {"type": "log_request", "term": 3, "prefixLen": 0, "suffix": []}"#,
            "App in term 3",
        ),
        (
            r#"n1 -> n2 {"type": "append", "term": 3, "prev": {"index": 4, "term": 1}}"#,
            "App in term 3",
        ),
        (r#"n1 -> n2 {"type": "install_snapshot", "term": 3}"#, "Snap in term 3"),
        (r#"n2 -> n1 {"type": "append_entries_nack", "term": 4}"#, "negative AppResp in term 4"),
        // Entries at an unknown index are ignored, which leaves a heartbeat.
        (
            r#"n1 -> n2 {"type": "append_entries", "term": 3, "at": 5, "entries": [1]}"#,
            "Heartbeat in term 3",
        ),
    ] {
        let RaftMessage { kind, term, reject, .. } = interpret_after_vote_request(line);

        let negative = if reject { "negative " } else { "" };
        assert_eq!(format!("{negative}{kind:?} in term {term}"), meaning, "{line}");
    }
}

#[test]
fn an_ambiguous_message_is_not_interpreted() {
    // Each message follows n1's vote request for term 3.
    for line in [
        // n2 wasn't a candidate, and in other protocols every node sends heartbeats.
        r#"n2 -> n1 {"type": "heartbeat", "term": 3}"#,
        // This could be a request or a response.
        r#"n2 -> n1 {"type": "vote", "term": 3}"#,
        // There's no term.
        r#"n2 -> n1 {"type": "vote_request", "transaction": 3}"#,
        // The field that grants the vote has an unknown name.
        r#"n2 -> n1 {"type": "request_vote_ok", "term": 3, "aye": true}"#,
        // The unknown flag could mark a pre-vote.
        r#"n1 -> n3 {"type": "request_vote", "term": 4, "trial": true}"#,
        // The sender isn't the leader that the message names.
        r#"n2 -> n3 {"type": "append_entries", "term": 3, "leader_id": "n1"}"#,
        // The nested flag could mark a pre-vote.
        r#"n1 -> n3 {"type": "request_vote", "term": 4, "how": {"pre": true}}"#,
        // The message may belong to another Raft group.
        r#"n2 -> n3 {"type": "request_vote", "term": 3, "shard": 2}"#,
        // The only `term` belongs to the last entry.
        r#"n1 -> n3 {"type": "request_vote", "t": 4, "last": {"term": 1}}"#,
    ] {
        let message = interpret_after_vote_request(line);

        assert_eq!((message.kind, message.term, message.reject), (Kind::Other, 0, false), "{line}");
    }
}

#[test]
fn a_late_response_is_not_matched_to_a_newer_request_with_the_same_id() {
    let mut watcher = Watcher::of_program();

    // n1 uses ID 7 in both terms 3 and 4, so n2's vote could be for either term.
    watcher.deliver(
        r#"n1 -> n2 {"type": "request_vote", "term": 3, "msg_id": 7, "last_log_index": 0}"#,
    );
    watcher.deliver(
        r#"n1 -> n2 {"type": "request_vote", "term": 4, "msg_id": 7, "last_log_index": 0}"#,
    );
    watcher.deliver(
        r#"n2 -> n1 {"type": "request_vote_res", "in_reply_to": 7, "vote_granted": true}"#,
    );

    // n2 votes for n3 in term 4, which is legal if its first vote was for term 3.
    watcher.deliver(
        r#"n3 -> n2 {"type": "request_vote", "term": 4, "msg_id": 7, "last_log_index": 0}"#,
    );
    watcher.deliver(
        r#"n2 -> n3 {"type": "request_vote_res", "in_reply_to": 7, "vote_granted": true}"#,
    );

    assert_eq!(violated_properties(&watcher.observation()), NO_VIOLATIONS);
}

#[test]
fn a_commit_index_that_is_one_too_high_is_corrected() {
    let mut watcher = Watcher::of_program();
    // This program sends 1 when nothing is committed, so 2 means that only `a` is committed.
    let second_request = watcher.deliver(
        r#"n1 -> n2 {"type": "append_entries", "term": 1, "entries": [[1, "a"]], "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 1}
           n1 -> n2 {"type": "append_entries", "term": 1, "entries": [[1, "b"]], "prev_log_index": 1, "prev_log_term": 1, "leader_commit": 2}"#,
    );
    assert_eq!(second_request.commit, 1);

    // The next leader may therefore overwrite `b`...
    watcher.deliver(r#"n3 -> n2 {"type": "append_entries", "term": 2, "entries": [[2, "c"]], "prev_log_index": 1, "prev_log_term": 1, "leader_commit": 2}"#);
    assert_eq!(violated_properties(&watcher.observation()), NO_VIOLATIONS);

    // ...but no leader may overwrite `a`.
    watcher.deliver(r#"n1 -> n2 {"type": "append_entries", "term": 3, "entries": [[3, "d"]], "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 1}"#);
    assert_eq!(violated_properties(&watcher.observation()), ["leader-completeness"]);
}

#[test]
fn an_unrecognized_message_is_shown_with_its_type_and_truncated_json() {
    let mut watcher = Watcher::of_program();
    let body = json!({ "type": "broadcast_<b>many</b>", "all": vec![7; 100_000], "z": null });
    let (id, _) = watcher.send(1, 2, &body);
    let observation = watcher.observation();

    // The label in the cluster view is shortened.
    let drawn = &observation.traffic().messages[0];
    assert_eq!(drawn.shape, Shape::Message);
    assert_eq!(drawn.content, MessageContent::Text("broadcast_<…".to_string()));

    // The card has the full type, and 2,000 characters of JSON followed by an ellipsis.
    let card = observation.message(id).expect("it is in flight");
    assert_eq!(card.title(), "broadcast_<b>many</b>");
    assert_eq!(card.rows(), Vec::new());
    let json = card.text.expect("its JSON").json;
    assert!(json.starts_with(r#"{"type": "broadcast_<b>many</b>", "z": null, "all": [7, 7,"#));
    assert_eq!(json.chars().count(), 2_001);
}

#[test]
fn only_the_last_64_entries_of_a_long_request_are_read() {
    let mut watcher = Watcher::of_program();
    let entries = vec![json!({ "term": 1, "op": "x".repeat(1_000) }); 1_000];
    let body =
        json!({ "type": "append_entries", "term": 1, "prev_log_index": 0, "entries": entries });

    let (_, message) = watcher.send(1, 2, &body);

    // The request is treated as if it began after entry 936.
    assert_eq!(message.kind, Kind::App);
    assert!(message.entries.iter().map(|entry| entry.index).eq(937..=1_000));
    assert_eq!(message.index, 936);
    assert_eq!(message.log_term, 1);
}

#[test]
fn malformed_messages_are_not_interpreted() {
    let mut watcher = Watcher::of_program();
    let huge = json!({ "type": "append_entries", "term": u64::MAX, "prev_log_index": i64::MIN });

    for body in [json!(null), json!([1]), json!({}), json!({ "type": {} }), huge] {
        assert_eq!(watcher.send(1, 2, &body).1.kind, Kind::Other, "{body}");
    }
}

#[test]
fn a_mapping_can_disable_a_built_in_type_name() {
    let mut watcher = Watcher::of_program();

    let dialect = Dialect::read(r#"{"types": {"other": ["RequestVote"]}}"#);
    watcher.interpreter = crate::Interpreter::new(dialect.expect("a mapping"));

    assert_eq!(watcher.deliver(VOTE_REQUEST).kind, Kind::Other);
}

#[test]
fn an_invalid_mapping_is_rejected_with_the_reason() {
    let error_for = |mapping: &str| Dialect::read(mapping).expect_err(mapping);

    expect!["the mapping is not valid JSON: key must be a string at line 2 column 11"]
        .assert_eq(&error_for("{\n\"types\": {,}}"));
    expect![[r#"the mapping must be an object, such as {"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#]].assert_eq(&error_for("[]"));
    expect!["the mapping has an unknown key, `typs`. The valid keys are `types`, `fields`, and `first_index`"].assert_eq(&error_for(r#"{"typs": {}}"#));
    expect![[r#"`types` must be an object, as in {"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#]].assert_eq(&error_for(r#"{"types": []}"#));
    expect!["`types` assigns `a` to two different message types"]
        .assert_eq(&error_for(r#"{"types": {"PreVote": "a", "RequestVote": "A"}}"#));
    expect!["`term` must be a name or a list of names"]
        .assert_eq(&error_for(r#"{"fields": {"term": [true]}}"#));
    expect!["`first_index` must be 0 or 1"].assert_eq(&error_for(r#"{"first_index": 2}"#));

    // These two errors list every valid key, so check only a part of each.
    let error = error_for(r#"{"types": {"elect": "RequestVote"}}"#);
    assert!(error.contains("one of RequestVote,"), "{error}");
    let error = error_for(r#"{"fields": {"epoch": "term"}}"#);
    assert!(error.contains("its value is the name that your program uses"), "{error}");
}

#[test]
fn the_manual_lists_every_mapping_key() {
    for part in ["types", "fields"] {
        // The error for an unknown key lists all the valid ones.
        let error = Dialect::read(&format!(r#"{{"{part}": {{"x": "y"}}}}"#)).expect_err(part);
        let (_, rest) = error.split_once("one of ").expect("a list of keys");
        let (keys, _) = rest.split_once(", and ").expect("the end of the list");

        for key in keys.split(", ") {
            assert!(MANUAL_PAGE.contains(&format!("`{key}`")), "{key}");
        }
    }
}

#[test]
fn the_example_messages_and_mapping_in_the_manual_are_valid() {
    let blocks = MANUAL_PAGE.split("```json\n").skip(1);
    let mut examples = blocks.filter_map(|block| block.split("```").next());
    let messages = examples.next().expect("an example with messages");
    let mapping = examples.next().expect("an example of a mapping file");

    // The messages alternate between requests from n1 and responses from n2.
    let mut watcher = Watcher::of_program();
    let mut kinds = Vec::new();
    for (body, link) in messages.lines().zip(["n1 -> n2", "n2 -> n1"].iter().cycle()) {
        kinds.push(watcher.deliver(&format!("{link} {body}")).kind);
    }

    assert_eq!(kinds, [Kind::Vote, Kind::VoteResp, Kind::App, Kind::AppResp]);
    Dialect::read(mapping).expect("the mapping is valid");
}
