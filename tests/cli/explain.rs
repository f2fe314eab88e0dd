//! `kvorum explain`, and the script that it prints.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::binary;

fn kvorum(arguments: &[&str]) -> (Option<i32>, String) {
    binary::status_and_text(&binary::run(arguments))
}

fn answers(logs: &str) -> Value {
    serde_json::from_str(&kvorum(&["explain", "--json", logs]).1).expect("one object")
}

#[test]
fn the_script_of_a_possible_board_plays_to_its_logs() {
    let answers = answers("5 6 7 / 5 8 / 5 8");
    assert_eq!(
        [&answers["possible"], &answers["electable"], &answers["safe"]],
        [&json!(true), &json!(["n2", "n3"]), &json!(2)]
    );
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("explained.kvorum");
    let script = answers["script"].as_str().expect("a script");
    fs::write(&file, format!("{script}expect log 5 6 7 on n1\nexpect holds\n")).unwrap();
    let (status, output) = kvorum(&["run", file.to_str().unwrap()]);
    assert_eq!(status, Some(0), "{output}");
}

#[test]
fn an_impossible_board_is_an_answer_and_a_mistake_is_not() {
    let answers = answers("1 1 / 1 2 2 / 1 3");
    assert_eq!(
        [&answers["possible"], &answers["safe"], &answers["script"]],
        [&json!(false), &Value::Null, &Value::Null]
    );
    let (status, output) = kvorum(&["explain", "- / 1 / 2 1"]);
    assert!(
        status == Some(0) && output.starts_with("Can this happen? No.\n  Terms never decrease"),
        "{output}"
    );
    let (status, output) = kvorum(&["explain", "567"]);
    assert!(status == Some(2) && output.contains("`5 6 7`"), "{output}");
}

#[test]
fn the_logs_are_shown_as_they_were_read_and_the_json_keeps_its_names() {
    let pasted = "Figure 8\n10 11 12\nS1: 3\nS2: 3 3 4\nS3: 3 3 5 (leader)";
    let (_, output) = kvorum(&["explain", pasted]);
    let table = "  index 10 11 12\n  S1     3\n  S2     3  3  4\n  S3     3  3  5 leader\n";
    assert!(output.contains("Who can win? S2 and S3.") && output.contains(table), "{output}");
    assert!(output.contains("Ignored: “Figure 8”."), "{output}");
    assert_eq!(answers(pasted)["electable"], json!(["n2", "n3"]));
}

#[test]
fn a_doomed_entry_differs_from_one_that_can_still_be_committed() {
    let logs = "A: 2.1 6.1\nB: 2.1 2.2\nC: 2.1 7.1\nD: 2.1 7.1 7.2\nE: 2.1";
    let (_, output) = kvorum(&["explain", logs]);
    let entries = answers(logs)["unsafe"].as_array().expect("a list").clone();

    for (term, committable, words) in [(6, true, "can still be"), (2, false, "can never be")] {
        let label = format!("entry 2 of term {term}");
        assert!(
            output.lines().any(|line| line.contains(&label) && line.contains(words)),
            "{output}"
        );
        assert!(entries.contains(&json!({ "index": 2, "term": term, "committable": committable })));
    }
}
