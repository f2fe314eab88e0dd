//! The mutation testing benchmark behind `cargo xtask mutations`. It makes small changes to correct
//! programs and checks whether Kvorum detects them. It prints the result for each mutant, followed
//! by a summary table.

#[path = "../clock/mod.rs"]
mod clock;
mod hunt;
#[path = "../../tests/mutation/mod.rs"]
mod mutation;
mod stages;
mod table;

use std::process::ExitCode;

use clap::{Parser, ValueEnum};
use kvorum_course::EXERCISES;
use kvorum_js::JavaScript;
use kvorum_sim::program::install;

use self::hunt::{SearchKind, hunt};
use self::mutation::mutator::Mutant;
use self::mutation::subjects::{KEPT_RAFTS, RAFTS, gap_mutants, named_mutants, sample};
use self::mutation::survivors::{Harm, Survivor};
use self::table::Trial;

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
    fn wants(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|text| name.contains(text))
    }

    fn choose(&self, mutants: Vec<(String, Mutant)>) -> Vec<(String, Mutant)> {
        let mut chosen = sample(mutants, self.sample.unwrap_or(usize::MAX), self.seed);
        chosen.retain(|(name, _)| self.wants(name));
        chosen
    }
}

fn main() -> ExitCode {
    install(&JavaScript);
    let arguments = Arguments::parse();
    let is_sound = match arguments.programs {
        Programs::Rafts => measure_rafts(&RAFTS, &arguments),
        Programs::Kept => measure_rafts(&KEPT_RAFTS, &arguments),
        Programs::Stages => {
            stages::measure(EXERCISES.iter().map(|it| (it, arguments.choose(gap_mutants(it)))))
        }
    };
    if is_sound { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Returns false if a Raft is accused, or a mutant that is listed as harmless is found.
fn measure_rafts(rafts: &[(&str, &str)], arguments: &Arguments) -> bool {
    let search = |program: &str| hunt(program, arguments.search, arguments.seconds);
    let (mut rows, mut is_sound) = (Vec::new(), true);
    for (raft, program) in rafts {
        if arguments.wants(raft) {
            let outcome = search(program);
            println!("{raft}, unchanged\n    {outcome}");
            is_sound &= outcome.finding.is_none() && outcome.wrong_step.is_none();
        }
        let all = named_mutants(raft, program);
        let (count, mut trials) = (all.len(), Vec::new());
        for (name, mutant) in arguments.choose(all) {
            let survivor = Survivor::named(&name);
            let harm = survivor.as_ref().map(|survivor| survivor.harm);
            let is_skipped = arguments.skip_harmless && harm == Some(Harm::Harmless);
            let outcome =
                if is_skipped { hunt::Outcome::default() } else { search(&mutant.program) };
            println!("{name}\n    {outcome}");
            survivor.iter().for_each(|it| println!("    listed as {:?}: {}", it.harm, it.reason));
            is_sound &= outcome.finding.is_none() || harm != Some(Harm::Harmless);
            let trial = Trial { mutant, outcome, harm };
            if trial.outcome.breaks_safety() && !trial.is_right() {
                println!("    the report doesn't point to the mutated line");
            }
            trials.push(trial);
        }
        rows.push((*raft, count, trials));
    }
    table::print(&rows);
    is_sound
}
