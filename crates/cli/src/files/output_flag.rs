//! The `--output` option, which writes a command's output to a file.
//!
//! It's safer than a shell's `>`, which empties the file even if the command then fails, and which
//! garbles non-ASCII text in Windows PowerShell.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::ensure;
use clap::Args;

use super::output::OutputOption;
use crate::output::exit::CommandResult;
use crate::{files, output};

#[derive(Args, Debug)]
pub(crate) struct OutputArgs {
    /// Write the output to this file instead of printing it
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace the file for `--output`, even if what's in it would be lost
    #[arg(long, requires = "output")]
    overwrite: bool,
}

impl OutputArgs {
    /// Returns the file to write, or `None` for standard output.
    pub(crate) fn file(&self) -> Option<&Path> {
        self.output.as_deref().filter(|file| *file != Path::new("-"))
    }

    /// Creates the folder that the file belongs in, if it's missing.
    pub(crate) fn create_folder(&self) -> anyhow::Result<()> {
        let Some(file) = self.file() else { return Ok(()) };
        let Some(folder) = file.parent() else { return Ok(()) };
        fs::create_dir_all(folder).map_err(|error| OutputOption::Output.write_error(file, &error))
    }

    /// Runs a command and sends what it prints to the file, if there is one. When the command
    /// returns an error, the file is left as it was.
    ///
    /// Changing an existing file takes `--overwrite`. Even output of the same kind may be the only
    /// copy, as with an exam's answer key or grades that a teacher has edited.
    pub(crate) fn redirect(&self, command: impl FnOnce() -> CommandResult) -> CommandResult {
        self.redirect_replacing(|_, _| false, command)
    }

    /// Like [`Self::redirect`], but also replaces a file if `is_superseded` says so. That function
    /// gets the beginning of the file and the new output.
    pub(crate) fn redirect_replacing(
        &self,
        is_superseded: impl FnOnce(&str, &str) -> bool,
        command: impl FnOnce() -> CommandResult,
    ) -> CommandResult {
        self.redirect_to(command, |file, text| {
            self.check_may_replace(file, text, is_superseded)?;
            OutputOption::Output.write(file, [text])
        })
    }

    /// Like [`Self::redirect`], but leaves it to `save` to put the output in the file.
    pub(crate) fn redirect_to(
        &self,
        command: impl FnOnce() -> CommandResult,
        save: impl FnOnce(&Path, &str) -> anyhow::Result<()>,
    ) -> CommandResult {
        let Some(file) = self.file() else { return command() };
        OutputOption::Output.check(file, possible_inputs())?;

        let (result, text) = output::capture(command);
        let status = result?;
        save(file, &text)?;
        Ok(status)
    }

    pub(crate) fn may_overwrite(&self) -> bool {
        self.overwrite
    }

    /// Fails if writing `text` would lose what's in `file`, as for [`Self::redirect_replacing`].
    pub(crate) fn check_may_replace(
        &self,
        file: &Path,
        text: &str,
        is_superseded: impl FnOnce(&str, &str) -> bool,
    ) -> anyhow::Result<()> {
        if self.overwrite || files::has_contents(file, text) {
            return Ok(());
        }
        OutputOption::Output.check_contents(file, |old_text| {
            ensure!(
                is_superseded(old_text, text),
                "it may be your only copy, and you didn't add --overwrite"
            );
            Ok(())
        })
    }
}

/// Lists the subcommand's arguments apart from `--output`, since any of them could name an input.
fn possible_inputs() -> Vec<OsString> {
    let mut inputs = Vec::new();
    let mut words = env::args_os().skip(2);
    while let Some(word) = words.next() {
        if word == "--output" || word == "-o" {
            words.next();
            continue;
        }

        match word.to_str().and_then(|word| word.strip_prefix("--")?.split_once('=')) {
            Some(("output", _)) => {}
            Some((_, value)) => inputs.push(value.into()),
            None => inputs.push(word),
        }
    }
    inputs
}
