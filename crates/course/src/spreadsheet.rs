//! Tables that a teacher opens in a spreadsheet.

/// The records as CSV, with a byte order mark, by which spreadsheets recognize UTF-8. No cell
/// becomes a formula.
pub(crate) fn as_csv(
    records: impl IntoIterator<Item = Vec<String>>,
    delimiter: Option<char>,
) -> String {
    let mut writer = csv::WriterBuilder::new()
        .delimiter(delimiter.and_then(|delimiter| u8::try_from(delimiter).ok()).unwrap_or(b','))
        .from_writer(Vec::new());
    for record in records {
        // Writing to memory never fails.
        let _ = writer.write_record(record.iter().map(|cell| escape_formula(cell)));
    }
    let bytes = writer.into_inner().unwrap_or_default();
    format!("\u{feff}{}", String::from_utf8_lossy(&bytes))
}

/// A number as a cell, which is empty if there is none.
pub fn cell(number: Option<impl ToString>) -> String {
    number.map(|number| number.to_string()).unwrap_or_default()
}

/// Escapes untrusted text so that a spreadsheet can't run it as a formula. Numbers stay numbers.
fn escape_formula(cell: &str) -> String {
    let is_formula =
        cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with(['\t', '\r']);
    if is_formula && cell.parse::<f64>().is_err() { format!("'{cell}") } else { cell.to_string() }
}
