//! Files that hold other files: archives, and the documents of office programs, which are archives of XML.
//!
//! Spreadsheets are read natively only: their reader would add 320 kB to what every visitor of the page loads.

use std::io::{Cursor, Read};

#[cfg(not(target_arch = "wasm32"))]
use calamine::{Data, Reader, Sheets, open_workbook_auto_from_rs};
use zip::ZipArchive;

use crate::submissions::MAX_SUBMISSION_BYTES;
use crate::submissions::table::Rows;

const MAX_FILES: usize = 10_000;

/// The contents of an archive.
pub(super) enum ArchiveContents {
    Files(Vec<(String, Vec<u8>)>),
    Sheets(Vec<Rows>),
    /// The text of a word processor's document.
    Letter(String),
}

const OLD_OFFICE: &[u8] = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1";

/// Whether a file is an archive, judging by its magic bytes.
pub(super) fn has_archive_magic(bytes: &[u8]) -> bool {
    const ZIP: &[u8] = b"PK\x03\x04";
    const EMPTY_ZIP: &[u8] = b"PK\x05\x06";
    [ZIP, EMPTY_ZIP, OLD_OFFICE].iter().any(|begin| bytes.starts_with(begin))
}

/// Opens an archive; `None` if the file is not one.
pub(super) fn open(bytes: &[u8]) -> Option<Result<ArchiveContents, &'static str>> {
    if bytes.starts_with(OLD_OFFICE) {
        return Some(sheets(bytes).map(ArchiveContents::Sheets));
    }
    has_archive_magic(bytes).then(|| unpack(bytes).and_then(|files| read(bytes, files)))
}

/// Unpacks a ZIP file, with a limit on the total size.
fn unpack(bytes: &[u8]) -> Result<Vec<(String, Vec<u8>)>, &'static str> {
    const DAMAGED: &str = "this archive is damaged";
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| DAMAGED)?;
    if archive.len() > MAX_FILES {
        return Err("this archive has too many files");
    }
    let (mut files, mut left) = (Vec::new(), MAX_SUBMISSION_BYTES);
    for place in 0..archive.len() {
        let file =
            archive.by_index(place).map_err(|_| "this archive is damaged or has a password")?;
        if !file.is_file() {
            continue;
        }
        let name = file.name().map(|name| name.into_owned());
        let (name, mut content) = (name.unwrap_or_else(|_| format!("file {place}")), Vec::new());
        file.take(left + 1).read_to_end(&mut content).map_err(|_| DAMAGED)?;
        let length = content.len() as u64;
        left = left.checked_sub(length).ok_or("this archive is too large")?;
        files.push((name, content));
    }
    Ok(files)
}

/// Distinguishes spreadsheets, text documents and plain archives by the files inside.
fn read(bytes: &[u8], files: Vec<(String, Vec<u8>)>) -> Result<ArchiveContents, &'static str> {
    let file = |name: &str| files.iter().find(|(known, _)| known == name).map(|(_, file)| file);
    let text = |name: &str| file(name).map(|file| String::from_utf8_lossy(file));
    let is_sheet = |name: &str| text(name).is_some_and(|kind| kind.contains("spreadsheet"));
    if file("xl/workbook.xml").or(file("xl/workbook.bin")).is_some() || is_sheet("mimetype") {
        return sheets(bytes).map(ArchiveContents::Sheets);
    }
    let written = ["word/document.xml", "content.xml"].into_iter().find_map(text);
    let Some(written) = written else { return Ok(ArchiveContents::Files(files)) };
    // The targets of the hyperlinks, which may differ from the visible text.
    let behind = text("word/_rels/document.xml.rels").unwrap_or_default();
    Ok(ArchiveContents::Letter(format!("{behind}\n{}", without_tags(&written))))
}

/// The text of an XML file, one line per paragraph. Word processors may split a word with tags.
fn without_tags(xml: &str) -> String {
    let mut words = String::new();
    for part in xml.split('<') {
        let (tag, text) = part.split_once('>').unwrap_or(("", part));
        // A hyperlink's target in OpenDocument.
        if let Some((_, address)) = tag.split_once("xlink:href=\"") {
            words.push_str(address.split('"').next().unwrap_or_default());
            words.push(' ');
        }
        if matches!(tag, "/w:p" | "/text:p" | "/text:h") {
            words.push('\n');
        }
        words.push_str(text);
    }
    words
}

#[cfg(target_arch = "wasm32")]
fn sheets(_: &[u8]) -> Result<Vec<Rows>, &'static str> {
    Err("the page can't read spreadsheets: save it as CSV, or use `kvorum grade`")
}

#[cfg(not(target_arch = "wasm32"))]
fn sheets(bytes: &[u8]) -> Result<Vec<Rows>, &'static str> {
    const NONE: &str = "this spreadsheet can't be read: save it as CSV";
    let mut book = open_workbook_auto_from_rs(Cursor::new(bytes)).map_err(|_| NONE)?;
    let mut sheets = Vec::new();
    for (name, mut range) in book.worksheets() {
        for (place, link) in hyperlinks(&mut book, &name) {
            // The link of a cell outside the table would make the table as large as the sheet.
            if let Some(text) = range.get_value(place).map(|cell| format!("{link} {cell}")) {
                range.set_value(place, Data::String(text));
            }
        }
        let above = range.start().map_or(0, |(row, _)| u64::from(row));
        let cells = |row: &[Data]| row.iter().map(cell_text).collect();
        let rows = (above + 1..).zip(range.rows()).map(|(line, row)| (line, cells(row)));
        sheets.push(rows.collect::<Rows>());
    }
    // Sheets without links contain only lists or notes.
    let has_links =
        |rows: &Rows| rows.iter().flat_map(|(_, cells)| cells).any(|cell| cell.contains('#'));
    if sheets.iter().any(has_links) {
        sheets.retain(has_links);
    } else {
        sheets.truncate(1);
    }
    Ok(sheets)
}

/// The answers that are behind the visible text of cells, each with its row and column.
#[cfg(not(target_arch = "wasm32"))]
fn hyperlinks(book: &mut Sheets<Cursor<&[u8]>>, sheet: &str) -> Vec<((u32, u32), String)> {
    let mut links = Vec::new();
    if let Sheets::Xlsx(book) = book {
        for link in book.hyperlinks_by_sheet_name(sheet).unwrap_or_default() {
            // Excel stores the part after `#` as a location.
            let parts: Vec<String> = link.target.into_iter().chain(link.location).collect();
            links.push((link.range.start, parts.join("#")));
        }
    }
    // `HYPERLINK("address", "text")`
    let formulas = book.worksheet_formula(sheet).unwrap_or_default();
    let (top, left) = formulas.start().unwrap_or_default();
    for (row, column, formula) in formulas.used_cells() {
        let address = formula.split('"').nth(1).unwrap_or_default();
        links.push(((top + row as u32, left + column as u32), address.to_string()));
    }
    links.retain(|(_, link)| !super::links(link).is_empty());
    links
}

/// The text of a cell. A spreadsheet stores a date as a number of days, which is written as `2031-03-14 22:04:48`.
#[cfg(not(target_arch = "wasm32"))]
fn cell_text(cell: &Data) -> String {
    match cell {
        Data::DateTime(time) if time.is_duration() || time.as_f64() < 1.0 => {
            let sign = if time.as_f64() < 0.0 { "-" } else { "" };
            let seconds = (time.as_f64().abs() * 86_400.0).round() as u64;
            format!("{sign}{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
        }
        Data::DateTime(time) => match time.to_ymd_hms_milli() {
            (year, month, day, 0, 0, 0, _) => format!("{year}-{month:02}-{day:02}"),
            (year, month, day, hour, minute, second, _) => {
                format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}")
            }
        },
        cell => cell.to_string(),
    }
}
