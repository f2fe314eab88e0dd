//! The first build of the development page and of wasm-bindgen is a *draft*, which is mostly
//! unoptimized and not incremental. It plays as smoothly, but its searches and rebuilds are slow.
//! So `cargo xtask serve` builds both again in the background, and from then on all commands use
//! that build.
//!
//! A draft is no profile of its own, because it would then share no library with the later build.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};

use super::Toolbox;

/// Whether this toolbox builds drafts.
pub(crate) fn is_on(toolbox: &Toolbox) -> Result<bool> {
    Ok(!toolbox.is_optimizing && !marker(toolbox)?.exists())
}

/// Cargo's argument for a draft, if this toolbox builds drafts.
pub(crate) fn argument(toolbox: &Toolbox) -> Result<Option<&'static str>> {
    Ok(is_on(toolbox)?.then_some("--config=xtask/draft.toml"))
}

/// Ends the drafts in this build folder.
pub(crate) fn end(toolbox: &Toolbox) -> Result<()> {
    let file = marker(toolbox)?;
    fs::write(&file, "").with_context(|| format!("Couldn't write {}.", file.display()))
}

fn marker(toolbox: &Toolbox) -> Result<PathBuf> {
    Ok(toolbox.target()?.join("optimized"))
}
