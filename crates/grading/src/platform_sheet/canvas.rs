//! Reads Canvas's gradebook, and undoes the changes that would confuse Canvas's importer.
//!
//! The columns are the name, the ID, optional school IDs, the section, any custom columns, the
//! assignments, and the totals. The rules follow Canvas's `lib/gradebook_importer.rb`.

use super::layout::{GradeColumn, Layout, SheetStudent, restore_headings};
use super::numbers::{is_number, without_zero_fraction};
use super::rows::Row;
use super::{Platform, SheetError};

/// The importer rejects a file that has any other column before the section.
const STUDENT_HEADINGS: [&str; 9] = [
    "Student",
    "LastName",
    "FirstName",
    "ID",
    "SIS User ID",
    "SIS Login ID",
    "Integration ID",
    "Root Account",
    "Section",
];

/// Canvas ignores or computes the columns whose headers contain one of these.
const TOTALS: [&str; 8] = [
    "current score",
    "current points",
    "current grade",
    "final score",
    "final points",
    "final grade",
    "override score",
    "override grade",
];

/// The label of the row that has each assignment's maximum.
const POINTS_POSSIBLE: &str = "Points Possible";

/// Whether `row` is the header of Canvas's gradebook. This also recognizes a header whose columns
/// were moved, so that it isn't mistaken for Moodle's.
pub(super) fn is_header(row: &Row) -> bool {
    let has = |heading: &str| row.cells.iter().any(|cell| cell.trim() == heading);
    starts_with_student(row) || (has("Student") && has("Section"))
}

fn starts_with_student(header: &Row) -> bool {
    has_split_names(header)
        || (contains_loosely(header.cell(0), "student") && contains_loosely(header.cell(1), "id"))
}

/// Whether Canvas exported first and last names in separate columns.
pub(super) fn has_split_names(header: &Row) -> bool {
    header.cell(0).eq_ignore_ascii_case("LastName")
        && header.cell(1).eq_ignore_ascii_case("FirstName")
}

/// Finds the students and the assignments, and repairs `rows` so that Canvas can import them.
pub(super) fn read(rows: &mut [Row]) -> Result<Layout, SheetError> {
    if !starts_with_student(&rows[0]) {
        return Err(SheetError::UnknownFormat);
    }

    restore_headings(&mut rows[0], &STUDENT_HEADINGS);
    let header = rows[0].clone();
    let id_column = if has_split_names(&header) { 2 } else { 1 };
    let section_column = (id_column + 1..header.cells.len())
        .find(|column| contains_loosely(header.cell(*column), "section"))
        .ok_or(SheetError::UnknownFormat)?;

    let (students, points_row) = read_body(rows, id_column, section_column)?;

    let grade_columns = (section_column + 1..header.cells.len())
        .map(|index| GradeColumn {
            index,
            header: header.cell(index).to_string(),
            maximum: points_row.map_or("", |row| rows[row].cell(index)).to_string(),
        })
        .filter(is_assignment)
        .collect();
    let school_id_columns = (id_column + 1..section_column)
        .filter(|column| STUDENT_HEADINGS.contains(&header.cell(*column)));

    Ok(Layout {
        platform: Platform::Canvas,
        students,
        grade_columns,
        heading_rows: [0].into_iter().chain(points_row).collect(),
        kept_columns: (0..=id_column).chain(school_id_columns).chain([section_column]).collect(),
        untrusted_columns: (0..=section_column).collect(),
        warnings: Vec::new(),
    })
}

/// Reads the rows below the header. Returns the students, along with the index of the "Points
/// Possible" row if there is one.
fn read_body(
    rows: &mut [Row],
    id_column: usize,
    section_column: usize,
) -> Result<(Vec<SheetStudent>, Option<usize>), SheetError> {
    let mut students = Vec::new();
    let mut points_row = None;

    for index in 1..rows.len() {
        let row = &mut rows[index];
        if contains_loosely(row.cell(0), POINTS_POSSIBLE) {
            // Restore the exact spelling if the label's case or spaces were changed.
            if !row.cell(0).contains(POINTS_POSSIBLE) {
                row.cells[0] = POINTS_POSSIBLE.to_string();
            }
            points_row = Some(index);
        } else if !row.cell(0).is_empty() || !row.cell(id_column).is_empty() {
            students.push(read_student(rows, index, id_column, section_column)?);
        }
    }
    Ok((students, points_row))
}

/// Reads the student in `rows[index]`, and repairs IDs that a spreadsheet wrote as decimals.
fn read_student(
    rows: &mut [Row],
    index: usize,
    id_column: usize,
    section_column: usize,
) -> Result<SheetStudent, SheetError> {
    let student = SheetStudent::in_row(rows, index)?;
    let row = &mut rows[index];
    for cell in &mut row.cells[id_column..section_column] {
        *cell = without_zero_fraction(cell.trim()).to_string();
    }

    // Canvas would read only the first digits of "1.23E+11", which could be another student's ID.
    let id = row.cell(id_column).to_string();
    if id.contains(|letter: char| !letter.is_ascii_digit()) {
        return Err(SheetError::DamagedId { row: row.number, id });
    }

    Ok(SheetStudent {
        id,
        name: row.cells[..id_column].join(", "),
        details: row.cells[id_column + 1..section_column].to_vec(),
        ..student
    })
}

/// Whether a column after the section holds an assignment, rather than a total or custom data.
fn is_assignment(column: &GradeColumn) -> bool {
    let is_total = TOTALS.iter().any(|total| contains_loosely(&column.header, total));
    if is_total || contains_loosely(&column.maximum, "read only") {
        return false;
    }

    // A column that the teacher added for a new assignment has points but no ID yet.
    let has_id = column.title() != column.header;
    has_id || is_number(&column.maximum)
}

/// Searches a cell, ignoring case and the difference between kinds of spaces.
fn contains_loosely(cell: &str, text: &str) -> bool {
    cell.replace(char::is_whitespace, " ").to_ascii_lowercase().contains(&text.to_ascii_lowercase())
}
