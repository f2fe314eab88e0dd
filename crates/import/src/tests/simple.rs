//! The JSON trace format that any program can write, including the manual's examples.

use std::process::Command;

use expect_test::expect;
use kvorum_trace::Dialect;

use super::{NONE, import_logs, manual_code_blocks, try_import};
use crate::Options;

const LEADER_LINE: &str = "{\"node\": \"a\", \"state\": \"leader\", \"term\": 1}\n";

#[test]
fn the_example_traces_in_the_manual_can_be_imported() {
    let [smallest, larger] = manual_code_blocks("json")[..] else { panic!("two examples") };

    for text in [smallest, larger] {
        let imported = import_logs(&[text]);

        imported.assert_no_violations();
        assert_eq!(imported.states(), "n1 leader 1, n2 follower 1");
        assert_eq!(imported.import.understood, [text.lines().count()]);
    }

    assert_eq!(import_logs(&[smallest]).duration_millis(), 300);
    assert_eq!(import_logs(&[larger]).duration_millis(), 400);
}

/// Imports `lines` as one trace and returns the properties that it violates.
fn violations(lines: &[&str]) -> Vec<&'static str> {
    import_logs(&[lines.join("\n")]).cluster.broken()
}

const WRITERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../content/programs/traces");

fn assert_shows_an_election(output: &str) {
    let imported = import_logs(&[output]);
    assert!(imported.states().starts_with("n1 leader 1, n2 follower 1"), "{}", imported.states());
    assert!(imported.position_of("n2 votes for n1") < imported.position_of("n1 counts n2's vote"));
    assert!(imported.duration_millis() < 600_000);
}

#[test]
fn the_manual_shows_the_example_writers_in_at_most_20_lines() {
    for (language, file) in [("python", "write.py"), ("go", "write.go")] {
        let text = std::fs::read_to_string(format!("{WRITERS}/{file}")).unwrap();

        assert_eq!(manual_code_blocks(language), [&text]);
        assert!(text.lines().count() <= 20, "{file}");
    }
}

#[test]
fn the_recorded_output_of_the_go_writer_can_be_imported() {
    assert_shows_an_election(include_str!("../../../../tests/library/readers/samples/go.jsonl"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_output_of_the_python_writer_can_be_imported() {
    let python = Command::new("python3").arg(format!("{WRITERS}/write.py")).output();

    assert_shows_an_election(&String::from_utf8(python.expect("python3 runs").stdout).unwrap());
}

#[test]
fn two_state_lines_with_leaders_of_one_term_violate_election_safety() {
    let second_leader = LEADER_LINE.replace("\"a\"", "\"b\"");

    assert_eq!(violations(&[LEADER_LINE, &second_leader]), ["election-safety"]);
}

#[test]
fn a_node_may_repeat_its_vote_but_not_change_it_within_a_term() {
    let votes = |vote| format!(r#"{{"node": 1, "currentTerm": "2", "votedFor": {vote}}}"#);

    // A `votedFor` of -1 means that the node hasn't voted.
    assert_eq!(violations(&[&votes(2), &votes(-1), &votes(2)]), NONE);
    assert_eq!(violations(&[&votes(2), &votes(3)]), ["one-vote"]);
}

#[test]
fn a_restart_explains_a_lower_commit_index_or_term_0_but_no_other_lower_term() {
    let before = r#"{"node": 1, "term": 5, "commit": 4}"#;
    let violations_after = |line| violations(&[before, line]);

    assert_eq!(violations_after(r#"{"node": 1, "commit": 0}"#), NONE);
    assert_eq!(violations_after(r#"{"node": 1, "term": 0, "commit": 0}"#), NONE);
    assert_eq!(violations_after(r#"{"node": 1, "term": 2, "commit": 0}"#), ["monotonic"]);
}

#[test]
fn client_histories_are_checked_for_linearizability() {
    let violations_if_get_returns = |value: &str| {
        let lines = [
            r#"{"client": 1, "node": "a", "request": "set x 1"}"#,
            r#"{"client": 1, "answer": true}"#,
            r#"{"client": 1, "node": "a", "request": "cas x 5 6"}"#,
            r#"{"client": 1, "answer": false}"#,
            r#"{"client": 1, "node": "a", "request": "set x 2"}"#,
            r#"{"client": 2, "node": "b", "request": "get x"}"#,
            &format!(r#"{{"client": 2, "answer": {value}}}"#),
        ];
        violations(&lines)
    };

    // `set x 2` is still pending, so the read may return 1 or 2, but nothing else.
    assert_eq!(violations_if_get_returns("1"), NONE);
    assert_eq!(violations_if_get_returns("\"2\""), NONE);
    assert_eq!(violations_if_get_returns("null"), ["linearizability"]);
    assert_eq!(violations_if_get_returns("3"), ["linearizability"]);
}

#[test]
fn requests_from_more_clients_than_a_script_can_name_are_checked() {
    let mut lines = vec![LEADER_LINE.to_string()];
    for client in 1..=300 {
        lines.push(format!(r#"{{"client": {client}, "node": "a", "request": "set x {client}"}}"#));
        lines.push(format!(r#"{{"client": {client}, "answer": true}}"#));
    }
    import_logs(&[lines.join("\n")]).assert_no_violations();

    // One more client reads the value that client 300 has overwritten.
    lines.push(r#"{"client": 301, "node": "a", "request": "get x"}"#.to_string());
    lines.push(r#"{"client": 301, "answer": 299}"#.to_string());
    let imported = import_logs(&[lines.join("\n")]);

    assert_eq!(imported.cluster.broken(), ["linearizability"]);
    imported.assert_logged("c301");
}

#[test]
fn a_lost_message_in_a_custom_dialect_is_interpreted_and_shown_as_dropped() {
    // The first line isn't JSON and the last is cut off, but neither stops the import.
    let trace = r#"starting
{"src": "c1", "dest": "n2", "body": {"type": "read", "key": 1}}
{"src": "n2", "dest": "n5", "lost": true, "body": {"type": "elect", "epoch": 4}}
{"src": "n2", "dest": "n5", "bo"#;
    let mapping = r#"{"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#;
    let options = Options { dialect: Dialect::read(mapping).unwrap(), ..Options::default() };

    let imported = try_import(&[trace], &options).unwrap();

    // n2 is a candidate in term 4. n5 never got the message, so its role and term are unknown.
    assert_eq!(imported.states(), "n2 candidate 4, n5 running 0");
    imported.assert_logged("dropped");
}

#[test]
fn an_invalid_trace_line_is_rejected_with_its_line_number() {
    let invalid_lines = [
        r#"{"node": "a", "state": "boss"}"#,
        r#"{"node": "a", "state": "leader"}"#,
        r#"{"node": "a", "term": "two"}"#,
        r#"{"node": "a", "term": 2, "time": "noon"}"#,
        r#"{"node": "a", "term": 2,}"#,
        r#"{"from": "a", "body": {}}"#,
        r#"{"client": 1, "answer": true}"#,
        r#"{"client": 1, "node": "a", "request": "kill n1"}"#,
    ];

    let errors = invalid_lines.map(|line| {
        let trace = format!("{LEADER_LINE}{line}\n{LEADER_LINE}");
        try_import(&[trace], &Options::default()).err().expect(line).to_string()
    });
    expect![[r#"
        1.log, line 2: `state` must be follower, pre-candidate, candidate, leader, started, or stopped
        1.log, line 2: a `leader` line must include `term`
        1.log, line 2: `term` must be a whole number
        1.log, line 2: `time` must be a number of seconds or a date
        1.log, line 2: invalid JSON at column 25
        1.log, line 2: a message needs `from` and `to`
        1.log, line 2: this line has an `answer`, but the client has no pending request
        1.log, line 2: `request` must look like `get x`, `set x 1`, `cas x 1 2`, or `delete x`"#]].assert_eq(&errors.join("\n"));

    // As the last line, each is still an error rather than a line that was cut off.
    for line in invalid_lines {
        let trace = format!("{LEADER_LINE}{line}");
        assert!(try_import(&[trace], &Options::default()).is_err(), "{line}");
    }
}
