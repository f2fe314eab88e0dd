//! Fills in the grades in Canvas's gradebook or Moodle's grading worksheet, so that the teacher can
//! upload the sheet again.
//!
//! `canvas.rs` and `moodle.rs` find the students and the grade columns, `matching.rs` finds each
//! submitter's rows, `scaling.rs` turns points into grades, and `grades.rs` decides where to enter
//! them.
//!
//! An upload must change nothing but those grades, so it has only the rows with a new grade, and
//! only the columns that identify them. Canvas applies every cell that it receives, so an old export
//! would restore old grades, and its empty cells would erase new ones. Moodle exports feedback
//! without its formatting, and would import that over the original.

mod canvas;
mod grades;
mod layout;
mod matching;
mod moodle;
mod numbers;
mod rows;
mod scaling;

use std::fmt;

use self::grades::NewGrades;
use self::layout::{GradeColumn, Layout, SheetStudent};
use self::numbers::{decimal_separator, is_ambiguous, is_number, parse_points};
use self::rows::Row;
use self::scaling::Scale;
pub use self::scaling::{Scaling, ScalingQuestion};
use kvorum_playground::formats::csv_table::escape_formula;

use crate::gradebook::Gradebook;
use crate::submissions::identity::lowercase_words;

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
    NoAssignment,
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
    /// Moodle rejects a worksheet without the date of each grade.
    NoGradingDate,
    /// The maximum is written like "1,000", which could be one or a thousand.
    AmbiguousMaximum(String),
    /// The teacher has to say whether to scale the points.
    UnclearScaling(ScalingQuestion),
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
            Self::NoAssignment => f.write_str(
                "Kvorum needs your assignment to fill in a sheet, because only that says which \
                 tasks were due.",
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
            Self::NoGradingDate => f.write_str(
                "This worksheet has no column for the date of each grade, which Moodle needs. Try \
                 downloading the worksheet again.",
            ),
            Self::AmbiguousMaximum(maximum) => write!(
                f,
                "The maximum grade “{maximum}” could have decimals or thousands. Write it without \
                 the separator."
            ),
            Self::UnclearScaling(question) => question.fmt(f),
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

/// The teacher's choices for [`GradeSheet::fill`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FillOptions {
    /// Without a choice, the points are scaled unless there's a [`ScalingQuestion`].
    pub scaling: Option<Scaling>,
    /// Whether to replace the grades in the sheet that differ from Kvorum's.
    pub replaces_grades: bool,
    /// The answer to [`FilledSheet::zero_question`]. Until there is one, the zeros stay.
    pub replaces_zeros: Option<bool>,
}

/// A [`GradeSheet`] with the grades entered, ready to upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilledSheet {
    pub text: String,
    /// The number of grades that uploading the sheet will add or change.
    pub changed_grades: usize,
    /// The number of grades in the sheet that differ from Kvorum's and could be replaced, whether or
    /// not they were.
    pub differing_grades: usize,
    /// Names the students whose 0 may be Canvas's automatic grade for missing work, if there are
    /// any. The teacher has to decide about them, because the sheet doesn't say who gave a grade.
    pub zero_question: Option<String>,
    /// Says how many grades were entered, and how they were scaled.
    pub summary: String,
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
        match (self.platform(), &self.layout.grade_columns[..]) {
            // A worksheet belongs to one assignment, but doesn't give its title.
            (Platform::Moodle, [column]) => Some(&column.header),
            _ => Some(&self.find_column(assignment_title).ok()?.header),
        }
    }

    /// Returns what the teacher has to decide before `column` can be filled in, if anything.
    pub fn scaling_question(&self, gradebook: &Gradebook, column: &str) -> Option<ScalingQuestion> {
        let column = self.find_column(column).ok()?;
        ScalingQuestion::new(gradebook, parse_points(&column.maximum))
    }

    /// Returns the file to upload, with each student's grade in `column`.
    pub fn fill(
        &self,
        gradebook: &Gradebook,
        column: &str,
        options: FillOptions,
    ) -> Result<FilledSheet, SheetError> {
        if !gradebook.has_assignment {
            return Err(SheetError::NoAssignment);
        }

        let column = self.find_column(column)?;
        if is_ambiguous(&column.maximum) {
            return Err(SheetError::AmbiguousMaximum(column.maximum.clone()));
        }
        let scale = Scale::choose(gradebook, parse_points(&column.maximum), options.scaling)
            .map_err(SheetError::UnclearScaling)?;
        let grades = NewGrades::new(self, column, gradebook, scale, options);

        let mut columns = self.layout.kept_columns.clone();
        columns.push(column.index);
        columns.sort_unstable();
        columns.dedup();

        Ok(FilledSheet {
            text: self.write(&self.rows_to_upload(column, &grades), &columns),
            changed_grades: grades.entered_count(),
            differing_grades: grades.differing_count,
            zero_question: grades.zero_question(),
            summary: grades.summary(),
            warnings: grades.warnings,
        })
    }

    /// Copies the headings and the rows that have a new grade in `column`.
    fn rows_to_upload(&self, column: &GradeColumn, grades: &NewGrades<'_>) -> Vec<Row> {
        let mut rows: Vec<Row> =
            self.layout.heading_rows.iter().map(|index| self.rows[*index].clone()).collect();

        for student in &self.layout.students {
            let Some(grade) = grades.new_cells.get(&student.row) else { continue };
            let mut row = self.escaped_row(student);
            row.cells[column.index].clone_from(grade);
            rows.push(row);
        }
        rows
    }

    /// Finds a column by its full header or, failing that, by its title.
    fn find_column(&self, name: &str) -> Result<&GradeColumn, SheetError> {
        let columns = || self.layout.grade_columns.iter();
        let mut found: Vec<_> = columns().filter(|column| column.header == name).collect();
        let words = lowercase_words(name);
        if found.is_empty() && !words.is_empty() {
            found.extend(columns().filter(|column| lowercase_words(column.title()) == words));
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
