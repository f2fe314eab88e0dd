//! Tables as spreadsheets, forms and learning platforms write them.

use csv::ReaderBuilder;

/// The rows of a table, each with its line in the file.
pub(super) type Rows = Vec<(u64, Vec<String>)>;

/// The possible delimiters. If two fit equally well, the first is taken.
const DELIMITERS: [char; 3] = ['\t', ';', ','];

/// The number of rows that are sampled to detect the delimiter.
const ROWS_TO_TRY: usize = 50;

/// The rows and delimiter of a table. A text counts as a table by its file extension, or if most
/// lines contain tabs.
pub(super) fn read(name: &str, text: &str) -> Option<(Rows, char)> {
    // Line numbers are counted by `\n` alone.
    let text = &text.replace("\r\n", "\n");
    let ending = name.rsplit('.').next().unwrap_or_default().to_lowercase();
    if ["csv", "tsv", "tab"].contains(&&*ending) {
        let (delimiter, above) = delimiter(text);
        return Some((rows(text, delimiter, above).collect(), delimiter));
    }
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let (all, tabbed) = (lines.clone().count(), lines.filter(|line| line.contains('\t')).count());
    (tabbed > 1 && tabbed * 2 > all).then(|| (rows(text, '\t', 0).collect(), '\t'))
}

/// Detects the delimiter. Also returns the number of lines to skip, for a leading `sep=` line.
pub(crate) fn delimiter(text: &str) -> (char, u64) {
    // Excel's way to declare the delimiter.
    if let Some(declared) = text.strip_prefix("sep=").and_then(|rest| rest.chars().next()) {
        return (declared, 1);
    }
    let fit = |delimiter: &char| {
        let widths = rows(text, *delimiter, 0).take(ROWS_TO_TRY).map(|(_, cells)| cells.len());
        let widths: Vec<usize> = widths.filter(|width| *width > 1).collect();
        let same = |width: &usize| widths.iter().filter(|other| *other == width).count();
        widths.iter().map(same).max().unwrap_or_default()
    };
    let best = DELIMITERS.iter().rev().max_by_key(|delimiter| fit(delimiter));
    (best.copied().unwrap_or(','), 0)
}

fn rows(text: &str, delimiter: char, above: u64) -> impl Iterator<Item = (u64, Vec<String>)> + '_ {
    let table = (0..above).fold(text, |text, _| text.split_once('\n').map_or("", |(_, rest)| rest));
    let mut reader = ReaderBuilder::new();
    reader.has_headers(false).flexible(true).delimiter(u8::try_from(delimiter).unwrap_or(b','));
    let records = reader.from_reader(table.as_bytes()).into_records();
    let (mut line, mut counted) = (above + 1, 0);
    records.flatten().map(move |record| {
        // The reader skips empty lines, but reports the position before them.
        let begins =
            record.position().map_or(0, |place| usize::try_from(place.byte()).unwrap_or_default());
        let rest = table.get(begins..).unwrap_or_default();
        let begins = begins + rest.len() - rest.trim_start_matches('\n').len();
        line += table.get(counted..begins).unwrap_or_default().matches('\n').count() as u64;
        counted = begins;
        (line, record.iter().map(str::to_string).collect())
    })
}

/// The header row: among the rows above the links, the first that names the link column. A title
/// may precede it.
pub(super) fn head(above: &[(u64, Vec<String>)], linked: &[bool]) -> Option<usize> {
    let filled = |cells: &[String]| cells.iter().filter(|cell| !cell.trim().is_empty()).count();
    let names_links = |cells: &[String]| {
        cells.iter().zip(linked).any(|(cell, linked)| *linked && !cell.trim().is_empty())
    };
    let min_filled = linked.len().min(2);
    let heads = || (0..above.len()).filter(|row| filled(&above[*row].1) >= min_filled);
    heads().find(|row| names_links(&above[*row].1)).or_else(|| heads().next())
}

/// Whether a row holds totals. "Sum" is not in the list, because it is also a name. Canvas's
/// gradebook has the possible points in its first row, and the report of a Moodle quiz has averages
/// in its last ones.
pub(super) fn is_totals_row(cells: &[String]) -> bool {
    const WORDS: &str = "total|totals|grand total|average|overall average|group average|points \
        possible|summe|gesamt|gesamtdurchschnitt|gruppendurchschnitt";
    let mut words = cells.iter().map(|cell| cell.trim_matches(|c: char| !c.is_alphabetic()));
    words
        .find(|word| !word.is_empty())
        .is_some_and(|word| WORDS.split('|').any(|known| known == word.to_lowercase()))
}
