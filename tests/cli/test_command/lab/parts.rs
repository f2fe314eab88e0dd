//! A verdict names the right part, and rests on enough runs.

use super::super::assert_has;
use super::with_log;

#[test]
#[ignore = "needs Go"]
fn a_failure_is_of_the_earliest_part_that_its_run_needs() {
    let folder = with_log();
    for (mistake, verdict) in [
        // This lab holds no elections, so a partition is enough.
        ("", "FAILED in part A (elections): liveness was violated"),
        ("skip", "FAILED in part B (the log): program was violated"),
        ("restart", "FAILED in part C (persistence): program was violated"),
    ] {
        let (report, _) = folder.go_output("test . --part D --runs 200", mistake, 1);
        assert_has(&report, &[verdict, "found while testing part D (snapshots)"]);
    }
}

#[test]
#[ignore = "needs Go"]
fn too_few_runs_are_no_pass() {
    let (report, progress) = with_log().go_output("test . --runs 500 --time-limit 1ms", "", 2);
    assert_has(&progress, &["part A (elections): time ran out after only 1 run"]);
    assert_has(
        &report,
        &["INCONCLUSIVE: part D (snapshots): time ran out after only 1 run", "--time-limit"],
    );
    assert!(!(progress + &report).contains("no violation"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_property_that_seemed_to_break_has_a_run_that_shows_it() {
    let folder = with_log();
    let test = "test . --part B --runs 3 --faults none --save last.kvorum";
    let (report, _) = folder.go_output(test, "recycled", 0);
    let note = report.lines().find(|line| line.contains("appeared to be violated")).expect(&report);
    let (_, arguments) = note.split_once("kvorum open ").expect(note);
    let (replayed, _) = folder.go_output(&format!("replay {arguments}"), "recycled", 1);
    assert_has(&replayed, &["log-matching: VIOLATED"]);
}
