//! Parses the file of a lesson or a challenge.
//!
//! `directives.rs` interprets the file's comments, and `lesson.rs` and `challenge.rs` define the
//! results.

pub(crate) mod challenge;
pub(crate) mod directives;
pub(crate) mod lesson;
pub(crate) mod subject;

use std::fmt;
use std::rc::Rc;

use kvorum_determinism::time::Duration;
use kvorum_playground::{Archive, Input};
use kvorum_script::{Command, Mistake, Statement, Wait, parse_command, parse_statement};
use kvorum_sim::cluster::ClusterConfig;

use self::challenge::Challenge;
use self::directives::{Directive, directive};
use self::lesson::{Choice, Heading, Lesson, LessonStep};
use self::subject::Show;

/// The maximum size of a file in bytes, and its maximum number of steps.
const MAX_FILE_BYTES: usize = 65_536;
const MAX_STEPS: usize = 200;

/// The most cluster time that the `wait TIME` lines of a lesson may pass together. A page plays it
/// at once to reach a step.
pub(crate) const MAX_WAITING: Duration = Duration::from_secs(600);

/// The maximum number of conditions in a file. Each may scan the whole cluster, and conditions that
/// already hold are checked back to back, without yielding.
const MAX_CONDITIONS: usize = 200;

/// A parsed file of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CourseFile {
    Lesson(Lesson),
    Challenge(Rc<Challenge>),
}

/// Why a script is not a lesson, a challenge or a counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CourseError {
    /// A line can't be read.
    Mistake(Mistake),
    /// The line with this number (from 1) is not allowed there, for this reason.
    Misplaced(usize, &'static str),
    /// The named part is missing.
    Lacks(&'static str),
    /// It is longer than a lesson may be.
    TooLong,
    /// The set-up fails.
    SetUp(String),
    /// Its own solution can't be played.
    Solution(String),
}

impl fmt::Display for CourseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mistake(mistake) => mistake.fmt(f),
            Self::Misplaced(line, why) => write!(f, "line {line}, column 1: {why}"),
            Self::Lacks(what @ ("`#id`" | "`#chapter`")) => write!(
                f,
                "it has no {what}: below the title and the summary, write lines such as \
                 `#id my-talk` and `#chapter mine`"
            ),
            Self::Lacks(what) => write!(f, "it has no {what}"),
            Self::TooLong => write!(
                f,
                "it is too long: the limits are {MAX_STEPS} steps, {} kB, and waits of {} minutes \
                 together",
                MAX_FILE_BYTES / 1_024,
                MAX_WAITING.as_micros() / 60_000_000
            ),
            Self::Solution(why) => write!(f, "its solution can't be played: {why}"),
            Self::SetUp(why) => write!(f, "its setup can't be played: {why}"),
        }
    }
}

impl std::error::Error for CourseError {}

/// A line that is neither empty nor a plain comment.
enum Line<'a> {
    Directive(Directive),
    Command(Command, &'a str),
}

/// The parts of a step's source that [`LessonStep`] has no field for.
pub(crate) struct StepSource {
    first_line: usize,
    pub(crate) show: Option<Show>,
    /// The `#feedback` of each choice.
    pub(crate) feedback: Vec<Option<String>>,
}

impl CourseFile {
    /// Whether a text is meant as a lesson or a challenge, and not as a plain script.
    pub fn is_meant(text: &str) -> bool {
        // The notes of a saved run begin like captions.
        let is_run = Archive::is_meant(text);
        text.lines().any(|line| {
            let Some(rest) = line.trim_start().strip_prefix('#') else { return false };
            rest.trim_end() == "challenge"
                || !is_run && (rest.starts_with(':') || rest.starts_with("predict "))
                || matches!(directive(line), Ok(Some(Directive::Id(_))))
        })
    }

    /// Reads a file.
    ///
    /// Fails at the first malformed or misplaced line, or if a required part is missing.
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        if text.len() > MAX_FILE_BYTES {
            return Err(CourseError::TooLong);
        }
        let lines = lines(text)?;
        let is_challenge =
            lines.iter().any(|(_, line)| matches!(line, Line::Directive(Directive::Challenge)));
        if is_challenge {
            return read_challenge(text, lines).map(Rc::new).map(Self::Challenge);
        }
        read_lesson(text, lines).map(|(lesson, _)| Self::Lesson(lesson))
    }

    pub fn heading(&self) -> &Heading {
        match self {
            Self::Lesson(lesson) => &lesson.heading,
            Self::Challenge(challenge) => &challenge.heading,
        }
    }
}

/// For each step of a lesson's text, the lines that are no directives: its commands and comments.
pub(crate) fn lines_of_steps(text: &str) -> Result<Vec<Vec<&str>>, CourseError> {
    let (_, sources) = read_lesson(text, lines(text)?)?;
    let mut steps = vec![Vec::new(); sources.len()];
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        let is_cluster = || matches!(parse_command(line), Ok(Some(Command::Cluster(..))));
        if let Some(step) = sources.partition_point(|it| it.first_line < number).checked_sub(1)
            && !line.is_empty()
            && directive(line) == Ok(None)
            && !is_cluster()
        {
            steps[step].push(line);
        }
    }
    Ok(steps)
}

/// The `#show` and `#feedback` directives of each step in a lesson's text.
pub(crate) fn sources_of_steps(text: &str) -> Result<Vec<StepSource>, CourseError> {
    read_lesson(text, lines(text)?).map(|(_, sources)| sources)
}

fn lines(text: &str) -> Result<Vec<(usize, Line<'_>)>, CourseError> {
    let (mut lines, mut condition_count) = (Vec::new(), 0);
    for (number, line) in (1..).zip(text.lines()) {
        let at_line = |mistake| CourseError::Mistake(Mistake { line: number, ..mistake });
        // The first two lines are the title and the summary, even if they begin like a directive.
        let is_heading = number <= 2 && line.trim_start().starts_with("# ");
        let read = if is_heading { None } else { directive(line).map_err(at_line)? };
        if let Some(directive) = read {
            lines.push((number, Line::Directive(directive)));
        } else if let Some(statement) = parse_statement(line).map_err(at_line)? {
            let Statement::Command(command) = statement else {
                let why = "a lesson or a challenge can't have `logs`: on the blackboard, “How did \
                    this happen?” makes a talk of them";
                return Err(CourseError::Misplaced(number, why));
            };
            condition_count += conditions(&command);
            if condition_count > MAX_CONDITIONS {
                let why = "there are too many conditions before this line";
                return Err(CourseError::Misplaced(number, why));
            }
            lines.push((number, Line::Command(command, line)));
        }
    }
    Ok(lines)
}

/// The text of the comment in this line (from 0): the title or the summary.
pub(super) fn heading(text: &str, line: usize) -> &str {
    let line = text.lines().nth(line).unwrap_or_default().trim_start();
    line.strip_prefix("# ").map(str::trim).unwrap_or_default()
}

/// Extracts the heading and the cluster, which every file has, and returns the other lines.
#[expect(clippy::type_complexity, reason = "they are named where it is called")]
fn read_head<'a>(
    text: &str,
    lines: Vec<(usize, Line<'a>)>,
) -> Result<(Heading, ClusterConfig, Vec<(usize, Line<'a>)>), CourseError> {
    let title = heading(text, 0);
    if title.is_empty() {
        return Err(CourseError::Lacks("title: a first line such as `# Stale read`"));
    }
    let (mut id, mut chapter, mut any_seed) = (None, None, false);
    let (mut cluster_config, mut after, mut rest) = (None, Vec::new(), Vec::new());
    for (number, line) in lines {
        let is_new = match line {
            Line::Directive(Directive::Id(new)) => id.replace(new).is_none(),
            Line::Directive(Directive::Chapter(new)) => chapter.replace(new).is_none(),
            Line::Directive(Directive::AnySeed) => !std::mem::replace(&mut any_seed, true),
            Line::Directive(Directive::After(words)) => {
                after.push(words);
                true
            }
            Line::Command(Command::Cluster(_, Some(_)), _) => {
                let why =
                    "a lesson or a challenge plays with the newest behavior: leave out `behavior`";
                return Err(CourseError::Misplaced(number, why));
            }
            Line::Command(Command::Cluster(new, None), _) => cluster_config.replace(new).is_none(),
            Line::Command(..) if cluster_config.is_none() => {
                let why = "the `cluster` line must come before the other commands";
                return Err(CourseError::Misplaced(number, why));
            }
            line => {
                rest.push((number, line));
                true
            }
        };
        if !is_new {
            return Err(CourseError::Misplaced(number, "this line can appear only once"));
        }
    }
    let heading = Heading {
        title: title.to_string(),
        about: heading(text, 1).to_string(),
        id: id.ok_or(CourseError::Lacks("`#id`"))?,
        chapter: chapter.ok_or(CourseError::Lacks("`#chapter`"))?,
        any_seed,
        after,
    };
    let cluster_config = cluster_config.ok_or(CourseError::Lacks("`cluster` line"))?;
    Ok((heading, cluster_config, rest))
}

fn read_lesson(
    text: &str,
    lines: Vec<(usize, Line<'_>)>,
) -> Result<(Lesson, Vec<StepSource>), CourseError> {
    let (heading, cluster_config, lines) = read_head(text, lines)?;
    let (mut steps, mut follows_choice) = (Vec::new(), false);
    for (number, line) in lines {
        let is_choice = matches!(line, Line::Directive(Directive::Choice(_)));
        take_into_steps(&mut steps, number, line, follows_choice)
            .map_err(|why| CourseError::Misplaced(number, why))?;
        follows_choice = is_choice;
    }
    if steps.is_empty() {
        return Err(CourseError::Lacks("step: a line that begins with `#:`"));
    }
    let inputs = steps.iter().flat_map(|(_, step)| &step.inputs);
    let waited =
        inputs.filter_map(timed_wait).map(Duration::as_micros).fold(0, u64::saturating_add);
    if steps.len() > MAX_STEPS || waited > MAX_WAITING.as_micros() {
        return Err(CourseError::TooLong);
    }
    let is_open = |step: &LessonStep| {
        let choices = step.choices.as_ref();
        let needs_run = |choice: &Choice| choice.claim.fixed_truth().is_none();
        choices.is_some_and(|choices| {
            choices.len() < 2 || step.inputs.is_empty() && choices.iter().any(needs_run)
        })
    };
    if let Some((source, _)) = steps.iter().find(|(_, step)| is_open(step)) {
        let why =
            "a question needs at least two choices, and commands below them that decide the answer";
        return Err(CourseError::Misplaced(source.first_line, why));
    }
    let (sources, steps) = steps.into_iter().unzip();
    Ok((Lesson { heading, cluster_config, steps }, sources))
}

/// The span of a `wait TIME`.
pub(crate) fn timed_wait(input: &Input) -> Option<Duration> {
    match input {
        Input::Follow(Command::Wait(Wait::For(span))) => Some(*span),
        _ => None,
    }
}

/// Adds a line to the steps.
///
/// Fails if the line is not allowed there.
fn take_into_steps(
    steps: &mut Vec<(StepSource, LessonStep)>,
    number: usize,
    line: Line<'_>,
    follows_choice: bool,
) -> Result<(), &'static str> {
    let source = StepSource { first_line: number, show: None, feedback: Vec::new() };
    match (line, steps.last_mut().map(|(_, step)| step)) {
        (Line::Directive(Directive::Sentence(words)), last) => match last {
            Some(step) if step.inputs.is_empty() && step.choices.is_none() => {
                step.sentence.push(' ');
                step.sentence.push_str(&words);
            }
            _ => steps.push((source, LessonStep { sentence: words, ..LessonStep::default() })),
        },
        (Line::Directive(Directive::Predict(sentence)), _) => {
            let choices = Some(Vec::new());
            steps.push((source, LessonStep { sentence, choices, ..LessonStep::default() }));
        }
        (Line::Directive(Directive::Choice(choice)), _) => add_choice(steps.last_mut(), choice)?,
        (Line::Directive(Directive::Feedback(words)), _) => {
            let slot = steps.last_mut().and_then(|(source, _)| source.feedback.last_mut());
            let why = "a choice can have one `#feedback`, which must come right below it";
            *slot.filter(|_| follows_choice).ok_or(why)? = Some(words);
        }
        (Line::Directive(Directive::Because(words)), Some(step))
            if step.choices.is_some() && step.inputs.is_empty() && step.because.is_none() =>
        {
            step.because = Some(words);
        }
        (Line::Directive(Directive::Note(words)), Some(step)) => step.notes.push(words),
        (Line::Directive(Directive::Show(show)), _) => {
            let (source, _) =
                steps.last_mut().ok_or("`#show` must come below the sentence of its step")?;
            if source.show.replace(show).is_some() {
                return Err("a step can have only one `#show`, so separate its items with commas");
            }
        }
        (Line::Directive(Directive::Because(_)), _) => {
            return Err("a question has one `#because`, between its choices and its commands");
        }
        (Line::Directive(Directive::Note(_)), None) => {
            return Err("a note must come below the sentence of its step");
        }
        (Line::Directive(_), _) => return Err("a lesson can't have this line here"),
        (Line::Command(command, _), Some(step)) => {
            if !is_playable(&command) {
                return Err(
                    "a lesson step can't have `at`, `curl` or `help`: use `wait`, `set` and `get`",
                );
            }
            let commands = match command {
                Command::Repeat(repeat) => repeat.all().cloned().collect(),
                command => vec![command],
            };
            step.inputs.extend(commands.into_iter().map(Input::Follow));
        }
        (Line::Command(..), None) => {
            return Err("a command must come below the sentence of its step");
        }
    }
    Ok(())
}

fn add_choice(
    last: Option<&mut (StepSource, LessonStep)>,
    choice: Choice,
) -> Result<(), &'static str> {
    match last {
        Some((source, LessonStep { choices: Some(choices), inputs, .. })) if inputs.is_empty() => {
            choices.push(choice);
            source.feedback.push(None);
            Ok(())
        }
        _ => Err("a choice must come right below its question"),
    }
}

/// Whether a lesson's step can have this command. A step may not start another run, or depend on
/// the steps before it by naming an instant.
fn is_playable(command: &Command) -> bool {
    match command {
        Command::Act { .. }
        | Command::Together(_)
        | Command::Unresolved(_)
        | Command::Wait(_)
        | Command::Expect(_)
        | Command::Why(_) => true,
        Command::Repeat(repeat) => repeat.commands.iter().all(is_playable),
        Command::Cluster(..) | Command::At { .. } | Command::Curl(_) | Command::Help => false,
    }
}

fn read_challenge(text: &str, lines: Vec<(usize, Line<'_>)>) -> Result<Challenge, CourseError> {
    let (heading, cluster_config, lines) = read_head(text, lines)?;
    let mut challenge = Challenge::new(text, heading, cluster_config);
    let mut is_solution = false;
    for (number, line) in lines {
        let misplaced = |why| CourseError::Misplaced(number, why);
        match line {
            Line::Command(command, _) if !can_set_up(&command) => {
                return Err(misplaced("a challenge can't have this command here"));
            }
            Line::Command(command, line) if is_solution => {
                challenge.solution.add(number, line);
                challenge.par += actions(&command);
            }
            Line::Command(_, line) => challenge.set_up.add(number, line),
            Line::Directive(Directive::Solution) if !is_solution => is_solution = true,
            Line::Directive(Directive::Challenge) => {}
            Line::Directive(directive) => challenge.take(directive).map_err(misplaced)?,
        }
    }
    if challenge.goals.is_empty() {
        return Err(CourseError::Lacks("`#goal`"));
    }
    if challenge.task.is_empty() {
        return Err(CourseError::Lacks("task: a line that begins with `#:`"));
    }
    Ok(challenge)
}

/// Whether a challenge can have this command in its set-up or its solution.
fn can_set_up(command: &Command) -> bool {
    match command {
        Command::At { events, .. } => events.is_none(),
        Command::Repeat(repeat) => repeat.commands.iter().all(can_set_up),
        Command::Cluster(..) | Command::Why(_) | Command::Help | Command::Curl(_) => false,
        _ => true,
    }
}

/// The number of conditions in a command. An unresolved command counts as one, since it may be a
/// condition.
fn conditions(command: &Command) -> usize {
    match command {
        Command::Expect(_) | Command::Wait(Wait::Until { .. }) | Command::Unresolved(_) => 1,
        Command::Repeat(repeat) => repeat.all().map(conditions).sum(),
        _ => 0,
    }
}

/// The number of actions in a command. An unresolved command counts as one.
fn actions(command: &Command) -> usize {
    match command {
        Command::Act { .. } | Command::At { .. } | Command::Unresolved(_) => 1,
        Command::Together(actions) => actions.len(),
        Command::Repeat(repeat) => repeat.all().map(actions).sum(),
        _ => 0,
    }
}
