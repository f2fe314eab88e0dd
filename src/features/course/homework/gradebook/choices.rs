//! The teacher's decisions, which stay in effect when more submissions are added.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_course::{CsvStyle, GradeSheet, GradedSubmission, PointValues, Points, Submissions};
use kvorum_render::format::sentences::sentence;

#[derive(Clone, Default)]
pub(super) struct Choices {
    accepted: Vec<SubmissionKey>,
    /// The text in each points field that the teacher has edited, by task ID.
    pub(super) typed_points: BTreeMap<String, String>,
    pub(super) decimal_comma: bool,
    /// The course platform's sheet, or the reason that it couldn't be opened.
    pub(super) sheet: Option<Result<Rc<OpenedSheet>, String>>,
    /// The sheet's column for the grades, if the teacher has picked one.
    pub(super) column: Option<String>,
}

pub(super) struct OpenedSheet {
    pub(super) file_name: String,
    pub(super) sheet: GradeSheet,
}

/// Identifies a submission. Its index wouldn't do, because adding files can reorder the list.
#[derive(Clone, PartialEq)]
pub(super) struct SubmissionKey {
    source: String,
    name: String,
    task: String,
}

impl SubmissionKey {
    pub(super) fn of(graded: &GradedSubmission) -> Self {
        Self { source: graded.source.clone(), name: graded.name.clone(), task: graded.task.clone() }
    }
}

impl Choices {
    pub(super) fn toggle_accepted(&mut self, key: &SubmissionKey) {
        if self.accepted.contains(key) {
            self.accepted.retain(|accepted| accepted != key);
        } else {
            self.accepted.push(key.clone());
        }
    }

    /// Works on a copy of the grades, so that the teacher can undo an acceptance.
    pub(super) fn with_acceptances(&self, graded: &[GradedSubmission]) -> Vec<GradedSubmission> {
        let mut graded = graded.to_vec();
        for submission in &mut graded {
            if submission.can_be_accepted()
                && self.accepted.contains(&SubmissionKey::of(submission))
            {
                submission.accept();
            }
        }
        graded
    }

    /// A task whose field doesn't hold a valid number keeps its default value.
    pub(super) fn point_values(&self) -> PointValues {
        let mut values = PointValues::default();
        for (task, text) in &self.typed_points {
            if let Ok(points) = text.parse() {
                values.set(task, points);
            }
        }
        values
    }

    /// What's wrong with the text in this task's points field.
    pub(super) fn points_error(&self, task: &str) -> Option<String> {
        let error = self.typed_points.get(task)?.parse::<Points>().err()?;
        Some(sentence(&error.to_string()))
    }

    pub(super) fn csv_style(&self, collected: &Submissions) -> CsvStyle {
        CsvStyle { delimiter: collected.delimiter, decimal_comma: self.decimal_comma }
    }
}
