//! Which part of a lab a verdict applies to, and how many runs it needs.

use super::{BASELINE, assert_contains_all, lab_with_log};

#[test]
#[ignore = "needs Go"]
fn a_failure_is_attributed_to_the_earliest_part_that_can_reproduce_it() {
    let folder = lab_with_log();

    for (variant, part, property) in [
        // This lab holds no elections, so a partition is enough.
        (BASELINE, "A", "liveness"),
        ("skip", "B", "program"),
        ("restart", "C", "program"),
    ] {
        let report = folder.variant_json("test . --part D --runs 200", variant, 1);

        assert_eq!(report["part"], part, "{report}");
        assert_eq!(report["failure"]["property"], property, "{report}");
        assert_contains_all(
            &report["notes"].to_string(),
            &["found while testing part D (snapshots)"],
        );
    }
}

#[test]
#[ignore = "needs Go"]
fn a_lab_is_inconclusive_if_time_runs_out_after_too_few_runs() {
    let (report, progress) =
        lab_with_log().variant_output("test . --runs 500 --time-limit 1ms", BASELINE, 2);

    assert_contains_all(&progress, &["part A (elections): time ran out after only 1 run"]);
    assert_contains_all(
        &report,
        &["INCONCLUSIVE: part D (snapshots): time ran out after only 1 run", "--time-limit"],
    );
    assert!(!(progress + &report).contains("no violation"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_suspected_violation_comes_with_a_saved_run_that_shows_it() {
    let folder = lab_with_log();

    // The "recycled" variant overwrites an entry that it has already committed.
    let test = "test . --part B --runs 3 --faults none --save last.kvorum";
    let report = folder.variant_text(test, "recycled", 0);

    // The test passes, but a note suggests opening a run, whose replay fails.
    let note = report.lines().find(|line| line.contains("appeared to be violated")).expect(&report);
    let (_, arguments) = note.split_once("kvorum open ").expect(note);
    let replayed = folder.variant_json(&format!("replay {arguments}"), "recycled", 1);
    assert_eq!(replayed["judgments"]["log-matching"]["outcome"], "broken");
}
