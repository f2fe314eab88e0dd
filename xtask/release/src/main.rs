//! Prepares Kvorum for release. `cargo xtask` builds and runs this tool on demand. It's a separate
//! crate so that you don't have to compile its dependencies just to try the app.
//!
//! Start with `page/mod.rs`, which turns the bundled app into a release build. To speed up startup,
//! it uses `split/` to divide the WebAssembly module into a part that loads immediately and a part
//! that loads later. `downloads.rs` then packages the app and the `kvorum` binary for distribution.

mod archive;
mod downloads;
mod licenses;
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

/// The start of 1980, which is the earliest time that a zip archive can store.
const ZIP_EPOCH: i64 = 315_532_800;

#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Command {
    /// Create release archives of the app and the `kvorum` binary for one platform
    Release(downloads::Options),
    /// Prepare an already bundled app for release
    Page(page::Options),
    /// Zip the app so that it can be embedded in the binary
    Zip { folder: PathBuf, into: PathBuf },
    /// Compress the app as a web server would, and print its size as JSON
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
        Command::Zip { folder, into } => zip_app(&folder, &into),
        Command::Payload { folder, into } => payload::run(&folder, &into),
    }
}

/// Zips the app for embedding in the binary. Nobody sees these files' timestamps, so they're fixed.
fn zip_app(folder: &Path, into: &Path) -> Result<()> {
    let mut archive = Archive::default();
    archive.add_folder("", folder)?;
    let zip = archive.to_zip(OffsetDateTime::from_unix_timestamp(ZIP_EPOCH)?)?;
    fs::write(into, zip).with_context(|| format!("Couldn't write {}.", into.display()))
}
