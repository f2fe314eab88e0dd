//! Finds the Go modules that a saved run names, in the user's cache.

use anyhow::{Context, Result};
use kvorum_determinism::digest::Digest;
use kvorum_playground::Archive;
use kvorum_sim::program::Source;

const MISSING: &str = "this run needs its Go module, which isn't on this machine. Links and saved \
    runs don't include the module. Run `kvorum nodes MODULE.wasm` to add a saved copy, or \
    `kvorum nodes FOLDER` to rebuild it from the same source code";

/// Loads the modules of the branch that a run shows. Fails with a sentence that says how to get a
/// missing one.
pub(crate) fn load(run: &Archive) -> Result<()> {
    let programs = run.shown_alone().programs();
    let missing = programs.iter().filter(|source| source.listing().is_none());
    missing.filter_map(Source::module).try_for_each(|named| {
        let module = kvorum_lab::find_module(named.digest).context(MISSING)?;
        kvorum_lab::load(&module)
    })
}

/// The file of a module, for the page.
pub(crate) fn file(digest: Digest) -> Option<Vec<u8>> {
    kvorum_lab::find_module(digest).map(|module| module.to_file(module.program()))
}
