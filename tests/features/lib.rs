//! Cargo gives a library the features that the selected packages ask for, so the hub of
//! `cargo xtask serve`, `cargo xtask test` and `cargo xtask test extended` would each compile their
//! own copy of the core and of the HTTP libraries. They all select this package, which asks for the
//! features of all.
//!
//! A test in `xtask/src/test/sets.rs` names a feature that is missing here.
