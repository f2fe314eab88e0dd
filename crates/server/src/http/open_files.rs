//! Keeps the number of connections within the process's limit on open files.
//!
//! A browser opens up to seven connections, so a full class needs 1,400 file descriptors, but the
//! default limit on macOS is only 256.

use std::sync::LazyLock;

use kvorum_server_protocol::LIMITS;
use tokio::sync::{Semaphore, SemaphorePermit, watch};

use crate::logging::log;

/// The limit that we ask for. It has room for every watch to use a second connection, to etcd.
const DESIRED_LIMIT: u64 = 16_384;

/// The file descriptors that are set aside for the data folder and the runtime, so that having too
/// many connections can't make a write fail.
const RESERVED_FILES: u64 = 32;

/// The bounds on the number of connections, however low or high the system's limit is.
const MIN_CONNECTIONS: u64 = 8;
const MAX_CONNECTIONS: u64 = 1 << 20;

/// Enough connections for every participant's WebSocket, plus a few more.
const WEBSOCKET_RESERVE: usize = LIMITS.participants + 10;

/// The process's budget of open files. Using it for the first time raises the system's limit.
pub(crate) static OPEN_FILES: LazyLock<OpenFiles> = LazyLock::new(|| OpenFiles::new(raise_limit()));

/// Permission to keep one connection open.
pub(crate) type Permit = SemaphorePermit<'static>;

pub(crate) struct OpenFiles {
    limit: u64,
    max_connections: usize,
    permits: Semaphore,
    /// Set when a connection first has to wait because of the limit.
    warning: watch::Sender<Option<String>>,
}

impl OpenFiles {
    fn new(limit: u64) -> Self {
        let connections =
            limit.saturating_sub(RESERVED_FILES).clamp(MIN_CONNECTIONS, MAX_CONNECTIONS);
        let max_connections = connections as usize;
        let permits = Semaphore::new(max_connections);
        Self { limit, max_connections, permits, warning: watch::Sender::new(None) }
    }

    /// How many watches may wait at once. They leave a quarter of the connections to other requests.
    pub(crate) fn max_watches(&self) -> usize {
        self.max_watches_with(1)
    }

    /// Like [`Self::max_watches`], for watches that each need several connections.
    pub(crate) fn max_watches_with(&self, connections_each: usize) -> usize {
        LIMITS.watches.min((self.max_connections - self.max_connections / 4) / connections_each)
    }

    /// Waits until there's room for another connection. Warns the user if it has to wait.
    pub(crate) async fn acquire_permit(&'static self) -> Permit {
        if self.permits.available_permits() == 0 {
            self.warn_once();
        }
        self.permits.acquire().await.expect("the semaphore is never closed")
    }

    /// Whether so few file descriptors are left that a class might need them all for WebSockets.
    pub(crate) fn are_scarce(&self) -> bool {
        self.permits.available_permits() < WEBSOCKET_RESERVE
    }

    /// Warns that the limit is too low, both in the terminal and in the host's tab.
    pub(crate) fn warn_once(&self) {
        if self.warning.borrow().is_some() {
            return;
        }

        let warning = format!(
            "Some connections have to wait, because this system lets Kvorum open only {} files. \
             If people can't join, raise the limit that `ulimit -H -n` shows, and start Kvorum \
             again.",
            self.limit
        );
        log!("{warning}");
        self.warning.send_replace(Some(warning));
    }

    /// Waits until there's a warning about the limit, and returns it.
    pub(crate) async fn wait_for_warning(&self) -> Option<String> {
        let mut receiver = self.warning.subscribe();
        let warning = receiver.wait_for(Option::is_some).await.ok()?;
        warning.clone()
    }
}

/// Raises the soft limit on open files to `DESIRED_LIMIT`, or as close as the hard limit allows.
/// Returns the limit that's now in effect.
#[cfg(unix)]
fn raise_limit() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    /// The highest limit that every version of macOS accepts.
    const MACOS_OPEN_MAX: u64 = 10_240;

    // `None` means unlimited.
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let soft_limit = current.unwrap_or(u64::MAX);
    let hard_limit = maximum.unwrap_or(u64::MAX);

    for wanted in [DESIRED_LIMIT, MACOS_OPEN_MAX] {
        // Don't lower a limit that's already higher.
        let new_limit = wanted.min(hard_limit).max(soft_limit);
        if setrlimit(Resource::Nofile, Rlimit { current: Some(new_limit), maximum }).is_ok() {
            return new_limit;
        }
    }
    soft_limit
}

/// Windows doesn't limit the number of sockets this way, so there's nothing to raise.
#[cfg(not(unix))]
fn raise_limit() -> u64 {
    DESIRED_LIMIT
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_desired_limit_allows_the_documented_number_of_watches_on_etcd() {
        assert_eq!(OpenFiles::new(DESIRED_LIMIT).max_watches_with(2), LIMITS.watches);
    }
}
