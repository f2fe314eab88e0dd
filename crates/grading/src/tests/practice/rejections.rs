//! Practice submissions that were damaged, edited, or copied.

use expect_test::expect;
use kvorum_course::{ANSWER_MARK, AssignedSet, Assignment, Part, Slug};
use kvorum_playground::formats::packed::{pack, unpack};
use kvorum_practice::{Kind, Kinds};
use serde_json::{Value, json};

use super::{assignment, correct_count, grade_all, grade_links, link_to, practice_submission, set};
use crate::tests::submissions::{class_from_files, class_from_text, grade};
use crate::{Gradebook, GradedSubmission, PointValues, SubmissionGrader, submissions_as_json};

/// The link to Ada's submission with six correct answers, after `edit` has changed its header.
fn edited_link(edit: impl Fn(&mut Value)) -> String {
    let text =
        unpack(ANSWER_MARK, "1", &link_to(&practice_submission(&set(), "Ada", 6, 2))).unwrap();
    let (head, run) = text.split_once('\n').unwrap();
    let mut head: Value = serde_json::from_str(head).unwrap();
    edit(&mut head);
    format!("#{}", pack(ANSWER_MARK, "1", &format!("{head}\n{run}")))
}

/// Grades a link that must earn nothing, and checks that the next student is still graded.
fn grade_rejected_link(link: String) -> GradedSubmission {
    let (_, mut rows) = grade_links(&[link, link_to(&practice_submission(&set(), "Cleo", 1, 0))]);
    assert_eq!(rows.iter().map(correct_count).collect::<Vec<_>>(), [None, Some(1)], "{rows:?}");
    assert!(!rows[0].passed());
    assert_eq!(
        Gradebook::new(&rows, &[], Some(&assignment()), &PointValues::default()).warnings().len(),
        1,
        "{rows:?}"
    );
    rows.remove(0)
}

/// Checks that the link is rejected and flagged, and returns the reason.
fn flag_reason(link: String) -> String {
    let row = grade_rejected_link(link);
    assert!(row.is_flagged(), "{row:?}");
    row.reason()
}

/// The ID of [`set`] after a number in it has been replaced.
fn set_id_replacing(old: &str, new: &str) -> String {
    let id = set().id().to_string();
    assert!(id.contains(old), "{id}");
    id.replacen(old, new, 1)
}

#[test]
fn a_claimed_score_is_ignored() {
    // Ada has six correct answers but claims eight.
    let link = edited_link(|head| head["practice"]["correct"] = json!(8));

    assert_eq!(correct_count(&grade_links(&[link]).1[0]), Some(6));
}

#[test]
fn a_variant_that_doesnt_belong_to_the_name_is_flagged() {
    let renamed = edited_link(|head| head["name"] = json!("Bo"));
    let reseeded = edited_link(|head| head["practice"]["seed"] = json!(7));
    let unnamed = link_to(&practice_submission(&set(), " ", 8, 0));

    expect!["these answers (6 of 8 correct) are for a different variant than the one for this student's name"].assert_eq(&flag_reason(renamed));
    expect!["these answers (0 of 8 correct) are for a different variant than the one for this student's name"].assert_eq(&flag_reason(reseeded));
    expect!["this practice submission (8 of 8 correct) doesn't include a name"]
        .assert_eq(&flag_reason(unnamed));
}

#[test]
fn a_set_that_wasnt_assigned_is_flagged() {
    let kinds = set().problems().kinds();
    let others = [(kinds, 1, "Week 3"), (Kind::Vote.into(), 8, "Week 3"), (kinds, 8, "Week 2")];
    let mut reasons = Vec::new();

    // Each set differs from the assigned one in its size, kinds, or title.
    for (kinds, count, title) in others {
        let link = link_to(&practice_submission(
            &AssignedSet::new(kinds, count, title).unwrap(),
            "Ada",
            1,
            0,
        ));
        reasons.push(flag_reason(link.clone()));

        // Without an assignment, any set is graded.
        let without_assignment =
            grade(&class_from_text("a.txt", &link), &mut SubmissionGrader::default());
        assert_eq!(correct_count(&without_assignment[0]), Some(1));
    }

    expect![[r#"
        this isn't the practice set that was assigned
        this isn't the practice set that was assigned
        this isn't the practice set that was assigned"#]]
    .assert_eq(&reasons.join("\n"));
}

#[test]
fn an_unknown_version_or_too_many_problems_is_rejected_with_a_reason() {
    // A set's ID contains the generator's version (2) and the number of problems (8).
    let (newer, oversized) =
        (set_id_replacing("practice-2-", "practice-3-"), set_id_replacing("-8-", "-4000000-"));

    // A submission with such an ID is flagged.
    let links = [
        edited_link(|head| head["challenge"] = json!(newer)),
        edited_link(|head| head["practice"] = json!({ "generator": 9 })),
        edited_link(|head| head["challenge"] = json!(oversized)),
        edited_link(|head| head["challenge"] = json!(set_id_replacing("-8-", "-51-"))),
    ];
    expect![[r#"
        this practice set needs version 3 of the problem generator; try grading it with a newer release of Kvorum
        this practice set needs version 9 of the problem generator; try grading it with a newer release of Kvorum
        a practice set must have between 1 and 50 problems
        a practice set must have between 1 and 50 problems"#]].assert_eq(&links.map(flag_reason).join("\n"));

    // An assignment with such an ID can't be parsed.
    let errors = [newer, oversized].map(|id| {
        let parts = vec![Part::Known(Slug::new(&id).unwrap())];
        let link = Assignment { parts, ..Assignment::default() }.to_fragment();
        Assignment::parse(&link).unwrap_err().to_string()
    });
    expect![[r#"
        this practice set needs version 3 of the problem generator; try a newer release of Kvorum
        the ID of the practice set `practice-2-7-4000000-523478` is invalid"#]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn a_damaged_submission_is_reported_as_unreadable() {
    let whole = edited_link(|_| {});
    let links = [
        whole[..whole.len() - 20].to_string(),
        edited_link(|head| head["practice"] = Value::Null),
        edited_link(|head| head["practice"] = json!("8 of 8")),
        edited_link(|head| head["challenge"] = json!("practice-1")),
        edited_link(|head| head["practice"]["generator"] = json!("one")),
        edited_link(|head| head["practice"]["seed"] = json!(-1)),
        edited_link(|head| head["practice"]["attempt"] = Value::Null),
        edited_link(|head| head["practice"]["responses"] = json!(8)),
        edited_link(|head| head["practice"]["responses"] = json!(vec![Value::Null; 9])),
        edited_link(|head| head["practice"]["responses"][0] = json!({ "safe": { "entries": [] } })),
    ];

    for link in links {
        let row = grade_rejected_link(link);
        assert!(row.is_unreadable() && !row.is_flagged(), "{row:?}");
    }
}

/// Grades a table in which each student hands in a perfect set that was solved under some name.
fn grade_table(students: &[(&str, &str)]) -> Vec<GradedSubmission> {
    let line = |(id, (listed, typed)): (usize, &(&str, &str))| {
        format!("{listed},10{id},{}\n", link_to(&practice_submission(&set(), typed, 8, 0)))
    };
    let lines: String = students.iter().enumerate().map(line).collect();
    grade_all(&class_from_text("t.csv", &format!("Name,Student ID,Link\n{lines}")))
}

#[test]
fn students_who_answer_correctly_arent_marked_as_copies() {
    // Each pair is the name in the class list and the name that the student typed.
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
fn handing_in_another_students_variant_is_flagged_or_marked_as_a_copy() {
    let ada = "Ada Okafor";
    let rows = grade_table(&[("Bo Lind", ada), ("Ben Okafor", ada), (ada, ada)]);

    // All three hand in Ada's variant. Bo gets no score. Ben shares her family name, so he
    // keeps his score, but both are marked as copies of her row.
    let marks: Vec<_> = rows
        .iter()
        .map(|row| (correct_count(row), row.same_as.as_deref().unwrap_or_default()))
        .collect();
    assert_eq!(marks, [(None, "t.csv:4"), (Some(8), "t.csv:4"), (Some(8), "")]);
    expect!["these answers (8 of 8 correct) are for the variant of someone named “Ada Okafor”"]
        .assert_eq(&rows[0].reason());
    assert_eq!(rows[1].likeness().unwrap(), "the same variant as t.csv:4");

    let json = submissions_as_json(&rows, &class_from_text("t.csv", "").columns, None);
    assert_eq!([&json[0]["flagged"], &json[0]["mistake"]], [&json!(true), &Value::Null]);
}

#[test]
fn a_set_passes_even_if_the_platform_shortens_or_hides_the_name() {
    let set = AssignedSet::new(Kinds::MIXED, 2, "").unwrap();
    let link = link_to(&practice_submission(&set, "Zoë Müller", 2, 0)).into_bytes();

    for file in [
        "mullerzoe_7100_99001_answer.txt",
        "anon_x7Kp2_901_answer.txt",
        "Participant_101_assignsubmission_file/answer.txt",
    ] {
        let rows =
            grade(&class_from_files(&[(file, link.clone())]), &mut SubmissionGrader::default());
        assert!(rows[0].passed() && rows[0].same_as.is_none(), "{rows:?}");
    }
}
