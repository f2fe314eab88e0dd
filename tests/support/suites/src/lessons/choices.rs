//! The choices of the lessons' questions.

use kvorum_course::{Choice, Entry, Lesson};
use test_support::sweep;

use super::{begin_lesson, counterexample_stories, finish};

/// Plays a lesson to its end, and says for each question which choices come true.
fn outcomes(lesson: &Lesson) -> Vec<(String, Vec<String>)> {
    let (mut player, mut playground) = begin_lesson(lesson.clone(), 1_000);
    let mut outcomes = Vec::new();
    loop {
        finish(&mut player, &mut playground);
        let caption = player.caption(&playground);
        assert_eq!(caption.trouble, None, "{}: {}", caption.title, caption.sentence);
        let step = &lesson.steps[caption.number - 1];
        if let Some(choices) = &step.choices {
            let is_true = |choice: &&Choice| playground.check(&choice.claim).is_ok();
            let right = choices.iter().filter(is_true).map(|choice| choice.label.clone());
            outcomes.push((step.sentence.clone(), right.collect()));
        }
        if caption.is_last() {
            return outcomes;
        }
        player.next(&mut playground);
    }
}

pub fn of_each_question_exactly_one_choice_comes_true(lessons: &[Entry]) {
    for entry in [lessons, &counterexample_stories()].concat() {
        let mut lesson = Lesson::parse(entry.text).unwrap();
        let first = outcomes(&lesson);
        for (question, right) in &first {
            assert_eq!(right.len(), 1, "{}: {question} {right:?}", entry.id);
        }
        if lesson.heading.any_seed {
            for seed in 1..=sweep::size(5, 50) {
                lesson.cluster_config.seed = seed;
                assert_eq!(outcomes(&lesson), first, "{} with seed {seed}", entry.id);
            }
        }
    }
}
