//! The trace that any program can write, with the examples and the writers of the document.

use std::process::Command;

use super::{blocks, read, try_with};
use crate::Dialect;
use crate::import::Options;

const LEADER_LINE: &str = "{\"node\": \"a\", \"state\": \"leader\", \"term\": 1}\n";

#[test]
fn the_documents_traces_open() {
    let [smallest, larger] = blocks("json")[..] else { panic!("two examples") };
    for text in [smallest, larger] {
        let read = read(&[text]);
        read.assert_sound();
        assert_eq!(read.states(), "n1 leader 1, n2 follower 1");
        assert_eq!(read.import.understood, [text.lines().count()]);
    }
    assert_eq!(read(&[smallest]).cluster.now().as_millis(), 300);
    assert_eq!(read(&[larger]).cluster.now().as_millis(), 400);
}

const WRITERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../content/programs/traces");

fn assert_opens(output: &str) {
    let read = read(&[output]);
    assert!(read.states().starts_with("n1 leader 1, n2 follower 1"), "{}", read.states());
    assert!(read.place("n2 votes for n1") < read.place("n1 counts n2's vote"));
    assert!(read.cluster.now().as_millis() < 600_000);
}

#[test]
fn the_writers_are_short_and_what_they_write_opens() {
    for (language, file) in [("python", "write.py"), ("go", "write.go")] {
        let text = std::fs::read_to_string(format!("{WRITERS}/{file}")).unwrap();
        assert_eq!(blocks(language), [&text]);
        assert!(text.lines().count() <= 20, "{file}");
    }
    assert_opens(include_str!("../../../../../tests/library/readers/samples/go.jsonl"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_output_of_the_writer_in_python_opens() {
    let python = Command::new("python3").arg(format!("{WRITERS}/write.py")).output();
    assert_opens(&String::from_utf8(python.expect("python3 runs").stdout).unwrap());
}

#[test]
fn states_are_judged() {
    let broken = |lines: &[&str]| read(&[lines.join("\n")]).cluster.broken();
    assert_eq!(broken(&[LEADER_LINE, &LEADER_LINE.replace("\"a\"", "\"b\"")]), ["election-safety"]);
    let votes = |vote| format!(r#"{{"node": 1, "currentTerm": "2", "votedFor": {vote}}}"#);
    assert_eq!(broken(&[&votes(2), &votes(-1), &votes(2)]), [""; 0]);
    assert_eq!(broken(&[&votes(2), &votes(3)]), ["one-vote"]);
    let (before, after) = (r#"{"node": 1, "term": 1, "commit": 4}"#, r#"{"node": 1, "commit": 0}"#);
    assert_eq!(broken(&[before, after]), ["monotonic"]);
    assert_eq!(broken(&[before, r#"{"node": 1, "state": "started"}"#, after]), [""; 0]);
}

#[test]
fn clients_are_judged() {
    let history = |value: &str| {
        let lines = [
            r#"{"client": 1, "node": "a", "request": "set x 1"}"#,
            r#"{"client": 1, "answer": true}"#,
            r#"{"client": 1, "node": "a", "request": "cas x 5 6"}"#,
            r#"{"client": 1, "answer": false}"#,
            r#"{"client": 1, "node": "a", "request": "set x 2"}"#,
            r#"{"client": 2, "node": "b", "request": "get x"}"#,
            &format!(r#"{{"client": 2, "answer": {value}}}"#),
        ];
        read(&[lines.join("\n")]).cluster.broken()
    };
    assert_eq!([history("1"), history("\"2\"")], [[""; 0]; 2]);
    assert_eq!([history("null"), history("3")], [["linearizability"]; 2]);
}

#[test]
fn messages_have_the_programs_own_names_and_may_be_lost() {
    let trace = r#"starting
{"src": "c1", "dest": "n2", "body": {"type": "read", "key": 1}}
{"src": "n2", "dest": "n5", "lost": true, "body": {"type": "elect", "epoch": 4}}
{"src": "n2", "dest": "n5", "bo"#;
    let dialect =
        Dialect::read(r#"{"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#);
    let read = try_with(&[trace], &Options { dialect: dialect.unwrap(), ..Options::default() });
    let read = read.unwrap();
    assert_eq!(read.states(), "n2 candidate 4, n5 running 0");
    read.place("dropped");
}

#[test]
fn a_mistake_names_its_line() {
    for (line, why) in [
        (r#"{"node": "a", "state": "boss"}"#, "`state` must be follower,"),
        (r#"{"node": "a", "state": "leader"}"#, "a `leader` line must include `term`"),
        (r#"{"node": "a", "term": "two"}"#, "`term` must be a whole number"),
        (r#"{"node": "a", "term": 2, "time": "noon"}"#, "`time` must be"),
        (r#"{"node": "a", "term": 2,}"#, "invalid JSON"),
        (r#"{"from": "a", "body": {}}"#, "a message needs `from` and `to`"),
        (
            r#"{"client": 1, "answer": true}"#,
            "this line has an `answer`, but the client has no pending request",
        ),
        (r#"{"client": 1, "node": "a", "request": "kill n1"}"#, "`request` must look like"),
    ] {
        let refused =
            try_with(&[format!("{LEADER_LINE}{line}\n{LEADER_LINE}")], &Options::default());
        let refused = refused.err().expect(line).to_string();
        assert!(refused.starts_with(&format!("1.log, line 2: {why}")), "{refused}");
        assert!(
            try_with(&[format!("{LEADER_LINE}{line}")], &Options::default()).is_err(),
            "{line}"
        );
    }
}
