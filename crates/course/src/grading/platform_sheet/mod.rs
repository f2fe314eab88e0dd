//! Fills in the grades in Canvas's gradebook or Moodle's grading worksheet, so that the teacher can
//! upload the sheet again.
//!
//! `canvas.rs` and `moodle.rs` find the students and the grade columns, `matching.rs` finds each
//! submitter's rows, and `grades.rs` decides what to enter in them.
//!
//! An upload must change nothing but those grades. Canvas applies every cell that it receives, so
//! an old export would restore old grades, and its empty cells would erase new ones. Canvas
//! therefore gets only the graded rows of one column. Moodle gets the whole worksheet back, because
//! it skips empty grades and checks each row's date.

mod canvas;
mod grades;
mod layout;
mod matching;
mod moodle;
mod numbers;
mod rows;

use std::fmt;

use self::grades::NewGrades;
use self::layout::{GradeColumn, Layout, SheetStudent};
use self::numbers::{decimal_separator, is_number};
use self::rows::Row;
use crate::csv_table::escape_formula;
use crate::grading::gradebook::Gradebook;
use crate::grading::submissions::identity::lowercase_words;

const BYTE_ORDER_MARK: char = '\u{feff}';

const DELIMITERS: [u8; 4] = *b",;\t|";

/// At most this many rows of titles or notes can come before the header.
const MAX_TITLE_ROWS: usize = 5;

/// A row with fewer filled cells is a title or a note, rather than a header or a student.
const MIN_FILLED_CELLS: usize = 3;

/// Moodle writes this in cells that have no value.
const NO_VALUE: &str = "-";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Platform {
    Canvas,
    Moodle,
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Canvas => "Canvas",
            Self::Moodle => "Moodle",
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SheetError {
    UnknownFormat,
    /// The row with this number is wider or narrower than the header.
    UnevenRow(usize),
    /// The row with this number in Moodle's worksheet isn't a student's.
    StrayRow(usize),
    /// A student's ID in Canvas's gradebook contains something other than digits.
    DamagedId {
        row: usize,
        id: String,
    },
    NoGradeColumn(Platform),
    UnknownColumn(String),
    AmbiguousColumn(String),
}

impl fmt::Display for SheetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownFormat => f.write_str(
                "This isn't a Canvas gradebook or a Moodle grading worksheet. Use the CSV file \
                 that you exported, without moving or renaming its columns.",
            ),
            Self::UnevenRow(row) => write!(
                f,
                "Row {row} doesn't have the same number of cells as the header. Try exporting the \
                 sheet again."
            ),
            Self::StrayRow(row) => write!(
                f,
                "Row {row} doesn't start with an identifier such as “Participant 11”. Delete that \
                 row, or download the worksheet again."
            ),
            Self::DamagedId { row, id } => write!(
                f,
                "Row {row} has the ID “{id}”, but Canvas's IDs contain only digits. A spreadsheet \
                 may have reformatted it, so try exporting the gradebook again."
            ),
            Self::NoGradeColumn(Platform::Canvas) => f.write_str(
                "This gradebook has no assignments. Publish the assignment in Canvas, and then \
                 export the gradebook again.",
            ),
            Self::NoGradeColumn(Platform::Moodle) => f.write_str(
                "This sheet has no column for points. In a Moodle worksheet, each grade must be \
                 empty or a number, and must be followed by the same maximum grade. Scales aren't \
                 supported.",
            ),
            Self::UnknownColumn(name) => write!(f, "The sheet has no grade column named “{name}”."),
            Self::AmbiguousColumn(name) => write!(f, "More than one column is named “{name}”."),
        }
    }
}

impl std::error::Error for SheetError {}

/// A CSV file that the teacher exported from Canvas or Moodle. Unlike a [`Gradebook`], it lists the
/// platform's students and calculates nothing. [`Self::fill`] copies a gradebook's points into it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GradeSheet {
    /// The header and the rows below it.
    rows: Vec<Row>,
    layout: Layout,
    /// The delimiter for the upload.
    delimiter: u8,
    uses_crlf: bool,
}

/// A [`GradeSheet`] with the grades entered, ready to upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilledSheet {
    pub text: String,
    /// The number of grades that uploading the sheet will add or change.
    pub changed_grades: usize,
    /// What the teacher should check before uploading the sheet.
    pub warnings: Vec<String>,
}

impl GradeSheet {
    /// Reads an exported sheet. A spreadsheet may have changed the delimiter or added a title, so
    /// this tries each delimiter with each of the first rows as the header.
    pub fn parse(text: &str) -> Result<Self, SheetError> {
        let text = text.trim_start_matches(BYTE_ORDER_MARK);
        let uses_crlf = text.split('\n').next().is_some_and(|line| line.ends_with('\r'));

        for delimiter in DELIMITERS {
            let rows = rows::read(text, delimiter);
            for (index, header) in rows.iter().enumerate().take(MAX_TITLE_ROWS + 1) {
                if header.filled_cell_count() < MIN_FILLED_CELLS {
                    continue;
                }

                match Self::from_rows(&rows[index..], delimiter, uses_crlf) {
                    Err(SheetError::UnknownFormat) => {}
                    result => return result,
                }
            }
        }
        Err(SheetError::UnknownFormat)
    }

    /// Reads a sheet on the assumption that the first of `rows` is its header.
    fn from_rows(rows: &[Row], delimiter: u8, uses_crlf: bool) -> Result<Self, SheetError> {
        let mut rows = rows::without_blank_columns(rows);
        let layout = if canvas::is_header(&rows[0]) {
            canvas::read(&mut rows)?
        } else {
            moodle::read(&mut rows)?
        };
        if layout.grade_columns.is_empty() {
            return Err(SheetError::NoGradeColumn(layout.platform));
        }

        // Canvas recognizes commas and semicolons, while Moodle expects commas by default.
        let delimiter = match (layout.platform, delimiter) {
            (Platform::Canvas, b';') => b';',
            _ => b',',
        };
        Ok(Self { rows, layout, delimiter, uses_crlf })
    }

    pub fn platform(&self) -> Platform {
        self.layout.platform
    }

    /// Lists the headers of the columns that can take grades.
    pub fn grade_column_headers(&self) -> Vec<&str> {
        self.layout.grade_columns.iter().map(|column| &*column.header).collect()
    }

    /// Returns the column that is clearly meant for this assignment, if there is one.
    pub fn default_column(&self, assignment_title: &str) -> Option<&str> {
        if let Ok(column) = self.find_column(assignment_title) {
            return Some(&column.header);
        }

        // In Canvas, a column with another title and some grades is probably an older assignment.
        let [column] = &self.layout.grade_columns[..] else { return None };
        if self.platform() == Platform::Canvas && self.grades_in(column).any(is_number) {
            return None;
        }
        Some(&column.header)
    }

    /// Returns the file to upload, with each student's points in `column`.
    pub fn fill(&self, gradebook: &Gradebook, column: &str) -> Result<FilledSheet, SheetError> {
        let column = self.find_column(column)?;
        let grades = NewGrades::new(self, column, gradebook);

        let mut columns = self.layout.kept_columns.clone();
        if !columns.contains(&column.index) {
            columns.push(column.index);
        }

        let rows = self.rows_to_upload(column, &grades);
        let text = self.write(&rows, &columns);
        Ok(FilledSheet { text, changed_grades: grades.new_cells.len(), warnings: grades.warnings })
    }

    /// Copies the headings and the students' rows, with the new grades entered in `column`.
    fn rows_to_upload(&self, column: &GradeColumn, grades: &NewGrades<'_>) -> Vec<Row> {
        let mut rows: Vec<Row> =
            self.layout.heading_rows.iter().map(|index| self.rows[*index].clone()).collect();

        for student in &self.layout.students {
            // Canvas applies every cell, so an ungraded row could overwrite a newer grade.
            if self.platform() == Platform::Canvas && !grades.is_graded(student) {
                continue;
            }

            let mut row = self.escaped_row(student);
            if let Some(grade) = grades.new_cells.get(&student.row) {
                row.cells[column.index].clone_from(grade);
            }
            rows.push(row);
        }
        rows
    }

    /// Finds a column by its full header or, failing that, by its title.
    fn find_column(&self, name: &str) -> Result<&GradeColumn, SheetError> {
        let columns = || self.layout.grade_columns.iter();
        let mut found: Vec<_> = columns().filter(|column| column.header == name).collect();
        if found.is_empty() {
            found.extend(
                columns().filter(|column| lowercase_words(column.title()) == lowercase_words(name)),
            );
        }

        match found[..] {
            [column] => Ok(column),
            [] => Err(SheetError::UnknownColumn(name.to_string())),
            _ => Err(SheetError::AmbiguousColumn(name.to_string())),
        }
    }

    fn grades_in(&self, column: &GradeColumn) -> impl Iterator<Item = &str> {
        self.layout.students.iter().map(|student| self.rows[student.row].cell(column.index))
    }

    /// Whether to write grades with a decimal comma. We follow the numbers in the sheet, because
    /// Moodle accepts a comma only in languages that use one.
    fn uses_decimal_comma(&self) -> bool {
        for column in &self.layout.grade_columns {
            let cells = [&*column.maximum].into_iter().chain(self.grades_in(column));
            if let Some(separator) =
                cells.filter(|cell| is_number(cell)).find_map(decimal_separator)
            {
                return separator == ',';
            }
        }

        // Spreadsheets that use semicolons usually expect commas, and Canvas imports either style.
        self.delimiter == b';'
    }

    /// Copies a student's row, making sure that a spreadsheet won't run their text as a formula.
    fn escaped_row(&self, student: &SheetStudent) -> Row {
        let mut row = self.rows[student.row].clone();
        for &column in &self.layout.untrusted_columns {
            if row.cell(column) != NO_VALUE {
                row.cells[column] = escape_formula(&row.cells[column]);
            }
        }
        row
    }

    /// Writes the given columns as CSV, with the same line endings as the teacher's file.
    fn write(&self, rows: &[Row], columns: &[usize]) -> String {
        let mut text = rows::write(rows, columns, self.delimiter, self.uses_crlf);

        // Excel needs the mark to recognize UTF-8, but it would hide Canvas's `LastName` header
        // from the importer.
        if !text.is_ascii() && !canvas::has_split_names(&self.rows[0]) {
            text.insert(0, BYTE_ORDER_MARK);
        }
        text
    }
}
