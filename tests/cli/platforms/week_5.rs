//! Fills in sheets that are easy to get wrong, and checks the file that the teacher would upload.
//!
//! The files in `week-5` are model-written, with invented names. Inés has earned 1.88 points, and
//! Sam has earned 1.63.

use std::fs;
use std::path::Path;

use expect_test::expect;

use super::grade_in;

const FOLDER: &str = concat!(env!("REPOSITORY"), "/tests/cli/platforms/week-5");

const CANVAS_UPLOAD: &str = "\u{feff}\
Student,ID,SIS User ID,SIS Login ID,Section,Week 5: terms & logs (77)
    Points Possible,,,,,2.00
\"Åkesson-Dvořák, Inés\",11,s11,ines@example.edu,Section 1,1.88
\"Sample, Sam\",12,s12,sam@example.edu,Section 1,1.63
";

struct Report {
    status: Option<i32>,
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
    grade_with_file(arguments, Path::new(""))
}

/// Like [`grade`], with `file` in place of the word `FILE`.
fn grade_with_file(arguments: &str, file: &Path) -> Report {
    let file = file.to_string_lossy();
    let arguments = format!("--assignment assignment.txt {arguments}");
    let arguments: Vec<&str> =
        arguments.split(' ').map(|word| if word == "FILE" { &file } else { word }).collect();
    let (status, sheet, messages) = grade_in(Path::new(FOLDER), &arguments);
    Report { status, sheet, messages }
}

/// Fills in Moodle's worksheet after changing its maximum grade to 100.
fn grade_out_of_100(options: &str) -> Report {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("sheet.csv");
    let sheet = include_str!("week-5/moodle-english.csv").replace("2.00", "100.00");
    fs::write(&file, sheet).expect("the folder is writable");
    grade_with_file(format!("--sheet FILE moodle.zip {options}").trim_end(), &file)
}

#[test]
fn grades_are_scaled_to_the_columns_maximum() {
    let report = grade_out_of_100("");

    assert_eq!(report.column("Grade"), ["93.75", "81.25"]);
    expect![[r#"
        Entered 2 grades under “Grade”, scaled from a total of 2 to 100.
    "#]]
    .assert_eq(&report.messages);
}

#[test]
fn points_that_do_not_add_up_to_the_maximum_need_a_decision() {
    let report = grade_out_of_100("--points 2,8");
    assert_eq!((report.status, &*report.sheet), (Some(2), ""));
    expect![[r#"
        error: Your points add up to 10, but the column's maximum is 100. Change --points, add --scale to scale them, or add --no-scale to enter them as they are.
    "#]].assert_eq(&report.messages);

    assert_eq!(grade_out_of_100("--points 2,8 --scale").column("Grade"), ["90", "70"]);
    assert_eq!(grade_out_of_100("--points 2,8 --no-scale").column("Grade"), ["9", "7"]);
    assert_eq!(grade_out_of_100("--points 20,80").column("Grade"), ["90", "70"]);
}

#[test]
fn the_teachers_own_grades_and_feedback_stay_out_of_the_upload() {
    let report = grade("--sheet moodle-graded-by-hand.csv moodle.zip");

    assert_eq!(
        report.sheet,
        "Identifier,Full name,Grade,Maximum grade,Last modified (grade)\n\
         Participant 12,Sam Sample,1.63,2.00,-\n"
    );
    expect![[r#"
        Inés Åkesson-Dvořák (11) earned 1.88, but keeps the grade of 1.00 in row 2.
        Kept 1 grade that the sheet already had.
        No grade was entered for 1 student in the sheet.
        The new file leaves out what your sheet has in rows 2 and 4. If you typed that in yourself, enter it in Moodle.
        To replace the grades that are already in the sheet, add --replace-grades.
        Entered 1 grade under “Grade”.
    "#]].assert_eq(&report.messages);
}

#[test]
fn canvass_zero_for_late_work_needs_a_decision() {
    let command = "--sheet canvas-automatic-zero.csv canvas.zip";

    let report = grade(command);
    assert_eq!((report.status, &*report.sheet), (Some(2), ""));
    expect![[r#"
        error: The sheet has a 0 for Sample, Sam in row 4. Canvas can give a 0 automatically when work is missing, and it stays even if the work comes in later. Add --replace-zeros to enter what they earned, or --keep-zeros.
    "#]].assert_eq(&report.messages);

    assert_eq!(grade(&format!("{command} --replace-zeros")).sheet, CANVAS_UPLOAD);
    assert_eq!(grade(&format!("{command} --replace-grades")).sheet, CANVAS_UPLOAD);

    let kept = grade(&format!("{command} --keep-zeros"));
    assert_eq!(kept.column("ID"), ["", "11"]);
    assert!(kept.messages.contains("submitted late"), "{}", kept.messages);
}

#[test]
fn a_column_with_another_title_is_filled_only_on_request() {
    let report = grade("--sheet canvas-other-column.csv canvas.zip");
    assert_eq!((report.status, &*report.sheet), (Some(2), ""));
    expect![[r#"
        error: It isn't clear which column is for this assignment. Choose one of these with --column:
          Midterm (90)
    "#]].assert_eq(&report.messages);

    let chosen = grade("--sheet canvas-other-column.csv --column Midterm canvas.zip");
    assert_eq!(chosen.column("Midterm (90)"), ["2.00", "1.63"]);
}

#[test]
fn entering_no_grade_is_an_error() {
    // This worksheet has no groups.
    let report = grade("--sheet moodle-english.csv --accept-all moodle-groups.zip");

    assert_eq!((report.status, &*report.sheet), (Some(2), ""));
    expect![[r#"
        Team C++ (17) isn't in the sheet, so their grade of 1.88 wasn't entered.
        No grade was entered for 2 students in the sheet.
        error: No grades were entered, so there's nothing to upload.
    "#]]
    .assert_eq(&report.messages);
}

#[test]
fn a_locked_row_in_a_basque_worksheet_is_not_counted() {
    let report = grade("--sheet moodle-basque-locked.csv moodle.zip");

    assert_eq!(report.column("Izena"), ["Sam Sample"]);
    assert!(report.messages.ends_with("Entered 1 grade under “Kalifikazioa”.\n"));
}

#[test]
fn a_file_that_looks_like_the_output_is_replaced_only_on_request() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("filled.csv");
    let command = "--sheet canvas-gradebook.csv canvas.zip --output FILE";

    for contents in
        [include_str!("week-3/canvas-gradebook.csv"), &CANVAS_UPLOAD.replace("1.63", "1")]
    {
        fs::write(&file, contents).unwrap();

        let report = grade_with_file(command, &file);
        assert_eq!(report.status, Some(2));
        assert!(report.messages.contains("add --overwrite"), "{}", report.messages);
        assert_eq!(fs::read_to_string(&file).unwrap(), contents);

        grade_with_file(&format!("{command} --overwrite"), &file);
        assert_eq!(fs::read_to_string(&file).unwrap(), CANVAS_UPLOAD);
    }
}

#[test]
fn the_decimal_comma_option_does_not_apply_to_a_platforms_sheet() {
    let report = grade("--sheet moodle-english.csv --decimal-comma moodle.zip");

    assert_eq!(report.column("Full name"), ["Inés Åkesson-Dvořák", "Sam Sample"]);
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
    // The grades in a German sheet are reported with decimal commas.
    let report = grade("--sheet moodle-regrade-german.csv --replace-grades moodle.zip");
    expect![[r#"
        The grade for Inés Åkesson-Dvořák (11) in row 2 was changed from 1,00 to 1,88.
        Moodle may skip the new grade in row 2 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it.
        Entered 2 grades under “Bewertung”.
    "#]].assert_eq(&report.messages);
}

#[test]
fn without_the_assignment_nobody_gets_a_total_or_points() {
    let grade = |flags: &[&str]| grade_in(Path::new(FOLDER), &[&["moodle.zip"], flags].concat());

    for flags in [&[][..], &["--csv"], &["--json"], &["--students", "--csv"]] {
        let (_, output, _) = grade(flags);
        assert!(output.contains("Sam Sample"), "{flags:?}: {output}");
        assert!(!output.contains("0.63") && !output.contains("1.63"), "{flags:?}: {output}");
    }

    let (_, students, _) = grade(&["--students", "--json"]);
    assert_eq!(students.matches(r#""passed": null"#).count(), 2, "{students}");

    let (status, sheet, error) = grade(&["--sheet", "moodle-english.csv"]);
    assert_eq!((status, &*sheet), (Some(2), ""));
    assert!(error.contains("add --assignment"), "{error}");
}
