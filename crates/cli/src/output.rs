//! Printing. Whoever reads only the beginning (`| head`) closes the pipe: then there is nobody to go on for.

use std::fmt::{Arguments, Display};
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::process;

use anstream::{AutoStream, ColorChoice};
use clap::builder::styling::{AnsiColor, Style};

/// Prints a line, as `println!` does, and ends the program where nobody reads it.
macro_rules! say {
    ($($words:tt)*) => { $crate::output::print(format_args!("{}\n", format_args!($($words)*))) };
}
pub(super) use say;

/// Prints a text.
pub(super) fn print(text: Arguments<'_>) {
    match io::stdout().write_fmt(text) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => process::exit(0),
        Err(error) => {
            eprintln!("The output can't be written: {error}");
            process::exit(super::CAN_NOT.into())
        }
        Ok(()) => {}
    }
}

/// A word that says that all is well, green on a terminal.
pub(super) fn good(word: &str) -> impl Display {
    colored(word, AnsiColor::Green)
}

/// A word that says that something has failed, red on a terminal.
pub(super) fn bad(word: &str) -> impl Display {
    colored(word, AnsiColor::Red)
}

/// Colors a word, unless the output is no terminal or `NO_COLOR` is set.
fn colored(word: &str, color: AnsiColor) -> impl Display {
    let is_plain = AutoStream::choice(&io::stdout()) == ColorChoice::Never;
    let style = if is_plain { Style::new() } else { color.on_default().bold() };
    format!("{style}{word}{style:#}")
}

/// A line that says how far long work is. It is written only on a terminal, and removed at the end.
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
