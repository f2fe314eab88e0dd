//! Counts how often each statement of a program runs, which guides the search for bugs.
//!
//! While the counter is on, steps run on a machine with probes (see `analysis/probes.rs`). If a
//! step fails there, `program.rs` repeats it without probes, so counting never changes a result.

use kvorum_program::{LineCount, StepOutput};

use crate::analysis::{self, AnalyzedProgram, InstrumentedSource};
use crate::machine::{Budget, Machine, Step};

pub(crate) struct LineCounter {
    /// The source with probes.
    text: String,
    /// One count for each probe.
    counts: Vec<LineCount>,
    /// The probes that the top-level code passes. They're counted once in every result, no matter
    /// how often the machine is replaced.
    top_level_probes: Vec<usize>,
    machine: Option<Machine>,
    budget: Budget,
}

impl LineCounter {
    /// Creates a counter, or returns `None` if the program can't be loaded with probes.
    pub(crate) fn new(analyzed: &AnalyzedProgram, budget: Budget) -> Option<Self> {
        let InstrumentedSource { text, probes } =
            analysis::add_probes_with_branches(&analyzed.text)?;
        let counts =
            probes.iter().map(|probe| LineCount { line: probe.place.0, count: 0 }).collect();
        let mut counter =
            Self { text, counts, top_level_probes: Vec::new(), machine: None, budget };
        counter.machine = Some(counter.start_machine(analyzed)?);
        Some(counter)
    }

    /// Loads the program into a new machine, and records which probes its top-level code passes.
    fn start_machine(&mut self, analyzed: &AnalyzedProgram) -> Option<Machine> {
        // A machine without a list of probes applies the limits of an ordinary step.
        let source = InstrumentedSource { text: self.text.clone(), probes: Vec::new() };
        let mut machine = Machine::new(analyzed, Some(source), self.budget).ok()?;
        self.top_level_probes = machine.take_passed_probes();
        Some(machine)
    }

    /// Runs a step and counts its lines. If the step fails, this returns `None` and discards the
    /// machine.
    pub(crate) fn step(&mut self, analyzed: &AnalyzedProgram, step: &Step) -> Option<StepOutput> {
        let reusable = self
            .machine
            .take()
            .filter(|machine| machine.instructions_left() >= self.budget.step_instructions);
        let mut machine = reusable.or_else(|| self.start_machine(analyzed))?;

        let output = machine.run(step).ok()?;
        count_probes(&mut self.counts, &machine.take_passed_probes());
        self.machine = Some(machine);
        Some(output)
    }

    /// Returns the counts since the last call, and resets them.
    pub(crate) fn take_counts(&mut self) -> Vec<LineCount> {
        let mut counts = self.counts.clone();
        count_probes(&mut counts, &self.top_level_probes);
        for line in &mut self.counts {
            line.count = 0;
        }
        counts
    }
}

fn count_probes(counts: &mut [LineCount], probes: &[usize]) {
    for probe in probes {
        if let Some(line) = counts.get_mut(*probe) {
            line.count += 1;
        }
    }
}
