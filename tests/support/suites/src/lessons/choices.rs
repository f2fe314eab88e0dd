//! Checks that every question in a lesson has exactly one right choice.

use kvorum_course::{Choice, Entry, Lesson};
use test_support::sweep;

use super::{begin_parsed_lesson, finish_step};

/// Runs a lesson to its end. Returns each question with the labels of the choices that came true.
fn true_choices_by_question(lesson: &Lesson) -> Vec<(String, Vec<String>)> {
    let (mut player, mut playground) = begin_parsed_lesson(lesson.clone(), 1_000);
    let mut outcomes = Vec::new();
    loop {
        finish_step(&mut player, &mut playground);
        let caption = player.caption(&playground);
        assert_eq!(caption.trouble, None, "{}: {}", caption.title, caption.sentence);

        let step = &lesson.steps[caption.number - 1];
        if let Some(choices) = &step.choices {
            let is_true = |choice: &&Choice| playground.check(&choice.claim).is_ok();
            let labels = choices.iter().filter(is_true).map(|choice| choice.label.clone());
            outcomes.push((step.sentence.clone(), labels.collect()));
        }

        if caption.is_last() {
            return outcomes;
        }
        player.next(&mut playground);
    }
}

pub fn every_question_has_exactly_one_right_choice(lessons: &[Entry]) {
    for entry in lessons {
        let mut lesson = Lesson::parse(entry.text).unwrap();
        let outcomes = true_choices_by_question(&lesson);
        for (question, true_choices) in &outcomes {
            assert_eq!(true_choices.len(), 1, "{}: {question} {true_choices:?}", entry.id);
        }

        // If the lesson allows any seed, the right choices must not depend on it.
        if lesson.heading.any_seed {
            for seed in 1..=sweep::size(5, 50) {
                lesson.cluster_config.seed = seed;
                let reseeded = true_choices_by_question(&lesson);
                assert_eq!(reseeded, outcomes, "{} with seed {seed}", entry.id);
            }
        }
    }
}
