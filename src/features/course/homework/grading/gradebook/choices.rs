//! The teacher's choices in the open gradebook, which stay in effect when more submissions are
//! added.

use std::rc::Rc;

use kvorum_grading::{FillOptions, GradeSheet, PointValues, Points, Submissions};
use kvorum_playground::formats::csv_table::CsvStyle;
use kvorum_render::format::sentences::sentence;

use super::decisions::Decisions;
use super::saved_points::{GradebookKey, PointTexts};

#[derive(Clone, Default)]
pub(super) struct Choices {
    /// A copy of the stored decisions, which keeps the gradebook working if the storage is full.
    pub(super) decisions: Decisions,
    /// The points that were typed most recently, which may be invalid, and the gradebook that
    /// they're for.
    typed_points: Option<(GradebookKey, PointTexts)>,
    /// The course platform's sheet, or the reason that it couldn't be opened.
    pub(super) sheet: Option<Result<Rc<OpenedSheet>, String>>,
    /// The sheet's column for the grades, if the teacher has picked one.
    pub(super) column: Option<String>,
    pub(super) fill_options: FillOptions,
}

pub(super) struct OpenedSheet {
    pub(super) file_name: String,
    pub(super) sheet: GradeSheet,
}

impl Choices {
    pub(super) fn new(decisions: Decisions) -> Self {
        Self { decisions, ..Self::default() }
    }

    /// The gradebook's saved points, overridden by any that were just typed.
    pub(super) fn point_fields(&self, key: &GradebookKey) -> PointFields {
        let mut texts = self.decisions.points.get(key);
        texts.extend(self.typed_points(key));
        PointFields(texts)
    }

    /// Returns what was typed into this gradebook, but not what was typed for another assignment.
    pub(super) fn typed_points(&self, key: &GradebookKey) -> PointTexts {
        match &self.typed_points {
            Some((typed_for, texts)) if key.continues(typed_for) => texts.clone(),
            _ => PointTexts::new(),
        }
    }

    pub(super) fn type_points(&mut self, key: &GradebookKey, task_id: &str, text: String) {
        let mut texts = self.typed_points(key);
        texts.insert(task_id.to_string(), text);
        self.set_typed_points(key, texts);
    }

    /// Call this when the key changes. Points that were typed without an assignment go to the first
    /// one that's added, and to no other.
    pub(super) fn switch_to(&mut self, key: &GradebookKey) {
        self.set_typed_points(key, self.typed_points(key));
    }

    fn set_typed_points(&mut self, key: &GradebookKey, texts: PointTexts) {
        self.decisions.points.save(key, &texts);
        self.typed_points = Some((key.clone(), texts));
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
