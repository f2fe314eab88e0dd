//! Keeps everything that belongs to one student in a [`Record`].
//!
//! Several students may share a browser, and one student may use several browsers. So nothing
//! that can affect a grade is stored anywhere else: changing students swaps the whole record
//! (`store.rs`), and the progress file is the record's text. That text only adds fields to the
//! progress file of version 0.8.0, so older files are valid records without a name.

mod migration;
mod practice;
mod programs;
mod runs;
pub(crate) mod sign_in;
pub(crate) mod store;
#[cfg(test)]
mod tests;

use kvorum_determinism::sorted::SortedMap;
use kvorum_practice::{ProblemId, ProblemSet, Response};
use serde::{Deserialize, Serialize};

use crate::challenge::grading::SolutionPoint;
use crate::course_file::lesson::Slug;
use crate::exercises::{Exercise, ExerciseProgram};
use crate::homework::names::same_name_in_order;
use crate::homework::practice::AssignedSet;
use crate::homework::solutions::Solutions;
use crate::homework::{MAX_FIELD_CHARS, SubmittedWork};
use crate::lesson::quiz::QuizResults;
use crate::progress::Progress;
use practice::{PracticeResponses, PracticeResults};
use programs::SavedProgram;

/// The version of the format. Any other version is rejected.
const VERSION: u32 = 1;

/// One student's work. The field names are part of the format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Empty until the student enters a name.
    #[serde(default, skip_serializing_if = "is_default")]
    name: String,
    /// The names that the student has corrected, which their older progress files still have.
    #[serde(default, skip_serializing_if = "is_default")]
    former_names: Vec<String>,
    /// Whether this is only what a corrected name left behind, which nobody has used since.
    #[serde(default, skip_serializing_if = "is_default")]
    is_copy: bool,
    #[serde(flatten)]
    pub progress: Progress,
    /// The number of hints that the student has ever taken in each challenge and exercise.
    #[serde(default, skip_serializing_if = "is_default")]
    hints: SortedMap<Slug, usize>,
    #[serde(default, skip_serializing_if = "is_default")]
    quizzes: SortedMap<Slug, QuizResults>,
    #[serde(default, skip_serializing_if = "is_default")]
    solutions: Solutions,
    #[serde(default, skip_serializing_if = "is_default")]
    programs: SortedMap<Slug, SavedProgram>,
    #[serde(default, skip_serializing_if = "is_default")]
    responses: PracticeResponses,
    #[serde(default, skip_serializing_if = "is_default")]
    practice: PracticeResults,
    /// The lineages of the saved runs and drafts that the student made for a task.
    #[serde(default, skip_serializing_if = "is_default")]
    runs: Vec<String>,
}

fn add_missing(list: &mut Vec<String>, items: &[String]) {
    for item in items {
        if !list.contains(item) {
            list.push(item.clone());
        }
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A record together with the version of its format.
#[derive(Serialize)]
struct RecordFile<'a> {
    kvorum_progress: u32,
    #[serde(flatten)]
    record: &'a Record,
}

#[derive(Deserialize)]
struct RecordVersion {
    kvorum_progress: u32,
}

/// The help that a student has had with a task, over all their visits to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Help {
    pub hints: usize,
    pub has_watched: bool,
}

/// Something that a student did in a lesson, a challenge, an exercise, or a practice set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordUpdate {
    /// Started a lesson from its first step, which clears the answers to its questions.
    RestartedLesson(Slug),
    ReachedStep {
        lesson: Slug,
        step: usize,
        is_finished: bool,
    },
    AnsweredQuiz(Slug, QuizResults),
    SpentSeconds(Slug, u32),
    TookHelp(Slug, Help),
    SolvedChallenge(Box<SubmittedWork>, SolutionPoint),
    EditedProgram(&'static Exercise, String),
    /// Changed which versions of their program are set aside.
    KeptVersions(&'static Exercise, Vec<String>),
    PassedExercise(ExerciseProgram),
    SubmittedProgram(ExerciseProgram),
    /// Used the saved run or draft with this lineage for a challenge or an exercise.
    WorkedOnRun(String),
    /// Checked the first answer to a practice problem.
    Practiced {
        problem: ProblemId,
        is_correct: bool,
    },
    /// Started the attempt with this number at an assigned set.
    StartedAttempt(AssignedSet, u32),
    /// Answered the problem at this position in their variant of an assigned set.
    Responded {
        variant: ProblemSet,
        position: usize,
        response: Response,
    },
}

impl Record {
    /// The student's name, or an empty string if they haven't entered one.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the record holds anything other than names.
    pub fn has_work(&self) -> bool {
        let name = self.name.clone();
        let former_names = self.former_names.clone();
        *self != Self { name, former_names, is_copy: self.is_copy, ..Self::default() }
    }

    /// Whether this is a copy that `owner` left behind when they corrected their name.
    fn is_copy_of(&self, owner: &Self) -> bool {
        self.is_copy && owner.was_called(&self.name)
    }

    fn was_called(&self, name: &str) -> bool {
        self.former_names.iter().any(|former| same_name_in_order(former, name))
    }

    fn add_former_name(&mut self, name: &str) {
        if !name.is_empty() && !same_name_in_order(name, &self.name) && !self.was_called(name) {
            self.former_names.push(name.to_string());
        }
    }

    fn remove_former_name(&mut self, name: &str) {
        self.former_names.retain(|former| !same_name_in_order(former, name));
    }

    fn rename(&mut self, name: String) {
        self.remove_former_name(&name);
        let old_name = std::mem::replace(&mut self.name, name);
        self.add_former_name(&old_name);
    }

    /// Records what the student did.
    pub fn apply(&mut self, update: RecordUpdate) {
        match update {
            RecordUpdate::RestartedLesson(lesson) => {
                self.quizzes.remove(&lesson);
            }
            RecordUpdate::ReachedStep { lesson, step, is_finished } => {
                self.progress.at_step(&lesson, step, is_finished);
            }
            RecordUpdate::AnsweredQuiz(lesson, results) => self.add_quiz_results(&lesson, &results),
            RecordUpdate::SpentSeconds(task, seconds) => self.progress.work(&task, seconds),
            RecordUpdate::TookHelp(task, help) => self.add_help(&task, help),
            RecordUpdate::SolvedChallenge(answer, solved) => self.add_solution(*answer, solved),
            RecordUpdate::EditedProgram(exercise, text) => self.save_program(exercise, &text),
            RecordUpdate::KeptVersions(exercise, list) => self.set_other_versions(exercise, &list),
            RecordUpdate::PassedExercise(program) => self.pass_exercise(&program),
            RecordUpdate::SubmittedProgram(program) => self.submit_program(&program),
            RecordUpdate::WorkedOnRun(lineage) => self.add_run(&lineage),
            RecordUpdate::Practiced { problem, is_correct } => {
                self.practice.0.record(problem, is_correct);
            }
            RecordUpdate::StartedAttempt(set, number) => {
                self.start_attempt(set, number);
            }
            RecordUpdate::Responded { variant, position, response } => {
                self.responses.record(variant, position, response);
            }
        }
    }

    pub fn help(&self, task: &Slug) -> Help {
        Help {
            hints: self.hints.get(task).copied().unwrap_or_default(),
            has_watched: self.progress.watched.contains(task),
        }
    }

    /// Raises the help that's recorded for a task to at least `help`.
    pub fn add_help(&mut self, task: &Slug, help: Help) {
        if help.hints > self.help(task).hints {
            self.hints.insert(task.clone(), help.hints);
        }
        if help.has_watched {
            self.progress.watch(task);
        }
    }

    pub fn quiz_results(&self, lesson: &Slug) -> Option<&QuizResults> {
        self.quizzes.get(lesson)
    }

    fn add_quiz_results(&mut self, lesson: &Slug, results: &QuizResults) {
        if !is_default(results) {
            self.quizzes.or_default(lesson.clone()).merge(results);
        }
    }

    fn add_solution(&mut self, answer: SubmittedWork, solved: SolutionPoint) {
        let answer = self.with_effort(answer);
        self.progress.solved(&answer.challenge, solved, help_count(&answer));
        self.solutions.add(&answer, solved);
    }

    /// Adds the student's minutes to a submission for a challenge or an exercise, along with any
    /// help that they had on an earlier visit or in another tab.
    #[must_use]
    pub fn with_effort(&self, answer: SubmittedWork) -> SubmittedWork {
        let help = self.help(&answer.challenge);
        SubmittedWork {
            hints: answer.hints.max(help.hints),
            watched: answer.watched || help.has_watched,
            minutes: Some(self.progress.minutes(&answer.challenge)),
            ..answer
        }
    }

    fn has_submission(&self, task: &Slug) -> bool {
        self.solutions.has(task)
    }

    /// What will be handed in for a challenge or an exercise, without the student's name.
    pub fn submission(&self, task: &Slug) -> Option<SubmittedWork> {
        self.solutions.latest(task)?.answer()
    }

    /// The latest submission for each task, most recent first and without the student's name. For a
    /// practice set, it only identifies the set, whose responses are in [`Self::attempts`].
    pub fn answers(&self) -> Vec<SubmittedWork> {
        self.solutions.answers()
    }

    /// Adds the work in `other`, keeping the better result for each task. Where programs differ,
    /// the one in `other` goes in the editor and this record's becomes another version.
    pub fn merge(&mut self, other: &Self) {
        self.progress.merge(&other.progress);
        for (task, hints) in &other.hints {
            self.add_help(task, Help { hints: *hints, has_watched: false });
        }
        for (lesson, results) in &other.quizzes {
            self.add_quiz_results(lesson, results);
        }

        for (exercise, program) in &other.programs {
            self.programs.or_default(exercise.clone()).merge(program);
        }
        let mut solutions = self.solutions.clone();
        solutions.merge(&other.solutions, |program| self.has_passed(program));
        self.solutions = solutions;

        self.responses.merge(&other.responses);
        self.practice.merge(&other.practice);
        add_missing(&mut self.runs, &other.runs);
        add_missing(&mut self.former_names, &other.former_names);
    }

    /// Merges a record of the same student, who may have had another name in it.
    fn absorb(&mut self, other: &Self) {
        self.merge(other);
        self.add_former_name(&other.name);
        self.remove_former_name(&self.name.clone());
    }

    /// Serializes the record for the browser's storage or a file.
    pub fn to_text(&self) -> String {
        let file = RecordFile { kvorum_progress: VERSION, record: self };
        serde_json::to_string(&file).unwrap_or_default()
    }

    /// Parses the output of [`Self::to_text`], unless it's damaged or has another version.
    pub fn parse(text: &str) -> Option<Self> {
        // Reading the text twice takes much less code in the app than a flattened field does.
        let RecordVersion { kvorum_progress } = serde_json::from_str(text).ok()?;
        let record: Self = serde_json::from_str(text).ok()?;

        // A submission with a longer name couldn't be graded.
        let has_valid_name = record.name.chars().count() <= MAX_FIELD_CHARS;
        (kvorum_progress == VERSION && has_valid_name).then_some(record)
    }
}

/// The number of hints in a submission, where watching the solution counts as one more.
fn help_count(answer: &SubmittedWork) -> usize {
    if answer.watched { answer.hints.saturating_add(1) } else { answer.hints }
}
