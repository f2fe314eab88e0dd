//! The thread that ends a worker when a step takes too long, the memory is used up, or the parent
//! has ended.

use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{io, process, thread};

use kvorum_determinism::time::RealTime;
use kvorum_sim::program::module::Listing;
use kvorum_sim::program::{
    Context, Engine, Evaluation, Event, Failure, LineCount, ProgramValue, Source, StepOutput,
    StepTrace,
};

use super::{Breach, Limits, is_orphan};
use crate::lock;

/// The watchdog counts its checks instead of reading a clock, so the time of a suspended process
/// does not count.
const CHECKS_PER_SECOND: u32 = 50;

/// The exit status of a worker that the watchdog ends: "could not be carried out".
const EXIT_STATUS: i32 = 2;

/// The call of the engine that a thread is in.
struct RunningStep {
    handler: Option<&'static str>,
    /// How many checks have seen it.
    checks: u32,
}

type StepSlot = Arc<Mutex<Option<RunningStep>>>;

/// The slots of all threads that have called the engine.
static SLOTS: Mutex<Vec<StepSlot>> = Mutex::new(Vec::new());

thread_local! {
    static SLOT: StepSlot = {
        let slot = StepSlot::default();
        lock(&SLOTS).push(Arc::clone(&slot));
        slot
    };
}

/// Starts the watchdog. If a limit is exceeded, it calls `report` and exits the process.
pub fn start(limits: Limits, report: fn(Breach)) -> io::Result<()> {
    let watch = move || {
        while !is_orphan() {
            if let Some(breach) = check(limits) {
                report(breach);
                break;
            }
            thread::sleep(Duration::from_secs(1) / CHECKS_PER_SECOND);
        }
        process::exit(EXIT_STATUS)
    };
    thread::Builder::new().name("watchdog".to_owned()).spawn::<_, ()>(watch).map(drop)
}

fn check(Limits { step_seconds: seconds, memory_mb: megabytes }: Limits) -> Option<Breach> {
    let slots = lock(&SLOTS);
    for slot in slots.iter() {
        if let Some(step) = &mut *lock(slot) {
            step.checks += 1;
            if step.checks / CHECKS_PER_SECOND >= seconds {
                return Some(Breach::Time { handler: step.handler, seconds });
            }
        }
    }
    // The memory has no limit until a program has run.
    let used = (!slots.is_empty()).then(memory_stats::memory_stats)??;
    let is_exceeded = used.physical_mem as u64 > u64::from(megabytes) * 1_000_000;
    is_exceeded.then_some(Breach::Memory { megabytes })
}

/// An engine whose calls the watchdog times.
#[derive(Clone, Copy, Debug)]
pub struct WatchedEngine<E>(pub E);

#[warn(clippy::missing_trait_methods, reason = "a default method would bypass the inner engine")]
impl<E: Engine> Engine for WatchedEngine<E> {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        timed(None, || self.0.check(source))
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        timed(Some(handler(event)), || self.0.step(source, memory, context, event))
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        timed(Some(handler(event)), || self.0.follow(source, memory, context, event))
    }

    fn evaluations(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Vec<Evaluation> {
        timed(Some(handler(event)), || self.0.evaluations(source, memory, context, event))
    }

    fn begin_counting(&self, source: &Source) {
        timed(None, || self.0.begin_counting(source));
    }

    fn end_counting(&self, source: &Source) -> Vec<LineCount> {
        self.0.end_counting(source)
    }

    fn own_fields(&self, source: &Source, memory: &ProgramValue) -> Vec<(String, String)> {
        timed(None, || self.0.own_fields(source, memory))
    }

    fn listing(&self, source: &Source) -> Option<Arc<Listing>> {
        self.0.listing(source)
    }

    fn take_time(&self) -> RealTime {
        self.0.take_time()
    }
}

fn timed<T>(handler: Option<&'static str>, call: impl FnOnce() -> T) -> T {
    SLOT.with(|slot| {
        *lock(slot) = Some(RunningStep { handler, checks: 0 });
        let result = call();
        *lock(slot) = None;
        result
    })
}

/// The name of the program's function for an event.
fn handler(event: &Event) -> &'static str {
    match event {
        Event::Start { .. } => "start",
        Event::Timer { .. } => "timer",
        Event::Receive { .. } => "receive",
        Event::Request { .. } => "request",
    }
}
