//! Reads and writes the rows of a sheet, without interpreting them.

use std::collections::BTreeSet;

use csv::{ReaderBuilder, Terminator, WriterBuilder};
use kvorum_determinism::text::lists::and_list;

/// A message names at most this many rows.
const MAX_LISTED_ROWS: usize = 10;

const LINE_BREAKS: [char; 2] = ['\r', '\n'];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Row {
    /// The number that a spreadsheet shows beside the row in the teacher's file.
    pub(super) number: usize,
    pub(super) cells: Vec<String>,
}

impl Row {
    /// Returns the cell without surrounding spaces, or an empty string if the row is too short.
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", |cell| cell.trim())
    }

    pub(super) fn filled_cell_count(&self) -> usize {
        self.cells.iter().filter(|cell| !cell.trim().is_empty()).count()
    }
}

/// Reads every row that isn't blank.
pub(super) fn read(text: &str, delimiter: u8) -> Vec<Row> {
    // Excel reads the delimiter from this line and doesn't show it as a row.
    let text = match text.split_once('\n') {
        Some((first_line, rest)) if first_line.starts_with("sep=") => rest,
        _ => text,
    };
    let reader = ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(delimiter)
        .from_reader(text.as_bytes());

    let mut rows = Vec::new();
    let mut number = 0;
    for record in reader.into_records().flatten() {
        let offset = record.position().map_or(0, |position| position.byte() as usize);
        number += 1 + empty_lines_at(text, offset);
        rows.push(Row { number, cells: record.iter().map(str::to_string).collect() });
    }

    rows.retain(|row| row.filled_cell_count() > 0);
    rows
}

/// Counts the empty lines that the CSV reader skipped before the record at `offset`.
fn empty_lines_at(text: &str, offset: usize) -> usize {
    let Some((before, after)) = text.split_at_checked(offset) else { return 0 };
    let start = before.trim_end_matches(LINE_BREAKS).len();
    let end = text.len() - after.trim_start_matches(LINE_BREAKS).len();
    let line_breaks = text[start..end].matches('\n').count();

    // The first line break only ends the previous record, if there is one.
    if start == 0 { line_breaks } else { line_breaks.saturating_sub(1) }
}

/// Copies a header and its rows, leaving out the columns that are blank in all of them. Cells
/// beyond the header stay, because they show that a row is damaged.
pub(super) fn without_blank_columns(rows: &[Row]) -> Vec<Row> {
    let blank_columns: BTreeSet<usize> = (0..rows[0].cells.len())
        .filter(|column| rows.iter().all(|row| row.cell(*column).is_empty()))
        .collect();

    let copy = |row: &Row| {
        let used_columns = (0..row.cells.len()).filter(|column| !blank_columns.contains(column));
        let cells = used_columns.map(|column| row.cells[column].clone()).collect();
        Row { number: row.number, cells }
    };
    rows.iter().map(copy).collect()
}

/// Writes only the given columns of each row.
pub(super) fn write(rows: &[Row], columns: &[usize], delimiter: u8, uses_crlf: bool) -> String {
    let terminator = if uses_crlf { Terminator::CRLF } else { Terminator::Any(b'\n') };
    let mut writer =
        WriterBuilder::new().delimiter(delimiter).terminator(terminator).from_writer(Vec::new());
    for row in rows {
        let cells = columns.iter().map(|column| row.cells.get(*column).map_or("", String::as_str));
        // Writing to memory never fails.
        let _ = writer.write_record(cells);
    }

    let bytes = writer.into_inner().unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Names rows in a message, as in "row 2" or "rows 2 and 4".
pub(super) fn row_list(numbers: impl IntoIterator<Item = usize>) -> String {
    let mut numbers = Vec::from_iter(numbers);
    numbers.sort_unstable();
    numbers.dedup();

    let mut items: Vec<_> = numbers.iter().take(MAX_LISTED_ROWS).map(usize::to_string).collect();
    if numbers.len() > MAX_LISTED_ROWS {
        items.push(format!("{} more", numbers.len() - MAX_LISTED_ROWS));
    }

    let noun = if numbers.len() == 1 { "row" } else { "rows" };
    format!("{noun} {}", and_list(items))
}
