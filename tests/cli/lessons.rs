//! `kvorum run` accepts and rejects the same lessons as the app does.

use expect_test::expect;

use crate::folder::assert_contains_all;
use crate::scratch::{json_with_status, run_with_status, write_file};

/// The first five lines of a valid lesson.
const HEADER: &str = "# A talk\n#\n#id talk\n#chapter mine\ncluster 3 seed 7\n";

/// Runs a lesson by its relative path, so that the output doesn't mention the temporary folder.
fn run_lesson(name: &str, lesson: &str, status: i32) -> String {
    let file = format!("lesson-{name}.kvorum");
    write_file(&file, lesson);
    run_with_status(&["run", &file], status)
}

#[test]
fn a_lesson_without_a_title_fails() {
    let output = run_lesson("title", "cluster 3\n#: A caption.\nwait leader\n", 1);

    expect![[r#"
        lesson-title.kvorum
          FAILED: lesson-title.kvorum: it has no title: a first line such as `# Stale read`

        0 passed, 1 failed
    "#]]
    .assert_eq(&output);
}

#[test]
fn a_lesson_with_an_unknown_directive_fails() {
    let output = run_lesson("directive", &format!("{HEADER}#caption a\n"), 1);

    expect![[r#"
        lesson-directive.kvorum
          FAILED: lesson-directive.kvorum: line 6, column 1: expected a lesson directive: #:, #id, #chapter, #seeds, #note, #predict, #choice, #feedback, #because, #show, #challenge, #goal, #allow, #forbid, #limit, #within, #hint, #solution, #after (a comment needs a space after `#`), found `#caption`

        0 passed, 1 failed
    "#]].assert_eq(&output);
}

#[test]
fn a_lesson_fails_if_a_prediction_has_no_correct_choice() {
    // The cluster reaches neither term 8 nor term 9.
    let steps =
        "#: a\nwait leader\n#predict Who?\n#choice n8 :: term 8\n#choice n9 :: term 9\nheal\n";

    let output = run_lesson("answers", &format!("{HEADER}{steps}"), 1);

    expect![[r#"
        lesson-answers.kvorum
          > cluster 3 seed 7
          > wait leader
          0.242s n3's election timer expires after 242 ms, so it starts a pre-vote for term 1 (thesis §9.6).
          0.255s n2's election timer expires after 255 ms, so it starts a pre-vote for term 1 (thesis §9.6).
          0.267s n3 wins the pre-vote and starts an election for term 1 (§5.2).
          0.279s n1 votes for n3 in term 1 because n3's log (empty) is at least as up to date as its own (§5.4.1).
          0.287s n2 stops requesting votes because n3 is already in term 1 (§5.1).
          0.287s n2 votes for n3 in term 1 because n3's log (empty) is at least as up to date as its own (§5.4.1).
          0.299s n3 becomes leader of term 1 with 2 of 3 votes (§5.2).
          0.299s n3 starts term 1 by appending a no-op entry at index 1 (§8).
          > heal
          0.299s All links are restored.
          FAILED: lesson-answers.kvorum: no answer to step 2 comes true

        0 passed, 1 failed
    "#]].assert_eq(&output);
}

#[test]
fn an_expectation_in_a_lesson_waits_until_it_holds() {
    // `&` doesn't wait for the write, so the expectation is false at first.
    let steps = "#: Time passes.\nwait 50ms\n#: A write.\nset a 1 &\nexpect value a 1 on all\n";

    let output = run_lesson("waits", &format!("{HEADER}{steps}"), 0);

    assert_contains_all(&output, &["set a 1", "1 passed"]);
}

#[test]
fn a_lesson_edited_in_version_0_5_0_still_ends_at_the_same_time() {
    let file = concat!(env!("REPOSITORY"), "/tests/recorded/0.5.0/edited-lesson.kvorum");

    let report = json_with_status(&["run", file], 0);

    assert_eq!(report["ok"], true);
    assert_eq!(report["ended_at_us"], 3_367_685);
}
