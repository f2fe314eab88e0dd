//! Tables that a teacher opens in a spreadsheet.

/// The conventions that the teacher's spreadsheet expects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CsvStyle {
    /// The separator between cells, which is a comma by default.
    pub delimiter: Option<char>,
    pub decimal_comma: bool,
}

impl CsvStyle {
    pub(crate) fn number(self, number: impl ToString) -> String {
        let text = number.to_string();
        if self.decimal_comma { text.replace('.', ",") } else { text }
    }
}

/// Builds a CSV file one column at a time, with a row for each item.
pub(crate) struct CsvTable<'a, T> {
    items: &'a [T],
    headers: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl<'a, T> CsvTable<'a, T> {
    pub(crate) fn new(items: &'a [T]) -> Self {
        Self { items, headers: Vec::new(), rows: vec![Vec::new(); items.len()] }
    }

    pub(crate) fn add(&mut self, header: &str, cell: impl Fn(&T) -> String) {
        self.headers.push(header.to_string());
        for (row, item) in self.rows.iter_mut().zip(self.items) {
            row.push(cell(item));
        }
    }

    /// Adds a column of notes, unless no item has any.
    pub(crate) fn add_notes(&mut self, header: &str, notes: fn(&T) -> &[String]) {
        if self.items.iter().any(|item| !notes(item).is_empty()) {
            self.add(header, |item| notes(item).join("; "));
        }
    }

    /// Adds a column of `true` and `false`, unless it would be `false` for every item.
    pub(crate) fn add_flag(&mut self, header: &str, flag: fn(&T) -> bool) {
        if self.items.iter().any(flag) {
            self.add(header, |item| flag(item).to_string());
        }
    }

    pub(crate) fn finish(self, delimiter: Option<char>) -> String {
        as_csv([self.headers].into_iter().chain(self.rows), delimiter)
    }
}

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
pub(crate) fn escape_formula(cell: &str) -> String {
    let is_formula =
        cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with(['\t', '\r']);
    if is_formula && cell.parse::<f64>().is_err() { format!("'{cell}") } else { cell.to_string() }
}
