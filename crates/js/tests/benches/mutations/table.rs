//! Summarizes the results for the Raft implementations' mutants in a Markdown table.

use crate::hunt::Outcome;
use crate::mutation::mutator::Mutant;
use crate::mutation::survivors::Harm;

/// The results for one Raft implementation.
pub(crate) struct ProgramResults<'a> {
    pub(crate) name: &'a str,
    /// How many mutants the program has, including those that weren't tried.
    pub(crate) mutant_count: usize,
    pub(crate) trials: Vec<Trial>,
}

/// The result of searching one mutant for a bug.
pub(crate) struct Trial {
    pub(crate) mutant: Mutant,
    pub(crate) outcome: Outcome,
    /// How `survivors.txt` classifies the mutant, if it's listed there.
    pub(crate) harm: Option<Harm>,
}

impl Trial {
    /// Whether the report points to the mutation. Deleted code has no line of its own, so in that
    /// case, a neighboring line counts too.
    pub(crate) fn locates_mutation(&self) -> bool {
        self.reports_mutated_line()
            || self.mutant.neighbors().into_iter().any(|line| self.reports_line(line))
    }

    fn reports_mutated_line(&self) -> bool {
        self.mutant.lines.clone().any(|line| self.reports_line(line))
    }

    fn reports_line(&self, line: u32) -> bool {
        self.outcome.reported_lines().iter().any(|range| range.contains(&line))
    }
}

/// Prints a row for each program, followed by a row of totals.
pub(crate) fn print(programs: &[ProgramResults<'_>]) {
    println!(
        "\n| program | mutants | tried | found: error or stall | found: unsafe | of these, right \
         line | the mutated line itself | median seconds | survivors: harmless | can stall | \
         unsafe | not reviewed |\n|---|{}",
        "--:|".repeat(11)
    );
    for program in programs {
        print_row(program.name, program.mutant_count, program.trials.iter());
    }

    let total_mutants = programs.iter().map(|program| program.mutant_count).sum();
    print_row("all", total_mutants, programs.iter().flat_map(|program| &program.trials));
}

/// Prints one row, which splits `trials` into safety violations, other failures, and survivors.
fn print_row<'t>(name: &str, mutant_count: usize, trials: impl Iterator<Item = &'t Trial>) {
    let (detected, survivors): (Vec<&Trial>, Vec<&Trial>) =
        trials.partition(|trial| trial.outcome.finding.is_some());
    let tried = detected.len() + survivors.len();

    let (violations, errors_and_stalls): (Vec<&Trial>, Vec<&Trial>) =
        detected.into_iter().partition(|trial| trial.outcome.breaks_safety());
    let located = violations.iter().filter(|trial| trial.locates_mutation()).count();
    let located_exactly = violations.iter().filter(|trial| trial.reports_mutated_line()).count();
    let median = format_median_seconds(&violations);

    let survivors_by_harm = [Some(Harm::Harmless), Some(Harm::Stalls), Some(Harm::Unsafe), None]
        .map(|harm| survivors.iter().filter(|trial| trial.harm == harm).count().to_string());

    println!(
        "| {name} | {mutant_count} | {tried} | {} | {} | {located} | {located_exactly} | {median} \
         | {} |",
        errors_and_stalls.len(),
        violations.len(),
        survivors_by_harm.join(" | ")
    );
}

/// Formats the median search time, or returns a dash if there are no trials.
fn format_median_seconds(trials: &[&Trial]) -> String {
    let mut seconds: Vec<f64> = trials.iter().map(|trial| trial.outcome.seconds).collect();
    seconds.sort_by(f64::total_cmp);
    seconds.get(seconds.len() / 2).map_or("-".to_owned(), |median| format!("{median:.2}"))
}
