//! The programs that are mutated: Rafts that were written from the paper without a look at
//! `raft.js`, and the solutions of the stages.

use kvorum_course::Exercise;
use kvorum_determinism::rng::Rng;

use super::mutator::{Mutant, mutants};

/// The Rafts on whose mutants the search may be tuned, with their names.
pub(crate) const RAFTS: [(&str, &str); 4] = [
    ("big-switch", include_str!("rafts/big-switch.js")),
    ("handler-table", include_str!("rafts/handler-table.js")),
    ("pure-helpers", include_str!("rafts/pure-helpers.js")),
    ("ticking-class", include_str!("rafts/ticking-class.js")),
];

/// The Rafts that check whether the search is as good on programs that it was not tuned on.
pub(crate) const KEPT_RAFTS: [(&str, &str); 2] = [
    ("role-objects", include_str!("kept/role-objects.js")),
    ("settle-loop", include_str!("kept/settle-loop.js")),
];

/// The mutants of a program, each with the name that `survivors.txt` has for it.
pub(crate) fn named_mutants(name: &str, program: &str) -> Vec<(String, Mutant)> {
    mutants(program).into_iter().map(|mutant| (format!("{name}:{mutant}"), mutant)).collect()
}

/// The mutants of a stage's solution whose change is in a gap.
pub(crate) fn gap_mutants(stage: &Exercise) -> Vec<(String, Mutant)> {
    let (start, solution) = (stage.start(), stage.solution());
    let is_kept = |line: &&str| !line.is_empty() && solution.lines().any(|own| own == *line);
    let mut given = start.lines().filter(is_kept).peekable();
    let gaps = (1..).zip(solution.lines()).filter(|(_, line)| given.next_if_eq(line).is_none());
    let gaps: Vec<u32> = gaps.map(|(number, _)| number).collect();
    assert_eq!(given.next(), None, "the solution of {} has the given lines in order", stage.id);
    let mut all = named_mutants(stage.id, &solution);
    all.retain(|(_, mutant)| gaps.contains(mutant.lines.start()));
    all
}

/// A random sample of at most `size` items, in their order. It contains every smaller sample of the
/// same seed.
pub(crate) fn sample<T>(items: Vec<T>, size: usize, seed: u64) -> Vec<T> {
    let mut rng = Rng::new(seed, 0);
    let lots: Vec<u64> = items.iter().map(|_| rng.range(0..=u64::MAX / 2)).collect();
    let mut sorted = lots.clone();
    sorted.sort_unstable();
    let limit = sorted.get(size).copied().unwrap_or(u64::MAX);
    items.into_iter().zip(lots).filter(|(_, lot)| *lot < limit).map(|(item, _)| item).collect()
}
