//! The lessons that teachers record and edit themselves.
//!
//! They're stored and shared as ordinary lesson files, and [`Walkthrough`] is the editable form of
//! such a file. `recorder.rs` creates steps from a run, `storage.rs` keeps the files in the
//! browser, and `link.rs` packs one into a link.

pub(crate) mod link;
pub(crate) mod recorder;
pub(crate) mod storage;

use std::fmt;

use kvorum_playground::tidy;
use kvorum_raft::SimulationVersion;
use kvorum_script::{Claim, parse_line};
use kvorum_sim::cluster::ClusterConfig;

use crate::course_file::directives::{MAX_TEXT_CHARS, parse_directive};
use crate::course_file::lesson::{Choice, Lesson, Slug};
use crate::course_file::steps::LessonLines;
use crate::course_file::{BLANK, CourseError, parse_draft};

/// A lesson that's being edited. Its texts are kept exactly as typed, and are only cleaned up
/// when `Display` writes the lesson file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Walkthrough {
    pub id: Slug,
    pub title: String,
    /// The takeaways, one per line.
    pub takeaways: String,
    /// The script lines above the first step, including plain comments.
    pub setup: Vec<String>,
    pub steps: Vec<WalkthroughStep>,
    about: String,
    chapter: String,
    cluster_config: ClusterConfig,
    simulation_version: SimulationVersion,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WalkthroughStep {
    /// The sentence, or the question.
    pub caption: String,
    /// The teacher's notes, one per line.
    pub notes: String,
    pub question: Option<WalkthroughQuestion>,
    /// The text of its `#show` directive, which stays with the step when the caption is edited.
    pub show: Option<String>,
    /// The step's script lines, including plain comments.
    pub commands: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WalkthroughQuestion {
    pub choices: Vec<WalkthroughChoice>,
    pub explanation: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WalkthroughChoice {
    pub label: String,
    pub claim: Claim,
    /// The explanation for a student who picks this choice and is wrong. It may be empty.
    pub feedback: String,
}

impl WalkthroughChoice {
    fn blank(is_right: bool) -> Self {
        Self { label: String::new(), claim: Claim::fixed(is_right), feedback: String::new() }
    }

    /// Makes a parsed choice editable, turning the placeholder label back into an empty one.
    fn from_parsed(Choice { label, claim, feedback }: Choice) -> Self {
        let label = if label == BLANK { String::new() } else { label };
        Self { label, claim, feedback: feedback.unwrap_or_default() }
    }
}

impl Walkthrough {
    /// Creates a lesson that uses the newest simulation version and has no steps yet.
    pub fn new(id: Slug, cluster_config: ClusterConfig) -> Self {
        Self {
            id,
            title: "My lesson".to_string(),
            takeaways: String::new(),
            setup: Vec::new(),
            steps: Vec::new(),
            about: String::new(),
            chapter: "mine".to_string(),
            cluster_config,
            simulation_version: SimulationVersion::NEWEST,
        }
    }

    /// Parses a lesson's file for editing.
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        let Lesson { heading, cluster_config, simulation_version, steps, .. } =
            Lesson::parse(text)?;

        // A `Lesson` doesn't keep the text of its commands.
        let (draft, _) = parse_draft(text)?;
        let mut script_lines = script_lines(text, &draft.lines).into_iter();
        let setup = script_lines.next().unwrap_or_default();
        let steps = steps.into_iter().zip(script_lines).map(|(step, commands)| WalkthroughStep {
            caption: step.sentence,
            notes: step.notes.join("\n"),
            question: step.choices.map(|choices| WalkthroughQuestion {
                choices: choices.into_iter().map(WalkthroughChoice::from_parsed).collect(),
                explanation: step.because.unwrap_or_default(),
            }),
            show: step.show.map(|show| show.text),
            commands,
        });

        Ok(Self {
            id: heading.id,
            title: heading.title,
            takeaways: heading.after.join("\n"),
            setup,
            steps: steps.collect(),
            about: heading.about,
            chapter: heading.chapter.to_string(),
            cluster_config,
            simulation_version,
        })
    }

    /// Copies the lesson under a new ID, and marks its title as a copy.
    pub fn copy(&self, id: Slug) -> Self {
        Self { id, title: format!("{} (my copy)", self.title), ..self.clone() }
    }

    /// Removes the teacher's notes, so that the lesson can be shared with students.
    pub fn without_notes(mut self) -> Self {
        for step in &mut self.steps {
            step.notes.clear();
        }
        self
    }

    /// Converts the lesson to the form that can be run. Fails if it has no steps or is too long.
    pub fn to_lesson(&self) -> Result<Lesson, CourseError> {
        Lesson::parse(&self.to_string())
    }

    /// Whether the editor wrote `text` for this lesson. Older releases left out the version.
    pub fn is_written_as(&self, text: &str) -> bool {
        let written = self.to_string();
        let version = format!(" behavior {}\n", self.simulation_version);
        text == written || text == written.replacen(&version, "\n", 1)
    }

    /// Whether both lessons have the same cluster, commands, claims, and highlights, and so produce
    /// the same run with the same mistakes. Their wording may differ.
    pub fn has_same_run_as(&self, other: &Self) -> bool {
        let claims = |step: &WalkthroughStep| {
            let choices = step.question.iter().flat_map(|question| &question.choices);
            choices.map(|choice| choice.claim.clone()).collect::<Vec<_>>()
        };
        let runs_alike = |(one, other): (&WalkthroughStep, &WalkthroughStep)| {
            one.commands == other.commands && one.show == other.show && claims(one) == claims(other)
        };
        self.cluster_config == other.cluster_config
            && self.simulation_version == other.simulation_version
            && self.setup == other.setup
            && self.steps.len() == other.steps.len()
            && self.steps.iter().zip(&other.steps).all(runs_alike)
    }
}

impl WalkthroughStep {
    /// Turns the step into a question with two blank choices. The caption would give the answer
    /// away, so it becomes the explanation.
    pub fn add_question(&mut self) {
        let choices = [true, false].map(WalkthroughChoice::blank).into();
        let explanation = std::mem::replace(&mut self.caption, "What happens next?".to_string());
        self.question = Some(WalkthroughQuestion { choices, explanation });
    }

    /// Whether the step is a question whose right answer comes from the run instead of being
    /// marked.
    pub fn is_decided_by_run(&self) -> bool {
        let mut choices = self.question.iter().flat_map(|question| &question.choices);
        choices.any(|choice| choice.claim.fixed_truth().is_none())
    }

    /// Whether the step is a question with a choice whose label hasn't been typed yet.
    pub fn has_blank_answer(&self) -> bool {
        let mut choices = self.question.iter().flat_map(|question| &question.choices);
        choices.any(|choice| choice.label.trim().is_empty())
    }

    /// Undoes [`Self::add_question`]. The explanation becomes the caption again, unless it's empty.
    pub fn remove_question(&mut self) {
        if let Some(question) = self.question.take()
            && !question.explanation.is_empty()
        {
            self.caption = question.explanation;
        }
    }
}

impl WalkthroughQuestion {
    /// Marks the choice at index `right` as right and the others as wrong, whatever the run does.
    pub fn mark_right(&mut self, right: usize) {
        for (index, choice) in self.choices.iter_mut().enumerate() {
            choice.claim = Claim::fixed(index == right);
        }
    }

    pub fn add_choice(&mut self) {
        self.choices.push(WalkthroughChoice::blank(false));
    }
}

/// Returns the commands and plain comments of a lesson's setup, followed by those of each step.
fn script_lines(text: &str, lines: &LessonLines) -> Vec<Vec<String>> {
    let mut parts = vec![Vec::new(); 1 + lines.steps.len()];
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        let step_number = lines.step_number_at(number);

        // The comments above the first command may be private, so they aren't part of the setup.
        let is_in_setup = lines.setup.first().is_some_and(|first| *first <= number);
        // The `cluster` line belongs to the header, even if it's below the first caption.
        let is_header = number == lines.cluster || (step_number == 0 && !is_in_setup);
        if !is_header && !line.is_empty() && parse_directive(line) == Ok(None) {
            parts[step_number].push(line.to_string());
        }
    }
    parts
}

/// Fits `text` into one directive by joining its lines and truncating it. Returns `None` if it's
/// blank.
fn single_line(text: &str) -> Option<String> {
    tidy(text, MAX_TEXT_CHARS)
}

/// Like [`single_line`], but uses a placeholder for blank text so that the file still parses.
fn required_line(text: &str) -> String {
    single_line(text).unwrap_or_else(|| BLANK.to_string())
}

/// Writes `text` as a directive called `name`, unless the text is blank.
fn write_directive(f: &mut fmt::Formatter<'_>, name: &str, text: &str) -> fmt::Result {
    match single_line(text) {
        Some(line) => writeln!(f, "#{name} {line}"),
        None => Ok(()),
    }
}

/// Writes a caption on as many lines as it needs, which the parser joins again.
fn write_caption(f: &mut fmt::Formatter<'_>, caption: &str) -> fmt::Result {
    let mut line = String::new();
    for word in caption.split_whitespace() {
        if line.chars().count() + word.chars().count() > MAX_TEXT_CHARS {
            write_directive(f, ":", &line)?;
            line.clear();
        }
        line.extend([word, " "]);
    }
    writeln!(f, "#: {}", required_line(&line))
}

impl fmt::Display for Walkthrough {
    /// Writes the lesson's file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            id,
            title,
            takeaways,
            setup,
            steps,
            about,
            chapter,
            cluster_config,
            simulation_version,
        } = self;
        let summary = single_line(about).map(|about| format!(" {about}")).unwrap_or_default();
        writeln!(f, "# {}\n#{summary}\n#id {id}\n#chapter {chapter}", required_line(title))?;
        let ClusterConfig { nodes, seed } = cluster_config;
        writeln!(f, "cluster {nodes} seed {seed} behavior {simulation_version}")?;
        for command in setup {
            writeln!(f, "{command}")?;
        }

        for step in steps {
            write!(f, "\n{step}")?;
        }
        for takeaway in takeaways.lines() {
            write_directive(f, "after", takeaway)?;
        }
        Ok(())
    }
}

impl fmt::Display for WalkthroughStep {
    /// Writes the step's directives and commands, as they appear in a lesson file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(WalkthroughQuestion { choices, explanation }) = &self.question {
            writeln!(f, "#predict {}", required_line(&self.caption))?;
            for WalkthroughChoice { label, claim, feedback } in choices {
                // Two colons after a space would end the label, so use a look-alike character.
                let label = required_line(label).replace(" ::", " ∷");
                writeln!(f, "#choice {label} :: {claim}")?;
                write_directive(f, "feedback", feedback)?;
            }
            write_directive(f, "because", explanation)?;
        } else {
            write_caption(f, &self.caption)?;
        }
        if let Some(show) = &self.show {
            writeln!(f, "#show {show}")?;
        }
        for note in self.notes.lines() {
            write_directive(f, "note", note)?;
        }
        for command in &self.commands {
            writeln!(f, "{command}")?;
        }

        // Without a command in between, the next caption would be parsed as part of this one.
        let has_command = self.commands.iter().any(|line| matches!(parse_line(line), Ok(Some(_))));
        if !has_command {
            writeln!(f, "wait 0s")?;
        }
        Ok(())
    }
}
