//! Counts how often the statements of a program run, for a search that steers by them.
//!
//! While the counter is on, steps run on a machine with probes (`analysis/probes.rs`). A step that
//! fails there is repeated without probes (`program.rs`), so counting changes no result.

use kvorum_program::{LineCount, StepOutput};

use crate::analysis::{self, InstrumentedSource, Outline};
use crate::machine::{Budget, Machine, Step};

pub(crate) struct LineCounter {
    /// The source with probes.
    text: String,
    /// One count for each probe.
    counts: Vec<LineCount>,
    /// The probes of the top-level code. They count once in every result, however often a machine
    /// is replaced.
    top_level: Vec<usize>,
    machine: Option<Machine>,
    budget: Budget,
}

impl LineCounter {
    /// `None` if the program does not start with probes.
    pub(crate) fn new(outline: &Outline, budget: Budget) -> Option<Self> {
        let InstrumentedSource { text, probes } = analysis::trace_branches(&outline.text)?;
        let counts =
            probes.iter().map(|probe| LineCount { line: probe.place.0, count: 0 }).collect();
        let mut counter = Self { text, counts, top_level: Vec::new(), machine: None, budget };
        counter.machine = Some(counter.start(outline)?);
        Some(counter)
    }

    fn start(&mut self, outline: &Outline) -> Option<Machine> {
        // A machine without a list of probes applies the limits of an ordinary step.
        let source = InstrumentedSource { text: self.text.clone(), probes: Vec::new() };
        let mut machine = Machine::new(outline, Some(source), self.budget).ok()?;
        self.top_level = machine.take_passed_probes();
        Some(machine)
    }

    /// Runs and counts a step; `None` if it fails. The next step then gets a fresh machine.
    pub(crate) fn step(&mut self, outline: &Outline, step: &Step) -> Option<StepOutput> {
        let usable = self.machine.take().filter(|machine| machine.left() >= self.budget.step);
        let mut machine = usable.or_else(|| self.start(outline))?;
        let output = machine.run(step).ok()?;
        add(&mut self.counts, &machine.take_passed_probes());
        self.machine = Some(machine);
        Some(output)
    }

    /// The counts since the last call.
    pub(crate) fn take(&mut self) -> Vec<LineCount> {
        let mut counts = self.counts.clone();
        add(&mut counts, &self.top_level);
        for line in &mut self.counts {
            line.count = 0;
        }
        counts
    }
}

fn add(counts: &mut [LineCount], probes: &[usize]) {
    for probe in probes {
        if let Some(line) = counts.get_mut(*probe) {
            line.count += 1;
        }
    }
}
