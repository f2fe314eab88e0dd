//! Locates the students and the grade columns in a sheet from Canvas or Moodle.
//!
//! The rules follow Canvas's `lib/gradebook_importer.rb`, and Moodle's
//! `mod/assign/gradingtable.php` and `mod/assign/feedback/offline/`.

use std::ops::Range;

use super::{Platform, SheetError};

/// Canvas ignores or computes the columns whose headers contain one of these.
const CANVAS_TOTALS: [&str; 8] = [
    "Current Score",
    "Current Points",
    "Current Grade",
    "Final Score",
    "Final Points",
    "Final Grade",
    "Override Score",
    "Override Grade",
];

/// Moodle's worksheet has at least an identifier and a status before the grade.
const MIN_MOODLE_GRADE_INDEX: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) platform: Platform,
    pub(super) students: Vec<SheetStudent>,
    pub(super) grade_columns: Vec<GradeColumn>,
    /// The columns that students can write to. The platform doesn't import their contents.
    pub(super) untrusted_columns: Range<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SheetStudent {
    /// The index of the student's row, where the header is row 0.
    pub(super) row: usize,
    /// The ID that the platform also uses in the names of downloaded files.
    pub(super) id: String,
    /// The name, which is empty in an anonymous worksheet.
    pub(super) name: String,
    /// The cells that may contain an email address, another ID, or a group's name.
    pub(super) details: Vec<String>,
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

impl Layout {
    pub(super) fn detect(rows: &[Vec<String>]) -> Result<Self, SheetError> {
        let header = rows.first().ok_or(SheetError::UnknownFormat)?;
        let layout = if cell(header, 0).contains("Student") && cell(header, 1).contains("ID") {
            canvas(rows, 1)?
        } else if has_split_names(header) {
            canvas(rows, 2)?
        } else {
            moodle(rows)?
        };

        if layout.grade_columns.is_empty() {
            return Err(SheetError::NoGradeColumn(layout.platform));
        }
        Ok(layout)
    }
}

/// Whether Canvas exported first and last names in separate columns.
pub(super) fn has_split_names(header: &[String]) -> bool {
    cell(header, 0) == "LastName" && cell(header, 1) == "FirstName"
}

/// Canvas's columns are the name, the ID, optional school IDs, the section, and the assignments.
fn canvas(rows: &[Vec<String>], id_column: usize) -> Result<Layout, SheetError> {
    let header = &rows[0];
    let section_column = (id_column + 1..header.len())
        .find(|column| header[*column].contains("Section"))
        .ok_or(SheetError::UnknownFormat)?;

    let mut students = Vec::new();
    let mut maximums: &[String] = &[];
    for (index, row) in rows.iter().enumerate().skip(1) {
        if cell(row, 0).contains("Points Possible") {
            maximums = row;
        } else if !cell(row, 0).is_empty() || !cell(row, id_column).is_empty() {
            check_width(rows, index)?;
            students.push(SheetStudent {
                row: index,
                id: cell(row, id_column).to_string(),
                name: row[..id_column].join(", "),
                details: row[id_column + 1..section_column].to_vec(),
            });
        }
    }

    let grade_columns = (section_column + 1..header.len())
        .map(|index| GradeColumn {
            index,
            header: cell(header, index).to_string(),
            maximum: cell(maximums, index).to_string(),
        })
        .filter(is_canvas_assignment)
        .collect();
    Ok(Layout {
        platform: Platform::Canvas,
        students,
        grade_columns,
        untrusted_columns: 0..id_column,
    })
}

fn is_canvas_assignment(column: &GradeColumn) -> bool {
    let is_total = CANVAS_TOTALS.iter().any(|total| column.header.contains(total));
    if is_total || column.maximum.contains("read only") {
        return false;
    }

    // A column that the teacher added for a new assignment has points but no ID yet.
    let has_id = column.title() != column.header;
    has_id || is_number(&column.maximum)
}

/// Moodle translates its headers, so we recognize the worksheet by the contents of its columns.
fn moodle(rows: &[Vec<String>]) -> Result<Layout, SheetError> {
    let mut students = Vec::new();
    for (index, row) in rows.iter().enumerate().skip(1) {
        if row.iter().all(|cell| cell.trim().is_empty()) {
            continue;
        }
        let id = participant_number(cell(row, 0)).ok_or(SheetError::UnknownFormat)?.to_string();
        check_width(rows, index)?;
        students.push(SheetStudent { row: index, id, name: String::new(), details: Vec::new() });
    }

    let grade_columns = moodle_grade_columns(rows, &students);
    if let Some(grade) = grade_columns.last()
        && grade.index > MIN_MOODLE_GRADE_INDEX
    {
        for student in &mut students {
            let row = &rows[student.row];
            student.name = cell(row, 1).to_string();
            student.details = row[2..grade.index].to_vec();
        }
    }

    // The last column holds the teacher's feedback, which Moodle imports along with the grade.
    let untrusted_columns = 0..rows[0].len() - 1;
    Ok(Layout { platform: Platform::Moodle, students, grade_columns, untrusted_columns })
}

/// The grade is followed by the maximum grade, which is the same in every row, and then by text.
fn moodle_grade_columns(rows: &[Vec<String>], students: &[SheetStudent]) -> Vec<GradeColumn> {
    let Some(first_student) = students.first() else { return Vec::new() };

    let mut columns = Vec::new();
    for (index, header) in rows[0].iter().enumerate().skip(MIN_MOODLE_GRADE_INDEX) {
        let maximum = cell(&rows[first_student.row], index + 1);
        let fits = |student: &SheetStudent| {
            let row = &rows[student.row];
            let grade = cell(row, index);
            (matches!(grade, "" | "-") || is_number(grade))
                && cell(row, index + 1) == maximum
                && !is_number(cell(row, index + 2))
        };

        if is_number(maximum) && students.iter().all(fits) {
            let header = header.trim().to_string();
            columns.push(GradeColumn { index, header, maximum: maximum.to_string() });
        }
    }
    columns
}

/// Extracts the number from an identifier such as "Participant 101" or "Teilnehmer/in101".
fn participant_number(identifier: &str) -> Option<&str> {
    let word = identifier.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let number = &identifier[word.len()..];
    if word.is_empty() || number.is_empty() { None } else { Some(number) }
}

/// In a row with missing or extra cells, a grade could end up under the wrong assignment.
fn check_width(rows: &[Vec<String>], index: usize) -> Result<(), SheetError> {
    if rows[index].len() != rows[0].len() {
        return Err(SheetError::UnevenRow(index + 1));
    }
    Ok(())
}

fn cell(row: &[String], index: usize) -> &str {
    row.get(index).map_or("", |cell| cell.trim())
}

pub(super) fn is_number(text: &str) -> bool {
    text.starts_with(|letter: char| letter.is_ascii_digit())
        && text.chars().all(|letter| matches!(letter, '0'..='9' | '.' | ','))
}
