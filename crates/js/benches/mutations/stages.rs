//! Grades the mutants of the stages' gaps.

use kvorum_course::Exercise;

use crate::mutation::grading::{complaint, grade};
use crate::mutation::mutator::Mutant;
use crate::mutation::survivors::Survivor;

/// Returns whether every mutant got the right verdict.
pub(crate) fn measure(
    stages: impl Iterator<Item = (&'static Exercise, Vec<(String, Mutant)>)>,
) -> bool {
    let (mut rows, mut is_sound) = (String::new(), true);
    for (stage, mutants) in stages {
        let (mut failed, mut with_line, mut wrong) = (0, 0, 0);
        for (name, mutant) in &mutants {
            let failure = grade(stage, mutant);
            let verdict = match (&failure, Survivor::named(name)) {
                (Some(failure), _) => format!("fails: {failure}"),
                (None, Some(survivor)) => format!("passes: {}", survivor.reason),
                (None, None) => "passes".to_owned(),
            };
            println!("{name}\n    {verdict}");
            if let Some(complaint) = complaint(name, failure.as_ref()) {
                println!("    WRONG: {complaint}");
                wrong += 1;
            }
            failed += usize::from(failure.is_some());
            with_line += usize::from(failure.is_some_and(|it| !it.lines.is_empty()));
        }
        let (number, tried, passed) = (stage.number, mutants.len(), mutants.len() - failed);
        rows += &format!("| {number} | {tried} | {failed} | {with_line} | {passed} | {wrong} |\n");
        is_sound &= wrong == 0;
    }
    println!("\n| exercise | mutants | failed | line reported | passed | wrong verdicts |");
    print!("|--:|--:|--:|--:|--:|--:|\n{rows}");
    is_sound
}
