//! Checks that each exercise passes the harmless mutants of its solution and fails all the others.

use kvorum_course::Exercise;

use crate::mutation::grading::{grade, verdict_error};
use crate::mutation::mutator::Mutant;
use crate::mutation::survivors::Survivor;

/// The counts for one exercise's row in the summary table.
#[derive(Default)]
struct Tally {
    passed: usize,
    failed: usize,
    /// The failures whose report points to a line of code.
    failed_with_line: usize,
    wrong_verdicts: usize,
}

/// Grades each exercise's mutants and prints a summary. Returns whether every verdict was right.
pub(crate) fn measure(
    exercises: impl Iterator<Item = (&'static Exercise, Vec<(String, Mutant)>)>,
) -> bool {
    let mut rows = String::new();
    let mut total_wrong_verdicts = 0;
    for (exercise, mutants) in exercises {
        let Tally { passed, failed, failed_with_line, wrong_verdicts } =
            grade_mutants(exercise, &mutants);
        rows += &format!(
            "| {} | {} | {failed} | {failed_with_line} | {passed} | {wrong_verdicts} |\n",
            exercise.number,
            mutants.len()
        );
        total_wrong_verdicts += wrong_verdicts;
    }

    println!("\n| exercise | mutants | failed | line reported | passed | wrong verdicts |");
    print!("|--:|--:|--:|--:|--:|--:|\n{rows}");
    total_wrong_verdicts == 0
}

/// Runs the exercise's tests on each named mutant, and prints and counts the verdicts.
fn grade_mutants(exercise: &'static Exercise, mutants: &[(String, Mutant)]) -> Tally {
    let mut tally = Tally::default();
    for (name, mutant) in mutants {
        let failure = grade(exercise, mutant);
        let verdict = match (&failure, Survivor::named(name)) {
            (Some(failure), _) => format!("fails: {failure}"),
            (None, Some(survivor)) => format!("passes: {}", survivor.reason),
            (None, None) => "passes".to_owned(),
        };
        println!("{name}\n    {verdict}");

        if let Some(error) = verdict_error(name, failure.as_ref()) {
            println!("    WRONG: {error}");
            tally.wrong_verdicts += 1;
        }

        if let Some(failure) = failure {
            tally.failed += 1;
            if !failure.lines.is_empty() {
                tally.failed_with_line += 1;
            }
        } else {
            tally.passed += 1;
        }
    }
    tally
}
