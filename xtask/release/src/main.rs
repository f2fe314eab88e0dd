//! The tasks that only a release needs. `cargo xtask` builds and starts this tool, so a newcomer
//! compiles none of its libraries.

mod archive;
mod downloads;
mod licences;
mod page;
mod payload;
mod split;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Parser;
use time::OffsetDateTime;

use crate::archive::Archive;

/// 1980: the earliest time that a zip archive can hold. Nobody sees the times of the files embedded
/// in the binary.
const ZIP_EPOCH: i64 = 315_532_800;

#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Command {
    /// Pack the downloads: the page, and the program `kvorum` for one system
    Release(downloads::Options),
    /// Turn the bundled page in a folder into a release
    Page(page::Options),
    /// Pack a page for the program that contains it
    Zip { folder: PathBuf, into: PathBuf },
    /// Compress a page as a host does, and print its size as JSON
    Payload { folder: PathBuf, into: PathBuf },
}

fn main() -> ExitCode {
    xtask::exit_code(run(Command::parse()))
}

fn run(command: Command) -> Result<()> {
    let root = xtask::repository()?;
    match command {
        Command::Release(options) => downloads::run(&root, &options),
        Command::Page(options) => page::run(&root, &options),
        Command::Zip { folder, into } => zip(&folder, &into),
        Command::Payload { folder, into } => payload::run(&folder, &into),
    }
}

fn zip(folder: &Path, into: &Path) -> Result<()> {
    let mut archive = Archive::default();
    archive.add_folder("", folder)?;
    let packed = archive.zip(OffsetDateTime::from_unix_timestamp(ZIP_EPOCH)?)?;
    fs::write(into, packed).with_context(|| format!("{} can't be written.", into.display()))
}
