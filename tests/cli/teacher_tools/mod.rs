//! The teacher's tools: assignments, the overview of a class's submissions, questions with their
//! tallies, and worksheets.

mod assignments;
mod overview;
mod questions;
mod sheets;

/// Returns the cells of a table, which must start with a byte order mark.
fn parse_csv(table: &str, delimiter: u8) -> Vec<Vec<String>> {
    let table = table.strip_prefix('\u{feff}').expect("a byte order mark");
    let mut reader = csv::ReaderBuilder::new();
    let reader = reader.has_headers(false).delimiter(delimiter).from_reader(table.as_bytes());
    reader.into_deserialize().map(|record| record.expect("lines of one width")).collect()
}
