//! Writes CSV files for a teacher to open in a spreadsheet. The cells can contain text from
//! students, so anything that looks like a formula is escaped.

/// The conventions that the teacher's spreadsheet expects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CsvStyle {
    /// The separator between cells, which is a comma by default.
    pub delimiter: Option<char>,
    /// Whether to write `1,5` instead of `1.5`.
    pub decimal_comma: bool,
}

impl CsvStyle {
    pub fn format_number(self, number: impl ToString) -> String {
        let text = number.to_string();
        if self.decimal_comma { text.replace('.', ",") } else { text }
    }
}

/// Builds a CSV file one column at a time, with a row for each item.
pub struct CsvTable<'a, T> {
    items: &'a [T],
    headers: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl<'a, T> CsvTable<'a, T> {
    pub fn new(items: &'a [T]) -> Self {
        Self { items, headers: Vec::new(), rows: vec![Vec::new(); items.len()] }
    }

    /// Adds a column, calling `cell` to get the text for each item.
    pub fn add_column(&mut self, header: &str, cell: impl Fn(&T) -> String) {
        self.headers.push(header.to_string());
        for (row, item) in self.rows.iter_mut().zip(self.items) {
            row.push(cell(item));
        }
    }

    /// Adds a column of notes, unless no item has any.
    pub fn add_notes_column(&mut self, header: &str, notes: fn(&T) -> &[String]) {
        if self.items.iter().any(|item| !notes(item).is_empty()) {
            self.add_column(header, |item| notes(item).join("; "));
        }
    }

    /// Adds a column of `true` and `false`, unless it would be `false` for every item.
    pub fn add_flag_column(&mut self, header: &str, flag: fn(&T) -> bool) {
        if self.items.iter().any(flag) {
            self.add_column(header, |item| flag(item).to_string());
        }
    }

    /// Returns the text of the file, starting with the header row.
    pub fn finish(self, delimiter: Option<char>) -> String {
        as_csv([self.headers].into_iter().chain(self.rows), delimiter)
    }
}

/// Formats `records` as CSV, escaping any cell that looks like a formula. The text starts with a
/// byte order mark so that spreadsheets recognize it as UTF-8.
pub fn as_csv(records: impl IntoIterator<Item = Vec<String>>, delimiter: Option<char>) -> String {
    let delimiter = delimiter.and_then(|delimiter| u8::try_from(delimiter).ok()).unwrap_or(b',');
    let mut writer = csv::WriterBuilder::new().delimiter(delimiter).from_writer(Vec::new());
    for record in records {
        // Writing to memory never fails.
        let _ = writer.write_record(record.iter().map(|cell| escape_formula(cell)));
    }

    let bytes = writer.into_inner().unwrap_or_default();
    format!("\u{feff}{}", String::from_utf8_lossy(&bytes))
}

/// Formats an optional value for a table cell, which is left empty for `None`.
pub fn optional_cell(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

/// Escapes untrusted text so that a spreadsheet can't run it as a formula. Numbers stay numbers.
pub fn escape_formula(cell: &str) -> String {
    let is_formula =
        cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with(['\t', '\r']);
    if is_formula && cell.parse::<f64>().is_err() { format!("'{cell}") } else { cell.to_string() }
}
