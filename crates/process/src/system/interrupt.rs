//! Ctrl-C as a request to stop early, for a command that has a result to print.

use std::process::{Child, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{io, thread};

use kvorum_sim::check::MissingEvidence;
use signal_hook::consts::SIGINT;
use signal_hook::flag;

use crate::system::platform;
use crate::system::supervisor::EXIT_POLL_INTERVAL;

/// Signals within this time count as one: a terminal sends one to each process, and a parent passes
/// on its own.
const ECHO_PERIOD: Duration = Duration::from_secs(1);

static IS_REQUESTED: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// From now on, the first Ctrl-C only sets [`is_requested`]. A later one ends the process as usual.
pub fn catch() -> io::Result<()> {
    let is_fatal = Arc::new(AtomicBool::new(false));
    flag::register_conditional_default(SIGINT, Arc::clone(&is_fatal))?;
    flag::register(SIGINT, Arc::clone(IS_REQUESTED.get_or_init(Arc::default)))?;
    let arm = move || {
        while !is_requested() {
            thread::sleep(EXIT_POLL_INTERVAL);
        }
        thread::sleep(ECHO_PERIOD);
        is_fatal.store(true, Ordering::SeqCst);
    };
    thread::Builder::new().name("interrupt".to_owned()).spawn(arm).map(drop)
}

/// Whether Ctrl-C was pressed since [`catch`].
pub fn is_requested() -> bool {
    IS_REQUESTED.get().is_some_and(|flag| flag.load(Ordering::SeqCst))
}

/// Completes once [`is_requested`] is true.
pub async fn requested() {
    while !is_requested() {
        tokio::time::sleep(EXIT_POLL_INTERVAL).await;
    }
}

/// Why an interrupted test without a violation does not pass.
pub fn missing_evidence() -> MissingEvidence {
    let reason = "the test was interrupted".to_owned();
    MissingEvidence { reason, advice: "A test must run to completion in order to pass." }
}

/// Waits for a worker. If this process catches Ctrl-C, the worker gets it too, even if it was sent
/// to this process alone.
pub fn wait_for_worker(worker: &mut Child) -> io::Result<ExitStatus> {
    while IS_REQUESTED.get().is_some() && worker.try_wait()?.is_none() {
        if is_requested() {
            platform::interrupt(worker.id())?;
            break;
        }
        thread::sleep(EXIT_POLL_INTERVAL);
    }
    worker.wait()
}
