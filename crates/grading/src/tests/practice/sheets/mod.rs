//! Filling in Canvas's gradebook and Moodle's grading worksheet.

mod canvas;
mod moodle;
mod resaved;
mod scaling;

use super::{gradebook_of, link_to, practice_submission, set};
use crate::{FillOptions, FilledSheet, GradeSheet, Platform, Scaling, SheetError};

/// Marks the cell in a test's sheet that starts out empty and should receive the grade.
const SLOT: &str = "GRADE";

const CANVAS_HEADER: &str = "Student,ID,SIS User ID,SIS Login ID,Section,Week 3 (77)\n";
const CANVAS_FILE: &str = "okaforada_11_901_a.txt";
const MOODLE_FILE: &str = "Ada Okafor_11_assignsubmission_file/a.txt";

/// A submission that earns 0.25 points.
fn quarter_point_link() -> String {
    link_to(&practice_submission(&set(), "Ada Okafor", 2, 0))
}

/// Lets a test's sheet leave out the maximum.
const UNSCALED: FillOptions =
    FillOptions { scaling: Some(Scaling::Unscaled), replaces_grades: false, replaces_zeros: None };
const REPLACING: FillOptions = FillOptions { replaces_grades: true, ..UNSCALED };

fn fill(text: &str, files: &[(&str, &str)]) -> FilledSheet {
    fill_with(text, files, UNSCALED)
}

fn fill_with(text: &str, files: &[(&str, &str)], options: FillOptions) -> FilledSheet {
    let sheet = GradeSheet::parse(text).unwrap();
    let column = sheet.default_column("week 3").unwrap();
    sheet.fill(&gradebook_of(files), column, options).unwrap()
}

/// Empties the `GRADE` cells, fills in the sheet, and checks that only they change, to `grade`.
#[track_caller]
fn assert_fills(template: &str, files: &[(&str, &str)], grade: &str) -> FilledSheet {
    let filled = fill(&template.replace(SLOT, ""), files);
    assert_eq!(filled.text, template.replace(SLOT, grade), "{:?}", filled.warnings);
    filled
}

#[test]
fn no_column_is_chosen_by_default_unless_exactly_one_matches_the_title() {
    for text in [
        "Student,ID,Section,Week 3 (77),Week 3 (78)\nAda,11,A,,\n",
        "Student,ID,Section,Week 1 (77),Week 30 (78)\nAda,11,A,,\n",
        "Student,ID,Section,Midterm (77)\nAda,11,A,93\n",
        "Student,ID,Section,Midterm (77)\nAda,11,A,\n",
    ] {
        let sheet = GradeSheet::parse(text).unwrap();

        assert_eq!(sheet.default_column("Week 3"), None, "{text}");
        assert!(sheet.fill(&gradebook_of(&[]), "Week 3", UNSCALED).is_err(), "{text}");

        // The teacher can still choose a column by its full header.
        let header = sheet.grade_column_headers()[0];
        assert!(sheet.fill(&gradebook_of(&[]), header, UNSCALED).is_ok(), "{text}");
    }
}

#[test]
fn a_file_that_is_not_a_usable_grade_sheet_is_rejected() {
    for (text, error) in [
        ("", SheetError::UnknownFormat),
        ("Name,Link\nAda,x\n", SheetError::UnknownFormat),
        ("Student,ID,Section,A (1)\nOkafor, Ada,11,A,\n", SheetError::UnevenRow(2)),
        ("Student,ID,Section,Final Score\n", SheetError::NoGradeColumn(Platform::Canvas)),
        (
            "Identifier,Status,Grade,Scale\nParticipant 1,Submitted,,\"Fail\nPass\"\n",
            SheetError::NoGradeColumn(Platform::Moodle),
        ),
        (
            "Identifier,Status,Grade,Maximum grade\nParticipant 1,Submitted,,2\n",
            SheetError::NoGradingDate,
        ),
    ] {
        assert_eq!(GradeSheet::parse(text), Err(error), "{text}");
    }
}
