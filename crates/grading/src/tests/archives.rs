//! Submissions in archives, documents, and spreadsheets.

use kvorum_course::CHALLENGES;

use super::submissions::{class_from_files, signed_links, solution_link, summaries, zip_archive};

/// A Word document in which `link` is split across two runs of text.
fn docx_with_link(link: &str) -> Vec<u8> {
    let document = format!(
        "<w:p xmlns:w=\"urn:word\"><w:r><w:t>Here: {}</w:t></w:r><w:r><w:t>{}</w:t></w:r></w:p>",
        &link[..50],
        &link[50..]
    );

    zip_archive(&[("[Content_Types].xml", b"<x/>"), ("word/document.xml", document.as_bytes())])
}

/// An Excel workbook with the columns Name and Link, and Çelik's `link` in row 3.
fn xlsx_with_link(link: &str) -> Vec<u8> {
    let sheet = "<worksheet \
        xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\"><sheetData><row \
        r=\"1\"><c r=\"A1\" t=\"inlineStr\"><is><t>Name</t></is></c><c r=\"B1\" \
        t=\"inlineStr\"><is><t>Link</t></is></c></row><row r=\"3\"><c r=\"A3\" \
        t=\"inlineStr\"><is><t>Çelik</t></is></c><c r=\"B3\" \
        t=\"inlineStr\"><is><t>LINK</t></is></c></row></sheetData></worksheet>"
        .replace("LINK", link);
    zip_archive(&[
        ("[Content_Types].xml", b"<Types \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/content-types\"/>"),
        ("_rels/.rels", b"<Relationships \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\"><Relationship \
            Id=\"rId1\" \
            Type=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships/officeDocument\" \
            Target=\"xl/workbook.xml\"/></Relationships>"),
        ("xl/workbook.xml", b"<workbook \
            xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\" \
            xmlns:r=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships\"><sheets><sheet \
            name=\"A\" sheetId=\"1\" r:id=\"rId1\"/></sheets></workbook>"),
        ("xl/_rels/workbook.xml.rels", b"<Relationships \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\"><Relationship \
            Id=\"rId1\" \
            Type=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet\" \
            Target=\"worksheets/sheet1.xml\"/></Relationships>"),
        ("xl/worksheets/sheet1.xml", sheet.as_bytes()),
    ])
}

#[test]
fn links_are_found_in_an_archives_documents_and_other_files_are_skipped() {
    let links = signed_links();
    let document = docx_with_link(&links[1].1);
    let workbook = xlsx_with_link(&links[2].1);
    let download = zip_archive(&[
        ("Ada_1_assignsubmission_file/answer.txt", links[0].1.as_bytes()),
        ("Ada_1_assignsubmission_file/.DS_Store", b"\0\0\0\x01Bud1"),
        ("__MACOSX/Ada/._answer.txt", b"\0\x05\x16\x07"),
        ("Bob_2/mine.docx", &document),
        ("Eve_3/empty.txt", b" \r\n"),
        ("desktop.ini", b"[.ShellClassInfo]"),
        ("photo.png", b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR"),
        ("marks.xlsx", &workbook),
    ]);
    let class = class_from_files(&[("class.zip", download)]);

    assert_eq!(
        summaries(&class),
        [
            "class.zip/Ada_1_assignsubmission_file/answer.txt Ada: passed",
            "class.zip/Bob_2/mine.docx Bjørn: passed",
            "class.zip/Eve_3/empty.txt : this file is empty",
            "class.zip/marks.xlsx:3 Çelik: passed",
        ]
    );

    // The three system files and the photo are skipped.
    assert_eq!(class.skipped.len(), 4, "{:?}", class.skipped);
}

#[test]
fn a_picture_is_reported_only_if_its_student_sent_no_link() {
    let link = solution_link(CHALLENGES[0].text, "Ada");
    let mut moodle = class_from_files(&[
        ("m/Ada L_1_assignsubmission_file/shot.png", b"\x89PNG\r\n\x1a\n\0".to_vec()),
        ("m/Bob_2_assignsubmission_file/shot.png", b"\x89PNG\r\n\x1a\n\0".to_vec()),
        ("m/Bob_2_assignsubmission_file/a.txt", link.into_bytes()),
    ]);
    moodle.complete();

    let picture =
        "m/Ada L_1_assignsubmission_file/shot.png Ada L: this file isn't text, so ask for the link";
    assert_eq!(summaries(&moodle), ["m/Bob_2_assignsubmission_file/a.txt Bob: passed", picture]);
}

#[test]
fn zip_bombs_and_truncated_archives_are_skipped() {
    // 80 MiB of spaces compress to less than 1 MiB.
    let spaces = vec![b' '; 40 << 20];
    let bomb = zip_archive(&[("a.txt", &spaces), ("b.txt", &spaces)]);
    assert!(bomb.len() < 1 << 20);

    let class = class_from_files(&[
        ("bomb.zip", bomb.clone()),
        ("cut.zip", bomb[..bomb.len() / 2].to_vec()),
    ]);

    assert!(class.answers.is_empty());
    let reasons: Vec<_> = class.skipped.iter().map(|(_, reason)| reason.to_string()).collect();
    let too_large = "this archive is too large; the limit is 64 MiB when unpacked";
    assert_eq!(reasons, [too_large, "this archive is damaged"]);
}

#[test]
fn a_file_that_exceeds_a_limit_is_skipped_with_the_limit() {
    let names: Vec<String> = (0..10_001).map(|number| format!("{number}.txt")).collect();
    let empty_files: Vec<(&str, &[u8])> = names.iter().map(|name| (&**name, &b""[..])).collect();
    let nested = (0..4).fold(b"text".to_vec(), |inner, _| zip_archive(&[("a.zip", &inner)]));

    let class = class_from_files(&[
        ("many.zip", zip_archive(&empty_files)),
        ("nested.zip", nested),
        ("large.txt", vec![b' '; (64 << 20) + 1]),
    ]);

    let reasons: Vec<_> = class.skipped.iter().map(|(_, reason)| reason.to_string()).collect();
    assert_eq!(
        reasons,
        [
            "this archive has too many files; the limit is 10,000",
            "the archives are nested too deeply; the limit is 3 levels",
            "it is too large to grade; the limit is 64 MiB",
        ]
    );
}

#[test]
fn an_open_document_gives_the_targets_of_its_hyperlinks_and_its_paragraphs() {
    let links = signed_links();
    let content = format!(
        "<text xmlns:xlink=\"http://www.w3.org/1999/xlink\">\
         <p><a xlink:href=\"{}\">mine</a></p><p>{}</p><p>Thanks</p></text>",
        links[0].1, links[1].1
    );

    let class = class_from_files(&[
        ("a.odt", zip_archive(&[("content.xml", content.as_bytes())])),
        ("cut.odt", zip_archive(&[("content.xml", &content.as_bytes()[..200])])),
    ]);

    let names: Vec<_> = class.answers.iter().map(|it| &*it.answer.as_ref().unwrap().name).collect();
    assert_eq!(names, ["Ada", "Bjørn"]);
    assert_eq!(class.skipped[0].1.to_string(), "this document is damaged");
}
