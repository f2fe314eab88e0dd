//! Separates Kvorum's flags from the arguments of the user's program.
//!
//! `kvorum nodes` and `kvorum test` let users mix the two, as in
//! `kvorum nodes python3 -u raft.py --nodes 3`.

use std::ffi::{OsStr, OsString};
use std::path::{Path, is_separator};

use anyhow::{Result, bail};
use clap::{Arg, Command};
use kvorum_lab::Lab;

use crate::files;
use crate::files::hints::FileKind;

/// The flags that create a file, each with an example of its name.
const FILE_FLAGS: [(&str, &str); 2] = [("--junit", "kvorum.xml"), ("--save", "run.kvorum")];

/// Reorders a subcommand's arguments so that its flags come first, followed by `--` and the program.
pub(super) fn flags_first(command: &Command, words: Vec<OsString>) -> Result<Vec<OsString>> {
    let mut flags = Vec::new();
    let mut program = Vec::new();

    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy().into_owned();
        if text == "--" {
            program.extend(words.by_ref());
        } else if let Some(flag) = find_flag(command, &text, &program) {
            flags.push(word);
            if flag.get_action().takes_values() && !text.contains('=') {
                let value = words.next();
                check_file_name(&text, value.as_deref(), program.is_empty())?;
                flags.extend(value);
            }
        } else if program.is_empty() && text.starts_with('-') {
            // This is either `--help` or an unknown flag, and the parser handles both.
            flags.push(word);
        } else {
            program.push(word);
        }
    }

    Ok([flags, vec!["--".into()], program].concat())
}

/// Finds the flag that a word names, given the part of the program's command that precedes it.
fn find_flag<'a>(command: &'a Command, word: &str, program: &[OsString]) -> Option<&'a Arg> {
    if let Some(long) = word.strip_prefix("--") {
        let name = long.split('=').next();
        return command.get_arguments().find(|flag| flag.get_long() == name);
    }

    let letter: char = word.strip_prefix('-')?.parse().ok()?;
    let flag = command.get_arguments().find(|flag| flag.get_short() == Some(letter))?;

    // In `ruby -w`, the flag belongs to the program. A Go lab doesn't take any arguments.
    match program {
        [] => Some(flag),
        [folder] if Lab::find(folder.as_ref()).is_ok() => Some(flag),
        _ => None,
    }
}

/// Rejects a flag whose file name was left out. Otherwise, `--junit python3 raft.py` would write
/// its report to a file named `python3`.
fn check_file_name(flag: &str, value: Option<&OsStr>, precedes_program: bool) -> Result<()> {
    let Some((_, example)) = FILE_FLAGS.iter().find(|(name, _)| *name == flag) else {
        return Ok(());
    };
    let advice = format!("{flag} needs a file name, as in `{flag} {example}`.");

    match value {
        None => bail!(advice),
        Some(value) if value.to_string_lossy().starts_with("--") => bail!(advice),
        Some(value) if precedes_program && is_program(value) => bail!(
            "{advice} The next word, `{}`, looks like the program that you want to test.",
            value.display()
        ),
        Some(_) => Ok(()),
    }
}

/// Whether `word` names a command on the `PATH`, or a file that looks like a program.
fn is_program(word: &OsStr) -> bool {
    let is_bare_name = !word.to_string_lossy().contains(is_separator);
    let is_installed = is_bare_name && files::find_on_path(word).is_some();
    is_installed || FileKind::of(Path::new(word)) == Some(FileKind::Program)
}
