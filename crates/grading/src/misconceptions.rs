//! Finds the misconceptions that are most common in a class's practice sets.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kvorum_practice::Misconception;

use crate::submissions::graded::GradedSubmission;
use crate::submissions::roster::RosterEntry;

/// A misconception that showed up in the class, with an example for the teacher to review.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommonMisconception {
    pub misconception: Misconception,
    /// The number of students who showed it at least once, in any attempt.
    pub student_count: usize,
    /// The index of a submission that shows it.
    pub example_submission: usize,
    /// The index of the wrong answer within that submission.
    pub example_problem: usize,
}

/// Lists every misconception that occurred, starting with the most common one.
pub(super) fn common_misconceptions(
    roster: &[RosterEntry],
    graded: &[GradedSubmission],
) -> Vec<CommonMisconception> {
    let mut ranked = BTreeMap::new();
    for &misconception in Misconception::ALL {
        let mut examples =
            roster.iter().filter_map(|student| find_example(misconception, student, graded));

        // Keep the first student's example, and only count the other students.
        let Some(mut common) = examples.next() else { continue };
        common.student_count += examples.count();

        ranked.insert((Reverse(common.student_count), misconception.id()), common);
    }
    ranked.into_values().collect()
}

/// Finds the first of one student's answers that shows `misconception`.
fn find_example(
    misconception: Misconception,
    student: &RosterEntry,
    graded: &[GradedSubmission],
) -> Option<CommonMisconception> {
    // A flagged set may be a copy, which would count the same mistake twice.
    let mut credited = student.submissions.iter().filter(|index| graded[**index].is_graded());

    credited.find_map(|&example_submission| {
        let answers = &graded[example_submission].practice()?.answers;
        let example_problem =
            answers.iter().position(|answer| answer.misconception == Some(misconception))?;
        Some(CommonMisconception {
            misconception,
            student_count: 1,
            example_submission,
            example_problem,
        })
    })
}
