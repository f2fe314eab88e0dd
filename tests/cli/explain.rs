//! `kvorum explain`, which answers questions about a set of logs. In its input, each number is the
//! term of an entry, and `/` separates the nodes.

use expect_test::expect;
use serde_json::{Value, json};

use crate::scratch::{json_with_status, run_with_status, write_file};

fn explain_json(logs: &str) -> Value {
    json_with_status(&["explain", logs], 0)
}

#[test]
fn possible_logs_are_explained_with_a_script_that_reproduces_them() {
    let report = explain_json("5 6 7 / 5 8 / 5 8");
    assert_eq!(report["possible"], true);
    assert_eq!(report["electable"], json!(["n2", "n3"]));
    assert_eq!(report["safe"], 2);

    let script = report["script"].as_str().expect("a script");
    let script_with_checks = format!("{script}expect log 5 6 7 on n1\nexpect holds\n");
    run_with_status(&["run", &write_file("explained.kvorum", &script_with_checks)], 0);
}

#[test]
fn impossible_logs_have_no_safe_index_and_no_script() {
    let report = explain_json("1 1 / 1 2 2 / 1 3");

    assert_eq!(report["possible"], false);
    assert_eq!(report["safe"], Value::Null);
    assert_eq!(report["script"], Value::Null);
}

#[test]
fn a_log_with_decreasing_terms_is_explained_as_impossible() {
    let output = run_with_status(&["explain", "- / 1 / 2 1"], 0);

    expect![""].assert_eq(&output);
}

#[test]
fn terms_without_spaces_are_rejected_with_a_suggestion() {
    let error = run_with_status(&["explain", "567"], 2);

    expect![""].assert_eq(&error);
}

/// Logs as someone might paste them, with a title, a row of indexes, and their own node names.
const PASTED_LOGS: &str = "Figure 8\n10 11 12\nS1: 3\nS2: 3 3 4\nS3: 3 3 5 (leader)";

#[test]
fn the_text_report_shows_how_pasted_logs_were_parsed() {
    let output = run_with_status(&["explain", PASTED_LOGS], 0);

    expect![""].assert_eq(&output);
}

#[test]
fn the_json_report_uses_standard_node_names_for_pasted_logs() {
    assert_eq!(explain_json(PASTED_LOGS)["electable"], json!(["n2", "n3"]));
}

#[test]
fn each_unsafe_entry_is_marked_with_whether_it_can_still_be_committed() {
    // At index 2, A has an entry from term 6, and B has one from term 2.
    let logs = "A: 2.1 6.1\nB: 2.1 2.2\nC: 2.1 7.1\nD: 2.1 7.1 7.2\nE: 2.1";

    let report = explain_json(logs);
    let entries = report["unsafe"].as_array().expect("a list");
    assert!(entries.contains(&json!({ "index": 2, "term": 6, "committable": true })));
    assert!(entries.contains(&json!({ "index": 2, "term": 2, "committable": false })));

    let output = run_with_status(&["explain", logs], 0);
    let verdicts: Vec<&str> =
        output.lines().map(str::trim).filter(|line| line.contains("entry 2 of term")).collect();
    expect![""].assert_eq(&verdicts.join("\n"));
}
