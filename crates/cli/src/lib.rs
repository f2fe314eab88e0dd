//! The `kvorum` command-line interface.
//!
//! This crate parses arguments, reads input files, and prints reports. Most of the real work
//! happens in other crates, such as `kvorum-server`, which serves the app and the HTTP API, and
//! `kvorum-process`, which runs real clusters. Start reading at `arguments`, which defines every
//! command and dispatches it to the module that implements it.
//!
//! The `kvorum` binary itself lives in the root package. It embeds the browser app and passes it to
//! [`main`], so you can build and test this crate without building the app first.
//!
//! # Aliases
//!
//! When the binary is invoked as `hub` or `headless`, for example through a symbolic link, it
//! accepts the arguments of the older binary with that name. This keeps existing scripts working.
//! This package also provides a small binary for each alias, neither of which embeds the app.
//!
//! # Exit statuses
//!
//! All commands use the same exit statuses so that scripts can rely on them:
//!
//! - 0 means that the command succeeded.
//! - 1 means that a script, run, or submission failed its checks.
//! - 2 means that the command couldn't run, or that a test, search, or fault-injection run was
//!   inconclusive.
// These macros panic on a closed pipe. Use the ones in `output` instead.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod arguments;
mod bench;
mod command_line;
mod explain;
mod export;
mod files;
mod grade;
mod handout;
mod help;
mod hub;
mod import;
mod isolation;
mod judgments;
mod lab;
mod leader_changes;
mod other_program;
mod output;
mod output_file;
mod ports;
mod practice;
mod real;
mod redirect;
mod replay;
mod report;
mod run;
mod saved_modules;
mod search;
mod serve;
mod shutdown;
mod slips;
mod store;
mod storm;
mod suggestion;
mod swarm;
mod test;
mod watch;
mod wrong_step;

use std::env;
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use kvorum_js::JavaScript;
use kvorum_process::system::platform;
use kvorum_process::worker::watchdog::WatchedEngine;
use kvorum_sim::program::install;

use self::arguments::Headless;

/// The exit status of a command that could not be carried out.
const EXIT_ERROR: u8 = 2;

/// The exit status of a command, or the message that says why it could not be carried out.
type CommandResult = Result<ExitCode, String>;

/// Prints the message of a command that could not be carried out.
fn exit_code(result: CommandResult) -> ExitCode {
    result.unwrap_or_else(|why| {
        output::report_error(why);
        ExitCode::from(EXIT_ERROR)
    })
}

/// The name under which the binary runs. It selects the set of arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryName {
    Kvorum,
    Hub,
    Headless,
}

impl BinaryName {
    /// The name by which this process was started.
    pub fn called() -> Self {
        env::args_os().next().map_or(Self::Kvorum, |path| Self::of(Path::new(&path)))
    }

    fn of(program: &Path) -> Self {
        match program.file_stem().and_then(|name| name.to_str()) {
            Some("hub") => Self::Hub,
            Some("headless") => Self::Headless,
            _ => Self::Kvorum,
        }
    }

    /// The name to print in suggested commands, for those that `kvorum` and `headless` share.
    const fn command_name(self) -> &'static str {
        match self {
            Self::Headless => "headless",
            Self::Kvorum | Self::Hub => "kvorum",
        }
    }
}

/// Runs the CLI. `inside` is the embedded page as a zip archive; it is empty if the binary has
/// none.
pub fn main(name: BinaryName, inside: &'static [u8]) -> ExitCode {
    install(&WatchedEngine(JavaScript));
    let status = platform::run_main(|| match name {
        BinaryName::Kvorum => command_line::parse().carry_out(inside),
        BinaryName::Headless => Headless::parse().carry_out(inside),
        BinaryName::Hub => hub::Arguments::parse().carry_out(inside),
    });
    exit_code(output::finish().map(|()| status))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::arguments::Kvorum;

    #[test]
    fn a_link_to_the_program_has_the_earlier_arguments() {
        assert_eq!(BinaryName::of(Path::new("/opt/kvorum/hub")), BinaryName::Hub);
        assert_eq!(BinaryName::of(Path::new("./headless")), BinaryName::Headless);
        for other in ["kvorum", "/usr/bin/kvorum-0.3", ""] {
            assert_eq!(BinaryName::of(Path::new(other)), BinaryName::Kvorum, "{other}");
        }
    }

    #[test]
    fn the_arguments_are_sound_and_each_command_is_explained() {
        let documents = include_str!("../../../docs/install.md");
        Headless::command().debug_assert();
        hub::Arguments::command().debug_assert();
        let kvorum = Kvorum::command();
        kvorum.clone().debug_assert();
        for command in kvorum.get_subcommands() {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            let example = format!("\n  kvorum {}", command.get_name());
            assert!(help.contains(&example), "{} has no example", command.get_name());
            let word = format!("{}`", command.get_name());
            assert!(documents.contains(&word), "docs/install.md misses {}", command.get_name());
        }
    }
}
