//! Terminal output. When the reader closes the pipe (`| head`), the process exits quietly.

use std::fmt::{Arguments, Display};
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::process;

use anstream::{AutoStream, ColorChoice};
use clap::builder::styling::{AnsiColor, Style};

/// Like `println!`, but exits instead of panicking when stdout is closed.
macro_rules! say {
    ($($words:tt)*) => { $crate::output::print(format_args!("{}\n", format_args!($($words)*))) };
}
pub(super) use say;

/// Like `print!`, but exits instead of panicking when stdout is closed.
pub(super) fn print(text: Arguments<'_>) {
    match io::stdout().write_fmt(text) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => process::exit(0),
        Err(error) => {
            eprintln!("The output can't be written: {error}");
            process::exit(super::EXIT_ERROR.into())
        }
        Ok(()) => {}
    }
}

/// A word of success, green on a terminal.
pub(super) fn good(word: &str) -> impl Display {
    colored(word, AnsiColor::Green)
}

/// A word of failure, red on a terminal.
pub(super) fn bad(word: &str) -> impl Display {
    colored(word, AnsiColor::Red)
}

/// Colors a word, unless the output is no terminal or `NO_COLOR` is set.
fn colored(word: &str, color: AnsiColor) -> impl Display {
    let is_plain = AutoStream::choice(&io::stdout()) == ColorChoice::Never;
    let style = if is_plain { Style::new() } else { color.on_default().bold() };
    format!("{style}{word}{style:#}")
}

/// A progress line on stderr. It is shown only on a terminal, and erased when dropped.
pub(super) struct Progress {
    is_shown: bool,
}

impl Progress {
    pub(super) fn begin() -> Self {
        Self { is_shown: io::stderr().is_terminal() }
    }

    pub(super) fn say(&self, line: Arguments<'_>) {
        if self.is_shown {
            eprint!("\r{:70}\r{line}", "");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.say(format_args!(""));
    }
}
