//! Files that hold other files: archives, and the documents of office programs, which are archives
//! of XML.

use std::io::{Cursor, Read};

use zip::ZipArchive;

use crate::grading::submissions::table::Rows;
use crate::grading::submissions::{MAX_SUBMISSION_BYTES, spreadsheet};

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
        return Some(spreadsheet::other(bytes).map(ArchiveContents::Sheets));
    }
    has_archive_magic(bytes).then(|| unpack(bytes).and_then(|files| read(bytes, files)))
}

/// Unpacks a ZIP file, with a limit on the total size.
pub(super) fn unpack(bytes: &[u8]) -> Result<Vec<(String, Vec<u8>)>, &'static str> {
    const DAMAGED: &str = "this archive is damaged";
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| DAMAGED)?;
    if archive.len() > MAX_FILES {
        return Err("this archive has too many files");
    }
    let (mut files, mut left) = (Vec::new(), MAX_SUBMISSION_BYTES);
    for place in 0..archive.len() {
        let file =
            archive.by_index(place).map_err(|_| "this archive is damaged or password-protected")?;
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
    if file("xl/workbook.xml").is_some() {
        return spreadsheet::xlsx(&files).map(ArchiveContents::Sheets);
    } else if file("xl/workbook.bin").is_some() || is_sheet("mimetype") {
        return spreadsheet::other(bytes).map(ArchiveContents::Sheets);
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
