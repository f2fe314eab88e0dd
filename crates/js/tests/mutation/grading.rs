//! The verdict that a stage must give to a mutant of its gaps.

use kvorum_course::{Exercise, ExerciseFailure, ExerciseProgram, TRIALS_PER_EXERCISE};
use kvorum_sim::program::Source;

use super::mutator::Mutant;
use super::survivors::{Harm, Survivor};

/// Failing storms are slow, so a mutant plays all storms only if it passes this many.
const FIRST_STORMS: u64 = 12;

/// The mutant's failure, unless it passes the stage.
pub(crate) fn grade(stage: &'static Exercise, mutant: &Mutant) -> Option<ExerciseFailure> {
    let program = ExerciseProgram { stage, source: Source::new(&*mutant.program) };
    [FIRST_STORMS, TRIALS_PER_EXERCISE]
        .into_iter()
        .find_map(|it| program.play(it, &|_| true).failed)
}

/// Why a verdict is wrong, if it is: exactly the harmless mutants pass, and every failure has a
/// line or a clue.
pub(crate) fn complaint(name: &str, failure: Option<&ExerciseFailure>) -> Option<&'static str> {
    let is_harmless = Survivor::named(name).is_some_and(|it| it.harm == Harm::Harmless);
    match failure {
        None if is_harmless => None,
        None => Some("it passes, but survivors.txt doesn't list it as harmless"),
        Some(_) if is_harmless => Some("it fails, but survivors.txt lists it as harmless"),
        Some(failure) if failure.link.is_none() => Some("it can't run"),
        Some(failure) if failure.lines.is_empty() && failure.clue.is_none() => {
            Some("it fails, but the report gives no line number or clue")
        }
        Some(_) => None,
    }
}
