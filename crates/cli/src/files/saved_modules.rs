//! Finds the Go modules that a saved run needs. A run only refers to a module by its digest, so the
//! module itself has to come from the user's cache.

use anyhow::{Context, Result};
use kvorum_determinism::digest::Digest;
use kvorum_playground::Archive;

const MISSING_MODULE: &str = "this run needs its Go module, which isn't on this machine. Links and \
    saved runs don't include the module. Run `kvorum nodes MODULE.wasm` to add a saved copy, or \
    `kvorum nodes FOLDER` to rebuild it from the same source code";

/// Loads the modules that the run's current branch uses. If one isn't in the cache, the error
/// explains how to add it.
pub(crate) fn load(run: &Archive) -> Result<()> {
    for source in run.shown_alone().programs() {
        let Some(module_ref) = source.module() else { continue };

        // A module only has a listing once it's loaded.
        if source.listing().is_none() {
            let module =
                kvorum_lab::find_cached_module(module_ref.digest).context(MISSING_MODULE)?;
            kvorum_lab::load(&module)?;
        }
    }
    Ok(())
}

/// Returns a cached module as a `.wasm` file, for the server to send to the app.
pub(crate) fn module_bytes(digest: Digest) -> Option<Vec<u8>> {
    kvorum_lab::find_cached_module(digest).map(|module| module.to_file(module.module_ref()))
}
