//! Produces the server commands that ask a class the questions in its host's lesson.

use kvorum_course::{Caption, for_all};
use kvorum_server_protocol::{ClassQuestion, Command};

/// Returns the question at a lesson's current step, if any, in the form that a class is asked.
pub fn question_of(caption: &Caption) -> Option<ClassQuestion> {
    let question = caption.question.as_ref()?;
    let outcome = question.prediction.as_ref().and_then(|prediction| prediction.outcome.as_ref());
    Some(ClassQuestion {
        number: u32::try_from(caption.number).unwrap_or(u32::MAX),
        text: for_all(&caption.sentence),
        choices: question.choices.clone(),
        tally: None,
        right: outcome.and_then(|outcome| outcome.right).and_then(|right| right.try_into().ok()),
        // The explanation would give the answer away, so it waits for the outcome.
        because: outcome.and(question.because.clone()),
        is_of_lesson: true,
    })
}

/// Asks the class each question in the current lesson. The class's answers are revealed as soon as
/// the host answers, because the run then continues and shows the outcome.
#[derive(Debug, Default)]
pub struct LessonQuestions {
    /// The question that the class was last asked, unless it has been withdrawn.
    asked: Option<LessonQuestion>,
    /// Whether a lesson was running at the previous call, or `None` before the first call.
    had_lesson: Option<bool>,
}

/// A lesson's question, as it stands on the host's screen.
#[derive(Clone, Debug, PartialEq, Eq)]
struct LessonQuestion {
    lesson_id: String,
    question: ClassQuestion,
    /// Whether the host has answered it.
    is_answered: bool,
}

impl LessonQuestions {
    /// Returns the commands that bring the class up to date. `caption` is the lesson's current
    /// step, or `None` if no lesson is running, and `known` is the question that the class has now.
    pub fn commands(
        &mut self,
        caption: Option<&Caption>,
        known: Option<&ClassQuestion>,
    ) -> Vec<Command> {
        let had_lesson = self.had_lesson.replace(caption.is_some());
        let current = caption.and_then(LessonQuestion::from_caption);

        // If the host has reloaded the app, the class may already have this question. Asking it
        // again would discard their answers.
        if had_lesson.is_none()
            && let Some(step) = &current
            && !step.is_answered
            && known.is_some_and(|known| known.is_same(&step.question))
        {
            self.asked = current;
            return Vec::new();
        }

        let is_stale = known.is_some_and(|known| match had_lesson {
            // The question is left over from a lesson that ended when the host closed the app.
            None => known.is_of_lesson,
            // Starting a lesson withdraws a question that the host wrote.
            Some(had_lesson) => !known.is_of_lesson && !had_lesson && caption.is_some(),
        });

        let mut commands = Vec::new();
        if is_stale {
            commands.push(Command::Withdraw);
        }
        self.update_question(current, &mut commands);
        commands
    }

    /// Adds the commands that take the class from the question it was last asked to `current`.
    fn update_question(&mut self, current: Option<LessonQuestion>, commands: &mut Vec<Command>) {
        let previous = self.asked.take();
        match (previous, current) {
            (Some(previous), Some(current)) if current.continues(&previous) => {
                if current.is_answered && !previous.is_answered {
                    commands.push(Command::Reveal);
                }
                if previous.question.right.is_none()
                    && let Some(choice) = current.question.right
                {
                    let because = current.question.because.clone();
                    commands.push(Command::Right { choice, because });
                }
                self.asked = Some(current);
            }
            (_, Some(current)) if !current.is_answered => {
                let ClassQuestion { text, choices, .. } = &current.question;
                let is_of_lesson = true;
                if let Some(ask) = Command::put(text, choices, is_of_lesson) {
                    commands.push(ask);
                }
                self.asked = Some(current);
            }
            // Either this step has no question, or the host answered it before the class saw it.
            (Some(_), _) => commands.push(Command::Withdraw),
            (None, _) => {}
        }
    }
}

impl LessonQuestion {
    fn from_caption(caption: &Caption) -> Option<Self> {
        let question = question_of(caption)?;
        Some(Self { lesson_id: caption.id.to_string(), question, is_answered: !caption.asks() })
    }

    /// Whether this is still the question `previous`. A reopened question counts as a new one.
    fn continues(&self, previous: &Self) -> bool {
        let is_same_step = self.lesson_id == previous.lesson_id
            && self.question.number == previous.question.number;
        let is_reopened = previous.is_answered && !self.is_answered;
        is_same_step && !is_reopened
    }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{LESSONS, Lesson, Player};
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::Playground;

    use super::*;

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
    fn a_lesson_question_is_asked_revealed_decided_and_withdrawn_in_class() {
        let (mut player, mut playground) = at_question();
        let mut questions = LessonQuestions::default();

        // Reaching the question sends it to the class, but only once.
        let commands = questions.commands(Some(&player.caption(&playground)), None);
        assert!(matches!(&commands[..], [Command::Put { .. }]), "{commands:?}");
        assert_eq!(questions.commands(Some(&player.caption(&playground)), None), []);

        // Answering reveals the results. The right choice follows once the run has decided it.
        player.answer(Some(0), &mut playground);
        let mut commands = questions.commands(Some(&player.caption(&playground)), None);
        assert_eq!(commands.first(), Some(&Command::Reveal));
        while !commands.iter().any(|command| matches!(command, Command::Right { .. })) {
            player.next(&mut playground);
            player.advance(&mut playground, RealTime::from_millis(16));
            commands = questions.commands(Some(&player.caption(&playground)), None);
        }

        // Leaving the lesson withdraws the question, also only once.
        assert_eq!(questions.commands(None, None), [Command::Withdraw]);
        assert_eq!(questions.commands(None, None), []);
    }

    #[test]
    fn a_leftover_question_is_withdrawn_after_a_reload() {
        let (player, playground) = at_question();
        let of_lesson = question_of(&player.caption(&playground)).unwrap();
        let typed = ClassQuestion { is_of_lesson: false, ..of_lesson.clone() };
        let mut after_reload = LessonQuestions::default();

        // With no lesson open, a lesson's question is withdrawn, but one that the host typed stays.
        assert_eq!(after_reload.commands(None, Some(&of_lesson)), [Command::Withdraw]);
        assert_eq!(after_reload.commands(None, Some(&typed)), []);

        // A lesson's question replaces the typed one.
        let commands = after_reload.commands(Some(&player.caption(&playground)), Some(&typed));
        assert!(matches!(&commands[..], [Command::Withdraw, Command::Put { .. }]), "{commands:?}");
    }

    #[test]
    fn a_host_who_comes_back_to_the_same_question_keeps_the_answers() {
        let (mut player, mut playground) = at_question();
        let caption = player.caption(&playground);
        let known = question_of(&caption).unwrap();

        // Sending the question again would discard the students' answers.
        let mut after_reload = LessonQuestions::default();
        assert_eq!(after_reload.commands(Some(&caption), Some(&known)), []);

        player.answer(Some(0), &mut playground);
        let commands = after_reload.commands(Some(&player.caption(&playground)), Some(&known));
        assert_eq!(commands.first(), Some(&Command::Reveal));
    }

    #[test]
    fn an_already_answered_question_is_not_sent_to_the_class() {
        let (mut player, mut playground) = at_question();
        player.answer(None, &mut playground);

        let mut questions = LessonQuestions::default();
        assert_eq!(questions.commands(Some(&player.caption(&playground)), None), []);
        assert_eq!(questions.commands(None, None), []);
    }
}
