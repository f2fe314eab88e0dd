//! Finds all the mistakes in a lesson at once, for the app and the command line alike.
//!
//! Some mistakes show in the text, and the others only when the lesson runs. The parser replaces
//! each broken line with a stand-in, so a lesson is run even if it has syntax errors, and the run
//! continues past a command that fails. From there on, the cluster may not be in the state that the
//! author expects, so each later mistake says that it may be a result of another one.

mod mistake;
mod names;

use kvorum_determinism::text::lists::and_list;
use kvorum_determinism::text::shortened;
use kvorum_playground::{Input, Playground};

pub use self::mistake::{LessonMistake, LessonMistakes};
use self::names::{KnownNames, Name};
use crate::course_file::lesson::{Choice, Lesson, LessonStep};
use crate::course_file::steps::{LessonDraft, LessonLines, is_incomplete_question};
use crate::course_file::{BLANK, parse_draft};
use crate::lesson::full_speed::{run_input, start_cluster};
use crate::playthrough::RecordingReplay;

/// The run ends after this many commands have failed. Each may have waited for a long time, and by
/// then the cluster has little to do with the lesson.
const MAX_FAILED_COMMANDS: usize = 10;

/// The most characters of a command that a message quotes.
const MAX_QUOTED_CHARS: usize = 60;

const MAY_BE_A_RESULT: &str = " (this may be a result of another mistake)";

/// Parses and runs a lesson's file, and returns the lesson if it has no mistakes.
pub fn check_lesson(text: &str) -> Result<Lesson, LessonMistakes> {
    check_lesson_in(text, &mut Playground::new(1, 1))
}

/// Like [`check_lesson`], but replaces the run in `playground` with the lesson's, if it has one.
pub fn check_lesson_in(text: &str, playground: &mut Playground) -> Result<Lesson, LessonMistakes> {
    let (draft, errors) = parse_draft(text)?;
    let LessonDraft { lesson, lines, can_run } = &draft;

    let mut mistakes: Vec<LessonMistake> = errors.into_iter().map(Into::into).collect();
    mistakes.extend(blank_choices(lesson, lines));
    if *can_run {
        let source = Source { lines, text: text.lines().collect() };
        mistakes.extend(mistakes_in_run(lesson, &source, playground));
    }

    for mistake in &mut mistakes {
        mistake.step = mistake.line.map(|line| lines.step_number_at(line)).filter(|step| *step > 0);
    }
    LessonMistakes::check(mistakes).map(|()| draft.lesson)
}

/// Runs a lesson whose file isn't at hand. The mistakes name their steps instead of their lines.
pub fn check_steps(lesson: &Lesson) -> Result<(), LessonMistakes> {
    let source = Source { lines: &LessonLines::default(), text: Vec::new() };
    LessonMistakes::check(mistakes_in_run(lesson, &source, &mut Playground::new(1, 1)))
}

/// Finds the choices that a teacher added in the editor, but never filled in.
fn blank_choices(lesson: &Lesson, lines: &LessonLines) -> Vec<LessonMistake> {
    let choices = lesson.steps.iter().flat_map(|step| step.choices.iter().flatten());
    let choice_lines = lines.steps.iter().flat_map(|step| &step.choices);
    choices
        .zip(choice_lines)
        .filter(|(choice, line)| choice.label == BLANK && !lines.unreliable.contains(line))
        .map(|(_, line)| LessonMistake::new(Some(*line), None, "this choice is blank".to_string()))
        .collect()
}

/// The file that a lesson came from. Both fields are empty if that's unknown.
struct Source<'a> {
    lines: &'a LessonLines,
    text: Vec<&'a str>,
}

fn mistakes_in_run(
    lesson: &Lesson,
    source: &Source<'_>,
    playground: &mut Playground,
) -> Vec<LessonMistake> {
    if lesson.needs_engine() {
        let message = "it can't be checked until the JavaScript engine has loaded".to_string();
        return vec![LessonMistake::new(None, None, message)];
    }

    start_cluster(lesson, playground);
    let replay = RecordingReplay::new(playground.recording(), lesson.simulation_version);
    let mut checker = Checker {
        source,
        playground,
        replay,
        known_names: KnownNames::default(),
        failed_commands: 0,
        is_off_course: false,
        mistakes: Vec::new(),
    };
    checker.run(lesson);
    checker.mistakes
}

/// Runs a lesson one command at a time, and collects its mistakes.
struct Checker<'a> {
    source: &'a Source<'a>,
    playground: &'a mut Playground,
    /// Follows the playground event by event. The player also judges choices in a replay.
    replay: RecordingReplay,
    known_names: KnownNames,
    failed_commands: usize,
    /// Whether a command has failed or was unreadable.
    is_off_course: bool,
    mistakes: Vec<LessonMistake>,
}

impl Checker<'_> {
    fn run(&mut self, lesson: &Lesson) {
        let lines = self.source.lines;
        self.run_inputs(&lesson.setup, &lines.setup, None);

        for (index, step) in lesson.steps.iter().enumerate() {
            let number = index + 1;
            let step_lines = lines.steps.get(index);
            let input_lines = step_lines.map_or(&[][..], |it| &it.inputs);
            let failed_before = self.failed_commands;
            self.run_inputs(&step.inputs, input_lines, Some(number));
            if self.failed_commands == MAX_FAILED_COMMANDS {
                return;
            }

            // If the step itself is broken, its outcome says nothing about its choices.
            let is_broken = self.failed_commands > failed_before
                || lines.unreliable.iter().any(|line| lines.step_number_at(*line) == number)
                || is_incomplete_question(step);
            if !is_broken
                && let Some(choices) = &step.choices
                && let Err(message) = self.check_choices(choices)
            {
                self.report(step_lines.map(|it| it.first), Some(number), message);
            }
        }

        // A step may highlight something that only a later step creates, so this comes last.
        for (index, step) in lesson.steps.iter().enumerate() {
            self.check_names(step, index);
        }
    }

    /// Runs the inputs of the setup or of a step. `lines` has the line of each, if they're known.
    fn run_inputs(&mut self, inputs: &[Input], lines: &[usize], step: Option<usize>) {
        let mut failed_line = None;
        for (index, input) in inputs.iter().enumerate() {
            let line = lines.get(index).copied();
            // A `repeat` is reported only once.
            let has_line_failed = line.is_some() && line == failed_line;
            if has_line_failed || self.failed_commands == MAX_FAILED_COMMANDS {
                continue;
            }
            if line.is_some_and(|line| self.source.lines.unreliable.contains(&line)) {
                self.is_off_course = true;
            }

            if let Err(failure) = run_input(input, self.playground) {
                self.report(line, step, failure.describe(&self.quote_command(line, step)));
                failed_line = line;
                self.is_off_course = true;
                self.failed_commands += 1;
                if self.failed_commands == MAX_FAILED_COMMANDS {
                    let message = "the check stops here, because so many commands have failed";
                    self.mistakes.push(LessonMistake::new(line, step, message.to_string()));
                }
            }
        }
        self.catch_up();
    }

    fn quote_command(&self, line: Option<usize>, step: Option<usize>) -> String {
        match line.and_then(|line| self.source.text.get(line - 1)) {
            Some(text) => format!("`{}`", shortened(text.trim().to_string(), MAX_QUOTED_CHARS)),
            None if step.is_some() => "a command".to_string(),
            None => "a setup command".to_string(),
        }
    }

    /// Brings the replay up to the playground's position, and notes the names that it comes across.
    fn catch_up(&mut self) {
        self.replay.continue_with(self.playground.recording());
        let end = self.playground.spot().position;

        self.known_names.add_from(self.replay.cluster());
        while self.replay.step_toward(end) {
            self.known_names.add_from(self.replay.cluster());
        }
    }

    /// Checks that exactly one choice is true now, at the end of its step.
    fn check_choices(&mut self, choices: &[Choice]) -> Result<(), String> {
        let mut true_choices = Vec::new();
        let mut reasons = Vec::new();
        for (number, choice) in (1..).zip(choices) {
            match self.replay.check(&choice.claim) {
                Ok(()) => true_choices.push(number),
                Err(actual) => reasons.push(format!("choice {number}: {actual}")),
            }
        }

        match true_choices.len() {
            0 => Err(format!("no choice is true at the end of the step ({})", reasons.join("; "))),
            1 => Ok(()),
            _ => Err(format!(
                "choices {} are true at the end of the step, but only one may be",
                and_list(&true_choices)
            )),
        }
    }

    /// Reports the names in a step that never came up in the run. Nothing else would reveal them,
    /// because a highlight would just be missing, and `no value KEY` would always be true.
    fn check_names(&mut self, step: &LessonStep, index: usize) {
        let lines = self.source.lines.steps.get(index);

        let mut mentions = Vec::new();
        for name in Name::all_shown_in(step) {
            mentions.push((lines.and_then(|it| it.show), name));
        }
        for (position, choice) in step.choices.iter().flatten().enumerate() {
            let name = choice.claim.command().and_then(Name::checked_by);
            mentions.extend(name.map(|name| (lines.map(|it| it.choices[position]), name)));
        }
        for (position, input) in step.inputs.iter().enumerate() {
            let Input::Follow(command) = input else { continue };
            let name = Name::checked_by(command);
            mentions.extend(name.map(|name| (lines.map(|it| it.inputs[position]), name)));
        }

        mentions.dedup();
        for (line, name) in mentions {
            if self.known_names.contains(&name) {
                continue;
            }
            let message = match self.known_names.most_similar(&name) {
                Some(similar) => format!("{}; did you mean `{similar}`?", name.absence()),
                None if self.is_off_course => name.absence() + MAY_BE_A_RESULT,
                None => name.absence(),
            };
            self.mistakes.push(LessonMistake::new(line, Some(index + 1), message));
        }
    }

    fn report(&mut self, line: Option<usize>, step: Option<usize>, mut message: String) {
        if self.is_off_course {
            message.push_str(MAY_BE_A_RESULT);
        }
        self.mistakes.push(LessonMistake::new(line, step, message));
    }
}
