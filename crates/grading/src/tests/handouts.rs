//! An assignment's HTML file among the submissions.

use kvorum_course::{Assignment, EXERCISES, Part};

use crate::{NoAnswer, SkipReason, Submissions};

fn assignment() -> Assignment {
    Assignment::new("Week 3".into(), vec![Part::Known(EXERCISES[0].slug())])
}

fn class_with_handout(name: &str) -> Submissions {
    let mut class = Submissions::default();
    class.add_handout(
        name,
        &format!("<meta content=\"#{}\">\n<script>", assignment().to_fragment()),
    );
    class
}

#[test]
fn a_handout_is_set_aside_once_for_the_teacher_to_choose() {
    let mut class = class_with_handout("w.html");

    class.merge(class_with_handout("w.html"));

    assert_eq!(class.handouts, [("w.html".to_string(), assignment())]);
    assert_eq!(class.skipped, [("w.html".to_string(), SkipReason::Assignment)]);
    assert!(class.answers.is_empty());
}

#[test]
fn a_handout_that_a_student_uploaded_is_a_submission_of_the_wrong_kind() {
    // Canvas and Moodle name their uploads like this.
    for name in ["okaforada_11_901_week.html", "Ada Okafor_101_assignsubmission_file_w.html"] {
        let class = class_with_handout(name);

        assert_eq!(class.answers[0].answer, Err(NoAnswer::Assignment));
        assert!(class.handouts.is_empty());
    }
}
