//! Decides which lines the editor marks and scrolls to.

use kvorum_course::Clue;
use kvorum_render::format::sentences::sentence;

use crate::features::code::exercise::ExerciseState;
use crate::features::code::panel::CodePanel;
use crate::features::code::props::Props;
use crate::features::code::wrong_step::Annotation;

impl CodePanel {
    pub(super) fn update_wrong_step_and_marks(&mut self, props: &Props) {
        if !props.session.state().is_editor_ready() {
            return;
        }

        // In an exercise, a forbidden step fails the test even if no property is violated.
        let is_strict = self.exercise.is_some();
        let playground = props.session.playground();
        self.wrong_step.update(&playground, is_strict);

        // While the user is typing, the editor moves the old marks along with their lines.
        if self.debounce.is_none() {
            self.update_marks(props.lines_that_ran(&playground), props.follows_execution);
        }
    }

    /// Marks the faulty line if there is one, and otherwise the lines that just ran.
    fn update_marks(&mut self, lines_that_ran: &[u32], follows_execution: bool) {
        if let Some(Annotation { line, message }) = self.annotation() {
            // The attribute holds one mark per row, so the message can't contain a line break.
            let message = message.replace('\n', " ").replace('`', "\"");
            self.marks = format!("wrong {line} {message}");
            self.line_to_reveal = Some(line);
        } else if self.is_draft_running() {
            self.marks = lines_that_ran.iter().map(|line| format!("ran {line}\n")).collect();
            self.line_to_reveal =
                if follows_execution { lines_that_ran.last().copied() } else { None };
        } else {
            self.marks = String::new();
            self.line_to_reveal = None;
        }
    }

    /// Describes the draft's error, or else the exercise's clue, or else the first wrong step.
    fn annotation(&self) -> Option<Annotation> {
        if let Some(error) = &self.error {
            let (line, _) = error.place?;
            return Some(Annotation { line, message: sentence(&error.why) });
        }

        let clue = self.exercise.as_ref().and_then(ExerciseState::clue);
        if let Some(Clue { words, line: Some(line) }) = clue {
            return Some(Annotation { line: *line, message: format!("{words}.") });
        }

        let step = self.wrong_step.step.as_ref()?;
        if !self.is_draft_running() {
            return None;
        }

        // The console can give a node a different program, so the line may not be from the draft.
        let (line, code) = step.lines.first()?;
        let is_in_draft = (1..)
            .zip(self.draft.text.lines())
            .any(|(number, text): (u32, &str)| number == *line && text.trim() == code);
        if is_in_draft { Annotation::for_step(step) } else { None }
    }
}
