//! A lesson's questions, which the student answers before the simulator reveals the outcome.

use kvorum_playground::{Input, Playground};

use super::{FRAME, HEAD, begin_lesson_text, counterexample_stories, finish_step};
use crate::{LESSONS, Lesson, Player, Prediction};

/// Step 2 asks who leads next: n1, n2, or nobody. The second choice turns out to be right.
fn lesson() -> String {
    format!(
        "{HEAD}cluster 3 seed 1\n#: One.\ntimeout n1\nwait until n1 leads\n\
         #predict Who leads next?\n#choice n1 :: n1 leads\n#choice n2 :: n2 leads\n\
         #choice nobody :: no leader\nkill n1\ntimeout n2\nwait leader\n#: Two.\nrestart n1\n"
    )
}

#[test]
fn time_stands_still_until_a_question_is_answered() {
    let (mut player, mut playground) = begin_lesson_text(&lesson());
    finish_step(&mut player, &mut playground);
    player.next(&mut playground);
    let asked = player.caption(&playground);
    assert!(asked.asks() && asked.sentence == "Who leads next?", "{asked:?}");

    // Neither advancing manually nor advancing automatically gets past the question.
    let asked_at = playground.instant();
    player.go_on_by_itself(true);
    for _ in 0..1_000 {
        player.next(&mut playground);
        player.advance(&mut playground, FRAME);
        playground.apply(Input::Advance(FRAME)).unwrap();
    }
    player.go_on_by_itself(false);
    assert_eq!((player.caption(&playground).asks(), playground.instant()), (true, asked_at));

    // Nor does an answer that's out of range.
    player.answer(Some(7), &mut playground);
    assert!(player.caption(&playground).asks(), "there is no such choice");
}

fn prediction(player: &Player, playground: &Playground) -> Prediction {
    player.caption(playground).question.unwrap().prediction.unwrap()
}

/// Plays `lesson()` up to its question, and answers it.
fn answer_question(chosen: Option<usize>) -> (Player, Playground) {
    let (mut player, mut playground) = begin_lesson_text(&lesson());
    finish_step(&mut player, &mut playground);
    player.next(&mut playground);
    player.answer(chosen, &mut playground);
    (player, playground)
}

#[test]
fn the_run_decides_the_right_choice_and_the_outcome_names_the_deciding_event() {
    for chosen in [Some(0), Some(1), None] {
        let (mut player, mut playground) = answer_question(chosen);
        assert_eq!(prediction(&player, &playground).outcome, None, "the step is still running");

        // The step kills n1, and n2 wins the election.
        finish_step(&mut player, &mut playground);

        let outcome = prediction(&player, &playground).outcome.unwrap();
        assert_eq!(outcome.right, Some(1));
        let because = outcome.because.unwrap();
        assert!(because.text.contains("n2") && because.text.contains("lead"), "{}", because.text);
        assert!(outcome.events.contains(&because));
        assert!(outcome.events.first().is_some_and(|first| first.text.contains("n1")));
    }
}

#[test]
fn a_question_is_asked_again_only_when_reached_from_the_previous_step() {
    for chosen in [Some(0), Some(1), None] {
        let (mut player, mut playground) = answer_question(chosen);
        finish_step(&mut player, &mut playground);

        // Returning from the next step shows the earlier answer.
        player.next(&mut playground);
        player.back(&mut playground);
        assert_eq!(prediction(&player, &playground).chosen, chosen);

        player.back(&mut playground);
        player.next(&mut playground);
        assert!(player.caption(&playground).asks());
    }
}

#[test]
fn every_built_in_question_has_an_explanation() {
    for entry in LESSONS.iter().chain(&counterexample_stories()) {
        let lesson = Lesson::parse(entry.text).unwrap();
        let questions = lesson.steps.iter().filter(|step| step.choices.is_some());
        let unexplained: Vec<_> = questions.filter(|step| step.because.is_none()).collect();
        assert!(unexplained.is_empty(), "{}: {unexplained:?}", entry.id);
    }
}
