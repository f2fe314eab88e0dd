//! Detecting submissions that were copied from another student.

use std::rc::Rc;

use kvorum_course::{Attempt, CHALLENGES, Challenge, Entry, SubmittedWork};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

use super::submissions::{class_from_files, class_from_text, grade, solution_link};
use crate::{GradedSubmission, SubmissionGrader, Submissions};

/// The way in which a student lets time pass before an action.
#[derive(Clone, Copy)]
enum Wait {
    /// Lets the cluster play for this many microseconds of real time.
    Play(u64),
    Steps(u32),
    Line(&'static str),
}

/// The link of an attempt in which each wait is followed by an action.
fn attempt_link(waits: &[&[Wait]]) -> String {
    let text = Entry::named("two-believe").unwrap().text;
    let mut playground = Playground::new(1, 1);
    let attempt =
        Attempt::begin(Rc::new(Challenge::parse(text).unwrap()), &mut playground).unwrap();
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    for (waits, action) in waits.iter().zip(["kill n2", "restart n2", "kill n3"]) {
        for wait in *waits {
            match *wait {
                Wait::Play(micros) => {
                    for input in
                        [Input::Play, Input::Advance(RealTime::from_micros(micros)), Input::Pause]
                    {
                        playground.apply(input).unwrap();
                    }
                }
                Wait::Steps(count) => {
                    (0..count).for_each(|_| playground.apply(Input::Step).unwrap())
                }
                Wait::Line(line) => {
                    playground.apply(Input::Console(line.to_string())).unwrap();
                    while playground.script_progress().is_some() {
                        playground.apply(Input::Advance(RealTime::from_micros(16_667))).unwrap();
                    }
                }
            }
        }
        playground.apply(Input::Console(action.to_string())).unwrap();
    }
    format!("#{}", attempt.unsolved_answer(&playground).unwrap().to_fragment())
}

/// For each submission, the source that it seems to be copied from, or "" if there is none.
fn copy_marks(class: &Submissions) -> Vec<String> {
    let rows = grade(class, &mut SubmissionGrader::default());
    assert!(rows.iter().all(GradedSubmission::is_graded), "{rows:?}");
    rows.into_iter().map(|row| row.same_as.unwrap_or_default()).collect()
}

/// The copy marks of two students who hand in the same link.
fn copy_marks_for_shared_link(link: &str) -> Vec<String> {
    copy_marks(&class_from_text("t.csv", &format!("Name,Link\nAda,{link}\nBo,{link}\n")))
}

/// Two pauses at arbitrary instants, which another student is unlikely to reproduce.
const HAND_TIMED_WAITS: [&[Wait]; 2] = [&[Wait::Play(16_700)], &[Wait::Play(33_400)]];

#[test]
fn a_challenges_reference_solution_is_not_marked_as_a_copy() {
    for entry in CHALLENGES {
        assert_eq!(
            copy_marks_for_shared_link(&solution_link(entry.text, "")),
            ["", ""],
            "{}",
            entry.id
        );
    }
}

#[test]
fn identical_runs_with_reproducible_timing_are_not_marked_as_copies() {
    let (steps, wait) = (Wait::Steps(7), Wait::Line("wait 100ms"));

    // Each attempt lists how the student waits before each of three actions.
    let attempts: [&[&[Wait]]; 5] = [
        &[&[], &[], &[]],
        &[&[steps], &[steps], &[steps]],
        &[&[Wait::Line("wait 37ms")], &[wait], &[wait]],
        &[&[steps, wait], &[steps, wait], &[steps, wait]],
        // In a large class, two students hit one arbitrary instant by chance.
        &[&[Wait::Play(16_700)], &[], &[steps]],
    ];

    for (number, waits) in attempts.iter().enumerate() {
        assert_eq!(copy_marks_for_shared_link(&attempt_link(waits)), ["", ""], "attempt {number}");
    }
}

#[test]
fn a_hand_timed_run_is_marked_as_a_copy_only_for_a_different_student() {
    let link = attempt_link(&HAND_TIMED_WAITS);

    // The second student is marked with the row of the first.
    assert_eq!(copy_marks_for_shared_link(&link), ["", "t.csv:2"]);

    // The email address shows that the first two rows are both Ada's.
    let again = format!("Name,Email,Link\nAda,a@x,{link}\nA. Okafor,A@x,{link}\nBo,b@x,{link}\n");
    assert_eq!(copy_marks(&class_from_text("t.csv", &again)), ["", "", "t.csv:2"]);

    // Anonymous participants are told apart by their numbers.
    let anonymous =
        ["Participant_1_assignsubmission_file/a", "Participant_2_assignsubmission_file/a"];
    let class = class_from_files(&anonymous.map(|name| (name, link.clone().into_bytes())));
    assert_eq!(copy_marks(&class), ["", anonymous[0]]);
}

#[test]
fn a_link_signed_by_another_student_is_marked_even_if_it_comes_first() {
    let signed = SubmittedWork {
        name: "Ada Okafor".to_string(),
        ..SubmittedWork::parse(&attempt_link(&HAND_TIMED_WAITS)).unwrap()
    };

    for link in
        [solution_link(CHALLENGES[0].text, "Ada Okafor"), format!("#{}", signed.to_fragment())]
    {
        // Bo hands in Ada's link, in the row above hers.
        let table = format!("Name,Link\nBo Lind,{link}\n\"Okafor, Ada\",{link}\n");
        assert_eq!(copy_marks(&class_from_text("t.csv", &table)), ["t.csv:3", ""]);
    }
}

#[test]
fn a_signature_that_fits_both_students_is_not_marked_as_a_copy() {
    let alex = solution_link(CHALLENGES[0].text, "Alex");
    let namesakes = format!("Name,Link\nAlex Kim,{alex}\nAlexandra Lee,{alex}\n");

    assert_eq!(copy_marks(&class_from_text("t.csv", &namesakes)), ["", ""]);
}
