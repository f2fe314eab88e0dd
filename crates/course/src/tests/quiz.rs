//! A lesson's score, and the retry of its missed questions.

use kvorum_playground::Playground;

use super::{HEAD, begin_lesson_text, finish_step, playable_lessons, settle, type_line};
use crate::{Lesson, LessonTranscript, Player, Quiz};

/// Steps 2, 4, and 5 ask a question, and the first choice is always right.
fn lesson() -> String {
    let question = |claim: &str, commands: &str| {
        format!("#predict Q?\n#choice Yes :: {claim}\n#choice No :: wrong\n{commands}\n")
    };
    format!(
        "{HEAD}cluster 3 seed 1\n#: One.\ntimeout n1\nwait leader\n{}#: Three.\nrestart n3\n{}{}",
        question("n3 is down", "kill n3\nwait 50ms"),
        question("n1 leads", "set city Oslo"),
        question("n2 is down", "kill n2\nwait 50ms"),
    )
}

/// Answers to the questions in `lesson()`.
const RIGHT: Option<usize> = Some(0);
const WRONG: Option<usize> = Some(1);
const SKIP: Option<usize> = None;

struct Student {
    player: Player,
    playground: Playground,
    quiz: Quiz,
}

impl Student {
    /// Takes the whole lesson, giving these answers to its questions.
    fn take_lesson(text: &str, answers: impl IntoIterator<Item = Option<usize>>) -> Self {
        let (player, playground) = begin_lesson_text(text);
        let mut student = Self { quiz: Quiz::new(player.lesson()), player, playground };
        let mut answers = answers.into_iter();
        for _ in 0..student.player.lesson().steps.len() {
            let answer = student.player.asks().then(|| answers.next().unwrap());
            student.answer(answer.flatten());
            student.player.next(&mut student.playground);
        }
        student
    }

    fn answer(&mut self, chosen: Option<usize>) {
        self.player.answer(chosen, &mut self.playground);
        finish_step(&mut self.player, &mut self.playground);
        self.quiz.record(&self.player.caption(&self.playground));
    }

    /// Retries the missed questions with these answers, and returns the steps that were asked.
    fn retry(&mut self, answers: impl IntoIterator<Item = Option<usize>>) -> Vec<usize> {
        self.quiz.start_retry(&mut self.player, &mut self.playground);
        let mut asked = Vec::new();
        for chosen in answers {
            assert!(self.quiz.is_retrying() && self.player.asks());
            asked.push(self.step());
            self.answer(chosen);
            self.quiz.next(&mut self.player, &mut self.playground);
        }
        let end = self.player.caption(&self.playground);
        assert!(!self.quiz.is_retrying() && !end.asks() && !end.is_waiting && end.is_last());
        assert_eq!(end.trouble, None);
        asked
    }

    fn step(&self) -> usize {
        self.player.caption(&self.playground).number
    }

    fn score(&self) -> String {
        self.quiz.score().unwrap().to_string()
    }
}

#[test]
fn a_retry_asks_only_the_missed_questions_and_remembers_the_first_try() {
    let mut student = Student::take_lesson(&lesson(), [WRONG, RIGHT, SKIP]);
    assert_eq!(student.score(), "You answered 1 of 3 questions correctly and skipped 1.");

    // The first and third questions, in steps 2 and 5, are asked again.
    assert_eq!(student.retry([WRONG, RIGHT]), [2, 5]);
    assert_eq!(student.score(), "You answered 2 of 3 questions correctly (1 on the first try).");

    assert_eq!(student.retry([RIGHT]), [2]);
    assert_eq!(student.score(), "You answered 3 of 3 questions correctly (1 on the first try).");

    assert!(student.retry([]).is_empty());
}

#[test]
fn there_is_no_score_without_an_answer() {
    assert_eq!(Student::take_lesson(&lesson(), [SKIP; 3]).quiz.score(), None);

    let without_questions = format!("{HEAD}cluster 3\n#: One.\nwait leader\n");
    assert_eq!(Student::take_lesson(&without_questions, []).quiz.score(), None);
}

#[test]
fn going_back_neither_earns_nor_loses_a_first_try() {
    for (first, second, score) in
        [(WRONG, RIGHT, "correctly (2 on the first try)."), (RIGHT, WRONG, "correctly.")]
    {
        let mut student = Student::take_lesson(&lesson(), [RIGHT, RIGHT, first]);

        // Return to the last question and answer it differently.
        student.player.back(&mut student.playground);
        student.player.next(&mut student.playground);
        student.answer(second);

        assert_eq!(student.score(), format!("You answered 3 of 3 questions {score}"));
    }
}

#[test]
fn questions_before_a_linked_step_still_have_their_first_try() {
    let (mut player, mut playground) = begin_lesson_text(&lesson());
    player.skip_to(5, &mut playground);
    let mut student = Student { quiz: Quiz::new(player.lesson()), player, playground };

    // The student arrived at the last question without seeing those in steps 2 and 4.
    student.answer(RIGHT);
    assert_eq!(student.score(), "You answered 1 of 3 questions correctly and skipped 2.");

    assert_eq!(student.retry([RIGHT; 2]), [2, 4]);
    assert_eq!(student.score(), "You answered 3 of 3 questions correctly.");
}

#[test]
fn back_leads_to_the_previous_retried_question_and_then_to_the_end() {
    let mut student = Student::take_lesson(&lesson(), [WRONG, WRONG, RIGHT]);

    // Retry the question in step 2, and move on to the second of the two missed questions.
    student.quiz.start_retry(&mut student.player, &mut student.playground);
    student.answer(WRONG);
    student.quiz.next(&mut student.player, &mut student.playground);
    assert_eq!(student.quiz.retry_position(student.step()), Some((2, 2)));

    student.quiz.back(&mut student.player, &mut student.playground);
    assert_eq!((student.step(), student.player.asks()), (2, true));

    // Going back from the first one ends the retry, at the lesson's last step.
    student.quiz.back(&mut student.player, &mut student.playground);
    assert_eq!((student.step(), student.quiz.is_retrying()), (5, false));
}

#[test]
fn a_retry_discards_actions_taken_after_the_lesson() {
    let mut student = Student::take_lesson(&lesson(), [RIGHT, WRONG, RIGHT]);
    let end = student.playground.digest();

    type_line(&mut student.playground, "kill n1");
    settle(&mut student.player, &mut student.playground);

    assert_eq!(student.retry([RIGHT]), [4]);
    assert_eq!(student.playground.digest(), end);
}

#[test]
fn every_lesson_can_be_retried_and_ends_in_the_same_state() {
    for entry in playable_lessons() {
        let steps =
            LessonTranscript::run(&Lesson::parse(entry.text).unwrap()).into_all_steps().unwrap();
        let right: Vec<usize> = steps.iter().filter_map(|step| step.right_choice).collect();
        let wrong = right.iter().map(|choice| if *choice == 0 { Some(1) } else { Some(0) });
        let mut student = Student::take_lesson(entry.text, wrong);
        let end = student.playground.digest();

        student.retry(right.iter().copied().map(Some));

        assert_eq!(student.quiz.score().unwrap().missed(), 0, "{}", entry.id);
        assert_eq!(student.playground.digest(), end, "{}", entry.id);
    }
}

#[test]
fn stored_results_are_restored_only_for_the_same_questions() {
    let mut student = Student::take_lesson(&lesson(), [WRONG, RIGHT, SKIP]);
    student.quiz.start_retry(&mut student.player, &mut student.playground);

    // The text has the lesson's ID, and then each question's step and result.
    let (lesson, text) = (student.player.lesson(), student.quiz.to_text());
    assert_eq!(text, "t 2w? 4R 5s?");
    assert_eq!(Quiz::restore(lesson, &text).as_ref(), Some(&student.quiz));

    // These are empty, or have the wrong ID, too few questions, a wrong step, an unknown result, or
    // too many questions.
    for text in ["", "u 2w 4R 5s", "t 2w 4R", "t 2w 3R 5s", "t 2w 4R 5é", "t 2w 4R 5s 6s"] {
        assert_eq!(Quiz::restore(lesson, text), None, "{text}");
    }
}
