//! The program `kvorum`: everything that can be done from a terminal. [`arguments`] lists its commands.
//!
//! It also answers to its earlier names, `hub` and `headless`, with the arguments that they had. A link is enough for that,
//! and the packages of this repository have a small program for each name.
//!
//! # Exit statuses
//!
//! They are the same for all commands, so that scripts can rely on them: 0 if all is well, 1 if what was judged has failed (a
//! script, a run, an answer), and 2 if the command could not be carried out.

mod arguments;
mod bench;
mod export;
mod files;
mod grade;
mod hub;
mod import;
mod output;
mod real;
mod replay;
mod run;
mod serve;
mod storm;
mod swarm;
mod wrong_step;

use std::env;
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use kvorum_process::platform;
use kvorum_process::ticks::Programs;
use kvorum_sim::program::install;

use self::arguments::{Headless, Kvorum};

/// What a command that can't be carried out exits with.
const CAN_NOT: u8 = 2;

/// A name of the program. It decides which arguments the program understands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    Kvorum,
    Hub,
    Headless,
}

impl Name {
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

    /// As it is typed before the commands that both programs have.
    const fn typed(self) -> &'static str {
        match self {
            Self::Headless => "headless",
            Self::Kvorum | Self::Hub => "kvorum",
        }
    }
}

/// Carries out what the command line says. `inside` is the page that this program contains, as a zip archive; it is empty if
/// there is none.
pub fn main(name: Name, inside: &'static [u8]) -> ExitCode {
    install(&Programs);
    platform::run_main(|| match name {
        Name::Kvorum => Kvorum::typed().carry_out(inside),
        Name::Headless => Headless::parse().carry_out(),
        Name::Hub => serve::to_the_end(hub::Arguments::parse().carry_out(inside)),
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn a_link_to_the_program_has_the_earlier_arguments() {
        assert_eq!(Name::of(Path::new("/opt/kvorum/hub")), Name::Hub);
        assert_eq!(Name::of(Path::new("./headless")), Name::Headless);
        for other in ["kvorum", "/usr/bin/kvorum-0.3", ""] {
            assert_eq!(Name::of(Path::new(other)), Name::Kvorum, "{other}");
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
