//! Sheets that were saved from a spreadsheet, which the platforms themselves would misread.

use expect_test::expect;

use super::{CANVAS_FILE, MOODLE_FILE, REPLACING, fill, fill_with, quarter_point_link};
use crate::GradeSheet;

const CANVAS: &str = "Student,ID,SIS User ID,SIS Login ID,Section,Week 3 (77)\n\
    Points Possible,,,,,2\n\
    Ada Okafor,11,4711,ada,A,\n";

const MOODLE: &str = "Identifier,Full name,Status,Grade,Maximum grade,\
    Last modified (grade),Feedback comments\n\
    Participant 11,Ada Okafor,Submitted,,2,-,\n";

fn with_lowercase_header(sheet: &str) -> String {
    let (header, rows) = sheet.split_once('\n').unwrap();
    format!("{}\n{rows}", header.to_lowercase())
}

#[test]
fn a_resaved_sheet_is_filled_exactly_like_the_original() {
    for (sheet, file) in [(CANVAS, CANVAS_FILE), (MOODLE, MOODLE_FILE)] {
        let files = [(file, &*quarter_point_link())];
        let expected = fill(sheet, &files);
        assert_eq!(expected.changed_grades, 1);

        // Spreadsheets add separator hints, titles, and empty rows or columns, or switch to tabs.
        for resaved in [
            format!("sep=,\n{sheet}"),
            format!("sep=|\n{}", sheet.replace(',', "|")),
            format!("Week 3\n\n{sheet}"),
            format!("Course,CS 425,Spring,,,\nWeek 3,,,,,\n,,,,,\n{sheet}"),
            format!("{sheet},,,,,\n"),
            sheet.replace('\n', ",,\n"),
            sheet.lines().map(|line| format!(",{line}\n")).collect(),
            sheet.replace(',', "\t"),
        ] {
            assert_eq!(fill(&resaved, &files), expected, "{resaved}");
        }
    }
}

#[test]
fn lowercased_canvas_headings_are_restored() {
    let canvas = fill(&CANVAS.to_lowercase(), &[(CANVAS_FILE, &quarter_point_link())]).text;

    let expected = "Student,ID,SIS User ID,SIS Login ID,Section,week 3 (77)\nPoints Possible,";
    assert!(canvas.starts_with(expected), "{canvas}");
}

#[test]
fn non_breaking_spaces_in_headings_are_normalized() {
    let with_hard_spaces = CANVAS.replace("SIS ", "SIS\u{a0}").replace("Points ", "Points\u{a0}");

    assert_eq!(fill(&with_hard_spaces, &[]), fill(CANVAS, &[]));
}

#[test]
fn full_width_brackets_in_moodles_headings_are_restored() {
    let with_wide_brackets = MOODLE.replace("(grade)", "（grade）");

    assert_eq!(fill(&with_wide_brackets, &[]), fill(MOODLE, &[]));
}

#[test]
fn lowercased_moodle_headings_are_restored() {
    let moodle = fill(&with_lowercase_header(MOODLE), &[(MOODLE_FILE, &quarter_point_link())]).text;

    let expected = "Identifier,full name,Grade,maximum grade,Last modified (grade)\n";
    assert!(moodle.starts_with(expected), "{moodle}");
}

#[test]
fn lowercase_headings_in_another_language_cause_a_warning() {
    let sheet = "id,name,status,bewertung,bestwertung,datum\n\
        Teilnehmer/in11,Ada Okafor,Abgegeben,,2,-\n";

    let filled = fill(sheet, &[(MOODLE_FILE, &quarter_point_link())]);

    expect!["The sheet's headings are in lowercase, so Moodle may not recognize them. If it rejects the file, download the worksheet again."].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn an_id_that_a_spreadsheet_turned_into_a_decimal_still_matches() {
    let form = format!("Name,Student ID,Link\nAda,4711,{}\n", quarter_point_link());
    let resaved = CANVAS.replace(",11,4711,", ",11.0,\"4711,00\",");

    for file in [(CANVAS_FILE, &*quarter_point_link()), ("form.csv", &form)] {
        assert_eq!(fill(&resaved, &[file]), fill(CANVAS, &[file]));
    }
}

#[test]
fn an_english_worksheet_is_converted_to_commas_and_decimal_points() {
    let sheet = "Identifier;Full name;Status;Grade;Maximum grade;Last modified (grade)\n\
        Participant 11;Ada Okafor;Submitted;;2,00;-\nParticipant 12;Ben Li;Graded;1,50;2,00;-\n";

    let filled = fill(sheet, &[(MOODLE_FILE, &quarter_point_link())]);

    let expected = "Identifier,Full name,Grade,Maximum grade,Last modified (grade)\n\
        Participant 11,Ada Okafor,0.25,2.00,-\n";
    assert_eq!(filled.text, expected);
}

#[test]
fn rows_are_numbered_as_in_a_spreadsheet() {
    let sheet = "sep=,\r\nWeek 3\r\n\r\nStudent,ID,Section,Week 3 (77)\r\n\
        Ben Li,12,\"A\r\nB\",\r\n\r\nAda Okafor,11,A,1\r\n";

    let filled = fill_with(sheet, &[(CANVAS_FILE, &quarter_point_link())], REPLACING);

    // Ada is in row 6. Blank lines count as rows, but the `sep=` line and the line break within a
    // cell do not.
    expect![[r#"
        The grade for okaforada (11) in row 6 was changed from 1 to 0.25.
        No grade was entered for 1 student in the sheet."#]]
    .assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_sheet_with_irreversible_damage_is_rejected_with_the_cause() {
    let sheets = [
        CANVAS.replace(",11,", ",1.23E+11,"),
        CANVAS.replace(",11,", ",1.000,"),
        "Section,ID,Student,Week 3 (77)\nA1,11,Ada,\n".to_string(),
        format!("{MOODLE}Average,,,1.5,,,\n"),
    ];

    let errors = sheets.map(|sheet| GradeSheet::parse(&sheet).unwrap_err().to_string());

    expect![[r#"
        Row 3 has the ID “1.23E+11”, but Canvas's IDs contain only digits. A spreadsheet may have reformatted it, so try exporting the gradebook again.
        Row 3 has the ID “1.000”, but Canvas's IDs contain only digits. A spreadsheet may have reformatted it, so try exporting the gradebook again.
        This isn't a Canvas gradebook or a Moodle grading worksheet. Use the CSV file that you exported, without moving or renaming its columns.
        Row 3 doesn't start with an identifier such as “Participant 11”. Delete that row, or download the worksheet again."#]].assert_eq(&errors.join("\n"));
}
