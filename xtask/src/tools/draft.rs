//! Speeds up the first development build of the app and of wasm-bindgen by making it a *draft*.
//!
//! A draft is mostly unoptimized and isn't incremental. Its animations are just as smooth, but
//! searches and rebuilds are slow, and the app lacks the Cargo feature `extras`.
//! `cargo xtask serve` therefore builds both again in the background, and every command uses the
//! optimized build from then on.
//!
//! A draft overrides the settings of an existing Cargo profile. With a profile of its own, it
//! couldn't share any compiled libraries with the optimized build.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};

use super::Toolbox;

/// Whether this toolbox makes draft builds, as it normally does until they're turned off.
pub(crate) fn is_enabled(toolbox: &Toolbox) -> Result<bool> {
    Ok(!toolbox.is_optimizing && !optimized_marker(toolbox)?.exists())
}

/// Returns the Cargo argument for a draft build, or `None` if drafts are off.
pub(crate) fn cargo_argument(toolbox: &Toolbox) -> Result<Option<&'static str>> {
    Ok(is_enabled(toolbox)?.then_some("--config=xtask/draft.toml"))
}

/// Turns drafts off for all future builds in this target folder.
pub(crate) fn disable(toolbox: &Toolbox) -> Result<()> {
    let file = optimized_marker(toolbox)?;
    fs::write(&file, "").with_context(|| format!("Couldn't write {}.", file.display()))
}

/// Returns the path of the empty file whose presence turns drafts off.
fn optimized_marker(toolbox: &Toolbox) -> Result<PathBuf> {
    Ok(toolbox.target_folder()?.join("optimized"))
}
