//! Runs reach the same digests in a browser as natively, where `tests/library/digests.rs` has
//! recorded them.

use suites::recorded;
use wasm_bindgen_test::wasm_bindgen_test;

/// Compares line by line, so that a failure shows the first difference.
fn assert_same(played: &str, recorded: &str) {
    assert!(!recorded.is_empty(), "nothing is recorded");
    for (number, (played, recorded)) in (1..).zip(played.lines().zip(recorded.lines())) {
        assert_eq!(played, recorded, "line {number}");
    }
    assert_eq!(played, recorded);
}

#[wasm_bindgen_test]
fn a_run_has_the_native_digest_after_every_event() {
    assert_same(
        &recorded::scripted_run_digests(),
        include_str!("../../../tests/recorded/digests.txt"),
    );
}

#[wasm_bindgen_test]
fn a_run_with_a_base_leads_to_the_native_next_one() {
    assert_same(
        &recorded::run_after_base(),
        include_str!("../../../tests/recorded/base-next.kvorum"),
    );
}

#[wasm_bindgen_test]
fn fifty_random_runs_have_the_native_digests() {
    let native = include_str!("../../../tests/recorded/swarm.txt");
    assert_same(&recorded::swarm_digests(recorded::SWARM_SEEDS), native);
}

#[wasm_bindgen_test]
fn solutions_get_the_native_grades() {
    assert_same(&recorded::solution_grades(), include_str!("../../../tests/recorded/grades.txt"));
}

#[wasm_bindgen_test]
fn links_of_every_behavior_reach_the_native_digests() {
    for runs in recorded::RUNS {
        assert_same(&recorded::replay_links(runs), runs);
    }
}
