//! `kvorum grade --sheet`: fills in a grade sheet from Canvas or Moodle.

use std::path::Path;

use anyhow::{Result, anyhow, bail};
use kvorum_course::{GradeSheet, Gradebook};
use kvorum_determinism::text::counts::counted;

use super::warn;
use crate::files;

/// A sheet and the column that will receive the grades.
pub(super) struct TargetSheet {
    sheet: GradeSheet,
    column: String,
}

impl TargetSheet {
    pub(super) fn open(file: &Path, column: Option<&str>, assignment_title: &str) -> Result<Self> {
        let sheet = files::parse(file, GradeSheet::parse)?;
        let Some(column) = column.or_else(|| sheet.default_column(assignment_title)) else {
            let advice = column_advice(&sheet);
            bail!("It isn't clear which column is for this assignment. {advice}");
        };

        Ok(Self { column: column.to_string(), sheet })
    }

    /// Returns the text of the completed sheet, and reports on it to standard error.
    pub(super) fn fill(&self, gradebook: &Gradebook) -> Result<String> {
        let completed = self
            .sheet
            .fill(gradebook, &self.column)
            .map_err(|error| anyhow!("{error} {}", column_advice(&self.sheet)))?;

        for warning in &completed.warnings {
            warn(warning);
        }
        let grades = counted(completed.changed_grades as u64, "grade", "grades");
        warn(&format!("Entered {grades} under “{}”.", self.column));
        Ok(completed.text)
    }
}

fn column_advice(sheet: &GradeSheet) -> String {
    format!("Choose one of these with --column:\n  {}", sheet.grade_column_headers().join("\n  "))
}
