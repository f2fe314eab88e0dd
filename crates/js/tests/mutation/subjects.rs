//! Selects the programs to mutate and the mutants to test. The programs are the exercises'
//! solutions and six Raft implementations that were written from the paper without seeing
//! `raft.js`.

use kvorum_course::Exercise;
use kvorum_determinism::rng::Rng;

use super::mutator::{Mutant, mutants};

/// The name and source of each implementation that `cargo xtask mutations rafts` tests. The search
/// may be tuned on their mutants.
pub(crate) const RAFTS: [(&str, &str); 4] = [
    ("big-switch", include_str!("rafts/big-switch.js")),
    ("handler-table", include_str!("rafts/handler-table.js")),
    ("pure-helpers", include_str!("rafts/pure-helpers.js")),
    ("ticking-class", include_str!("rafts/ticking-class.js")),
];

/// The implementations that `cargo xtask mutations kept` tests. They were set aside to check how
/// well the search does on unfamiliar programs, but it has since been tuned on them too.
pub(crate) const KEPT_RAFTS: [(&str, &str); 2] = [
    ("role-objects", include_str!("kept/role-objects.js")),
    ("settle-loop", include_str!("kept/settle-loop.js")),
];

/// Returns a program's mutants, each paired with the name that identifies it in `survivors.txt`.
pub(crate) fn named_mutants(name: &str, program: &str) -> Vec<(String, Mutant)> {
    mutants(program).into_iter().map(|mutant| (format!("{name}:{mutant}"), mutant)).collect()
}

/// Returns the named mutants of an exercise's solution that change the code a student fills in.
pub(crate) fn gap_mutants(exercise: &Exercise) -> Vec<(String, Mutant)> {
    let gap_lines = gap_lines(exercise);
    let mut mutants = named_mutants(exercise.id, &exercise.solution());
    mutants.retain(|(_, mutant)| gap_lines.contains(mutant.lines.start()));
    mutants
}

/// Returns the numbers of the solution's lines that are blank or don't come from the starter code.
fn gap_lines(exercise: &Exercise) -> Vec<u32> {
    let starter_code = exercise.start();
    let solution = exercise.solution();

    // Some of the starter code, such as its TODO comments, doesn't appear in the solution.
    let is_in_solution = |line: &str| solution.lines().any(|solution_line| solution_line == line);
    let mut given_lines =
        starter_code.lines().filter(|line| !line.is_empty() && is_in_solution(line)).peekable();

    // Match the lines in order, because a line such as `}` can appear both in and outside a gap.
    let mut gap_lines = Vec::new();
    for (number, line) in (1..).zip(solution.lines()) {
        let is_given = given_lines.next_if_eq(&line).is_some();
        if !is_given {
            gap_lines.push(number);
        }
    }

    assert_eq!(
        given_lines.next(),
        None,
        "the solution of {} must contain the starter code's lines in order",
        exercise.id
    );
    gap_lines
}

/// Picks at most `size` items at random, and returns them in their original order. The sample
/// contains every smaller sample with the same seed.
pub(crate) fn sample<T>(items: Vec<T>, size: usize, seed: u64) -> Vec<T> {
    // Give each item a random key that doesn't depend on `size`, and keep the items with the lowest
    // keys. Every key is below `u64::MAX`, so that cutoff keeps them all.
    let mut rng = Rng::new(seed, 0);
    let keys: Vec<u64> = items.iter().map(|_| rng.range(0..=u64::MAX / 2)).collect();

    let mut sorted_keys = keys.clone();
    sorted_keys.sort_unstable();
    let cutoff = sorted_keys.get(size).copied().unwrap_or(u64::MAX);

    items.into_iter().zip(keys).filter(|(_, key)| *key < cutoff).map(|(item, _)| item).collect()
}
