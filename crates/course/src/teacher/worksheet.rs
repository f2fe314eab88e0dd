//! A printable worksheet with a lesson's questions. The file does not say which answers are right, so the lesson is
//! played.

use kvorum_playground::Playground;
use kvorum_playground::view::{Motion, View};

use crate::{Heading, Lesson, LessonStep, Player, StepProblem};

/// How often a step is resumed before giving up: each broken property pauses it once.
const MAX_PAUSES: usize = 20;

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
    /// The sentence that follows it. It often gives the answer away, so it belongs to the answer key.
    pub after: Option<String>,
    /// Notes for the teacher.
    pub notes: Vec<String>,
}

impl Worksheet {
    /// Plays a lesson from its beginning to its end.
    ///
    /// Fails at the first step that can't be played, or whose question has no right answer.
    pub fn of(lesson: &Lesson) -> Result<Self, String> {
        let mut playground = Playground::new(1, 1);
        let mut player = Player::begin(lesson.clone(), &mut playground);
        let (mut questions, mut before) = (Vec::<WorksheetQuestion>::new(), Vec::new());
        for (number, step) in (1..).zip(&lesson.steps) {
            let LessonStep { sentence, choices, because, notes, .. } = step.clone();
            let asked = choices.map(|it| (it, playground.view(), playground.still_motion()));
            let right = finish_step(&mut player, &mut playground)
                .map_err(|why| format!("step {number} of the lesson can't be played: {why}"))?;
            match (asked, questions.last_mut()) {
                (Some((choices, view, motion)), _) => questions.push(WorksheetQuestion {
                    before: std::mem::take(&mut before),
                    view,
                    motion,
                    text: sentence,
                    choices: choices.into_iter().map(|choice| choice.label).collect(),
                    right: right.ok_or(format!("no answer to step {number} comes true"))?,
                    because,
                    after: None,
                    notes,
                }),
                (None, Some(last)) if last.after.is_none() => last.after = Some(sentence),
                (None, _) => before.push(sentence),
            }
            player.next(&mut playground);
        }
        Ok(Self { heading: lesson.heading.clone(), questions })
    }
}

/// Plays the current step to its end. Returns the choice that came true, if the step asks something.
fn finish_step(player: &mut Player, playground: &mut Playground) -> Result<Option<usize>, String> {
    player.answer(None, playground);
    for _ in 0..MAX_PAUSES {
        let caption = player.caption(playground);
        if let Some(StepProblem::Refused(why) | StepProblem::Late(why)) = caption.trouble {
            return Err(why);
        }
        if !caption.is_waiting {
            return Ok(caption.question.and_then(|it| it.prediction?.outcome?.right));
        }
        player.next(playground);
    }
    Err("what it waits for does not happen".to_string())
}
