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

    expect![[r#"
        Can this happen? No.
          Terms never decrease within a log, but n3 has an entry from term 1 after one from term 2 (§5.3).

        Who can win? n2 and n3.
          A candidate needs 2 votes to win. A node denies its vote if the candidate's log ends in an earlier term than its own, or ends in the same term but is shorter (§5.4.1).
          n1 loses  with 1 of 3 votes: n1 (not n2 n3)
          n2 wins   with 2 of 3 votes: n1 n2 (not n3)
          n3 wins   with 3 of 3 votes: n1 n2 n3

        Which entries are safe? Not applicable.
          Raft makes no guarantees about logs that it could never produce.

        Kvorum read the logs as follows:
          index  1  2
          n1     -
          n2     1
          n3     2  1
    "#]].assert_eq(&output);
}

#[test]
fn terms_without_spaces_are_rejected_with_a_suggestion() {
    let error = run_with_status(&["explain", "567"], 2);

    expect![[r#"
        error: n1, entry 1: the blackboard supports terms up to 20. If you meant `5 6 7`, put spaces between the terms.
    "#]].assert_eq(&error);
}

/// Logs as someone might paste them, with a title, a row of indexes, and their own node names.
const PASTED_LOGS: &str = "Figure 8\n10 11 12\nS1: 3\nS2: 3 3 4\nS3: 3 3 5 (leader)";

#[test]
fn the_text_report_shows_how_pasted_logs_were_parsed() {
    let output = run_with_status(&["explain", PASTED_LOGS], 0);

    expect![[r#"
        Can this happen? Yes.
          In one possible history, the leaders are S2 in term 3, S2 in term 4 and S3 in term 5.

        Who can win? S2 and S3.
          A candidate needs 2 votes to win. A node denies its vote if the candidate's log ends in an earlier term than its own, or ends in the same term but is shorter (§5.4.1).
          S1 loses  with 1 of 3 votes: S1 (not S2 S3)
          S2 wins   with 2 of 3 votes: S1 S2 (not S3)
          S3 wins   with 3 of 3 votes: S1 S2 S3

        Which entries are safe? Entries 10 and 11.
          Every node that could become leader has a log that starts with the terms `3 3`.
          Not entry 12 of term 4. It's stored on 1 of 3 nodes, and S3 could win without it. It can still be committed, because S2 could win with it.
          Not entry 12 of term 5. It's stored on 1 of 3 nodes, and S2 could win without it. It can still be committed, because S3 could win with it.

        Kvorum read the logs as follows:
          index 10 11 12
          S1     3
          S2     3  3  4
          S3     3  3  5 leader
          Ignored: “Figure 8”.
    "#]].assert_eq(&output);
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
    expect![[r#"
        Not entry 2 of term 7. It's stored on 2 of 5 nodes, and A could win without it. It can still be committed, because D could win with it.
        Not entry 2 of term 6. It's stored on 1 of 5 nodes, and D could win without it. It can still be committed, because A could win with it.
        Not entry 2 of term 2. It's stored on 1 of 5 nodes, and D could win without it. It can never be committed, because no node can win an election while it has this entry."#]].assert_eq(&verdicts.join("\n"));
}
