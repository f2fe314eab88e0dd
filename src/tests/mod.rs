//! Tests of the app as a whole. They are here because integration tests can't import a binary.

mod browser;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod markup;
#[cfg(not(target_arch = "wasm32"))]
mod model;
