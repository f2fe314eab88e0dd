//! Parsing lesson files, and the requirements for the built-in ones.

use expect_test::expect;

use super::{HEAD, counterexample_stories};
use crate::{ACTS, CourseError, LESSONS, Lesson};

/// Returns the error for a lesson that has these lines below `HEAD`, so starting at line 5.
fn parse_error(lines: &str) -> String {
    Lesson::parse(&format!("{HEAD}{lines}")).expect_err("an invalid lesson").to_string()
}

#[test]
fn a_misplaced_line_is_rejected_with_its_line_number() {
    let cluster_first = "the `cluster` line must come before the other commands";
    let only_once = "this line can appear only once";
    for (lines, number, reason) in [
        ("kill n1\ncluster 3\n#: a\n", 5, cluster_first),
        ("#: a\nheal\ncluster 3\n", 6, cluster_first),
        (
            "cluster 3\n#: a\nat 1s heal\n",
            7,
            "a lesson can't have `at`, `curl` or `help`: use `wait`, `set` and `get`",
        ),
        ("cluster 3\n#: a\nheal\ncluster 3\n", 8, only_once),
        ("cluster 3\n#id t\n#: a\n", 6, only_once),
        ("cluster 3\n#: a\n#goal once no leader\n", 7, "a lesson can't have this line here"),
        (
            "cluster 3\n#: a\n#choice a :: no leader\n",
            7,
            "a choice must come right below its question",
        ),
    ] {
        assert_eq!(parse_error(lines), format!("line {number}, column 1: {reason}"), "{lines}");
    }
}

#[test]
fn an_incomplete_question_is_rejected() {
    let one_choice = "cluster 3\n#: a\nheal\n#predict b?\n#choice c :: no leader\nheal\n";
    let no_commands =
        "cluster 3\n#: a\nheal\n#predict b?\n#choice c :: holds\n#choice d :: no leader\n";

    for lines in [one_choice, no_commands] {
        assert_eq!(
            parse_error(lines),
            "line 8, column 1: a question needs at least two choices, and commands below them \
             that decide the answer",
            "{lines}"
        );
    }
}

#[test]
fn a_lesson_needs_a_cluster_and_a_step() {
    assert_eq!(parse_error("#: a\n"), "it has no `cluster` line, such as `cluster 3 seed 7`");
    assert_eq!(parse_error("cluster 3\n"), "it has no step: a line that begins with `#:`");
}

#[test]
fn a_misspelled_command_or_directive_is_reported_with_its_position() {
    let command_error = parse_error("cluster 3\n#: a\n\nkil n1\n");
    expect!["line 8, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n1`?"].assert_eq(&command_error);

    let directive_error = parse_error("cluster 3\n#: a\n#sugest b\n");
    expect!["line 7, column 1: expected a lesson directive: #:, #id, #chapter, #seeds, #note, #predict, #choice, #feedback, #because, #show, #challenge, #goal, #allow, #forbid, #limit, #within, #hint, #solution, #after (a comment needs a space after `#`), found `#sugest`"].assert_eq(&directive_error);
}

#[test]
fn a_lesson_needs_an_id_a_chapter_and_a_title() {
    let parse_without =
        |line: &str| Lesson::parse(&format!("{HEAD}cluster 3\n#: a\n").replace(line, "#\n"));

    assert_eq!(parse_without("#id t\n"), Err(CourseError::Lacks("`#id`")));
    assert_eq!(parse_without("#chapter t\n"), Err(CourseError::Lacks("`#chapter`")));
    assert!(matches!(parse_without("# T\n"), Err(CourseError::Lacks(_))));
}

#[test]
fn an_oversized_lesson_is_rejected() {
    let text = format!("{HEAD}cluster 3\n#: a\n{}", "heal\n".repeat(20_000));

    assert_eq!(Lesson::parse(&text), Err(CourseError::TooLong));
}

#[test]
fn consecutive_caption_lines_form_one_sentence() {
    let lesson = Lesson::parse(&format!("{HEAD}cluster 3\n#: a b\n#: c\nheal\n#: d\n")).unwrap();

    let sentences: Vec<&str> = lesson.steps.iter().map(|step| step.sentence.as_str()).collect();
    assert_eq!(sentences, ["a b c", "d"]);
}

#[test]
fn the_tour_texts_have_between_20_and_146_characters() {
    for act in ACTS {
        for sentence in [act.ask, act.answer] {
            assert!((20..=146).contains(&sentence.chars().count()), "{sentence}");
        }
    }
}

#[test]
fn every_built_in_lesson_is_complete() {
    for entry in LESSONS {
        let lesson = Lesson::parse(entry.text).unwrap();

        assert!(!entry.title().is_empty() && entry.about().ends_with('.'));
        assert_eq!(lesson.heading.id.as_str(), entry.id);

        // It has at least two questions, four other steps, a takeaway, and a presenter's note.
        let questions = lesson.steps.iter().filter(|step| step.choices.is_some()).count();
        assert!(questions >= 2 && lesson.steps.len() - questions >= 4, "{}", entry.id);
        assert!((1..=3).contains(&lesson.heading.after.len()), "{}", entry.id);
        assert!(lesson.steps.iter().any(|step| !step.notes.is_empty()), "{}", entry.id);

        // Every step has a full sentence and a command.
        for step in &lesson.steps {
            assert!(step.sentence.ends_with(['.', '?']), "{}", step.sentence);
            assert!(!step.inputs.is_empty(), "{}", step.sentence);
        }
    }
}

/// These are the longest texts that fit into the guide on a phone.
#[test]
fn the_texts_of_every_lesson_fit_into_the_guide() {
    for entry in LESSONS.iter().chain(&counterexample_stories()) {
        let assert_fits = |text: &str, max: usize| {
            assert!(text.chars().count() <= max, "{}: over {max} characters: {text}", entry.id);
        };

        let lesson = Lesson::parse(entry.text).unwrap();
        assert_fits(&lesson.heading.after.concat(), 430);

        for step in &lesson.steps {
            assert_fits(&step.sentence, if step.choices.is_some() { 160 } else { 230 });
            for choice in step.choices.iter().flatten() {
                assert_fits(&choice.label, 48);
            }
            let feedback = step.choices.iter().flatten().map(|choice| &choice.feedback);
            for explanation in feedback.chain([&step.because]).flatten() {
                assert_fits(explanation, 190);
            }
        }
    }
}
