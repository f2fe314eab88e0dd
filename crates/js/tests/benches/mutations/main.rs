//! The mutation testing benchmark behind `cargo xtask mutations`. It makes small changes to correct
//! programs and checks whether Kvorum detects them. It prints the result for each mutant, followed
//! by a summary table.

#[path = "../clock/mod.rs"]
mod clock;
mod hunt;
#[path = "../../mutation/mod.rs"]
mod mutation;
mod stages;
mod table;

use std::process::ExitCode;

use clap::{Parser, ValueEnum};
use kvorum_course::EXERCISES;
use kvorum_js::JavaScript;
use kvorum_sim::program::install;

use self::hunt::{Outcome, SearchKind, find_bug};
use self::mutation::mutator::Mutant;
use self::mutation::subjects::{KEPT_RAFTS, RAFTS, gap_mutants, named_mutants, sample};
use self::mutation::survivors::{Harm, Survivor};
use self::table::{ProgramResults, Trial};

/// Mutate correct programs and measure how many of the mutants Kvorum detects
#[derive(Parser)]
#[command(bin_name = "cargo xtask mutations")]
struct Arguments {
    /// Which programs to mutate
    #[arg(value_enum, default_value = "rafts")]
    programs: Programs,
    /// The search strategy to use for Raft implementations
    #[arg(long, value_enum, default_value = "steered")]
    search: SearchKind,
    /// How many seconds to spend on each Raft implementation and each mutant, using one core
    #[arg(long, default_value_t = 60.0)]
    seconds: f64,
    /// Test a random sample of this many mutants from each program
    #[arg(long, value_name = "COUNT")]
    sample: Option<usize>,
    /// The random seed used to choose the sample
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Test only the programs and mutants whose names contain this text. You can use this option
    /// more than once
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Skip the mutants that survivors.txt lists as harmless, and count them as survivors
    #[arg(long)]
    skip_harmless: bool,
    /// `cargo bench` passes this flag.
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum Programs {
    /// Raft implementations based on the paper
    Rafts,
    /// Two more Raft implementations, which were also used to tune the search
    Kept,
    /// The code that students fill in for each exercise, checked by that exercise's own tests
    Stages,
}

impl Arguments {
    /// Whether `--only` allows the program or mutant with this name.
    fn is_selected(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|text| name.contains(text))
    }

    /// Narrows a list of named mutants, first by `--sample` and then by `--only`.
    fn select_mutants(&self, mutants: Vec<(String, Mutant)>) -> Vec<(String, Mutant)> {
        let mut selected = sample(mutants, self.sample.unwrap_or(usize::MAX), self.seed);
        selected.retain(|(name, _)| self.is_selected(name));
        selected
    }
}

fn main() -> ExitCode {
    install(&JavaScript);
    let arguments = Arguments::parse();

    let is_sound = match arguments.programs {
        Programs::Rafts => measure_rafts(&RAFTS, &arguments),
        Programs::Kept => measure_rafts(&KEPT_RAFTS, &arguments),
        Programs::Stages => {
            let exercises = EXERCISES
                .iter()
                .map(|exercise| (exercise, arguments.select_mutants(gap_mutants(exercise))));
            stages::measure(exercises)
        }
    };
    if is_sound { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Searches each Raft implementation and its mutants for bugs, and prints the results. Returns
/// `false` after a false alarm, which is a report about a correct program or a harmless mutant.
fn measure_rafts(rafts: &[(&str, &str)], arguments: &Arguments) -> bool {
    let mut results = Vec::new();
    let mut has_false_alarm = false;

    for &(name, program) in rafts {
        if arguments.is_selected(name) {
            let outcome = find_bug(program, arguments.search, arguments.seconds);
            println!("{name}, unchanged\n    {outcome}");
            if outcome.finding.is_some() || outcome.wrong_step.is_some() {
                has_false_alarm = true;
            }
        }

        let mutants = named_mutants(name, program);
        let mutant_count = mutants.len();
        let mut trials = Vec::new();
        for (mutant_name, mutant) in arguments.select_mutants(mutants) {
            let trial = test_mutant(&mutant_name, mutant, arguments);
            if trial.outcome.finding.is_some() && trial.harm == Some(Harm::Harmless) {
                has_false_alarm = true;
            }
            trials.push(trial);
        }
        results.push(ProgramResults { name, mutant_count, trials });
    }

    table::print(&results);
    !has_false_alarm
}

/// Searches one mutant for a bug, and prints the result with what `survivors.txt` says about it.
fn test_mutant(name: &str, mutant: Mutant, arguments: &Arguments) -> Trial {
    let survivor = Survivor::named(name);
    let harm = survivor.as_ref().map(|survivor| survivor.harm);
    let outcome = if arguments.skip_harmless && harm == Some(Harm::Harmless) {
        Outcome::default()
    } else {
        find_bug(&mutant.program, arguments.search, arguments.seconds)
    };

    println!("{name}\n    {outcome}");
    if let Some(survivor) = survivor {
        println!("    listed as {:?}: {}", survivor.harm, survivor.reason);
    }

    let trial = Trial { mutant, outcome, harm };
    if trial.outcome.breaks_safety() && !trial.locates_mutation() {
        println!("    the report doesn't point to the mutated line");
    }
    trial
}
