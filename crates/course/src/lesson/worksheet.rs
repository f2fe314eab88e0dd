//! A printable worksheet with a lesson's questions. The file does not say which answers are right,
//! so the lesson is played.

use kvorum_playground::Input;
use kvorum_playground::view::{Motion, View};
use kvorum_script::Command;

use crate::course_file::lesson::{Heading, Lesson, LessonStep};
use crate::lesson::rehearsal::Rehearsal;

/// The questions of a lesson, with their answers.
#[derive(Debug)]
pub struct Worksheet {
    pub heading: Heading,
    pub questions: Vec<WorksheetQuestion>,
}

#[derive(Debug)]
pub struct WorksheetQuestion {
    /// The sentences that lead up to it.
    pub before: Vec<String>,
    /// The cluster at the time of the question.
    pub view: View,
    pub motion: Motion,
    pub text: String,
    pub choices: Vec<String>,
    /// The choice that came true, from 0.
    pub right: usize,
    pub because: Option<String>,
    /// The sentence of the next step, if that only waits for the question's outcome. It belongs to
    /// the answer key.
    pub after: Option<String>,
    /// Notes for the teacher.
    pub notes: Vec<String>,
}

impl Worksheet {
    /// Plays a lesson from its beginning to its end.
    ///
    /// Fails at the first step that can't be played, or whose question has no right answer.
    pub fn of(lesson: &Lesson) -> Result<Self, String> {
        let played = Rehearsal::of(lesson).whole()?;
        let (mut questions, mut before) = (Vec::<WorksheetQuestion>::new(), Vec::new());
        // A written lesson often tells the outcome in the step after a question. A recorded
        // question, whose right answer is marked, has its outcome in its own explanation.
        let mut tells_outcome = false;
        for (step, played) in lesson.steps.iter().zip(played) {
            let mut claims = step.choices.iter().flatten().map(|choice| &choice.claim);
            let is_written = claims.any(|claim| claim.fixed_truth().is_none());
            let gives_answer_away = std::mem::replace(&mut tells_outcome, is_written);
            let LessonStep { sentence, choices, because, notes, .. } = step.clone();
            match (choices.zip(played.asked).zip(played.right), questions.last_mut()) {
                (Some(((choices, (view, facts)), right)), _) => questions.push(WorksheetQuestion {
                    before: std::mem::take(&mut before),
                    view,
                    motion: facts.traffic.into(),
                    text: sentence,
                    choices: choices.into_iter().map(|choice| choice.label).collect(),
                    right,
                    because,
                    after: None,
                    notes,
                }),
                (None, Some(last)) if gives_answer_away => {
                    last.after = step.inputs.iter().all(is_passive).then_some(sentence)
                }
                (None, _) => before.push(sentence),
            }
        }
        Ok(Self { heading: lesson.heading.clone(), questions })
    }
}

fn is_passive(input: &Input) -> bool {
    matches!(input, Input::Follow(Command::Wait(_) | Command::Expect(_)))
}
