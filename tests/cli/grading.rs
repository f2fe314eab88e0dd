//! `kvorum grade`, including submissions that are tampered with, copied, or for another challenge.
//!
//! `UPDATE_EXPECT=1 cargo test --test cli grading` rewrites the recorded tables. Read the diff
//! before you commit it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::rc::Rc;

use expect_test::expect_file;
use kvorum_course::{
    Assignment, CHALLENGES, Challenge, EXERCISES, Exercise, ExerciseProgram, Part, SubmittedRun,
    SubmittedWork, Work, try_solution,
};
use kvorum_determinism::time::Duration;
use kvorum_script::{Command as Line, parse_command};
use kvorum_sim::program::Source;
use serde_json::{Value, json};
use test_support::sweep;

use crate::binary;

/// A challenge that a teacher wrote.
const CUSTOM_CHALLENGE: &str = "# Down\n# Somebody must go.\n#id own-down\n#chapter own\n#challenge\n\
    cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#limit 1 action\n\
    #solution\nkill n3\n";

/// Builds a submission from the challenge's reference solution.
fn solved_answer(text: &str, name: &str) -> SubmittedWork {
    let challenge = Rc::new(Challenge::parse(text).expect("a challenge"));
    let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
    let solved = grade.solved.expect("its solution solves it");
    SubmittedWork {
        name: name.to_string(),
        ..SubmittedWork::new(&challenge, &recording, solved, 0)
    }
}

/// Builds a correct submission, lets `alter` change it, and returns its link.
fn tampered_link(text: &str, name: &str, alter: impl Fn(&mut SubmittedWork)) -> String {
    let mut answer = solved_answer(text, name);
    alter(&mut answer);
    submission_link(&answer)
}

fn submission_link(answer: &SubmittedWork) -> String {
    format!("http://localhost:8080/#{}", answer.to_fragment())
}

fn challenge_text(id: &str) -> &'static str {
    CHALLENGES.iter().find(|entry| entry.id == id).expect("a challenge of the course").text
}

fn work_of(answer: &mut SubmittedWork) -> &mut SubmittedRun {
    let Work::Run(work) = &mut answer.work else { panic!("not a challenge") };
    work
}

fn replace_last_action(answer: &mut SubmittedWork, line: &str) {
    let Ok(Some(Line::Act { action, .. })) = parse_command(line) else { panic!("{line}") };
    work_of(answer).run.recording.actions.last_mut().expect("a solution").action = action;
}

/// Returns 30 submissions: twelve correct ones, followed by the special cases.
fn class_submissions() -> Vec<String> {
    let students = CHALLENGES.iter().zip([
        "Ada",
        "Barbara",
        "Claude",
        "Dorothy",
        "Edsger",
        "Frances",
        "Grace",
        "Hedy",
        "Ivan",
        "Jean",
        "Katherine",
        "Leslie",
    ]);
    let mut links: Vec<String> =
        students.map(|(entry, name)| submission_link(&solved_answer(entry.text, name))).collect();

    let quiet = challenge_text("quiet-election");
    let patient = challenge_text("patient-client");
    let ada = links[0].clone();
    links.extend([
        // Duplicates: another student's link, and the same run under another name.
        ada.clone(),
        submission_link(&solved_answer(quiet, "Mallory")),
        // A solution that used hints, and one whose name looks like a spreadsheet formula.
        tampered_link(quiet, "Niklaus", |answer| answer.hints = 2),
        submission_link(&solved_answer(CUSTOM_CHALLENGE, "=1+1")),
        // Damaged links.
        ada[..ada.len() - 20].to_string(),
        ada.replacen("1.", "2.", 1),
        ada.replace("answer=1.", "answer=1.A"),
        // Not submissions, or submissions for a different challenge.
        format!("http://localhost:8080/#{}", assignment().to_fragment()),
        "I could not do it.".to_string(),
        tampered_link(quiet, "Olga", |answer| {
            answer.challenge = solved_answer(patient, "").challenge
        }),
        tampered_link(quiet, "Peter", |answer| {
            let mut other = solved_answer(patient, "");
            work_of(answer).digest = work_of(&mut other).digest;
            answer.challenge = other.challenge;
        }),
        tampered_link(&quiet.replace("#limit 4", "#limit 9"), "Quentin", |answer| {
            work_of(answer).custom_challenge = None
        }),
        // The run differs from the one that the answer claims.
        tampered_link(quiet, "Radia", |answer| replace_last_action(answer, "transfer n3")),
        tampered_link(quiet, "Shafi", |answer| replace_last_action(answer, "kill n1")),
        tampered_link(quiet, "Tony", |answer| drop(work_of(answer).run.recording.actions.pop())),
        tampered_link(quiet, "Ursula", |answer| {
            let last = work_of(answer).run.recording.actions.last_mut().expect("a solution");
            last.when.at += Duration::from_micros(1);
        }),
        tampered_link(quiet, "Vint", |answer| work_of(answer).run.shown.events -= 1),
        tampered_link(quiet, "Whitfield", |answer| {
            work_of(answer).run.recording.cluster_config.seed = 8
        }),
    ]);
    links
}

fn assignment() -> Assignment {
    let parts = vec![Part::Own(CUSTOM_CHALLENGE.to_string())];
    Assignment { title: "Week 1".to_string(), parts, ..Assignment::default() }
}

/// Creates an empty folder and writes each link to its own file there.
fn write_submissions(name: &str, links: &[String]) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    // The folder doesn't exist on the first run.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("the folder for tests can be written to");
    for (number, link) in (1..).zip(links) {
        let file = folder.join(format!("{number:02}.txt"));
        fs::write(file, format!("{link}\n")).expect("the folder for tests can be written to");
    }
    folder
}

fn grade(folder: &Path, arguments: &[&str]) -> Output {
    let place = folder.parent().expect("a parent folder");
    let name = folder.file_name().expect("a name");
    binary::output_of(binary::command(&["grade"]).current_dir(place).arg(name).args(arguments))
}

fn grade_json(folder: &Path) -> Vec<Value> {
    serde_json::from_slice(&grade(folder, &["--json"]).stdout).expect("a JSON array")
}

#[test]
fn a_class_is_graded_with_a_reason_for_each_failed_submission() {
    let links = class_submissions();
    assert_eq!(links.len(), 30);
    let folder = write_submissions("answers", &links);

    let output = grade(&folder, &[]);
    assert_eq!(output.status.code(), Some(1), "some submissions fail");
    let table = String::from_utf8(output.stdout).expect("text");
    let lines: Vec<&str> = table.lines().map(str::trim_end).collect();
    let golden = format!("{}/tests/recorded/graded-class.txt", env!("REPOSITORY"));
    expect_file![golden].assert_eq(&(lines.join("\n") + "\n"));

    // The JSON agrees with the table's total.
    let rows = grade_json(&folder);
    let passed = rows.iter().filter(|row| row["passed"] == true).count();
    assert!(table.ends_with(&format!("\n{passed} of 30 submissions passed\n")), "{table}");

    // The CSV has a header row, and keeps a spreadsheet from running the name `=1+1` as a formula.
    let csv = String::from_utf8(grade(&folder, &["--csv"]).stdout).expect("text");
    assert_eq!(csv.lines().count(), 31);
    assert!(csv.contains(",'=1+1,"), "{csv}");
}

fn program_link(exercise: &'static Exercise, name: &str, program: &str) -> String {
    let answer =
        SubmittedWork::for_exercise(&ExerciseProgram { exercise, source: Source::new(program) });
    submission_link(&SubmittedWork { name: name.to_string(), ..answer })
}

/// Returns submissions for the programming exercises: correct, copied, and broken ones.
fn program_submissions() -> Vec<String> {
    let store = &EXERCISES[0];
    let vote = &EXERCISES[3];

    // A solution written from the starter code.
    let own = store.start().replace(
        "or null.\n",
        "or null.\nconst had = this.store.has(op.key);\n\
         const old = had ? this.store.get(op.key) : null;\n\
         const writes = op.type === 'set' || (op.type === 'cas' && had && old === op.from);\n\
         if (writes) this.store.set(op.key, op.value);\n\
         else if (op.type === 'delete') this.store.delete(op.key);\n\
         node.save({ store: this.store });\nnode.reply(id, old);\n",
    );
    let own = own.replace("never saved.\n", "never saved.\nObject.assign(this, node.saved);\n");

    // The same solution, disguised with new names and comments.
    let copy =
        own.replace("old", "previous").replace("store", "data").replace(";\n", "; // mine\n\n");

    vec![
        // Two versions of the reference solution, which don't count as copies.
        program_link(store, "Ada", &store.solution()),
        program_link(store, "Barbara", &store.solution().replace("before", "was")),
        // An original solution and its copy.
        program_link(store, "Claude", &own),
        program_link(store, "Mallory", &copy),
        // The unchanged starter code, an endless loop, and a syntax error.
        program_link(store, "Dorothy", &store.start()),
        program_link(store, "Edsger", &store.start()),
        program_link(store, "Frances", "({\n  request() {\n    for (;;) {}\n  },\n})"),
        program_link(store, "Grace", "({ oops"),
        // Another exercise: a solution with a bug, a complete Raft, and no program at all.
        program_link(vote, "Hedy", &vote.solution().replace("this.votedFor && ", "false && ")),
        program_link(vote, "Ivan", include_str!("../../content/programs/raft.js")),
        tampered_link(challenge_text("quiet-election"), "Jean", |answer| {
            answer.challenge = vote.slug()
        }),
        // A submission for a challenge can't smuggle in a program.
        tampered_link(challenge_text("quiet-election"), "Oscar", |answer| {
            replace_last_action(answer, "program \"({})\"")
        }),
        tampered_link(CUSTOM_CHALLENGE, "Trudy", |answer| {
            let own = CUSTOM_CHALLENGE.replace("seed 4\n", "seed 4\nprogram \"({})\"\n");
            work_of(answer).digest = Challenge::parse(&own).expect("a challenge").digest();
            work_of(answer).custom_challenge = Some(own);
        }),
    ]
}

#[test]
fn programs_are_rerun_and_copies_are_flagged_unless_they_match_the_reference() {
    let links = program_submissions();
    let folder = write_submissions("programs", &links);

    let table = String::from_utf8(grade(&folder, &[]).stdout).expect("text");
    let golden = format!("{}/tests/recorded/graded-programs.txt", env!("REPOSITORY"));
    expect_file![golden].assert_eq(&table);

    // This assignment has only the first two exercises. Hedy did another, and Ada did just one.
    let parts = vec![Part::Known(EXERCISES[0].slug()), Part::Known(EXERCISES[1].slug())];
    let fragment = format!("#{}", Assignment { parts, ..assignment() }.to_fragment());
    let csv = String::from_utf8(grade(&folder, &["--csv", "--assignment", &fragment]).stdout)
        .expect("text");
    let row_with = |text: &str| csv.lines().find(|row| row.contains(text)).expect(text);
    assert!(row_with("from,").ends_with(",stage,storms,lines"), "{csv}");
    assert!(row_with("Ada").ends_with(",1,200,7"), "{csv}");
    assert!(row_with("Hedy").contains("not part of the assignment"), "{csv}");
    assert!(row_with("Ada,build-backup").contains("not handed in"), "{csv}");
}

/// To get input for a benchmark, run the full sweep with `STAGE=8` (the slowest exercise) or
/// `STAGE=all`. The submissions are left in `target/tmp/thirty`.
#[test]
fn correct_programs_that_differ_only_in_a_comment_all_pass_unflagged() {
    let name = std::env::var("STAGE").unwrap_or("1".into());
    let answer = |number: usize| {
        let exercise = match &*name {
            "all" => &EXERCISES[number % EXERCISES.len()],
            name => Exercise::named(name).expect("a stage"),
        };
        program_link(exercise, "", &format!("// {number}\n{}", exercise.solution()))
    };

    let student_count = sweep::size(8, 30);
    let output = grade(
        &write_submissions("thirty", &(0..student_count).map(answer).collect::<Vec<_>>()),
        &[],
    );
    let table = String::from_utf8(output.stdout).expect("text");

    // The table would flag a copy as "the same". Each program gets 200 fault-injection runs.
    assert!(output.status.success() && !table.contains("the same"), "{table}");
    assert_eq!(table.matches("200 of 200").count(), student_count);
}

/// Writes correct submissions to `class.csv` the way a European spreadsheet would, with a title
/// row, semicolons, and decimal commas. Returns the folder.
fn write_class_spreadsheet(student_count: usize) -> PathBuf {
    let links: Vec<String> =
        CHALLENGES.iter().map(|entry| submission_link(&solved_answer(entry.text, "Ada"))).collect();
    let row =
        |index: usize| format!("\"Person {index}\";\"{}\";\"3,5\"\r\n", links[index % links.len()]);
    let rows: String = (0..student_count).map(row).collect();

    let folder = write_submissions("table", &[]);
    let spreadsheet = format!("Week 3\r\nName;Link;Points\r\n{rows}");
    fs::write(folder.join("class.csv"), spreadsheet).expect("the folder is writable");
    folder
}

#[test]
fn a_spreadsheet_of_links_is_graded_and_keeps_its_other_columns() {
    let student_count = sweep::size(20, 200);
    let folder = write_class_spreadsheet(student_count);

    let rows = grade_json(&folder);
    assert_eq!(rows.iter().filter(|row| row["passed"] == true).count(), student_count);

    // The eighth student is on line 10, after the title and the header.
    assert_eq!(rows[7]["from"], "table/class.csv:10");
    assert_eq!(rows[7]["columns"]["Points"], "3,5");

    // The CSV output uses the same separator as the input.
    let csv = String::from_utf8(grade(&folder, &["--csv"]).stdout).expect("text");
    assert!(csv.starts_with("\u{feff}Name;Points;from;"), "{csv}");

    // Closing the output pipe early causes no error.
    let mut command = binary::command(&["grade", "--json"]);
    command.arg(&folder).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("it starts");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

#[test]
fn replaying_a_submission_suggests_grading_it_instead() {
    let link = submission_link(&solved_answer(CHALLENGES[0].text, "Ada"));

    let output = binary::run(&["replay", &link]);

    assert!(String::from_utf8_lossy(&output.stderr).contains("kvorum grade"), "{output:?}");
}

#[test]
fn submissions_from_a_0_3_0_prerelease_get_the_same_grades() {
    let folder = Path::new(env!("REPOSITORY")).join("tests/recorded/0.3.0-pre");
    let output =
        binary::run_in(&folder, &["grade", "--csv", "answer-passed.txt", "answer-failed.txt"]);
    let table = String::from_utf8(output.stdout).expect("text");

    let recorded = fs::read_to_string(folder.join("grades.csv")).expect("the recorded table");
    // Git checks the file out with LF.
    assert_eq!(table.lines().collect::<Vec<_>>(), recorded.lines().collect::<Vec<_>>());
}

#[test]
fn a_submission_from_version_0_5_0_gets_the_same_grade() {
    let output = binary::run_in(
        Path::new(env!("REPOSITORY")).join("tests/recorded/0.5.0"),
        &["grade", "--json", "--assignment", "assignment.link.txt", "answer.txt"],
    );
    assert_eq!(output.status.code(), Some(1), "{output:?}");

    let rows: Vec<Value> = serde_json::from_slice(&output.stdout).expect("JSON");
    let fields = ["name", "challenge", "passed", "why", "actions", "hints"];
    let grades: Vec<Value> =
        rows.iter().map(|row| fields.iter().map(|field| row[*field].clone()).collect()).collect();
    assert_eq!(
        grades,
        [
            json!(["Zoë Example", "quiet-election", true, "", 1, 0]),
            json!(["Zoë Example", "figure-8", false, "it was not handed in", null, null]),
        ]
    );
}

/// Grades a folder that has Ada's submission and, at `handout_path`, the handout for a two-part
/// assignment. Ada has done only the first part. Returns stdout followed by stderr.
fn grade_with_handout(folder_name: &str, handout_path: &str) -> String {
    let mut assignment = assignment();
    assignment.parts.push(Part::Known(EXERCISES[0].slug()));
    let link = format!("#{}", assignment.to_fragment());
    let content = kvorum_handout::Content::from_link("Week 1", link);
    let html = kvorum_handout::to_html(Vec::new(), &content);

    let submission = submission_link(&solved_answer(CUSTOM_CHALLENGE, "Ada"));
    let folder = write_submissions(folder_name, &[submission]);
    fs::create_dir(folder.join("bob")).expect("the folder is writable");
    fs::write(folder.join(handout_path), &html).expect("the folder is writable");

    binary::status_and_text(&grade(&folder, &["--csv"])).1
}

#[test]
fn a_handout_next_to_the_submissions_is_not_used_as_the_assignment() {
    let output = grade_with_handout("with-handout", "week.html");

    assert!(output.contains("week.html is your assignment, pass it to --assignment"), "{output}");
    assert!(!output.contains("it was not handed in"), "{output}");
    assert!(!output.contains("this is an assignment, not a submission"), "{output}");
}

#[test]
fn a_handout_in_a_students_folder_is_not_used_as_the_assignment() {
    let output = grade_with_handout("with-student-handout", "bob/week.html");

    assert!(output.contains("this is an assignment, not a submission"), "{output}");
    assert!(!output.contains("pass it to --assignment"), "{output}");
    assert!(!output.contains("it was not handed in"), "{output}");
}
