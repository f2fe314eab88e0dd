//! A thread that ends the worker if it exceeds a time or memory limit, or if its parent exits.

use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{io, process, thread};

use kvorum_determinism::time::RealTime;
use kvorum_sim::program::module::Listing;
use kvorum_sim::program::{
    Context, Engine, Evaluation, Event, Failure, LineCount, ProgramValue, Source, StepOutput,
    StepTrace,
};

use super::{ExceededLimit, Limits, is_orphan};
use crate::lock;

/// The watchdog measures time by counting its checks instead of reading a clock, so time that the
/// process spends suspended doesn't count.
const CHECKS_PER_SECOND: u32 = 50;

/// The exit status of a worker that the watchdog ends. It means that the command couldn't be run.
const EXIT_STATUS: i32 = 2;

/// A call to the engine that's in progress.
struct RunningStep {
    handler: Option<&'static str>,
    /// How many checks have happened since the call began.
    checks: u32,
}

/// Where a thread publishes its current call for the watchdog to see.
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
pub fn start(
    limits: Limits,
    report: impl FnOnce(ExceededLimit) + Send + 'static,
) -> io::Result<()> {
    let watch = move || {
        while !is_orphan() {
            if let Some(breach) = check_limits(limits) {
                report(breach);
                break;
            }
            thread::sleep(Duration::from_secs(1) / CHECKS_PER_SECOND);
        }
        process::exit(EXIT_STATUS)
    };
    thread::Builder::new().name("watchdog".to_owned()).spawn::<_, ()>(watch).map(drop)
}

/// Charges one check to every running step, and returns the limit that was exceeded, if any.
fn check_limits(Limits { step_seconds, memory_mb }: Limits) -> Option<ExceededLimit> {
    let slots = lock(&SLOTS);
    for slot in slots.iter() {
        if let Some(step) = &mut *lock(slot) {
            step.checks += 1;
            if step.checks / CHECKS_PER_SECOND >= step_seconds {
                return Some(ExceededLimit::Time { handler: step.handler, seconds: step_seconds });
            }
        }
    }

    // The memory limit doesn't apply until a program has run.
    if slots.is_empty() {
        return None;
    }
    let used_bytes = memory_stats::memory_stats()?.physical_mem as u64;
    let is_exceeded = used_bytes > u64::from(memory_mb) * 1_000_000;
    is_exceeded.then_some(ExceededLimit::Memory { megabytes: memory_mb })
}

/// Wraps an engine so that the watchdog can time its calls.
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
        timed(Some(handler_name(event)), || self.0.step(source, memory, context, event))
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        timed(Some(handler_name(event)), || self.0.follow(source, memory, context, event))
    }

    fn evaluations(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Vec<Evaluation> {
        timed(Some(handler_name(event)), || self.0.evaluations(source, memory, context, event))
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

/// Runs `call` under the watchdog's time limit. A timeout is blamed on `handler`.
fn timed<T>(handler: Option<&'static str>, call: impl FnOnce() -> T) -> T {
    SLOT.with(|slot| {
        *lock(slot) = Some(RunningStep { handler, checks: 0 });
        let result = call();
        *lock(slot) = None;
        result
    })
}

/// Returns the name of the program's function that handles `event`.
fn handler_name(event: &Event) -> &'static str {
    match event {
        Event::Start { .. } => "start",
        Event::Timer { .. } => "timer",
        Event::Receive { .. } => "receive",
        Event::Request { .. } => "request",
    }
}
