//! Shared test helpers. This crate has no dependencies, so any package in the workspace can use it.

pub mod folder;
pub mod sweep;
