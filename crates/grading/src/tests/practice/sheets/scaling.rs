//! Turning points into a grade out of the column's maximum.

use kvorum_course::AssignedSet;
use kvorum_practice::Kind;

use super::super::{assignment, grade_all, gradebook_of, link_to, practice_submission};
use super::{CANVAS_FILE, quarter_point_link, set};
use crate::tests::submissions::{self, class_from_text};
use crate::{
    FillOptions, GradeSheet, Gradebook, PointValues, Scaling, ScalingQuestion, SheetError,
    SubmissionGrader, Submissions,
};

/// Ada has a quarter of the practice set right, and hasn't done the challenge, which is worth 1.
fn gradebook(practice_points: Option<&str>) -> Gradebook {
    let mut values = PointValues::default();
    if let Some(points) = practice_points {
        values.set(set().id().as_str(), points.parse().unwrap());
    }
    let graded = grade_all(&class_from_text(CANVAS_FILE, &quarter_point_link()));
    Gradebook::new(&graded, &[], Some(&assignment()), &values)
}

/// Returns Ada's grade in a column with this maximum.
fn grade(
    gradebook: &Gradebook,
    maximum: &str,
    scaling: Option<Scaling>,
) -> Result<String, SheetError> {
    let text = format!(
        "Student,ID,Section,Week 3 (77)\nPoints Possible,,,\"{maximum}\"\nAda Okafor,11,A,\n"
    );
    let options = FillOptions { scaling, ..FillOptions::default() };
    let filled = GradeSheet::parse(&text)?.fill(gradebook, "Week 3", options)?;
    Ok(filled.text.trim_end().rsplit_once(",A,").unwrap().1.to_string())
}

#[test]
fn points_that_the_teacher_did_not_set_are_scaled_to_the_maximum() {
    for (maximum, expected) in
        [("100.00", "12.5"), ("2", "0.25"), ("1", "0.13"), ("1,000.00", "125"), ("100.000", "12.5")]
    {
        assert_eq!(grade(&gradebook(None), maximum, None).unwrap(), expected, "{maximum}");
    }
}

#[test]
fn the_teachers_points_are_entered_if_they_add_up_to_the_maximum() {
    assert_eq!(grade(&gradebook(Some("99")), "100", None).unwrap(), "24.75");
}

#[test]
fn the_teacher_decides_about_points_that_do_not_add_up_to_the_maximum() {
    let grade = |scaling| grade(&gradebook(Some("9")), "100", scaling);

    let question = grade(None).unwrap_err().to_string();
    assert_eq!(question, "Your points add up to 10, but the column's maximum is 100.");
    assert_eq!(grade(Some(Scaling::ToMaximum)).unwrap(), "22.5");
    assert_eq!(grade(Some(Scaling::Unscaled)).unwrap(), "2.25");
}

#[test]
fn no_grade_is_entered_on_a_guess_about_which_tasks_were_due() {
    let graded = grade_all(&class_from_text(CANVAS_FILE, &quarter_point_link()));
    let without_assignment = Gradebook::new(&graded, &[], None, &PointValues::default());

    for scaling in [None, Some(Scaling::ToMaximum), Some(Scaling::Unscaled)] {
        assert_eq!(grade(&without_assignment, "1", scaling), Err(SheetError::NoAssignment));
    }
}

#[test]
fn nothing_is_scaled_to_a_missing_or_ambiguous_maximum() {
    let no_maximum = SheetError::UnclearScaling(ScalingQuestion::NoMaximum);
    let ambiguous = SheetError::AmbiguousMaximum("1,000".to_string());

    for (maximum, error) in [("", &no_maximum), ("0.00", &no_maximum), ("1,000", &ambiguous)] {
        for scaling in [None, Some(Scaling::ToMaximum)] {
            assert_eq!(grade(&gradebook(None), maximum, scaling).as_ref(), Err(error));
        }
    }
}

#[test]
fn a_scaled_grade_is_rounded_only_once() {
    for (correct, expected) in [(7, "43.75"), (5, "31.25"), (1, "6.25")] {
        let link = link_to(&practice_submission(&set(), "Ada Okafor", correct, 0));

        assert_eq!(grade(&gradebook_of(&[(CANVAS_FILE, &link)]), "100", None).unwrap(), expected);
    }
}

#[test]
fn a_total_of_several_sets_is_rounded_only_once() {
    let mut class = Submissions::default();
    for title in ["Monday", "Tuesday", "Wednesday"] {
        let set = AssignedSet::new(Kind::Vote.into(), 3, title).unwrap();
        class.paste(&link_to(&practice_submission(&set, "Ada", 1, 0)));
    }
    let graded = submissions::grade(&class, &mut SubmissionGrader::default());

    let gradebook = Gradebook::new(&graded, &[], None, &PointValues::default());

    assert_eq!(gradebook.students[0].points.to_string(), "1");
}
