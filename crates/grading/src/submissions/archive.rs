//! Opens ZIP archives and office documents, most of which are ZIP archives of XML files.

use std::io::{Cursor, Read};

use kvorum_course::MAX_SUBMISSION_BYTES;
use roxmltree::{Document, Node};
use zip::ZipArchive;

use crate::submissions::skipped::SkipReason;
use crate::submissions::spreadsheet;
use crate::submissions::table::Rows;

pub(super) const MAX_FILES: usize = 10_000;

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
pub(super) fn open(bytes: &[u8]) -> Option<Result<ArchiveContents, SkipReason>> {
    if bytes.starts_with(LEGACY_OFFICE_MAGIC) {
        return Some(spreadsheet::other(bytes).map(ArchiveContents::Sheets));
    }
    if !has_archive_magic(bytes) {
        return None;
    }
    Some(unpack(bytes).and_then(|files| interpret(bytes, files)))
}

/// Returns the path and contents of each file in a ZIP archive, with a limit on their total size.
pub(super) fn unpack(bytes: &[u8]) -> Result<Vec<(String, Vec<u8>)>, SkipReason> {
    const DAMAGED: SkipReason = SkipReason::Unusable("this archive is damaged");
    const LOCKED: SkipReason =
        SkipReason::Unusable("this archive is damaged or password-protected");

    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| DAMAGED)?;

    let mut files = Vec::new();
    let mut bytes_left = MAX_SUBMISSION_BYTES;
    for index in 0..archive.len() {
        let file = archive.by_index(index).map_err(|_| LOCKED)?;
        if file.is_dir() {
            continue;
        }
        if files.len() == MAX_FILES {
            return Err(SkipReason::TooManyFiles);
        }

        let is_symlink = file.is_symlink();
        let name = file.name().map(|name| name.into_owned());
        let name = name.unwrap_or_else(|_| format!("file {index}"));

        // Reading one extra byte reveals a file that's too large, without unpacking all of it.
        let mut content = Vec::new();
        file.take(bytes_left + 1).read_to_end(&mut content).map_err(|_| DAMAGED)?;
        let length = content.len() as u64;
        bytes_left = bytes_left.checked_sub(length).ok_or(SkipReason::TooLargeUnpacked)?;

        // A link counts toward the limit too, because calamine would unpack it like any other part.
        if !is_symlink {
            files.push((name, content));
        }
    }
    Ok(files)
}

/// Reads a ZIP archive as a spreadsheet, a document, or plain files, judging by the `files` in it.
fn interpret(bytes: &[u8], files: Vec<(String, Vec<u8>)>) -> Result<ArchiveContents, SkipReason> {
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
    let body =
        Document::parse(&body).map_err(|_| SkipReason::Unusable("this document is damaged"))?;

    // Word stores the targets of hyperlinks separately, and they may differ from the visible text.
    let link_targets = text("word/_rels/document.xml.rels").unwrap_or_default();
    Ok(ArchiveContents::Document(format!("{link_targets}\n{}", document_text(&body))))
}

/// Extracts the text from a document's XML, with one line per paragraph. Other tags leave no gap,
/// because word processors may put them in the middle of a word.
fn document_text(document: &Document<'_>) -> String {
    const XLINK_NAMESPACE: &str = "http://www.w3.org/1999/xlink";
    let ends_line =
        |node: Node<'_, '_>| ["p", "h", "br", "line-break"].contains(&node.tag_name().name());

    let mut text = String::new();
    for node in document.descendants() {
        if ends_line(node) || node.prev_sibling().is_some_and(ends_line) {
            text.push('\n');
        }

        // OpenDocument stores a hyperlink's target in the tag.
        if let Some(target) = node.attribute((XLINK_NAMESPACE, "href")) {
            text.push_str(target);
            text.push(' ');
        }
        if node.is_text() {
            text.push_str(node.text().unwrap_or_default());
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    #[test]
    fn a_symbolic_link_counts_toward_the_unpacked_size() {
        let target = "x".repeat(MAX_SUBMISSION_BYTES as usize + 1);
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        archive.add_symlink("content.xml", target, SimpleFileOptions::default()).unwrap();

        let bytes = archive.finish().unwrap().into_inner();

        assert_eq!(unpack(&bytes), Err(SkipReason::TooLargeUnpacked));
    }
}
