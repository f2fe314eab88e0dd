//! Unifies Cargo features so that the development commands can share compiled dependencies.
//!
//! Cargo builds a dependency with only the features that the selected packages request.
//! `cargo xtask serve`, `cargo xtask test`, and `cargo xtask test extended` select different
//! packages, so each would normally compile its own copy of the core crates and the HTTP libraries.
//! To avoid that, they all select this package too, which enables every feature that any of them
//! needs.
//!
//! If a feature is missing from this package, a test in `xtask/src/tasks/test/sets.rs` tells you
//! which one.
