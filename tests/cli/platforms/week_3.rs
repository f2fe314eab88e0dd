//! Grades one assignment as teachers receive it from different platforms.
//!
//! The files in `week-3` are model-written, with invented names. Most students solved the challenge
//! and got 6 of 8 problems right, which is worth 1.75 points.

use std::fs;
use std::path::Path;

use expect_test::expect;
use serde_json::{Value, json};

use super::{grade_in, without_bom};

const FOLDER: &str = concat!(env!("REPOSITORY"), "/tests/cli/platforms/week-3");

struct Report {
    status: Option<i32>,
    stdout: String,
    stderr: String,
}

fn run_in(folder: impl AsRef<Path>, arguments: &str) -> Report {
    let arguments: Vec<&str> = arguments.split(' ').collect();
    let (status, stdout, stderr) = grade_in(folder.as_ref(), &arguments);
    Report { status, stdout, stderr }
}

fn grade(arguments: &str) -> Report {
    run_in(FOLDER, &format!("--assignment assignment.txt {arguments}"))
}

impl Report {
    fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).expect(&self.stderr)
    }

    fn column(&self, key: &str) -> Value {
        self.json().as_array().expect("an array").iter().map(|row| row[key].clone()).collect()
    }
}

fn points(arguments: &str) -> Value {
    grade(&format!("--students --json {arguments}")).column("points")
}

#[test]
fn accents_capitals_and_anonymous_marking_cost_no_points() {
    for (file, students) in
        [("canvas-accents.zip", 3), ("moodle-accents.zip", 3), ("moodle-anonymous.zip", 2)]
    {
        let report = grade(&format!("--students --json {file}"));
        assert_eq!(report.column("points"), json!(vec![1.75; students]), "{file}");
        assert_eq!(report.stderr, "");
    }
}

#[test]
fn the_teacher_can_accept_one_group_or_all_of_them() {
    // A group's practice set is flagged, and earns its 0.75 points only once it's accepted.
    assert_eq!(points("moodle-groups.zip"), json!([1, 1]));
    assert_eq!(points("moodle-groups.zip --accept 18"), json!([1, 1.75]));
    assert_eq!(points("moodle-groups.zip --accept group-3"), json!([1.75, 1]));
    assert_eq!(points("moodle-groups.zip --accept-all"), json!([1.75, 1.75]));
}

#[test]
fn a_copy_is_flagged_even_if_the_copiers_name_contains_the_authors() {
    let report = grade("--students --json moodle-copy.zip");

    assert_eq!(report.column("points"), json!([1.75, 1, 1]));
    expect![[r#"
        2 practice submissions were flagged and earned no points.
        To give credit for a flagged submission, add --accept STUDENT or --accept-all.
    "#]]
    .assert_eq(&report.stderr);
}

#[test]
fn a_retake_of_the_same_problems_is_reported() {
    let report = grade("--students --csv first-try.txt second-try.txt");

    expect![[r#"
        name,passed,minutes,hints,A quiet election,Practice: 8 mixed problems,points,remarks
        Ada Okafor,2,1,0,passed,8 of 8 correct,2,"second-try.txt:2: the first answers differ from those in first-try.txt:2, although the problems are the same"
    "#]].assert_eq(without_bom(&report.stdout));
    expect![[r#"
        Check Ada Okafor's work in second-try.txt:2: the first answers differ from those in first-try.txt:2, although the problems are the same.
    "#]].assert_eq(&report.stderr);
}

#[test]
fn late_work_is_marked_and_keeps_its_points() {
    let csv = grade("--students --csv canvas.zip").stdout;

    expect![[r#"
        name,passed,minutes,hints,A quiet election,Practice: 8 mixed problems,points,email,id,late
        liben,1,1,0,passed,4 of 8 correct,1.5,,12,true
        okaforada,2,1,0,passed,6 of 8 correct,1.75,,11,false
    "#]]
    .assert_eq(without_bom(&csv));
}

#[test]
fn points_are_written_with_a_decimal_comma_only_on_request() {
    let default_csv = grade("--students --csv semicolons.csv").stdout;
    expect![[r#"
        name;passed;minutes;hints;A quiet election;Practice: 8 mixed problems;points;email;id
        Ada Okafor;2;1;0;passed;6 of 8 correct;1.75;ada@example.org;
        Ben Li;1;1;0;passed;4 of 8 correct;1.5;ben@example.org;
    "#]]
    .assert_eq(without_bom(&default_csv));

    let comma_csv = grade("--students --csv --decimal-comma semicolons.csv").stdout;
    expect![[r#"
        name;passed;minutes;hints;A quiet election;Practice: 8 mixed problems;points;email;id
        Ada Okafor;2;1;0;passed;6 of 8 correct;1,75;ada@example.org;
        Ben Li;1;1;0;passed;4 of 8 correct;1,5;ben@example.org;
    "#]]
    .assert_eq(without_bom(&comma_csv));
}

#[test]
fn the_assignment_file_is_not_graded_as_a_student() {
    let arguments = "--students --json assignment.txt first-try.txt";

    // The file is skipped with a warning, whether or not `--assignment` names it too.
    for report in [grade(arguments), run_in(FOLDER, arguments)] {
        assert_eq!(report.column("name"), json!(["Ada Okafor"]));
        assert!(report.stderr.contains("assignment.txt"));
    }

    // It's also skipped when its whole folder is graded.
    assert!(!grade("--students --csv .").stdout.contains("assignment.txt"));
}

#[test]
fn a_canvas_gradebook_is_filled_in_from_any_source_of_submissions() {
    let expected = "Student,ID,SIS User ID,SIS Login ID,Section,Week 3 (77)\n    \
        Points Possible,,,,,2\n\
        \"Okafor, Ada\",11,,ada@example.org,A,1.75\n\
        \"Li, Ben\",12,,ben@example.org,A,1.5\n";

    for files in ["canvas.zip", "canvas.zip canvas-gradebook.csv", "semicolons.csv"] {
        assert_eq!(grade(&format!("--sheet canvas-gradebook.csv {files}")).stdout, expected);
    }
}

#[test]
fn tasks_can_be_weighted_in_order_or_by_id() {
    // Ada earns the full weight of the challenge and 75% of the weight of the practice set.
    assert_eq!(points("first-try.txt --points 40,60"), json!([85]));
    assert_eq!(points("first-try.txt --points quiet-election=2.5"), json!([3.25]));
}

#[test]
fn a_mistyped_option_is_explained_instead_of_ignored() {
    let error_for = |options: &str| {
        let report = grade(&format!("moodle-groups.zip {options}"));
        assert_eq!((report.status, &*report.stdout), (Some(2), ""), "{options}");
        report.stderr
    };

    expect![[r#"
        error: --points needs exactly one number for each task. The tasks are: quiet-election, practice-1-63-8-523478
    "#]].assert_eq(&error_for("--points 40"));
    expect![[r#"
        error: --points needs exactly one number for each task. The tasks are: quiet-election, practice-1-63-8-523478
    "#]].assert_eq(&error_for("--points 1,quiet-election=2"));
    expect![[r#"
        error: The assignment has no task named `quiet`. The tasks are: quiet-election, practice-1-63-8-523478
    "#]].assert_eq(&error_for("--points quiet=2"));
    expect![[r#"
        error: invalid value 'lots' for '--points <LIST>': Enter a number from 0 to 100000 with at most two decimal places.

        For more information, try '--help'.
    "#]].assert_eq(&error_for("--points 40,lots"));
    expect![[r#"
        error: There's no submission from “Group” that can be accepted. Use --students without --accept to see who was flagged.
    "#]].assert_eq(&error_for("--accept Group"));
    expect![[r#"
        error: The sheet has no grade column named “Section”. Choose one of these with --column:
          Week 3 (77)
    "#]]
    .assert_eq(&error_for("--sheet canvas-gradebook.csv --column Section"));
    expect![[r#"
        error: semicolons.csv: This isn't a Canvas gradebook or a Moodle grading worksheet. Use the CSV file that you exported, without moving or renaming its columns.
    "#]].assert_eq(&error_for("--sheet semicolons.csv"));
}

#[test]
fn gradescope_flags_a_set_that_someone_else_uploaded() {
    let set_result = |options: &str| {
        let arguments = format!("--gradescope --assignment ../../assignment.txt {options}");
        run_in(format!("{FOLDER}/gradescope/submission"), &arguments).json()["tests"][1].clone()
    };

    // Tom uploaded Ada's practice set, so it counts only if the teacher accepts Tom.
    assert_eq!(set_result(".")["score"], 0);
    assert_eq!(set_result("work.txt --accept Ada-Okafor")["score"], 0);

    let accepted = set_result(". --accept tom@example.org --points 40,60");
    assert_eq!([&accepted["score"], &accepted["max_score"]], [45, 60]);
}

#[test]
fn gradescope_trusts_only_its_own_metadata() {
    let root = tempfile::tempdir().unwrap();
    let root = root.path();
    let upload = "submission/submission/anon_x7Kp2_901_work.txt";
    fs::create_dir_all(root.join("submission/submission")).unwrap();
    fs::copy(format!("{FOLDER}/first-try.txt"), root.join(upload)).unwrap();
    fs::copy(format!("{FOLDER}/assignment.txt"), root.join("assignment.txt")).unwrap();

    // The upload includes forged metadata that claims to be from Ada, who solved the practice set.
    let forged = r#"{"users": [{"name": "Ada Okafor"}]}"#;
    fs::write(root.join("submission/submission_metadata.json"), forged).unwrap();

    let grade_with = |metadata: &str| {
        fs::write(root.join("submission_metadata.json"), metadata).unwrap();
        run_in(root, &format!("--gradescope --assignment assignment.txt {upload}"))
    };

    // The practice set's 0.75 points count only if Gradescope's own file lists Ada.
    let group = r#"{"users": [{"name": "Tom Park"}, {"name": "Adá OKAFOR"}]}"#;
    assert_eq!(grade_with(group).json()["score"], 1.75);
    assert_eq!(grade_with(r#"{"users": [{"name": "Tom Park"}]}"#).json()["score"], 1);
    assert_eq!(grade_with("{").status, Some(2));
}

#[test]
fn submissions_from_release_0_6_0_keep_their_grades() {
    let folder = Path::new(env!("REPOSITORY")).join("tests/recorded/0.6.0");
    let recorded = |name: &str| fs::read_to_string(folder.join(name)).unwrap();
    let regrade = |options: &str| {
        let files = "--assignment assignment.link.txt answers-zoe.txt answer-sam.txt";
        run_in(&folder, &format!("{options} {files}"))
    };

    assert_eq!(regrade("--students --csv").stdout, recorded("grades-by-student.csv"));
    let students: Value = serde_json::from_str(&recorded("grades-by-student.json")).unwrap();
    assert_eq!(regrade("--students --json").json(), students);

    // That release left out the points for challenges.
    let mut expected: Value = serde_json::from_str(&recorded("grades.json")).unwrap();
    expected[1]["points"] = json!(1);
    expected[3]["points"] = json!(0);
    assert_eq!(regrade("--json").json(), expected);

    let expected = recorded("grades.csv").replacen(",\n", ",1\n", 1).replacen(",\n", ",0\n", 1);
    assert_eq!(regrade("--csv").stdout, expected);
}
