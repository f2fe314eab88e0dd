//! The process's budget of open files. A browser opens up to seven connections, so a full class
//! needs 1,400, and macOS starts a program with a limit of 256.

use std::sync::LazyLock;

use kvorum_hub_protocol::LIMITS;
use tokio::sync::{Semaphore, SemaphorePermit, watch};

use crate::logging::log;

/// The highest limit that every version of macOS accepts, its `OPEN_MAX`.
const WANTED_FILES: u64 = 10_240;

/// Connections leave these to the data folder and the runtime, so that a write never fails for
/// them.
const RESERVED_FILES: u64 = 32;

/// The first use raises the limit.
pub(crate) static OPEN_FILES: LazyLock<OpenFiles> = LazyLock::new(|| OpenFiles::new(raise_limit()));

/// The right to keep one connection open.
pub(crate) type Permit = SemaphorePermit<'static>;

pub(crate) struct OpenFiles {
    limit: u64,
    permits: Semaphore,
    warning: watch::Sender<Option<String>>,
}

impl OpenFiles {
    fn new(limit: u64) -> Self {
        let connections = limit.saturating_sub(RESERVED_FILES).clamp(8, 1 << 20);
        let permits = Semaphore::new(connections as usize);
        Self { limit, permits, warning: watch::Sender::new(None) }
    }

    /// Waits until another connection fits.
    pub(crate) async fn permit(&'static self) -> Permit {
        if self.permits.available_permits() == 0 {
            self.warn();
        }
        self.permits.acquire().await.expect("the semaphore is never closed")
    }

    /// Whether a class may need all that are left for its WebSockets.
    pub(crate) fn are_scarce(&self) -> bool {
        self.permits.available_permits() < LIMITS.participants + 10
    }

    /// Tells the terminal and the host's page, once.
    pub(crate) fn warn(&self) {
        if self.warning.borrow().is_some() {
            return;
        }
        let sentence = format!(
            "Some connections have to wait, because this system lets Kvorum open only {} files. \
             If people can't join, raise the limit that `ulimit -H -n` shows, and start Kvorum \
             again.",
            self.limit
        );
        log!("{sentence}");
        self.warning.send_replace(Some(sentence));
    }

    /// The warning, as soon as there is one.
    pub(crate) async fn warning(&self) -> Option<String> {
        self.warning.subscribe().wait_for(Option::is_some).await.ok()?.clone()
    }
}

/// Raises the soft limit as far as the hard one allows, and returns it.
#[cfg(unix)]
fn raise_limit() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let current = current.unwrap_or(u64::MAX);
    let wanted = WANTED_FILES.min(maximum.unwrap_or(u64::MAX)).max(current);
    match setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }) {
        Ok(()) => wanted,
        Err(_) => current,
    }
}

/// Windows has no such limit for sockets.
#[cfg(not(unix))]
fn raise_limit() -> u64 {
    WANTED_FILES
}
