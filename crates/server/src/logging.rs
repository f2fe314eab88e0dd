//! Prints messages for the person who's running the server.

use std::fmt::Arguments;
use std::io::{self, Write};

/// Like `eprintln!`, but doesn't panic if stderr is a closed pipe or a file on a full disk.
macro_rules! log {
    ($($args:tt)*) => { $crate::logging::write_line(format_args!($($args)*)) };
}
pub(crate) use log;

/// Writes a line to stderr, ignoring errors.
#[expect(clippy::print_stderr, reason = "the test harness captures only the standard macros")]
pub(crate) fn write_line(line: Arguments<'_>) {
    if cfg!(test) {
        eprintln!("{line}");
    } else {
        // There is nowhere left to report this failure.
        let _ = writeln!(io::stderr(), "{line}");
    }
}
