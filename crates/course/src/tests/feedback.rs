//! The `#feedback` directive: parsing it, editing it, and choosing which one a student sees.

use super::{HEAD, begin_lesson_text};
use crate::{CourseSearch, LESSONS, Lesson, LessonStep, Slug, Walkthrough};

/// Step 2 asks a question with four choices. The second is right, and the first and third have
/// feedback.
fn lesson() -> String {
    format!(
        "{HEAD}cluster 3\n#: Intro.\nwait 0s\n#predict How many?\n#choice One :: wrong\n\
         #feedback Too few.\n#choice Two :: right\n# feedback is a comment here\n\
         #choice Three :: wrong\n#feedback Too many.\n#choice Four :: wrong\n#because A majority.\n"
    )
}

/// The feedback for each choice of each step, with an empty text where there's none.
fn feedback_by_step(text: &str) -> Vec<Vec<String>> {
    let feedback_of = |step: LessonStep| {
        step.choices
            .into_iter()
            .flatten()
            .map(|choice| choice.feedback.unwrap_or_default())
            .collect()
    };
    Lesson::parse(text).unwrap().steps.into_iter().map(feedback_of).collect()
}

#[test]
fn feedback_belongs_to_the_choice_above_it() {
    // Step 2 is the only question, and only its first and third choices have feedback.
    assert_eq!(feedback_by_step(&lesson()), [vec![], vec!["Too few.", "", "Too many.", ""]]);
}

#[test]
fn misplaced_feedback_is_reported_with_its_line() {
    let question = "#predict Q?\n#choice A :: right\n#choice B :: wrong\n";

    // Each row has the lines above the `#feedback`, and the line number to report.
    for (lines, number) in [
        (String::new(), 6),
        ("#: A sentence.\n".to_string(), 7),
        ("#predict Q?\n".to_string(), 7),
        (format!("{question}#feedback First.\n"), 10),
        (format!("{question}#because So.\n"), 10),
        (format!("{question}heal\n"), 10),
    ] {
        let text = format!("{HEAD}cluster 3\n{lines}#feedback No.\n{question}");
        let error = Lesson::parse(&text).unwrap_err();
        let reason = "a choice can have one `#feedback`, which must come right below it";
        let expected = format!("line {number}, column 1: {reason}");
        assert_eq!(error.to_string().lines().last(), Some(expected.as_str()));
    }
}

#[test]
fn a_student_sees_the_feedback_of_the_wrong_choice_only() {
    // A teacher can mark a choice as right after writing feedback for it.
    let text = lesson().replace("# feedback is", "#feedback Is");

    for (chosen, expected) in [
        (Some(0), Some("Too few.")),
        (Some(1), None),
        (Some(2), Some("Too many.")),
        (Some(3), None),
        (None, None),
    ] {
        let (mut player, mut playground) = begin_lesson_text(&text);
        player.skip_to(2, &mut playground);
        assert_eq!(player.caption(&playground).question.unwrap().feedback.as_deref(), None);

        player.answer(chosen, &mut playground);
        assert_eq!(
            player.caption(&playground).question.unwrap().feedback.as_deref(),
            expected,
            "{chosen:?}"
        );
    }
}

#[test]
fn feedback_stays_with_its_choice_in_the_editor() {
    let mut walkthrough = Walkthrough::parse(&lesson()).unwrap();
    let question = walkthrough.steps[1].question.as_mut().unwrap();

    // The choices One, Two, Three, and Four become Three, Two, Four, and a new one.
    question.choices.remove(0);
    question.choices.swap(0, 1);
    question.add_choice();
    question.choices[3].feedback = "Typed on\ntwo lines :: #id x".to_string();
    walkthrough.steps.swap(0, 1);

    let shared = walkthrough.without_notes().to_string();
    let expected = ["Too many.", "", "", "Typed on two lines :: #id x"];
    assert_eq!(feedback_by_step(&shared)[0], expected);
}

#[test]
fn a_copy_of_a_lesson_keeps_its_feedback() {
    for entry in LESSONS {
        let copy = Walkthrough::parse(entry.text).unwrap().copy(Slug::new("copy").unwrap());
        assert_eq!(
            feedback_by_step(&copy.to_string()),
            feedback_by_step(entry.text),
            "{}",
            entry.id
        );
    }
}

/// Out of context, a wrong choice or its feedback could read as a statement about Raft.
#[test]
fn the_search_shows_only_a_question_and_its_explanation() {
    let search = CourseSearch::new(&[]);
    let mut found = 0;
    for entry in LESSONS {
        for (number, step) in (1..).zip(Lesson::parse(entry.text).unwrap().steps) {
            let Some(because) = step.because else { continue };
            let title = format!("{}, step {number}", entry.title());
            let text = format!("{} {because}", step.sentence);

            for hit in search.find(&text).passages.into_iter().filter(|hit| hit.title == title) {
                assert_eq!(hit.text, text);
                found += 1;
            }
        }
    }

    assert!(found > 0);
}
