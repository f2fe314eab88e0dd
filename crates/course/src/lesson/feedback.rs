//! The `#feedback` directives of a lesson, each of which explains one wrong choice.
//!
//! Feedback is kept apart from the steps because the library has released
//! [`Choice`](crate::course_file::lesson::Choice), which therefore can't gain a field.

use kvorum_hub_protocol::ClassQuestion;

use crate::catalog::{LESSONS, STORIES};
use crate::course_file::lesson::{Lesson, LessonStep};
use crate::course_file::step_sources;
use crate::lesson::caption::{Caption, Question};
use crate::lesson::wording::for_all;

/// The feedback for every choice in a lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Feedback {
    /// One list per step, with one item per choice.
    steps: Vec<Vec<Option<String>>>,
}

impl Feedback {
    /// Reads the feedback from a lesson's text. Text that isn't a valid lesson has none.
    pub fn parse(source: &str) -> Self {
        let sources = step_sources(source).unwrap_or_default();
        Self { steps: sources.into_iter().map(|source| source.feedback).collect() }
    }

    /// The feedback for each choice of a step. Steps are counted from 1.
    pub fn for_step(&self, number: usize) -> &[Option<String>] {
        number.checked_sub(1).and_then(|index| self.steps.get(index)).map_or(&[], Vec::as_slice)
    }

    /// The feedback for each choice of a question. Questions are counted from 1.
    pub fn for_question(&self, number: usize) -> &[Option<String>] {
        let mut questions = self.steps.iter().filter(|choices| !choices.is_empty());
        number.checked_sub(1).and_then(|index| questions.nth(index)).map_or(&[], Vec::as_slice)
    }

    /// The feedback for the student's answer to the current step, once it has proved wrong.
    pub fn for_answer(&self, caption: &Caption) -> Option<&str> {
        let Some(Question { prediction: Some(prediction), .. }) = &caption.question else {
            return None;
        };
        let chosen = prediction.chosen?;
        let right = prediction.outcome.as_ref()?.right?;
        if chosen == right {
            return None;
        }
        self.for_step(caption.number).get(chosen)?.as_deref()
    }

    /// The feedback for a wrong answer in a live class. The host doesn't send any feedback, so this
    /// looks for the question in the built-in lessons and stories, which every app contains.
    pub fn for_class(question: &ClassQuestion, chosen: u8) -> Option<String> {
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
            let index = Lesson::parse(entry.text).ok()?.steps.iter().position(is_same_question)?;
            Self::parse(entry.text).for_step(index + 1).get(usize::from(chosen))?.clone()
        })
    }
}
