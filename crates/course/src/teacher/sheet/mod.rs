//! Fills in the grades in Canvas's gradebook or Moodle's grading worksheet, so that the teacher can
//! upload the sheet again.

mod layout;
mod matching;

use std::collections::BTreeMap;
use std::fmt;

use csv::{ReaderBuilder, Terminator, WriterBuilder};
use kvorum_sim::counts::counted;

use self::layout::{GradeColumn, Layout, has_split_names, is_number};
use self::matching::{RowFinder, RowMatch};
use crate::spreadsheet::{CsvStyle, escape_formula};
use crate::submissions::identity::words;
use crate::submissions::score::Points;
use crate::submissions::table;
use crate::teacher::gradebook::{Gradebook, StudentRecord};

const BYTE_ORDER_MARK: char = '\u{feff}';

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
    /// The row with this number is wider or narrower than the header, which is row 1.
    UnevenRow(usize),
    NoGradeColumn(Platform),
    UnknownColumn(String),
    AmbiguousColumn(String),
}

impl fmt::Display for SheetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownFormat => f.write_str(
                "This isn't a Canvas gradebook or a Moodle grading worksheet. Use the CSV file \
                 that you exported, without adding rows or moving or renaming columns.",
            ),
            Self::UnevenRow(row) => write!(
                f,
                "Row {row} doesn't have the same number of cells as the header. Try exporting the \
                 sheet again."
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

/// A CSV file that the teacher exported from Canvas or Moodle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GradeSheet {
    rows: Vec<Vec<String>>,
    layout: Layout,
    delimiter: u8,
    uses_crlf: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilledSheet {
    pub text: String,
    /// The number of students who received a grade.
    pub filled: usize,
    /// What the teacher should check before uploading the sheet.
    pub warnings: Vec<String>,
}

impl GradeSheet {
    pub fn parse(text: &str) -> Result<Self, SheetError> {
        let text = text.trim_start_matches(BYTE_ORDER_MARK);

        // The other rows can be full of decimal commas, so only the header is used for detection.
        let header = text.split('\n').find(|line| !line.trim().is_empty()).unwrap_or_default();
        let (delimiter, _) = table::delimiter(header);
        let delimiter = u8::try_from(delimiter).map_err(|_| SheetError::UnknownFormat)?;

        let reader = ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(delimiter)
            .from_reader(text.as_bytes());
        let mut rows = Vec::new();
        for record in reader.into_records() {
            let record = record.map_err(|_| SheetError::UnknownFormat)?;
            rows.push(record.iter().map(str::to_string).collect());
        }

        let layout = Layout::detect(&rows)?;
        Ok(Self { rows, layout, delimiter, uses_crlf: header.ends_with('\r') })
    }

    pub fn platform(&self) -> Platform {
        self.layout.platform
    }

    /// Lists the headers of the columns that can take grades.
    pub fn columns(&self) -> Vec<&str> {
        self.layout.grade_columns.iter().map(|column| &*column.header).collect()
    }

    /// Returns the column that is clearly meant for this assignment, if there is one.
    pub fn default_column(&self, assignment_title: &str) -> Option<&str> {
        if let Ok(column) = self.column(assignment_title) {
            return Some(&column.header);
        }

        // In Canvas, a column with another title and some grades is probably an older assignment.
        let [column] = &self.layout.grade_columns[..] else { return None };
        if self.platform() == Platform::Canvas && self.grades_in(column).any(is_number) {
            return None;
        }
        Some(&column.header)
    }

    /// Returns a copy of the sheet with each student's points in `column`. Numbers follow the
    /// sheet's own style unless `decimal_comma` is set.
    pub fn fill(
        &self,
        gradebook: &Gradebook,
        column: &str,
        decimal_comma: bool,
    ) -> Result<FilledSheet, SheetError> {
        let column = self.column(column)?;
        let decimal_comma = decimal_comma || self.uses_decimal_comma();
        let style = CsvStyle { decimal_comma, ..CsvStyle::default() };

        let mut warnings = Vec::from_iter(self.maximum_warning(column, gradebook.max_points));
        let mut rows = self.escaped_rows();
        let mut filled = 0;
        for (row, records) in self.match_rows(gradebook, &mut warnings) {
            let cell = &mut rows[row][column.index];
            if let Some(points) = new_grade(cell.trim(), &records, &mut warnings) {
                *cell = style.number(points);
                filled += 1;
            }
        }

        let unchanged = self.layout.students.len() - filled;
        if unchanged > 0 {
            let students = counted(unchanged as u64, "student", "students");
            warnings.push(format!("No grade was entered for {students} in the sheet."));
        }
        Ok(FilledSheet { text: self.write(&rows), filled, warnings })
    }

    /// Finds a column by its full header or, failing that, by its title.
    fn column(&self, name: &str) -> Result<&GradeColumn, SheetError> {
        let columns = || self.layout.grade_columns.iter();
        let mut found: Vec<_> = columns().filter(|column| column.header == name).collect();
        if found.is_empty() {
            found.extend(columns().filter(|column| words(column.title()) == words(name)));
        }

        match found[..] {
            [column] => Ok(column),
            [] => Err(SheetError::UnknownColumn(name.to_string())),
            _ => Err(SheetError::AmbiguousColumn(name.to_string())),
        }
    }

    fn grades_in(&self, column: &GradeColumn) -> impl Iterator<Item = &str> {
        self.layout.students.iter().map(|student| self.rows[student.row][column.index].trim())
    }

    fn uses_decimal_comma(&self) -> bool {
        for column in &self.layout.grade_columns {
            let cells = [&*column.maximum].into_iter().chain(self.grades_in(column));
            for number in cells.filter(|cell| is_number(cell)) {
                // An earlier separator groups the thousands, as in "1,000.00".
                if let Some(separator) = number.matches(['.', ',']).next_back() {
                    return separator == ",";
                }
            }
        }

        // Spreadsheets that use semicolons usually expect commas. Canvas imports either style, but
        // Moodle's depends on the teacher's language, so we don't guess there.
        self.delimiter == b';' && self.platform() == Platform::Canvas
    }

    fn maximum_warning(&self, column: &GradeColumn, total: Points) -> Option<String> {
        if !is_number(&column.maximum) || sheet_points(&column.maximum) == Some(total) {
            return None;
        }

        Some(format!(
            "The maximum grade in {} is {}, but the tasks add up to {total}. Grades aren't scaled, \
             so you may want to change the points for each task.",
            self.platform(),
            column.maximum
        ))
    }

    /// Maps the index of each row to the students in the gradebook who match it.
    fn match_rows<'a>(
        &self,
        gradebook: &'a Gradebook,
        warnings: &mut Vec<String>,
    ) -> BTreeMap<usize, Vec<&'a StudentRecord>> {
        let finder = RowFinder::new(&self.layout);
        let mut matches: BTreeMap<usize, Vec<_>> = BTreeMap::new();

        for record in gradebook.records.iter().filter(|record| record.has_submitted) {
            let student = label(record);
            let points = record.points;
            match finder.find(record) {
                RowMatch::Found(rows) => {
                    for row in rows {
                        matches.entry(row).or_default().push(record);
                    }
                }
                RowMatch::NameOnly(row) => {
                    matches.entry(row).or_default().push(record);
                    warnings
                        .push(format!("{student} was matched to row {} by name only.", row + 1));
                }
                RowMatch::Ambiguous => warnings.push(format!(
                    "{student} matches several rows, so their grade of {points} wasn't entered."
                )),
                RowMatch::Missing => warnings.push(format!(
                    "{student} isn't in the sheet, so their grade of {points} wasn't entered."
                )),
            }
        }
        matches
    }

    /// Copies the rows, making sure that a spreadsheet won't run students' text as a formula.
    fn escaped_rows(&self) -> Vec<Vec<String>> {
        let mut rows = self.rows.clone();
        for student in &self.layout.students {
            for cell in &mut rows[student.row][self.layout.untrusted_columns.clone()] {
                if cell != NO_VALUE {
                    *cell = escape_formula(cell);
                }
            }
        }
        rows
    }

    fn write(&self, rows: &[Vec<String>]) -> String {
        let terminator = if self.uses_crlf { Terminator::CRLF } else { Terminator::Any(b'\n') };
        let mut writer = WriterBuilder::new()
            .flexible(true)
            .delimiter(self.delimiter)
            .terminator(terminator)
            .from_writer(Vec::new());
        for row in rows {
            // Writing to memory never fails.
            let _ = writer.write_record(row);
        }
        let bytes = writer.into_inner().unwrap_or_default();
        let mut text = String::from_utf8_lossy(&bytes).into_owned();

        // Excel needs the mark to recognize UTF-8, but it would hide Canvas's `LastName` header
        // from the importer.
        if !text.is_ascii() && !has_split_names(&rows[0]) {
            text.insert(0, BYTE_ORDER_MARK);
        }
        text
    }
}

/// Decides what to enter in a row that `records` match. Returns `None` to keep the old grade.
fn new_grade(old: &str, records: &[&StudentRecord], warnings: &mut Vec<String>) -> Option<Points> {
    let [record] = records else {
        let students: Vec<String> = records.iter().map(|record| label(record)).collect();
        let students = students.join(" and ");
        warnings.push(format!("{students} match the same row, so it was left unchanged."));
        return None;
    };
    let student = label(record);
    let points = record.points;

    if !record.has_graded_work {
        warnings.push(format!("Nothing from {student} could be graded, so no grade was entered."));
        return None;
    }

    // Text such as Canvas's "EX" for an excused student is the teacher's own decision.
    if !matches!(old, "" | NO_VALUE) && !is_number(old) {
        warnings.push(format!("{student} earned {points}, but the sheet's “{old}” was kept."));
        return None;
    }

    if is_number(old) && sheet_points(old) != Some(points) {
        warnings.push(format!("The grade for {student} was changed from {old} to {points}."));
    }
    if !record.flagged.is_empty() {
        warnings.push(format!("The grade for {student} doesn't include a flagged submission."));
    }
    if record.is_late {
        warnings.push(format!("{student} submitted late. No points were deducted."));
    }
    Some(points)
}

/// Parses a number that may have grouped thousands or extra zeros, such as "1,000.00000".
fn sheet_points(number: &str) -> Option<Points> {
    let (whole, fraction) = number.rsplit_once(['.', ',']).unwrap_or((number, ""));
    format!("{}.{}", whole.replace(['.', ','], ""), fraction.trim_end_matches('0')).parse().ok()
}

fn label(record: &StudentRecord) -> String {
    let identity = &record.identity;
    if identity.is_unique() {
        format!("{} ({})", identity.name, identity.contact())
    } else {
        identity.name.clone()
    }
}
