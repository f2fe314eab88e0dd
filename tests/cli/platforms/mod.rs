//! `kvorum grade` with the downloads of learning platforms and forms, and its output for
//! gradebooks.
//!
//! The files in `downloads` are model-written imitations, with invented names.

mod week_3;
mod week_5;

use std::path::Path;

use expect_test::expect;
use kvorum_course::{Assignment, Part, Slug};
use kvorum_render::format::columns::columns;
use serde_json::{Value, json};

use crate::binary;

/// Runs `kvorum grade` in `downloads`, and returns its exit status, stdout, and stderr.
fn grade(arguments: &[&str]) -> (Option<i32>, String, String) {
    let folder = concat!(env!("REPOSITORY"), "/tests/cli/platforms/downloads");
    grade_in(Path::new(folder), arguments)
}

fn grade_in(folder: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    binary::status_and_streams(binary::run_in(folder, &[&["grade"], arguments].concat()))
}

/// Grades with `--json`, and returns the values at these JSON pointers for each row.
fn json_fields(arguments: &[&str], pointers: &[&str]) -> Value {
    let rows: Vec<Value> =
        serde_json::from_str(&grade(&[&["--json"], arguments].concat()).1).expect("JSON");
    let field = |row: &Value, pointer: &str| row.pointer(pointer).cloned().unwrap_or_default();
    rows.iter().map(|row| pointers.iter().map(|it| field(row, it)).collect::<Value>()).collect()
}

/// Like [`json_fields`], but ends each student's row with the number of tasks that they've passed.
fn fields_and_passes(arguments: &[&str], pointers: &[&str]) -> Value {
    let mut rows = json_fields(arguments, &[pointers, &["/tasks"]].concat());
    for row in rows.as_array_mut().expect("rows") {
        let tasks = &mut row[pointers.len()];
        let marks = tasks.as_object().expect("tasks").values().filter_map(Value::as_str);
        *tasks = marks.filter(|mark| mark.starts_with("passed")).count().into();
    }
    rows
}

/// Removes the byte order mark from a CSV file, because it would be invisible in a snapshot.
fn without_bom(csv: &str) -> &str {
    csv.trim_start_matches('\u{feff}')
}

fn write_temporary_file(name: &str, text: &str) -> String {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, text).expect("the folder for tests can be written to");
    path.to_string_lossy().into_owned()
}

/// Returns a submission that passes `quiet-election`.
fn passing_link() -> &'static str {
    let mut cells = include_str!("downloads/google-quiz.csv").split('"');
    cells.find(|cell| cell.contains("#answer=")).expect("a link")
}

#[test]
fn canvas_files_are_listed_under_the_platforms_names() {
    assert_eq!(
        json_fields(&["canvas-flat.zip"], &["/name", "/id", "/passed", "/same_as"]),
        json!([
            ["okaforada", "11", true, ""],
            ["lindbo", "12", true, "canvas-flat.zip/okaforada_11_901_answer.txt"],
            ["ruizcam", "13", false, ""],
        ])
    );
}

#[test]
fn the_csv_for_canvas_files_includes_ids_and_late_marks() {
    let (_, csv, _) = grade(&["canvas-flat.zip", "--csv"]);

    expect![[r#"
        from,name,challenge,passed,why,actions,par,hints,seconds,same_as,watched,minutes,email,id,late
        canvas-flat.zip/okaforada_11_901_answer.txt,okaforada,quiet-election,true,,1,1,0,0.046,,false,,,11,false
        canvas-flat.zip/lindbo_LATE_12_902_answer.txt,lindbo,quiet-election,true,,1,1,0,0.046,canvas-flat.zip/okaforada_11_901_answer.txt,false,,,12,true
        canvas-flat.zip/ruizcam_13_903_screen.png,ruizcam,,false,"this file isn't text, so ask for the link",,,,,,false,,,13,false
    "#]].assert_eq(without_bom(&csv));
}

#[test]
fn the_student_table_points_out_late_copied_and_unreadable_canvas_files() {
    let (_, table, _) = grade(&["canvas-flat.zip", "--students"]);

    expect![[r#"
        student    id  hints  not counted  late
        lindbo     12  0                   yes
            passed: quiet-election
            quiet-election: the same run as canvas-flat.zip/okaforada_11_901_answer.txt
        okaforada  11  0
            passed: quiet-election
        ruizcam    13  0      1
            can't be read: canvas-flat.zip/ruizcam_13_903_screen.png: this file isn't text, so ask for the
            link

        For totals and points, add --assignment, which says which tasks were due.
    "#]].assert_eq(&table);
}

#[test]
fn dates_from_microsoft_forms_are_formatted() {
    assert_eq!(
        json_fields(
            &["microsoft-forms.xlsx"],
            &["/columns/Start time", "/columns/Completion time"]
        ),
        json!([
            ["2031-03-14 19:40:48", "2031-03-14 22:04:48"],
            ["2031-03-14 19:55:12", "2031-03-14 22:19:12"],
        ])
    );
}

#[test]
fn a_column_of_upload_urls_gets_a_single_warning() {
    let (status, table, warnings) = grade(&["google-upload.csv"]);

    assert_eq!(status, Some(1));
    expect![[r#"
        google-upload.csv: the column “Your answer file” contains file URLs, not submissions; download the files and grade them together with this table
    "#]].assert_eq(&warnings);
    assert!(!table.contains("nothing was handed in"), "{table}");
}

#[test]
fn tables_fit_100_columns_and_drop_escape_codes_whatever_the_names() {
    // The second student has double-width characters, an escape code, and a truncated link.
    let long = "Wolfeschlegelstein ".repeat(9);
    let wide = "山田".repeat(40);
    let link = passing_link();
    let table = format!(
        "Name,Email,Student ID,Link\n{long},{}@x.org,{},{link}\n{wide}\u{1b}[2J,a@x.org,2,{}\n",
        "a".repeat(90),
        "1".repeat(70),
        &link[..80],
    );
    let file = write_temporary_file(&format!("{}.csv", "responses-".repeat(9)), &table);

    let (_, table, _) =
        grade(&[&file, "moodle-anonymous.zip", "canvas-flat.zip", "google-upload.csv"]);

    assert!(table.lines().all(|line| columns(line) <= 100) && !table.contains('\u{1b}'), "{table}");

    // Shortening keeps the row number and the reason for the failure.
    assert!(table.contains("responses-.csv:3") && table.contains("link is damaged"), "{table}");
}

/// Returns the Gradescope results for an assignment of two challenges and an ungraded lesson.
fn gradescope_results(submissions: &[&str]) -> Value {
    let parts = ["quiet-election", "one-copy", "two-believe"]
        .map(|id| Part::Known(Slug::new(id).expect("a valid ID")));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() }.to_fragment();

    let (status, text, _) =
        grade(&[&["--gradescope", "--assignment", &assignment], submissions].concat());
    assert_eq!(status, Some(0), "{text}");
    serde_json::from_str(&text).expect("JSON")
}

#[test]
fn gradescope_gets_one_test_for_each_graded_task() {
    let damaged_link = &passing_link()[..80];

    let results = gradescope_results(&[passing_link(), passing_link(), damaged_link]);

    let damage = "this link is damaged: some of it is missing or was changed";
    assert_eq!(
        results,
        json!({
            "score": 1,
            "output": format!("link 3 doesn't count: {damage}\n"),
            "output_format": "text",
            "tests": [
                {
                    "name": "A quiet election",
                    "score": 1,
                    "max_score": 1,
                    "status": "passed",
                    "output": "link 2: passed",
                },
                {
                    "name": "Two nodes believe they lead",
                    "score": 0,
                    "max_score": 1,
                    "status": "failed",
                    "output": format!("no submission for this task could be read\nlink 3: {damage}"),
                },
            ],
        })
    );
}

#[test]
fn gradescope_gets_failed_tests_for_an_empty_submission() {
    let results = gradescope_results(&[&write_temporary_file(".DS_Store", "")]);

    assert_eq!(results["score"], 0);
    assert_eq!(results["tests"][1]["status"], "failed");
}

/// Otherwise, students could submit challenges of their own and get points for them.
#[test]
fn gradescope_requires_an_assignment() {
    let (status, _, error) = grade(&["--gradescope", passing_link()]);

    assert_eq!(status, Some(2));
    assert!(error.contains("--assignment"), "{error}");
}

#[test]
fn an_unreadable_submission_is_reported_in_every_output_format() {
    let (_, csv, warning) = grade(&["damaged-link.csv", "--students", "--csv"]);
    expect![[r#"
        name,passed,minutes,hints,A quiet election,unreadable
        Cy Cutoff,,,0,,damaged-link.csv:3: this link is damaged: some of it is missing or was changed
        Nils Absent,,,0,,
        Zoë Müller,,1,0,passed,
    "#]].assert_eq(without_bom(&csv));
    expect![[r#"
        1 submission from 1 student couldn't be read and earned no points.
    "#]]
    .assert_eq(&warning);

    let (_, table, _) = grade(&["damaged-link.csv", "--students"]);
    expect![[r#"
        student      hints  minutes  not counted
        Cy Cutoff    0               1
            can't be read: damaged-link.csv:3: this link is damaged: some of it is missing or was changed
        Nils Absent  0
        Zoë Müller   0      1
            passed: quiet-election

        For totals and points, add --assignment, which says which tasks were due.
    "#]].assert_eq(&table);

    // The first student's link is damaged, whereas the second student submitted nothing.
    let reasons = json_fields(&["damaged-link.csv", "--students"], &["/unreadable/0"]);
    assert!(reasons[0][0].is_string() && reasons[1][0].is_null(), "{reasons}");
}

#[test]
fn each_student_of_an_untidy_download_has_one_row() {
    let zoe = |id: &str, passed: u32| json!(["Zoë Müller", id, passed]);

    for (files, expected) in [
        (&["reply-quotes-assignment.eml"][..], json!([zoe("", 1)])),
        (&["one-pasted-the-assignment.csv"], json!([["Bo Wrong", "", 0], zoe("", 1)])),
        (&["canvas", "canvas-gradebook.csv"], json!([["Müller, Zoë", "7100", 1]])),
        (&["moodle-quiz.csv"], json!([["Ming Wang", "0043", 1], zoe("0042", 2)])),
        (&["student-number.csv"], json!([["Ming Wang", "0043", 1], zoe("0042", 1)])),
        (&["fullwidth-brackets.csv"], json!([["Ming Wang", "0043", 1], zoe("0042", 1)])),
        (&["last-name-first.csv"], json!([["Ming Wang", "0043", 1], zoe("0042", 1)])),
    ] {
        let arguments = [files, &["--students"]].concat();
        assert_eq!(fields_and_passes(&arguments, &["/name", "/id"]), expected, "{files:?}");
    }
}

#[test]
fn a_students_own_challenge_does_not_pass_under_a_built_in_id() {
    let rows = json_fields(&["own-challenge-under-a-built-in-id.txt"], &["/challenge", "/passed"]);

    assert_eq!(rows, json!([["quiet-election", true], ["figure-8", false]]));
}

#[test]
fn the_hyperlinks_behind_the_cells_of_a_spreadsheet_are_read() {
    let passed = json_fields(&["hyperlinks.xlsx"], &["/passed"]);

    assert_eq!(passed, json!([[true], [true], [true], [false], [true]]));
}

#[test]
fn ids_in_a_spreadsheet_keep_their_leading_zeros_and_match_the_roster() {
    let arguments = ["--students", "ids/id-with-zeros.xlsx", "ids/roster.csv"];

    let students = fields_and_passes(&arguments, &["/id"]);
    let (_, _, warnings) = grade(&arguments);

    assert_eq!(students, json!([["0044", 1], ["0045", 0], ["0042", 1], ["0043", 1]]));
    assert_eq!(warnings, "");
}

#[test]
fn a_link_that_a_spreadsheet_stores_in_two_parts_is_joined() {
    let passed = json_fields(&["link-in-two-parts.xlsx"], &["/passed"]);

    assert_eq!(passed, json!([[true], [true], [true], [false]]));
}

#[test]
fn columns_that_name_other_people_are_left_out_of_the_students_name() {
    assert_eq!(json_fields(&["ta-name.csv"], &["/name"])[0], json!(["Zoë Müller"]));

    for (header, cells) in [
        ("Name of your lab helper,Your name", "Tom Tutor,Ann Lee"),
        ("First name,Last name,Coach's name", "Ann,Lee,Tom Tutor"),
        ("Name,Name as on your card", ",Ann Lee"),
    ] {
        let table = write_temporary_file(
            "names.csv",
            &format!("{header},Link\n{cells},{}\n", passing_link()),
        );
        assert_eq!(json_fields(&[&table], &["/name"]), json!([["Ann Lee"]]), "{header}");
    }
}

#[test]
fn a_mistyped_id_that_splits_a_student_in_two_gets_a_warning() {
    // The roster lists Ann Lee under a different ID.
    let responses = format!("Name,Student ID,Link\n\"Lee, Ann\",54,{}\n", passing_link());
    let file = write_temporary_file("mistyped.csv", &responses);

    let (_, _, warning) = grade(&["--students", &file, "ids/roster.csv"]);

    expect![[r#"
        These names appear both with and without a submission: Ann Lee. If two rows belong to the same student, the ID or email address differs between your files.
    "#]].assert_eq(&warning);
}
