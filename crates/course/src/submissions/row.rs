//! The grade of one answer, as a row of the report.

use kvorum_playground::Bookmark;
use serde::Serialize;

use crate::challenge::Challenge;
use crate::challenge::grading::{Grade, SolutionPoint};
use crate::homework::BadHomework;
use crate::homework::practice::AssignedSet;
use crate::submissions::NoAnswer;
use crate::submissions::report::UPLOAD;

/// The `mistake` of a practice submission that the teacher should look at.
const FLAGGED: &str = "flagged";

/// An answer and how it was graded.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct GradeRow {
    /// The file and its line, or the number of the argument.
    pub from: String,
    /// The name that a platform or a table gives; or else the name in the link, or the text beside
    /// it.
    pub name: String,
    pub challenge: String,
    pub passed: bool,
    /// Why it did not pass.
    pub why: String,
    pub actions: Option<usize>,
    pub par: Option<usize>,
    pub hints: Option<usize>,
    /// Cluster time from the start to the solution.
    pub seconds: Option<f64>,
    /// Another student's answer with the same run or program, if neither skill nor chance explains
    /// that.
    pub same_as: String,
    /// Whether the student saw the solution first; self-reported.
    pub watched: bool,
    /// How long the student worked; self-reported.
    pub minutes: Option<u32>,
    /// For an exercise: its number, the number of trials passed, and the number of lines changed.
    /// For a practice set, `storms` is the number of correct answers and the other two are `None`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<usize>,
    /// Why the program did not pass, in words that are equal for equal mistakes.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mistake: String,
    /// The trial that shows the mistake.
    #[serde(skip)]
    pub storm: Option<Bookmark>,
    /// The other cells of its row in a table.
    #[serde(skip)]
    pub cells: Vec<String>,
    /// The student's name according to a table or a learning platform.
    #[serde(skip)]
    pub listed: String,
}

impl GradeRow {
    /// `the same run as ada.txt`, if there is such an answer.
    pub fn likeness(&self) -> Option<String> {
        let what = match AssignedSet::parse(&self.challenge) {
            Some(Ok(_)) => "variant",
            _ if self.stage.is_some() => "program",
            _ => "run",
        };
        (!self.same_as.is_empty()).then(|| format!("the same {what} as {}", self.same_as))
    }

    /// Whether its answer could be replayed.
    pub fn is_graded(&self) -> bool {
        self.actions.is_some() || self.storms.is_some()
    }

    /// Whether something was handed in from which no answer can be read, such as a link that was
    /// cut. The address of an uploaded file has a warning of its own.
    pub fn is_unreadable(&self) -> bool {
        let is_damaged = self.why == BadHomework::Damaged.to_string();
        is_damaged || (self.challenge.is_empty() && !self.is_blank() && self.why != UPLOAD)
    }

    /// Whether nothing was handed in. The released type has no field for that, so only this file
    /// compares `why` with its fixed values.
    pub(crate) fn is_blank(&self) -> bool {
        self.why == NoAnswer::Missing.to_string()
    }

    /// Whether this is a practice submission that could be read but wasn't credited.
    pub(crate) fn is_flagged(&self) -> bool {
        self.stage.is_none() && self.mistake == FLAGGED
    }

    pub(super) fn flag(&mut self, why: String) {
        (self.why, self.mistake) = (why, FLAGGED.to_string());
    }

    pub(super) fn take(&mut self, grade: &Grade, challenge: &Challenge) {
        match grade.solved {
            Some(SolutionPoint { actions, time, .. }) => {
                self.passed = true;
                self.actions = Some(actions);
                self.seconds = Some(time.as_millis() as f64 / 1_000.0);
            }
            None => {
                self.actions = Some(grade.actions);
                let missed = challenge.missed_goals(grade);
                self.why = if missed.is_empty() {
                    "the run exceeds the challenge's limits".to_string()
                } else {
                    format!("not reached: {}", missed.join("; "))
                };
            }
        }
    }
}
