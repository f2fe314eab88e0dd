//! Opens ZIP archives and office documents, most of which are ZIP archives of XML files.

use std::io::{Cursor, Read};

use zip::ZipArchive;

use crate::grading::submissions::table::Rows;
use crate::grading::submissions::{MAX_SUBMISSION_BYTES, spreadsheet};

const MAX_FILES: usize = 10_000;

pub(super) enum ArchiveContents {
    Files(Vec<(String, Vec<u8>)>),
    Sheets(Vec<Rows>),
    /// The text of a word processor's document.
    Document(String),
}

/// The first bytes of the older, binary Office formats, such as `.xls`.
const LEGACY_OFFICE_MAGIC: &[u8] = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1";

/// Whether a file is an archive, judging by its magic bytes.
pub(super) fn has_archive_magic(bytes: &[u8]) -> bool {
    const ZIP: &[u8] = b"PK\x03\x04";
    const EMPTY_ZIP: &[u8] = b"PK\x05\x06";
    [ZIP, EMPTY_ZIP, LEGACY_OFFICE_MAGIC].iter().any(|magic| bytes.starts_with(magic))
}

/// Opens an archive, or returns `None` if the file isn't one.
pub(super) fn open(bytes: &[u8]) -> Option<Result<ArchiveContents, &'static str>> {
    if bytes.starts_with(LEGACY_OFFICE_MAGIC) {
        return Some(spreadsheet::other(bytes).map(ArchiveContents::Sheets));
    }
    if !has_archive_magic(bytes) {
        return None;
    }
    Some(unpack(bytes).and_then(|files| interpret(bytes, files)))
}

/// Returns the path and contents of each file in a ZIP archive, with a limit on their total size.
pub(super) fn unpack(bytes: &[u8]) -> Result<Vec<(String, Vec<u8>)>, &'static str> {
    const DAMAGED: &str = "this archive is damaged";
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| DAMAGED)?;
    if archive.len() > MAX_FILES {
        return Err("this archive has too many files");
    }

    let mut files = Vec::new();
    let mut bytes_left = MAX_SUBMISSION_BYTES;
    for index in 0..archive.len() {
        let file =
            archive.by_index(index).map_err(|_| "this archive is damaged or password-protected")?;
        if !file.is_file() {
            continue;
        }
        let name = file.name().map(|name| name.into_owned());
        let name = name.unwrap_or_else(|_| format!("file {index}"));

        // Reading one extra byte reveals a file that's too large, without unpacking all of it.
        let mut content = Vec::new();
        file.take(bytes_left + 1).read_to_end(&mut content).map_err(|_| DAMAGED)?;
        let length = content.len() as u64;
        bytes_left = bytes_left.checked_sub(length).ok_or("this archive is too large")?;
        files.push((name, content));
    }
    Ok(files)
}

/// Reads a ZIP archive as a spreadsheet, a document, or plain files, judging by the `files` in it.
fn interpret(bytes: &[u8], files: Vec<(String, Vec<u8>)>) -> Result<ArchiveContents, &'static str> {
    let file = |name: &str| files.iter().find(|(known, _)| known == name).map(|(_, file)| file);
    let text = |name: &str| file(name).map(|file| String::from_utf8_lossy(file));

    if file("xl/workbook.xml").is_some() {
        return spreadsheet::xlsx(&files).map(ArchiveContents::Sheets);
    }
    let is_xlsb = file("xl/workbook.bin").is_some();
    let is_ods = text("mimetype").is_some_and(|mime_type| mime_type.contains("spreadsheet"));
    if is_xlsb || is_ods {
        return spreadsheet::other(bytes).map(ArchiveContents::Sheets);
    }

    let body = ["word/document.xml", "content.xml"].into_iter().find_map(text);
    let Some(body) = body else { return Ok(ArchiveContents::Files(files)) };

    // Word stores the targets of hyperlinks separately, and they may differ from the visible text.
    let link_targets = text("word/_rels/document.xml.rels").unwrap_or_default();
    Ok(ArchiveContents::Document(format!("{link_targets}\n{}", without_tags(&body))))
}

/// Extracts the text from a document's XML, with one line per paragraph. Other tags leave no gap,
/// because word processors may put them in the middle of a word.
fn without_tags(xml: &str) -> String {
    let mut plain_text = String::new();
    for part in xml.split('<') {
        let (tag, text) = part.split_once('>').unwrap_or(("", part));

        // OpenDocument stores a hyperlink's target in the tag.
        if let Some((_, target)) = tag.split_once("xlink:href=\"") {
            plain_text.push_str(target.split('"').next().unwrap_or_default());
            plain_text.push(' ');
        }
        if matches!(tag, "/w:p" | "/text:p" | "/text:h") {
            plain_text.push('\n');
        }
        plain_text.push_str(text);
    }
    plain_text
}
