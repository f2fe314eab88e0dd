//! `kvorum run` accepts and rejects the same lessons as the app does.

use expect_test::expect;

use crate::folder::assert_contains_all;
use crate::scratch::{json_with_status, run_with_status, write_file};

/// The first five lines of a valid lesson.
const HEADER: &str = "# A lesson\n#\n#id mine\n#chapter mine\ncluster 3 seed 7\n";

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
          FAILED: lesson-title.kvorum: it has no `#id`: below the title and the summary, write lines such as `#id my-lesson` and `#chapter mine`
          FAILED: lesson-title.kvorum: it has no `#chapter`: below the title and the summary, write lines such as `#id my-lesson` and `#chapter mine`

        0 passed, 1 failed
    "#]]
    .assert_eq(&output);
}

#[test]
fn a_lesson_with_an_unknown_directive_fails() {
    let output = run_lesson("directive", &format!("{HEADER}#caption a\n"), 1);

    expect![[r#"
        lesson-directive.kvorum
          FAILED: lesson-directive.kvorum: it has no step: a line that begins with `#:`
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
          FAILED: lesson-answers.kvorum: line 8: no choice is true at the end of the step (choice 1: the highest term should be 8, not 1; choice 2: the highest term should be 9, not 1)

        0 passed, 1 failed
    "#]].assert_eq(&output);
}

#[test]
fn all_mistakes_are_listed_without_the_events() {
    let steps = "wait leader\n#: a\n#show n9\nkil n1\nrestart n2\n";

    let output = run_lesson("several", &format!("{HEADER}{steps}"), 1);

    expect![[r#"
        lesson-several.kvorum
          FAILED: lesson-several.kvorum: line 8: the cluster never has a node n9 (this may be a result of another mistake)
          FAILED: lesson-several.kvorum: line 9, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n1`?
          FAILED: lesson-several.kvorum: line 10: `restart n2` can't be run: n2 is already running

        0 passed, 1 failed
    "#]].assert_eq(&output);
    let report = json_with_status(&["run", "lesson-several.kvorum"], 1);
    assert_eq!(report["mistakes"][2]["line"], 10);
    assert_eq!(report["mistakes"][2]["step"], 1);
}

#[test]
fn details_adds_the_events_that_led_to_a_mistake() {
    let file =
        write_file("lesson-details.kvorum", &format!("{HEADER}#: a\nwait leader\nkill n9\n"));

    let output = run_with_status(&["run", &file, "--details"], 1);

    assert_contains_all(&output, &["n3 becomes leader", "line 8: `kill n9` can't be run"]);
}

#[test]
fn every_syntax_error_in_a_plain_script_is_listed() {
    let output = run_lesson("script", "cluster 3\nkil n1\nheal\nwait soon\n", 1);

    assert_contains_all(&output, &["line 2, column 1", "line 4, column 6"]);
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
