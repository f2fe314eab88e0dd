//! A *talk* is a teacher's own lesson. It is stored and shared as the text of a lesson, and
//! [`Talk`] is that text taken apart for an editor. `recorder.rs` makes steps from a run,
//! `storage.rs` has the talks of a browser, and `link.rs` puts one into a link.

pub(crate) mod link;
pub(crate) mod recorder;
pub(crate) mod storage;

use std::fmt;

use kvorum_playground::tidy;
use kvorum_script::{Claim, parse_statement};
use kvorum_sim::cluster::ClusterConfig;

use crate::course_file::directives::MAX_TEXT_CHARS;
use crate::course_file::lesson::{Choice, Lesson, Slug};
use crate::course_file::{CourseError, lines_of_steps, sources_of_steps};

/// The placeholder for a required text that is still empty.
const BLANK: &str = "…";

/// A lesson that is being edited. Its texts are as they were typed; `Display` writes the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Talk {
    pub id: Slug,
    pub title: String,
    /// The takeaways, one in each line.
    pub after: String,
    pub steps: Vec<TalkStep>,
    about: String,
    chapter: String,
    cluster_config: ClusterConfig,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TalkStep {
    /// The sentence, or the question.
    pub caption: String,
    /// The teacher's notes, one in each line.
    pub notes: String,
    pub question: Option<TalkQuestion>,
    /// The text of its `#show` directive, which stays with the step when the caption is edited.
    pub show: Option<String>,
    /// Its lines of the script language.
    pub commands: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TalkQuestion {
    pub choices: Vec<TalkChoice>,
    pub because: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TalkChoice {
    pub label: String,
    pub claim: Claim,
    /// The explanation for a student who picks this choice and is wrong. It may be empty.
    pub feedback: String,
}

impl TalkChoice {
    fn blank(is_right: bool) -> Self {
        Self { label: String::new(), claim: Claim::fixed(is_right), feedback: String::new() }
    }

    fn of((Choice { label, claim }, feedback): (Choice, Option<String>)) -> Self {
        let label = if label == BLANK { String::new() } else { label };
        Self { label, claim, feedback: feedback.unwrap_or_default() }
    }
}

impl Talk {
    /// A talk without steps.
    pub fn new(id: Slug, cluster_config: ClusterConfig) -> Self {
        Self {
            id,
            title: "My talk".to_string(),
            after: String::new(),
            steps: Vec::new(),
            about: String::new(),
            chapter: "talks".to_string(),
            cluster_config,
        }
    }

    /// Reads a lesson's file.
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        let Lesson { heading, cluster_config, steps } = Lesson::parse(text)?;
        let sources = lines_of_steps(text)?.into_iter().zip(sources_of_steps(text)?);
        let steps = steps.into_iter().zip(sources).map(|(step, (lines, source))| TalkStep {
            caption: step.sentence,
            notes: step.notes.join("\n"),
            question: step.choices.map(|choices| TalkQuestion {
                choices: choices.into_iter().zip(source.feedback).map(TalkChoice::of).collect(),
                because: step.because.unwrap_or_default(),
            }),
            show: source.show.map(|show| show.text),
            commands: lines.into_iter().map(String::from).collect(),
        });
        Ok(Self {
            id: heading.id,
            title: heading.title,
            after: heading.after.join("\n"),
            steps: steps.collect(),
            about: heading.about,
            chapter: heading.chapter.to_string(),
            cluster_config,
        })
    }

    /// The same talk under another id, with a title that tells the two apart.
    pub fn copy(&self, id: Slug) -> Self {
        Self { id, title: format!("{} (my copy)", self.title), ..self.clone() }
    }

    /// The talk for an audience.
    pub fn without_notes(mut self) -> Self {
        for step in &mut self.steps {
            step.notes.clear();
        }
        self
    }

    /// Fails if the talk has no step, or is too long.
    pub fn to_lesson(&self) -> Result<Lesson, CourseError> {
        Lesson::parse(&self.to_string())
    }

    /// Whether two talks can differ only in their texts.
    pub fn plays_like(&self, other: &Self) -> bool {
        let claims = |step: &TalkStep| {
            let choices = step.question.iter().flat_map(|question| &question.choices);
            choices.map(|choice| choice.claim.clone()).collect::<Vec<_>>()
        };
        let is_alike = |(one, other): (&TalkStep, &TalkStep)| {
            one.commands == other.commands && claims(one) == claims(other)
        };
        (self.cluster_config, self.steps.len()) == (other.cluster_config, other.steps.len())
            && self.steps.iter().zip(&other.steps).all(is_alike)
    }
}

impl TalkStep {
    /// Asks a question before the step plays. Its caption would give the answer away, so it becomes
    /// the explanation.
    pub fn ask(&mut self) {
        let choices = [true, false].map(TalkChoice::blank).into();
        let because = std::mem::replace(&mut self.caption, "What happens next?".to_string());
        self.question = Some(TalkQuestion { choices, because });
    }

    /// Whether it has a question whose right answer is not marked, but follows from the run.
    pub fn lets_the_run_decide(&self) -> bool {
        let mut choices = self.question.iter().flat_map(|question| &question.choices);
        choices.any(|choice| choice.claim.fixed_truth().is_none())
    }

    /// Whether it has a question with an answer that has not been typed yet.
    pub fn has_blank_answer(&self) -> bool {
        let mut choices = self.question.iter().flat_map(|question| &question.choices);
        choices.any(|choice| choice.label.trim().is_empty())
    }

    /// Undoes [`Self::ask`].
    pub fn drop_question(&mut self) {
        if let Some(question) = self.question.take().filter(|question| !question.because.is_empty())
        {
            self.caption = question.because;
        }
    }
}

impl TalkQuestion {
    /// Marks one choice as right, in place of what the run decides.
    pub fn mark_right(&mut self, right: usize) {
        for (place, choice) in self.choices.iter_mut().enumerate() {
            choice.claim = Claim::fixed(place == right);
        }
    }

    pub fn add_choice(&mut self) {
        self.choices.push(TalkChoice::blank(false));
    }
}

/// A text as one line of a lesson.
fn line(text: &str) -> Option<String> {
    tidy(text, MAX_TEXT_CHARS)
}

fn required(text: &str) -> String {
    line(text).unwrap_or_else(|| BLANK.to_string())
}

/// Writes one directive for each line of a text.
fn write_each(f: &mut fmt::Formatter<'_>, name: &str, text: &str) -> fmt::Result {
    text.lines().filter_map(line).try_for_each(|line| writeln!(f, "#{name} {line}"))
}

impl fmt::Display for Talk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, title, after, steps, about, chapter, cluster_config } = self;
        let about = line(about).map(|about| format!(" {about}")).unwrap_or_default();
        writeln!(f, "# {}\n#{about}\n#id {id}\n#chapter {chapter}", required(title))?;
        writeln!(f, "cluster {} seed {}", cluster_config.nodes, cluster_config.seed)?;
        steps.iter().try_for_each(|step| write!(f, "\n{step}"))?;
        write_each(f, "after", after)
    }
}

impl fmt::Display for TalkStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = if self.question.is_some() { "predict" } else { ":" };
        writeln!(f, "#{name} {}", required(&self.caption))?;
        if let Some(TalkQuestion { choices, because }) = &self.question {
            for TalkChoice { label, claim, feedback } in choices {
                // Two colons after a space would end the label.
                writeln!(f, "#choice {} :: {claim}", required(label).replace(" ::", " ∷"))?;
                line(feedback).iter().try_for_each(|text| writeln!(f, "#feedback {text}"))?;
            }
            line(because).iter().try_for_each(|because| writeln!(f, "#because {because}"))?;
        }
        self.show.iter().try_for_each(|show| writeln!(f, "#show {show}"))?;
        write_each(f, "note", &self.notes)?;
        self.commands.iter().try_for_each(|command| writeln!(f, "{command}"))?;
        // Without a command, the next caption would continue this one.
        if self.commands.iter().any(|command| matches!(parse_statement(command), Ok(Some(_)))) {
            Ok(())
        } else {
            writeln!(f, "wait 0s")
        }
    }
}
