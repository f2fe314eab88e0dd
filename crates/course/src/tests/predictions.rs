//! Questions: nobody sees the answer before choosing, and the engine decides.

use kvorum_playground::{Input, Playground};

use super::{FRAME, HEAD, begin, counterexample_stories, finish};
use crate::{LESSONS, Lesson, Player, Prediction};

fn lesson() -> String {
    format!(
        "{HEAD}cluster 3 seed 1\n#: One.\ntimeout n1\nwait until n1 leads\n\
         #predict Who leads next?\n#choice n1 :: n1 leads\n#choice n2 :: n2 leads\n\
         #choice nobody :: no leader\nkill n1\ntimeout n2\nwait leader\n#: Two.\nrestart n1\n"
    )
}

#[test]
fn time_stands_still_until_a_question_is_answered() {
    let (mut player, mut playground) = begin(&lesson(), 1_000);
    finish(&mut player, &mut playground);
    player.next(&mut playground);
    let asked = player.caption(&playground);
    assert!(asked.asks() && asked.sentence == "Who leads next?", "{asked:?}");
    let at = playground.instant();
    player.go_on_by_itself(true);
    for _ in 0..1_000 {
        player.next(&mut playground);
        player.advance(&mut playground, FRAME);
        playground.apply(Input::Advance(FRAME)).unwrap();
    }
    player.go_on_by_itself(false);
    assert_eq!((player.caption(&playground).asks(), playground.instant()), (true, at));
    player.answer(Some(7), &mut playground);
    assert!(player.caption(&playground).asks(), "there is no such choice");
}

fn prediction(player: &Player, playground: &Playground) -> Prediction {
    player.caption(playground).question.unwrap().prediction.unwrap()
}

#[test]
fn the_engine_decides_and_names_the_event_that_decided() {
    for chosen in [Some(0), Some(1), None] {
        let (mut player, mut playground) = begin(&lesson(), 1_000);
        finish(&mut player, &mut playground);
        player.next(&mut playground);
        player.answer(chosen, &mut playground);
        assert_eq!(prediction(&player, &playground).outcome, None, "it is still being played");
        finish(&mut player, &mut playground);
        let outcome = prediction(&player, &playground).outcome.unwrap();
        assert_eq!(outcome.right, Some(1));
        let because = outcome.because.unwrap();
        assert!(because.text.contains("n2") && because.text.contains("lead"), "{}", because.text);
        assert!(outcome.events.contains(&because));
        assert!(outcome.events.first().is_some_and(|first| first.text.contains("n1")));

        // Back, the question is asked again; back to it from the step after, it is answered.
        player.next(&mut playground);
        player.back(&mut playground);
        assert_eq!(prediction(&player, &playground).chosen, chosen);
        player.back(&mut playground);
        player.next(&mut playground);
        assert!(player.caption(&playground).asks());
    }
}

#[test]
fn each_question_of_the_course_gives_its_reason_once_it_is_decided() {
    for entry in LESSONS.iter().chain(&counterexample_stories()) {
        let lesson = Lesson::parse(entry.text).unwrap();
        let questions = lesson.steps.iter().filter(|step| step.choices.is_some());
        let bare: Vec<_> = questions.filter(|step| step.because.is_none()).collect();
        assert!(bare.is_empty(), "{}: {bare:?}", entry.id);
    }
}
