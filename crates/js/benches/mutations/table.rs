//! Adds up the searches for the mutants of Rafts.

use crate::hunt::Outcome;
use crate::mutation::mutator::Mutant;
use crate::mutation::survivors::Harm;

/// The search for one mutant.
pub(crate) struct Trial {
    pub(crate) mutant: Mutant,
    pub(crate) outcome: Outcome,
    /// The harm that `survivors.txt` has for the mutant.
    pub(crate) harm: Option<Harm>,
}

impl Trial {
    /// Whether the report shows the mutated line.
    fn shows_mutation(&self) -> bool {
        self.mutant.lines.clone().any(|line| self.shows(line))
    }

    /// Whether the report shows the mutated line, or a line next to one that was left out.
    pub(crate) fn is_right(&self) -> bool {
        self.shows_mutation() || self.mutant.neighbors().into_iter().any(|line| self.shows(line))
    }

    fn shows(&self, line: u32) -> bool {
        self.outcome.lines().iter().any(|lines| lines.contains(&line))
    }
}

/// Prints a row for each program, with its name, the number of all its mutants, and its trials.
pub(crate) fn print(programs: &[(&str, usize, Vec<Trial>)]) {
    println!(
        "\n| program | mutants | tried | found: error or stall | found: unsafe | of these, right \
         line | the mutated line itself | median seconds | survivors: harmless | can stall | \
         unsafe | not reviewed |\n|---|{}",
        "--:|".repeat(11)
    );
    for (name, mutants, trials) in programs {
        print_row(name, *mutants, trials.iter());
    }
    let mutants = programs.iter().map(|(_, mutants, _)| mutants).sum();
    print_row("all", mutants, programs.iter().flat_map(|(.., trials)| trials));
}

fn print_row<'t>(name: &str, mutants: usize, trials: impl Iterator<Item = &'t Trial>) {
    let (found, survivors): (Vec<_>, Vec<_>) = trials.partition(|it| it.outcome.finding.is_some());
    let tried = found.len() + survivors.len();
    let (unsafe_ones, others): (Vec<&Trial>, Vec<_>) =
        found.into_iter().partition(|it| it.outcome.breaks_safety());
    let [right, strict] = [Trial::is_right, Trial::shows_mutation]
        .map(|test| unsafe_ones.iter().filter(|it| test(it)).count());
    let mut seconds: Vec<f64> = unsafe_ones.iter().map(|it| it.outcome.seconds).collect();
    seconds.sort_by(f64::total_cmp);
    let median = seconds.get(seconds.len() / 2).map_or("-".to_owned(), |it| format!("{it:.2}"));
    let harms = [Some(Harm::Harmless), Some(Harm::Stalls), Some(Harm::Unsafe), None];
    let harms = harms.map(|harm| survivors.iter().filter(|it| it.harm == harm).count().to_string());
    println!(
        "| {name} | {mutants} | {tried} | {} | {} | {right} | {strict} | {median} | {} |",
        others.len(),
        unsafe_ones.len(),
        harms.join(" | ")
    );
}
