//! Fills in sheets that are easy to get wrong, and checks the file that the teacher would upload.
//!
//! The files in `week-5` are model-written, with invented names. Inés has earned 1.88 points, and
//! Sam has earned 1.63.

use std::path::Path;

use expect_test::expect;

use super::grade_in;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/platforms/week-5");

const CANVAS_UPLOAD: &str = "\u{feff}\
Student,ID,SIS User ID,SIS Login ID,Section,Week 5: terms & logs (77)
    Points Possible,,,,,2.00
\"Åkesson-Dvořák, Inés\",11,s11,ines@example.edu,Section 1,1.88
\"Sample, Sam\",12,s12,sam@example.edu,Section 1,1.63
";

struct Report {
    sheet: String,
    messages: String,
}

impl Report {
    /// Returns the cells under a heading of the sheet.
    fn column(&self, heading: &str) -> Vec<String> {
        let mut reader = csv::Reader::from_reader(self.sheet.as_bytes());
        let header = reader.headers().expect("a header");
        let index = header.iter().position(|cell| cell == heading).expect(heading);
        reader.records().map(|row| row.expect("a CSV row")[index].to_string()).collect()
    }
}

fn grade(arguments: &str) -> Report {
    let arguments = format!("--assignment assignment.txt {arguments}");
    let arguments: Vec<&str> = arguments.split(' ').collect();
    let (_, sheet, messages) = grade_in(Path::new(FOLDER), &arguments);
    Report { sheet, messages }
}

#[test]
fn the_decimal_comma_option_does_not_apply_to_a_platforms_sheet() {
    let report = grade("--sheet moodle-english.csv --decimal-comma moodle.zip");

    assert_eq!(report.column("Full name"), ["Inés Åkesson-Dvořák", "Sam Sample"]);
    assert_eq!(report.column("Status"), ["Submitted for grading"; 2]);
    assert_eq!(report.column("Grade"), ["1.88", "1.63"]);
    assert_eq!(report.column("Maximum grade"), ["2.00"; 2]);
    expect![[r#"
        --decimal-comma doesn't apply to --sheet, which keeps the platform's own style.
        Entered 2 grades under “Grade”.
    "#]]
    .assert_eq(&report.messages);
}

#[test]
fn a_regrade_explains_how_to_make_moodle_accept_it() {
    let english = grade("--sheet moodle-regrade.csv moodle.zip");
    expect![[r#"
        The grade for Inés Åkesson-Dvořák (11) in row 2 was changed from 1.00 to 1.88.
        Moodle may skip the new grade in row 2 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it.
        Entered 2 grades under “Grade”.
    "#]].assert_eq(&english.messages);

    // The grades in a German sheet are reported with decimal commas.
    let german = grade("--sheet moodle-regrade-german.csv moodle.zip");
    expect![[r#"
        The grade for Inés Åkesson-Dvořák (11) in row 2 was changed from 1,00 to 1,88.
        Moodle may skip the new grade in row 2 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it.
        Entered 2 grades under “Bewertung”.
    "#]].assert_eq(&german.messages);
}

#[test]
fn a_canvas_upload_has_no_other_assignments() {
    let report = grade("--sheet canvas-gradebook.csv canvas.zip");

    assert_eq!(report.sheet, CANVAS_UPLOAD);
}

#[test]
fn a_canvas_groups_grade_goes_to_the_member_whose_id_is_in_the_file_name() {
    let report = grade("--sheet canvas-gradebook.csv --accept-all canvas-groups.zip");

    assert_eq!(report.sheet, CANVAS_UPLOAD);
    expect![[r#"
        projectgroup1 (11) was matched to “Åkesson-Dvořák, Inés” in row 3 by ID, although the names differ. That's normal for a group's work.
        projectgroup2 (12) was matched to “Sample, Sam” in row 4 by ID, although the names differ. That's normal for a group's work.
        Entered 2 grades under “Week 5: terms & logs (77)”.
    "#]].assert_eq(&report.messages);
}

#[test]
fn a_moodle_group_does_not_get_the_grade_of_one_with_a_similar_name() {
    let report = grade("--sheet moodle-groups.csv --accept-all moodle-groups.zip");

    assert_eq!(report.column("Group"), ["Team C++", "Team C#"]);
    assert_eq!(report.column("Grade"), ["1.88", ""]);
    assert_eq!(report.column("Maximum grade"), ["2.00"; 2]);
    expect![[r#"
        No grade was entered for 1 student in the sheet.
        Entered 1 grade under “Grade”.
    "#]]
    .assert_eq(&report.messages);
}
