//! Parses the CSV and TSV files that spreadsheet programs, forms, and learning platforms export.

use csv::ReaderBuilder;

/// A row's line number in the file, and its cells.
pub(super) type Row = (u64, Vec<String>);
pub(super) type Rows = Vec<Row>;

/// The possible delimiters. If two fit equally well, the earlier one wins.
const DELIMITERS: [char; 3] = ['\t', ';', ','];

const MAX_SAMPLED_ROWS: usize = 50;

/// Returns a file's rows and delimiter, or `None` if it isn't a table. A file counts as a table if
/// its extension says so, or if most of its lines contain tabs.
pub(super) fn parse(path: &str, text: &str) -> Option<(Rows, char)> {
    // `parse_rows` looks only for `\n` when it counts lines.
    let text = &text.replace("\r\n", "\n");

    let extension = path.rsplit('.').next().unwrap_or_default().to_lowercase();
    if ["csv", "tsv", "tab"].contains(&&*extension) {
        let (delimiter, lines_to_skip) = delimiter(text);
        return Some((parse_rows(text, delimiter, lines_to_skip).collect(), delimiter));
    }

    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let line_count = lines.clone().count();
    let lines_with_tabs = lines.filter(|line| line.contains('\t')).count();
    let is_tab_separated = lines_with_tabs > 1 && lines_with_tabs * 2 > line_count;
    if is_tab_separated { Some((parse_rows(text, '\t', 0).collect(), '\t')) } else { None }
}

/// Detects a table's delimiter. Also returns the number of lines to skip, which is 1 if the text
/// declares its delimiter in Excel's `sep=` line.
pub(crate) fn delimiter(text: &str) -> (char, u64) {
    if let Some(declared) = text.strip_prefix("sep=").and_then(|rest| rest.chars().next()) {
        return (declared, 1);
    }

    // `max_by_key` returns the last of several equal items, and we want the first.
    let best = DELIMITERS.iter().rev().max_by_key(|delimiter| consistent_rows(text, **delimiter));
    (best.copied().unwrap_or(','), 0)
}

/// Counts the sampled rows that `delimiter` splits into the most common number of cells, ignoring
/// the rows that it doesn't split at all.
fn consistent_rows(text: &str, delimiter: char) -> usize {
    let widths =
        parse_rows(text, delimiter, 0).take(MAX_SAMPLED_ROWS).map(|(_, cells)| cells.len());
    let widths: Vec<usize> = widths.filter(|width| *width > 1).collect();

    let rows_with_width = |width: &usize| widths.iter().filter(|other| *other == width).count();
    widths.iter().map(rows_with_width).max().unwrap_or_default()
}

/// Yields the cells of each row, along with the line of `text` on which the row starts.
fn parse_rows(text: &str, delimiter: char, lines_to_skip: u64) -> impl Iterator<Item = Row> + '_ {
    let mut table = text;
    for _ in 0..lines_to_skip {
        table = table.split_once('\n').map_or("", |(_, rest)| rest);
    }

    let mut reader = ReaderBuilder::new();
    reader.has_headers(false).flexible(true).delimiter(u8::try_from(delimiter).unwrap_or(b','));
    let records = reader.from_reader(table.as_bytes()).into_records();

    let mut line = lines_to_skip + 1;
    let mut counted_until = 0;
    records.flatten().map(move |record| {
        // The reader skips empty lines, but it reports the position before them.
        let reported_start = record.position().map_or(0, |position| position.byte());
        let reported_start = usize::try_from(reported_start).unwrap_or_default();
        let rest = table.get(reported_start..).unwrap_or_default();
        let start = reported_start + rest.len() - rest.trim_start_matches('\n').len();

        line += table.get(counted_until..start).unwrap_or_default().matches('\n').count() as u64;
        counted_until = start;
        (line, record.iter().map(str::to_string).collect())
    })
}

/// Finds the header among the rows above the first link. A title may come before it, so we prefer
/// the first row that names a link column, and ignore rows that fill only one of several columns.
pub(super) fn header_row(rows: &[Row], is_link_column: &[bool]) -> Option<usize> {
    let is_filled = |cell: &String| !cell.trim().is_empty();
    let min_filled = is_link_column.len().min(2);
    let is_candidate =
        |cells: &[String]| cells.iter().filter(|cell| is_filled(cell)).count() >= min_filled;
    let names_link_column = |cells: &[String]| {
        cells.iter().zip(is_link_column).any(|(cell, has_links)| *has_links && is_filled(cell))
    };

    rows.iter()
        .position(|(_, cells)| is_candidate(cells) && names_link_column(cells))
        .or_else(|| rows.iter().position(|(_, cells)| is_candidate(cells)))
}

/// Whether a row summarizes the class, judging by its first cell with letters. Examples are the
/// possible points in Canvas's gradebook and the averages in the report of a Moodle quiz.
pub(super) fn is_summary_row(cells: &[String]) -> bool {
    // "Sum" isn't in the list because it's also a name.
    const LABELS: &str = "total|totals|grand total|average|overall average|group average|points \
        possible|summe|gesamt|gesamtdurchschnitt|gruppendurchschnitt";

    let mut labels = cells.iter().map(|cell| cell.trim_matches(|c: char| !c.is_alphabetic()));
    let Some(label) = labels.find(|label| !label.is_empty()) else { return false };
    LABELS.split('|').any(|known| known == label.to_lowercase())
}
