//! Chooses what a slide's band says. It has room for one paragraph, so an explanation replaces its
//! question instead of following it.

use kvorum_course::demonstrations::Page;
use kvorum_course::{Caption, Outcome, Question, StepProblem};
use kvorum_render::format::sentences::{abridged, sentence};
use kvorum_render::format::words::NO_CAPTION;

use crate::features::course::story::needs_caption;
use crate::features::shared::question::why_not;
use crate::model::guide::is_lesson_disturbed;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct BandContent {
    pub(super) paragraph: String,
    pub(super) choices: Vec<Choice>,
    /// A short remark beside the dots.
    pub(super) remark: Option<Remark>,
    pub(super) phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Choice {
    /// The position among all of the question's choices.
    pub(super) index: usize,
    pub(super) label: String,
    pub(super) mark: Option<Mark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    /// The user chose it, and the step is still playing.
    Pending,
    Right,
    Wrong,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Remark {
    pub(super) text: String,
    pub(super) is_problem: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    Playing,
    #[default]
    AtRest,
    Asking,
    Answered,
    /// The user has changed a lesson's run, so the lesson waits to be resumed.
    Disturbed,
}

impl BandContent {
    /// `narration` is the caption that describes what has just happened in the cluster.
    pub(super) fn of_run(narration: String, is_playing: bool) -> Self {
        let paragraph = if narration.is_empty() { NO_CAPTION.to_string() } else { narration };
        let phase = if is_playing { Phase::Playing } else { Phase::AtRest };
        Self { paragraph, choices: Vec::new(), remark: None, phase }
    }

    pub(super) fn of_story(page: &Page, narration: String, is_playing: bool) -> Self {
        let needs_narration = needs_caption(page, is_playing);
        Self {
            remark: needs_narration.then_some(Remark { text: narration, is_problem: false }),
            ..Self::of_run(page.text.clone(), is_playing)
        }
    }

    pub(super) fn of_lesson(caption: &Caption, narration: String) -> Self {
        let is_playing = caption.is_waiting && caption.trouble.is_none();
        let step = Self {
            remark: caption.trouble.as_ref().map(describe_problem),
            ..Self::of_run(caption.sentence.clone(), is_playing)
        };

        // The step's sentence may no longer be true, and the class wants to know what happens now.
        if is_lesson_disturbed(caption) {
            let paragraph = if narration.is_empty() { step.paragraph } else { narration };
            return Self { paragraph, phase: Phase::Disturbed, ..step };
        }

        let Some(question) = &caption.question else { return step };
        let Some(prediction) = &question.prediction else {
            return Self { choices: choices(question, None), phase: Phase::Asking, ..step };
        };
        match &prediction.outcome {
            None => Self { choices: choices(question, prediction.chosen), ..step },
            Some(outcome) => step.answered(question, prediction.chosen, outcome),
        }
    }

    /// Keeps only the right choice and the user's, and explains the outcome.
    fn answered(self, question: &Question, chosen: Option<usize>, outcome: &Outcome) -> Self {
        let Some(right) = outcome.right else {
            let paragraph = "The run was changed, so none of the answers apply.".to_string();
            return Self { paragraph, phase: Phase::Answered, ..self };
        };

        let mut choices = choices(question, None);
        choices.retain(|choice| choice.index == right || Some(choice.index) == chosen);
        for choice in &mut choices {
            choice.mark = Some(if choice.index == right { Mark::Right } else { Mark::Wrong });
        }

        // Above both choices, the feedback on the wrong one would seem to be about the right one.
        let chosen_label = chosen.and_then(|index| question.choices.get(index));
        let reason = match chosen_label.zip(question.feedback.as_ref()) {
            Some((label, feedback)) => Some(why_not(label, feedback)),
            None => question.because.clone(),
        };
        let deciding_event = || outcome.because.as_ref().map(|event| abridged(&event.plain));
        let paragraph = reason.or_else(deciding_event).unwrap_or(self.paragraph);
        Self { paragraph, choices, phase: Phase::Answered, ..self }
    }
}

fn choices(question: &Question, chosen: Option<usize>) -> Vec<Choice> {
    let choice = |(index, label): (usize, &String)| Choice {
        index,
        label: label.clone(),
        mark: (Some(index) == chosen).then_some(Mark::Pending),
    };
    question.choices.iter().enumerate().map(choice).collect()
}

fn describe_problem(problem: &StepProblem) -> Remark {
    let (text, is_problem) = match problem {
        StepProblem::Disturbed => ("You changed this run.".to_string(), false),
        StepProblem::Broken(_) => {
            ("The cluster paused because a property was violated.".to_string(), true)
        }
        StepProblem::Late(_) => ("This step is taking longer than expected.".to_string(), true),
        StepProblem::Refused(reason) => {
            (format!("This step can no longer run. {}", sentence(reason)), true)
        }
    };
    Remark { text, is_problem }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{Prediction, Slug};

    use super::*;

    /// A question whose second choice is right.
    fn question(prediction: Option<Prediction>) -> Caption {
        Caption {
            id: Slug::new("quiz").unwrap(),
            title: "A quiz".to_string(),
            sentence: "Is it committed?".to_string(),
            number: 1,
            of: 2,
            is_waiting: false,
            trouble: None,
            is_autoplaying: false,
            question: Some(Question {
                choices: ["Yes", "No", "Later"].map(String::from).to_vec(),
                feedback: None,
                because: Some("It's from an earlier term.".to_string()),
                prediction,
            }),
            notes: Vec::new(),
            next: None,
            after: Vec::new(),
        }
    }

    fn marks(content: &BandContent) -> Vec<(&str, Option<Mark>)> {
        content.choices.iter().map(|choice| (choice.label.as_str(), choice.mark)).collect()
    }

    #[test]
    fn a_question_hides_its_answer_until_the_step_has_played() {
        let guess = Prediction { chosen: Some(0), outcome: None };

        let content = BandContent::of_lesson(&question(Some(guess)), String::new());

        assert_eq!(content.paragraph, "Is it committed?");
        assert_eq!(marks(&content), [("Yes", Some(Mark::Pending)), ("No", None), ("Later", None)]);
    }

    #[test]
    fn an_answered_question_shows_the_guess_the_right_choice_and_the_reason() {
        let outcome = Outcome { right: Some(1), because: None, events: Vec::new() };
        let guess = Prediction { chosen: Some(0), outcome: Some(outcome) };

        let content = BandContent::of_lesson(&question(Some(guess)), String::new());

        assert_eq!(content.paragraph, "It's from an earlier term.");
        assert_eq!(marks(&content), [("Yes", Some(Mark::Wrong)), ("No", Some(Mark::Right))]);
    }

    #[test]
    fn the_feedback_on_a_wrong_guess_names_that_guess() {
        let outcome = Outcome { right: Some(1), because: None, events: Vec::new() };
        let mut caption = question(Some(Prediction { chosen: Some(0), outcome: Some(outcome) }));
        caption.question.as_mut().unwrap().feedback = Some("That needs a new entry.".to_string());

        let content = BandContent::of_lesson(&caption, String::new());

        assert_eq!(content.paragraph, "Why not “Yes”? That needs a new entry.");
    }

    #[test]
    fn a_changed_run_is_narrated_and_takes_no_answer() {
        let caption = Caption { trouble: Some(StepProblem::Disturbed), ..question(None) };

        let content = BandContent::of_lesson(&caption, "n1 has crashed.".to_string());

        assert_eq!(content.paragraph, "n1 has crashed.");
        assert!(content.choices.is_empty());
    }
}
