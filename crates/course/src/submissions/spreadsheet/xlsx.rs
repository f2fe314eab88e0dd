//! Reads the cells of an `.xlsx` file (ECMA-376, part 1, section 18) from its unpacked parts.

use std::collections::{BTreeMap, BTreeSet};

use roxmltree::{Document, Node};

use super::{add_link, address_in, date_text, duration_text};
use crate::submissions::table::Rows;

/// The most cells of a sheet, including the empty ones in its rows.
const MAX_CELLS: usize = 5_000_000;

/// The texts of a sheet by row and column, both counted from 1.
type Cells = BTreeMap<(u64, u64), String>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum NumberFormat {
    Plain,
    Date,
    Duration,
}

struct Workbook<'a> {
    files: &'a [(String, Vec<u8>)],
    strings: Vec<String>,
    /// The number format of each style.
    formats: Vec<NumberFormat>,
    /// The days from 1899-12-30 to the day that has the number 0.
    epoch: f64,
}

/// `None` if a part is missing or damaged.
pub(super) fn sheets(files: &[(String, Vec<u8>)]) -> Option<Vec<Rows>> {
    let mut book = Workbook { files, strings: Vec::new(), formats: Vec::new(), epoch: 0.0 };
    let index = book.part("xl/workbook.xml")?;
    let is_1904 = |it| matches!(attribute(it, "date1904"), Some("1" | "true"));
    if elements(index.root(), "workbookPr").any(is_1904) {
        book.epoch = 1_462.0;
    }
    if let Some(strings) = book.part("xl/sharedStrings.xml") {
        book.strings = elements(strings.root(), "si").map(rich_text).collect();
    }
    book.formats = book.part("xl/styles.xml").map_or(Vec::new(), |styles| formats(styles.root()));
    let targets = book.relationships("xl/workbook.xml");
    let sheet = |sheet| {
        let target = targets.get(attribute(sheet, "id")?)?;
        let path = target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
        rows(book.cells(&path)?)
    };
    elements(index.root(), "sheet").map(sheet).collect()
}

impl<'a> Workbook<'a> {
    fn part(&self, path: &str) -> Option<Document<'a>> {
        let is_it = |name: &str| name.replace('\\', "/").eq_ignore_ascii_case(path);
        let (_, bytes) = self.files.iter().find(|(name, _)| is_it(name))?;
        Document::parse(str::from_utf8(bytes).ok()?).ok()
    }

    /// The targets that a part refers to, by their ids.
    fn relationships(&self, path: &str) -> BTreeMap<String, String> {
        let (folder, name) = path.rsplit_once('/').unwrap_or_default();
        let Some(part) = self.part(&format!("{folder}/_rels/{name}.rels")) else {
            return BTreeMap::new();
        };
        let pair = |it| Some((attribute(it, "Id")?.into(), attribute(it, "Target")?.into()));
        elements(part.root(), "Relationship").filter_map(pair).collect()
    }

    fn cells(&self, path: &str) -> Option<Cells> {
        let sheet = self.part(path)?;
        let mut cells = Cells::new();
        // A row or a cell without a reference follows the previous one.
        let mut at = (0_u64, 0_u64);
        for row in elements(sheet.root(), "row") {
            let number = attribute(row, "r").and_then(|it| it.parse().ok());
            at = (number.unwrap_or(at.0.saturating_add(1)), 0);
            for cell in elements(row, "c") {
                at = attribute(cell, "r").and_then(position).unwrap_or((at.0, at.1 + 1));
                let mut text = self.text(cell).unwrap_or_default();
                add_link(&mut text, child_text(cell, "f").map_or("", address_in));
                cells.extend((!text.is_empty()).then_some((at, text)));
            }
        }
        let targets = self.relationships(path);
        for link in elements(sheet.root(), "hyperlink") {
            let target = attribute(link, "id").and_then(|id| targets.get(id)).map(String::as_str);
            // Excel stores the part after `#` as a location.
            let parts: Vec<_> = target.into_iter().chain(attribute(link, "location")).collect();
            if let Some(at) = attribute(link, "ref").and_then(position) {
                add_link(cells.entry(at).or_default(), &parts.join("#"));
            }
        }
        Some(cells)
    }

    fn text(&self, cell: Node<'_, '_>) -> Option<String> {
        let value = child_text(cell, "v");
        Some(match attribute(cell, "t") {
            Some("s") => self.strings.get(value?.parse::<usize>().ok()?)?.clone(),
            Some("inlineStr") => rich_text(cell),
            Some("b") => (value? != "0").to_string(),
            None | Some("n") => {
                let number: f64 = value?.parse().ok()?;
                let style = attribute(cell, "s").and_then(|it| it.parse().ok()).unwrap_or(0_usize);
                match self.formats.get(style) {
                    None | Some(NumberFormat::Plain) => number.to_string(),
                    Some(NumberFormat::Date) if number >= 1.0 => date(number + self.epoch),
                    Some(_) => duration_text(number),
                }
            }
            Some(_) => value?.to_owned(),
        })
    }
}

/// The rows that have a text, each with all columns that have one.
fn rows(mut cells: Cells) -> Option<Rows> {
    cells.retain(|_, text| !text.is_empty());
    let lines: BTreeSet<u64> = cells.keys().map(|at| at.0).collect();
    let columns: BTreeSet<u64> = cells.keys().map(|at| at.1).collect();
    let is_small = lines.len().saturating_mul(columns.len()) <= MAX_CELLS;
    let row = |line| {
        let cell = |column: &u64| cells.remove(&(line, *column)).unwrap_or_default();
        (line, columns.iter().map(cell).collect())
    };
    is_small.then(|| lines.into_iter().map(row).collect())
}

/// The row and the column of `AB12`, or of the first cell of a range.
fn position(reference: &str) -> Option<(u64, u64)> {
    let cell = reference.split(':').next()?;
    let (letters, digits) = cell.split_at(cell.find(|it: char| !it.is_ascii_uppercase())?);
    let letters = Some(letters).filter(|it| it.len() <= 3)?;
    let column = letters.bytes().fold(0, |sum, letter| 26 * sum + u64::from(letter - b'A') + 1);
    Some((digits.parse().ok()?, column))
}

/// The text of a string's runs, without the phonetic ones.
fn rich_text(string: Node<'_, '_>) -> String {
    let is_shown = |run: &Node<'_, '_>| !run.ancestors().any(|it| it.has_tag_name("rPh"));
    let mut text = String::new();
    for run in elements(string, "t").filter(is_shown) {
        let part = run.text().unwrap_or_default();
        text += if attribute(run, "space") == Some("preserve") { part } else { part.trim_ascii() };
    }
    text.replace("_x000D_", "\r")
}

fn formats(styles: Node<'_, '_>) -> Vec<NumberFormat> {
    let pair = |it| Some((attribute(it, "numFmtId")?, attribute(it, "formatCode")?));
    let custom: BTreeMap<_, _> = elements(styles, "numFmt").filter_map(pair).collect();
    let format = |style| {
        let id = attribute(style, "numFmtId").unwrap_or_default();
        match (custom.get(id), id.parse()) {
            (Some(code), _) => custom_format(code),
            (None, Ok(14..=22 | 45 | 47)) => NumberFormat::Date,
            (None, Ok(46)) => NumberFormat::Duration,
            _ => NumberFormat::Plain,
        }
    };
    elements(styles, "cellXfs").flat_map(|all| elements(all, "xf")).map(format).collect()
}

/// Classifies a code such as `d/m/yy\ h:mm` or `[h]:mm`. Quoted text, escaped letters and other brackets don't count.
fn custom_format(code: &str) -> NumberFormat {
    let code = code.to_ascii_lowercase();
    let mut letters = code.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '"' => drop(letters.find(|it| *it == '"')),
            '\\' | '_' | '*' => drop(letters.next()),
            '[' => {
                let inside: String = letters.by_ref().take_while(|it| *it != ']').collect();
                if inside.chars().all(|it| "hms".contains(it)) {
                    return NumberFormat::Duration;
                }
            }
            'y' | 'm' | 'd' | 'h' | 's' => return NumberFormat::Date,
            _ => {}
        }
    }
    NumberFormat::Plain
}

/// The date that is this many days after 1899-12-30.
fn date(days: f64) -> String {
    /// The year 9999 ends here.
    const MAX_DAYS: f64 = 2_958_466.0;
    let seconds = (days.min(MAX_DAYS) * 86_400_000.0).round() as u64 / 1_000;
    // Days since March 1 of the year 0, so that a leap day is the last day of its year.
    let day = seconds / 86_400 + 693_899;
    let first_day = |year: u64| 365 * year + year / 4 - year / 100 + year / 400;
    let year = (0..=day / 365).rfind(|year| first_day(*year) <= day).unwrap_or_default();
    let of_year = day - first_day(year);
    let month = (5 * of_year + 2) / 153;
    let of_month = of_year - (153 * month + 2) / 5 + 1;
    date_text((year + month / 10, (month + 2) % 12 + 1, of_month), seconds % 86_400)
}

/// The elements with this name below a node. Writers use several namespaces and prefixes, so these are ignored.
fn elements<'a, 'x>(node: Node<'a, 'x>, name: &'static str) -> impl Iterator<Item = Node<'a, 'x>> {
    node.descendants().filter(move |it| it.has_tag_name(name))
}

fn attribute<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attributes().find(|it| it.name() == name).map(|it| it.value())
}

fn child_text<'a>(node: Node<'a, '_>, name: &'static str) -> Option<&'a str> {
    elements(node, name).next()?.text()
}

#[cfg(all(test, not(target_arch = "wasm32")))]
mod tests {
    use std::{env, fs};

    use super::*;
    use crate::submissions::archive::unpack;
    use crate::submissions::spreadsheet::other;

    /// `KVORUM_SPREADSHEETS` names another folder of files to compare.
    #[test]
    fn the_cells_are_those_that_calamine_reads() {
        let own = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/cli/platforms/downloads");
        let folder = env::var("KVORUM_SPREADSHEETS").unwrap_or(own.into());
        let files = test_support::folder::entries(folder).into_iter();
        let files: Vec<_> = files.filter(|it| it.extension() == Some("xlsx".as_ref())).collect();
        let texts = |sheets: Vec<Rows>| -> Vec<(u64, String)> {
            let rows = sheets.into_iter().flatten();
            let cells = rows.flat_map(|(line, row)| row.into_iter().map(move |it| (line, it)));
            cells.filter(|(_, text)| !text.is_empty()).collect()
        };
        assert!(!files.is_empty());
        let mut faults = Vec::new();
        for file in files {
            let bytes = fs::read(&file).unwrap();
            let Some(expected) = other::sheets(&bytes).map(texts) else { continue };
            let found = texts(sheets(&unpack(&bytes).unwrap()).unwrap_or_default());
            // Only our reader puts a hyperlink before the text.
            let differs = |(a, b): &(&(u64, String), &(u64, String))| {
                a != b && !(a.0 == b.0 && a.1.contains('#') && a.1.ends_with(&b.1))
            };
            let first = found.iter().zip(&expected).find(differs);
            if first.is_some() || found.len() != expected.len() {
                faults.push(format!("{}: {first:?}", file.display()));
            }
        }
        assert!(faults.is_empty(), "{faults:#?}");
    }

    #[test]
    fn numbers_become_dates() {
        assert_eq!(date(36_585.0), "2000-02-29");
        assert_eq!(date(47_921.92), "2031-03-14 22:04:48");
        assert_eq!(date(46_022.5), "2025-12-31 12:00:00");
        let is_date = |code| custom_format(code) == NumberFormat::Date;
        assert!(is_date("[$-409]d/m/yy") && !is_date("0.0\"days\"") && !is_date("[Red]General"));
        assert!(custom_format("[hh]:mm") == NumberFormat::Duration);
    }
}
