//! Collects a lesson's questions and their answers for a printable worksheet. The lesson has to be
//! run for this, because its file usually doesn't say which answers are right.

use std::collections::BTreeSet;

use kvorum_playground::Input;
use kvorum_playground::view::{ClusterViewFacts, View};
use kvorum_script::Command;
use kvorum_sim::cluster::{FactKind, Topic};

use crate::course_file::lesson::{Heading, Lesson, LessonStep};
use crate::lesson::check::check_steps;
use crate::lesson::rehearsal::{ClientHistory, LessonTranscript};
use crate::lesson::summary::LoggedEvent;

/// The questions of a lesson, with their answers.
#[derive(Debug)]
pub struct Worksheet {
    pub heading: Heading,
    pub questions: Vec<WorksheetQuestion>,
}

#[derive(Debug)]
pub struct WorksheetQuestion {
    /// A paragraph about each step that leads up to the question.
    pub before: Vec<String>,
    /// The cluster at the time of the question.
    pub view: View,
    pub facts: ClusterViewFacts,
    pub text: String,
    /// The chart to print instead of the cluster, if the question is about the clients' history.
    pub history: Option<ClientHistory>,
    pub choices: Vec<String>,
    /// The feedback for each choice.
    pub feedback: Vec<Option<String>>,
    /// The index of the choice that came true.
    pub right: usize,
    pub because: Option<String>,
    /// The sentence of the next step, if that only waits for the question's outcome. It belongs to
    /// the answer key.
    pub after: Option<String>,
    /// Notes for the teacher.
    pub notes: Vec<String>,
}

impl Worksheet {
    /// Runs a lesson and collects its questions.
    ///
    /// Fails with a list of the lesson's mistakes, if it has any.
    pub fn of(lesson: &Lesson) -> Result<Self, String> {
        check_steps(lesson).map_err(|mistakes| mistakes.to_string())?;
        let played_steps = LessonTranscript::run(lesson).into_all_steps()?;

        let mut questions: Vec<WorksheetQuestion> = Vec::new();
        let mut lead_in = Vec::new();
        let mut may_reveal_answer = false;
        for (step, played) in lesson.steps.iter().zip(played_steps) {
            let LessonStep { sentence, choices, because, notes, .. } = step.clone();
            if let (Some(choices), Some((view, facts)), Some(right)) =
                (choices, played.question_view, played.right_choice)
            {
                questions.push(WorksheetQuestion {
                    before: std::mem::take(&mut lead_in),
                    view,
                    facts,
                    text: sentence,
                    feedback: choices.iter().map(|choice| choice.feedback.clone()).collect(),
                    history: if step.subject().history { played.question_history } else { None },
                    choices: choices.into_iter().map(|choice| choice.label).collect(),
                    right,
                    because,
                    after: None,
                    notes,
                });
            } else if may_reveal_answer && let Some(question) = questions.last_mut() {
                // Keep this caption off the students' sheet. If the step acts on the cluster, the
                // next question may depend on that, so report its events instead.
                if step.inputs.iter().all(is_passive) {
                    question.after = Some(sentence);
                } else {
                    lead_in.extend(recap(&played.events));
                }
            } else {
                lead_in.push(sentence);
            }

            // A handwritten lesson often reveals the outcome in the step after a question. A
            // recorded question, whose right answer is marked, explains its outcome itself.
            let mut choices = step.choices.iter().flatten();
            may_reveal_answer = choices.any(|choice| choice.claim.fixed_truth().is_none());
        }
        Ok(Self { heading: lesson.heading.clone(), questions })
    }
}

/// Reports a step's faults, repairs, changed rules, new leaders, and requests. Returns `None` if
/// it has none of these.
fn recap(events: &[LoggedEvent]) -> Option<String> {
    // A request that has ended is reported by its response, and any other by its first hop.
    let ended_request = |event: &LoggedEvent| match event.fact {
        Some(FactKind::Answered { id, .. }) => Some(id),
        _ => None,
    };
    let mut reported_requests: BTreeSet<_> = events.iter().filter_map(ended_request).collect();

    let matters = |event: &&LoggedEvent| match event.fact {
        Some(FactKind::Request { id, .. }) => reported_requests.insert(id),
        Some(FactKind::Switched(..) | FactKind::Started(_) | FactKind::Answered { .. }) => true,
        Some(FactKind::Actor(_)) => true,
        _ => event.sentence.topic == Topic::Fault || event.sentence.headline,
    };

    let sentences: Vec<&str> =
        events.iter().filter(matters).map(|it| &*it.sentence.plain).collect();
    if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
}

/// Whether an input only waits or checks, without acting on the cluster.
fn is_passive(input: &Input) -> bool {
    matches!(input, Input::Follow(Command::Wait(_) | Command::Expect(_)))
}
