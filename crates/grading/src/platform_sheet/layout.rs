//! Where a sheet has its students and its grades, whichever platform it comes from.

use unicode_normalization::UnicodeNormalization;

use super::numbers::is_number;
use super::rows::Row;
use super::{Platform, SheetError};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) platform: Platform,
    pub(super) students: Vec<SheetStudent>,
    pub(super) grade_columns: Vec<GradeColumn>,
    /// The indexes of the rows that describe the columns, starting with the header.
    pub(super) heading_rows: Vec<usize>,
    /// The columns that every upload includes, regardless of which one gets the grades.
    pub(super) kept_columns: Vec<usize>,
    /// The columns that students may have written to. The platform doesn't import their contents.
    pub(super) untrusted_columns: Vec<usize>,
    /// The problems with the sheet that Kvorum can't repair.
    pub(super) warnings: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SheetStudent {
    /// The index of the student's row, where the header has index 0.
    pub(super) row: usize,
    /// The number of that row in the teacher's file.
    pub(super) row_number: usize,
    /// The ID that the platform also uses in the names of downloaded files.
    pub(super) id: String,
    /// The name, which is empty in an anonymous worksheet.
    pub(super) name: String,
    /// The cells that may contain an email address, another ID, or a group's name.
    pub(super) details: Vec<String>,
    /// Whether Moodle ignores any change to the grade.
    pub(super) is_locked: bool,
    /// Whether Moodle ignores the grade because some of several markers haven't given a mark.
    pub(super) awaits_markers: bool,
    /// Whether Moodle has an earlier grade or earlier feedback.
    pub(super) was_graded: bool,
}

impl SheetStudent {
    /// Creates a student with only the row filled in. This rejects a row with missing or extra
    /// cells, where a grade could land in the wrong column.
    pub(super) fn in_row(rows: &[Row], index: usize) -> Result<Self, SheetError> {
        let row = &rows[index];
        if row.cells.len() != rows[0].cells.len() {
            return Err(SheetError::UnevenRow(row.number));
        }
        Ok(Self { row: index, row_number: row.number, ..Self::default() })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct GradeColumn {
    pub(super) index: usize,
    pub(super) header: String,
    /// The highest possible grade, as the sheet writes it.
    pub(super) maximum: String,
}

impl GradeColumn {
    /// Returns the header without Canvas's assignment ID, so "Week 3 (77)" becomes "Week 3".
    pub(super) fn title(&self) -> &str {
        match self.header.strip_suffix(')').and_then(|rest| rest.rsplit_once(" (")) {
            Some((title, id)) if is_number(id) => title,
            _ => &self.header,
        }
    }
}

/// Respells the headings in `known` exactly as given there, because importers are case-sensitive.
pub(super) fn restore_headings(header: &mut Row, known: &[&str]) {
    for cell in &mut header.cells {
        let heading = cell.trim();

        // NFKC turns full-width brackets and letters into ASCII.
        let plain: String = heading.replace(char::is_whitespace, " ").nfkc().collect();
        let known_heading = known.iter().find(|known| known.eq_ignore_ascii_case(&plain));
        *cell = known_heading.copied().unwrap_or(heading).to_string();
    }
}
