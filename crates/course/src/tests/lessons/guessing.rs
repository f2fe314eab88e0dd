//! A student who guesses by the position or the length of a choice does no better than chance, and
//! learns why a wrong choice is wrong.

use kvorum_course::{Entry, Feedback, Lesson, Rehearsal};

use super::{counterexample_stories, lessons};

/// How far a guessing strategy may be from chance, as a fraction of all questions.
const MAX_DEVIATION: f64 = 0.1;

struct PlayedQuestion {
    /// The lesson's ID and the step's number.
    name: String,
    /// The length of each choice, in characters.
    lengths: Vec<usize>,
    has_feedback: Vec<bool>,
    right: usize,
}

fn questions(entries: &[Entry]) -> Vec<PlayedQuestion> {
    let mut questions = Vec::new();
    for entry in entries {
        let (lesson, feedback) = (Lesson::parse(entry.text).unwrap(), Feedback::of(entry.text));
        let played = Rehearsal::of(&lesson).whole().unwrap();
        for (number, (step, played)) in (1..).zip(lesson.steps.iter().zip(played)) {
            let Some((choices, right)) = step.choices.as_ref().zip(played.right) else { continue };
            questions.push(PlayedQuestion {
                name: format!("{}, step {number}", entry.id),
                lengths: choices.iter().map(|choice| choice.label.chars().count()).collect(),
                has_feedback: feedback.of_step(number).iter().map(Option::is_some).collect(),
                right,
            });
        }
    }
    questions
}

/// Given the lengths of a question's choices, returns the ones that a student would pick from at
/// random.
type Strategy = fn(&[usize]) -> Vec<usize>;

const STRATEGIES: [(&str, Strategy); 6] = [
    ("first", |_| vec![0]),
    ("second", |_| vec![1]),
    ("third, or else last", |lengths| vec![2.min(lengths.len() - 1)]),
    ("last", |lengths| vec![lengths.len() - 1]),
    ("shortest", |lengths| with_length(lengths, lengths.iter().min())),
    ("longest", |lengths| with_length(lengths, lengths.iter().max())),
];

fn with_length(lengths: &[usize], length: Option<&usize>) -> Vec<usize> {
    (0..lengths.len()).filter(|place| lengths.get(*place) == length).collect()
}

fn expected_score(questions: &[PlayedQuestion], strategy: Strategy) -> f64 {
    let score = |question: &PlayedQuestion| {
        let picks = strategy(&question.lengths);
        if picks.contains(&question.right) { 1.0 / picks.len() as f64 } else { 0.0 }
    };
    questions.iter().map(score).sum::<f64>() / questions.len() as f64
}

fn assert_guessing_scores_close_to_chance(entries: &[Entry]) {
    let questions = questions(entries);
    let chance = expected_score(&questions, |lengths| (0..lengths.len()).collect());
    let scores = STRATEGIES.map(|(name, strategy)| (name, expected_score(&questions, strategy)));
    let is_close = scores.iter().all(|(_, score)| (score - chance).abs() <= MAX_DEVIATION);
    assert!(is_close, "chance scores {chance:.2}, but the strategies score {scores:.2?}");
}

#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_lessons() {
    assert_guessing_scores_close_to_chance(&lessons());
}

/// The stories are scored separately, because the many lessons could hide a pattern in them.
#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_stories() {
    assert_guessing_scores_close_to_chance(&counterexample_stories());
}

#[test]
fn every_wrong_choice_has_feedback_and_no_right_one_does() {
    let entries = [lessons(), counterexample_stories()].concat();
    for PlayedQuestion { name, lengths, has_feedback, right } in questions(&entries) {
        let is_wrong: Vec<bool> = (0..lengths.len()).map(|place| place != right).collect();
        assert_eq!(has_feedback, is_wrong, "{name}");
    }
}
