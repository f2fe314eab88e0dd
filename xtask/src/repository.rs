//! Finds the repository that a task works in.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Finds the repository's root. Several clones may share one build of xtask, so the folder that
/// Cargo reports at run time takes precedence over the one where xtask was compiled.
pub fn repository() -> Result<PathBuf> {
    let package_folder = match std::env::var_os("CARGO_MANIFEST_DIR") {
        Some(folder) => PathBuf::from(folder),
        None => PathBuf::from(env!("CARGO_MANIFEST_DIR")),
    };
    let root = package_folder.ancestors().find(|folder| folder.join("Trunk.toml").exists());
    root.map(Path::to_owned).context("Trunk.toml is missing.")
}
