//! Chooses a lesson's stills. A step shows the moment at which it ends, as it does in the app. A
//! question has two stills: the moment before its commands run, and their outcome with the answer.

use kvorum_course::{ClientHistory, Lesson, LessonStep, PlayedStep};
use kvorum_playground::view::{ClusterViewFacts, FailedCheck, Subject, View};
use kvorum_render::content::has_data;
use kvorum_render::geometry::slide::logs_matter_in_lesson;

use super::{Picture, Step, Still, Text};

/// Returns the stills of a lesson, given the result of running each of its steps.
pub fn lesson_stills(lesson: &Lesson, played_steps: &[PlayedStep]) -> Vec<Still> {
    let subjects: Vec<Subject> = lesson.steps.iter().map(LessonStep::subject).collect();
    let states_subjects = lesson.steps.iter().any(|step| step.show.is_some());

    let mut stills = Vec::new();
    for (index, (step, played)) in lesson.steps.iter().zip(played_steps).enumerate() {
        let still = |text, moment: Moment| Still {
            step: Some(Step { number: index + 1, count: lesson.steps.len() }),
            text,
            picture: match moment.history {
                Some(history) if subjects[index].history => Picture::History(history.clone()),
                _ => Picture::Cluster,
            },
            view: moment.view.clone(),
            facts: moment.facts.clone(),
            subject: subject_in(step, moment.view),
            failed_checks: moment.failed_checks.to_vec(),
            has_logs: if states_subjects {
                logs_matter_in_lesson(&subjects, index)
            } else {
                moment.view.nodes.iter().any(has_data)
            },
            initial_size: Some(lesson.cluster_config.nodes),
            naming: None,
        };

        if let Some((choices, asked)) = step.choices.as_ref().zip(Moment::of_question(played)) {
            let choices = choices.iter().map(|choice| choice.label.clone()).collect();
            let question = Text::Question { question: step.sentence.clone(), choices };
            stills.push(without_hints(still(question, asked)));
        }
        stills.push(still(text_at_end(step, played), Moment::at_end(played)));
    }
    stills
}

/// The cluster at one instant of a step.
#[derive(Clone, Copy)]
struct Moment<'a> {
    view: &'a View,
    facts: &'a ClusterViewFacts,
    failed_checks: &'a [FailedCheck],
    history: Option<&'a ClientHistory>,
}

impl<'a> Moment<'a> {
    fn of_question(played: &'a PlayedStep) -> Option<Self> {
        let (view, facts) = played.question_view.as_ref()?;
        let history = played.question_history.as_ref();
        Some(Self { view, facts, failed_checks: &played.question_failed_checks, history })
    }

    fn at_end(played: &'a PlayedStep) -> Self {
        let PlayedStep { view, facts, failed_checks, history, .. } = played;
        Self { view, facts, failed_checks, history: Some(history) }
    }
}

/// Removes the badges that say why a node is stuck. One such as "reaches 1, needs 2" would answer
/// the question whether that node can commit.
fn without_hints(mut question: Still) -> Still {
    for node in &mut question.view.nodes {
        node.blocked = None;
    }
    question
}

/// A step's caption, or the answer to its question.
fn text_at_end(step: &LessonStep, played: &PlayedStep) -> Text {
    let choices = step.choices.as_ref().zip(played.right_choice);
    match choices.and_then(|(choices, right)| choices.get(right)) {
        Some(choice) => Text::Answer {
            question: step.sentence.clone(),
            choice: choice.label.clone(),
            because: step.because.clone(),
        },
        None => Text::Caption(step.sentence.clone()),
    }
}

/// A step's subject, including the clients in `view` that it names.
fn subject_in(step: &LessonStep, view: &View) -> Subject {
    let is_named = |name: &str| step.client_names().iter().any(|it| it.as_str() == name);
    let named = view.clients.iter().filter(|client| is_named(&client.name));
    Subject { clients: named.map(|client| client.id).collect(), ..step.subject() }
}
