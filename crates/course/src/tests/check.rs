//! The check that finds all the mistakes in a lesson.

use expect_test::expect;

use super::{HEAD, counterexample_stories, playable_lessons};
use crate::{CourseFile, Lesson, check_lesson, check_steps};

/// A lesson in which n3 is the leader and Ada is a client. The `steps` begin in line 8.
fn lesson(steps: &str) -> String {
    format!("{HEAD}cluster 3 seed 7\nwait leader\nclient Ada add\n{steps}")
}

fn report(steps: &str) -> String {
    check_lesson(&lesson(steps)).expect_err("a lesson with mistakes").to_string()
}

#[test]
fn syntax_errors_and_errors_in_running_are_reported_together() {
    let report = report(
        "#: Ada writes.\n\
         #show client Adda, key colour\n\
         client Ada set color blue\n\
         #predcit What does Ada read?\n\
         #choice Blue :: answer valeu blue\n\
         #choice Anything :: holds\n\
         as Ada get color\n\
         #: A node restarts.\n\
         #show leese, n7\n\
         restart n1\n",
    );

    expect![[r#"
        line 9: the lesson never adds a client `Adda`; did you mean `Ada`?
        line 9: no request in the lesson uses the key `colour`; did you mean `color`?
        line 10, column 12: expected one of `add`, `rename`, `remove`, `pause`, `resume`, `kill`, `restart`, `cut`, `beside`, `mend`, `increment`, `lock`, `write`, `unlock`, `watch`, `transfer`, `stop`, found `set`; did you mean `as Ada set color blue`?
        line 11, column 1: expected a lesson directive (a comment needs a space after `#`), found `#predcit`; did you mean `#predict`?
        line 11: choices 1 and 2 are true at the end of the step, but only one may be
        line 12, column 24: expected `ok`, `not-found`, `mismatch`, `none` or `value` and a value, found `valeu`; did you mean `answer value blue`?
        line 16, column 7: expected a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or `basics`, found `leese`; did you mean `lease`?
        line 16: the cluster never has a node n7 (this may be a result of another mistake)
        line 17: `restart n1` can't be run: n1 is already running"#]].assert_eq(&report);
}

#[test]
fn an_unreadable_line_causes_no_other_mistakes() {
    for (line, broken) in [
        ("#id t", "#id My Lesson"),
        ("cluster 3 seed 7", "cluster three"),
        ("#: First.", "#:"),
        ("kill n1", "kil n1"),
        ("wait 1ms", "wait a bit"),
        ("#predict Down?", "#predict"),
        ("#choice Yes :: n1 is down", "#choice Yes"),
        ("#show n2", "#show n2,"),
    ] {
        let text = lesson(
            "#: First.\n#show n1\nwait 1ms\n#: Second.\n#show n2\nwait 2ms\n#predict Down?\n\
             #choice Yes :: n1 is down\n#feedback No.\n#choice No :: n1 follows\nkill n1\n\
             #: Third.\nrestart n1\n",
        );
        assert!(check_lesson(&text).is_ok());

        let mistakes = check_lesson(&text.replace(line, broken)).unwrap_err().0;

        let number = 1 + text.lines().position(|other| other == line).unwrap();
        let lines: Vec<_> = mistakes.iter().map(|mistake| mistake.line).collect();
        assert_eq!(lines, [Some(number)], "{broken}: {mistakes:?}");
    }
}

#[test]
fn the_check_continues_after_a_command_fails() {
    let report = report(
        "as Bob get color\n\
         #: One.\n\
         wait until client Ada holding\n\
         #: Two.\n\
         repeat 3 { restart n2 }\n",
    );

    expect![[r#"
        line 8: `as Bob get color` can't be run: there is no client named Bob; add one with `client Bob add`
        line 10: `wait until client Ada holding` waits too long: Ada's state is `idle` (this may be a result of another mistake)
        line 12: `repeat 3 { restart n2 }` can't be run: n2 is already running (this may be a result of another mistake)"#]].assert_eq(&report);
}

#[test]
fn the_check_stops_after_ten_failed_commands() {
    let report = report(&format!("#: One.\n{}", "restart n1\n".repeat(30)));

    assert_eq!(report.lines().count(), 11);
    assert!(
        report.ends_with("line 18: the check stops here, because so many commands have failed")
    );
}

#[test]
fn a_question_needs_exactly_one_true_choice() {
    let report = report(
        "#predict None?\n#choice A :: leader n1\n#choice B :: no leader\nwait 1ms\n\
         #predict Two?\n#choice A :: right\n#choice B :: wrong\n#choice C :: right\n\
         #predict Blank?\n#choice A :: right\n#choice … :: wrong\n",
    );

    expect![[r#"
        line 8: no choice is true at the end of the step (choice 1: the leader is n3, not n1; choice 2: n3 is the leader)
        line 12: choices 1 and 3 are true at the end of the step, but only one may be
        line 18: this choice is blank"#]].assert_eq(&report);
}

#[test]
fn a_name_that_the_lesson_never_has_is_a_mistake() {
    let report = report(
        "#: One.\n\
         #show n4, entry 9, PreVote to n5, client Zed, key ghost\n\
         set color blue\n\
         expect no value colr on leader\n\
         #predict Two?\n\
         #choice A :: right\n\
         #choice B :: client Aba down\n\
         wait 1ms\n",
    );

    expect![[r#"
        line 9: the cluster never has a node n4
        line 9: the cluster never has a node n5
        line 9: the lesson never adds a client `Zed`
        line 9: no request in the lesson uses the key `ghost`
        line 9: no log in the lesson ever reaches entry 9
        line 11: no request in the lesson uses the key `colr`; did you mean `color`?
        line 14: the lesson never adds a client `Aba`; did you mean `Ada`?"#]]
    .assert_eq(&report);
}

#[test]
fn a_name_may_exist_for_only_a_part_of_the_lesson() {
    let text = lesson(
        "#: Before.\n#show n4, entry 3, clients bob Ada, keys a b c\nclient Ada remove\n\
         #: After.\nadd n4\nclient Bob add\ntxn set a 1 delete b\nas Bob get c\n",
    );

    assert_eq!(check_lesson(&text).err(), None);
}

#[test]
fn a_lesson_without_its_file_is_checked_by_step() {
    let text = lesson("#: One.\nkill n1\n#: Two.\n#show client Adda\nkill n1\n");

    let mistakes = check_steps(&Lesson::parse(&text).unwrap()).unwrap_err();

    expect![[r#"
        step 2: a command can't be run: n1 is down
        step 2: the lesson never adds a client `Adda`; did you mean `Ada`?"#]]
    .assert_eq(&mistakes.to_string());
}

#[test]
fn every_syntax_error_in_a_challenge_is_reported() {
    let text = format!("{HEAD}#challenge\ncluster 3\nkil n1\n#: Task.\n#goal soon holds\n");

    expect![[r#"
        line 7, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n1`?
        line 9, column 7: expected `now`, `once` or `never`, found `soon`"#]].assert_eq(&CourseFile::parse(&text).unwrap_err().to_string());
}

#[test]
fn a_file_means_the_same_however_it_was_typed_or_pasted() {
    let text = lesson("#: One.\n#show entries 1-2, key \"a b\"\nset \"a b\" 1\n");
    let parts = |text: &str| {
        let Lesson { heading, setup, steps, .. } = check_lesson(text).expect(text);
        (heading, setup, steps[0].sentence.clone(), steps[0].subject(), steps[0].inputs.clone())
    };

    for variant in [
        text.replace('\n', "\r\n"),
        text.replace(' ', "\u{a0}").replace("a\u{a0}b", "a b"),
        text.replace("\"a b\"", "“a b”"),
        text.replace("\"a b\"", "‘a b’"),
        text.replace("1-2", "1–2"),
        text.replace("#:", "#："),
        format!("\n\n{text}"),
        format!("```kvorum\n{text}```\n"),
    ] {
        assert_eq!(parts(&variant), parts(&text), "{variant}");
    }
}

#[test]
fn no_built_in_lesson_has_a_mistake() {
    for entry in playable_lessons().into_iter().chain(counterexample_stories()) {
        assert_eq!(check_lesson(entry.text).err(), None, "{}", entry.id);
    }
}
