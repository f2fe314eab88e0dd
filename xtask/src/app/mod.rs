//! Builds and bundles the browser app, and watches its sources for changes.

pub mod build;
pub(crate) mod bundle;
pub mod files;
pub mod lazy_assets;
pub mod postprocess;
pub(crate) mod watcher;
