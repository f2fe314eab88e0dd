//! The teacher's choices in the open gradebook, which stay in effect when more submissions are
//! added.

use std::rc::Rc;

use kvorum_course::{CsvStyle, GradeSheet, PointValues, Points, Submissions};
use kvorum_render::format::sentences::sentence;

use super::decisions::{Decisions, PointTexts};

#[derive(Clone, Default)]
pub(super) struct Choices {
    /// A copy of the stored decisions, which keeps the gradebook working if the storage is full.
    pub(super) decisions: Decisions,
    /// The points that were typed into this gradebook. They're kept apart from the stored ones
    /// because they still apply if the teacher adds the assignment afterward.
    pub(super) typed_points: PointTexts,
    /// The course platform's sheet, or the reason that it couldn't be opened.
    pub(super) sheet: Option<Result<Rc<OpenedSheet>, String>>,
    /// The sheet's column for the grades, if the teacher has picked one.
    pub(super) column: Option<String>,
}

pub(super) struct OpenedSheet {
    pub(super) file_name: String,
    pub(super) sheet: GradeSheet,
}

impl Choices {
    /// The assignment's saved points, overridden by any that were typed into this gradebook.
    pub(super) fn point_fields(&self, assignment_key: &str) -> PointFields {
        let mut texts = self.decisions.points(assignment_key);
        texts.extend(self.typed_points.clone());
        PointFields(texts)
    }

    /// Exported tables use the submissions' delimiter and the teacher's choice of decimal mark.
    pub(super) fn csv_style(&self, collected: &Submissions) -> CsvStyle {
        CsvStyle { delimiter: collected.delimiter, decimal_comma: self.decisions.decimal_comma }
    }
}

/// The contents of the fields under *Points for each task*.
#[derive(Clone)]
pub(super) struct PointFields(PointTexts);

impl PointFields {
    pub(super) fn text(&self, task_id: &str) -> String {
        self.0.get(task_id).cloned().unwrap_or_else(|| Points::ONE.to_string())
    }

    /// Parses the fields. A task whose field doesn't hold a valid number keeps its default value.
    pub(super) fn values(&self) -> PointValues {
        let mut values = PointValues::default();
        for (task_id, text) in &self.0 {
            if let Ok(points) = text.parse() {
                values.set(task_id, points);
            }
        }
        values
    }

    /// What's wrong with the text in this task's field, if anything.
    pub(super) fn error(&self, task_id: &str) -> Option<String> {
        let error = self.0.get(task_id)?.parse::<Points>().err()?;
        Some(sentence(&error.to_string()))
    }
}
