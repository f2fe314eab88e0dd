//! A submission after it has been graded.

use kvorum_course::{AssignedSet, BadHomework, Score};
use kvorum_determinism::digest::Digest;
use kvorum_playground::Bookmark;

use crate::submissions::NoAnswer;
use crate::submissions::account::Account;
use crate::submissions::practice::{Authorship, PracticeResult};
use crate::submissions::score::{ExactPoints, PointValues, Points};
use crate::submissions::sender::Sender;

/// One student's submission for one task, along with its result.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GradedSubmission {
    /// Where the submission was found, such as `class.csv:4` or `link 2`.
    pub source: String,
    /// The name from a platform or a table, if there is one. Otherwise, it's the name that the
    /// student typed or the text beside the link.
    pub name: String,
    /// The task's ID, which is empty if the submission couldn't be read.
    pub task: String,
    pub result: TaskResult,
    /// The source of the submission that this one seems to be copied from.
    pub same_as: Option<String>,
    /// The number of actions in the challenge's own solution.
    pub par: Option<usize>,

    // The student's browser reports these three, so we can't verify them.
    pub hints: Option<usize>,
    pub minutes: Option<u32>,
    pub watched: bool,

    /// The other cells in the submission's row, if it came from a table.
    pub(crate) cells: Vec<String>,
    /// The label under which a table or a platform lists the student.
    pub(crate) listed_name: String,
    pub(crate) account: Option<Account>,
    /// Who handed in the file or row, if neither a platform nor a table gives their name.
    pub(crate) sender: Option<Sender>,
    /// Whether the student typed a name into the link.
    pub(crate) is_signed: bool,
    /// The name with its parts in the order of a table's columns. Browsers have stored fingerprints
    /// that were made from it.
    pub(crate) unsorted_name: String,
    /// Whether the submission's row in Moodle's grading worksheet marks it as late.
    pub(crate) has_late_status: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum TaskResult {
    Challenge(ChallengeResult),
    Exercise(ExerciseResult),
    Practice(PracticeResult),
    Ungraded(Ungraded),
}

impl Default for TaskResult {
    fn default() -> Self {
        Self::Ungraded(Ungraded::Blank)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ChallengeResult {
    pub actions: usize,
    /// The simulated time that it took to solve the challenge.
    pub seconds: Option<f64>,
    pub failure: Option<Failure>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ExerciseResult {
    pub number: usize,
    pub trials_passed: u64,
    pub lines_changed: usize,
    pub failure: Option<Failure>,
}

/// Explains why a submission was graded but didn't pass.
#[derive(Clone, Debug, PartialEq)]
pub struct Failure {
    pub reason: String,
    /// A program's mistake without node names or line numbers, which differ between students.
    pub mistake: Option<String>,
    /// The run in which a program made its mistake.
    pub trial: Option<Box<Bookmark>>,
}

impl Failure {
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), mistake: None, trial: None }
    }
}

/// Explains why a submission has no grade.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Ungraded {
    /// The student's row in a table contains no link.
    #[error("{}", NoAnswer::Missing)]
    Blank,
    /// The student handed in other tasks, but not this one.
    #[error("it was not handed in")]
    NotHandedIn,
    /// The student's row contains the URL of an uploaded file.
    #[error("this is a link to an uploaded file; download the file and grade that instead")]
    Upload,
    #[error("{0}")]
    Unreadable(String),
    /// The submission contains its own challenge, which a student could have made easier.
    #[error(
        "this challenge came with the submission, so it counts only if it's in your assignment"
    )]
    NotSupplied,
    /// The run or program is readable but can't count, for example because it wasn't assigned.
    #[error("{0}")]
    Rejected(String),
    /// The practice set can't be scored, so the teacher should look at it.
    #[error("{0}")]
    Flagged(String),
}

impl From<BadHomework> for Ungraded {
    fn from(error: BadHomework) -> Self {
        match error {
            BadHomework::Damaged => Self::Unreadable(error.to_string()),
            _ => Self::Rejected(error.to_string()),
        }
    }
}

impl GradedSubmission {
    pub fn passed(&self) -> bool {
        self.is_graded() && self.failure().is_none()
    }

    /// Whether the submission has a result that counts, even if it didn't pass.
    pub fn is_graded(&self) -> bool {
        !matches!(self.result, TaskResult::Ungraded(_)) && !self.is_flagged()
    }

    pub(crate) fn is_blank(&self) -> bool {
        matches!(self.result, TaskResult::Ungraded(Ungraded::Blank))
    }

    pub fn is_unreadable(&self) -> bool {
        matches!(self.result, TaskResult::Ungraded(Ungraded::Unreadable(_)))
    }

    pub(crate) fn is_unsupplied(&self) -> bool {
        matches!(self.result, TaskResult::Ungraded(Ungraded::NotSupplied))
    }

    /// Returns the student's name, which can differ from the one in this link. It may be empty.
    pub(crate) fn student_name(&self) -> &str {
        match &self.sender {
            Some(Sender::Named(name)) => name,
            Some(Sender::Unnamed { .. }) => "",
            None => &self.name,
        }
    }

    pub fn is_late(&self) -> bool {
        self.has_late_status || self.account.as_ref().is_some_and(|account| account.is_late)
    }

    /// Whether this is a practice set that earns no points and that the teacher should look at.
    pub fn is_flagged(&self) -> bool {
        self.can_be_accepted() || matches!(self.result, TaskResult::Ungraded(Ungraded::Flagged(_)))
    }

    /// Whether the submission has a score that is being withheld because of the name in it.
    pub fn can_be_accepted(&self) -> bool {
        matches!(self.authorship(), Some(Authorship::Flagged(_)))
    }

    pub fn is_accepted(&self) -> bool {
        matches!(self.authorship(), Some(Authorship::Accepted))
    }

    /// Gives a flagged practice set its score. Other submissions aren't affected.
    pub fn accept(&mut self) {
        if self.can_be_accepted()
            && let TaskResult::Practice(practice) = &mut self.result
        {
            practice.authorship = Authorship::Accepted;
        }
    }

    /// Identifies one student's attempt at a task without spelling out their name or their answers.
    /// It stays the same if the teacher downloads the submissions from their platform again.
    pub fn fingerprint(&self) -> String {
        // Without an account, only the file or the row can tell namesakes apart.
        let origin = self.account.as_ref().map_or(&self.source, |account| &account.id);
        let seed = self.practice().map_or(0, |practice| practice.seed);

        let text = format!("{origin}\n{}\n{}\n{seed}", self.unsorted_name, self.task);
        Digest::of(text.as_bytes()).to_string()
    }

    fn authorship(&self) -> Option<&Authorship> {
        Some(&self.practice()?.authorship)
    }

    /// Explains why the submission didn't pass. The text is empty if it did.
    pub fn reason(&self) -> String {
        if let TaskResult::Ungraded(ungraded) = &self.result {
            return ungraded.to_string();
        }

        if let Some(practice) = self.practice()
            && let Authorship::Flagged(flag) = &practice.authorship
        {
            return flag.describe(&practice.typed_name, Some(practice.score));
        }

        self.failure().map(|failure| failure.reason.clone()).unwrap_or_default()
    }

    pub(crate) fn failure(&self) -> Option<&Failure> {
        match &self.result {
            TaskResult::Challenge(challenge) => challenge.failure.as_ref(),
            TaskResult::Exercise(exercise) => exercise.failure.as_ref(),
            TaskResult::Practice(practice) => practice.failure.as_ref(),
            TaskResult::Ungraded(_) => None,
        }
    }

    /// Returns the run in which the student's program failed.
    pub fn failed_trial(&self) -> Option<&Bookmark> {
        self.failure()?.trial.as_deref()
    }

    /// Returns the number of actions that the student took in a challenge.
    pub fn actions(&self) -> Option<usize> {
        match &self.result {
            TaskResult::Challenge(challenge) => Some(challenge.actions),
            _ => None,
        }
    }

    /// Returns the result of a practice set, even if the set is flagged.
    pub fn practice(&self) -> Option<&PracticeResult> {
        match &self.result {
            TaskResult::Practice(practice) => Some(practice),
            _ => None,
        }
    }

    /// Returns the score of a practice set, unless the set is flagged.
    pub fn score(&self) -> Option<Score> {
        if self.is_flagged() {
            return None;
        }
        Some(self.practice()?.score)
    }

    /// Returns the points that this submission earns. Only practice sets get partial credit.
    pub fn points(&self, values: &PointValues) -> Points {
        self.exact_points(values).rounded()
    }

    pub(crate) fn exact_points(&self, values: &PointValues) -> ExactPoints {
        let full_credit = values.of(&self.task);
        match self.score() {
            Some(score) => ExactPoints::earned_by(score, full_credit),
            None if self.passed() => full_credit.into(),
            None => ExactPoints::default(),
        }
    }

    /// Describes a suspected copy, as in "the same run as ada.txt".
    pub fn likeness(&self) -> Option<String> {
        let original = self.same_as.as_ref()?;
        let work = if is_practice_set(&self.task) {
            "variant"
        } else if matches!(self.result, TaskResult::Exercise(_)) {
            "program"
        } else {
            "run"
        };
        Some(format!("the same {work} as {original}"))
    }
}

pub(crate) fn is_practice_set(task_id: &str) -> bool {
    matches!(AssignedSet::parse(task_id), Some(Ok(_)))
}
