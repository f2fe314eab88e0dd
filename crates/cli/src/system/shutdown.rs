//! Lets a store finish its open requests when it's asked to stop.

use std::{io, process};

use kvorum_process::system::platform;
use tokio::signal;

use crate::output::inform;

/// The status that shells report for a process that was killed by Ctrl-C.
const EXIT_INTERRUPTED: i32 = 130;

/// Catches SIGTERM, SIGHUP, and Ctrl-C from now on, and returns a future that completes when one of
/// them arrives. If SIGHUP is being ignored, it stays that way.
pub(crate) fn requested() -> io::Result<impl Future<Output = ()>> {
    let termination = platform::catch_termination()?;
    #[cfg(unix)]
    let mut ctrl_c = signal::unix::signal(signal::unix::SignalKind::interrupt())?;
    #[cfg(windows)]
    let mut ctrl_c = signal::windows::ctrl_c()?;

    Ok(async move {
        tokio::select! {
            () = termination => {}
            _ = ctrl_c.recv() => {}
        }

        inform!("Finishing any open requests. Press Ctrl-C to stop immediately.");
        tokio::spawn(async move {
            ctrl_c.recv().await;
            process::exit(EXIT_INTERRUPTED);
        });
    })
}
