//! Practice submissions that were damaged, edited, or copied.

use kvorum_playground::formats::packed::{pack, unpack};
use kvorum_practice::{Kind, Kinds};
use serde_json::{Value, json};

use super::{assignment, correct, grade_all, grade_links, link_to, set, work};
use crate::tests::grading::submissions::{collected, grade, of_text};
use crate::{
    ANSWER_MARK, AssignedSet, Assignment, Gradebook, GradedSubmission, Part, PointValues, Slug,
    SubmissionGrader, submissions_as_json,
};

/// The link to Ada's submission with six correct answers, after `edit` has changed its header.
fn edited(edit: impl Fn(&mut Value)) -> String {
    let text = unpack(ANSWER_MARK, "1", &link_to(&work(&set(), "Ada", 6, 2))).unwrap();
    let (head, run) = text.split_once('\n').unwrap();
    let mut head: Value = serde_json::from_str(head).unwrap();
    edit(&mut head);
    format!("#{}", pack(ANSWER_MARK, "1", &format!("{head}\n{run}")))
}

/// Grades a link that must earn nothing, and checks that the next student is still graded.
fn rejected(link: String) -> GradedSubmission {
    let (_, mut rows) = grade_links(&[link, link_to(&work(&set(), "Cleo", 1, 0))]);
    assert_eq!(rows.iter().map(correct).collect::<Vec<_>>(), [None, Some(1)], "{rows:?}");
    assert!(!rows[0].passed());
    assert_eq!(
        Gradebook::new(&rows, &[], Some(&assignment()), &PointValues::default()).warnings().len(),
        1,
        "{rows:?}"
    );
    rows.remove(0)
}

fn assert_flagged(link: String, reason: &str) {
    let row = rejected(link);
    assert!(row.is_flagged() && row.reason().contains(reason), "{row:?}");
}

/// The ID of [`set`] after a number in it has been replaced.
fn id_with(old: &str, new: &str) -> String {
    let id = set().id().to_string();
    assert!(id.contains(old), "{id}");
    id.replacen(old, new, 1)
}

#[test]
fn a_claimed_score_is_ignored() {
    let link = edited(|head| head["practice"]["correct"] = json!(8));
    assert_eq!(correct(&grade_links(&[link]).1[0]), Some(6));
}

#[test]
fn a_variant_that_doesnt_belong_to_the_name_is_flagged() {
    assert_flagged(edited(|head| head["name"] = json!("Bo")), "different variant");
    assert_flagged(edited(|head| head["practice"]["seed"] = json!(7)), "different variant");
    assert_flagged(link_to(&work(&set(), " ", 8, 0)), "doesn't include a name");
}

#[test]
fn a_set_that_wasnt_assigned_is_flagged() {
    let kinds = set().problems().kinds();
    let others = [(kinds, 1, "Week 3"), (Kind::Vote.into(), 8, "Week 3"), (kinds, 8, "Week 2")];
    for (kinds, count, title) in others {
        let link = link_to(&work(&AssignedSet::new(kinds, count, title).unwrap(), "Ada", 1, 0));
        assert_flagged(link.clone(), "isn't the practice set that was assigned");
        let without_assignment = grade(&of_text("a.txt", &link), &mut SubmissionGrader::default());
        assert_eq!(correct(&without_assignment[0]), Some(1));
    }
}

#[test]
fn an_unknown_version_or_an_absurd_count_is_explained() {
    let (newer, absurd) = (id_with("practice-2-", "practice-3-"), id_with("-8-", "-4000000-"));
    assert_flagged(edited(|head| head["challenge"] = json!(newer)), "needs version 3");
    assert_flagged(edited(|head| head["practice"] = json!({ "generator": 9 })), "needs version 9");
    assert_flagged(edited(|head| head["challenge"] = json!(absurd)), "between 1 and 50 problems");
    assert_flagged(edited(|head| head["challenge"] = json!(id_with("-8-", "-51-"))), "and 50");
    for (id, reason) in [(newer, "needs version 3"), (absurd, "is invalid")] {
        let parts = vec![Part::Known(Slug::new(&id).unwrap())];
        let link = Assignment { parts, ..Assignment::default() }.to_fragment();
        let error = Assignment::parse(&link).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn a_damaged_submission_is_reported_as_unreadable() {
    let whole = edited(|_| {});
    let links = [
        whole[..whole.len() - 20].to_string(),
        edited(|head| head["practice"] = Value::Null),
        edited(|head| head["practice"] = json!("8 of 8")),
        edited(|head| head["challenge"] = json!("practice-1")),
        edited(|head| head["practice"]["generator"] = json!("one")),
        edited(|head| head["practice"]["seed"] = json!(-1)),
        edited(|head| head["practice"]["attempt"] = Value::Null),
        edited(|head| head["practice"]["responses"] = json!(8)),
        edited(|head| head["practice"]["responses"] = json!(vec![Value::Null; 9])),
        edited(|head| head["practice"]["responses"][0] = json!({ "safe": { "entries": [] } })),
    ];
    for link in links {
        let row = rejected(link);
        assert!(row.is_unreadable() && !row.is_flagged(), "{row:?}");
    }
}

/// Grades a table in which each student hands in a perfect set that was solved under some name.
fn grade_table(students: &[(&str, &str)]) -> Vec<GradedSubmission> {
    let line = |(id, (listed, typed)): (usize, &(&str, &str))| {
        format!("{listed},10{id},{}\n", link_to(&work(&set(), typed, 8, 0)))
    };
    let lines: String = students.iter().enumerate().map(line).collect();
    grade_all(&of_text("t.csv", &format!("Name,Student ID,Link\n{lines}")))
}

#[test]
fn students_who_answer_correctly_arent_marked_as_copies() {
    let rows = grade_table(&[
        ("Ada Okafor", "Ada"),
        ("Bo Lind", "Lind Bo"),
        ("Alex Kim", "Alex Kim"),
        ("Alex Kim", "Alex Kim"),
        ("William Hart", "Bill Hart"),
    ]);
    assert!(rows.iter().all(|row| row.passed() && row.same_as.is_none()), "{rows:?}");
}

#[test]
fn another_students_variant_is_flagged_or_marked() {
    let ada = "Ada Okafor";
    let rows = grade_table(&[("Bo Lind", ada), ("Ben Okafor", ada), (ada, ada)]);
    let marks: Vec<_> =
        rows.iter().map(|row| (correct(row), row.same_as.as_deref().unwrap_or_default())).collect();
    assert_eq!(marks, [(None, "t.csv:4"), (Some(8), "t.csv:4"), (Some(8), "")]);
    assert!(
        rows[0].reason().contains("(8 of 8 correct)") && rows[0].reason().contains(ada),
        "{rows:?}"
    );
    assert_eq!(rows[1].likeness().unwrap(), "the same variant as t.csv:4");
    let json = submissions_as_json(&rows, &of_text("t.csv", "").columns, &PointValues::default());
    assert_eq!([&json[0]["flagged"], &json[0]["mistake"]], [&json!(true), &Value::Null]);
}

#[test]
fn platforms_may_shorten_or_hide_the_name() {
    let set = AssignedSet::new(Kinds::MIXED, 2, "").unwrap();
    let link = link_to(&work(&set, "Zoë Müller", 2, 0)).into_bytes();
    for file in [
        "mullerzoe_7100_99001_answer.txt",
        "anon_x7Kp2_901_answer.txt",
        "Participant_101_assignsubmission_file/answer.txt",
    ] {
        let rows = grade(&collected(&[(file, link.clone())]), &mut SubmissionGrader::default());
        assert!(rows[0].passed() && rows[0].same_as.is_none(), "{rows:?}");
    }
}
