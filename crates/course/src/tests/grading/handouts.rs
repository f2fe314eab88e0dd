//! The file of an assignment among the answers.

use crate::tests::HEAD;
use crate::{Assignment, Handouts, NoAnswer, Part, Submissions};

fn assignment(set_up: &str) -> Assignment {
    let text = format!(
        "{HEAD}#challenge\n{set_up}\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n\
         #solution\nkill n3\n"
    );
    Assignment { parts: vec![Part::Own(text)], ..Assignment::default() }
}

fn choose(files: &[(&str, &Assignment)]) -> (Option<Assignment>, Submissions) {
    let (mut handouts, mut class) = (Handouts::default(), Submissions::default());
    for (name, assignment) in files {
        let html = format!("<meta content=\"#{}\">\n<script>", assignment.to_fragment());
        handouts.add(name, &html, &mut class);
    }
    (handouts.choose(&mut class), class)
}

#[test]
fn the_teachers_file_counts_and_a_students_gets_a_row() {
    let (own, other) = (assignment("cluster 3 seed 1"), assignment("cluster 5 seed 1"));
    for student in ["okaforada_11_901_week.html", "Ada Okafor_101_assignsubmission_file_w.html"] {
        let (chosen, class) = choose(&[(student, &other), ("w.html", &own), ("w (1).html", &own)]);
        assert_eq!(chosen.as_ref(), Some(&own));
        assert_eq!((class.answers.len(), class.doubts.len()), (1, 2));
        assert_eq!(class.answers[0].answer, Err(NoAnswer::Assignment));
    }
}

#[test]
fn different_assignments_and_one_with_a_program_are_left_to_the_teacher() {
    let (own, other) = (assignment("cluster 3 seed 1"), assignment("cluster 5 seed 1"));
    let program = assignment("cluster 3 seed 1\nprogram example paxos");
    for (files, why) in [
        (&[("a.html", &own), ("b.html", &other)][..], "different assignments"),
        (&[("a.html", &program)], "runs a program"),
    ] {
        let (chosen, class) = choose(files);
        assert_eq!((chosen, class.skipped.len()), (None, files.len()));
        assert!(class.skipped[0].1.contains(why), "{:?}", class.skipped);
    }
}
