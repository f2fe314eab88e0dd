//! Helpers for the tests of all packages. They have no dependencies, so any package can use them.

pub mod folder;
pub mod sweep;
