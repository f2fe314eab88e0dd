//! `kvorum grade` with the downloads of learning platforms and forms, and its output for
//! gradebooks.
//!
//! The files in `downloads` are model-written imitations, with invented names.

mod week_3;
mod week_5;

use std::path::Path;

use kvorum_course::{Assignment, Part, Slug};
use kvorum_render::format::columns::columns;
use serde_json::{Value, json};

use crate::binary;

/// The exit status, stdout and stderr.
fn grade(arguments: &[&str]) -> (Option<i32>, String, String) {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/platforms/downloads");
    grade_in(Path::new(folder), arguments)
}

fn grade_in(folder: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    binary::status_and_streams(binary::run_in(folder, &[&["grade"], arguments].concat()))
}

/// These fields of each row of `--json`.
fn fields(arguments: &[&str], pointers: &[&str]) -> Value {
    let rows: Vec<Value> =
        serde_json::from_str(&grade(&[&["--json"], arguments].concat()).1).expect("JSON");
    let field = |row: &Value, pointer: &str| row.pointer(pointer).cloned().unwrap_or_default();
    rows.iter().map(|row| pointers.iter().map(|it| field(row, it)).collect::<Value>()).collect()
}

fn temporary(name: &str, text: &str) -> String {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, text).expect("the folder for tests can be written to");
    path.to_string_lossy().into_owned()
}

/// A correct answer to `quiet-election`.
fn answer() -> &'static str {
    let mut cells = include_str!("downloads/google-quiz.csv").split('"');
    cells.find(|cell| cell.contains("#answer=")).expect("a link")
}

#[test]
fn anonymous_participants_of_moodle_have_a_row_each_and_none_is_a_copier() {
    let (status, table, _) = grade(&["moodle-anonymous.zip", "--students", "--csv"]);
    let expected = "\u{feff}name,passed,minutes,hints,A quiet election,email,id\n\
        Participant 101,1,,0,passed,,101\nParticipant 102,1,,0,passed,,102\n\
        Participant 103,1,,0,passed,,103\n";
    assert_eq!((status, &*table), (Some(0), expected));
    assert_eq!(fields(&["moodle-anonymous.zip"], &["/same_as"]), json!([[""], [""], [""]]));
}

#[test]
fn canvas_files_are_listed_under_the_platforms_names() {
    assert_eq!(
        fields(&["canvas-flat.zip"], &["/name", "/id", "/passed", "/same_as"]),
        json!([
            ["okaforada", "11", true, ""],
            ["lindbo", "12", true, "canvas-flat.zip/okaforada_11_901_answer.txt"],
            ["ruizcam", "13", false, ""],
        ])
    );
    let table = grade(&["canvas-flat.zip", "--csv"]).1;
    let ends = [",minutes,email,id,late", ",,11,false", ",,12,true", ",,13,false"];
    assert!(table.lines().zip(ends).all(|(line, end)| line.ends_with(end)), "{table}");
    assert_eq!(
        grade(&["canvas-flat.zip", "--students"]).1,
        "student    id  passed  hints  not counted  late\n\
         lindbo     12  1 of 1  0                   yes\n    quiet-election: \
         the same run as canvas-flat.zip/okaforada_11_901_answer.txt\nokaforada  11  1 of 1  0\n\
         ruizcam    13  0 of 1  0      1\n    can't be read: \
         canvas-flat.zip/ruizcam_13_903_screen.png: this file isn't text, so ask for the\n    link\n"
    );
}

#[test]
fn a_google_quiz_gives_plain_names() {
    assert_eq!(
        fields(&["google-quiz.csv", "--students"], &["/name", "/tasks/quiet-election"]),
        json!([["Ada Okafor", "passed"], ["Bo Lind", null]])
    );
}

#[test]
fn microsoft_forms_has_dates_and_a_student_for_each_anonymous_row() {
    assert_eq!(
        fields(&["microsoft-forms.xlsx"], &["/columns/Start time", "/columns/Completion time"]),
        json!([
            ["2031-03-14 19:40:48", "2031-03-14 22:04:48"],
            ["2031-03-14 19:55:12", "2031-03-14 22:19:12"],
        ])
    );
    assert_eq!(
        fields(&["microsoft-forms.xlsx", "--students"], &["/name", "/passed"]),
        json!([["microsoft-forms.xlsx:2", 1], ["microsoft-forms.xlsx:3", 1]])
    );
}

#[test]
fn a_column_of_uploads_says_once_to_download_them() {
    let (status, table, errors) = grade(&["google-upload.csv"]);
    let advice = "google-upload.csv: the column “Your answer file” contains file URLs, not \
        submissions; download the files and grade them together with this table\n";
    assert_eq!((status, &*errors), (Some(1), advice));
    assert!(!table.contains("nothing was handed in"), "{table}");
}

#[test]
fn the_tables_fit_a_hundred_columns_whatever_the_names() {
    let (long, wide) = ("Wolfeschlegelstein ".repeat(9), "山田".repeat(40));
    let link = answer();
    let table = format!(
        "Name,Email,Student ID,Link\n{long},{}@x.org,{},{link}\n{wide}\u{1b}[2J,a@x.org,2,{}\n",
        "a".repeat(90),
        "1".repeat(70),
        &link[..80],
    );
    let file = temporary(&format!("{}.csv", "responses-".repeat(9)), &table);
    let (_, table, _) =
        grade(&[&file, "moodle-anonymous.zip", "canvas-flat.zip", "google-upload.csv"]);
    assert!(table.lines().all(|line| columns(line) <= 100) && !table.contains('\u{1b}'), "{table}");
    assert!(table.contains("responses-.csv:3") && table.contains("link is damaged"), "{table}");
}

#[test]
fn gradescope_gets_a_test_for_each_task_also_for_an_empty_submission() {
    let parts =
        ["quiet-election", "one-copy", "two-believe"].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() }.to_fragment();
    let results = |files: &[&str]| {
        let (status, text, _) =
            grade(&[&["--gradescope", "--assignment", &assignment], files].concat());
        assert_eq!(status, Some(0), "{text}");
        serde_json::from_str::<Value>(&text).expect("JSON")
    };
    let test = |name, score, status, output| {
        json!({
            "name": name,
            "score": score,
            "max_score": 1,
            "status": status,
            "output": output,
        })
    };
    let unread = "no submission for this task could be read\n\
        link 3: this link is damaged: some of it is missing or was changed";
    assert_eq!(
        results(&[answer(), answer(), &answer()[..80]]),
        json!({
            "score": 1,
            "output": "link 3 doesn't count: this link is damaged: some of it is missing or was \
                changed\n",
            "output_format": "text",
            "tests": [
                test("A quiet election", 1, "passed", "link 2: passed"),
                test("Two nodes believe they lead", 0, "failed", unread),
            ],
        })
    );
    let empty = results(&[&temporary(".DS_Store", "")]);
    assert_eq!((&empty["score"], &empty["tests"][1]["status"]), (&json!(0), &json!("failed")));

    // Without an assignment, a student could bring challenges of their own and get points for them.
    let (status, _, errors) = grade(&["--gradescope", answer()]);
    assert!(status == Some(2) && errors.contains("--assignment"), "{errors}");
}

#[test]
fn an_answer_that_cannot_be_read_is_marked_in_each_table_of_students_and_counted() {
    let (_, table, warning) = grade(&["damaged-link.csv", "--students", "--csv"]);
    assert_eq!(warning, "1 submission from 1 student couldn't be read and earned no points.\n");
    let rows: Vec<&str> = table.lines().collect();
    assert!(
        rows[0].ends_with(",unreadable") && rows[1].contains("damaged-link.csv:3: "),
        "{table}"
    );
    assert_eq!(rows[2], "Nils Absent,0,,0,,");
    assert!(
        grade(&["damaged-link.csv", "--students"]).1.contains("can't be read: damaged-link.csv:3")
    );
    let reasons = fields(&["damaged-link.csv", "--students"], &["/unreadable/0"]);
    assert!(reasons[0][0].is_string() && reasons[1][0].is_null(), "{reasons}");
}

#[test]
fn each_student_of_an_untidy_download_has_one_row() {
    let zoe = |id: &str, passed: u32| json!(["Zoë Müller", id, passed]);
    for (files, expected) in [
        (&["reply-quotes-assignment.eml"][..], json!([zoe("", 1)])),
        (&["one-pasted-the-assignment.csv"], json!([["Bo Wrong", "", 0], zoe("", 1)])),
        (&["canvas", "canvas-gradebook.csv"], json!([["Müller, Zoë", "7100", 1]])),
        (&["moodle-quiz.csv"], json!([["Müller Zoë", "0042", 2], ["Wang Ming", "0043", 1]])),
        (&["student-number.csv"], json!([["Ming Wang", "0043", 1], zoe("0042", 1)])),
    ] {
        let arguments = [files, &["--students"]].concat();
        assert_eq!(fields(&arguments, &["/name", "/id", "/passed"]), expected, "{files:?}");
    }
}

#[test]
fn the_hyperlinks_behind_the_cells_of_a_spreadsheet_are_read() {
    let table = grade(&["hyperlinks.xlsx"]).1;
    assert!(table.ends_with("\n4 of 5 submissions passed\n"), "{table}");
}

#[test]
fn a_sheet_is_read_as_it_is_shown() {
    let files = ["--students", "ids/id-with-zeros.xlsx", "ids/roster.csv"];
    let expected = json!([["0044", 1], ["0045", 0], ["0042", 1], ["0043", 1]]);
    assert_eq!((fields(&files, &["/id", "/passed"]), grade(&files).2), (expected, String::new()));
    let passed = fields(&["link-in-two-parts.xlsx"], &["/passed"]);
    assert_eq!(passed, json!([[true], [true], [true], [false]]));
}

#[test]
fn the_name_of_somebody_else_is_no_part_of_a_student() {
    assert_eq!(fields(&["ta-name.csv"], &["/name"])[0], json!(["Zoë Müller"]));
    for (heads, cells) in [
        ("Name of your lab helper,Your name", "Tom Tutor,Ann Lee"),
        ("First name,Last name,Coach's name", "Ann,Lee,Tom Tutor"),
        ("Name,Name as on your card", ",Ann Lee"),
    ] {
        let table = temporary("names.csv", &format!("{heads},Link\n{cells},{}\n", answer()));
        assert_eq!(fields(&[&table], &["/name"]), json!([["Ann Lee"]]), "{heads}");
    }
}

#[test]
fn a_name_with_and_without_an_answer_gets_a_warning() {
    let table =
        temporary("mistyped.csv", &format!("Name,Student ID,Link\n\"Lee, Ann\",54,{}\n", answer()));
    let warning = grade(&["--students", &table, "ids/roster.csv"]).2;
    assert!(warning.contains("both with and without a submission: Ann Lee."), "{warning}");
}
