//! Reads the cells of an `.xlsx` file (ECMA-376, part 1, section 18) from its unpacked parts.

use std::collections::{BTreeMap, BTreeSet};

use roxmltree::{Document, Node};

use super::number_format::NumberFormat;
use super::{add_link, address_in};
use crate::grading::submissions::table::Rows;

/// The most cells of a sheet, including the empty ones in its rows.
const MAX_CELLS: usize = 5_000_000;

/// The texts of a sheet by row and column, both counted from 1.
type Cells = BTreeMap<(u64, u64), String>;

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
    let is_1904 = |element| matches!(attribute(element, "date1904"), Some("1" | "true"));
    if elements(index.root(), "workbookPr").any(is_1904) {
        book.epoch = 1_462.0;
    }
    let strings = book.optional_part("xl/sharedStrings.xml")?;
    book.strings = elements(strings.root(), "si").map(rich_text).collect();
    book.formats = formats(book.optional_part("xl/styles.xml")?.root());
    let targets = book.relationships("xl/workbook.xml")?;
    let sheet = |sheet| {
        let target = targets.get(attribute(sheet, "id")?)?;
        let path = target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
        rows(book.cells(&path)?)
    };
    elements(index.root(), "sheet").map(sheet).collect()
}

impl<'a> Workbook<'a> {
    fn bytes(&self, path: &str) -> Option<&'a [u8]> {
        let has_path = |name: &str| name.replace('\\', "/").eq_ignore_ascii_case(path);
        self.files.iter().find(|(name, _)| has_path(name)).map(|(_, bytes)| &bytes[..])
    }

    fn part(&self, path: &str) -> Option<Document<'a>> {
        Document::parse(str::from_utf8(self.bytes(path)?).ok()?).ok()
    }

    /// A missing part counts as empty. `None` if it is damaged.
    fn optional_part(&self, path: &str) -> Option<Document<'a>> {
        if self.bytes(path).is_some() { self.part(path) } else { Document::parse("<empty/>").ok() }
    }

    /// The targets that a part refers to, by their ids.
    fn relationships(&self, path: &str) -> Option<BTreeMap<String, String>> {
        let (folder, name) = path.rsplit_once('/').unwrap_or_default();
        let part = self.optional_part(&format!("{folder}/_rels/{name}.rels"))?;
        let pair = |node| Some((attribute(node, "Id")?.into(), attribute(node, "Target")?.into()));
        Some(elements(part.root(), "Relationship").filter_map(pair).collect())
    }

    fn cells(&self, path: &str) -> Option<Cells> {
        let sheet = self.part(path)?;
        let mut cells = Cells::new();
        // A row or a cell without a reference follows the previous one.
        let mut at = (0_u64, 0_u64);
        for row in elements(sheet.root(), "row") {
            let number = attribute(row, "r").and_then(|number| number.parse().ok());
            at = (number.unwrap_or(at.0.saturating_add(1)), 0);
            for cell in elements(row, "c") {
                at = attribute(cell, "r").and_then(position).unwrap_or((at.0, at.1 + 1));
                let mut text = self.text(cell)?;
                add_link(&mut text, &address_in(child_text(cell, "f").unwrap_or_default()));
                if !text.is_empty() {
                    cells.insert(at, text);
                }
            }
        }
        let targets = self.relationships(path)?;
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

    /// `None` if the cell refers to a string that is missing.
    fn text(&self, cell: Node<'_, '_>) -> Option<String> {
        let value = child_text(cell, "v").unwrap_or_default();
        Some(match (attribute(cell, "t"), value.parse::<f64>()) {
            (Some("inlineStr"), _) => rich_text(cell),
            _ if value.is_empty() => String::new(),
            (Some("s"), _) => self.strings.get(value.trim().parse::<usize>().ok()?)?.clone(),
            (Some("b"), _) => (value != "0").to_string(),
            (None | Some("n"), Ok(number)) => {
                let style = attribute(cell, "s").and_then(|style| style.parse().ok());
                let format = self.formats.get(style.unwrap_or(0_usize));
                format.unwrap_or(&NumberFormat::Plain).show(number, self.epoch)
            }
            _ => unescape(value),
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
    let (letters, digits) = cell.split_at(cell.find(|c: char| !c.is_ascii_uppercase())?);
    let letters = Some(letters).filter(|letters| letters.len() <= 3)?;
    let column = letters.bytes().fold(0, |sum, letter| 26 * sum + u64::from(letter - b'A') + 1);
    Some((digits.parse().ok()?, column))
}

/// The text of a string's runs, without the phonetic ones.
fn rich_text(string: Node<'_, '_>) -> String {
    let is_shown = |run: &Node<'_, '_>| !run.ancestors().any(|element| element.has_tag_name("rPh"));
    let mut text = String::new();
    for run in elements(string, "t").filter(is_shown) {
        let part = run.text().unwrap_or_default();
        text += if attribute(run, "space") == Some("preserve") { part } else { part.trim_ascii() };
    }
    unescape(&text)
}

/// Replaces each `_xHHHH_` by that unit of UTF-16 (section 22.9.2.19).
fn unescape(text: &str) -> String {
    let mut units = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("_x") {
        units.extend(before.encode_utf16());
        let digits = after.get(..5).and_then(|code| code.strip_suffix('_'));
        if let Some(unit) = digits.and_then(|digits| u16::from_str_radix(digits, 16).ok()) {
            units.push(unit);
            rest = &after[5..];
        } else {
            units.extend("_x".encode_utf16());
            rest = after;
        }
    }
    String::from_utf16_lossy(&units) + rest
}

fn formats(styles: Node<'_, '_>) -> Vec<NumberFormat> {
    let pair = |element| Some((attribute(element, "numFmtId")?, attribute(element, "formatCode")?));
    let custom: BTreeMap<_, _> = elements(styles, "numFmt").filter_map(pair).collect();
    let format = |style| {
        let id = attribute(style, "numFmtId").unwrap_or_default();
        match custom.get(id) {
            Some(code) => NumberFormat::of_code(code),
            None => NumberFormat::built_in(id.parse().unwrap_or_default()),
        }
    };
    elements(styles, "cellXfs").flat_map(|all| elements(all, "xf")).map(format).collect()
}

/// The elements with this name below a node. Writers use several namespaces and prefixes, so these
/// are ignored.
fn elements<'a, 'x>(node: Node<'a, 'x>, name: &'static str) -> impl Iterator<Item = Node<'a, 'x>> {
    node.descendants().filter(move |element| element.has_tag_name(name))
}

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
    use crate::grading::submissions::archive::unpack;
    use crate::grading::submissions::spreadsheet::other;

    /// `KVORUM_SPREADSHEETS` names another folder of files to compare.
    #[test]
    fn the_cells_are_those_that_calamine_reads() {
        let own = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/cli/platforms/downloads");
        let folder = env::var("KVORUM_SPREADSHEETS").unwrap_or(own.into());
        let files = test_support::folder::entries(folder).into_iter();
        let files: Vec<_> =
            files.filter(|path| path.extension() == Some("xlsx".as_ref())).collect();
        let texts = |sheets: Vec<Rows>| -> Vec<(u64, String)> {
            let rows = sheets.into_iter().flatten();
            let cells = rows.flat_map(|(line, row)| row.into_iter().map(move |cell| (line, cell)));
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
            assert_eq!(sheets(&workbook(cell)), Some(vec![vec![(1, vec![shown.into()])]]));
        }
    }

    #[test]
    fn an_unreadable_part_or_cell_refuses_the_file() {
        let whole = workbook("<c><v>1</v></c>");
        for part in 0..whole.len() {
            let mut cut = whole.clone();
            cut[part].1.pop();
            assert_eq!(sheets(&cut), None, "{}", cut[part].0);
        }
        assert_eq!(sheets(&workbook(r#"<c t="s"><v>1</v></c>"#)), None);
    }
}
