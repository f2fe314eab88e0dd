//! Tests the linearizability checker on histories in which many requests overlap.

use crate::folder::assert_contains_all;
use crate::scratch::{json_with_status, run_with_status, write_file};

const CORRECT_RAFT: &str =
    concat!(env!("REPOSITORY"), "/crates/js/tests/programs/raft/data/read-index.js");

fn fixture(name: &str) -> String {
    format!("{}/tests/cli/linearizability/{name}", env!("REPOSITORY"))
}

/// Writes a copy of `raft.js` with each `from` replaced by its `to`, and returns the copy's path.
fn faulty_raft(name: &str, edits: &[(&str, &str)]) -> String {
    let mut program = include_str!("raft.js").to_string();
    for (from, to) in edits {
        assert!(program.contains(from), "{from}");
        program = program.replace(from, to);
    }
    write_file(name, &program)
}

#[test]
fn the_checker_reaches_a_verdict_with_many_clients_on_one_key() {
    for script in ["six-clients-one-key.kvorum", "24-clients-one-key.kvorum"] {
        let run = json_with_status(&["run", &fixture(script)], 0);

        assert_eq!(run["judgments"]["linearizability"]["outcome"], "holds", "{script}");
    }
}

#[test]
fn the_checker_gives_up_on_no_run_of_a_correct_program() {
    let output = run_with_status(&["test", CORRECT_RAFT, "--seed", "1", "--runs", "100"], 0);

    assert_contains_all(&output, &["linearizability: holds ("]);
    assert!(!output.contains("too many requests overlapped"), "{output}");
}

#[test]
fn a_wrong_read_after_many_overlapping_writes_is_a_violation() {
    // This program answers reads with garbage once ten writes to the key have overlapped.
    let count_writes = r#"this.waiting[id] = true;
        const open = this.journal.slice(this.committed + 1).filter((e) => e.cmd.key === op.key && e.cmd.type === "set");
        if (new Set(open.map((e) => e.rid)).size >= 10) this.busy[op.key] = true;"#;
    let reply = r#"reply(rid, this.busy[cmd.key] && cmd.type === "get" ? "garbage" : "#;
    let edits = [
        ("waiting: {},", "waiting: {}, busy: {},"),
        ("this.waiting[id] = true;", count_writes),
        ("reply(rid, ", reply),
    ];
    let program = faulty_raft("garbage-when-busy.js", &edits);
    let run =
        json_with_status(&["run", "--program", &program, &fixture("garbage-when-busy.kvorum")], 1);

    assert_eq!(run["judgments"]["linearizability"]["outcome"], "broken");
}

#[test]
fn the_value_in_the_response_to_a_set_is_ignored() {
    // This program responds to each `set` with "nonsense" instead of the previous value.
    let edit = ("return old;", r#"return cmd.type === "set" ? "nonsense" : old;"#);
    let program = faulty_raft("set-result.js", &[edit]);
    let run = json_with_status(&["run", "--program", &program, &fixture("set-result.kvorum")], 0);

    assert_eq!(run["judgments"]["linearizability"]["outcome"], "holds");
}
