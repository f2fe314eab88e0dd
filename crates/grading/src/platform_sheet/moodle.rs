//! Reads Moodle's grading worksheet, and undoes the changes that would confuse Moodle's importer.
//!
//! Moodle translates its headings, so we recognize the columns by their contents and their order,
//! which follows `mod/assign/gradingtable.php`. The ones in brackets depend on the settings:
//!
//! ```text
//! identifier, [name, email address, ...], status, [dates], [group], [markers],
//! grade, maximum, [workflow state], whether the grade can be changed,
//! [submission date, online text], grading date, [feedback], [outcomes]
//! ```
//!
//! The importer is in `mod/assign/feedback/offline/`.

use std::collections::BTreeSet;

use super::layout::{GradeColumn, Layout, SheetStudent, restore_headings};
use super::numbers::{is_number, with_decimal_point};
use super::rows::Row;
use super::{MIN_FILLED_CELLS, NO_VALUE, Platform, SheetError};
use crate::submissions::worksheet::{MIN_GRADE_COLUMN, is_date, participant_number};

const IDENTIFIER: &str = "Identifier";
const GRADE: &str = "Grade";
const GRADING_DATE: &str = "Last modified (grade)";

/// The headings that the importer requires in an English course.
const IMPORTED_HEADINGS: [&str; 3] = [IDENTIFIER, GRADE, GRADING_DATE];

/// How "Grade can be changed" marks a locked grade. Moodle writes its language's word for "no".
const WORDS_FOR_NO: &str = "no nein non nee nej nei não nie ne nē ei ez jo le na nage nem nu níl \
    hayır xeyr yox ýok yo'q yo‘q tidak hindi hapana maya không нет ні не жоқ жок үгүй όχι ոչ არა \
    לא لا نه خیر نہیں नहीं नाही होइन না ਨਹੀਂ ના இல்லை కాదు ಇಲ್ಲ അല്ല නැත አይ ไม่ ไม่ใช่ ទេ 否 不是 \
    いいえ 아니오 아니요";

const LOWERCASE_WARNING: &str = "The sheet's headings are in lowercase, so Moodle may not \
    recognize them. If it rejects the file, download the worksheet again.";

/// Finds the students and the grade columns, and repairs `rows` so that Moodle can import them.
pub(super) fn read(rows: &mut [Row]) -> Result<Layout, SheetError> {
    let mut students = read_participants(rows)?;
    let grade_column =
        *find_grade_columns(rows).last().ok_or(SheetError::NoGradeColumn(Platform::Moodle))?;

    restore_headings(&mut rows[0], &[]);
    let is_english = rows[0].cell(0).eq_ignore_ascii_case(IDENTIFIER)
        && rows[0].cell(grade_column).eq_ignore_ascii_case(GRADE);
    if is_english {
        restore_english_style(rows, grade_column);
    }

    let date_columns = find_date_columns(rows, grade_column);
    let date_column = *date_columns.last().ok_or(SheetError::NoGradingDate)?;
    let header = &rows[0];

    // An anonymous worksheet has only the identifier and the status before the marks and the grade.
    let marker_columns = first_marker_column(header, grade_column)..grade_column;
    let has_names = marker_columns.start > MIN_GRADE_COLUMN;
    for student in &mut students {
        let row = &rows[student.row];
        if has_names {
            student.name = row.cell(1).to_string();
            student.details = row.cells[2..marker_columns.start].to_vec();
        }
        student.is_locked = is_locked(row, grade_column);

        // This follows `grading_restricted` in `mod/assign/locallib.php`.
        student.awaits_markers = marker_columns.len() > 1
            && !marker_columns.clone().all(|column| is_number(row.cell(column)));

        // The feedback follows the date.
        student.was_graded =
            row.cell(date_column) != NO_VALUE || !row.cell(date_column + 1).is_empty();
    }

    let grade_column_at = |index: usize| GradeColumn {
        index,
        header: header.cell(index).to_string(),
        maximum: rows[1].cell(index + 1).to_string(),
    };
    let grade_columns = if is_english { vec![grade_column] } else { find_grade_columns(rows) };

    // The importer ignores the name and the maximum, but they let the teacher check the file.
    let name_columns = if has_names { vec![0, 1] } else { vec![0] };
    let kept_columns = [&name_columns[..], &[grade_column + 1], &date_columns].concat();

    let mut warnings = Vec::from_iter(unknown_lock_warning(rows, grade_column));
    if is_lowercase(header) {
        warnings.push(LOWERCASE_WARNING.to_string());
    }
    Ok(Layout {
        platform: Platform::Moodle,
        students,
        grade_columns: grade_columns.into_iter().map(grade_column_at).collect(),
        heading_rows: vec![0],
        kept_columns,
        untrusted_columns: name_columns,
        warnings,
    })
}

/// Returns the first of the columns "Marker 1", "Marker 2", and so on, or else the grade's column.
fn first_marker_column(header: &Row, grade_column: usize) -> usize {
    let is_marker = |column: &usize| header.cell(*column).ends_with(char::is_numeric);
    grade_column - (MIN_GRADE_COLUMN..grade_column).rev().take_while(is_marker).count()
}

/// Reads the participant's number from each row below the header. Their other details are filled
/// in once the grade column is known.
fn read_participants(rows: &mut [Row]) -> Result<Vec<SheetStudent>, SheetError> {
    // A title such as "Week 3" looks like an identifier, but has nothing beside it.
    let is_participant = |row: &Row| {
        participant_number(row.cell(0)).is_some() && row.filled_cell_count() >= MIN_FILLED_CELLS
    };
    if is_participant(&rows[0]) || !rows.get(1).is_some_and(is_participant) {
        return Err(SheetError::UnknownFormat);
    }

    let mut students = Vec::new();
    for index in 1..rows.len() {
        let identifier = rows[index].cell(0).to_string();
        let id = participant_number(&identifier).ok_or(SheetError::StrayRow(rows[index].number))?;
        students.push(SheetStudent { id: id.to_string(), ..SheetStudent::in_row(rows, index)? });

        // The importer skips a fixed number of characters to reach the number, so drop any padding.
        rows[index].cells[0] = identifier;
    }
    Ok(students)
}

/// Lists the columns that look like grades. Such a column has only numbers or blanks, and is
/// followed by the maximum grade, which is the same in every row, and then by text.
fn find_grade_columns(rows: &[Row]) -> Vec<usize> {
    let is_grade_column = |&column: &usize| {
        let maximum = rows[1].cell(column + 1);
        let fits = |row: &Row| {
            let grade = row.cell(column);
            (matches!(grade, "" | NO_VALUE) || is_number(grade))
                && row.cell(column + 1) == maximum
                && !is_number(row.cell(column + 2))
        };
        is_number(maximum) && rows[1..].iter().all(fits)
    };
    (MIN_GRADE_COLUMN..rows[0].cells.len()).filter(is_grade_column).collect()
}

/// Restores an English worksheet's headings and decimal points. Any decimal commas come from the
/// teacher's spreadsheet, and Moodle would read "1,88" as 1. It accepts a point in every language.
fn restore_english_style(rows: &mut [Row], grade_column: usize) {
    restore_headings(&mut rows[0], &IMPORTED_HEADINGS);

    for row in &mut rows[1..] {
        for column in [grade_column, grade_column + 1] {
            row.cells[column] = with_decimal_point(row.cell(column));
        }
    }
}

/// Whether the row's "Grade can be changed" cell says no.
fn is_locked(row: &Row, grade_column: usize) -> bool {
    // The cell moves one column to the right if the assignment has a marking workflow.
    is_no(row.cell(grade_column + 2)) || is_no(row.cell(grade_column + 3))
}

fn is_no(cell: &str) -> bool {
    let cell = cell.to_lowercase();
    WORDS_FOR_NO.split(' ').any(|word| word == cell)
}

/// Warns if "Grade can be changed" has two values, and we don't know which of them means no.
fn unknown_lock_warning(rows: &[Row], grade_column: usize) -> Option<String> {
    // The dates follow this column, whether or not the assignment has a marking workflow.
    let column =
        (grade_column + 2..=grade_column + 3).find(|column| has_dates(rows, column + 1))?;
    let words: BTreeSet<&str> = rows[1..].iter().map(|row| row.cell(column)).collect();
    if has_dates(rows, column) || words.len() != 2 || words.iter().any(|word| is_no(word)) {
        return None;
    }

    Some(format!(
        "Some grades are locked, but Kvorum can't read which ones. Moodle will skip the rows that \
         say no under “{}”.",
        rows[0].cell(column)
    ))
}

/// Finds the grading date, along with the submission date if only their order tells them apart. An
/// assignment that takes no submissions has no submission date.
fn find_date_columns(rows: &[Row], grade_column: usize) -> Vec<usize> {
    let later_columns = grade_column + 2..rows[0].cells.len();
    if let Some(column) = later_columns.clone().find(|column| rows[0].cell(*column) == GRADING_DATE)
    {
        return vec![column];
    }

    later_columns.filter(|column| has_dates(rows, *column)).take(2).collect()
}

fn has_dates(rows: &[Row], column: usize) -> bool {
    rows[1..].iter().all(|row| row.cell(column) == NO_VALUE || is_date(row.cell(column)))
}

fn is_lowercase(header: &Row) -> bool {
    let text = header.cells.concat();
    text.contains(char::is_lowercase) && !text.contains(char::is_uppercase)
}
