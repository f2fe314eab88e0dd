//! The questions of a lesson, put to a whole class.

use kvorum_hub_protocol::{ClassQuestion, Command};

use crate::lesson::caption::Caption;
use crate::lesson::wording::for_all;

/// The question that a lesson asks at its step, without a tally; `None` where it asks nothing.
pub fn question_of(caption: &Caption) -> Option<ClassQuestion> {
    let question = caption.question.as_ref()?;
    let outcome = question.prediction.as_ref().and_then(|prediction| prediction.outcome.as_ref());
    Some(ClassQuestion {
        number: u32::try_from(caption.number).unwrap_or(u32::MAX),
        text: for_all(&caption.sentence),
        choices: question.choices.clone(),
        tally: None,
        right: outcome.and_then(|outcome| outcome.right).and_then(|right| right.try_into().ok()),
        because: outcome.and(question.because.clone()),
        is_of_lesson: true,
    })
}

/// Puts each question of the current lesson to the class. Once the host has answered, the run
/// continues and shows the outcome, so the class's answers are revealed at that point.
#[derive(Debug, Default)]
pub struct LessonQuestions {
    put: Option<OpenQuestion>,
    /// Whether a lesson was running at the last call.
    had_lesson: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct OpenQuestion {
    lesson: String,
    question: ClassQuestion,
    is_answered: bool,
}

impl LessonQuestions {
    /// The commands that bring the class up to date with the lesson's step (`None` if no lesson
    /// runs). `known` is the class's current question. Starting a lesson withdraws the host's own
    /// question. A lesson's question is also withdrawn if the lesson ended because the host's page
    /// was closed.
    pub fn commands(
        &mut self,
        caption: Option<&Caption>,
        known: Option<&ClassQuestion>,
    ) -> Vec<Command> {
        let had_lesson = self.had_lesson.replace(caption.is_some());
        let asked = caption.filter(|caption| had_lesson.is_none() && caption.asks());
        if let Some((caption, question)) =
            asked.and_then(|caption| Some((caption, question_of(caption)?)))
            && known.is_some_and(|known| known.is_same(&question))
        {
            // The host's page was reloaded, and the class has answered meanwhile.
            let lesson = caption.id.to_string();
            self.put = Some(OpenQuestion { lesson, question, is_answered: false });
            return Vec::new();
        }
        let is_stale = known.is_some_and(|known| match had_lesson {
            None => known.is_of_lesson,
            Some(had_lesson) => !known.is_of_lesson && !had_lesson && caption.is_some(),
        });
        let stale = is_stale.then_some(Command::Withdraw);
        stale.into_iter().chain(self.of_lesson(caption)).collect()
    }

    fn of_lesson(&mut self, caption: Option<&Caption>) -> Vec<Command> {
        let now = caption.and_then(|caption| {
            let (lesson, question) = (caption.id.to_string(), question_of(caption)?);
            Some(OpenQuestion { lesson, question, is_answered: !caption.asks() })
        });
        let same = |put: &OpenQuestion, now: &OpenQuestion| {
            (&put.lesson, put.question.number) == (&now.lesson, now.question.number)
                && put.is_answered <= now.is_answered
        };
        let commands = match (&self.put, &now) {
            (Some(put), Some(now)) if same(put, now) => {
                let is_answered = now.is_answered && !put.is_answered;
                let right = now.question.right.filter(|_| put.question.right.is_none());
                let because = || now.question.because.clone();
                let right = right.map(|choice| Command::Right { choice, because: because() });
                let reveal = is_answered.then_some(Command::Reveal);
                reveal.into_iter().chain(right).collect()
            }
            // Don't put a question that the host answered before the class saw it.
            (put, Some(now)) if now.is_answered => {
                let withdraw = put.as_ref().map(|_| Command::Withdraw);
                self.put = None;
                return withdraw.into_iter().collect();
            }
            (_, Some(now)) => {
                Command::put(&now.question.text, &now.question.choices, true).into_iter().collect()
            }
            (Some(_), None) => vec![Command::Withdraw],
            (None, None) => Vec::new(),
        };
        self.put = now;
        commands
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::Playground;

    use super::*;
    use crate::{LESSONS, Lesson, Player};

    /// The first lesson of the course that asks something, at its question.
    fn at_question() -> (Player, Playground) {
        for entry in LESSONS {
            let mut playground = Playground::new(3, 1);
            let lesson = Lesson::parse(entry.text).unwrap();
            let steps = lesson.steps.len();
            let mut player = Player::begin(lesson, &mut playground);
            for step in 1..=steps {
                player.skip_to(step, &mut playground);
                if player.asks() {
                    return (player, playground);
                }
            }
        }
        panic!("a lesson asks something");
    }

    #[test]
    fn a_question_of_a_lesson_is_put_revealed_decided_and_withdrawn() {
        let (mut player, mut playground) = at_question();
        let mut questions = LessonQuestions::default();
        let commands = questions.commands(Some(&player.caption(&playground)), None);
        assert!(matches!(&commands[..], [Command::Put { .. }]), "{commands:?}");
        assert_eq!(questions.commands(Some(&player.caption(&playground)), None), []);

        player.answer(Some(0), &mut playground);
        let mut told = questions.commands(Some(&player.caption(&playground)), None);
        assert_eq!(told.first(), Some(&Command::Reveal));
        while !told.iter().any(|command| matches!(command, Command::Right { .. })) {
            player.next(&mut playground);
            player.advance(&mut playground, RealTime::from_millis(16));
            told = questions.commands(Some(&player.caption(&playground)), None);
        }
        assert_eq!(questions.commands(None, None), [Command::Withdraw]);
        assert_eq!(questions.commands(None, None), []);
    }

    #[test]
    fn a_question_that_nobody_asks_any_more_is_withdrawn() {
        let (player, playground) = at_question();
        let of_lesson = question_of(&player.caption(&playground)).unwrap();
        let typed = ClassQuestion { is_of_lesson: false, ..of_lesson.clone() };
        let mut after_reload = LessonQuestions::default();
        assert_eq!(after_reload.commands(None, Some(&of_lesson)), [Command::Withdraw]);
        assert_eq!(after_reload.commands(None, Some(&typed)), []);
        let begun = after_reload.commands(Some(&player.caption(&playground)), Some(&typed));
        assert!(matches!(&begun[..], [Command::Withdraw, Command::Put { .. }]), "{begun:?}");
    }

    #[test]
    fn a_host_who_comes_back_to_the_same_question_keeps_the_answers() {
        let (mut player, mut playground) = at_question();
        let caption = player.caption(&playground);
        let known = question_of(&caption).unwrap();
        let mut after_reload = LessonQuestions::default();
        assert_eq!(after_reload.commands(Some(&caption), Some(&known)), []);
        player.answer(Some(0), &mut playground);
        let told = after_reload.commands(Some(&player.caption(&playground)), Some(&known));
        assert_eq!(told.first(), Some(&Command::Reveal));
    }

    #[test]
    fn a_question_that_was_answered_before_is_not_put() {
        let (mut player, mut playground) = at_question();
        player.answer(None, &mut playground);
        let mut questions = LessonQuestions::default();
        assert_eq!(questions.commands(Some(&player.caption(&playground)), None), []);
        assert_eq!(questions.commands(None, None), []);
    }
}
