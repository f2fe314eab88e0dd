//! Filling in Canvas's gradebook and Moodle's grading worksheet.

use super::{gradebook_of, link_to, set, work};
use crate::tests::submissions::link;
use crate::{CHALLENGES, GradeSheet, Platform, SheetError};

/// Marks the cell in a test's sheet that starts out empty and should receive the grade.
const SLOT: &str = "GRADE";

const CANVAS_HEADER: &str = "Student,ID,SIS User ID,SIS Login ID,Section,Week 3 (77)\n";
const CANVAS_FILE: &str = "okaforada_11_901_a.txt";
const MOODLE_FILE: &str = "Ada Okafor_11_assignsubmission_file/a.txt";

/// A submission that earns 0.25 points.
fn ada() -> String {
    link_to(&work(&set(), "Ada Okafor", 2, 0))
}

/// Returns the completed sheet and its warnings.
fn fill(text: &str, files: &[(&str, &str)]) -> (String, String) {
    let sheet = GradeSheet::parse(text).unwrap();
    let column = sheet.default_column("week 3").unwrap();
    let filled = sheet.fill(&gradebook_of(files), column, false).unwrap();
    (filled.text, filled.warnings.join("\n"))
}

/// Checks that nothing changes except the slots, and returns the warnings.
#[track_caller]
fn assert_fills(template: &str, files: &[(&str, &str)], grade: &str) -> String {
    let (text, warnings) = fill(&template.replace(SLOT, ""), files);
    assert_eq!(text, template.replace(SLOT, grade), "{warnings}");
    warnings
}

#[test]
fn canvas_keeps_its_other_cells_and_its_style() {
    let full = "Student,ID,Section,Notes,Week 2 (76),Week 3 (77),Current Score (2031)\r\n\
        ,,,,,Manual Posting,\r\n    Points Possible,,,,\"1,000.00\",2.00,(read only)\r\n\
        \"Okafor, Ada\",11,A,\"- one\r\n- two\",EX,GRADE,50.00\r\n\
        \"Okafor, Ada\",12,A,,-1.00,1.00,0\r\n";
    let warnings = assert_fills(full, &[(CANVAS_FILE, &ada())], "0.25");
    assert_eq!(warnings, "No grade was entered for 1 student in the sheet.");
    assert_eq!(GradeSheet::parse(full).unwrap().columns(), ["Week 2 (76)", "Week 3 (77)"]);

    let split = "LastName;FirstName;ID;Section;Week 3 (77)\nPoints Possible;;;;2,00\n\
        Okafor;Ada;11;Übung;GRADE\n";
    assert_fills(split, &[(CANVAS_FILE, &ada())], "0,25");
    assert_fills(&split.replace("2,00", "2.00"), &[(CANVAS_FILE, &ada())], "0.25");
}

#[test]
fn moodles_worksheet_is_recognized_in_any_language() {
    let german = "\u{feff}ID,Vollständiger Name,ID-Nummer,Status,\
        Bewertung,Bestwertung,Änderbar,Feedback\n\
        Teilnehmer/in11,Ada Okafor,0042,Abgegeben,GRADE,\"2,00\",Ja,- gut\n";
    assert_eq!(assert_fills(german, &[(MOODLE_FILE, &ada())], "\"0,25\""), "");

    let anonymous = "\u{feff}ID,ステータス,評点,最大評点,変更可能,最終更新\n\
        参加者11,提出済み,GRADE,100.00,Yes,-\n参加者12,未提出,,100.00,Yes,-\n";
    let file = "参加者_11_assignsubmission_file/a.txt";
    let warnings = assert_fills(anonymous, &[(file, &ada())], "0.25");
    assert!(warnings.contains("is 100.00, but the tasks add up to 2."), "{warnings}");
}

#[test]
fn a_groups_grade_goes_to_its_members_and_not_to_the_participant_with_its_id() {
    let sheet = "Identifier,Full name,Status,Group,Grade,Maximum Grade,Grade can be changed\n\
        Participant 1,Ada Okafor,Submitted,Team: Park,GRADE,2.00,Yes\n\
        Participant 2,Ben Li,Submitted,Team: Park,GRADE,2.00,Yes\n\
        Participant 17,Tom Park,No submission,Other,,2.00,Yes\n";
    let solution = link(CHALLENGES[0].text, "Ada");
    assert_fills(sheet, &[("Team Park_17_assignsubmission_file/a.txt", &solution)], "1");
}

#[test]
fn a_forms_students_are_found_by_email_id_or_name() {
    let namesakes =
        format!("{CANVAS_HEADER}Ada Okafor,11,S1,A@x.org,A,GRADE\nAda Okafor,12,S2,b@x.org,A,\n");
    for (header, value) in [("Email", "a@x.org"), ("Student ID", "s1")] {
        let form = format!("Name,{header},Link\nAda,{value},{}\n", ada());
        assert_fills(&namesakes, &[("form.csv", &form)], "0.25");
    }

    let sheet = format!("{CANVAS_HEADER}\"OKAFOR, Ada\",11,,,A,GRADE\nBen Okafor,12,,,A,\n");
    assert_fills(&sheet, &[("a.txt", &ada())], "0.25");
}

#[test]
fn a_doubtful_row_is_left_unchanged_with_a_warning() {
    let link = ada();
    let download = (CANVAS_FILE, &*link);
    let email = ("a.txt", &*link);

    for (rows, files, warning) in [
        ("Ada Okafor,11,,,A,\nAda Okafor,12,,,A,\n", &[email][..], "matches several rows"),
        ("Ada Okafor,11,,,A,\n", &[email, download], "match the same row"),
        ("Ada Okafor,12,,,A,\nTom Park,11,,,A,\n", &[download], "isn't in the sheet"),
        ("Ada Okafor,11,,,A,EX\n", &[download], "“EX” was kept"),
        ("Ada Okafor,11,,,A,2\n", &[(CANVAS_FILE, &link[..50])], "could be graded"),
    ] {
        let warnings = assert_fills(&format!("{CANVAS_HEADER}{rows}"), files, "");
        assert!(warnings.contains(warning), "{warnings}");
    }
}

#[test]
fn replacing_a_grade_causes_a_warning() {
    let sheet = format!("{CANVAS_HEADER}Ada Okafor,11,,,A,1.00\n");
    let (text, warnings) = fill(&sheet, &[(CANVAS_FILE, &ada())]);
    assert!(text.ends_with(",0.25\n") && warnings.contains("from 1.00 to 0.25"), "{warnings}");
}

#[test]
fn students_text_never_becomes_a_formula() {
    let moodle = "Identifier,Full name,Status,Grade,Maximum Grade,Modified,Online text,Feedback\n\
        Participant 11,@Ada,Submitted,,2.00,-,=1+1,+ good\n";
    let (text, _) = fill(moodle, &[(MOODLE_FILE, &ada())]);
    assert!(text.ends_with(",'@Ada,Submitted,0.25,2.00,-,'=1+1,+ good\n"), "{text}");

    let (text, _) = fill(&format!("{CANVAS_HEADER}=1+1,12,,,A,\n"), &[]);
    assert!(text.ends_with("\n'=1+1,12,,,A,\n"), "{text}");
}

#[test]
fn an_unclear_column_is_left_to_the_teacher() {
    for text in [
        "Student,ID,Section,Week 3 (77),Week 3 (78)\nAda,11,A,,\n",
        "Student,ID,Section,Week 1 (77),Week 30 (78)\nAda,11,A,,\n",
        "Student,ID,Section,Midterm (77)\nAda,11,A,93\n",
    ] {
        let sheet = GradeSheet::parse(text).unwrap();
        assert_eq!(sheet.default_column("Week 3"), None, "{text}");
        assert!(sheet.fill(&gradebook_of(&[]), "Week 3", false).is_err(), "{text}");
        assert!(sheet.fill(&gradebook_of(&[]), sheet.columns()[0], false).is_ok(), "{text}");
    }
}

#[test]
fn other_files_are_rejected() {
    for (text, error) in [
        ("", SheetError::UnknownFormat),
        ("Name,Link\nAda,x\n", SheetError::UnknownFormat),
        ("Student,ID,Section,A (1)\nOkafor, Ada,11,A,\n", SheetError::UnevenRow(2)),
        ("Student,ID,Section,Final Score\n", SheetError::NoGradeColumn(Platform::Canvas)),
        (
            "Identifier,Status,Grade,Scale\nParticipant 1,Submitted,,\"Fail\nPass\"\n",
            SheetError::NoGradeColumn(Platform::Moodle),
        ),
    ] {
        assert_eq!(GradeSheet::parse(text), Err(error), "{text}");
    }
}
