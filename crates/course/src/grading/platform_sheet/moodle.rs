//! Reads Moodle's grading worksheet, and undoes the changes that would confuse Moodle's importer.
//!
//! Moodle translates its headings, so we recognize the columns by their contents and their order,
//! which follows `mod/assign/gradingtable.php`. The ones in brackets depend on the settings:
//!
//! ```text
//! identifier, [name, email address, ...], status, [group], [marker],
//! grade, maximum, [workflow state], whether the grade can be changed,
//! [submission date, online text], grading date, [feedback], [outcomes]
//! ```
//!
//! The importer is in `mod/assign/feedback/offline/`.

use super::layout::{GradeColumn, Layout, SheetStudent, restore_headings};
use super::numbers::{is_number, with_decimal_point};
use super::rows::Row;
use super::{MIN_FILLED_CELLS, NO_VALUE, Platform, SheetError};

const IDENTIFIER: &str = "Identifier";
const GRADE: &str = "Grade";
const GRADING_DATE: &str = "Last modified (grade)";

/// The headings that the importer looks for in an English course.
const IMPORTED_HEADINGS: [&str; 4] = [IDENTIFIER, GRADE, GRADING_DATE, "Feedback comments"];

/// A worksheet has at least an identifier and a status before the grade.
const MIN_GRADE_COLUMN: usize = 2;

/// How "Grade can be changed" marks a locked grade, in widely used languages.
const WORDS_FOR_NO: &str = "no nein non nee nej nei não nie ne ei nem nu hayır tidak không \
    нет ні не όχι לא لا 否 いいえ 아니오 아니요";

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

    let date_column = find_grading_date_column(rows, grade_column);
    for student in &mut students {
        let row = &rows[student.row];

        // An anonymous worksheet has only the identifier and the status before the grade.
        if grade_column > MIN_GRADE_COLUMN {
            student.name = row.cell(1).to_string();
            student.details = row.cells[2..grade_column].to_vec();
        }
        student.is_locked = is_locked(row, grade_column);
        student.has_grading_date = date_column.is_some_and(|column| is_date(row.cell(column)));
    }

    let header = &rows[0];
    let grade_column_at = |index: usize| GradeColumn {
        index,
        header: header.cell(index).to_string(),
        maximum: rows[1].cell(index + 1).to_string(),
    };
    Ok(Layout {
        platform: Platform::Moodle,
        students,
        grade_columns: find_grade_columns(rows).into_iter().map(grade_column_at).collect(),
        heading_rows: vec![0],
        kept_columns: (0..header.cells.len()).collect(),
        untrusted_columns: untrusted_columns(header, date_column),
        warning: is_lowercase(header).then_some(LOWERCASE_WARNING),
    })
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

/// Extracts the number from an identifier such as "Participant 101" or "Teilnehmer/in101".
fn participant_number(identifier: &str) -> Option<&str> {
    let word = identifier.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let number = &identifier[word.len()..];

    // A row that was split at the wrong delimiter can end in a number too.
    let is_word = !word.is_empty() && !word.contains([',', ';', '\t']);
    if is_word && !number.is_empty() { Some(number) } else { None }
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
    [grade_column + 2, grade_column + 3].into_iter().any(|column| {
        let cell = row.cell(column).to_lowercase();
        WORDS_FOR_NO.split(' ').any(|word| word == cell)
    })
}

/// Finds the grading date by its English heading or, failing that, as the second column of dates
/// after the grade.
fn find_grading_date_column(rows: &[Row], grade_column: usize) -> Option<usize> {
    let mut later_columns = grade_column + 2..rows[0].cells.len();
    if let Some(column) = later_columns.clone().find(|column| rows[0].cell(*column) == GRADING_DATE)
    {
        return Some(column);
    }

    let has_dates = |&column: &usize| {
        rows[1..].iter().all(|row| row.cell(column) == NO_VALUE || is_date(row.cell(column)))
    };
    let _submission_date_column = later_columns.find(has_dates)?;
    later_columns.find(has_dates)
}

/// Whether a cell looks like a date. The month's name depends on the language, so this looks for
/// the time, such as "9:00", that every date ends with.
fn is_date(cell: &str) -> bool {
    let is_formula = cell.starts_with(['=', '+', '-', '@']);
    let has_time = cell
        .as_bytes()
        .windows(4)
        .any(|window| matches!(window, [b'0'..=b'9', b':' | b'.', b'0'..=b'5', b'0'..=b'9']));
    has_time && !is_formula
}

/// Lists the columns in which to escape formulas. The teacher's feedback is left alone, because
/// Moodle imports it and the student would see the added apostrophe.
fn untrusted_columns(header: &Row, date_column: Option<usize>) -> Vec<usize> {
    let width = header.cells.len();

    // The feedback follows the grading date. If we can't find that, assume that it comes last.
    let first_feedback_column = date_column.map_or(width - 1, |column| column + 1);

    // The teacher may have moved or deleted columns, so the position alone isn't proof.
    let is_online_text = |column: usize| header.cell(column).to_lowercase().contains("online");
    (0..width).filter(|&column| column < first_feedback_column || is_online_text(column)).collect()
}

fn is_lowercase(header: &Row) -> bool {
    let text = header.cells.concat();
    text.contains(char::is_lowercase) && !text.contains(char::is_uppercase)
}
