//! Finds a lesson's `#feedback` for a student in a live class.

use kvorum_course::{LESSONS, Lesson, LessonStep, STORIES, for_all};
use kvorum_server_protocol::ClassQuestion;

/// The feedback for a wrong answer in a live class. The host doesn't send any feedback, so this
/// looks for the question in the built-in lessons and stories, which every app contains.
pub fn class_feedback(question: &ClassQuestion, chosen: u8) -> Option<String> {
    if !question.is_of_lesson || question.right? == chosen {
        return None;
    }

    let label = question.choices.get(usize::from(chosen))?;
    let is_same_question = |step: &LessonStep| {
        let labels = step.choices.iter().flatten().map(|choice| &choice.label);
        labels.eq(&question.choices)
            && for_all(&step.sentence) == question.text
            && step.because == question.because
    };

    // Searching the text first avoids parsing lessons that can't contain the question.
    let built_in = LESSONS.iter().chain(STORIES);
    built_in.filter(|entry| entry.text.contains(label)).find_map(|entry| {
        let step = Lesson::parse(entry.text).ok()?.steps.into_iter().find(is_same_question)?;
        step.choices?.into_iter().nth(usize::from(chosen))?.feedback
    })
}

#[cfg(test)]
mod tests {
    use kvorum_course::{COUNTEREXAMPLES, Entry, Player};
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::{Input, Playground, Speed};

    use super::*;
    use crate::question_of;

    const FRAME: RealTime = RealTime::from_millis(16);

    /// Plays the current step to its end, and answers its question if it has one.
    fn finish_step(player: &mut Player, playground: &mut Playground) {
        for _ in 0..100_000 {
            player.answer(Some(0), playground);
            if playground.waits_since().is_none() {
                return;
            }
            playground.apply(Input::Advance(FRAME)).unwrap();
            player.advance(playground, FRAME);
        }
        panic!("{:?}", player.caption(playground));
    }

    #[test]
    fn a_student_in_a_live_class_gets_the_feedback_of_a_built_in_lesson() {
        let without_engine = LESSONS.iter().filter(|entry| !entry.text.contains("\nprogram "));
        let stories =
            COUNTEREXAMPLES.iter().map(|run| Entry::named(run.rule.about().name).unwrap());

        for entry in without_engine.chain(stories) {
            let mut playground = Playground::new(3, 1);
            playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
            let mut player = Player::begin(Lesson::parse(entry.text).unwrap(), &mut playground);

            for step in player.lesson().steps.clone() {
                finish_step(&mut player, &mut playground);
                let question = question_of(&player.caption(&playground));

                for (chosen, choice) in (0..).zip(step.choices.iter().flatten()) {
                    let question = question.clone().unwrap();
                    assert_eq!(class_feedback(&question, chosen), choice.feedback, "{}", entry.id);

                    // There's none before the answer is known, or for a question that isn't built in.
                    let undecided = ClassQuestion { right: None, ..question.clone() };
                    let reworded = ClassQuestion { text: "Why?".to_string(), ..question };
                    assert_eq!(class_feedback(&undecided, chosen), None);
                    assert_eq!(class_feedback(&reworded, chosen), None);
                }
                player.next(&mut playground);
            }
        }
    }
}
