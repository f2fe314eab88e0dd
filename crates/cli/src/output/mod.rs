//! Prints to standard output and standard error.
//!
//! Printing never stops a command. If the reader closes the pipe, as `head` does, the command still
//! finishes its work, saves its files, and exits with its real status.

pub(crate) mod exit;
pub(crate) mod suggestion;

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt::{Arguments, Display};
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::sync::OnceLock;

use anstream::{AutoStream, ColorChoice};
use anyhow::{Result, bail};
use clap::builder::styling::{AnsiColor, Style};

// These widths are in characters.
const PROGRESS_BAR_WIDTH: usize = 30;
const PROGRESS_LINE_WIDTH: usize = 70;

/// The first error from writing to standard output. Nothing more is written after it.
static STDOUT_ERROR: OnceLock<io::Error> = OnceLock::new();

thread_local! {
    /// The text printed so far, while [`capture`] is running.
    static CAPTURED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Like `println!`, but leaves it to [`finish`] to report a failed write.
macro_rules! say {
    ($($words:tt)*) => { $crate::output::print(format_args!("{}\n", format_args!($($words)*))) };
}
pub(super) use say;

/// Like `println!`, but ignores errors, because a full disk or a closed pipe must not stop a server.
macro_rules! inform {
    ($($words:tt)*) => { $crate::output::try_print_line(format_args!($($words)*)) };
}
pub(super) use inform;

/// Like `eprintln!`, but doesn't panic when standard error is closed.
macro_rules! note {
    ($($words:tt)*) => { $crate::output::try_print_error(format_args!($($words)*)) };
}
pub(super) use note;

pub(super) fn try_print_line(line: Arguments<'_>) {
    let _ = writeln!(AutoStream::auto(io::stdout()), "{line}");
}

/// Like `eprintln!`, but ignores errors.
pub(super) fn try_print_error(line: Arguments<'_>) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Prints an error in the form that all commands share with the argument parser.
pub(super) fn report_error(error: impl Display) {
    // With `#`, an `anyhow::Error` includes its causes.
    note!("error: {error:#}");
}

/// Like `print!`, but leaves it to [`finish`] to report a failed write.
pub(super) fn print(text: Arguments<'_>) {
    let text = text.to_string();
    CAPTURED.with_borrow_mut(|captured| match captured {
        Some(captured) => captured.push_str(&text),
        None => write_to_stdout(&text),
    });
}

fn write_to_stdout(text: &str) {
    if STDOUT_ERROR.get().is_some() {
        return;
    }

    let mut stdout = io::stdout().lock();
    if let Err(error) = stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
        STDOUT_ERROR.get_or_init(|| error);
    }
}

/// Runs `work` and returns its result, along with the text that it would have printed to standard
/// output from this thread.
pub(super) fn capture<T>(work: impl FnOnce() -> T) -> (T, String) {
    CAPTURED.set(Some(String::new()));
    let result = work();
    (result, CAPTURED.take().unwrap_or_default())
}

/// Fails if any output was lost, for example because the disk is full. A closed pipe doesn't count,
/// because it means that the reader has seen enough.
pub(super) fn finish() -> Result<()> {
    match STDOUT_ERROR.get() {
        Some(error) if error.kind() != ErrorKind::BrokenPipe => {
            bail!("Couldn't write the output: {error}")
        }
        _ => Ok(()),
    }
}

/// Formats a word that reports success. It's green on a terminal.
pub(super) fn good(word: &str) -> impl Display {
    colored(word, AnsiColor::Green)
}

/// Formats a word that reports failure. It's red on a terminal.
pub(super) fn bad(word: &str) -> impl Display {
    colored(word, AnsiColor::Red)
}

/// Colors a word, unless the output is being captured, isn't a terminal, or `NO_COLOR` is set.
fn colored(word: &str, color: AnsiColor) -> impl Display {
    let is_captured = CAPTURED.with_borrow(Option::is_some);
    let is_plain = is_captured || AutoStream::choice(&io::stdout()) == ColorChoice::Never;
    let style = if is_plain { Style::new() } else { color.on_default().bold() };
    format!("{style}{word}{style:#}")
}

/// Quotes `text` if necessary, so that a shell reads it as one word.
pub(super) fn quoted(text: &str) -> Cow<'_, str> {
    // Only a NUL can't be quoted, and no argument contains one.
    shlex::try_quote(text).unwrap_or(text.into())
}

/// A progress line on standard error. It's only shown on a terminal, and it's erased when dropped.
pub(super) struct Progress {
    is_shown: bool,
}

impl Progress {
    pub(super) fn begin() -> Self {
        Self { is_shown: io::stderr().is_terminal() }
    }

    /// Shows a progress bar followed by `text`. `fraction_done` ranges from 0 to 1.
    pub(super) fn bar(&self, fraction_done: f64, text: Arguments<'_>) {
        let filled_width = (fraction_done.min(1.0) * PROGRESS_BAR_WIDTH as f64) as usize;
        self.say(format_args!("[{:PROGRESS_BAR_WIDTH$}] {text}", "#".repeat(filled_width)));
    }

    /// Replaces the progress line, first overwriting the previous one with spaces.
    pub(super) fn say(&self, line: Arguments<'_>) {
        if self.is_shown {
            let _ = write!(io::stderr(), "\r{:PROGRESS_LINE_WIDTH$}\r{line}", "");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.say(format_args!(""));
    }
}
