//! Prints why a test has failed at once. The test harness holds that back until the last test has
//! ended.

use std::fmt::Display;
use std::io::{Write, stderr};
use std::sync::Once;
use std::{panic, thread};

/// The harness prints the rest at the end.
const MAX_LETTERS: usize = 400;

/// Prints the start of every panic's message from now on.
pub(crate) fn print_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            print(info);
            usual(info);
        }));
    });
}

/// Prints the start of a failure as one line.
pub(crate) fn print(failure: &impl Display) {
    let start: String = failure.to_string().replace('\n', " ").chars().take(MAX_LETTERS).collect();
    // The harness captures `eprintln!`, but not the stream itself.
    let _ = writeln!(stderr(), "{}: {start}", thread::current().name().unwrap_or("a test"));
}
