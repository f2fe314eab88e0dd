//! Terminal output. When the reader closes the pipe (`| head`), most commands exit quietly, but a
//! server keeps running.

use std::borrow::Cow;
use std::fmt::{Arguments, Display};
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::{env, process};

use anstream::{AutoStream, ColorChoice};
use clap::builder::styling::{AnsiColor, Style};

/// Like `println!`, but exits instead of panicking when stdout is closed.
macro_rules! say {
    ($($words:tt)*) => { $crate::output::print(format_args!("{}\n", format_args!($($words)*))) };
}
pub(super) use say;

/// Like `println!`, but ignores errors, because a full disk or a closed pipe must not stop a server.
macro_rules! inform {
    ($($words:tt)*) => { $crate::output::try_print_line(format_args!($($words)*)) };
}
pub(super) use inform;

pub(super) fn try_print_line(line: Arguments<'_>) {
    let _ = writeln!(AutoStream::auto(io::stdout()), "{line}");
}

/// Like `eprintln!`, but ignores errors.
pub(super) fn try_print_error(line: Arguments<'_>) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Like `print!`, but exits instead of panicking when stdout is closed.
pub(super) fn print(text: Arguments<'_>) {
    match io::stdout().write_fmt(text) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => process::exit(0),
        Err(error) => {
            try_print_error(format_args!("Couldn't write the output: {error}"));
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

/// Quotes a text as one shell word.
pub(super) fn quoted(text: &str) -> Cow<'_, str> {
    // Only a NUL can't be quoted, and no argument contains one.
    shlex::try_quote(text).unwrap_or(text.into())
}

/// The command line of this process, with these flags set to other values, or left out.
pub(super) fn command_with(flags: &[(&str, Option<u64>)]) -> String {
    let mut words: Vec<_> =
        env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
    for (flag, value) in flags {
        // After `--`, a flag would go to the nodes' program.
        let mut end = words.iter().position(|word| word == "--").unwrap_or(words.len());
        let mut place = end;
        while let Some(at) =
            words[..end].iter().rposition(|word| word.split('=').next() == Some(flag))
        {
            end -= words.drain(at..end.min(at + if words[at] == *flag { 2 } else { 1 })).len();
            place = at;
        }
        words.splice(
            place..place,
            value.iter().flat_map(|number| [(*flag).to_owned(), number.to_string()]),
        );
    }
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}

/// A progress line on stderr. It is shown only on a terminal, and erased when dropped.
pub(super) struct Progress {
    is_shown: bool,
}

impl Progress {
    pub(super) fn begin() -> Self {
        Self { is_shown: io::stderr().is_terminal() }
    }

    /// Shows a bar that is filled up to a share between 0 and 1, and a text after it.
    pub(super) fn bar(&self, share: f64, text: Arguments<'_>) {
        self.say(format_args!("[{:30}] {text}", "#".repeat((share.min(1.0) * 30.0) as usize)));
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
