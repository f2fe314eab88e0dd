//! The judge of linearizability decides the histories of busy keys, and judges the answers that the
//! documents name.

use crate::judgments::{assert_has, kvorum, kvorum_json};

const READ_INDEX: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/crates/js/tests/programs/raft/data/read-index.js");

fn input(name: &str) -> String {
    format!("{}/tests/cli/linearizability/{name}", env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn many_clients_on_one_key_are_judged() {
    for script in ["six-clients-one-key.kvorum", "24-clients-one-key.kvorum"] {
        let run = kvorum_json(&["run", &input(script)], 0);
        assert_eq!(run["judgments"]["linearizability"]["outcome"], "holds", "{script}");
    }
}

#[test]
fn every_run_of_a_correct_program_is_judged() {
    let said = kvorum(&["test", READ_INDEX, "--seed", "1", "--runs", "100"], 0);
    assert_has(&said, &["linearizability: holds ("]);
    assert!(!said.contains("too many requests overlapped"), "{said}");
}

#[test]
fn a_wrong_answer_after_a_busy_stretch_is_found() {
    let program = input("garbage-when-busy.js");
    let run = kvorum_json(&["run", "--program", &program, &input("garbage-when-busy.kvorum")], 1);
    assert_eq!(run["judgments"]["linearizability"]["outcome"], "broken");
}

#[test]
fn the_answer_to_a_set_only_acknowledges_it() {
    let program = input("set-result.js");
    let run = kvorum_json(&["run", "--program", &program, &input("set-result.kvorum")], 0);
    assert_eq!(run["judgments"]["linearizability"]["outcome"], "holds");
    let reference = include_str!("../../../docs/reference/programs.md");
    assert_has(reference, &["For a `set`, `before` is ignored"]);
}
