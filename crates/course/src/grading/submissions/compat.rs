//! The library's released grading API, which reports each grade as a [`GradeRow`].
//!
//! A row can't gain fields, so Kvorum grades into [`GradedSubmission`] and converts here. The
//! conversion goes both ways because several functions accept rows from the library's users.

use std::rc::Rc;

use kvorum_playground::Bookmark;
use serde::Serialize;

use crate::course_file::challenge::Challenge;
use crate::csv_table::CsvStyle;
use crate::exercises::{ExerciseProgram, Verdict};
use crate::grading::submissions::account::Account;
use crate::grading::submissions::export::write_csv;
use crate::grading::submissions::graded::{
    ChallengeResult, ExerciseResult, Failure, GradedSubmission, TaskResult, Ungraded,
};
use crate::grading::submissions::grader::SubmissionGrader;
use crate::grading::submissions::pending::PendingGrade;
use crate::grading::submissions::practice::{Authorship, PracticeResult};
use crate::grading::submissions::score::{PointValues, Score};
use crate::grading::submissions::{Submission, Submissions};
use crate::homework::practice::AssignedSet;
use crate::homework::{Assignment, BadHomework};

/// The `mistake` of a practice submission that the teacher should look at.
const FLAGGED: &str = "flagged";

/// A flat version of [`GradedSubmission`], with the same fields for every kind of task.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct GradeRow {
    /// Where the submission was found, such as `class.csv:4` or `link 2`.
    pub from: String,
    /// The name from a platform or a table, or else the name in the link or the text beside it.
    pub name: String,
    /// The task's ID, even if the task is an exercise or a practice set.
    pub challenge: String,
    pub passed: bool,
    /// Why the submission didn't pass.
    pub why: String,
    pub actions: Option<usize>,
    pub par: Option<usize>,
    pub hints: Option<usize>,
    /// The simulated time that it took to solve the challenge.
    pub seconds: Option<f64>,
    /// The source of the work that this seems to be copied from. It's empty if there's no match, or
    /// if skill or chance could explain the match.
    pub same_as: String,
    /// Whether the student saw the solution first, as reported by their browser.
    pub watched: bool,
    /// How long the student worked, as reported by their browser.
    pub minutes: Option<u32>,
    /// For an exercise: its number, the number of trials passed, and the number of lines changed.
    /// For a practice set, `storms` is the number of correct answers and the other two are `None`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<usize>,
    /// Why the program didn't pass, worded identically for all students who made the same mistake.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mistake: String,
    /// The trial that shows the mistake.
    #[serde(skip)]
    pub storm: Option<Bookmark>,
    /// The other cells in the submission's row, if it came from a table.
    #[serde(skip)]
    pub cells: Vec<String>,
    /// The student's name according to a table or a learning platform.
    #[serde(skip)]
    pub listed: String,
}

impl GradeRow {
    /// Describes a suspected copy, as in "the same run as ada.txt".
    pub fn likeness(&self) -> Option<String> {
        self.to_graded().likeness()
    }

    /// Whether the submission could be graded, even if it didn't pass.
    pub fn is_graded(&self) -> bool {
        self.actions.is_some() || self.storms.is_some()
    }

    /// Whether the student handed in something that can't be read, such as a truncated link.
    pub fn is_unreadable(&self) -> bool {
        matches!(self.ungraded_reason(), Ungraded::Unreadable(_))
    }

    /// Converts everything except a practice set's score and flag, which have no fields of their
    /// own.
    pub(super) fn without_practice_fields(graded: &GradedSubmission) -> Self {
        let mistake = graded.failure().and_then(|failure| failure.mistake.clone());
        let mut row = Self {
            from: graded.source.clone(),
            name: graded.name.clone(),
            challenge: graded.task.clone(),
            passed: graded.passed(),
            why: graded.reason(),
            par: graded.par,
            hints: graded.hints,
            same_as: graded.same_as.clone().unwrap_or_default(),
            watched: graded.watched,
            minutes: graded.minutes,
            mistake: mistake.unwrap_or_default(),
            storm: graded.failed_trial().cloned(),
            cells: graded.cells.clone(),
            listed: graded.listed_name.clone(),
            ..Self::default()
        };

        match &graded.result {
            TaskResult::Challenge(challenge) => {
                row.actions = Some(challenge.actions);
                row.seconds = challenge.seconds;
            }
            TaskResult::Exercise(exercise) => {
                row.stage = Some(exercise.number);
                row.storms = Some(exercise.trials_passed);
                row.lines = Some(exercise.lines_changed);
            }
            TaskResult::Practice(_) | TaskResult::Ungraded(_) => {}
        }
        row
    }

    /// Returns `storms`, unless that field holds a practice score.
    pub(super) fn trials_passed(&self) -> Option<u64> {
        if self.score().is_some() { None } else { self.storms }
    }

    pub(crate) fn to_graded(&self) -> GradedSubmission {
        GradedSubmission {
            source: self.from.clone(),
            name: self.name.clone(),
            task: self.challenge.clone(),
            result: self.result(),
            same_as: non_empty(&self.same_as),
            par: self.par,
            hints: self.hints,
            minutes: self.minutes,
            watched: self.watched,
            cells: self.cells.clone(),
            listed_name: self.listed.clone(),
            account: self.account(),
            has_late_status: false,
        }
    }

    fn account(&self) -> Option<Account> {
        let account = Account::from_path(&self.from, !self.cells.is_empty())?;

        // One file name may not reveal anonymous marking, but the name that the grader chose does.
        let anonymous = account.clone().into_anonymous();
        Some(if anonymous.name == self.name { anonymous } else { account })
    }

    fn result(&self) -> TaskResult {
        if !self.passed && !self.is_graded() {
            return TaskResult::Ungraded(self.ungraded_reason());
        }

        if let Some(score) = self.score() {
            // A row doesn't record the individual answers or the variant.
            return TaskResult::Practice(PracticeResult {
                score,
                answers: Vec::new(),
                failure: self.failure(),
                seed: 0,
                typed_name: self.name.clone(),
                authorship: Authorship::Plausible,
            });
        }

        match self.storms {
            Some(trials_passed) => TaskResult::Exercise(ExerciseResult {
                number: self.stage.unwrap_or_default(),
                trials_passed,
                lines_changed: self.lines.unwrap_or_default(),
                failure: self.failure(),
            }),
            None => TaskResult::Challenge(ChallengeResult {
                actions: self.actions.unwrap_or_default(),
                seconds: self.seconds,
                failure: self.failure(),
            }),
        }
    }

    /// Returns the score if this row is for a practice set, which stores it in `storms`.
    fn score(&self) -> Option<Score> {
        let set = AssignedSet::parse(&self.challenge)?.ok()?;
        let correct = u32::try_from(self.storms?).ok()?;
        Some(Score { correct, problems: set.problems().count() })
    }

    fn failure(&self) -> Option<Failure> {
        if self.passed {
            return None;
        }
        Some(Failure {
            reason: self.why.clone(),
            mistake: non_empty(&self.mistake),
            trial: self.storm.clone().map(Box::new),
        })
    }

    /// A row stores the reason only as text, so this looks for the value that produces that text.
    fn ungraded_reason(&self) -> Ungraded {
        let fixed =
            [Ungraded::Blank, Ungraded::NotHandedIn, Ungraded::Upload, BadHomework::Damaged.into()];
        if let Some(reason) = fixed.into_iter().find(|reason| reason.to_string() == self.why) {
            return reason;
        }

        if self.challenge.is_empty() {
            Ungraded::Unreadable(self.why.clone())
        } else if self.mistake == FLAGGED {
            Ungraded::Flagged(self.why.clone())
        } else {
            Ungraded::Rejected(self.why.clone())
        }
    }
}

impl From<&GradedSubmission> for GradeRow {
    fn from(graded: &GradedSubmission) -> Self {
        let mut row = Self::without_practice_fields(graded);
        if let Some(score) = graded.score() {
            row.storms = Some(score.correct.into());
        }
        if graded.is_flagged() {
            row.mistake = FLAGGED.to_string();
        }
        row
    }
}

fn non_empty(text: &str) -> Option<String> {
    if text.is_empty() { None } else { Some(text.to_string()) }
}

pub(crate) fn graded_from_rows(rows: &[GradeRow]) -> Vec<GradedSubmission> {
    rows.iter().map(GradeRow::to_graded).collect()
}

/// Writes the grades as CSV with a byte order mark. The columns of the class's tables come first.
pub fn grades_as_csv(rows: &[GradeRow], of: &Submissions) -> String {
    let style = CsvStyle { delimiter: of.delimiter, decimal_comma: false };
    write_csv(&graded_from_rows(rows), rows, &of.columns, &PointValues::default(), style)
}

/// The library's released wrapper around [`SubmissionGrader`]. It grades a class in the same way,
/// but its results are [`GradeRow`]s instead of [`GradedSubmission`]s.
#[derive(Clone, Debug, Default)]
pub struct ClassGrader(SubmissionGrader);

impl ClassGrader {
    /// Accepts submissions for any task, including the teacher's `own` challenges.
    pub fn new(own: Vec<Rc<Challenge>>) -> Self {
        Self(SubmissionGrader::new(own))
    }

    /// Accepts only submissions for the assignment's tasks.
    pub fn of(assignment: &Assignment) -> Result<Self, BadHomework> {
        SubmissionGrader::of(assignment).map(Self)
    }

    /// Works out who handed in each submission. Call this before grading any of them.
    pub fn identify(&mut self, class: &Submissions) {
        self.0.identify(class);
    }

    /// Lists the distinct programs that still need to be tested. A program can be slow on purpose,
    /// so run them with a time limit and pass the results to [`Self::learn`].
    pub fn trials(&self, answers: &[Submission]) -> Vec<ExerciseProgram> {
        self.0.trials(answers)
    }

    /// Stores the verdict for one of the programs from [`Self::trials`].
    pub fn learn(&mut self, trial: &ExerciseProgram, verdict: Verdict) {
        self.0.learn(trial, verdict);
    }

    /// Starts grading a submission.
    pub fn begin(&mut self, submission: &Submission) -> AnswerGrading {
        AnswerGrading(self.0.begin(submission))
    }

    /// Returns a row for each assigned task that a student in `rows` hasn't handed in.
    pub fn missing(&self, rows: &[GradeRow]) -> Vec<GradeRow> {
        self.0.missing(&graded_from_rows(rows)).iter().map(GradeRow::from).collect()
    }
}

/// The library's released wrapper around [`PendingGrade`]. It grades the one submission that was
/// passed to [`ClassGrader::begin`], and produces a [`GradeRow`] instead of a [`GradedSubmission`].
#[derive(Debug)]
pub struct AnswerGrading(PendingGrade);

impl AnswerGrading {
    /// Replays up to `work` more events, and returns the row once it's known.
    pub fn go_on(&mut self, work: u32) -> Option<GradeRow> {
        self.0.advance(work).as_ref().map(GradeRow::from)
    }

    /// Grades the rest of the submission.
    pub fn finish(self) -> GradeRow {
        GradeRow::from(&self.0.finish())
    }
}
