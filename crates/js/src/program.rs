//! A program with the machines that run it.

use kvorum_sim::program::{Context, Does, Event, Failure, Plain, Source, Stepped, Way};

use crate::failure::Limit;
use crate::machine::{Budget, Machine, Step};
use crate::reading::{self, Outline, restore, trace};
use crate::realm::MOST_ROUNDS;

/// The maximum number of instructions for one step plus the top-level code: a few hundredths of a second.
const STEP: usize = 2_000_000;

/// For the machine that is reused across steps. The engine can only count down, so an endless step uses up all that is
/// left.
const LASTING: Budget = Budget { machine: 3 * STEP, step: STEP, rounds: MOST_ROUNDS };

/// A smaller budget for a program that is new or has just failed, whose next step is more likely to be endless.
const WARY: Budget = Budget { machine: STEP + STEP / 4, ..LASTING };

/// For a machine that runs one step.
const SINGLE: Budget = Budget { machine: STEP, ..LASTING };

/// For an instrumented step, whose probes cost extra instructions.
const TRACED: Budget = Budget { step: LASTING.machine, ..LASTING };

/// For a step that is known to be endless: just enough to see where it is stuck.
const GLANCE: Budget = Budget { machine: STEP / 8, step: STEP / 8, rounds: MOST_ROUNDS / 20 };

/// The most lines of `node.log` that a failed step reports.
const MOST_LOGGED: usize = 100;

pub(crate) struct Program {
    source: Source,
    outline: Result<Outline, Failure>,
    machine: Option<Machine>,
}

impl Program {
    pub(crate) fn new(source: Source) -> Self {
        let outline = reading::read(source.text());
        Self { source, outline, machine: None }
    }

    pub(crate) fn is_of(&self, source: &Source) -> bool {
        self.source == *source
    }

    pub(crate) fn check(&mut self) -> Result<(), Failure> {
        self.ready()?;
        self.outline.as_ref().ok().and_then(|outline| outline.flaw.clone()).map_or(Ok(()), Err)
    }

    pub(crate) fn step(
        &mut self,
        memory: Option<&Plain>,
        context: &Context,
        event: &Event,
    ) -> Stepped {
        let step = Step { memory, context, event };
        let failure = match self.ready().and_then(|machine| machine.run(&step)) {
            Ok(stepped) => return stepped,
            Err(failure) => failure,
        };
        // An endless step is endless on every machine, and too expensive to repeat.
        match self.machine.take_if(|machine| machine.endless().is_some()) {
            Some(machine) => self.failed(&step, failure, machine),
            None => self.step_anew(&step),
        }
    }

    /// Repeats a step with instrumentation and returns its trace, which is empty if that fails.
    pub(crate) fn follow(&self, memory: Option<&Plain>, context: &Context, event: &Event) -> Way {
        let machine = self.traced(TRACED);
        machine.and_then(|mut it| it.follow(&Step { memory, context, event })).unwrap_or_default()
    }

    /// A fresh machine with the instrumented program.
    fn traced(&self, budget: Budget) -> Option<Machine> {
        let outline = self.outline.as_ref().ok()?;
        Machine::new(outline, Some(trace(&outline.text)?), budget).ok()
    }

    /// Repeats a failed step on a fresh machine, whose result counts. It succeeds if the failure was caused only by the
    /// frozen objects in the previous machine's cache.
    fn step_anew(&mut self, step: &Step) -> Stepped {
        let mut machine = match self.machine(SINGLE) {
            Ok(machine) => machine,
            Err(failure) => {
                let memory = step.memory.cloned().unwrap_or_default();
                return Stepped { memory, effects: Vec::new(), failed: Some(failure) };
            }
        };
        match machine.run(step) {
            Ok(stepped) => {
                if let Ok(outline) = &mut self.outline {
                    outline.keeps_lists = false;
                }
                self.machine = None;
                stepped
            }
            Err(failure) => self.failed(step, failure, machine),
        }
    }

    /// The result of a step that has failed in this machine.
    fn failed(&self, step: &Step, mut failure: Failure, mut machine: Machine) -> Stepped {
        if let Ok(outline) = &self.outline {
            if outline.is_vague(failure.place) {
                failure = self.placed(step, &failure, &machine).unwrap_or(failure);
            }
            failure = restore(&failure, &outline.text);
        }
        let mut effects = machine.take_effects();
        effects.retain(|effect| matches!(effect.does, Does::Log(_)));
        effects.truncate(MOST_LOGGED);
        let memory = step.memory.cloned().unwrap_or_else(|| machine.first_memory());
        Stepped { memory, effects, failed: Some(failure) }
    }

    /// A machine with enough budget left for one step.
    fn ready(&mut self) -> Result<&mut Machine, Failure> {
        let machine = match self.machine.take() {
            Some(machine) if machine.left() >= STEP => machine,
            Some(_) => self.machine(LASTING)?,
            None => self.machine(WARY)?,
        };
        Ok(self.machine.insert(machine))
    }

    /// Adds the exact position to a failure, if the instrumented step fails in the same way.
    fn placed(&self, step: &Step, failure: &Failure, failed: &Machine) -> Option<Failure> {
        let is_slow = matches!(failed.endless(), Some(Limit::Long | Limit::Rounds));
        let mut machine = self.traced(if is_slow { GLANCE } else { TRACED })?;
        let placed = machine.run(step).err()?;
        if is_slow {
            return Some(Failure { place: placed.place, ..failure.clone() });
        }
        (machine.problem() == failed.problem()).then_some(placed)
    }

    fn machine(&self, budget: Budget) -> Result<Machine, Failure> {
        let outline = self.outline.as_ref().map_err(Clone::clone)?;
        Machine::new(outline, None, budget).map_err(|failure| restore(&failure, &outline.text))
    }
}
