//! Finds the repository that a task works in.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// The repository's root. It is looked up at run time, because clones may share one build.
pub fn repository() -> Result<PathBuf> {
    let package = std::env::var_os("CARGO_MANIFEST_DIR");
    let package = package.map_or_else(|| env!("CARGO_MANIFEST_DIR").into(), PathBuf::from);
    let root = package.ancestors().find(|folder| folder.join("Trunk.toml").exists());
    root.map(Path::to_owned).context("Trunk.toml is missing.")
}
