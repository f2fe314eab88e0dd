//! What the gradebook reports about attempts, answers, points, and late work.

use expect_test::expect;
use kvorum_course::PracticeSubmission;
use kvorum_practice::{Misconception, Problem, Response};

use super::{grade_links, gradebook_of, link_to, practice_submission, set};
use crate::tests::submissions::class_from_text;
use crate::{Gradebook, PointValues, Points};

/// Answers the first `correct` problems of one of Ada's attempts.
fn attempt_link(number: u32, correct: usize) -> String {
    let mut submission = PracticeSubmission::for_attempt(set(), "Ada", number, Vec::new());
    for id in submission.variant().problem_ids().into_iter().take(correct) {
        submission.responses.push(Some(Problem::generate(id).unwrap().key().clone()));
    }
    link_to(&submission)
}

#[test]
fn the_best_attempt_counts_without_a_warning() {
    // Attempts 71 to 73 have 2, 4, and 3 correct answers out of 8.
    let links = [attempt_link(71, 2), attempt_link(72, 4), attempt_link(73, 3)].join("\n");
    let gradebook = gradebook_of(&[("ada.txt", &links)]);

    assert_eq!(gradebook.students[0].points.to_string(), "0.5");
    let remark = "Practice: 8 mixed problems: the best of 3 attempts counts";
    assert_eq!(gradebook.students[0].remarks, [remark]);
    assert!(gradebook.warnings().is_empty(), "{gradebook:?}");
}

#[test]
fn changing_an_answer_causes_a_warning_but_continuing_doesnt() {
    // Ada first hands in two correct answers and a wrong one.
    let unfinished = link_to(&practice_submission(&set(), "Ada", 2, 1));
    let warnings = |later: PracticeSubmission| {
        gradebook_of(&[("a.txt", &unfinished), ("b.txt", &link_to(&later))]).warnings()
    };

    // Adding five more answers leaves the first three unchanged.
    assert!(warnings(practice_submission(&set(), "Ada", 2, 6)).is_empty());

    // Correcting the third answer changes one.
    let changed = warnings(practice_submission(&set(), "ADA", 3, 0));
    expect!["Check Ada's work in b.txt: the first answers differ from those in a.txt, although the problems are the same."].assert_eq(&changed[0]);
}

#[test]
fn every_answer_is_available_for_review() {
    // The first answer is correct, the second is wrong, and the rest are missing.
    let submission = practice_submission(&set(), "Ada", 1, 1);
    let (_, graded) = grade_links(&[link_to(&submission)]);
    let answers = &graded[0].practice().unwrap().answers;

    let problems: Vec<_> = answers.iter().map(|answer| answer.problem).collect();
    assert_eq!(problems, submission.variant().problem_ids());
    assert_eq!([answers[0].is_correct, answers[1].is_correct], [true, false]);
    assert_eq!([&answers[1].response, &answers[2].response], [&submission.responses[1], &None]);
}

/// Answers correctly, except that the student never updates their state when they deny a vote.
fn keeps_term_when_denying(name: &str) -> PracticeSubmission {
    let mut submission = practice_submission(&set(), name, 8, 0);
    for (id, response) in submission.variant().problem_ids().iter().zip(&mut submission.responses) {
        if let Some(Response::Vote(vote)) = response
            && vote.vote_granted == Some(false)
            && let Response::Vote(initial) = Problem::generate(*id).unwrap().initial_response()
        {
            *vote = initial;
            vote.vote_granted = Some(false);
        }
    }
    submission
}

#[test]
fn a_misconception_counts_once_for_each_student() {
    let names = ["Ada", "Ben", "Cleo", "Dan", "Eve", "Finn"];
    let is_affected =
        |name: &&str| keeps_term_when_denying(name) != practice_submission(&set(), name, 8, 0);
    let links = names.map(|name| link_to(&keeps_term_when_denying(name)));

    // Every student hands in the same link twice.
    let (_, graded) = grade_links(&[links.clone(), links].concat());
    let common = Gradebook::new(&graded, &[], None, &PointValues::default()).misconceptions[0];
    assert_eq!(common.misconception, Misconception::DenialKeepsTheTerm);
    assert_eq!(common.student_count, names.into_iter().filter(is_affected).count());

    // The example points to an answer that shows the misconception.
    let answers = &graded[common.example_submission].practice().unwrap().answers;
    assert_eq!(answers[common.example_problem].misconception, Some(common.misconception));
}

#[test]
fn partial_credit_is_rounded_after_it_is_weighted() {
    let mut values = PointValues::default();
    values.set(set().id().as_str(), "60".parse().unwrap());

    // 5/8 of 60 is 37.5. Rounding 5/8 to 0.63 first would give 37.8.
    assert_eq!(grade_links(&[attempt_link(1, 5)]).1[0].points(&values).to_string(), "37.5");
}

#[test]
fn points_are_parsed_with_a_decimal_point_or_comma() {
    for (text, expected) in [(" 40 ", "40"), ("2,5", "2.5"), (".05", "0.05"), ("0", "0")] {
        assert_eq!(text.parse::<Points>().unwrap().to_string(), expected);
    }
}

#[test]
fn malformed_negative_or_huge_points_are_rejected() {
    for text in ["", ".", "-1", "+1", "1e3", "1,000", "1.2.3", "100001", "99999999999999999999"] {
        assert!(text.parse::<Points>().is_err(), "{text}");
    }
}

#[test]
fn work_is_late_only_if_canvas_put_the_marker_in_its_file_name() {
    let link = attempt_link(1, 0);
    let is_late = |file: &str| gradebook_of(&[(file, &link)]).students[0].is_late;

    assert!(is_late("okaforada_LATE_11_901_a.txt") && is_late("LATE_anon_x7Kp2_text.html"));

    // Here, `LATE` is in the part of the name that the student chose.
    assert!(!is_late("okaforada_11_901_not_LATE_a.txt") && !is_late("my_LATE_work.txt"));
}

#[test]
fn work_is_late_if_the_moodle_worksheet_says_so() {
    let link = attempt_link(1, 0);

    for (status, expected) in [("2 hours late - Graded", true), ("Graded", false)] {
        let worksheet = format!(
            "Identifier,Full name,Status\nParticipant 7,Ada,Submitted for grading - {status}\n"
        );
        let files = [("Ada_7_assignsubmission_file/a.txt", &*link), ("grades.csv", &worksheet)];
        assert_eq!(gradebook_of(&files).students[0].is_late, expected);
    }
}

/// A worksheet with one row, whose status is followed by a group that resembles a late one.
fn worksheet(headings: &str, participant: &str, status: &str, submitted: &str) -> String {
    format!(
        "{headings},G,N,M,C,S,D\n\
         {participant}7,Ada Okafor,\"{status}\",Lab - Team 2,,\"2,00\",Ja,\"{submitted}\",-\n"
    )
}

#[test]
fn a_worksheet_in_another_language_says_who_was_late() {
    const GERMAN: (&str, &str, &str) =
        ("ID,Vollständiger Name,Status", "Teilnehmer/in", "Montag, 4. Januar 2027, 09:00");
    const CHINESE: (&str, &str, &str) =
        ("标识符,全名,状态", "参与者", "2027年01月4日 星期一 09:00");
    let link = attempt_link(1, 0);

    for ((headings, participant, date), status, has_date, expected) in [
        (GERMAN, "Abgegeben - 2 Stunden 5 Minuten später - Bewertet", true, true),
        (GERMAN, "Abgegeben - 1 Tag später - Verlängert bis: 3. Januar 2027, 09:00", true, true),
        (GERMAN, "Abgegeben - Bewertet - Verlängert bis: 5. Januar 2027, 09:00", true, false),
        (GERMAN, "Abgegeben - Bewertet", true, false),
        (GERMAN, "Keine Abgabe - Überfällig seit: 3 Tage 1 Stunde", false, false),
        (CHINESE, "已提交 - 2 小时之后", true, true),
        (CHINESE, "已提交", true, false),
    ] {
        let sheet = worksheet(headings, participant, status, if has_date { date } else { "-" });
        let files = [("Ada Okafor_7_assignsubmission_file/a.txt", &*link), ("grades.csv", &sheet)];

        let students = gradebook_of(&files).students;

        let lateness = Vec::from_iter(students.iter().map(|student| student.is_late));
        assert_eq!(lateness, [expected], "{status}");
    }
}

#[test]
fn a_worksheet_whose_status_cannot_be_found_is_rejected() {
    let sheet = worksheet("Ki,Nimi,Olo", "Osallistuja ", "Ok - 2 h myöhässä", "4.1.2027 9:00");

    let class = class_from_text("grades.csv", &sheet);

    assert!(class.answers.is_empty());
    assert!(class.skipped[0].1.to_string().contains("can't tell who was late"));
}
