//! A program with the machines that run it.

use std::mem;

use kvorum_program::{EffectKind, Evaluation, Failure, LineCount, Source, StepOutput, StepTrace};

use crate::analysis::{self, InstrumentedSource, Outline, mark_sites, restore, trace};
use crate::machine::failure::Limit;
use crate::machine::sandbox::MAX_LOOP_ITERATIONS;
use crate::machine::tracing::line_counts::LineCounter;
use crate::machine::{Budget, Machine, Step};

/// The maximum number of instructions for one step plus the top-level code: a few hundredths of a
/// second.
const MAX_STEP_INSTRUCTIONS: usize = 2_000_000;

/// For the machine that is reused across steps. The engine can only count down, so an endless step
/// uses up all that is left.
const REUSED_BUDGET: Budget = Budget {
    machine: 3 * MAX_STEP_INSTRUCTIONS,
    step: MAX_STEP_INSTRUCTIONS,
    rounds: MAX_LOOP_ITERATIONS,
};

/// A smaller budget for a program that is new or has just failed, whose next step is more likely to
/// be endless.
const CAUTIOUS_BUDGET: Budget =
    Budget { machine: MAX_STEP_INSTRUCTIONS + MAX_STEP_INSTRUCTIONS / 4, ..REUSED_BUDGET };

/// For a machine that runs one step.
const SINGLE_STEP_BUDGET: Budget = Budget { machine: MAX_STEP_INSTRUCTIONS, ..REUSED_BUDGET };

/// For an instrumented step, whose probes cost extra instructions.
const TRACING_BUDGET: Budget = Budget { step: REUSED_BUDGET.machine, ..REUSED_BUDGET };

/// For a step that is known to be endless: just enough to see where it is stuck.
const ENDLESS_STEP_BUDGET: Budget = Budget {
    machine: MAX_STEP_INSTRUCTIONS / 8,
    step: MAX_STEP_INSTRUCTIONS / 8,
    rounds: MAX_LOOP_ITERATIONS / 20,
};

/// The most lines of `node.log` that a failed step reports.
const MAX_LOG_LINES: usize = 100;

pub(crate) struct Program {
    pub(crate) source: Source,
    outline: Result<Outline, Failure>,
    machine: Option<Machine>,
    counter: Counter,
    is_counting: bool,
}

/// The counter of a program's lines, which is made on first use.
enum Counter {
    NotYet,
    Ready(Box<LineCounter>),
    /// The program does not run with probes as it does without them.
    Impossible,
}

impl Program {
    pub(crate) fn new(source: Source) -> Self {
        let outline = analysis::read(source.text());
        Self { source, outline, machine: None, counter: Counter::NotYet, is_counting: false }
    }

    pub(crate) fn check(&mut self) -> Result<(), Failure> {
        self.ready()?;
        self.outline.as_ref().ok().and_then(|outline| outline.flaw.clone()).map_or(Ok(()), Err)
    }

    pub(crate) fn step(&mut self, step: &Step) -> StepOutput {
        if self.is_counting {
            return self.step_and_count(step);
        }
        let failure = match self.ready().and_then(|machine| machine.run(step)) {
            Ok(output) => return output,
            Err(failure) => failure,
        };
        // An endless step is endless on every machine, and too expensive to repeat.
        match self.machine.take_if(|machine| machine.endless().is_some()) {
            Some(machine) => self.failed(step, failure, machine),
            None => self.step_anew(step),
        }
    }

    pub(crate) fn begin_counting(&mut self) {
        if let (Counter::NotYet, Ok(outline)) = (&self.counter, &self.outline) {
            let counter = LineCounter::new(outline, REUSED_BUDGET).map(Box::new);
            self.counter = counter.map_or(Counter::Impossible, Counter::Ready);
        }
        self.is_counting = matches!(self.counter, Counter::Ready(_));
    }

    pub(crate) fn end_counting(&mut self) -> Vec<LineCount> {
        match (mem::take(&mut self.is_counting), &mut self.counter) {
            (true, Counter::Ready(counter)) => counter.take(),
            _ => Vec::new(),
        }
    }

    fn step_and_count(&mut self, step: &Step) -> StepOutput {
        let counted = |program: &mut Self| match (&mut program.counter, &program.outline) {
            (Counter::Ready(counter), Ok(outline)) => counter.step(outline, step),
            _ => None,
        };
        counted(self).unwrap_or_else(|| {
            let output = self.step_anew(step);
            // A step that failed only because of the cache succeeds on the counter's fresh machine.
            if output.failed.is_none() && counted(self).is_none() {
                (self.counter, self.is_counting) = (Counter::Impossible, false);
            }
            output
        })
    }

    /// Repeats a step with instrumentation and returns its trace, which is empty if that fails.
    pub(crate) fn follow(&self, step: &Step) -> StepTrace {
        self.traced(TRACING_BUDGET).and_then(|mut traced| traced.follow(step)).unwrap_or_default()
    }

    /// Repeats a step, and lists its evaluations. The list is empty if the program can't be
    /// instrumented.
    pub(crate) fn evaluations(&self, step: &Step) -> Vec<Evaluation> {
        let listed = |outline: &Outline| {
            let (text, sites) = mark_sites(&outline.text)?;
            let source = InstrumentedSource { text, probes: Vec::new() };
            let mut machine = Machine::new(outline, Some(source), TRACING_BUDGET).ok()?;
            Some(machine.evaluations(step, sites))
        };
        self.outline.as_ref().ok().and_then(listed).unwrap_or_default()
    }

    /// A fresh machine with the instrumented program.
    fn traced(&self, budget: Budget) -> Option<Machine> {
        let outline = self.outline.as_ref().ok()?;
        Machine::new(outline, Some(trace(&outline.text)?), budget).ok()
    }

    /// Repeats a failed step on a fresh machine, whose result counts. It succeeds if the failure
    /// was caused only by the frozen objects in the previous machine's cache.
    fn step_anew(&mut self, step: &Step) -> StepOutput {
        let mut machine = match self.machine(SINGLE_STEP_BUDGET) {
            Ok(machine) => machine,
            Err(failure) => {
                let memory = step.memory.cloned().unwrap_or_default();
                return StepOutput { memory, effects: Vec::new(), failed: Some(failure) };
            }
        };
        match machine.run(step) {
            Ok(output) => {
                if let Ok(outline) = &mut self.outline {
                    outline.caches_lists = false;
                }
                self.machine = None;
                output
            }
            Err(failure) => self.failed(step, failure, machine),
        }
    }

    /// The result of a step that has failed in this machine.
    fn failed(&self, step: &Step, mut failure: Failure, mut machine: Machine) -> StepOutput {
        if let Ok(outline) = &self.outline {
            if outline.is_vague(failure.place) {
                failure = self.placed(step, &failure, &machine).unwrap_or(failure);
            }
            failure = restore(&failure, &outline.text);
        }
        let mut effects = machine.take_effects();
        effects.retain(|effect| matches!(effect.does, EffectKind::Log(_)));
        effects.truncate(MAX_LOG_LINES);
        let memory = step.memory.cloned().unwrap_or(machine.first_memory);
        StepOutput { memory, effects, failed: Some(failure) }
    }

    /// A machine with enough budget left for one step.
    fn ready(&mut self) -> Result<&mut Machine, Failure> {
        let machine = match self.machine.take() {
            Some(machine) if machine.left() >= MAX_STEP_INSTRUCTIONS => machine,
            Some(_) => self.machine(REUSED_BUDGET)?,
            None => self.machine(CAUTIOUS_BUDGET)?,
        };
        Ok(self.machine.insert(machine))
    }

    /// Adds the exact position to a failure, if the instrumented step fails in the same way.
    fn placed(&self, step: &Step, failure: &Failure, failed: &Machine) -> Option<Failure> {
        let is_slow = matches!(failed.endless(), Some(Limit::Long | Limit::Rounds));
        let mut machine =
            self.traced(if is_slow { ENDLESS_STEP_BUDGET } else { TRACING_BUDGET })?;
        let placed = machine.run(step).err()?;
        if is_slow {
            return Some(Failure { place: placed.place, ..failure.clone() });
        }
        (machine.problem == failed.problem).then_some(placed)
    }

    fn machine(&self, budget: Budget) -> Result<Machine, Failure> {
        let outline = self.outline.as_ref().map_err(Clone::clone)?;
        Machine::new(outline, None, budget).map_err(|failure| restore(&failure, &outline.text))
    }
}
