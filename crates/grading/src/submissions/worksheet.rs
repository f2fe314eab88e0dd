//! Finds out from Moodle's grading worksheet who was late, whatever its language.
//!
//! `col_status` in `mod/assign/gradingtable.php` joins the parts of a status with dashes:
//!
//! ```text
//! Submitted for grading - 2 hours late - Graded - Extension granted until: 4 January 2027, 9:00
//! No submission - Assignment is overdue by: 3 days 1 hour
//! ```
//!
//! Only those two kinds of row have a duration, and only the first has a submission date. So we
//! don't need to know the words, except for the heading of the status.

/// The heading of the status in various languages. A group or a department can look like a status,
/// and the columns around it depend on the course's settings.
const STATUS_HEADINGS: &str = "status,statut,estado,estatus,estat,stato,stare,stav,stanje,tila,\
    staatus,statuss,būsena,állapot,egoera,durum,trạng thái,статус,стан,κατάσταση,الحالة,وضعیت,מצב,\
    สถานะ,状态,狀態,ステータス,상태";

/// The headings that we give a worksheet's first columns, so that they identify its students.
const ENGLISH_HEADINGS: [&str; 2] = ["Identifier", "Full name"];

/// Moodle writes this in place of a date or a grade.
const NO_VALUE: &str = "-";

/// A worksheet has at least an identifier and a status before the grade.
pub(crate) const MIN_GRADE_COLUMN: usize = 2;

const UNREADABLE_STATUS: &str = "Kvorum can't tell who was late in this Moodle worksheet. Download \
    it again in English, and keep all of its columns";

pub(super) struct Worksheet {
    status_column: Option<usize>,
}

impl Worksheet {
    /// Returns `None` for any other table, and an error if a late student could go unnoticed.
    pub(super) fn recognize(
        headers: &[String],
        rows: &[&[String]],
    ) -> Result<Option<Self>, &'static str> {
        let is_status = |header: &String| {
            STATUS_HEADINGS.split(',').any(|heading| heading == header.to_lowercase())
        };
        let status_column = headers.iter().position(is_status);

        let is_participant =
            |row: &&[String]| row.first().is_some_and(|cell| participant_number(cell).is_some());
        let is_whole = |row: &&[String]| is_participant(row) && submission_date(row).is_some();
        let is_abridged = status_column.is_some()
            && headers[0].eq_ignore_ascii_case(ENGLISH_HEADINGS[0])
            && rows.iter().any(is_participant);
        if !is_abridged && !rows.iter().any(is_whole) {
            return Ok(None);
        }

        let worksheet = Self { status_column };
        if rows.iter().any(|row| worksheet.is_late(row).is_none()) {
            return Err(UNREADABLE_STATUS);
        }
        Ok(Some(worksheet))
    }

    /// Gives the columns that identify a student their English headings.
    pub(super) fn translate(&self, headers: &mut [String]) {
        if headers[0].eq_ignore_ascii_case(ENGLISH_HEADINGS[0]) {
            return;
        }

        // An anonymous worksheet has its status in place of the name.
        let count = self.status_column.unwrap_or(1);
        for (header, english) in headers.iter_mut().zip(ENGLISH_HEADINGS).take(count) {
            *header = english.to_string();
        }
    }

    /// Returns `None` if the row doesn't tell us.
    pub(super) fn is_late(&self, row: &[String]) -> Option<bool> {
        let has_submitted = submission_date(row).map(|date| date != NO_VALUE);
        if has_submitted == Some(false) {
            return Some(false);
        }

        let Some(column) = self.status_column else {
            return if row.iter().any(|cell| duration_in(cell).is_some()) {
                None
            } else {
                Some(false)
            };
        };
        let Some(duration) = row.get(column).and_then(|status| duration_in(status)) else {
            return Some(false);
        };

        // If the teacher has removed the dates, only English says whether the work has arrived.
        if has_submitted.is_some() || duration.ends_with(" late") {
            Some(true)
        } else {
            duration.contains("overdue").then_some(false)
        }
    }
}

/// Returns the part of a status that says how long ago the work was due.
fn duration_in(status: &str) -> Option<&str> {
    const YEAR_DIGITS: usize = 4;

    // An extension comes last, so it's the first part with a number only if there's no duration.
    let part = status.split(" - ").skip(1).find(|part| part.contains(char::is_numeric))?;
    let is_year_or_time = |number: &str| {
        let number = number.trim_matches(':');
        number.chars().count() >= YEAR_DIGITS || number.contains(':')
    };
    let mut numbers = part.split(|letter: char| !letter.is_numeric() && letter != ':');
    if numbers.any(is_year_or_time) { None } else { Some(part.trim()) }
}

/// Returns the first of a row's two dates. They follow the grade, its maximum, an optional workflow
/// state, and the word for whether the grade can be changed.
fn submission_date(row: &[String]) -> Option<&str> {
    let is_word =
        |cell: &str| cell.contains(char::is_alphabetic) && !cell.contains(char::is_numeric);
    let is_number =
        |cell: &str| cell.contains(char::is_numeric) && !cell.contains(char::is_alphabetic);
    let is_date_cell = |cell: &str| cell == NO_VALUE || is_date(cell);

    // The cells before the grade depend on the course's settings, so we search from the end.
    let cells: Vec<&str> = row.iter().map(|cell| cell.trim()).collect();
    (MIN_GRADE_COLUMN..cells.len()).rev().find_map(|start| {
        let [grade, maximum, word, rest @ ..] = &cells[start..] else { return None };
        if grade.contains(char::is_alphabetic) || !is_number(maximum) || !is_word(word) {
            return None;
        }

        let (date, later) = match rest {
            [second_word, rest @ ..] if is_word(second_word) => rest.split_first()?,
            _ => rest.split_first()?,
        };
        let has_both_dates = is_date_cell(date) && later.iter().any(|cell| is_date_cell(cell));
        has_both_dates.then_some(*date)
    })
}

/// Extracts the number from an identifier such as "Participant 101" or "Teilnehmer/in101".
pub(crate) fn participant_number(identifier: &str) -> Option<&str> {
    let word = identifier.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let number = &identifier[word.len()..];

    // A row that was split at the wrong delimiter can end in a number too.
    let is_word = word.contains(char::is_alphabetic) && !word.contains([',', ';', '\t']);
    if is_word && !number.is_empty() { Some(number) } else { None }
}

/// Whether a cell looks like a date, rather than online text or feedback. The words depend on the
/// language, so this looks for a short text with at least a day, an hour, and a minute.
pub(crate) fn is_date(cell: &str) -> bool {
    const MAX_CHARS: usize = 70;
    const MIN_NUMBERS: usize = 3;

    let numbers = cell.split(|letter: char| !letter.is_numeric()).filter(|part| !part.is_empty());
    let is_formula = cell.starts_with(['=', '+', '-', '@']);
    numbers.count() >= MIN_NUMBERS && cell.chars().count() <= MAX_CHARS && !is_formula
}
