//! Practice sets as homework: their links, grades, and exports.

mod attempts;
mod names;
mod rejections;
mod sheets;

use std::rc::Rc;

use kvorum_course::{
    ANSWER_MARK, AssignedSet, Assignment, CHALLENGES, Challenge, Part, PracticeSubmission, Score,
    Slug, Solutions, SubmittedWork,
};
use kvorum_playground::formats::csv_table::CsvStyle;
use kvorum_playground::formats::packed::unpack;
use kvorum_practice::{Kind, Kinds, Problem, Response};
use serde_json::json;

use super::submissions::{class_from_text, grade, solution_link};
use crate::{
    Gradebook, GradedSubmission, PointValues, SubmissionGrader, Submissions, gradescope_results,
    submissions_as_csv, submissions_as_json,
};

/// Eight problems about terms and messages, whose responses are easy to make wrong.
fn set() -> AssignedSet {
    let kinds = Kinds::new([Kind::Vote, Kind::Append, Kind::Leader]).unwrap();
    AssignedSet::new(kinds, 8, "Week 3").unwrap()
}

fn assignment() -> Assignment {
    let parts = vec![Part::Known(Slug::new(CHALLENGES[0].id).unwrap()), set().to_part()];
    Assignment { parts, ..Assignment::default() }
}

/// A submission that starts with `correct` correct responses, followed by `wrong` wrong ones.
fn practice_submission(
    set: &AssignedSet,
    name: &str,
    correct: usize,
    wrong: usize,
) -> PracticeSubmission {
    let ids = set.problems().variant_for(name).problem_ids();
    let respond = |(index, id)| {
        let mut response = Problem::generate(id).unwrap().key().clone();
        match &mut response {
            _ if index < correct => {}
            Response::Vote(vote) => vote.current_term = Some(999),
            Response::Append(append) => append.current_term = Some(999),
            Response::Leader(leader) => leader.current_term = Some(999),
            other => panic!("{other:?} has no term"),
        }
        Some(response)
    };
    let responses = ids.into_iter().take(correct + wrong).enumerate().map(respond).collect();
    PracticeSubmission::new(set.clone(), name, responses)
}

fn link_to(work: &PracticeSubmission) -> String {
    format!("#{}", work.to_answer().to_fragment())
}

fn grade_all(class: &Submissions) -> Vec<GradedSubmission> {
    grade(class, &mut SubmissionGrader::of(&assignment()).unwrap())
}

/// Grades links that were each handed in separately.
fn grade_links(links: &[String]) -> (Submissions, Vec<GradedSubmission>) {
    let mut class = Submissions::default();
    for (number, link) in (1..).zip(links) {
        class.add(&format!("{number}.txt"), link.as_bytes());
    }
    let rows = grade_all(&class);
    (class, rows)
}

/// Grades files that are given as a name and a text.
fn gradebook_of(files: &[(&str, &str)]) -> Gradebook {
    let mut class = Submissions::default();
    for (name, text) in files {
        class.add(name, text.as_bytes());
    }
    Gradebook::new(&grade_all(&class), &class.columns, Some(&assignment()), &PointValues::default())
}

fn correct_count(row: &GradedSubmission) -> Option<u32> {
    row.score().map(|score| score.correct)
}

#[test]
fn an_assignment_with_a_practice_set_round_trips_through_its_link() {
    assert_eq!(Assignment::parse(&assignment().to_fragment()), Ok(assignment()));
    assert_eq!(AssignedSet::from_part(&assignment().parts[1]), Some(set()));
}

#[test]
fn a_practice_submission_round_trips_through_its_link_and_saved_solutions() {
    // The third problem is skipped, and the last one is never reached.
    let mut work =
        practice_submission(&AssignedSet::new(Kinds::MIXED, 12, "").unwrap(), "Zoë", 11, 0);
    work.responses[2] = None;

    let answer = SubmittedWork::parse(&link_to(&work)).unwrap();
    assert_eq!(answer, work.to_answer());
    assert_eq!(PracticeSubmission::from_answer(&answer), Some(Ok(work)));

    let mut solutions = Solutions::default();
    solutions.replace(&answer);
    assert_eq!(solutions.answers(), [answer]);
}

#[test]
fn a_challenge_submissions_header_has_no_practice_key() {
    let text = unpack(ANSWER_MARK, "1", &solution_link(CHALLENGES[0].text, "Ada")).unwrap();

    // The first line is a JSON header, in which `practice` would follow `own`.
    assert!(text.lines().next().unwrap().ends_with(r#""hints":0,"own":null}"#), "{text}");
}

#[test]
fn a_challenge_whose_id_starts_with_practice_is_graded_as_a_challenge() {
    let own = "# Down\n# Kill a node.\n#id practice-quiz\n#chapter own\n#challenge\n\
        cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#solution\nkill n3\n";

    let rows = grade(
        &class_from_text("a.txt", &solution_link(own, "Ada")),
        &mut SubmissionGrader::new(vec![Rc::new(Challenge::parse(own).unwrap())]),
    );

    assert!(rows[0].passed() && rows[0].actions() == Some(1), "{rows:?}");
    assert!(!Gradebook::new(&rows, &[], None, &PointValues::default()).shows_points);
}

#[test]
fn sets_with_different_titles_have_different_ids() {
    let next_week = AssignedSet::new(set().problems().kinds(), 8, "Week 4").unwrap();
    assert_ne!(set().id(), next_week.id());
}

#[test]
fn a_variant_belongs_to_one_name_regardless_of_case_and_spacing() {
    let ada = practice_submission(&set(), "Ada Okafor", 0, 0);
    assert!(ada.is_variant_for(" ada  OKAFOR") && !ada.is_variant_for("Bo Lind"));
}

#[test]
fn a_set_cannot_have_more_than_50_problems() {
    assert!(AssignedSet::new(Kinds::MIXED, 51, "").is_err());
}

#[test]
fn three_quarters_of_the_problems_are_needed_to_pass() {
    // Each case gives the correct and wrong responses out of 8, and whether that passes.
    let cases =
        [(8, 0, true), (6, 2, true), (6, 0, true), (5, 3, false), (2, 0, false), (0, 0, false)];

    for (right, wrong, passed) in cases {
        let (_, rows) = grade_links(&[link_to(&practice_submission(&set(), "Ada", right, wrong))]);

        let row = &rows[0];
        assert_eq!((correct_count(row), row.passed()), (Some(right as u32), passed), "{row:?}");
        assert_eq!(row.reason().is_empty(), passed, "{row:?}");
        assert_eq!(row.reason() == "the set wasn't finished", !passed && wrong == 0, "{row:?}");
    }
}

#[test]
fn a_long_set_is_graded_incrementally() {
    let set = AssignedSet::new(Kinds::MIXED, 20, "").unwrap();
    let class = class_from_text("a.txt", &link_to(&practice_submission(&set, "Ada", 20, 0)));
    let mut grading = SubmissionGrader::default().begin(&class.answers[0]);

    // With a budget of 500 per call, the score is ready only after the fourth call.
    let scores: Vec<_> =
        (0..4).map(|_| grading.advance(500).as_ref().and_then(correct_count)).collect();
    assert_eq!(scores, [None, None, None, Some(20)]);
}

#[test]
fn the_gradebook_adds_up_each_students_best_points() {
    let (_, rows) = grade_links(&[
        solution_link(CHALLENGES[0].text, "Ada"),
        link_to(&practice_submission(&set(), "Ada", 5, 3)),
        link_to(&practice_submission(&set(), "Ada", 2, 0)),
        link_to(&practice_submission(&set(), "Bo", 6, 2)),
        solution_link(CHALLENGES[0].text, "Cleo"),
    ]);
    let gradebook = Gradebook::new(&rows, &[], Some(&assignment()), &PointValues::default());

    // Each part is worth 1 point, so Ada earns 1 + 5/8 with her better submission.
    let csv = gradebook.to_csv(CsvStyle::default());
    let lines: Vec<&str> = csv.lines().collect();
    assert!(lines[0].ends_with(",Practice: 8 mixed problems,points"), "{csv}");
    let expected = [
        "Ada,1,,0,passed,5 of 8 correct,1.63",
        "Bo,1,,0,,6 of 8 correct,0.75",
        "Cleo,1,,0,passed,,1",
    ];
    assert_eq!(lines[1..], expected);

    // The JSON has the same scores.
    let (id, students) = (set().id().to_string(), gradebook.to_json());
    assert_eq!(students[0]["tasks"][&id], "not passed");
    assert_eq!(
        students[0]["practice"][&id],
        json!({ "correct": 5, "problems": 8, "points": 0.63 })
    );
    assert_eq!([&students[0]["points"], &students[2]["points"]], [&json!(1.63), &json!(1)]);

    // Bo and Cleo each left out one part.
    let missing = SubmissionGrader::of(&assignment()).unwrap().missing(&rows);
    let missing: Vec<_> = missing.iter().map(|row| (&*row.name, &*row.task)).collect();
    assert_eq!(missing, [("Bo", CHALLENGES[0].id), ("Cleo", &*id)]);
}

#[test]
fn every_export_gives_partial_credit_for_a_practice_set() {
    let challenge = solution_link(CHALLENGES[0].text, "Ada");
    let (class, rows) =
        grade_links(&[challenge, link_to(&practice_submission(&set(), "Ada", 6, 2))]);
    let values = PointValues::default();
    let csv = |rows| submissions_as_csv(rows, &class.columns, Some(&values), CsvStyle::default());

    // The CSV gains three columns once a practice set is included.
    let (before, after) = (csv(&rows[..1]), csv(&rows));
    let (before, after): (Vec<_>, Vec<_>) = (before.lines().collect(), after.lines().collect());
    assert_eq!(after[0], format!("{},correct,problems,points", before[0]));
    assert_eq!(after[1], format!("{},,,1", before[1]));
    assert!(after[2].ends_with(",6,8,0.75"), "{after:?}");

    // In the JSON, the challenge only gains its points.
    let json = submissions_as_json(&rows, &class.columns, Some(&values));
    let mut challenge = submissions_as_json(&rows[..1], &class.columns, Some(&values))[0].clone();
    challenge["points"] = json!(1);
    assert_eq!(json[0], challenge);
    let fields = ["correct", "problems", "points", "passed", "storms"].map(|key| &json[1][key]);
    assert_eq!(json!(fields), json!([6, 8, 0.75, true, null]));

    // Gradescope gets a score for each part and their sum.
    let results = gradescope_results(&rows, &[], &assignment(), &PointValues::default());
    let scores = [&results["tests"][0]["score"], &results["tests"][1]["score"], &results["score"]];
    assert_eq!(json!(scores), json!([1, 0.75, 1.75]));
    assert_eq!(results["tests"][1]["output"], "2.txt: passed\n6 of 8 correct");
}

/// Twelve mixed problems from version 1 of the generator. The first response is wrong, and the
/// eighth and the last are missing. Students hold links like this one, so never regenerate it.
const VERSION_1_SUBMISSION: &str = "\
    answer=1.lXHWNK2STW6DMBCF9z1FNGtHAgP5Yd9LNIoiF08Sq8ZGtvMjRZyox-jFahsSkpRKXVQsgOfxe-NvfAH\
    FaoQS3vTX5-T1zOpGIhCo9kxKVLuw1BhWOVHhNJ3OsmlKpwXN8vnCV3GxQ-ugTAjshXI2fumTglIdpCS3nVBeYIc\
    KDXPaQJkSMGgbrSz6LasLHLWLNeG92RmmHHIot0xa9K0cjEHlNg5NDeVyuSSxjm-2wSvzXlqGNiumuODMO7UtuQB\
    rGlQ8uNpDVaH1Sc4cfvj5Xipd18JthOJ4jgJHibGD1ZqAYx_oD7SiJFtHY4mMownGfXAvPDvnz86UQM1ctb_-e1Y\
    Kz7flLLqfhPKcbLBXmkc-aZdr2TZC8glG9OCGnvvThMIhrhPpnZhdxeJOzAexi2q0teJdxrjhu8N3FFoyJ3Q_5Fg\
    _Pr8x3PSX4W21lPrkKXq_eHf-zjkbmeADZ_rI-db1GOrrkP8XNg1c_V2yGLikaVIsC5rTRT4v0mQ2yxPati_pJIl\
    PkXwD";

#[test]
fn a_submission_from_version_1_keeps_its_grade() {
    let rows =
        grade(&class_from_text("a.txt", VERSION_1_SUBMISSION), &mut SubmissionGrader::default());
    assert_eq!((&*rows[0].name, &*rows[0].task), ("Zoë Example", "practice-1-63-12-523478"));
    assert_eq!(rows[0].score(), Some(Score { correct: 9, problems: 12 }), "{rows:?}");
    assert!(rows[0].passed());
}
