//! Makes an [`Engine`] of a WebAssembly module that runs programs: the JavaScript engine, or the
//! host of Go modules.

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

pub(super) trait Backend: Sync {
    /// Calls the instance that runs this source. A crash is retried in a new one, since earlier
    /// calls may have caused it.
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
    /// The milliseconds that steps have taken.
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
        // Whole milliseconds are right on average, and workers have this clock too.
        let began = js_sys::Date::now();
        let output = B::call(source, |caller| caller.step(source, memory, context, event));
        self.spent_ms.fetch_add((js_sys::Date::now() - began) as u64, Ordering::Relaxed);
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
