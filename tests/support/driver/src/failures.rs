//! Prints a summary of each failure as soon as it happens, because the test harness reports
//! failures only after the last test has finished.

use std::fmt::Display;
use std::io::{Write, stderr};
use std::sync::Once;
use std::{panic, thread};

/// The harness prints the full message at the end.
const MAX_SUMMARY_CHARS: usize = 400;

/// Prints a summary of every panic from now on. Calling this again has no effect.
pub(crate) fn print_panics() {
    static INSTALL_HOOK: Once = Once::new();
    INSTALL_HOOK.call_once(|| {
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            print_summary(info);
            previous_hook(info);
        }));
    });
}

/// Prints the current test's name and the beginning of `failure` on one line.
pub(crate) fn print_summary(failure: &impl Display) {
    let summary: String =
        failure.to_string().replace('\n', " ").chars().take(MAX_SUMMARY_CHARS).collect();
    // The harness captures `eprintln!`, but not the stream itself.
    let _ = writeln!(stderr(), "{}: {summary}", thread::current().name().unwrap_or("a test"));
}
