//! `kvorum practice`, and `kvorum grade` with a practice set.

use std::process::Stdio;

use expect_test::expect;
use kvorum_course::{AssignedSet, Assignment, PracticeSubmission};
use kvorum_practice::{Kind, Kinds, Outcome, Problem, ProblemSet};
use roxmltree::{Document, Node, ParsingOptions};
use serde_json::{Value, json};

use crate::binary;
use crate::scratch::write_file;

/// Returns the exit status, stdout, and stderr.
fn run_kvorum(arguments: &[&str]) -> (Option<i32>, String, String) {
    binary::status_and_streams(binary::run(arguments))
}

#[test]
fn a_seed_determines_the_worksheet() {
    let (status, worksheet, errors) = run_kvorum(&["practice", "--seed", "7", "--count", "20"]);
    assert_eq!((status, &*errors), (Some(0), ""));

    let expected = ProblemSet::with_version(2, Kinds::MIXED, 20, 7).unwrap().worksheet().unwrap();
    assert_eq!(worksheet.trim_end(), expected.trim_end());

    assert_ne!(worksheet, run_kvorum(&["practice", "--seed", "8", "--count", "20"]).1);
}

#[test]
fn the_first_generator_can_still_be_chosen() {
    let (_, worksheet, _) = run_kvorum(&["practice", "--seed", "7", "--generator", "1"]);

    let expected = ProblemSet::with_version(1, Kinds::MIXED, 8, 7).unwrap().worksheet().unwrap();
    assert_eq!(worksheet.trim_end(), expected.trim_end());
}

/// Writes 12 problems to a file with this name, and returns the file's text.
fn saved_worksheet(name: &str, flags: &[&str]) -> String {
    let file = write_file(name, "");
    let set = ["practice", "--seed", "7", "--generator", "2", "--count", "12"];
    let (status, _, errors) = run_kvorum(&[&set[..], &["--output", &file], flags].concat());
    assert_eq!(status, Some(0), "{errors}");
    std::fs::read_to_string(file).expect("the worksheet was saved")
}

/// Returns the text of each element of `page` that has this class.
fn texts_of_class(page: &str, class: &str) -> Vec<String> {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    let document = Document::parse_with_options(page, options).expect("the page is valid XML");
    let text_of = |element: Node| {
        element.descendants().filter(Node::is_text).flat_map(|it| it.text()).collect()
    };
    document.descendants().filter(|it| it.attribute("class") == Some(class)).map(text_of).collect()
}

#[test]
fn a_worksheet_saved_as_html_has_every_problem_and_a_separate_key() {
    let page = saved_worksheet("practice-sheet.html", &[]);

    let printed_problems = texts_of_class(&page, "problem");
    let key = texts_of_class(&page, "key").concat();
    assert_eq!(printed_problems.len(), 12);

    let ids = ProblemSet::with_version(2, Kinds::MIXED, 12, 7).unwrap().problem_ids();
    for ((number, id), printed) in (1..).zip(ids).zip(printed_problems) {
        let problem = Problem::generate(id).unwrap();
        let statement = problem.statement();
        assert!(printed.contains(&statement.situation), "{printed}");
        for (name, value) in statement.messages.iter().flat_map(|message| &message.fields) {
            assert!(printed.contains(&format!("{name} {value}")), "{printed}");
        }

        let Ok(Outcome::Checked(feedback)) = problem.check(problem.key()) else { panic!("{id:?}") };
        let answer = feedback.answer.replace('`', "");
        assert!(key.contains(&format!("{number}. {answer}")), "{answer} is missing from {key}");
    }
}

#[test]
fn a_page_without_the_key_reveals_neither_the_answers_nor_the_seed() {
    let page = saved_worksheet("practice-sheet-without-key.html", &["--no-key"]);

    assert_eq!(texts_of_class(&page, "problem").len(), 12);
    assert!(texts_of_class(&page, "right").is_empty() && !page.contains("set=7"), "{page}");
}

#[test]
fn a_worksheet_is_markdown_unless_a_web_page_is_requested() {
    assert!(saved_worksheet("practice-sheet.md", &[]).starts_with("# Practice"));
    assert!(run_kvorum(&["practice", "--html"]).1.starts_with("<!DOCTYPE html>"));

    // Printing the key after all would give the answers away.
    let (status, worksheet, errors) = run_kvorum(&["practice", "--no-key"]);
    assert!(status != Some(0) && worksheet.is_empty() && errors.contains("--html"), "{errors}");
}

#[test]
fn without_a_seed_the_flags_that_reproduce_the_problems_are_printed() {
    let (_, problems, note) = run_kvorum(&["practice", "--json"]);
    let (_, flags) = note.trim().split_once("add ").expect("the seed is shown");
    assert_eq!(problems.lines().count(), 8);
    assert!(flags.ends_with("--generator 2"), "{flags}");

    let again: Vec<&str> = ["practice", "--json"].into_iter().chain(flags.split(' ')).collect();
    assert_eq!(run_kvorum(&again).1, problems);
}

#[test]
fn each_line_of_json_has_a_problem_of_the_chosen_kinds_and_its_answer() {
    let (_, lines, _) =
        run_kvorum(&["practice", "--seed", "7", "--count", "20", "--kinds", "vote,safe", "--json"]);
    let parse = |line: &str| serde_json::from_str::<Value>(line).expect("each line is JSON");
    let problems: Vec<Value> = lines.lines().map(parse).collect();

    let (votes, others): (Vec<_>, Vec<_>) =
        problems.iter().partition(|problem| problem["kind"] == "vote");
    assert!(problems.len() == 20 && !votes.is_empty() && !others.is_empty(), "{lines}");

    for vote in votes {
        assert!(vote["problem"]["request"]["lastLogTerm"].is_u64(), "{vote}");
        assert!(vote["answer"]["reply"]["voteGranted"].is_boolean(), "{vote}");
    }

    assert!(others.iter().all(|problem| problem["answer"]["safe"].is_array()), "{lines}");
}

/// Asserts that `kvorum practice` rejects each value for `flag`, and returns the first line of each
/// error.
fn rejection_messages(flag: &str, values: &[&str]) -> String {
    let message = |value: &&str| {
        let (status, stdout, stderr) = run_kvorum(&["practice", flag, value]);
        assert_eq!((status, &*stdout), (Some(2), ""), "{flag} {value}");
        format!("{}\n", stderr.lines().next().expect("an error message"))
    };
    values.iter().map(message).collect()
}

#[test]
fn an_invalid_count_is_rejected() {
    let errors =
        rejection_messages("--count", &["0", "-3", "10001", "99999999999999999999", "many"]);

    expect![[r#"
        error: invalid value '0' for '--count <NUMBER>': A practice set must have between 1 and 10000 problems.
        error: invalid value '-3' for '--count <NUMBER>': A practice set must have between 1 and 10000 problems.
        error: invalid value '10001' for '--count <NUMBER>': A practice set must have between 1 and 10000 problems.
        error: invalid value '99999999999999999999' for '--count <NUMBER>': A practice set must have between 1 and 10000 problems.
        error: invalid value 'many' for '--count <NUMBER>': A practice set must have between 1 and 10000 problems.
    "#]].assert_eq(&errors);
}

#[test]
fn an_unknown_kind_is_rejected() {
    let errors = rejection_messages("--kinds", &["votes", "vote,", ""]);

    expect![[r#"
        error: invalid value 'votes' for '--kinds <KINDS>': Kvorum doesn't have that kind of practice problem. The kinds are vote, append, leader, winners, safe, and possible.
        error: invalid value 'vote,' for '--kinds <KINDS>': Kvorum doesn't have that kind of practice problem. The kinds are vote, append, leader, winners, safe, and possible.
        error: invalid value '' for '--kinds <KINDS>': Kvorum doesn't have that kind of practice problem. The kinds are vote, append, leader, winners, safe, and possible.
    "#]].assert_eq(&errors);
}

#[test]
fn an_unknown_generator_version_is_rejected() {
    let errors = rejection_messages("--generator", &["0", "3", "-1", "new"]);

    expect![[r#"
        error: invalid value '0' for '--generator <VERSION>': Choose a version from 1 to 2.
        error: invalid value '3' for '--generator <VERSION>': Choose a version from 1 to 2.
        error: invalid value '-1' for '--generator <VERSION>': Choose a version from 1 to 2.
        error: invalid value 'new' for '--generator <VERSION>': Choose a version from 1 to 2.
    "#]]
    .assert_eq(&errors);
}

#[test]
fn practice_exits_quietly_when_its_output_pipe_is_closed() {
    let mut command = binary::command(&["practice", "--seed", "1", "--count", "500", "--json"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    drop(child.stdout.take());

    let output = child.wait_with_output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}

/// Builds a submission that answers only the first `correct` problems, all correctly.
fn submission_with_correct_answers(
    set: &AssignedSet,
    name: &str,
    correct: usize,
) -> PracticeSubmission {
    let ids = set.problems().variant_for(name).problem_ids().into_iter().take(correct);
    let key = |id| Some(Problem::generate(id).expect("the problem exists").key().clone());
    PracticeSubmission::new(set.clone(), name, ids.map(key).collect())
}

#[test]
fn a_class_is_graded_with_partial_credit_despite_bad_submissions() {
    let set = AssignedSet::new(Kind::Vote.into(), 8, "Week 3").unwrap();
    let assignment = Assignment { parts: vec![set.to_part()], ..Assignment::default() };
    let assignment = assignment.to_fragment();

    // Ada gets 6 right and Bo gets 2. Cleo submits Ada's variant, and Dan's link is truncated.
    let adas_variant = submission_with_correct_answers(&set, "Ada", 8);
    let renamed = PracticeSubmission { name: "Cleo".to_string(), ..adas_variant };
    let links = [
        submission_with_correct_answers(&set, "Ada", 6),
        submission_with_correct_answers(&set, "Bo", 2),
        renamed,
    ];
    let [ada, bo, cleo] = links.map(|work| work.to_answer().to_fragment());
    let table = format!("Name,Link\nAda,{ada}\nBo,{bo}\nCleo,{cleo}\nDan,{}\n", &bo[..60]);
    let file = write_file("practice-class.csv", &table);
    let grade = |flags: &[&str]| {
        run_kvorum(&[&["grade", "--assignment", &assignment, file.as_str()][..], flags].concat())
    };

    let (status, report, warnings) = grade(&[]);
    assert_eq!(status, Some(1), "{warnings}");
    for text in ["6 of 8 correct", "2 of 8 correct", "different variant", "this link is damaged"] {
        assert!(report.contains(text), "{text} is missing from\n{report}");
    }
    assert!(warnings.contains("1 practice submission was flagged"), "{warnings}");

    // `--students` totals the points for each student.
    let (_, csv, _) = grade(&["--students", "--csv"]);
    assert!(csv.contains("\nAda,1,,0,6 of 8 correct,0.75,"), "{csv}");
    let students: Value = serde_json::from_str(&grade(&["--students", "--json"]).1).unwrap();
    assert_eq!(
        json!([0, 1, 2, 3].map(|index| &students[index]["points"])),
        json!([0.75, 0.25, 0, 0])
    );

    // For Gradescope, Bo's submission is graded on its own.
    let (status, results, _) =
        run_kvorum(&["grade", "--gradescope", "--assignment", &assignment, &bo]);
    let results: Value = serde_json::from_str(&results).unwrap();
    assert_eq!((status, &results["score"]), (Some(0), &json!(0.25)));
}
