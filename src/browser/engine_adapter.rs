//! Implements [`Engine`] for the two WebAssembly modules that run programs, which are the
//! JavaScript engine and the host for Go modules.

use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kvorum_determinism::time::RealTime;
use kvorum_sim::program::module::Listing;
use kvorum_sim::program::remote::Caller;
use kvorum_sim::program::{
    Context, Engine, Event, Failure, ProgramValue, Source, StepOutput, StepTrace,
};

pub(super) const CRASHED: &str = "the program needs too much memory";

/// A connection to an instance of the module. Its calls return `None` if the instance crashes.
pub(super) type Connection = Caller<Box<dyn FnMut(&[u8]) -> Option<Vec<u8>>>>;

/// The parts of an engine that differ between JavaScript and Go.
pub(super) trait Backend: Sync {
    /// Calls `function` with a connection to the instance that runs `source`. If an instance that
    /// was used before crashes, the call is retried in a new one, because earlier calls may have
    /// caused the crash.
    fn call<T>(
        source: &Source,
        function: impl Fn(&mut Connection) -> Option<T>,
    ) -> Result<T, &'static str>;

    fn check(source: &Source) -> Result<(), Failure>;

    fn listing(_: &Source) -> Option<Arc<Listing>> {
        None
    }
}

pub(super) struct EngineAdapter<B> {
    /// The time spent in steps since the last call to `take_time`.
    spent_ms: AtomicU64,
    backend: PhantomData<B>,
}

impl<B> EngineAdapter<B> {
    pub(super) const fn new() -> Self {
        Self { spent_ms: AtomicU64::new(0), backend: PhantomData }
    }
}

impl<B: Backend> Engine for EngineAdapter<B> {
    fn check(&self, source: &Source) -> Result<(), Failure> {
        B::check(source)
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        // `Date` is available in workers too. It only counts whole milliseconds, but the rounding
        // errors average out.
        let started_at_ms = js_sys::Date::now();
        let output = B::call(source, |caller| caller.step(source, memory, context, event));
        self.spent_ms.fetch_add((js_sys::Date::now() - started_at_ms) as u64, Ordering::Relaxed);
        output.unwrap_or_else(StepOutput::failed)
    }

    fn follow(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepTrace {
        B::call(source, |caller| caller.follow(source, memory, context, event)).unwrap_or_default()
    }

    fn listing(&self, source: &Source) -> Option<Arc<Listing>> {
        B::listing(source)
    }

    fn take_time(&self) -> RealTime {
        RealTime::from_millis(self.spent_ms.swap(0, Ordering::Relaxed))
    }
}
