//! Starts the processes behind a browser, and finds out which ports they're listening on.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use crate::process::{self, Process};

const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MAX_DRIVER_STARTS: usize = 10;

/// What chromedriver's log says about an attempt to start it.
enum DriverStart {
    Listening(u16),
    PortInUse,
}

/// Starts `command`, keeping its temporary files and its log in `folder`.
pub(super) fn start_with_log(command: &mut Command, folder: &Path, log_name: &str) -> Process {
    process::start_logging_to(command.env("TMPDIR", folder), &folder.join(log_name))
}

/// Starts the chromedriver in `command` on a free port, and returns it along with that port.
///
/// Chromedriver lets the system choose a free IPv6 port, and then exits if the IPv4 port with the
/// same number is in use. In that case, it's started again so that it gets another number.
pub async fn start_chromedriver(command: &mut Command, folder: &Path) -> (Process, u16) {
    const LOG_NAME: &str = "driver.log";
    let read_outcome = |log: &str| {
        if log.contains("port not available") {
            return Some(DriverStart::PortInUse);
        }
        leading_port(log.split_once("successfully on port ")?.1).map(DriverStart::Listening)
    };

    command.arg("--port=0");
    for _ in 0..MAX_DRIVER_STARTS {
        let driver = start_with_log(command, folder, LOG_NAME);
        match wait_for_file(&folder.join(LOG_NAME), read_outcome).await {
            DriverStart::Listening(port) => return (driver, port),
            DriverStart::PortInUse => {}
        }
    }
    panic!("chromedriver found no free port in {MAX_DRIVER_STARTS} attempts");
}

/// Waits until the browser that uses `profile` is listening for a debugger, and returns the port.
pub(super) async fn wait_for_debugger_port(profile: &Path) -> u16 {
    wait_for_file(&profile.join("DevToolsActivePort"), leading_port).await
}

/// The number may be only partly written until another character follows it.
fn leading_port(text: &str) -> Option<u16> {
    text.split_once(|c: char| !c.is_ascii_digit())?.0.parse().ok()
}

/// Waits until `parse` finds something in the contents of `file`.
async fn wait_for_file<T>(file: &Path, parse: impl Fn(&str) -> Option<T>) -> T {
    let read = || fs::read_to_string(file).unwrap_or_default();
    let polling = async {
        loop {
            if let Some(found) = parse(&read()) {
                return found;
            }
            sleep(POLL_INTERVAL).await;
        }
    };

    timeout(START_TIMEOUT, polling).await.unwrap_or_else(|_| {
        panic!("the browser or its driver does not start; {} says {:?}", file.display(), read())
    })
}
