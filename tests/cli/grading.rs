//! `kvorum grade`: the answers of a class, of which some are altered, duplicated, or for another
//! challenge.
//!
//! `UPDATE_EXPECT=1 cargo test --test cli grading` rewrites the table; read the difference before
//! you commit it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::rc::Rc;

use expect_test::expect_file;
use kvorum_course::{
    Answer, Assignment, CHALLENGES, Challenge, EXERCISES, Exercise, ExerciseProgram, Part,
    try_solution,
};
use kvorum_determinism::time::Duration;
use kvorum_script::{Command as Line, parse_command};
use kvorum_sim::program::Source;
use serde_json::{Value, json};
use test_support::sweep;

use crate::binary;

/// A challenge of a teacher's own.
const OWN: &str = "# Down\n# Somebody must go.\n#id own-down\n#chapter own\n#challenge\n\
    cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#limit 1 action\n\
    #solution\nkill n3\n";

/// An answer with the challenge's own solution.
fn solved(text: &str, name: &str) -> Answer {
    let challenge = Rc::new(Challenge::parse(text).expect("a challenge"));
    let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
    let solved = grade.solved.expect("its solution solves it");
    Answer { name: name.to_string(), ..Answer::new(&challenge, &recording, solved, 0) }
}

/// The link of such an answer after `alter` has tampered with it.
fn altered(text: &str, name: &str, alter: impl Fn(&mut Answer)) -> String {
    let mut answer = solved(text, name);
    alter(&mut answer);
    link(&answer)
}

fn link(answer: &Answer) -> String {
    format!("http://localhost:8080/#{}", answer.to_fragment())
}

fn text(id: &str) -> &'static str {
    CHALLENGES.iter().find(|entry| entry.id == id).expect("a challenge of the course").text
}

/// Replaces the last action.
fn act(answer: &mut Answer, line: &str) {
    let Ok(Some(Line::Act { action, .. })) = parse_command(line) else { panic!("{line}") };
    answer.run.recording.actions.last_mut().expect("a solution").action = action;
}

/// The answers of 30 students, each in a file of its own.
fn class() -> Vec<String> {
    let each = CHALLENGES.iter().zip([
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
        each.map(|(entry, name)| link(&solved(entry.text, name))).collect();
    let (quiet, patient) = (text("quiet-election"), text("patient-client"));
    let ada = links[0].clone();
    links.extend([
        // Duplicates: another student's link, and the same run under another name.
        ada.clone(),
        link(&solved(quiet, "Mallory")),
        // A solution of one's own, and one to a challenge of the teacher's own.
        altered(quiet, "Niklaus", |answer| answer.hints = 2),
        link(&solved(OWN, "=1+1")),
        // Damaged on the way.
        ada[..ada.len() - 20].to_string(),
        ada.replacen("1.", "2.", 1),
        ada.replace("answer=1.", "answer=1.A"),
        // Not answers to the assignment.
        format!("http://localhost:8080/#{}", assignment().to_fragment()),
        "I could not do it.".to_string(),
        altered(quiet, "Olga", |answer| answer.challenge = solved(patient, "").challenge),
        altered(quiet, "Peter", |answer| {
            let other = solved(patient, "");
            (answer.challenge, answer.digest) = (other.challenge, other.digest);
        }),
        altered(&quiet.replace("#limit 4", "#limit 9"), "Quentin", |answer| answer.own = None),
        // The run differs from the one that the answer claims.
        altered(quiet, "Radia", |answer| act(answer, "transfer n3")),
        altered(quiet, "Shafi", |answer| act(answer, "kill n1")),
        altered(quiet, "Tony", |answer| drop(answer.run.recording.actions.pop())),
        altered(quiet, "Ursula", |answer| {
            let last = answer.run.recording.actions.last_mut().expect("a solution");
            last.when.at += Duration::from_micros(1);
        }),
        altered(quiet, "Vint", |answer| answer.run.shown.events -= 1),
        altered(quiet, "Whitfield", |answer| answer.run.recording.cluster_config.seed = 8),
    ]);
    links
}

fn assignment() -> Assignment {
    let parts = vec![Part::Own(OWN.to_string())];
    Assignment { title: "Week 1".to_string(), parts, ..Assignment::default() }
}

/// Writes each answer to a file of a folder that has nothing else.
fn folder(name: &str, links: &[String]) -> PathBuf {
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
    let place = folder.parent().expect("it stands in another folder");
    let name = folder.file_name().expect("a name");
    binary::output_of(binary::command(&["grade"]).current_dir(place).arg(name).args(arguments))
}

#[test]
fn a_class_is_graded_and_what_is_wrong_is_named() {
    let links = class();
    assert_eq!(links.len(), 30);
    let folder = folder("answers", &links);
    let output = grade(&folder, &[]);
    assert_eq!(output.status.code(), Some(1), "not everybody has passed");
    let table = String::from_utf8(output.stdout).expect("text");
    let lines: Vec<&str> = table.lines().map(str::trim_end).collect();
    let golden = format!("{}/tests/recorded/graded-class.txt", env!("CARGO_MANIFEST_DIR"));
    expect_file![golden].assert_eq(&(lines.join("\n") + "\n"));

    let rows: Value = serde_json::from_slice(&grade(&folder, &["--json"]).stdout).expect("JSON");
    let rows = rows.as_array().expect("a list");
    let passed = rows.iter().filter(|row| row["passed"] == true).count();
    assert!(table.ends_with(&format!("\n{passed} of 30 submissions passed\n")), "{table}");
    let csv = String::from_utf8(grade(&folder, &["--csv"]).stdout).expect("text");
    assert_eq!(csv.lines().count(), 31);
    assert!(csv.contains(",'=1+1,"), "it is no formula: {csv}");
}

fn built(stage: &'static Exercise, name: &str, program: &str) -> String {
    let answer = Answer::for_stage(&ExerciseProgram { stage, source: Source::new(program) });
    link(&Answer { name: name.to_string(), ..answer })
}

#[test]
fn programs_are_run_again_and_copies_are_named_but_not_the_usual_solution() {
    let (store, vote) = (&EXERCISES[0], &EXERCISES[3]);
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
    let copy =
        own.replace("old", "previous").replace("store", "data").replace(";\n", "; // mine\n\n");
    let links = [
        built(store, "Ada", &store.solution()),
        built(store, "Barbara", &store.solution().replace("before", "was")),
        built(store, "Claude", &own),
        built(store, "Mallory", &copy),
        built(store, "Dorothy", &store.start()),
        built(store, "Edsger", &store.start()),
        built(store, "Frances", "({\n  request() {\n    for (;;) {}\n  },\n})"),
        built(store, "Grace", "({ oops"),
        built(vote, "Hedy", &vote.solution().replace("this.votedFor && ", "false && ")),
        built(vote, "Ivan", include_str!("../../content/programs/raft.js")),
        altered(text("quiet-election"), "Jean", |answer| answer.challenge = vote.slug()),
        // No other answer gets a program to run.
        altered(OWN, "Oscar", |answer| act(answer, "program \"({})\"")),
        altered(OWN, "Trudy", |answer| {
            let own = OWN.replace("seed 4\n", "seed 4\nprogram \"({})\"\n");
            answer.digest = Challenge::parse(&own).expect("a challenge").digest();
            answer.own = Some(own);
        }),
    ];
    let folder = folder("programs", &links);
    let table = String::from_utf8(grade(&folder, &[]).stdout).expect("text");
    let golden = format!("{}/tests/recorded/graded-programs.txt", env!("CARGO_MANIFEST_DIR"));
    expect_file![golden].assert_eq(&table);

    let parts = vec![Part::Known(store.slug()), Part::Known(EXERCISES[1].slug())];
    let given = format!("#{}", Assignment { parts, ..assignment() }.to_fragment());
    let csv =
        String::from_utf8(grade(&folder, &["--csv", "--assignment", &given]).stdout).expect("text");
    let row = |words: &str| csv.lines().find(|row| row.contains(words)).expect(words);
    assert!(
        row("from,").ends_with(",stage,storms,lines") && row("Ada").ends_with(",1,200,7"),
        "{csv}"
    );
    assert!(row("Hedy").contains("not part of the assignment"), "{csv}");
    assert!(row("Ada,build-backup").contains("not handed in"), "{csv}");
}

/// At the full size, `STAGE=8` leaves answers to the slowest exercise in `target/tmp/thirty`, for
/// measurements; `STAGE=all` leaves answers to all exercises in turn.
#[test]
fn thirty_different_programs_are_graded() {
    let name = std::env::var("STAGE").unwrap_or("1".into());
    let answer = |number: usize| {
        let stage = match &*name {
            "all" => &EXERCISES[number % EXERCISES.len()],
            name => Exercise::named(name).expect("a stage"),
        };
        built(stage, "", &format!("// {number}\n{}", stage.solution()))
    };
    let people = sweep::size(8, 30);
    let output = grade(&folder("thirty", &(0..people).map(answer).collect::<Vec<_>>()), &[]);
    let table = String::from_utf8(output.stdout).expect("text");
    assert!(output.status.success() && !table.contains("the same"), "{table}");
    assert_eq!(table.matches("200 of 200").count(), people);
}

/// A list of answers is graded the same after a spreadsheet or a mail client has reformatted it.
#[test]
fn the_table_of_a_class_is_graded_and_a_pipe_that_closes_is_no_problem() {
    let links: Vec<String> =
        CHALLENGES.iter().map(|entry| link(&solved(entry.text, "Ada"))).collect();
    let people = sweep::size(20, 200);
    let rows = (0..people)
        .map(|place| format!("\"Person {place}\";\"{}\";\"3,5\"\r\n", links[place % links.len()]));
    let folder = folder("table", &[]);
    let table = format!("Week 3\r\nName;Link;Points\r\n{}", rows.collect::<String>());
    fs::write(folder.join("class.csv"), table).expect("the folder for tests can be written to");
    let rows: Value = serde_json::from_slice(&grade(&folder, &["--json"]).stdout).expect("JSON");
    let rows = rows.as_array().expect("a list");
    assert_eq!(rows.iter().filter(|row| row["passed"] == true).count(), people);
    assert_eq!(rows[7]["from"], "table/class.csv:10");
    assert_eq!(rows[7]["columns"]["Points"], "3,5");
    let csv = String::from_utf8(grade(&folder, &["--csv"]).stdout).expect("text");
    assert!(csv.starts_with("\u{feff}Name;Points;from;"), "{csv}");

    let mut command = binary::command(&["grade", "--json"]);
    command.arg(&folder);
    let mut child =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

/// A script that fails in CI prints a link to the failure, and its run can be opened.
#[test]
fn a_script_is_linked_saved_exported_and_replayed() {
    let folder = folder("runs", &[]);
    let (script, saved) = (folder.join("a.kvorum"), folder.join("run.kvorum"));
    let text = "cluster 3 seed 7\r\nwait leader\r\nset color “dark blue”\r\n\
        expect value color red on all\r\n";
    fs::write(&script, text).expect("the folder for tests can be written to");
    let kvorum = |arguments: &[&str]| binary::run_in(&folder, arguments);
    let run = kvorum(&["run", "a.kvorum", "--link", "--save", "run.kvorum"]);
    assert_eq!(run.status.code(), Some(1));
    let told = String::from_utf8(run.stdout).expect("text");
    let link = told.lines().find_map(|line| line.trim().strip_prefix("http")).expect("a link");
    assert!(saved.exists());
    for run in [&format!("http{link}"), "a.kvorum", "run.kvorum"] {
        let replayed = kvorum(&["replay", run]);
        let told = String::from_utf8(replayed.stdout).expect("text");
        assert!(told.contains("color = dark blue"), "{run}: {told}");
    }
    let exported = kvorum(&["export", "jepsen", "a.kvorum", "--into", "histories"]);
    assert!(exported.status.success(), "{exported:?}");
    assert!(folder.join("histories/color.edn").exists());
    let answer = kvorum(&["replay", &class()[0]]);
    assert!(String::from_utf8_lossy(&answer.stderr).contains("kvorum grade"), "{answer:?}");
}

#[test]
fn answers_of_an_earlier_release_get_the_grades_that_it_gave() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/recorded/0.3.0-pre");
    let output =
        binary::run_in(&folder, &["grade", "--csv", "answer-passed.txt", "answer-failed.txt"]);
    let table = String::from_utf8(output.stdout).expect("text");
    let recorded = fs::read_to_string(folder.join("grades.csv")).expect("the recorded table");
    // Git checks the file out with LF.
    assert_eq!(table.lines().collect::<Vec<_>>(), recorded.lines().collect::<Vec<_>>());
}

#[test]
fn a_submission_from_c54103bf_gets_the_same_grade_for_its_assignment() {
    let output = binary::run_in(
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/recorded/0.5.0"),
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

#[test]
fn the_page_of_an_assignment_among_the_answers_counts_unless_a_student_has_sent_it() {
    let mut given = assignment();
    given.parts.push(Part::Known(EXERCISES[0].slug()));
    let content = kvorum_handout::Content::from_link("Week 1", format!("#{}", given.to_fragment()));
    let html = kvorum_handout::to_html(Vec::new(), &content);
    for (file, counts) in [("week.html", true), ("bob/week.html", false)] {
        let folder = folder("with-handout", &[link(&solved(OWN, "Ada"))]);
        fs::create_dir(folder.join("bob")).expect("a folder");
        fs::write(folder.join(file), &html).expect("a file");
        let Output { stdout, stderr, .. } = grade(&folder, &["--csv"]);
        let said = String::from_utf8([stdout, stderr].concat()).expect("text");
        assert_eq!(
            said.contains("week.html: this file was used as your assignment"),
            counts,
            "{said}"
        );
        assert_eq!(said.contains("it was not handed in"), counts, "{said}");
        assert_eq!(said.contains("this is an assignment, not a submission"), !counts, "{said}");
    }
}
