//! Groups a lesson's lines into its setup and its steps.

use kvorum_determinism::time::Duration;
use kvorum_playground::Input;
use kvorum_script::{Command, Wait};

use crate::course_file::directives::Directive;
use crate::course_file::error::{CourseError, Errors};
use crate::course_file::header::{Header, parse_header};
use crate::course_file::lesson::{Lesson, LessonStep};
use crate::course_file::lines::{ANY_CLUSTER, Line, Lines, NO_COMMAND};
use crate::course_file::{MAX_STEPS, MAX_TOTAL_WAIT};

/// A lesson as far as it could be parsed. If its file has errors, it contains stand-ins.
pub(crate) struct LessonDraft {
    pub(crate) lesson: Lesson,
    pub(crate) lines: LessonLines,
    /// False if the cluster is unknown, or if the lesson would take too long.
    pub(crate) can_run: bool,
}

/// The numbers of the lines that a lesson's parts came from, counted from 1.
#[derive(Default)]
pub(crate) struct LessonLines {
    pub(crate) cluster: usize,
    /// The line of each input in the setup.
    pub(crate) setup: Vec<usize>,
    pub(crate) steps: Vec<StepLines>,
    /// The lines that may not do what the author meant, because of an error that's already known.
    pub(crate) unreliable: Vec<usize>,
}

#[derive(Default)]
pub(crate) struct StepLines {
    pub(crate) first: usize,
    pub(crate) show: Option<usize>,
    pub(crate) choices: Vec<usize>,
    pub(crate) inputs: Vec<usize>,
}

impl LessonLines {
    /// The number of the step that a line belongs to, counted from 1, or 0 above the first step.
    pub(crate) fn step_number_at(&self, line: usize) -> usize {
        self.steps.partition_point(|step| step.first <= line)
    }
}

/// Assembles a lesson from a file's lines.
pub(super) fn parse_lesson(text: &str, lines: Lines<'_>, errors: &mut Errors) -> LessonDraft {
    let (Header { heading, cluster }, body) = parse_header(text, lines.numbered, errors);
    let simulation_version = cluster.and_then(|line| line.simulation_version);
    let mut draft = LessonDraft {
        lesson: Lesson {
            heading,
            cluster_config: cluster.map_or(ANY_CLUSTER, |line| line.config),
            simulation_version: simulation_version.unwrap_or_else(Lesson::unstated_version),
            setup: Vec::new(),
            steps: Vec::new(),
        },
        can_run: cluster.is_some_and(|line| !lines.unreadable.contains(&line.number)),
        lines: LessonLines {
            cluster: cluster.map_or(0, |line| line.number),
            unreliable: lines.unreadable,
            ..LessonLines::default()
        },
    };

    let mut follows_choice = false;
    for (number, line) in body {
        let is_choice = matches!(line, Line::Directive(Directive::Choice(_)));
        let is_command = matches!(line, Line::Command(..));
        let result = match line {
            Line::Directive(directive) => draft.add_directive(number, directive, follows_choice),
            Line::Command(command, _) => draft.add_command(number, command),
        };
        if let Err(reason) = result {
            errors.add_misplaced(number, reason);
            if is_choice || is_command {
                draft.lines.unreliable.push(number);
            }
        }
        follows_choice = is_choice;
    }

    draft.check_size(errors);
    draft.check_questions(errors);
    draft
}

impl LessonDraft {
    /// Starts a new step with `directive`, or adds it to the last step. `follows_choice` says
    /// whether the previous line was a `#choice`. Fails with the reason if it's misplaced.
    fn add_directive(
        &mut self,
        number: usize,
        directive: Directive,
        follows_choice: bool,
    ) -> Result<(), &'static str> {
        let last = self.lesson.steps.last_mut().zip(self.lines.steps.last_mut());
        match (directive, last) {
            // Several `#:` lines without a command between them form one caption.
            (Directive::Sentence(sentence), Some((step, _)))
                if step.inputs.is_empty() && step.choices.is_none() =>
            {
                step.sentence.push(' ');
                step.sentence.push_str(&sentence);
            }
            (Directive::Sentence(sentence), _) => {
                self.add_step(number, LessonStep { sentence, ..LessonStep::default() });
            }
            (Directive::Predict(sentence), _) => {
                let choices = Some(Vec::new());
                self.add_step(number, LessonStep { sentence, choices, ..LessonStep::default() });
            }

            (
                Directive::Choice(choice),
                Some((LessonStep { choices: Some(choices), inputs, .. }, lines)),
            ) if inputs.is_empty() => {
                choices.push(choice);
                lines.choices.push(number);
            }
            (Directive::Choice(_), _) => return Err("a choice must come right below its question"),

            (Directive::Feedback(text), last) => {
                let reason = "a choice can have one `#feedback`, which must come right below it";
                if !follows_choice {
                    return Err(reason);
                }
                // There's no choice if the one above was misplaced, which is an error of its own.
                let choice = last.and_then(|(step, _)| step.choices.as_mut()?.last_mut());
                if let Some(choice) = choice {
                    choice.feedback = Some(text);
                }
            }

            (Directive::Because(explanation), Some((step, _)))
                if step.choices.is_some() && step.inputs.is_empty() && step.because.is_none() =>
            {
                step.because = Some(explanation);
            }
            (Directive::Because(_), _) => {
                return Err("a question has one `#because`, between its choices and its commands");
            }

            (Directive::Note(note), Some((step, _))) => step.notes.push(note),
            (Directive::Note(_), None) => return Err("a note must come below its step's caption"),

            (Directive::Show(show), Some((step, lines))) if step.show.is_none() => {
                step.show = Some(show);
                lines.show = Some(number);
            }
            (Directive::Show(_), Some(_)) => {
                return Err("a step can have only one `#show`, so separate its items with commas");
            }
            (Directive::Show(_), None) => return Err("`#show` must come below its step's caption"),

            _ => return Err("a lesson can't have this line here"),
        }
        Ok(())
    }

    fn add_step(&mut self, first_line: usize, step: LessonStep) {
        self.lesson.steps.push(step);
        self.lines.steps.push(StepLines { first: first_line, ..StepLines::default() });
    }

    /// Adds a command to the last step, or to the setup if there's no step yet. A `repeat` is
    /// unrolled. If a lesson can't have the command, this adds a stand-in and fails.
    fn add_command(&mut self, number: usize, command: Command) -> Result<(), &'static str> {
        let (inputs, lines) = match self.lesson.steps.last_mut().zip(self.lines.steps.last_mut()) {
            Some((step, lines)) => (&mut step.inputs, &mut lines.inputs),
            None => (&mut self.lesson.setup, &mut self.lines.setup),
        };

        let is_allowed = is_allowed_in_lesson(&command);
        let commands = match command {
            _ if !is_allowed => vec![NO_COMMAND],
            Command::Repeat(repeat) => repeat.all().cloned().collect(),
            command => vec![command],
        };
        inputs.extend(commands.into_iter().map(Input::Follow));
        lines.resize(inputs.len(), number);

        if !is_allowed {
            return Err("a lesson can't have `at`, `curl` or `help`: use `wait`, `set` and `get`");
        }
        Ok(())
    }

    /// Checks that the lesson has steps and stays within the limits.
    fn check_size(&mut self, errors: &mut Errors) {
        let steps = &self.lesson.steps;
        if steps.is_empty() {
            errors.add(CourseError::Lacks("step: a line that begins with `#:`"));
        }

        let waits = self.lesson.inputs().filter_map(wait_duration);
        let total_wait_micros = waits.map(Duration::as_micros).fold(0, u64::saturating_add);
        if steps.len() > MAX_STEPS || total_wait_micros > MAX_TOTAL_WAIT.as_micros() {
            errors.add(CourseError::TooLong);
            self.can_run = false;
        }
    }

    fn check_questions(&self, errors: &mut Errors) {
        let reason =
            "a question needs at least two choices, and commands below them that decide the answer";
        for (step, lines) in self.lesson.steps.iter().zip(&self.lines.steps) {
            if is_incomplete_question(step) {
                errors.add_misplaced(lines.first, reason);
            }
        }
    }
}

/// Whether a step is a question with too few choices, or without the commands that it needs.
/// Commands are optional only if every choice is marked as right or wrong in the file.
pub(crate) fn is_incomplete_question(step: &LessonStep) -> bool {
    let Some(choices) = &step.choices else { return false };
    let needs_commands = choices.iter().any(|choice| choice.claim.fixed_truth().is_none());
    choices.len() < 2 || (needs_commands && step.inputs.is_empty())
}

/// Returns the duration of a `wait TIME` command, or `None` for any other input.
pub(crate) fn wait_duration(input: &Input) -> Option<Duration> {
    match input {
        Input::Follow(Command::Wait(Wait::For(duration))) => Some(*duration),
        _ => None,
    }
}

/// Whether a lesson may contain this command. It must not start another run, or name an absolute
/// time, which would make it depend on how long the earlier steps took.
fn is_allowed_in_lesson(command: &Command) -> bool {
    match command {
        Command::Act { .. }
        | Command::Together(_)
        | Command::Unresolved(_)
        | Command::Wait(_)
        | Command::Expect(_)
        | Command::Why(_) => true,
        Command::Repeat(repeat) => repeat.commands.iter().all(is_allowed_in_lesson),
        Command::Cluster(..)
        | Command::Logs(_)
        | Command::At { .. }
        | Command::Curl(_)
        | Command::Help => false,
    }
}
