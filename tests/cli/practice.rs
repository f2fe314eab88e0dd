//! `kvorum practice`, and `kvorum grade` with a practice set.

use std::fs;
use std::path::Path;
use std::process::Stdio;

use kvorum_course::{AssignedSet, Assignment, PracticeSubmission};
use kvorum_practice::{Kind, Kinds, Problem, ProblemSet};
use serde_json::{Value, json};

use crate::binary;

/// The exit status, the standard output, and the standard error.
fn kvorum(arguments: &[&str]) -> (Option<i32>, String, String) {
    binary::status_and_streams(binary::run(arguments))
}

#[test]
fn a_seed_determines_the_worksheet() {
    let (status, worksheet, errors) = kvorum(&["practice", "--seed", "7", "--count", "20"]);
    assert_eq!((status, &*errors), (Some(0), ""));
    let expected = ProblemSet::with_version(1, Kinds::MIXED, 20, 7).unwrap().worksheet().unwrap();
    assert_eq!(worksheet.trim_end(), expected.trim_end());
    assert_ne!(worksheet, kvorum(&["practice", "--seed", "8", "--count", "20"]).1);
}

#[test]
fn a_random_seed_is_shown_and_reproduces_the_problems() {
    let (_, problems, note) = kvorum(&["practice", "--json"]);
    let (_, flags) = note.trim().split_once("add ").expect("the seed is shown");
    assert_eq!(problems.lines().count(), 8);
    assert!(flags.ends_with("--generator 2"), "{flags}");

    let again: Vec<&str> = ["practice", "--json"].into_iter().chain(flags.split(' ')).collect();
    assert_eq!(kvorum(&again).1, problems);
}

#[test]
fn each_line_of_json_has_a_problem_of_the_chosen_kinds_and_its_answer() {
    let (_, lines, _) =
        kvorum(&["practice", "--seed", "7", "--count", "20", "--kinds", "vote,safe", "--json"]);
    let parse = |line: &str| serde_json::from_str::<Value>(line).expect("each line is JSON");
    let problems: Vec<Value> = lines.lines().map(parse).collect();
    let (votes, others): (Vec<_>, Vec<_>) = problems.iter().partition(|it| it["kind"] == "vote");
    assert!(problems.len() == 20 && !votes.is_empty() && !others.is_empty(), "{lines}");
    for vote in votes {
        assert!(vote["problem"]["request"]["lastLogTerm"].is_u64(), "{vote}");
        assert!(vote["answer"]["reply"]["voteGranted"].is_boolean(), "{vote}");
    }
    assert!(others.iter().all(|it| it["answer"]["safe"].is_array()), "{lines}");
}

#[test]
fn an_absurd_count_or_an_unknown_kind_is_an_error() {
    let counts = ["0", "-3", "10001", "99999999999999999999", "many"];
    let counts = counts.map(|count| ("--count", count, "must have between 1 and"));
    let kinds =
        ["votes", "vote,", ""].map(|kinds| ("--kinds", kinds, "The kinds are vote, append"));
    let versions = ["0", "3", "-1", "new"].map(|version| ("--generator", version, "from 1 to 2"));
    for (flag, value, reason) in counts.into_iter().chain(kinds).chain(versions) {
        let (status, output, errors) = kvorum(&["practice", flag, value]);
        assert_eq!((status, &*output), (Some(2), ""), "{flag} {value}");
        assert!(errors.contains(reason), "{flag} {value}: {errors}");
    }
}

#[test]
fn a_closed_pipe_ends_the_command_quietly() {
    let mut command = binary::command(&["practice", "--seed", "1", "--count", "10000", "--json"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    drop(child.stdout.take());
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}

/// A submission in which the first few problems are answered correctly.
fn solved(set: &AssignedSet, name: &str, correct: usize) -> PracticeSubmission {
    let ids = set.problems().variant_for(name).problem_ids().into_iter().take(correct);
    let key = |id| Some(Problem::generate(id).expect("the problem exists").key().clone());
    PracticeSubmission::new(set.clone(), name, ids.map(key).collect())
}

#[test]
fn a_class_is_graded_with_partial_credit_despite_bad_submissions() {
    let set = AssignedSet::new(Kind::Vote.into(), 8, "Week 3").unwrap();
    let assignment = Assignment { parts: vec![set.to_part()], ..Assignment::default() };
    let assignment = assignment.to_fragment();
    let renamed = PracticeSubmission { name: "Cleo".to_string(), ..solved(&set, "Ada", 8) };
    let links = [solved(&set, "Ada", 6), solved(&set, "Bo", 2), renamed];
    let [ada, bo, cleo] = links.map(|work| work.to_answer().to_fragment());
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("practice-class.csv");
    let table = format!("Name,Link\nAda,{ada}\nBo,{bo}\nCleo,{cleo}\nDan,{}\n", &bo[..60]);
    fs::write(&file, table).unwrap();
    let grade = |flags: &[&str]| {
        kvorum(
            &[&["grade", "--assignment", &assignment, file.to_str().unwrap()][..], flags].concat(),
        )
    };

    let (status, report, warnings) = grade(&[]);
    assert_eq!(status, Some(1), "{warnings}");
    for text in ["6 of 8 correct", "2 of 8 correct", "different variant", "this link is damaged"] {
        assert!(report.contains(text), "{text} is missing from\n{report}");
    }
    assert!(warnings.contains("1 practice submission was flagged"), "{warnings}");
    let (_, csv, _) = grade(&["--students", "--csv"]);
    assert!(csv.contains("\nAda,1,,0,6 of 8 correct,0.75,"), "{csv}");
    let students: Value = serde_json::from_str(&grade(&["--students", "--json"]).1).unwrap();
    assert_eq!(
        json!([0, 1, 2, 3].map(|place| &students[place]["points"])),
        json!([0.75, 0.25, 0, 0])
    );

    let (status, results, _) = kvorum(&["grade", "--gradescope", "--assignment", &assignment, &bo]);
    let results: Value = serde_json::from_str(&results).unwrap();
    assert_eq!((status, &results["score"]), (Some(0), &json!(0.25)));
}
