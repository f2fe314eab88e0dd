//! The cells that are read from an `.xlsx` file.

use super::submissions::zip_archive;
use crate::SkipReason;
use crate::submissions::archive::{self, ArchiveContents};
use crate::submissions::spreadsheet::UNREADABLE;
use crate::submissions::table::Rows;

/// The path and XML of each part of a workbook.
type Parts = [(&'static str, String); 7];

fn relationships(kind: &str, target: &str) -> String {
    let kind =
        format!("http://schemas.openxmlformats.org/officeDocument/2006/relationships/{kind}");
    format!(
        r#"<Relationships><Relationship Id="a" Type="{kind}" Target="{target}"/></Relationships>"#
    )
}

/// A workbook with one sheet, whose styles 1 to 3 are a Chinese date, a duration, and a padded ID.
pub(super) fn workbook(rows: &str) -> Parts {
    let styles = r#"<styleSheet>
        <numFmts><numFmt numFmtId="164" formatCode="0000"/></numFmts>
        <cellXfs><xf/><xf numFmtId="31"/><xf numFmtId="46"/><xf numFmtId="164"/></cellXfs>
        </styleSheet>"#;
    [
        ("_rels/.rels", relationships("officeDocument", "xl/workbook.xml")),
        ("xl/workbook.xml", r#"<workbook><sheet name="A" id="a"/></workbook>"#.into()),
        ("xl/_rels/workbook.xml.rels", relationships("worksheet", "worksheets/a.xml")),
        ("xl/sharedStrings.xml", "<sst><si><t>Zo_x00EB_ _xD83C__xDF89_</t></si></sst>".into()),
        ("xl/styles.xml", styles.into()),
        ("xl/worksheets/_rels/a.xml.rels", relationships("hyperlink", "https://example.com/")),
        ("xl/worksheets/a.xml", format!("<worksheet><sheetData>{rows}</sheetData></worksheet>")),
    ]
}

pub(super) fn pack(parts: &Parts) -> Vec<u8> {
    zip_archive(&parts.each_ref().map(|(path, xml)| (*path, xml.as_bytes())))
}

fn sheets(parts: &Parts) -> Result<Vec<Rows>, SkipReason> {
    match archive::open(&pack(parts)).unwrap()? {
        ArchiveContents::Sheets(sheets) => Ok(sheets),
        _ => panic!("the workbook wasn't recognized"),
    }
}

#[test]
fn cells_are_read_as_the_sheet_shows_them() {
    for (cell, shown) in [
        (r#"<c t="s"><v>0</v></c>"#, "Zoë 🎉"),
        (r#"<c t="str"><v>a_x005F_x0041_b_x12_é_x000a_</v></c>"#, "a_x0041_b_x12_é\n"),
        (r#"<c s="1"><v>36585</v></c>"#, "2000-02-29"),
        (r#"<c s="2"><v>1.5</v></c>"#, "36:00:00"),
        (r#"<c s="3"><v>42</v></c>"#, "0042"),
        (r##"<c t="str"><f>HYPERLINK("#answer=1.a" &amp; "b","c")</f></c>"##, "#answer=1.ab "),
        (r##"<c><f>IF(A1="","",HYPERLINK(CONCAT("#answer=1.a","b")))</f></c>"##, "#answer=1.ab "),
    ] {
        let parts = workbook(&format!("<row>{cell}</row>"));

        assert_eq!(sheets(&parts), Ok(vec![vec![(1, vec![shown.into()])]]));
    }
}

#[test]
fn a_workbook_with_a_truncated_part_is_rejected() {
    let whole = workbook("<row><c><v>1</v></c></row>");
    for (index, (path, xml)) in whole.iter().enumerate() {
        // The part ends either inside its last tag or just before it.
        for length in [xml.len() - 1, xml.rfind('<').unwrap()] {
            let mut truncated = whole.clone();
            truncated[index].1.truncate(length);

            assert_eq!(sheets(&truncated), Err(UNREADABLE), "{path}");
        }
    }
}

#[test]
fn a_workbook_that_refers_to_a_missing_shared_string_is_rejected() {
    // The only shared string has index 0.
    assert_eq!(sheets(&workbook(r#"<row><c t="s"><v>1</v></c></row>"#)), Err(UNREADABLE));
}

#[test]
fn only_the_rows_and_columns_in_use_count_toward_the_limit_on_cells() {
    let corners = r#"<row><c><v>1</v></c><c r="XFD1048576"><v>2</v></c></row>"#;
    let rows =
        vec![(1, vec!["1".into(), String::new()]), (1_048_576, vec![String::new(), "2".into()])];
    assert_eq!(sheets(&workbook(corners)), Ok(vec![rows]));

    let cell = "<c><v>1</v></c>";
    let edges =
        format!("<row>{}</row>", cell.repeat(2_500)) + &format!("<row>{cell}</row>").repeat(2_000);
    assert_eq!(sheets(&workbook(&edges)), Err(SkipReason::TooManyCells));
}
