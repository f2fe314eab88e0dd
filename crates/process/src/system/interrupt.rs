//! Turns Ctrl-C into a request to stop early, so that a command can still print its results.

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

/// Signals within this period count as one. A worker can get the same Ctrl-C twice, because the
/// terminal sends it to every process and the parent also forwards it.
const DUPLICATE_SIGNAL_PERIOD: Duration = Duration::from_secs(1);

/// Whether Ctrl-C was pressed. This is uninitialized until [`install_handler`] is called.
static IS_REQUESTED: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// Installs a handler so that the first Ctrl-C only sets [`is_requested`]. A later one kills the
/// process as usual.
pub fn install_handler() -> io::Result<()> {
    let is_next_signal_fatal = Arc::new(AtomicBool::new(false));
    flag::register_conditional_default(SIGINT, Arc::clone(&is_next_signal_fatal))?;
    flag::register(SIGINT, Arc::clone(IS_REQUESTED.get_or_init(Arc::default)))?;

    thread::Builder::new().name("interrupt".to_owned()).spawn(move || {
        while !is_requested() {
            thread::sleep(EXIT_POLL_INTERVAL);
        }
        thread::sleep(DUPLICATE_SIGNAL_PERIOD);
        is_next_signal_fatal.store(true, Ordering::SeqCst);
    })?;
    Ok(())
}

/// Whether Ctrl-C has been pressed since [`install_handler`] was called.
pub fn is_requested() -> bool {
    IS_REQUESTED.get().is_some_and(|flag| flag.load(Ordering::SeqCst))
}

/// Waits until [`is_requested`] is true.
pub async fn wait_until_requested() {
    while !is_requested() {
        tokio::time::sleep(EXIT_POLL_INTERVAL).await;
    }
}

/// Explains why an interrupted test doesn't pass, even though it found no violation.
pub fn missing_evidence() -> MissingEvidence {
    let reason = "the test was interrupted".to_owned();
    MissingEvidence { reason, advice: "A test must run to completion in order to pass." }
}

/// Waits for a worker to exit. If this process catches Ctrl-C in the meantime, it forwards the
/// signal, which may not have been sent to the worker.
pub fn wait_for_worker(worker: &mut Child) -> io::Result<ExitStatus> {
    while is_handler_installed() && worker.try_wait()?.is_none() {
        if is_requested() {
            platform::send_interrupt(worker.id())?;
            break;
        }
        thread::sleep(EXIT_POLL_INTERVAL);
    }
    worker.wait()
}

fn is_handler_installed() -> bool {
    IS_REQUESTED.get().is_some()
}
