//! Reads the cells of an `.xlsx` file (ECMA-376, part 1, section 18).
//!
//! The file is a ZIP archive of XML documents, which the standard calls parts. `xl/workbook.xml`
//! lists the sheets, and each sheet has its own part. Cells refer by index to strings and styles
//! that the whole workbook shares.

use std::collections::{BTreeMap, BTreeSet};

use roxmltree::{Document, Node};

use super::number_format::NumberFormat;
use super::{UNREADABLE, hyperlink_address, prepend_link};
use crate::submissions::skipped::SkipReason;
use crate::submissions::table::Rows;

/// The maximum number of cells in a sheet, including the empty ones that pad its rows.
pub(crate) const MAX_CELLS: usize = 5_000_000;

/// The last column that Excel allows is `XFD`.
const MAX_COLUMN_LETTERS: usize = 3;

/// The number of days from 1899-12-30 to 1904-01-01, from which some workbooks count their dates.
const EPOCH_1904: f64 = 1_462.0;

const WORKBOOK_PATH: &str = "xl/workbook.xml";

/// The text of a sheet's cells, keyed by row and column. Both are counted from 1.
type Cells = BTreeMap<(u64, u64), String>;

struct Workbook<'a> {
    /// The path and contents of each part.
    files: &'a [(String, Vec<u8>)],
    shared_strings: Vec<String>,
    /// The number format of each cell style.
    formats: Vec<NumberFormat>,
    /// The number of days from 1899-12-30 to the workbook's day 0.
    epoch: f64,
}

/// Reads every sheet from a workbook's unpacked `files`.
pub(super) fn sheets(files: &[(String, Vec<u8>)]) -> Result<Vec<Rows>, SkipReason> {
    cells_by_sheet(files).ok_or(UNREADABLE)?.into_iter().map(into_rows).collect()
}

/// Returns `None` if a part is missing or damaged.
fn cells_by_sheet(files: &[(String, Vec<u8>)]) -> Option<Vec<Cells>> {
    let mut book = Workbook { files, shared_strings: Vec::new(), formats: Vec::new(), epoch: 0.0 };
    let main_part = book.part(WORKBOOK_PATH)?;

    let is_1904 = |element| matches!(attribute(element, "date1904"), Some("1" | "true"));
    if elements(main_part.root(), "workbookPr").any(is_1904) {
        book.epoch = EPOCH_1904;
    }

    let strings = book.optional_part("xl/sharedStrings.xml")?;
    book.shared_strings = elements(strings.root(), "si").map(plain_text).collect();
    book.formats = number_formats(book.optional_part("xl/styles.xml")?.root());

    let targets = book.relationships(WORKBOOK_PATH)?;
    let read_sheet = |sheet| {
        // The target is relative to the workbook's folder, unless it starts with a slash.
        let target = targets.get(attribute(sheet, "id")?)?;
        let path = target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
        book.read_cells(&path)
    };
    elements(main_part.root(), "sheet").map(read_sheet).collect()
}

impl<'a> Workbook<'a> {
    /// Finds a file's contents, ignoring the case of its path and the direction of its slashes.
    fn file(&self, path: &str) -> Option<&'a [u8]> {
        let has_path = |name: &str| name.replace('\\', "/").eq_ignore_ascii_case(path);
        self.files.iter().find(|(name, _)| has_path(name)).map(|(_, bytes)| &bytes[..])
    }

    /// Parses the XML at `path`, or returns `None` if it's missing or damaged.
    fn part(&self, path: &str) -> Option<Document<'a>> {
        let xml = str::from_utf8(self.file(path)?).ok()?;
        Document::parse(xml).ok()
    }

    /// Like [`Self::part`], but treats a missing part as an empty document.
    fn optional_part(&self, path: &str) -> Option<Document<'a>> {
        if self.file(path).is_some() { self.part(path) } else { Document::parse("<empty/>").ok() }
    }

    /// Maps the IDs that the part at `path` uses to the paths or URLs that they stand for.
    fn relationships(&self, path: &str) -> Option<BTreeMap<String, String>> {
        let (folder, name) = path.rsplit_once('/').unwrap_or_default();
        let part = self.optional_part(&format!("{folder}/_rels/{name}.rels"))?;

        let id_and_target =
            |node| Some((attribute(node, "Id")?.into(), attribute(node, "Target")?.into()));
        Some(elements(part.root(), "Relationship").filter_map(id_and_target).collect())
    }

    /// Reads the sheet at `path`, including any homework links behind its cells.
    fn read_cells(&self, path: &str) -> Option<Cells> {
        let sheet = self.part(path)?;
        let mut cells = Cells::new();

        // A row or cell without a reference (the `r` attribute) follows the previous one.
        let mut row_number = 0_u64;
        for row in elements(sheet.root(), "row") {
            let stated_number = attribute(row, "r").and_then(|number| number.parse().ok());
            row_number = stated_number.unwrap_or(row_number.saturating_add(1));

            let mut column = 0_u64;
            for cell in elements(row, "c") {
                let stated_position = attribute(cell, "r").and_then(parse_reference);
                (row_number, column) = stated_position.unwrap_or((row_number, column + 1));

                let mut text = self.cell_text(cell)?;
                let formula = child_text(cell, "f").unwrap_or_default();
                prepend_link(&mut text, &hyperlink_address(formula));
                if !text.is_empty() {
                    cells.insert((row_number, column), text);
                }
            }
        }

        add_hyperlinks(&mut cells, sheet.root(), &self.relationships(path)?);
        Some(cells)
    }

    /// Converts a cell's value to text, or returns `None` if it refers to a missing shared string.
    fn cell_text(&self, cell: Node<'_, '_>) -> Option<String> {
        let cell_type = attribute(cell, "t");
        if cell_type == Some("inlineStr") {
            return Some(plain_text(cell));
        }

        let value = child_text(cell, "v").unwrap_or_default();
        if value.is_empty() {
            return Some(String::new());
        }

        // The types are `s` for a shared string, `b` for a Boolean, and `n` for a number.
        match (cell_type, value.parse::<f64>()) {
            (Some("s"), _) => {
                let index: usize = value.trim().parse().ok()?;
                self.shared_strings.get(index).cloned()
            }
            (Some("b"), _) => Some((value != "0").to_string()),
            (None | Some("n"), Ok(number)) => {
                let style = attribute(cell, "s").and_then(|style| style.parse().ok());
                let format = self.formats.get(style.unwrap_or(0_usize));
                Some(format.unwrap_or(&NumberFormat::Plain).apply(number, self.epoch))
            }
            _ => Some(unescape(value)),
        }
    }
}

/// Adds the hyperlinks that a sheet lists separately from its cells. `targets` has their URLs.
fn add_hyperlinks(cells: &mut Cells, sheet: Node<'_, '_>, targets: &BTreeMap<String, String>) {
    for link in elements(sheet, "hyperlink") {
        let Some(position) = attribute(link, "ref").and_then(parse_reference) else { continue };

        // Excel stores what follows the `#` separately, as the link's location.
        let url = attribute(link, "id").and_then(|id| targets.get(id)).map(String::as_str);
        let pieces: Vec<_> = url.into_iter().chain(attribute(link, "location")).collect();
        prepend_link(cells.entry(position).or_default(), &pieces.join("#"));
    }
}

/// Arranges the cells in a table, leaving out the rows and columns that are entirely empty.
fn into_rows(mut cells: Cells) -> Result<Rows, SkipReason> {
    cells.retain(|_, text| !text.is_empty());
    let row_numbers: BTreeSet<u64> = cells.keys().map(|(row, _)| *row).collect();
    let columns: BTreeSet<u64> = cells.keys().map(|(_, column)| *column).collect();
    if row_numbers.len().saturating_mul(columns.len()) > MAX_CELLS {
        return Err(SkipReason::TooManyCells);
    }

    let take_row = |row_number| {
        let take_cell = |column: &u64| cells.remove(&(row_number, *column)).unwrap_or_default();
        (row_number, columns.iter().map(take_cell).collect())
    };
    Ok(row_numbers.into_iter().map(take_row).collect())
}

/// Returns the row and column of a reference such as `AB12`, or of the first cell in a range.
fn parse_reference(reference: &str) -> Option<(u64, u64)> {
    let cell = reference.split(':').next()?;
    let (letters, digits) = cell.split_at(cell.find(|c: char| !c.is_ascii_uppercase())?);
    if letters.len() > MAX_COLUMN_LETTERS {
        return None;
    }

    // The letters are digits in base 26, where A is 1 and Z is 26.
    let column = letters.bytes().fold(0, |sum, letter| 26 * sum + u64::from(letter - b'A') + 1);
    Some((digits.parse().ok()?, column))
}

/// Joins the differently formatted runs of a string, leaving out pronunciation guides (`rPh`).
fn plain_text(string: Node<'_, '_>) -> String {
    let is_shown = |run: &Node<'_, '_>| !run.ancestors().any(|element| element.has_tag_name("rPh"));

    let mut text = String::new();
    for run in elements(string, "t").filter(is_shown) {
        let run_text = run.text().unwrap_or_default();
        let preserves_spaces = attribute(run, "space") == Some("preserve");
        text += if preserves_spaces { run_text } else { run_text.trim_ascii() };
    }
    unescape(&text)
}

/// Replaces each `_xHHHH_` with the UTF-16 code unit that it stands for (section 22.9.2.19). The
/// text is decoded at the end, because one character can take two escapes.
fn unescape(text: &str) -> String {
    const CODE_LENGTH: usize = "HHHH_".len();

    let mut code_units = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("_x") {
        code_units.extend(before.encode_utf16());

        let digits = after.get(..CODE_LENGTH).and_then(|code| code.strip_suffix('_'));
        if let Some(unit) = digits.and_then(|digits| u16::from_str_radix(digits, 16).ok()) {
            code_units.push(unit);
            rest = &after[CODE_LENGTH..];
        } else {
            // This `_x` doesn't start an escape, so it's ordinary text.
            code_units.extend("_x".encode_utf16());
            rest = after;
        }
    }
    String::from_utf16_lossy(&code_units) + rest
}

/// Lists the number format of each cell style (`xf`). A style's format ID refers either to one of
/// the workbook's custom formats or to a built-in one.
fn number_formats(styles: Node<'_, '_>) -> Vec<NumberFormat> {
    let id_and_code =
        |element| Some((attribute(element, "numFmtId")?, attribute(element, "formatCode")?));
    let custom_codes: BTreeMap<_, _> = elements(styles, "numFmt").filter_map(id_and_code).collect();

    let format_of = |style| {
        let id = attribute(style, "numFmtId").unwrap_or_default();
        match custom_codes.get(id) {
            Some(code) => NumberFormat::from_code(code),
            None => NumberFormat::built_in(id.parse().unwrap_or_default()),
        }
    };
    elements(styles, "cellXfs").flat_map(|list| elements(list, "xf")).map(format_of).collect()
}

/// Finds the elements with this name at any depth below `node`. Namespaces are ignored, because
/// they differ between the programs that write spreadsheets.
fn elements<'a, 'x>(node: Node<'a, 'x>, name: &'static str) -> impl Iterator<Item = Node<'a, 'x>> {
    node.descendants().filter(move |element| element.has_tag_name(name))
}

/// Returns the value of the attribute with this name, in any namespace.
fn attribute<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attributes().find(|attribute| attribute.name() == name).map(|attribute| attribute.value())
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
    fn our_reader_finds_the_same_cells_as_calamine() {
        let default_folder =
            concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/cli/platforms/downloads");
        let folder = env::var("KVORUM_SPREADSHEETS").unwrap_or(default_folder.into());
        let files = test_support::folder::list_entries(folder).into_iter();
        let files: Vec<_> =
            files.filter(|path| path.extension() == Some("xlsx".as_ref())).collect();

        let nonempty_cells = |sheets: Vec<Rows>| -> Vec<(u64, String)> {
            let rows = sheets.into_iter().flatten();
            let cells = rows.flat_map(|(line, row)| row.into_iter().map(move |cell| (line, cell)));
            cells.filter(|(_, text)| !text.is_empty()).collect()
        };
        assert!(!files.is_empty());

        let mut mismatches = Vec::new();
        for file in files {
            let bytes = fs::read(&file).unwrap();
            let Some(expected) = other::sheets(&bytes).map(nonempty_cells) else { continue };
            let found = nonempty_cells(sheets(&unpack(&bytes).unwrap()).unwrap_or_default());

            // Only our reader puts a hyperlink before the text.
            let differs = |(a, b): &(&(u64, String), &(u64, String))| {
                a != b && !(a.0 == b.0 && a.1.contains('#') && a.1.ends_with(&b.1))
            };
            let first_difference = found.iter().zip(&expected).find(differs);
            if first_difference.is_some() || found.len() != expected.len() {
                mismatches.push(format!("{}: {first_difference:?}", file.display()));
            }
        }

        assert!(mismatches.is_empty(), "{mismatches:#?}");
    }

    const STYLES: &str = r#"<s><cellXfs><xf numFmtId="0"/><xf numFmtId="31"/></cellXfs></s>"#;

    /// The parts of a workbook with one row.
    fn workbook(cells: &str) -> Vec<(String, Vec<u8>)> {
        let parts = [
            ("xl/workbook.xml", r#"<w><sheet id="a"/></w>"#),
            ("xl/_rels/workbook.xml.rels", r#"<r><Relationship Id="a" Target="one.xml"/></r>"#),
            ("xl/_rels/one.xml.rels", "<r/>"),
            ("xl/sharedStrings.xml", "<s><si><t>Zo_x00EB_ _xD83C__xDF89_</t></si></s>"),
            ("xl/styles.xml", STYLES),
            ("xl/one.xml", &format!("<w><row>{cells}</row></w>")),
        ];
        parts.map(|(name, text)| (name.into(), text.into())).into()
    }

    #[test]
    fn cells_are_read_as_the_sheet_shows_them() {
        for (cell, shown) in [
            (r#"<c t="s"><v>0</v></c>"#, "Zoë 🎉"),
            (r#"<c t="str"><v>a_x005F_x0041_b_x12_é_x000a_</v></c>"#, "a_x0041_b_x12_é\n"),
            (r#"<c s="1"><v>36585</v></c>"#, "2000-02-29"),
            (r##"<c t="str"><f>HYPERLINK("#answer=1.a" &amp; "b","c")</f></c>"##, "#answer=1.ab "),
            (
                r##"<c><f>IF(A1="","",HYPERLINK(CONCAT("#answer=1.a","b")))</f></c>"##,
                "#answer=1.ab ",
            ),
        ] {
            assert_eq!(sheets(&workbook(cell)), Ok(vec![vec![(1, vec![shown.into()])]]));
        }
    }

    #[test]
    fn a_workbook_with_a_truncated_part_is_rejected() {
        let whole = workbook("<c><v>1</v></c>");
        for part in 0..whole.len() {
            let mut truncated = whole.clone();
            truncated[part].1.pop();
            assert_eq!(sheets(&truncated), Err(UNREADABLE), "{}", truncated[part].0);
        }
    }

    #[test]
    fn a_workbook_that_refers_to_a_missing_shared_string_is_rejected() {
        // The only shared string has index 0.
        assert_eq!(sheets(&workbook(r#"<c t="s"><v>1</v></c>"#)), Err(UNREADABLE));
    }
}
